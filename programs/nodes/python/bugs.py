#!/usr/bin/env python3
"""Correct nodes with one planted bug each. The argument names the bug; `cargo xtask nodes --only bugs` finds them."""

import random
import re
import sys
import time
from collections.abc import Callable
from typing import Any

import starter
from broadcast import Broadcast
from counter import ZERO, Counter
from echo import Echo
from g_set import GSet
from kafka import Kafka
from node import CRASH, TEMPORARILY_UNAVAILABLE, Body, Node, RpcError
from paxos_store import PaxosStore
from pn_counter import PnCounter
from proxy_store import ProxyStore
from replicated import Replicated
from transactions import Transactions
from unique_ids import UniqueIds


class ClockIds(UniqueIds):
    """Assumes that no node gets two requests in one millisecond."""

    def on_generate(self, request: Body) -> Body:
        return {"id": f"{self.id}-{time.time_ns() // 1_000_000}"}


class NoRetry(Broadcast):
    """Counts values as delivered when it sends them, so a partition loses them."""

    def gossip(self, neighbour: str) -> None:
        with self.lock:
            missing = self.values - self.acknowledged[neighbour]
            self.acknowledged[neighbour] |= missing
        if missing:
            self.rpc(neighbour, {"type": "gossip", "messages": sorted(missing)})


class ThreadRace(Broadcast):
    """Hands each value to a new thread through a field, and clears the field without waiting for that thread.

    The value is lost only if the handler runs before the new thread reads the field. No fault or timer is involved.
    """

    def on_broadcast(self, request: Body) -> None:
        self.batch = [request["message"]]
        self.spawn(self.store_batch)
        self.batch = []

    def store_batch(self) -> None:
        self.log("storing a batch")
        self.merge(self.batch)


class HighWaterMark(GSet):
    """Detects duplicates by the largest element so far, as if elements arrived in order."""

    def on_gossip(self, request: Body) -> None:
        with self.lock:
            largest = max(self.values, default=-1)
        self.merge([value for value in request["messages"] if value > largest])


class StaleRead(Counter):
    """Assumes that seq-kv returns the newest value."""

    def on_read(self, request: Body) -> Body:
        return {"value": self.kv.read("counter", ZERO)["total"]}


class ShrinkingTotal(PnCounter):
    """Subtracts from the total of increments, so a merge by maximum undoes the decrement."""

    def on_add(self, request: Body) -> None:
        with self.lock:
            self.totals["+" + self.id] += request["delta"]


class Amnesia(PaxosStore):
    """Keeps promises and values in memory only, so a kill loses them."""

    def save(self, record: Any) -> None:
        pass


class DefiniteError(PaxosStore):
    """Reports that an update failed when its acknowledgements are missing, although it can still take effect."""

    def update(self, key: Any, change: Callable[[Any], Any]) -> Any:
        try:
            return super().update(key, change)
        except RpcError as error:
            raise RpcError(TEMPORARILY_UNAVAILABLE if error.code == CRASH else error.code, str(error)) from error


class NoIsolation(Transactions):
    """Commits each step of a transaction separately."""

    def on_txn(self, request: Body) -> Body:
        commit = super().on_txn
        return {"txn": [commit({"txn": [step]})["txn"][0] for step in request["txn"]]}


class LostUpdate(Kafka):
    """Appends with a read and a write instead of a cas, so two messages can get one offset."""

    def on_send(self, request: Body) -> Body:
        log = self.kv.read(f"log-{request['key']}", [])
        self.kv.write(f"log-{request['key']}", [*log, request["msg"]])
        return {"offset": len(log)}


class FixedReplyId(Echo):
    """Answers every request as if it were the first."""

    def send(self, destination: str, body: Body) -> None:
        super().send(destination, {**body, "in_reply_to": min(body["in_reply_to"], 2)})


class LowerCase(Echo):
    def on_echo(self, request: Body) -> Body:
        return {"echo": request["echo"].lower()}


class ShortIds(UniqueIds):
    def on_generate(self, request: Body) -> Body:
        return {"id": random.getrandbits(8)}


class HeldLock(UniqueIds):
    """Never releases its lock, so it answers once."""

    def on_generate(self, request: Body) -> Body:
        self.lock.acquire()
        return {"id": self.id}


class MuteNodes(Broadcast):
    """Only the first node answers clients."""

    def send(self, destination: str, body: Body) -> None:
        if self.id == self.node_ids[0] or body["type"] not in ("read_ok", "broadcast_ok"):
            super().send(destination, body)


class Sentinel(Broadcast):
    """Returns a marker of its own among the values."""

    def on_read(self, request: Body) -> Body:
        return {"messages": [-1, *super().on_read(request)["messages"]]}


class TrustsHeartbeats(Broadcast):
    """Takes a neighbour's heartbeat for proof that its own gossip arrives. That is false in a one-way partition."""

    def gossip(self, neighbour: str) -> None:
        self.send(neighbour, {"type": "heartbeat", "from": self.id})

    def on_heartbeat(self, request: Body) -> None:
        with self.lock:
            missing = self.values - self.acknowledged[request["from"]]
            self.acknowledged[request["from"]] |= missing
        self.send(request["from"], {"type": "gossip", "messages": sorted(missing)})


class BlindWrite(Counter):
    """Adds with a read and a write instead of a cas."""

    def on_add(self, request: Body) -> None:
        old = self.kv.read("counter", ZERO)
        self.kv.write("counter", {"total": old["total"] + request["delta"], "version": old["version"] + 1})


class MinusOne(Counter):
    """Returns -1 instead of an error while its stale view lacks the key."""

    def on_read(self, request: Body) -> Body:
        return super().on_read(request) if self.kv.read("counter", None) else {"value": -1}


class IgnoresKey(ProxyStore):
    def rpc(self, destination: str, body: Body, timeout_seconds: float = 1.0) -> Body:
        return super().rpc(destination, {**body, "key": 0})


class WeakService(ProxyStore):
    def rpc(self, destination: str, body: Body, timeout_seconds: float = 1.0) -> Body:
        return super().rpc("seq-kv", body)


class CasNeverMatches(ProxyStore):
    """Refuses to replace an odd value."""

    def on_cas(self, request: Body) -> None:
        super().on_cas({**request, "from": "odd"} if request["from"] % 2 else request)


class ZeroDefault(Replicated):
    """Reads 0 from a key that nobody has written, as a map in Go does."""

    def step(self, function: str, key: int, value: Any) -> list[Any]:
        return [function, key, super().step(function, key, value)[2] or 0]


class DirtyWrite(Replicated):
    """Holds the lock for one step at a time."""

    def on_txn(self, request: Body) -> Body:
        completed = []
        for step in request["txn"]:
            time.sleep(random.uniform(0, 0.005))
            completed += super().on_txn({"txn": [step]})["txn"]
        return {"txn": completed}


class NoRollback(Replicated):
    """Aborts some transactions after their writes."""

    def on_txn(self, request: Body) -> Body:
        reply = super().on_txn(request)
        if random.random() < 0.2:
            raise RpcError(30, "conflict")
        return reply


class NoReplication(Replicated):
    def replicate(self, node: str) -> None:
        pass


class ListsLogEnd(Kafka):
    """Lists the end of each log as its committed offset."""

    def on_list_committed_offsets(self, request: Body) -> Body:
        return {"offsets": {key: len(self.kv.read(f"log-{key}", [])) for key in request["keys"]}}


class ForgetsCommits(Kafka):
    def on_commit_offsets(self, request: Body) -> None:
        pass


class KeepsFirstCommit(Kafka):
    def on_commit_offsets(self, request: Body) -> None:
        self.kv.update("committed", {}, lambda committed: request["offsets"] | committed)


class SkipsFirst(Kafka):
    """Polls from after the requested offset."""

    def on_poll(self, request: Body) -> Body:
        return super().on_poll({"offsets": {key: offset + 1 for key, offset in request["offsets"].items()}})


class HidesLast(Kafka):
    """Ends each poll one record early."""

    def on_poll(self, request: Body) -> Body:
        return {"msgs": {key: records[:-1] for key, records in super().on_poll(request)["msgs"].items()}}


# `ClockIds` is called clock-ids.
BUGS: dict[str, type[Node]] = {
    re.sub(r"\B([A-Z])", r"-\1", name).lower(): bug
    for name, bug in globals().items()
    if isinstance(bug, type) and bug.__module__ == __name__
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in BUGS:
        sys.exit(f"usage: bugs.py {'|'.join(BUGS)}")
    BUGS[sys.argv[1]]().run()
