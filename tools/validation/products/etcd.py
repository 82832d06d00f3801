"""etcd, with clients of its JSON gateway. Each request opens a connection to a random member, and is sent once."""

import base64
import contextlib
import json
import random
import socket
import statistics
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import Call, OpenLoad, error_rate, outage_ms_longest

FAILOVERS_PER_TRIAL = 20
RECOVERY_SECONDS_MAX = 15


def post(node: Node, path: str, body: dict[str, str], timeout: float = 1) -> dict[str, Any]:
    text = json.dumps(body)
    with socket.create_connection(("127.0.0.1", node.ports[0]), timeout) as connection:
        connection.sendall(f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        head, _, content = connection.makefile("rb").read().partition(b"\r\n\r\n")
    if b" 200 " not in head:
        raise ConnectionError(content)
    return dict(json.loads(content))


def status(node: Node) -> dict[str, Any]:
    return post(node, "maintenance/status", {})


class Cluster:
    """The members, and the clients' view of them."""

    def __init__(self, lab: Lab, setup: Setup) -> None:
        self.lab, self.setup = lab, setup
        # The highest term in a reply to a client.
        self.term = 0
        # In memory, an fsync takes no time unless an experiment delays it. Only this mount namespace sees the data.
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/mnt"], check=True)
        for index in range(setup.get("members", 3)):
            lab.node(f"n{index}", [2379 + 10 * index, 2380 + 10 * index])
        for node in lab.nodes:
            self.start(node)

    def start(self, node: Node) -> None:
        client, peer = (f"http://127.0.0.1:{port}" for port in node.ports)
        flags = {
            "name": node.name,
            "data-dir": f"/mnt/{node.name}",
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": peer,
            "initial-advertise-peer-urls": peer,
            "initial-cluster": ",".join(f"{each.name}=http://127.0.0.1:{each.ports[1]}" for each in self.lab.nodes),
        } | self.setup.get("flags", {})
        # Each member gets its own phase of ticks, as on separate machines.
        time.sleep(random.uniform(0, int(flags.get("heartbeat-interval", 100)) / 1000))
        node.start(["etcd", *(f"--{name}={value}" for name, value in flags.items())])

    def settle(self) -> tuple[Node, int]:
        """Waits until all members have the same leader and log. Returns the leader and its term."""
        states: list[dict[str, Any]] = []

        def agree() -> bool:
            states[:] = map(status, self.lab.nodes)
            return len({(state["leader"], state["raftTerm"], state["raftIndex"]) for state in states}) == 1

        wait_for(agree)
        ids = [state["header"]["member_id"] for state in states]
        return self.lab.nodes[ids.index(states[0]["leader"])], int(states[0]["raftTerm"])

    def request(self, number: int) -> None:
        key = base64.b64encode(b"%d" % (number % 100)).decode()
        path, body = ("kv/range", {}) if self.setup.get("reads") else ("kv/put", {"value": key})
        reply = post(random.choice(self.lab.nodes), path, body | {"key": key}, self.setup["timeout"])
        self.term = max(self.term, int(reply["header"]["raft_term"]))

    def await_term_after(self, term: int) -> None:
        """Waits until a client has succeeded in a later term. If none does, the trial still counts."""
        with contextlib.suppress(TimeoutError):
            wait_for(lambda: self.term > term, RECOVERY_SECONDS_MAX)

    @contextlib.contextmanager
    def fault(self, node: Node) -> Iterator[None]:
        kind = self.setup["fault"]
        if kind == "partition":
            self.lab.partition([node], [other for other in self.lab.nodes if other is not node])
            yield
            self.lab.heal()
        elif kind == "slow fsync":
            with slow_fsync(node, self.setup["fsync_ms"]):
                yield
        else:
            {"kill": node.kill, "stop": node.stop}[kind]()
            yield
            self.start(node)


@contextlib.contextmanager
def slow_fsync(node: Node, delay_ms: int) -> Iterator[None]:
    assert node.process
    injection = f"inject=fdatasync:delay_enter={delay_ms}ms"
    command = ["strace", "-f", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", injection, f"-p{node.process.pid}"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        assert tracer.stderr
        if "attached" not in (line := tracer.stderr.readline()):
            raise RuntimeError(f"strace did not attach: {line}")
        yield
        tracer.terminate()
        tracer.communicate()


def open_loop(cluster: Cluster) -> float:
    """Injects one fault under load. Without `seconds`, the fault lasts until a new leader has served a client."""
    setup = cluster.setup
    node, term = cluster.settle()
    if setup.get("target") == "follower":
        node = random.choice([other for other in cluster.lab.nodes if other is not node])
    with OpenLoad(cluster.request, setup["rate"]) as load:
        time.sleep(random.uniform(0.5, 1.5))
        since = time.monotonic()
        with cluster.fault(node):
            if "seconds" in setup:
                time.sleep(setup["seconds"])
            else:
                cluster.await_term_after(term)
            until = time.monotonic()
        time.sleep(setup.get("seconds_after", 0))
    if setup["measure"] == "errors":
        return error_rate(load.calls, since, until)
    if setup["measure"] == "latency":
        during = [call for call in load.calls if call.ok and since <= call.start < until]
        return 1000 * statistics.median(call.end - call.start for call in during)
    return outage_ms_longest(load.calls)


def closed_loop(cluster: Cluster) -> float:
    """Returns the outage of one client that sends one request at a time."""
    leader, term = cluster.settle()
    calls: list[Call] = []

    def call() -> None:
        time.sleep(cluster.setup["think"])
        start, ok = time.monotonic(), False
        with contextlib.suppress(OSError):
            cluster.request(len(calls))
            ok = True
        calls.append(Call(len(calls), start, time.monotonic(), ok))

    for _ in range(random.randint(10, 20)):
        call()
    with cluster.fault(leader):
        deadline = time.monotonic() + RECOVERY_SECONDS_MAX
        while cluster.term <= term and time.monotonic() < deadline:
            call()
    return outage_ms_longest(calls)


def failed_elections(cluster: Cluster) -> int:
    """Freezes the leader of an idle cluster until it has a successor. Returns the number of terms without a leader."""
    leader, term = cluster.settle()
    others = [node for node in cluster.lab.nodes if node is not leader]
    old = status(leader)["leader"]
    time.sleep(random.uniform(0.1, 0.2))
    leader.freeze()
    wait_for(lambda: status(others[0]).get("leader", old) != old, every=0.35)
    leader.thaw()
    return cluster.settle()[1] - term - 1


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    cluster = Cluster(lab, setup)
    while True:
        if setup["measure"] != "failed elections":
            yield open_loop(cluster) if "rate" in setup else closed_loop(cluster)
            continue
        yield statistics.fmean(failed_elections(cluster) for _ in range(FAILOVERS_PER_TRIAL))
        # A frozen member keeps its phase, and a restarted one gets a new phase.
        node = random.choice(lab.nodes)
        node.stop()
        cluster.start(node)
