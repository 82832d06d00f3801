"""Real processes on 127.0.0.1, and their faults. A `Lab` exists only inside its own network and PID namespaces."""

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path

# Each node runs as a user of its own. That tells its processes and its connections from those of other nodes.
FIRST_USER = 61000
# Packages from PyPI, apart from Debian's and readable by the nodes' users.
PYPI_FOLDER = "/var/cache/squall-validation"


def iptables(rule: str) -> None:
    subprocess.run(["iptables", *rule.split()], check=True)


def wait_for(is_ready: Callable[[], object], seconds: float = 60, every: float = 0.1) -> None:
    """Waits until `is_ready` returns something true. An exception counts as false."""
    deadline, trouble = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if is_ready():
                return
        except Exception as error:
            trouble = error
        time.sleep(every)
    raise TimeoutError(f"not ready after {seconds} s") from trouble


class Node:
    """One machine: a folder, the ports on which it listens, and its processes."""

    def __init__(self, lab: "Lab", name: str, ports: Sequence[int]) -> None:
        self.lab, self.name, self.ports = lab, name, ports
        self.user = FIRST_USER + len(lab.nodes)
        self.folder = lab.folder / name
        self.folder.mkdir()
        os.chown(self.folder, self.user, self.user)
        self.process: subprocess.Popen[bytes] | None = None
        iptables(f"-A OUTPUT -m owner --uid-owner {self.user} -p tcp --syn -j CONNMARK --set-mark {self.user}")

    def write(self, name: str, text: str) -> Path:
        """Writes a configuration file, which the recording keeps."""
        path = self.folder / name
        path.write_text(text)
        os.chown(path, self.user, self.user)
        self.lab.note(f"{self.name}/{name}", text)
        return path

    def start(self, command: Sequence[str | Path], env: Mapping[str, str] | None = None) -> None:
        """Starts the node's process. Its output goes to the file `log` in the node's folder."""
        self.lab.note(self.name, " ".join([*(f"{k}={v}" for k, v in (env or {}).items()), *map(str, command)]))
        own = {"PATH": "/usr/sbin:/usr/bin:/bin", "HOME": str(self.folder), "LANG": "C.UTF-8", **(env or {})}
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                command, cwd=self.folder, env=own, user=self.user, group=self.user, stdout=log, stderr=log
            )

    def signal(self, number: int) -> None:
        """Sends a signal to all processes of the node."""
        for path in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"\nUid:\t{self.user}\t" in (path / "status").read_text():
                    os.kill(int(path.name), number)

    def kill(self) -> None:
        # Stopped first, so that no process reacts to the death of another.
        self.freeze()
        self.signal(signal.SIGKILL)
        if self.process:
            self.process.wait()

    def freeze(self) -> None:
        self.signal(signal.SIGSTOP)

    def thaw(self) -> None:
        self.signal(signal.SIGCONT)

    def stop(self, seconds: float = 60) -> None:
        """Asks the main process to end, and waits for it."""
        if self.process:
            self.process.terminate()
            self.process.wait(seconds)


class Lab:
    """The nodes of one cluster and the network between them."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.nodes: list[Node] = []
        self.configuration: dict[str, str] = {}

    def node(self, name: str, ports: Sequence[int] = ()) -> Node:
        self.nodes.append(Node(self, name, ports))
        return self.nodes[-1]

    def note(self, name: str, text: str) -> None:
        """Adds a text to the recording's configuration."""
        self.configuration.setdefault(name, text.replace(str(self.folder), "$LAB"))

    def partition(self, side: Iterable[Node], others: Iterable[Node], clients: bool = False) -> None:
        """Silently drops all packets between two sets of nodes. With `clients`, the driver cannot reach `side`."""
        side, others = list(side), list(others)
        callers = [node.user for node in others] + [0] * clients
        cuts = [(user, port) for user in callers for node in side for port in node.ports]
        cuts += [(node.user, port) for node in side for other in others for port in other.ports]
        rules = (f"-A INPUT -p tcp -m connmark --mark {u} -m conntrack --ctorigdstport {p} -j DROP\n" for u, p in cuts)
        subprocess.run(["iptables-restore", "-n"], input=f"*filter\n{''.join(rules)}COMMIT\n", text=True, check=True)

    def lose(self, nodes: Iterable[Node], share: float) -> None:
        """Drops a random share of the packets to and from the nodes' ports. The sender gets no error."""
        ports = ",".join(str(port) for node in nodes for port in node.ports)
        chance = f"-m statistic --mode random --probability {share}"
        iptables(f"-A INPUT -p tcp -m multiport --ports {ports} {chance} -j DROP")

    def heal(self) -> None:
        iptables("-F INPUT")
