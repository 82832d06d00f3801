"""A store for the lin-kv workload, whose nodes cache values under leases. The argument names a bug.

Each key has a home node. Before the home changes a value, every lease on it must be returned or expire.
"""

import json
import os
import select
import sys
import time
from typing import Any, NamedTuple

Json = dict[str, Any]

BUG = sys.argv[1] if len(sys.argv) > 1 else "none"
TICK = 0.2
LEASE = 1.5
# A holder stops early, in case its clock is slow.
USABLE_LEASE = 1.0
PATIENCE = 3.0


def send(src: str, dest: str, body: Json) -> None:
    sys.stdout.write(json.dumps({"src": src, "dest": dest, "body": body}) + "\n")


def error(code: int, text: str) -> Json:
    return {"type": "error", "code": code, "text": text}


def read_result(value: int | None) -> Json:
    return error(20, "no such key") if value is None else {"type": "read_ok", "value": value}


class Store:
    """The values of this node's keys and the result of each update, which a journal keeps across restarts."""

    def __init__(self) -> None:
        self.boots = 0
        self.values: dict[int, int | None] = {}
        self.results: dict[str, Json] = {}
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
        else:
            self.values[record["key"]] = record["value"]
            self.results[record["name"]] = record["result"]

    def update(self, name: str, request: Json) -> Json:
        """Runs a write or a compare-and-set, unless one of this name has run. Returns its result."""
        if name not in self.results:
            value = self.values.get(request["key"])
            result = {"type": request["type"] + "_ok"}
            if request["type"] == "write":
                value = request["value"]
            elif value is None:
                result = error(20, "no such key")
            elif value != request["from"]:
                result = error(22, "the value differs")
            else:
                value = request["to"]
            self.write({"type": "update", "name": name, "key": request["key"], "value": value, "result": result})
        return self.results[name]


class Lease(NamedTuple):
    """A lease has the number of the call that asked for it."""

    number: int
    expiry: float


class Home:
    """Grants leases on this node's keys, and holds updates back until the leases have ended."""

    def __init__(self, name: str, store: Store) -> None:
        self.name = name
        self.store = store
        self.leases: dict[int, dict[str, Lease]] = {}
        # The updates of each key, by their caller and the number of the call.
        self.waiting: dict[int, dict[tuple[str, int], Json]] = {}
        # The leases of an earlier process are unknown, so updates wait until all must have expired.
        self.grace_ends = time.monotonic() + (LEASE if store.boots > 1 and BUG != "b3" else 0)

    def fetch(self, src: str, number: int, key: int) -> None:
        is_leased = key not in self.waiting
        if is_leased:
            leases = self.leases.setdefault(key, {})
            newest = max(number, leases[src].number) if src in leases else number
            leases[src] = Lease(newest, time.monotonic() + LEASE)
        value = self.store.values.get(key)
        send(self.name, src, {"type": "fetched", "number": number, "value": value, "leased": is_leased})

    def update(self, src: str, body: Json) -> None:
        key = body["request"]["key"]
        is_first = key not in self.waiting
        self.waiting.setdefault(key, {})[src, body["number"]] = body
        if is_first:
            self.advance(key)
            self.recall(key)

    def returned(self, src: str, number: int, key: int) -> None:
        leases = self.leases.get(key, {})
        if src in leases and leases[src].number <= number:
            del leases[src]
            self.advance(key)

    def recall(self, key: int) -> None:
        for holder, lease in self.leases.get(key, {}).items():
            send(self.name, holder, {"type": "recall", "number": lease.number, "key": key})

    def advance(self, key: int) -> None:
        now = time.monotonic()
        self.leases[key] = {holder: lease for holder, lease in self.leases.get(key, {}).items() if lease.expiry > now}
        if not self.leases[key] and now >= self.grace_ends:
            for (src, number), body in self.waiting.pop(key, {}).items():
                result = self.store.update(body["name"], body["request"])
                send(self.name, src, {"type": "updated", "number": number, "result": result})

    def tick(self) -> None:
        for key in list(self.waiting):
            self.advance(key)
            self.recall(key)


class Call(NamedTuple):
    """A client's request that waits for the key's home."""

    client: str
    request: Json
    since: float


class Cached(NamedTuple):
    value: int | None
    expiry: float


class Cache:
    """Answers this node's clients, from leased values if it can."""

    def __init__(self, name: str, nodes: list[str], boots: int) -> None:
        self.name = name
        self.nodes = nodes
        self.entries: dict[int, Cached] = {}
        self.calls: dict[int, Call] = {}
        # The number of each key's newest recalled lease, whose grant may still be on its way.
        self.recalled: dict[int, int] = {}
        self.last_number = boots << 32  # A reply to an earlier process matches no call.
        self.ticks = 0

    def now(self) -> float:
        return self.ticks * TICK if BUG == "b2" else time.monotonic()

    def reply(self, client: str, request: Json, result: Json) -> None:
        send(self.name, client, {**result, "in_reply_to": request["msg_id"]})

    def request(self, client: str, request: Json) -> None:
        entry = self.entries.get(request["key"])
        if request["type"] == "read" and entry and self.now() < entry.expiry:
            self.reply(client, request, read_result(entry.value))
        else:
            self.last_number += 1
            self.calls[self.last_number] = Call(client, request, self.now())
            self.forward(self.last_number)

    def forward(self, number: int) -> None:
        client, request, _ = self.calls[number]
        if request["type"] == "read":
            body = {"type": "fetch", "key": request["key"]}
        else:
            body = {"type": "update", "name": f"{client} {request['msg_id']}", "request": request}
        send(self.name, self.nodes[request["key"] % len(self.nodes)], {**body, "number": number})

    def fetched(self, number: int, value: int | None, is_leased: bool) -> None:
        if call := self.calls.pop(number, None):
            key = call.request["key"]
            if is_leased and (number > self.recalled.get(key, 0) or BUG == "b1"):
                # The home's count began later than the call.
                self.entries[key] = Cached(value, call.since + USABLE_LEASE)
            self.reply(call.client, call.request, read_result(value))

    def updated(self, number: int, result: Json) -> None:
        if call := self.calls.pop(number, None):
            self.reply(call.client, call.request, result)

    def recall(self, home: str, number: int, key: int) -> None:
        self.entries.pop(key, None)
        self.recalled[key] = max(number, self.recalled.get(key, 0))
        send(self.name, home, {"type": "returned", "number": number, "key": key})

    def tick(self) -> None:
        self.ticks += 1
        now = self.now()
        self.entries = {key: entry for key, entry in self.entries.items() if entry.expiry > now}
        for number, call in list(self.calls.items()):
            if now - call.since > PATIENCE:
                self.updated(number, error(0, "the key's home does not answer"))
            elif now - call.since > TICK:
                self.forward(number)


class Node:
    """The home of some keys, and a cache of all."""

    def __init__(self, name: str, nodes: list[str]) -> None:
        store = Store()
        self.home = Home(name, store)
        self.cache = Cache(name, nodes, store.boots)
        self.next_tick = time.monotonic() + TICK

    def receive(self, src: str, body: Json) -> None:
        match body["type"]:
            case "init":
                self.cache.reply(src, body, {"type": "init_ok"})
            case "read" | "write" | "cas":
                self.cache.request(src, body)
            case "fetch":
                self.home.fetch(src, body["number"], body["key"])
            case "fetched":
                self.cache.fetched(body["number"], body["value"], body["leased"])
            case "update":
                self.home.update(src, body)
            case "updated":
                self.cache.updated(body["number"], body["result"])
            case "recall":
                self.cache.recall(src, body["number"], body["key"])
            case "returned":
                self.home.returned(src, body["number"], body["key"])

    def tick(self) -> float:
        """Does the periodic work if it is due, and returns the time until the next."""
        if time.monotonic() >= self.next_tick:
            self.next_tick = time.monotonic() + TICK
            self.home.tick()
            self.cache.tick()
        return max(self.next_tick - time.monotonic(), 0.001)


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
