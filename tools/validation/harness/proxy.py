"""Trials of a reverse proxy in front of three HTTP servers, for nginx and HAProxy."""

import contextlib
import random
import shutil
import signal
import socket
import statistics
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import OpenLoad, error_rate

PORT = 8000
SERVER_PORTS = [8001, 8002, 8003]
RATE = 60
SECONDS_BEFORE_FAULT = 3
DEFAULTS: Setup = {
    "measure": "error_rate_during",
    "seconds": 30,
    "faulty_servers": 1,
    "error_share": 1,
    "workers": 8,
    "work_ms": 100,
    "method": "GET",
    "client_timeout_s": 15,
}


def request(port: int, method: str, path: str, timeout: float) -> None:
    """Sends one request on a connection of its own. Raises an error unless the status is 200."""
    with socket.socket() as connection:
        connection.settimeout(timeout)
        connection.connect(("127.0.0.1", port))
        connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: lab\r\nContent-Length: 0\r\n\r\n".encode())
        reply = connection.recv(4096)
    if not reply.startswith(b"HTTP/1.1 200"):
        raise ConnectionError(reply[:12])


def answers(port: int) -> bool:
    request(port, "GET", "/health", 1)
    return True


def start_server(node: Node, setup: Setup) -> None:
    script = shutil.copy(Path(__file__).with_name("http_server.py"), node.folder)
    numbers = [node.ports[0], setup["workers"], setup["work_ms"], setup["error_share"]]
    node.start(["/usr/bin/python3", "-BS", script, *map(str, numbers)])
    wait_for(lambda: answers(node.ports[0]))


@contextlib.contextmanager
def fault(lab: Lab, proxy: Node, servers: list[Node], setup: Setup) -> Iterator[None]:
    """Keeps a fault for the `with` block. The servers are healthy and idle afterwards."""
    if setup["fault"] == "partition":
        lab.partition(servers, [proxy])
    numbers = {"kill": signal.SIGKILL, "freeze": signal.SIGSTOP, "errors": signal.SIGUSR1, "partition": 0}
    for server in servers:
        server.signal(numbers[setup["fault"]])
    yield
    lab.heal()
    for server in servers:
        if setup["fault"] == "errors":
            server.signal(signal.SIGUSR2)
        else:
            server.kill()
            start_server(server, setup)


def proxy_trials(lab: Lab, setup: Setup, start_proxy: Callable[[Node], None]) -> Iterator[float]:
    """Each trial has a new proxy process, and a fault that lasts until the last request has ended."""
    setup = DEFAULTS | setup
    proxy = lab.node("proxy", [PORT])
    servers = [lab.node(f"api{index}", [port]) for index, port in enumerate(SERVER_PORTS)]
    for server in servers:
        start_server(server, setup)
    while True:
        start_proxy(proxy)
        wait_for(lambda: answers(PORT))
        # A random phase, for checks every 2 s and for whole seconds.
        time.sleep(random.uniform(0, 2))
        load = OpenLoad(lambda _: request(PORT, setup["method"], "/", setup["client_timeout_s"]), RATE)
        with contextlib.ExitStack() as faults, load:
            time.sleep(SECONDS_BEFORE_FAULT)
            faults.enter_context(fault(lab, proxy, servers[: setup["faulty_servers"]], setup))
            began = time.monotonic()
            time.sleep(setup["seconds"])
        proxy.kill()
        if setup["measure"] == "latency_ms_mean":
            yield 1000 * statistics.mean(call.end - call.start for call in load.calls if call.ok)
        else:
            yield error_rate(load.calls, began if setup["measure"] == "error_rate_during" else 0, time.monotonic())
