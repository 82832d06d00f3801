"""Raft for the lin-kv workload, with a journal and ReadIndex reads. The argument names a bug."""

import json
import os
import random
import select
import sys
import time
from typing import Any

Json = dict[str, Any]
BUG = sys.argv[1] if len(sys.argv) > 1 else "none"
HEARTBEAT = 0.2
ELECTION = (0.6, 1.2)
REQUEST_LIFETIME = 1.0


class Storage:
    """The term, the vote and the log, which a journal keeps across restarts."""

    def __init__(self) -> None:
        self.term = 0
        self.vote: str | None = None
        self.log: list[Json] = [{"term": 0, "op": None}]
        self.file = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o644)
        data = os.read(self.file, os.fstat(self.file).st_size)
        whole = data[: data.rfind(b"\n") + 1]
        os.ftruncate(self.file, len(whole))
        for record in map(json.loads, whole.splitlines()):
            if "entries" in record:
                self.log[record["index"] :] = record["entries"]
            else:
                self.term, self.vote = record["term"], record.get("vote")

    def write(self, record: Json) -> None:
        os.write(self.file, json.dumps(record).encode() + b"\n")
        os.fsync(self.file)

    def set_term(self, term: int, vote: str | None) -> None:
        self.term, self.vote = term, vote
        self.write({"term": term} if BUG == "forgets-vote" else {"term": term, "vote": vote})

    def replace_from(self, index: int, entries: list[Json]) -> None:
        self.log[index:] = entries
        self.write({"index": index, "entries": entries})


class Raft:
    """One server. It forwards its clients' requests to the leader, and relays the results."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        self.peers = [node for node in nodes if node != name]
        self.majority = len(nodes) // 2 + 1
        self.disk = Storage()
        self.log = self.disk.log
        self.role = "follower"
        self.leader: str | None = None
        self.commit = 0
        self.values: dict[int, int] = {}
        self.results: dict[str, Json] = {}
        self.votes: set[str] = set()
        self.next: dict[str, int] = {}
        self.match: dict[str, int] = {}
        self.round = 0
        self.confirmed: dict[str, int] = {}
        self.reads: list[tuple[int, Json]] = []
        self.proposed: dict[int, Json] = {}
        self.requests: dict[str, tuple[float, Json]] = {}
        self.deadline = self.resend = 0.0
        self.postpone_election()

    def send(self, dest: str, kind: str, **fields: object) -> None:
        body = {"type": kind, "term": self.disk.term, **fields}
        if dest == self.name:
            self.receive(dest, body)
        else:
            emit(self.name, dest, body)

    def receive(self, src: str, body: Json) -> None:
        if body["type"] in ("read", "write", "cas"):
            op = {**body, "id": f"{src}-{body['msg_id']}", "client": src, "via": self.name}
            self.requests[op["id"]] = (time.monotonic() + REQUEST_LIFETIME, op)
            if self.leader:
                self.send(self.leader, "forward", op=op)
            return
        if body["term"] > self.disk.term:
            self.disk.set_term(body["term"], None)
            if self.role == "leader":
                self.postpone_election()
            self.role, self.leader, self.reads = "follower", None, []
        getattr(self, "on_" + body["type"])(src, body)

    def postpone_election(self) -> None:
        self.deadline = time.monotonic() + random.uniform(*ELECTION)

    def tick(self) -> float:
        """Runs the timers that are due, and returns the time of the next."""
        now = time.monotonic()
        if self.role == "leader":
            if now >= self.resend:
                self.replicate()
            return self.resend
        if now >= self.deadline:
            self.disk.set_term(self.disk.term + 1, self.name)
            self.role, self.leader, self.votes, self.resend = "candidate", None, {self.name}, now
            self.postpone_election()
        if self.role == "follower":
            return self.deadline
        if now >= self.resend:
            self.resend = now + HEARTBEAT
            for peer in self.peers:
                self.send(peer, "request_vote", last_term=self.log[-1]["term"], length=len(self.log))
        return min(self.deadline, self.resend)

    def on_request_vote(self, src: str, body: Json) -> None:
        current = (body["last_term"], body["length"]) >= (self.log[-1]["term"], len(self.log))
        if BUG == "longest-log-wins":
            current = body["last_term"] > self.log[-1]["term"] or body["length"] >= len(self.log)
        granted = current and body["term"] == self.disk.term and self.disk.vote in (None, src)
        if granted:
            self.disk.set_term(self.disk.term, src)
            self.postpone_election()
        self.send(src, "vote", granted=granted)

    def on_vote(self, src: str, body: Json) -> None:
        if self.role != "candidate" or body["term"] != self.disk.term or not body["granted"]:
            return
        self.votes.add(src)
        if len(self.votes) >= self.majority:
            print(f"leader of term {self.disk.term}", file=sys.stderr)
            self.role = "leader"
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.confirmed = dict.fromkeys(self.peers, 0)
            self.propose(None)
            self.learn_leader(self.name)

    def learn_leader(self, leader: str) -> None:
        if leader != self.leader:
            self.leader = leader
            now = time.monotonic()
            self.requests = {key: request for key, request in self.requests.items() if request[0] > now}
            for _, op in list(self.requests.values()):
                self.send(leader, "forward", op=op)

    def on_forward(self, src: str, body: Json) -> None:
        if self.role != "leader":
            return
        op = body["op"]
        if op["type"] == "read":
            self.replicate()
            self.reads.append((self.round, op))
        else:
            self.proposed[len(self.log)] = op
            self.propose(op)

    def on_result(self, src: str, body: Json) -> None:
        if body["id"] in self.requests:
            _, op = self.requests.pop(body["id"])
            emit(self.name, op["client"], {**body["result"], "in_reply_to": op["msg_id"]})

    def propose(self, op: Json | None) -> None:
        self.disk.replace_from(len(self.log), [{"term": self.disk.term, "op": op}])
        self.replicate()

    def replicate(self) -> None:
        self.round += 1
        self.resend = time.monotonic() + HEARTBEAT
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: str) -> None:
        index = self.next[peer]
        before, entries = self.log[index - 1]["term"], self.log[index:]
        self.send(peer, "append", index=index, before=before, entries=entries, commit=self.commit, round=self.round)

    def on_append(self, src: str, body: Json) -> None:
        if body["term"] < self.disk.term:
            self.send(src, "outdated")
            return
        self.role = "follower"
        self.postpone_election()
        self.learn_leader(src)
        index, entries = body["index"], body["entries"]
        if index > len(self.log) or self.log[index - 1]["term"] != body["before"]:
            self.send(src, "appended", ok=False, match=self.commit, round=body["round"])
            return
        for at, entry in enumerate(entries, index):
            if at == len(self.log) or self.log[at]["term"] != entry["term"]:
                self.disk.replace_from(at, entries[at - index :])
                break
        match = index + len(entries) - 1
        self.commit_to(min(body["commit"], match))
        self.send(src, "appended", ok=True, match=match, round=body["round"])

    def on_outdated(self, src: str, body: Json) -> None:
        """Does nothing, since the message only carries a newer term."""

    def on_appended(self, src: str, body: Json) -> None:
        if self.role != "leader" or body["term"] != self.disk.term:
            return
        self.confirmed[src] = max(self.confirmed[src], body["round"])
        if body["ok"]:
            self.match[src] = max(self.match[src], body["match"])
            self.next[src] = self.match[src] + 1
            index = self.reached_by_majority(self.match)
            if self.log[index]["term"] == self.disk.term:
                self.commit_to(index)
        elif body["match"] + 1 < self.next[src]:
            self.next[src] = body["match"] + 1
            self.send_entries(src)
        self.serve_reads()

    def reached_by_majority(self, progress: dict[str, int]) -> int:
        return sorted(progress.values())[1 - self.majority]

    def serve_reads(self) -> None:
        if BUG != "reads-before-first-commit" and self.log[self.commit]["term"] != self.disk.term:
            return
        while self.reads and self.reads[0][0] <= self.reached_by_majority(self.confirmed):
            _, op = self.reads.pop(0)
            self.send(op["via"], "result", id=op["id"], result=self.execute(op))

    def commit_to(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            op = self.log[self.commit]["op"]
            if op and op["id"] not in self.results:
                self.results[op["id"]] = self.execute(op)
            waiter = self.proposed.pop(self.commit, None)
            if waiter and (waiter == op or BUG == "answers-by-index"):
                result = self.results.get(waiter["id"], {"type": waiter["type"] + "_ok"})
                self.send(waiter["via"], "result", id=waiter["id"], result=result)

    def execute(self, op: Json) -> Json:
        key = op["key"]
        if op["type"] == "write":
            self.values[key] = op["value"]
            return {"type": "write_ok"}
        if key not in self.values:
            return {"type": "error", "code": 20, "text": "no such key"}
        if op["type"] == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if self.values[key] != op["from"]:
            return {"type": "error", "code": 22, "text": "another value"}
        self.values[key] = op["to"]
        return {"type": "cas_ok"}


def emit(src: str, dest: str, body: Json) -> None:
    sys.stdout.write(json.dumps({"src": src, "dest": dest, "body": body}) + "\n")


def main() -> None:
    node: Raft | None = None
    rest = b""
    while True:
        wait = max(node.tick() - time.monotonic(), 0.001) if node else None
        sys.stdout.flush()
        if not select.select([0], [], [], wait)[0]:
            continue
        data = os.read(0, 65536)
        if not data:
            return
        *lines, rest = (rest + data).split(b"\n")
        for message in map(json.loads, lines):
            src, body = message["src"], message["body"]
            if body["type"] == "init":
                node = node or Raft(body["node_id"], body["node_ids"])
                emit(node.name, src, {"type": "init_ok", "in_reply_to": body["msg_id"]})
            elif node:
                node.receive(src, body)


if __name__ == "__main__":
    main()
