"""Percolator's transactions for the txn-list-append workload, on sharded keys. The argument names a bug."""

import json
import os
import select
import sys
import time
from collections.abc import Generator
from typing import Any

Json = dict[str, Any]
Call = tuple[str, Json]
# A procedure yields calls, and resumes with their replies, which are None after a timeout. No calls mean a short sleep.
Steps = Generator[list[Call], list[Json | None], Any]

BUG = sys.argv[1] if len(sys.argv) > 1 else "none"
RETRY = 0.25
CALL_TIMEOUT = 2.0
LOCK_TTL = 1.0
BACKOFF = 0.1
READ_PATIENCE = 3.0
# The outcome of a transaction is this, or its commit timestamp.
ROLLED_BACK = -1
TIMESTAMP: Call = ("lin-tso", {"type": "ts"})


class Shard:
    """The versions and the locks of this node's keys, which a journal keeps across restarts."""

    def __init__(self) -> None:
        self.boots = 0
        self.requests: set[tuple[str, int]] = set()
        self.versions: dict[int, list[tuple[int, list[int]]]] = {}
        self.locks: dict[int, Json] = {}
        self.outcomes: dict[tuple[int, int], int] = {}
        self.file = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o644)
        data = os.read(self.file, os.fstat(self.file).st_size)
        whole = data[: data.rfind(b"\n") + 1]
        os.ftruncate(self.file, len(whole))
        for record in map(json.loads, whole.splitlines()):
            self.apply(record)
        self.write({"type": "boot"})

    def write(self, record: Json) -> None:
        os.write(self.file, json.dumps(record).encode() + b"\n")
        os.fsync(self.file)
        self.apply(record)

    def apply(self, record: Json) -> None:
        if record["type"] == "boot":
            self.boots += 1
        elif record["type"] == "request":
            self.requests.add((record["src"], record["id"]))
        elif record["type"] == "prewrite":
            self.locks[record["key"]] = {**record, "since": time.monotonic()}
        else:
            key, start, outcome = record["key"], record["start"], record["outcome"]
            self.outcomes[key, start] = outcome
            if self.is_locked_by(key, start):
                lock = self.locks.pop(key)
                if outcome != ROLLED_BACK:
                    self.versions.setdefault(key, []).append((outcome, lock["value"]))

    def is_locked_by(self, key: int, start: int) -> bool:
        return key in self.locks and self.locks[key]["start"] == start

    def get(self, key: int, start: int) -> Json:
        lock = self.locks.get(key)
        if lock and lock["start"] < start:
            expired = time.monotonic() - lock["since"] > LOCK_TTL
            return {"lock": {"start": lock["start"], "primary": lock["primary"], "expired": expired}}
        visible = [value for commit, value in self.versions.get(key, []) if commit < start]
        return {"value": visible[-1] if visible else []}

    def prewrite(self, body: Json) -> bool:
        key, start = body["key"], body["start"]
        if (key, start) in self.outcomes or any(commit > start for commit, _ in self.versions.get(key, [])):
            return False
        if key not in self.locks:
            self.write(body)
        return self.is_locked_by(key, start)

    def finish(self, key: int, start: int, outcome: int) -> int:
        """Gives a transaction this outcome, unless it has one. Returns the one that holds."""
        if (key, start) not in self.outcomes:
            if not self.is_locked_by(key, start):
                if BUG == "b1":
                    return ROLLED_BACK
                outcome = ROLLED_BACK  # The record bars a prewrite that is still on its way.
            self.write({"type": "finish", "key": key, "start": start, "outcome": outcome})
        return self.outcomes[key, start]

    def handle(self, body: Json) -> Json:
        key, start = body["key"], body["start"]
        if body["type"] == "get":
            return self.get(key, start)
        if body["type"] == "prewrite":
            return {"locked": self.prewrite(body)}
        if body["type"] == "finish":
            return {"outcome": self.finish(key, start, body["outcome"])}
        return {"outcome": self.outcomes.get((key, start))}


class Aborted(Exception):
    """The transaction certainly has no effect."""


class Task:
    """A procedure that waits for replies."""

    def __init__(self, steps: Steps, calls: dict[int, Call]) -> None:
        self.steps = steps
        self.calls = calls
        self.replies: dict[int, Json] = {}
        self.due = time.monotonic() + (0 if calls else BACKOFF)
        self.deadline = self.due + (CALL_TIMEOUT if calls else 0)


class Node:
    """Holds a shard, and coordinates the transactions of its own clients."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        self.nodes = nodes
        self.shard = Shard()
        self.tasks: list[Task] = []
        self.last_id = self.shard.boots << 24  # A reply to an earlier process matches no call.

    def send(self, dest: str, body: Json) -> None:
        sys.stdout.write(json.dumps({"src": self.name, "dest": dest, "body": body}) + "\n")

    def call(self, kind: str, key: int, start: int, **fields: object) -> Call:
        return self.nodes[key % len(self.nodes)], {"type": kind, "key": key, "start": start, **fields}

    def resolve(self, key: int, lock: Json) -> Steps:
        """Ends another transaction's lock as its primary key has ended. An expired one is rolled back there."""
        kind = "finish" if lock["expired"] else "status"
        (reply,) = yield [self.call(kind, lock["primary"], lock["start"], outcome=ROLLED_BACK)]
        if reply is None and BUG == "b3":
            reply = {"outcome": ROLLED_BACK}
        if reply is None or reply["outcome"] is None:
            yield []
        else:
            yield [self.call("finish", key, lock["start"], outcome=reply["outcome"])]

    def read(self, keys: list[int], start: int) -> Steps:
        values: dict[int, list[int]] = {}
        deadline = time.monotonic() + READ_PATIENCE
        while missing := [key for key in keys if key not in values]:
            if time.monotonic() > deadline:
                raise Aborted("a key is unavailable")
            replies = yield [self.call("get", key, start) for key in missing]
            for key, reply in zip(missing, replies, strict=True):
                if reply and "lock" in reply:
                    yield from self.resolve(key, reply["lock"])
                elif reply:
                    values[key] = reply["value"]
        return values

    def commit(self, writes: dict[int, list[int]], start: int) -> Steps:
        """Returns whether the transaction is known to have committed. Its first key decides that."""
        primary, *others = writes
        votes = yield [self.call("prewrite", key, start, primary=primary, value=writes[key]) for key in writes]
        stamp = (yield [TIMESTAMP])[0] if all(vote and vote["locked"] for vote in votes) else None
        if stamp is None:
            held = [key for key, vote in zip(writes, votes, strict=True) if vote is None or vote["locked"]]
            self.resume(self.release(held, start, ROLLED_BACK))
            raise Aborted("a key could not be locked")
        (reply,) = yield [self.call("finish", primary, start, outcome=stamp["ts"])]
        if reply is None and BUG != "b2":
            return False
        outcome = reply["outcome"] if reply else ROLLED_BACK
        self.resume(self.release(others, start, outcome))
        if outcome == ROLLED_BACK:
            raise Aborted("rolled back")
        return True

    def release(self, keys: list[int], start: int, outcome: int) -> Steps:
        """A lock that this misses is left to the next reader."""
        yield [self.call("finish", key, start, outcome=outcome) for key in keys]

    def transact(self, operations: list[list[Any]]) -> Steps:
        (stamp,) = yield [TIMESTAMP]
        if stamp is None:
            raise Aborted("no timestamp")
        values = yield from self.read(sorted({key for _, key, _ in operations}), stamp["ts"])
        writes: dict[int, list[int]] = {}
        results = []
        for kind, key, element in operations:
            if kind == "append":
                writes[key] = values[key] = [*values[key], element]
            results.append([kind, key, element if kind == "append" else values[key]])
        if writes and not (yield from self.commit(writes, stamp["ts"])):
            return {"type": "error", "code": 0, "text": "the outcome is unknown"}
        return {"type": "txn_ok", "txn": results}

    def serve(self, client: str, request: Json) -> Steps:
        try:
            reply = yield from self.transact(request["txn"])
        except Aborted as error:
            reply = {"type": "error", "code": 30, "text": str(error)}
        self.send(client, {**reply, "in_reply_to": request["msg_id"]})

    def resume(self, steps: Steps, replies: list[Json | None] | None = None) -> None:
        try:
            calls = next(steps) if replies is None else steps.send(replies)
        except StopIteration:
            return
        self.tasks.append(Task(steps, dict(enumerate(calls, self.last_id + 1))))
        self.last_id += len(calls)

    def complete(self, task: Task) -> None:
        self.tasks.remove(task)
        self.resume(task.steps, [task.replies.get(number) for number in task.calls])

    def tick(self) -> float | None:
        """Sends the calls that are due, and returns the time until the next."""
        while task := next((task for task in self.tasks if task.due <= time.monotonic()), None):
            now = time.monotonic()
            if now >= task.deadline:
                self.complete(task)
                continue
            task.due = now + RETRY
            for number, (dest, body) in task.calls.items():
                if number not in task.replies:
                    self.send(dest, {**body, "msg_id": number})
        return min((max(task.due - time.monotonic(), 0.001) for task in self.tasks), default=None)

    def receive(self, src: str, body: Json) -> None:
        if "in_reply_to" in body:
            number = body["in_reply_to"]
            task = next((task for task in self.tasks if number in task.calls), None)
            if task and body["type"] == task.calls[number][1]["type"] + "_ok" and src == task.calls[number][0]:
                task.replies.setdefault(number, body)
                if len(task.replies) == len(task.calls):
                    self.complete(task)
        elif body["type"] == "init":
            self.send(src, {"type": "init_ok", "in_reply_to": body["msg_id"]})
        elif body["type"] != "txn":
            self.send(src, {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **self.shard.handle(body)})
        elif (src, body["msg_id"]) not in self.shard.requests:
            self.shard.write({"type": "request", "src": src, "id": body["msg_id"]})
            self.resume(self.serve(src, body))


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
