"""An election of three nodes. n0 stands for terms 1 and 2, and n1 for term 2. The argument chooses its bug.

- `late`: a candidate counts the vote of any term.
- `forget`: a voter saves its term, but not its vote.
"""

import json
import sys
import threading
from pathlib import Path
from typing import Any

Body = dict[str, Any]
FILE = Path("term")
CANDIDACIES = {"n0": {1: 0.1, 2: 0.6}, "n1": {2: 0.3}, "n2": {}}


class Node:
    def __init__(self, name: str) -> None:
        self.name, self.role, self.has_voted = name, "follower", False
        self.term = int(FILE.read_text()) if FILE.exists() else 0
        for term, delay in CANDIDACIES[name].items():
            threading.Timer(delay, self.stand, [term]).start()

    def send(self, receiver: str, body: Body) -> None:
        print(json.dumps({"src": self.name, "dest": receiver, "body": body}), flush=True)

    def become(self, role: str, term: int) -> None:
        self.role, self.term = role, term
        FILE.write_text(str(term))
        print("@squall", json.dumps({"check": "raft", "role": role, "term": term}), file=sys.stderr)

    def stand(self, term: int) -> None:
        self.become("candidate", term)
        self.send("n2", {"type": "ask", "term": term})

    def handle(self, sender: str, body: Body) -> None:
        if body["type"] == "ask" and (body["term"], True) > (self.term, self.has_voted):
            self.has_voted = True
            self.become("follower", body["term"])
            self.send(sender, {"type": "vote", "term": self.term})
        elif body["type"] == "vote" and (body["term"] == self.term or sys.argv[1] == "late"):
            self.become("leader", self.term)


def main() -> None:
    first = json.loads(input())
    node = Node(first["dest"])
    node.send(first["src"], {"type": "init_ok", "in_reply_to": first["body"]["msg_id"]})
    for message in map(json.loads, sys.stdin):
        node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main()
