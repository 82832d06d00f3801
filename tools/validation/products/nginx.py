"""nginx with one worker process. The setup's `upstream`, `server` and `location` go into these parts of its file."""

from collections.abc import Iterator

from harness.experiment import Setup
from harness.lab import Lab, Node
from harness.proxy import PORT, SERVER_PORTS, proxy_trials


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    servers = " ".join(f"server 127.0.0.1:{port} {setup.get('server', '')};" for port in SERVER_PORTS)
    folders = " ".join(f"{kind}_temp_path {kind};" for kind in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"])
    text = f"""daemon off;
pid nginx.pid;
events {{ worker_connections 1000; }}
http {{
    access_log off;
    {folders}
    upstream api {{ {setup.get("upstream", "")} {servers} }}
    server {{
        listen 127.0.0.1:{PORT};
        location / {{ proxy_pass http://api; {setup.get("location", "")} }}
    }}
}}
"""

    def start(node: Node) -> None:
        node.start(["nginx", "-p", node.folder, "-e", "stderr", "-c", node.write("nginx.conf", text)])

    return proxy_trials(lab, setup, start)
