"""A log of slots on three nodes, which reports no roles. n0 leads from the start, and n2 from 2 s after its own start.

Each node applies the decided slots, and answers its own clients. The argument chooses the bug.

- `unsaved`: a follower does not save what it accepts.
- `resend`: a node passes a request on again after 300 ms without a result, and the leader gives it another slot.
- `refuse`: a leader refuses its open requests as it loses its role, although the next one may decide them.
"""

import json
import sys
import threading
from pathlib import Path
from typing import Any

Body = dict[str, Any]
FILE = Path("accepted")
BUG = sys.argv[1]


class Node:
    def __init__(self, name: str) -> None:
        self.name, self.leader = name, ""
        self.accepted: list[Body] = json.loads(FILE.read_text()) if FILE.exists() else []
        self.waiting: list[Body] = []
        self.store: dict[int, int] = {}
        if delay := {"n0": 0 if FILE.exists() else 0.1, "n2": 2}.get(name):
            threading.Timer(delay, self.broadcast, [{"type": "prepare"}]).start()

    def send(self, receiver: str, body: Body) -> None:
        print(json.dumps({"src": self.name, "dest": receiver, "body": body}), flush=True)

    def broadcast(self, body: Body) -> None:
        for peer in sorted({"n0", "n1", "n2"} - {self.name}):
            self.send(peer, body)

    def beat(self) -> None:
        if self.leader == self.name:
            self.broadcast({"type": "beat"})
            threading.Timer(0.1, self.beat).start()

    def submit(self, request: Body) -> None:
        if self.leader == self.name:
            self.accepted.append(request)
            FILE.write_text(json.dumps(self.accepted))
            self.broadcast({"type": "accept", "slot": len(self.accepted) - 1, "request": request})
        elif request in self.waiting:
            self.send(self.leader, {"type": "forward", "request": request})
            if BUG == "resend":
                threading.Timer(0.3, self.submit, [request]).start()

    def apply(self, request: Body) -> None:
        operation = request["op"]
        if operation["type"] == "write":
            self.store[operation["key"]] = operation["value"]
        self.answer(request, {"type": f"{operation['type']}_ok", "value": self.store.get(operation["key"])})

    def answer(self, request: Body, body: Body) -> None:
        if request in self.waiting:
            self.waiting.remove(request)
            self.send(request["client"], body | {"in_reply_to": request["id"]})

    def handle(self, sender: str, body: Body) -> None:
        kind = body["type"]
        if kind in ("read", "write"):
            self.waiting.append({"client": sender, "id": body.pop("msg_id"), "op": body})
            self.submit(self.waiting[-1])
        elif kind == "forward":
            self.submit(body["request"])
        elif kind == "prepare":
            for request in self.waiting[:] if BUG == "refuse" else []:
                self.answer(request, {"type": "error", "code": 11})
            self.leader = sender
            self.send(sender, {"type": "promise", "accepted": self.accepted})
        elif kind == "promise" and self.leader != self.name:
            self.leader, self.accepted = self.name, max(self.accepted, body["accepted"], key=len)
            for request in self.accepted:
                self.apply(request)
            self.beat()
        elif kind == "accept":
            self.accepted[body["slot"] :] = [body["request"]]
            if BUG != "unsaved":
                FILE.write_text(json.dumps(self.accepted))
            if self.name == "n1":
                self.send(sender, {"type": "accepted", "slot": body["slot"]})
        elif kind == "accepted":
            self.broadcast({"type": "decide", "slot": body["slot"], "request": self.accepted[body["slot"]]})
            self.apply(self.accepted[body["slot"]])
        elif kind == "decide":
            self.apply(body["request"])


def main() -> None:
    first = json.loads(input())
    node = Node(first["dest"])
    node.send(first["src"], {"type": "init_ok", "in_reply_to": first["body"]["msg_id"]})
    for message in map(json.loads, sys.stdin):
        node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main()
