"""The event loop of a Raft server: messages, timers, a file that survives a restart, and reports of the state.

You need not change this file. Handlers and timers run one at a time, so there are no locks.
"""

from __future__ import annotations

import copy
import json
import os
import select
import sys
import time
from collections.abc import Callable
from typing import Any

Body = dict[str, Any]
# A message has "src", "dest" and "body".
Message = dict[str, Any]

# The error code of a request that has had no effect, and never will.
UNAVAILABLE = 11


class Server:
    """The base class of a server. A message of type `x` calls the method `on_x` with that message."""

    def __init__(self) -> None:
        self.id = ""
        self.peers: list[str] = []  # The other servers.
        self._timers: dict[str, tuple[float, Callable[[], None]]] = {}
        self._reported: Body = {}

    def start(self) -> None:
        """Runs once in each process, when `id` and `peers` are known, and before any handler."""

    def state(self) -> Body:
        """Returns the state that Squall checks and draws."""
        return {}

    def send(self, destination: str, body: Body) -> None:
        """Sends a message. The network may lose it, delay it or deliver it twice."""
        sys.stdout.write(json.dumps({"src": self.id, "dest": destination, "body": body}) + "\n")
        sys.stdout.flush()

    def reply(self, request: Message, body: Body) -> None:
        """Answers a client's request, now or in a later handler."""
        self.send(request["src"], {**body, "in_reply_to": request["body"]["msg_id"]})

    def refuse(self, request: Message) -> None:
        """Tells a client that its request has had no effect, and never will."""
        self.reply(request, {"type": "error", "code": UNAVAILABLE, "text": "not the leader"})

    def set_timer(self, name: str, seconds: float, task: Callable[[], None]) -> None:
        """Calls `task` once after some time. This replaces the timer that has the same name."""
        self._timers[name] = (time.monotonic() + seconds, task)

    def cancel_timer(self, name: str) -> None:
        self._timers.pop(name, None)

    def save(self, value: Any) -> None:
        """Replaces the saved JSON value, and returns when the disk has it."""
        with open("state.new", "w") as file:
            file.write(json.dumps(value))
            file.flush()
            os.fsync(file.fileno())
        os.replace("state.new", "state.json")
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def load(self) -> Any:
        """Returns the saved value, or None. JSON turns tuples into lists, and the keys of a dict into strings."""
        try:
            with open("state.json") as file:
                return json.load(file)
        except FileNotFoundError:
            return None

    def note(self, text: str) -> None:
        """Writes a line that the player and `squall replay` show. Do not print: standard output is for messages."""
        sys.stderr.write(text + "\n")

    def run(self) -> None:
        """Serves messages and timers until standard input ends."""
        unfinished = b""
        while True:
            wait = None
            if self._timers:
                name = min(self._timers, key=lambda name: self._timers[name][0])
                wait = self._timers[name][0] - time.monotonic()
                if wait <= 0:
                    self._timers.pop(name)[1]()
                    self._report()
                    continue
            if select.select([0], [], [], wait)[0]:
                data = os.read(0, 1 << 16)
                if not data:
                    return
                *lines, unfinished = (unfinished + data).split(b"\n")
                for line in lines:
                    self._handle(json.loads(line))

    def _handle(self, message: Message) -> None:
        body = message["body"]
        if body["type"] == "init":
            self.id = body["node_id"]
            self.peers = [node for node in body["node_ids"] if node != self.id]
            self.start()
            self.reply(message, {"type": "init_ok"})
        elif self.id:
            getattr(self, "on_" + body["type"])(message)
        else:
            return
        self._report()

    def _report(self) -> None:
        """Writes the fields of the state that have changed, and of the log only its new end."""
        state, old = self.state(), self._reported
        if state == old:
            return
        news = {field: value for field, value in state.items() if field not in old or value != old[field]}
        if "term" in news and "vote" in state:
            news["vote"] = state["vote"]
        if "snapshot" in news:
            news["log"] = state["log"]
        elif "log" in news and "log" in old:
            kept = len(old["log"])
            if state["log"][:kept] == old["log"]:
                news.update({"from": state.get("snapshot", 0) + kept + 1, "log": state["log"][kept:]})
        self.note("@squall " + json.dumps(news))
        self._reported = {field: copy.copy(value) for field, value in state.items()}
