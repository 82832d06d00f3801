#!/usr/bin/env python3
"""Your Raft server. The comments say what each stage of the lab adds.

Test a stage with: squall test --suite raft-lab --bin ./raft.py --only 1
"""

from __future__ import annotations

from typing import NamedTuple

from server import Body, Message, Server
from store import Store


class Entry(NamedTuple):
    """An entry of the log. In a message or a file it becomes a list, which `Entry(*item)` turns back."""

    term: int
    command: Body | None  # The body of a client's request, or None for an entry that does nothing.


class Raft(Server):
    def __init__(self) -> None:
        super().__init__()
        self.role = "follower"  # Or "candidate", or "leader".
        self.term = 0
        self.voted_for: str | None = None
        self.log: list[Entry] = []  # Indexes count from 1, so entry i is self.log[i - 1].
        self.commit_index = 0
        self.store = Store()

    def state(self) -> Body:
        """Squall checks and draws this after each handler and each timer."""
        return {
            "check": "raft-rules",
            "role": self.role,
            "term": self.term,
            "vote": self.voted_for,
            "log": self.log,
            "commit": self.commit_index,
        }

    def start(self) -> None:
        """Stage 1: set the election timer. Stage 3: load the saved state first."""

    # Stage 1: add a method for each message between servers, such as on_request_vote for the type "request_vote".

    def on_leader(self, request: Message) -> None:
        if self.role == "leader":
            self.reply(request, {"type": "leader_ok", "term": self.term})
        else:
            self.refuse(request)

    def on_write(self, request: Message) -> None:
        """Stage 2: append request["body"] to the log. Once it is committed, reply with self.store.apply(command)."""
        self.refuse(request)

    def on_cas(self, request: Message) -> None:
        self.on_write(request)

    def on_read(self, request: Message) -> None:
        """Stage 4: reply with a value that is not stale."""
        self.refuse(request)


if __name__ == "__main__":
    Raft().run()
