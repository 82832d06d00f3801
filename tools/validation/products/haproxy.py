"""HAProxy with one thread. The setup's `backend` has its lines, and `server` the parameters of each server."""

from collections.abc import Iterator

from harness.experiment import Setup
from harness.lab import Lab, Node
from harness.proxy import PORT, SERVER_PORTS, proxy_trials


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    servers = [f"server api{index} 127.0.0.1:{port} {setup['server']}" for index, port in enumerate(SERVER_PORTS)]
    backend = "\n    ".join([*setup["backend"], *servers])
    text = f"""global
    nbthread 1
    maxconn 1000
frontend users
    mode http
    bind 127.0.0.1:{PORT}
    timeout client 60s
    default_backend api
backend api
    mode http
    {backend}
"""

    def start(node: Node) -> None:
        node.start(["haproxy", "-db", "-f", node.write("haproxy.cfg", text)])

    return proxy_trials(lab, setup, start)
