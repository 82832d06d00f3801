"""Broadcast along a tree, with a journal and acknowledged batches. The argument names a bug."""

import json
import os
import select
import sys
import time
from typing import Any

Json = dict[str, Any]
BUG = sys.argv[1] if len(sys.argv) > 1 else "none"
BATCH_INTERVAL = 0.1
RETRY = 0.5


class Link:
    """The values that one neighbour has not acknowledged."""

    def __init__(self) -> None:
        self.queued: list[int] = []
        self.in_flight: dict[int, float] = {}

    def take_batch(self, now: float) -> list[int]:
        batch = self.queued + [value for value, sent in self.in_flight.items() if now - sent >= RETRY]
        self.queued = []
        self.in_flight.update(dict.fromkeys(batch, now))
        return batch

    def acknowledge(self, values: list[int]) -> None:
        if BUG == "ack-clears-all":
            self.in_flight.clear()
        for value in values:
            self.in_flight.pop(value, None)


class Node:
    """A node of a binary tree. It stores each new value, and passes it to its other neighbours."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        index = nodes.index(name)
        adjacent = ((index - 1) // 2, 2 * index + 1, 2 * index + 2)
        self.links = {nodes[other]: Link() for other in adjacent if 0 <= other < len(nodes)}
        self.seen: set[int] = set()
        self.due: float | None = None
        self.file = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o644)
        data = os.read(self.file, os.fstat(self.file).st_size)
        whole = data[: data.rfind(b"\n") + 1]
        os.ftruncate(self.file, len(whole))
        for src, values in map(json.loads, whole.splitlines()):
            self.seen.update(values)
            if BUG != "forgets-relays" or src not in self.links:
                self.enqueue(src, values)

    def send(self, dest: str, kind: str, **fields: object) -> None:
        sys.stdout.write(json.dumps({"src": self.name, "dest": dest, "body": {"type": kind, **fields}}) + "\n")

    def enqueue(self, src: str, values: list[int]) -> None:
        for neighbour, link in self.links.items():
            if neighbour != src:
                link.queued += values
                self.due = self.due or time.monotonic() + BATCH_INTERVAL

    def learn(self, src: str, values: list[int]) -> None:
        new = sorted(set(values) - self.seen)
        if new:
            os.write(self.file, json.dumps([src, new]).encode() + b"\n")
            os.fsync(self.file)
            self.seen.update(new)
            self.enqueue(src, new)

    def tick(self) -> float | None:
        """Sends the batches that are due, and returns the time until the next."""
        now = time.monotonic()
        if self.due and now >= self.due:
            for neighbour, link in self.links.items():
                if batch := link.take_batch(now):
                    self.send(neighbour, "gossip", values=batch)
            self.due = now + BATCH_INTERVAL if any(link.in_flight for link in self.links.values()) else None
        return max(self.due - now, 0.001) if self.due else None

    def receive(self, src: str, body: Json) -> None:
        kind = body["type"]
        if kind == "gossip":
            self.learn(src, body["values"])
            self.send(src, "ack", values=body["values"])
        elif kind == "ack":
            self.links[src].acknowledge(body["values"])
        elif kind == "broadcast":
            self.learn(src, [body["message"]])
            self.send(src, "broadcast_ok", in_reply_to=body["msg_id"])
        elif kind == "read":
            self.send(src, "read_ok", in_reply_to=body["msg_id"], messages=sorted(self.seen))
        elif kind in ("init", "topology"):
            self.send(src, kind + "_ok", in_reply_to=body["msg_id"])


def main() -> None:
    node: Node | None = None
    rest = b""
    while True:
        wait = node.tick() if node else None
        sys.stdout.flush()
        if not select.select([0], [], [], wait)[0]:
            continue
        data = os.read(0, 65536)
        if not data:
            return
        *lines, rest = (rest + data).split(b"\n")
        for message in map(json.loads, lines):
            body = message["body"]
            if body["type"] == "init":
                node = node or Node(body["node_id"], body["node_ids"])
            if node:
                node.receive(message["src"], body)


if __name__ == "__main__":
    main()
