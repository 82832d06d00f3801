#!/usr/bin/env python3
"""A Raft on the lab's skeleton, to test the lab. Each argument selects a design or plants a mistake."""

from __future__ import annotations

import os
import random
import sys
import time

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../starter/python/lab"))

from server import Body, Message, Server
from store import Store

CHOSEN = set(sys.argv[1:])
HEARTBEAT = 0.1
LEASE = 0.25


def has(name: str) -> bool:
    return name in CHOSEN


class Raft(Server):
    def __init__(self) -> None:
        super().__init__()
        self.role, self.term, self.commit, self.applied = "follower", 0, 0, 0
        self.voted_for: str | None = None
        self.log: list[tuple[int, Body | None]] = []
        self.store = Store()
        self.votes: list[str] = []
        self.next: dict[str, int] = {}
        self.match: dict[str, int] = {}
        self.waiting: dict[int, tuple[int, Message]] = {}
        # A read waits for its index, and for replies to a round of heartbeats that began after it.
        self.reads: list[tuple[int, int, Message]] = []
        self.round = 0
        self.rounds: dict[str, int] = {}
        self.heard: dict[str, float] = {}

    def state(self) -> Body:
        if has("silent"):
            return {}
        status = {"check": "raft-rules", "role": self.role, "term": self.term, "vote": self.voted_for}
        return {**status, "log": self.log, "commit": self.commit}

    def start(self) -> None:
        if saved := self.load():
            self.term = 0 if has("forgets-term") else saved["term"]
            self.voted_for = None if has("forgets-vote") or has("forgets-term") else saved["vote"]
            self.log = [] if has("forgets-log") else [tuple(entry) for entry in saved["log"]]
            if has("commits-loaded-log"):
                self.commit_up_to(len(self.log))
        if has("alone"):
            self.peers, self.role, self.term = [], "leader" if self.id == "n0" else "follower", 1
        else:
            self.reset_timer()

    def persist(self, reason: str) -> None:
        if has("saves-late"):
            if "save" not in self._timers:
                self.set_timer("save", 0.05, self.write)
        elif not has(f"saves-no-{reason}"):
            self.write()

    def write(self) -> None:
        self.save({"term": self.term, "vote": self.voted_for, "log": self.log})

    def term_at(self, index: int) -> int:
        return self.log[index - 1][0] if 0 < index <= len(self.log) else 0

    def is_majority(self, count: int) -> bool:
        size = len(self.peers) + 1
        if has("needs-all"):
            return count == size
        return 2 * count >= size if has("half-is-enough") else 2 * count > size

    def reset_timer(self) -> None:
        low = 1.0 if has("slow") else 0.15 if has("quick") else 0.3
        self.set_timer("election", low if has("fixed-timeout") else random.uniform(low, 2 * low), self.campaign)

    def observe(self, term: int) -> None:
        if term > self.term and not (has("never-steps-down") and self.role == "leader"):
            if self.role == "leader":
                self.reset_timer()
            self.role, self.term, self.reads = "follower", term, []
            self.voted_for = self.voted_for if has("keeps-vote") else None
            self.persist("term")

    def campaign(self) -> None:
        self.role, self.term, self.voted_for = "candidate", self.term + 1, self.id
        self.votes = [*self.votes, self.id] if has("keeps-votes") else [self.id]
        self.persist("candidacy")
        self.reset_timer()
        end = [self.term_at(len(self.log)), len(self.log)]
        for peer in self.peers:
            self.send(peer, {"type": "request_vote", "term": self.term, "end": end})

    def on_request_vote(self, message: Message) -> None:
        body = message["body"]
        self.observe(body["term"])
        end = [self.term_at(len(self.log)), len(self.log)]
        part = slice(0, 0) if has("no-restriction") else slice(1, 2) if has("longer-log-wins") else slice(0, 2)
        part = slice(0, 1) if has("ignores-length") else part
        is_free = self.voted_for in (None, message["src"]) or has("votes-twice") and self.role == "follower"
        is_granted = body["term"] == self.term and is_free and body["end"][part] >= end[part]
        if has("needs-term-and-length") and body["end"][1] < end[1]:
            is_granted = False
        if is_granted:
            self.voted_for = message["src"]
            self.persist("vote")
            self.reset_timer()
        self.send(message["src"], {"type": "vote", "term": self.term, "granted": is_granted})

    def on_vote(self, message: Message) -> None:
        body = message["body"]
        self.observe(body["term"])
        if self.role == "candidate" and body["granted"] and (body["term"] == self.term or has("counts-old-votes")):
            self.votes.append(message["src"])
            if self.is_majority(len(self.votes) if has("counts-votes-twice") else len(set(self.votes))):
                self.become_leader()

    def become_leader(self) -> None:
        self.role, self.rounds, self.heard = "leader", {}, {}
        self.cancel_timer("election")
        self.next = dict.fromkeys(self.peers, len(self.log) + 1)
        self.match = {peer: self.match.get(peer, 0) if has("keeps-match") else 0 for peer in self.peers}
        if not has("no-no-op"):
            self.append(None)
        self.heartbeat()

    def append(self, command: Body | None) -> None:
        self.log.append((self.term, command))
        self.persist("own-entry")

    def heartbeat(self) -> None:
        if self.role == "leader":
            self.round += 1
            for peer in self.peers:
                self.replicate(peer)
            self.set_timer("heartbeat", 0.7 if has("rare-heartbeats") else HEARTBEAT, self.heartbeat)

    def replicate(self, peer: str) -> None:
        previous = self.next[peer] - 1
        entries = self.log[previous : previous + (1 if has("one-by-one") else 100)]
        position = {"previous": previous, "previous_term": self.term_at(previous), "entries": entries}
        self.send(peer, {"type": "append", "term": self.term, "commit": self.commit, "round": self.round, **position})

    def on_append(self, message: Message) -> None:
        body, previous = message["body"], message["body"]["previous"]
        self.observe(body["term"])
        reply = {"type": "appended", "term": self.term, "round": body["round"], "ok": False, "index": len(self.log)}
        if self.role != "leader" and (body["term"] == self.term or has("obeys-old-leader")):
            self.role = "follower"
            self.voted_for = None if has("clears-vote") else self.voted_for
            if not has("ignores-heartbeats"):
                self.reset_timer()
            fits = self.term_at(previous) == body["previous_term"] or has("no-term-check")
            if previous <= len(self.log) and fits:
                self.accept(previous, [tuple(entry) for entry in body["entries"]])
                last = previous + len(body["entries"])
                self.commit_up_to(min(body["commit"], len(self.log) if has("commits-own-tail") else last))
                reply.update(ok=True, index=len(self.log) if has("matches-own-tail") else last)
            else:
                reply["index"] = min(len(self.log), max(self.commit, previous - 10), previous - 1)
        self.send(message["src"], reply)

    def accept(self, previous: int, entries: list[tuple[int, Body | None]]) -> None:
        old = self.log[:]
        if has("always-truncates"):
            self.log[previous:] = entries
        for index, entry in enumerate(entries, previous + 1):
            if self.term_at(index) != entry[0] and not (has("never-truncates") and index <= len(self.log)):
                self.log[index - 1 :] = [entry]
        if len(self.log) > len(old) if has("saves-only-growth") else self.log != old:
            self.persist("entry" if self.log[: len(old)] == old else "truncation")

    def on_appended(self, message: Message) -> None:
        body, peer = message["body"], message["src"]
        self.observe(body["term"])
        if self.role != "leader" or body["term"] != self.term and not has("counts-old-replies"):
            return
        self.rounds[peer] = self.round if has("any-reply-confirms") else max(self.rounds.get(peer, 0), body["round"])
        self.heard[peer] = time.monotonic()
        before = self.next[peer]
        if body["ok"]:
            self.match[peer] = len(self.log) if has("matches-whole-log") else max(self.match[peer], body["index"])
            self.next[peer] = min(self.match[peer], len(self.log)) + 1
            self.advance_commit()
        elif not has("never-backs-up"):
            self.next[peer] = min(before, max(self.match[peer], body["index"]) + 1)
        if self.next[peer] != before and self.next[peer] <= len(self.log):
            self.replicate(peer)
        self.serve_reads()

    def advance_commit(self) -> None:
        for index in range(len(self.log), self.commit, -1):
            copies = 1 + sum(match >= index for match in self.match.values())
            is_safe = self.is_majority(copies) or has("commits-with-two") and copies > 1
            if is_safe and (self.term_at(index) == self.term or has("figure-8")):
                return self.commit_up_to(index)

    def commit_up_to(self, index: int) -> None:
        self.commit = max(self.commit, index)
        while self.applied < min(self.commit, len(self.log)):
            self.applied += 1
            term, command = self.log[self.applied - 1]
            result = command and self.store.apply(command)
            asked_in, request = self.waiting.pop(self.applied, (0, None))
            if request and asked_in == term and result:
                self.reply(request, result)
            elif request and has("answers-by-index"):
                self.reply(request, {"type": request["body"]["type"] + "_ok"})

    def on_leader(self, request: Message) -> None:
        if self.role == "leader":
            self.reply(request, {"type": "leader_ok", "term": self.term})
        else:
            self.refuse(request)

    def on_write(self, request: Message) -> None:
        if self.role != "leader":
            return self.refuse(request)
        self.append(request["body"])
        if has("answers-at-once") and request["body"]["type"] == "write":
            self.reply(request, {"type": "write_ok"})
        else:
            self.waiting[len(self.log)] = (self.term, request)
        if not self.peers:
            self.advance_commit()
        self.heartbeat()

    on_cas = on_write

    def on_read(self, request: Message) -> None:
        recent = sum(time.monotonic() - at < (2.0 if has("long-lease") else -1) for at in self.heard.values())
        is_settled = self.term_at(self.commit) == self.term
        if (
            has("follower-reads")
            and self.role == "follower"
            or self.role == "leader"
            and is_settled
            and (has("local-reads") or self.is_majority(1 + recent))
        ):
            self.reply(request, self.store.apply(request["body"]))
        elif self.role != "leader" or has("reads-in-log") or has("no-no-op") and not has("reads-too-early"):
            self.on_write(request)
        else:
            index = self.commit if is_settled or has("reads-too-early") else len(self.log)
            if has("trusts-last-round"):
                self.reads.append((index, self.round, request))
                return self.serve_reads()
            self.reads.append((index, self.round + 1, request))
            self.heartbeat()

    def serve_reads(self) -> None:
        for read in self.reads[:]:
            index, needed, request = read
            if index <= self.applied and self.is_majority(1 + sum(own >= needed for own in self.rounds.values())):
                self.reads.remove(read)
                self.reply(request, self.store.apply(request["body"]))


Raft().run()
