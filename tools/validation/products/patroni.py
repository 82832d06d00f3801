"""PostgreSQL under Patroni, with one etcd server and one client that inserts a row every 100 ms.

All members share one disk, so PostgreSQL runs without fsync. No fault here is a power loss.
"""

import itertools
import json
import random
import select
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import psycopg2
import psycopg2.extensions

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import Call, error_rate, outage_ms_longest

ETCD_PORT, POSTGRES_PORT, API_PORT = 2379, 5432, 8008
THINK_SECONDS = 0.1


class Session:
    """A connection to one member. It is opened on demand, and closed after a timeout or a reset."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.connection: Any = None

    def query(self, sql: str, timeout: float = 5) -> list[tuple[Any, ...]]:
        deadline = time.monotonic() + timeout
        try:
            if not self.connection:
                self.connection = psycopg2.connect(
                    host="127.0.0.1", port=self.port, user="postgres", sslmode="disable", async_=True
                )
                self.wait(deadline)
            cursor = self.connection.cursor()
            cursor.execute(sql)
            self.wait(deadline)
            return list(cursor.fetchall()) if cursor.description else []
        except (psycopg2.OperationalError, psycopg2.InterfaceError, TimeoutError):
            if self.connection:
                self.connection.close()
            self.connection = None
            raise

    def wait(self, deadline: float) -> None:
        while (state := self.connection.poll()) != psycopg2.extensions.POLL_OK:
            sockets = [self.connection.fileno()]
            reads, writes = (sockets, []) if state == psycopg2.extensions.POLL_READ else ([], sockets)
            if not any(select.select(reads, writes, [], max(0, deadline - time.monotonic()))):
                raise TimeoutError


class Writer(threading.Thread):
    """A client that inserts one row at a time, and moves to the next member after a failure."""

    def __init__(self, members: int, first: int, timeout: float) -> None:
        super().__init__(daemon=True)
        self.sessions = [Session(POSTGRES_PORT + index) for index in range(members)]
        self.current, self.timeout = first, timeout
        self.calls: list[Call] = []
        self.ended = threading.Event()

    def run(self) -> None:
        for number in itertools.count():
            start, ok = time.monotonic(), True
            try:
                self.sessions[self.current].query(f"INSERT INTO writes VALUES ({number})", self.timeout)
            except (psycopg2.Error, TimeoutError):
                self.current, ok = (self.current + 1) % len(self.sessions), False
            self.calls.append(Call(number, start, time.monotonic(), ok))
            if self.ended.wait(THINK_SECONDS):
                return

    def has_succeeded(self, since: float) -> bool:
        return any(call.ok and call.start > since for call in self.calls[-5:])


class Cluster:
    def __init__(self, lab: Lab, setup: Setup) -> None:
        self.lab, self.settings = lab, setup["dcs"]
        self.etcd = lab.node("etcd", [ETCD_PORT])
        self.members = [lab.node(f"n{i}", [POSTGRES_PORT + i, API_PORT + i]) for i in range(setup["members"])]
        url, peer = f"http://127.0.0.1:{ETCD_PORT}", "http://127.0.0.1:2380"
        urls = [f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}"]
        urls += [f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"]
        self.etcd.start(["etcd", "--enable-v2", *urls])
        wait_for(lambda: urllib.request.urlopen(f"{url}/v2/keys", timeout=5))
        for index, member in enumerate(self.members):
            member.write("patroni.yml", json.dumps(self.configuration(index), indent=1))
            self.start(member)
            wait_for(lambda: Session(POSTGRES_PORT).query("SELECT 1") and self.key("leader"), 120, every=0.5)

    def configuration(self, index: int) -> dict[str, Any]:
        folder = self.members[index].folder
        postgres, api = f"127.0.0.1:{POSTGRES_PORT + index}", f"127.0.0.1:{API_PORT + index}"
        parameters = {"fsync": "off", "shared_buffers": "16MB", "unix_socket_directories": ""}
        return {
            "scope": "lab",
            "name": f"n{index}",
            "restapi": {"listen": api, "connect_address": api},
            "etcd": {"host": f"127.0.0.1:{ETCD_PORT}"},
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": self.settings | {"postgresql": {"use_pg_rewind": True, "parameters": parameters}},
                "initdb": ["no-sync", {"auth": "trust"}, {"wal-segsize": "1"}],
            },
            "postgresql": {
                "listen": postgres,
                "connect_address": postgres,
                "data_dir": str(folder / "data"),
                "bin_dir": "/usr/lib/postgresql/15/bin",
                "pgpass": str(folder / "pgpass"),
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
            },
        }

    def start(self, member: Node) -> None:
        member.start(["patroni", member.folder / "patroni.yml"])

    def key(self, name: str) -> str:
        with urllib.request.urlopen(f"http://127.0.0.1:{ETCD_PORT}/v2/keys/service/lab/{name}", timeout=5) as reply:
            return str(json.load(reply)["node"]["value"])

    def primary(self) -> int:
        return int(self.key("leader").removeprefix("n"))

    def query(self, sql: str) -> list[tuple[Any, ...]]:
        return Session(POSTGRES_PORT + self.primary()).query(sql)

    def is_healthy(self) -> bool:
        """Whether all standbys stream, and one of them is synchronous if the mode asks for it."""
        if self.settings.get("synchronous_mode") and not json.loads(self.key("sync"))["sync_standby"]:
            return False
        sql = "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming' AND NOT pg_is_in_recovery()"
        return len(self.query(sql)) == len(self.members) - 1

    def inject(self, fault: str, target: Node) -> Callable[[], None]:
        """Starts a fault, and returns the function that ends it."""
        if fault == "freeze":
            target.freeze()
            return target.thaw
        if fault in ("kill", "stop"):
            (target.kill if fault == "kill" else target.stop)()
            return lambda: self.start(target)
        others = [member for member in self.members if member is not target and fault == "isolate"]
        self.lab.partition([target], [self.etcd, *others])
        return self.lab.heal


def add_null_device(lab: Lab) -> None:
    """Gives this mount namespace a /dev/null of its own. PostgreSQL needs one that its user can write to."""
    subprocess.run(["mknod", "--mode=666", lab.folder / "null", "c", "1", "3"], check=True)
    subprocess.run(["mount", "--bind", lab.folder / "null", "/dev/null"], check=True)


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    add_null_device(lab)
    cluster = Cluster(lab, setup)
    while True:
        yield trial(cluster, setup)


def trial(cluster: Cluster, setup: Setup) -> float:
    wait_for(cluster.is_healthy, 180, every=1)
    cluster.query("DROP TABLE IF EXISTS writes; CREATE TABLE writes (number int PRIMARY KEY)")
    # One cycle lets all loops settle, and the fault comes at a random phase of the next.
    time.sleep(cluster.settings.get("loop_wait", 10) * random.uniform(1, 2))
    primary = cluster.primary()
    writer = Writer(len(cluster.members), primary, setup["timeout"])
    writer.start()
    time.sleep(1)
    targets = {"primary": cluster.members[primary], "standby": cluster.members[primary - 1], "dcs": cluster.etcd}
    start = time.monotonic()
    heal = cluster.inject(setup["fault"], targets[setup["target"]])
    if "seconds" in setup:
        time.sleep(setup["seconds"])
        heal()
    elif setup["target"] == "primary":
        wait_for(lambda: writer.current != primary, 120)
    end = time.monotonic()
    wait_for(lambda: writer.has_succeeded(end), 120)
    writer.ended.set()
    writer.join()
    if "seconds" not in setup:
        heal()
    if setup.get("measure") == "lost_writes":
        stored = {number for (number,) in cluster.query("SELECT number FROM writes")}
        return sum(call.ok and call.number not in stored for call in writer.calls)
    if setup.get("measure") == "error_rate":
        return error_rate(writer.calls, start, end)
    return outage_ms_longest(writer.calls)
