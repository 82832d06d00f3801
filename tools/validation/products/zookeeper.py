"""ZooKeeper: an ensemble, a kazoo session on each observed server, and one fault a trial."""

import logging
import os
import random
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import Call, outage_ms_longest

JAVA = [
    "java",
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-XX:-UsePerfData",
    "-Xmx128m",
    "-cp",
    "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar",
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    "zoo.cfg",
]
# The data is in memory, so that a busy disk does not disturb the timing. Only the cluster's namespace sees this mount.
MEMORY = Path("/mnt")
# Seconds between a client's operations, and between its attempts to connect.
PAUSE = 0.05
# The session timeout in seconds. It is long, so that a client stays with its server until the server drops it.
SESSION = 120


def mode(node: Node) -> str:
    """Returns `leader` or `follower`, or an empty string if the server does not serve."""
    with socket.create_connection(("127.0.0.1", node.ports[0]), timeout=2) as connection:
        connection.sendall(b"srvr")
        return connection.makefile().read().partition("Mode: ")[2].partition("\n")[0]


def find_leader(nodes: list[Node]) -> Node:
    wait_for(lambda: all(mode(node) for node in nodes), seconds=120, every=0.25)
    return next(node for node in nodes if mode(node) == "leader")


def start_ensemble(lab: Lab, setup: Setup) -> list[Node]:
    nodes = [lab.node(f"n{i}", [2181 + i, 2888 + i, 3888 + i]) for i in range(setup.get("nodes", 3))]
    settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5} | setup.get("settings", {})
    lines = [f"{name}={value}" for name, value in settings.items()]
    lines += [f"server.{i + 1}=127.0.0.1:{node.ports[1]}:{node.ports[2]}" for i, node in enumerate(nodes)]
    lines += ["admin.enableServer=false", "clientPortAddress=127.0.0.1", f"maxSessionTimeout={SESSION * 1000}"]
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", MEMORY], check=True)
    for i, node in enumerate(nodes):
        data = MEMORY / node.name
        data.mkdir()
        os.chown(data, node.user, node.user)
        (data / "myid").write_text(f"{i + 1}\n")
        node.write("zoo.cfg", "\n".join([*lines, f"dataDir={data}", f"clientPort={node.ports[0]}", ""]))
        node.start(JAVA)
    return nodes


class Client(threading.Thread):
    """A session on one server. It runs one operation after another, and retries each until it succeeds."""

    def __init__(self, node: Node, reads: bool) -> None:
        super().__init__(daemon=True)
        retry = KazooRetry(max_tries=-1, delay=PAUSE, backoff=1, max_jitter=0)
        self.session = KazooClient(f"127.0.0.1:{node.ports[0]}", timeout=SESSION, connection_retry=retry)
        self.session.start(timeout=60)
        self.session.ensure_path("/key")
        self.reads, self.has_ended = reads, False
        self.calls: list[Call] = []
        self.start()

    def run(self) -> None:
        while not self.has_ended:
            start = time.monotonic()
            while not self.has_ended and not self.attempt():
                time.sleep(PAUSE)
            self.calls.append(Call(len(self.calls), start, time.monotonic(), not self.has_ended))
            time.sleep(PAUSE)

    def attempt(self) -> bool:
        try:
            _ = self.session.get("/key") if self.reads else self.session.set("/key", b"value")
        except Exception:
            return False
        return True

    def succeeded_since(self, since: float) -> bool:
        return bool(self.calls) and self.calls[-1].start > since

    def close(self) -> list[Call]:
        calls, self.has_ended = list(self.calls), True
        self.session.stop()
        self.session.close()
        return calls


def trial(lab: Lab, nodes: list[Node], setup: Setup) -> float:
    """Injects the fault, waits until all clients are served again, and returns the outage."""
    leader = find_leader(nodes)
    followers = [node for node in nodes if node is not leader]
    roles = {"leader": [leader], "follower": [random.choice(followers)], "followers": followers}
    targets = roles[setup["target"]]
    clients = [Client(node, setup.get("reads", False)) for node in roles[setup["clients"]]]
    time.sleep(0.5 + random.random() * setup.get("settings", {}).get("tickTime", 2000) / 1000)
    if setup["fault"] == "partition":
        lab.partition(targets, [node for node in nodes if node not in targets])
    else:
        for node in targets:
            (node.kill if setup["fault"] == "kill" else node.freeze)()
    if "seconds" in setup:
        time.sleep(setup["seconds"])
        end_fault(lab, targets, setup)
    since = time.monotonic()
    wait_for(lambda: all(client.succeeded_since(since) for client in clients), seconds=120)
    calls = [call for client in clients for call in client.close()]
    if "seconds" not in setup:
        end_fault(lab, targets, setup)
        wait_for(lambda: mode(leader) == "follower", seconds=120, every=0.25)
    return outage_ms_longest(calls)


def end_fault(lab: Lab, targets: list[Node], setup: Setup) -> None:
    lab.heal()
    for node in targets:
        if setup["fault"] == "kill":
            node.start(JAVA)
        node.thaw()


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    logging.disable()
    nodes = start_ensemble(lab, setup)
    while True:
        yield trial(lab, nodes, setup)
