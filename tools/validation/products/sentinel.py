"""Redis with two replicas and three sentinels. One redis-py client writes a new key 25 ms after each reply."""

import contextlib
import os
import random
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import redis

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import Call, outage_ms_longest

NAME = "main"
THINK_SECONDS = 0.025
TIMEOUT_SECONDS = 0.5
# A sentinel treats a connection differently in its first 15 s, and sends INFO every 10 s.
WARM_UP_SECONDS = (16, 26)


def connect(node: Node) -> redis.Redis:
    return redis.Redis("127.0.0.1", node.ports[0], socket_timeout=2)


class Cluster:
    """The servers, of which the first begins as the primary, and the sentinels."""

    def __init__(self, lab: Lab, setup: Setup) -> None:
        self.lab, self.setup = lab, setup
        # In memory, an fsync takes no time. Only this mount namespace sees the data.
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/mnt"], check=True)
        self.servers = [lab.node(f"n{index}", [6379 + index]) for index in range(3)]
        self.sentinels = [lab.node(f"sentinel{index}", [26379 + index]) for index in range(3)]
        self.primary, *self.replicas = self.servers

    def start(self, node: Node, program: str, lines: list[str]) -> None:
        """Starts a node without data. Redis rewrites its configuration file, so it gets a copy."""
        folder = Path("/mnt", node.name)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        text = "\n".join(["bind 127.0.0.1", f"port {node.ports[0]}", f"dir {folder}", *lines, ""])
        copy = shutil.copy(node.write("redis.conf", text), folder)
        for path in (folder, copy):
            os.chown(path, node.user, node.user)
        node.start([program, copy])

    def renew(self) -> None:
        """Replaces the cluster. Each node starts at a random time, so that its timers have their own phase."""
        for node in self.lab.nodes:
            node.kill()
        address = f"127.0.0.1 {self.primary.ports[0]}"
        for node in self.servers:
            time.sleep(random.random())
            lines = [f"{name} {value}" for name, value in self.setup.get("server", {}).items()]
            self.start(node, "redis-server", lines + [f"replicaof {address}"] * (node is not self.primary))
        wait_for(lambda: connect(self.primary).info("replication")["connected_slaves"] == 2, every=0.5)
        for node in self.sentinels:
            time.sleep(random.uniform(0, 3))
            lines = [f"sentinel {name} {NAME} {value}" for name, value in self.setup.get("sentinel", {}).items()]
            self.start(node, "redis-sentinel", [f"sentinel monitor {NAME} {address} 2", *lines])
        time.sleep(random.uniform(*WARM_UP_SECONDS))
        for node in self.sentinels:
            view = connect(node).sentinel_master(NAME)
            found = (view["port"], view["flags"], view["num-slaves"], view["num-other-sentinels"])
            if found != (self.primary.ports[0], "master", 2, 2):
                raise RuntimeError(f"{node.name} is not ready: {found}")

    def client(self) -> redis.Redis:
        addresses = [("127.0.0.1", node.ports[0]) for node in self.sentinels]
        return redis.Sentinel(addresses, socket_timeout=TIMEOUT_SECONDS).master_for(NAME)

    def isolate(self, side: list[Node]) -> None:
        self.lab.partition(side, [node for node in self.lab.nodes if node not in side])
        time.sleep(self.setup["seconds"])
        self.lab.heal()


class Writer:
    """Writes one key at a time until the `with` block ends."""

    def __init__(self, client: redis.Redis) -> None:
        self.calls: list[Call] = []
        self._client, self._ended = client, threading.Event()
        self._thread = threading.Thread(target=self._write)

    def __enter__(self) -> "Writer":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()

    def _write(self) -> None:
        while not self._ended.wait(THINK_SECONDS):
            number, start, ok = len(self.calls), time.monotonic(), False
            with contextlib.suppress(redis.RedisError):
                ok = self._client.set(number, 1)
            self.calls.append(Call(number, start, time.monotonic(), ok))

    def await_recovery(self, seconds: float) -> None:
        """Waits until a write succeeds after one has failed. If none does, the trial still counts."""
        with contextlib.suppress(TimeoutError):
            wait_for(lambda: self.calls[-1].ok and not all(call.ok for call in self.calls), seconds, every=0.5)


def lost_writes(cluster: Cluster) -> float:
    """Cuts the primary off. Counts the acknowledged writes that are missing once it has become a replica."""
    with Writer(cluster.client()) as writer:
        time.sleep(1)
        cluster.isolate([cluster.primary])
        old = connect(cluster.primary)
        wait_for(lambda: old.info("replication")["role"] == "slave", every=0.5)
    values = cluster.client().mget([call.number for call in writer.calls if call.ok])
    return float(values.count(None))


def outage(cluster: Cluster) -> float:
    fault, seconds, primary = cluster.setup["fault"], cluster.setup["seconds"], cluster.primary
    with Writer(cluster.client()) as writer:
        time.sleep(1)
        if fault == "isolate replicas":
            cluster.isolate(cluster.replicas)
            writer.await_recovery(2 * seconds)
        elif fault == "freeze replicas, kill primary":
            for node in cluster.replicas:
                node.freeze()
            time.sleep(3)
            primary.kill()
            time.sleep(7)
            for node in cluster.replicas:
                node.thaw()
            writer.await_recovery(seconds - 7)
        else:
            {"kill": primary.kill, "freeze": primary.freeze, "stop": primary.stop}[fault]()
            writer.await_recovery(seconds)
    return outage_ms_longest(writer.calls)


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    cluster = Cluster(lab, setup)
    while True:
        cluster.renew()
        yield lost_writes(cluster) if setup["fault"] == "isolate primary" else outage(cluster)
