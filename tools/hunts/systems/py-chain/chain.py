"""Chain replication for the lin-kv workload, with the chain's members kept in lin-kv. The argument names a bug."""

import json
import os
import select
import sys
import time
from typing import Any

Json = dict[str, Any]

BUG = sys.argv[1] if len(sys.argv) > 1 else "none"
HEARTBEAT = 0.4
SUSPECT_AFTER = 1.0
RETRY = 0.4
PATIENCE = 2.0
COORDINATOR = "lin-kv"
MISSING_KEY = 20
MISMATCH = 22


class Replica:
    """The registers, each client's last result and the chain, which a journal keeps across restarts."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        # Each member is listed with the epoch in which it joined, from the head to the tail.
        self.config: Json = {"epoch": 0, "members": [[node, 0] for node in nodes]}
        self.copied_for = 0
        self.values: dict[str, int] = {}
        self.sessions: dict[str, Json] = {}
        self.base = 0
        self.log: list[Json] = []
        self.file = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o644)
        data = os.read(self.file, os.fstat(self.file).st_size)
        whole = data[: data.rfind(b"\n") + 1]
        os.ftruncate(self.file, len(whole))
        for kind, record in map(json.loads, whole.splitlines()):
            self.apply(kind, record)

    @property
    def chain(self) -> list[str]:
        return [node for node, _ in self.config["members"]]

    @property
    def joined(self) -> int:
        """The epoch in which this node last joined, or -1 if it is no member."""
        return int(dict(self.config["members"]).get(self.name, -1))

    @property
    def has_copy(self) -> bool:
        """Whether this node's history is a prefix of the head's."""
        return self.chain[0] == self.name or self.copied_for == self.joined

    @property
    def sequence(self) -> int:
        return self.base + len(self.log)

    def write(self, kind: str, record: Json) -> None:
        os.write(self.file, json.dumps([kind, record]).encode() + b"\n")
        os.fsync(self.file)
        self.apply(kind, record)

    def apply(self, kind: str, record: Json) -> None:
        if kind == "config":
            had_copy = self.has_copy
            self.config = record
            if BUG == "b3" and had_copy and self.name in self.chain:
                self.copied_for = self.joined
        elif kind == "snapshot":
            self.values, self.sessions = dict(record["values"]), dict(record["sessions"])
            self.base, self.log = record["sequence"], []
            self.copied_for = self.joined
        else:
            self.log.append(record)
            client, request = record["client"], record["request"]
            if client not in self.sessions or self.sessions[client]["in_reply_to"] < request["msg_id"]:
                self.sessions[client] = {**self.execute(request), "in_reply_to": request["msg_id"]}

    def execute(self, request: Json) -> Json:
        key = str(request["key"])
        if request["type"] == "write":
            self.values[key] = request["value"]
            return {"type": "write_ok"}
        creates = request["type"] == "cas" and request["from"] is None
        if key not in self.values and not creates:
            return {"type": "error", "code": MISSING_KEY, "text": "no such key"}
        if request["type"] == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if self.values.get(key) != request["from"]:
            return {"type": "error", "code": MISMATCH, "text": "the key has another value"}
        self.values[key] = request["to"]
        return {"type": "cas_ok"}

    def snapshot(self) -> Json:
        return {"sequence": self.sequence, "values": self.values, "sessions": {} if BUG == "b1" else self.sessions}


class Pending:
    """A request of one of this node's clients, which goes to the head until the tail answers."""

    def __init__(self, entry: Json) -> None:
        self.entry = entry
        self.due = time.monotonic()
        self.deadline = self.due + PATIENCE


class Node:
    """Every request, even a read, passes through all members in one epoch. So a removed member can commit nothing."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        self.replica = Replica(name, nodes)
        self.pending: dict[tuple[str, int], Pending] = {}
        self.next_beat = time.monotonic()
        self.heard = dict.fromkeys(nodes, self.next_beat)
        self.last_id = 0

    def send(self, dest: str, body: Json) -> None:
        sys.stdout.write(json.dumps({"src": self.name, "dest": dest, "body": body}) + "\n")

    def tell(self, peer: str, kind: str, **fields: object) -> None:
        body = {"type": kind, "config": self.replica.config, **fields}
        if peer == self.name:
            self.on_peer(peer, body)
        else:
            self.send(peer, body)

    def ask_coordinator(self, body: Json) -> None:
        self.last_id += 1
        self.send(COORDINATOR, {**body, "key": "chain", "msg_id": self.last_id})

    def successor(self) -> str | None:
        chain = self.replica.chain
        return chain[chain.index(self.name) + 1] if self.name in chain[:-1] else None

    def propose(self, members: list[list[Any]]) -> None:
        old = self.replica.config
        new = {"epoch": old["epoch"] + 1, "members": members}
        self.ask_coordinator(
            {"type": "cas", "from": json.dumps(old), "to": json.dumps(new), "create_if_not_exists": True}
        )

    def adopt(self, config: Json) -> None:
        if config["epoch"] > self.replica.config["epoch"]:
            self.replica.write("config", config)
            self.next_beat = time.monotonic()
            self.heard = dict.fromkeys(self.heard, self.next_beat)
            print(f"epoch {config['epoch']} has the chain {self.replica.chain}", file=sys.stderr)

    def beat(self, now: float) -> None:
        replica = self.replica
        peers = [node for node in replica.chain if node != self.name]
        for peer in peers:
            self.tell(peer, "beat", sequence=replica.sequence, has_copy=replica.has_copy)
        silent = [peer for peer in peers if now - self.heard[peer] > SUSPECT_AFTER]
        may_evict = self.name in replica.chain if BUG == "b2" else replica.has_copy
        if silent and may_evict:
            self.propose([member for member in replica.config["members"] if member[0] not in silent])
        elif not replica.has_copy:
            self.ask_coordinator({"type": "read"})

    def on_beat(self, src: str, body: Json) -> None:
        """The tail admits a node that is back, and each member brings its successor up to date."""
        replica = self.replica
        epoch = replica.config["epoch"]
        if not replica.has_copy:
            return
        if src not in replica.chain and self.successor() is None:
            self.propose([*replica.config["members"], [src, epoch + 1]])
        elif src == self.successor() and body["config"]["epoch"] == epoch:
            start = body["sequence"]
            if not body["has_copy"] or start < replica.base:
                self.tell(src, "snapshot", state=replica.snapshot())
            elif start < replica.sequence:
                self.tell(src, "entries", start=start, entries=replica.log[start - replica.base :])

    def append(self, entries: list[Json]) -> None:
        start = self.replica.sequence
        successor = self.successor()
        for entry in entries:
            self.replica.write("entry", entry)
            if successor is None:
                client = entry["client"]
                self.tell(entry["origin"], "result", client=client, reply=self.replica.sessions[client])
        if successor and entries:
            self.tell(successor, "entries", start=start, entries=entries)

    def on_predecessor(self, body: Json) -> None:
        replica = self.replica
        if body["type"] == "snapshot":
            if not replica.has_copy or body["state"]["sequence"] > replica.sequence:
                replica.write("snapshot", body["state"])
                print(f"copied the state at {replica.sequence}", file=sys.stderr)
        elif replica.has_copy and body["start"] <= replica.sequence:
            self.append(body["entries"][replica.sequence - body["start"] :])

    def on_peer(self, src: str, body: Json) -> None:
        self.heard[src] = time.monotonic()
        self.adopt(body["config"])
        chain = self.replica.chain
        if body["type"] == "beat":
            self.on_beat(src, body)
        elif body["type"] == "submit":
            if chain[0] == self.name:
                self.append([body["entry"]])
        elif body["type"] == "result":
            if self.pending.pop((body["client"], body["reply"]["in_reply_to"]), None):
                self.send(body["client"], body["reply"])
        elif body["config"]["epoch"] == self.replica.config["epoch"]:
            self.on_predecessor(body)

    def receive(self, src: str, body: Json) -> None:
        if src == COORDINATOR:
            if body["type"] == "read_ok":
                self.adopt(json.loads(body["value"]))
            elif body["type"] == "cas_ok" or body.get("code") == MISMATCH:
                self.ask_coordinator({"type": "read"})
        elif "config" in body:
            self.on_peer(src, body)
        elif body["type"] == "init":
            self.send(src, {"type": "init_ok", "in_reply_to": body["msg_id"]})
        elif body["type"] in ("read", "write", "cas"):
            entry = {"origin": self.name, "client": src, "request": body}
            self.pending.setdefault((src, body["msg_id"]), Pending(entry))

    def tick(self) -> float:
        """Does what is due, and returns the time until the next task."""
        now = time.monotonic()
        if now >= self.next_beat:
            self.next_beat = now + HEARTBEAT
            self.beat(now)
        for key, pending in list(self.pending.items()):
            if now >= pending.deadline:
                del self.pending[key]
            elif now >= pending.due:
                pending.due = now + RETRY
                self.tell(self.replica.chain[0], "submit", entry=pending.entry)
        return max(min([self.next_beat, *(pending.due for pending in self.pending.values())]) - now, 0.001)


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
