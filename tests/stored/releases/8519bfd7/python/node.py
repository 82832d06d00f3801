"""A node that speaks Maelstrom's protocol: one JSON message a line, on standard input and output."""

from __future__ import annotations

import itertools
import json
import os
import queue
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

Body = dict[str, Any]

# After these errors, the request may or may not have taken effect.
TIMEOUT = 0
CRASH = 13
# After these, it certainly has not.
NOT_SUPPORTED = 10
TEMPORARILY_UNAVAILABLE = 11
KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22


class RpcError(Exception):
    """An error reply. `Node.rpc` raises the errors that it receives, and a handler raises one to send it."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


class Node:
    """The base class of a node. A request of type `x` calls the method `on_x`, which returns the fields of `x_ok`.

    Each request and each periodic task has a thread of its own. Hold `lock` while you use state that they share, but
    not while you wait for a reply.
    """

    def __init__(self) -> None:
        self.id = ""
        self.node_ids: list[str] = []
        self.lock = threading.Lock()
        self._output_lock = threading.Lock()
        # The ids start at a random number, so that a restarted node ignores late replies to its earlier requests.
        self._message_ids = itertools.count(int.from_bytes(os.urandom(4), "big"))
        self._inboxes: dict[int, queue.SimpleQueue[Body]] = {}

    def start(self) -> None:
        """Override this to load state and to start tasks. It runs before any request, and cannot wait for replies."""

    def run(self) -> None:
        """Serves requests until standard input ends."""
        for line in sys.stdin:
            message = json.loads(line)
            source, body = message["src"], message["body"]
            if "in_reply_to" in body:
                if inbox := self._inboxes.pop(body["in_reply_to"], None):
                    inbox.put(body)
            elif body["type"] == "init":
                self.id, self.node_ids = body["node_id"], body["node_ids"]
                self.start()
                self._reply(source, body, {"type": "init_ok"})
            elif self.id:
                self.spawn(self._serve, source, body)

    def send(self, destination: str, body: Body) -> None:
        """Sends a message that needs no reply. The network may lose it."""
        line = json.dumps({"src": self.id, "dest": destination, "body": body})
        with self._output_lock:
            sys.stdout.write(line + "\n")
            sys.stdout.flush()

    def rpc(self, destination: str, body: Body, timeout_seconds: float = 1.0) -> Body:
        """Sends a request and returns its reply. Raises `RpcError` after an error reply or the timeout."""
        for reply in self.multicast([destination], body, timeout_seconds):
            if reply["type"] == "error":
                raise RpcError(reply["code"], reply.get("text", ""))
            return reply
        raise RpcError(TIMEOUT, f"{destination} did not reply to {body['type']}")

    def multicast(self, destinations: list[str], body: Body, timeout_seconds: float) -> Iterator[Body]:
        """Sends a request to several nodes, and yields the replies and errors that arrive before the timeout."""
        inbox: queue.SimpleQueue[Body] = queue.SimpleQueue()
        deadline = time.monotonic() + timeout_seconds
        message_ids = [next(self._message_ids) for _ in destinations]
        try:
            for destination, message_id in zip(destinations, message_ids):
                self._inboxes[message_id] = inbox
                self.send(destination, {**body, "msg_id": message_id})
            for _ in destinations:
                yield inbox.get(timeout=max(0.0, deadline - time.monotonic()))
        except queue.Empty:
            return
        finally:
            for message_id in message_ids:
                self._inboxes.pop(message_id, None)

    def spawn(self, task: Callable[..., None], *arguments: Any) -> None:
        """Calls `task` on a new thread. An exception ends the process, so that the test fails with its traceback."""

        def call() -> None:
            try:
                task(*arguments)
            except Exception:
                sys.excepthook(*sys.exc_info())
                os._exit(1)

        threading.Thread(target=call, daemon=True).start()

    def every(self, interval_seconds: float, task: Callable[..., None], *arguments: Any) -> None:
        """Calls `task` again and again, with a pause before each call. An `RpcError` ends only one call."""

        def repeat() -> None:
            while True:
                time.sleep(interval_seconds)
                try:
                    task(*arguments)
                except RpcError as error:
                    self.log(str(error))

        self.spawn(repeat)

    def log(self, text: str) -> None:
        """Writes a line to standard error. Standard output is for messages only."""
        sys.stderr.write(text + "\n")

    def save(self, record: Any) -> None:
        """Appends a JSON value to a file that survives a kill. To survive a power loss, it would need `os.fsync`."""
        with open(f"{self.id}.jsonl", "a") as file:
            file.write(json.dumps(record) + "\n")

    def load(self) -> list[Any]:
        """Returns the saved records, oldest first."""
        try:
            with open(f"{self.id}.jsonl") as file:
                return [json.loads(line) for line in file]
        except FileNotFoundError:
            return []

    def _serve(self, source: str, request: Body) -> None:
        kind = request["type"]
        try:
            handler = getattr(self, f"on_{kind}", None)
            if handler is None:
                raise RpcError(NOT_SUPPORTED, f"{type(self).__name__} has no method on_{kind}")
            self._reply(source, request, {"type": f"{kind}_ok", **(handler(request) or {})})
        except RpcError as error:
            self._reply(source, request, {"type": "error", "code": error.code, "text": str(error)})

    def _reply(self, source: str, request: Body, reply: Body) -> None:
        if "msg_id" in request:
            self.send(source, {**reply, "in_reply_to": request["msg_id"]})
