"""A broker that leases each job until a worker acknowledges it, and keeps the open jobs in a compacted journal."""

import json
import os
import threading
import time

from service import BUG, Json, serve

LEASE = 2.0
LONG_POLL = 3.0
COMPACT_AFTER = 12


def encode(job: int, items: str | None) -> bytes:
    """Returns a record of the journal. A finished job has no items."""
    return json.dumps({"job": job, "items": items}).encode() + b"\n"


class Broker:
    """The open jobs. Leases are not stored, so a restart offers all of them again."""

    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.jobs: dict[int, str] = {}
        self.leases: dict[int, float] = {}
        self.records = 0
        self.folder = os.open(".", os.O_RDONLY)
        self.file = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o644)
        self.recover()

    def recover(self) -> None:
        intact = 0
        for line in os.read(self.file, os.fstat(self.file).st_size).split(b"\n")[:-1]:
            try:
                self.apply(**json.loads(line))
            except ValueError:
                break
            intact += len(line) + 1
        if BUG != "keeps-torn-tail":
            os.ftruncate(self.file, intact)
        os.fsync(self.file)
        os.fsync(self.folder)
        print(f"recovered {len(self.jobs)} jobs", flush=True)

    def apply(self, job: int, items: str | None) -> None:
        self.records += 1
        if items is None:
            self.jobs.pop(job, None)
            self.leases.pop(job, None)
        else:
            self.jobs[job] = items

    def record(self, job: int, items: str | None) -> None:
        os.write(self.file, encode(job, items))
        os.fsync(self.file)
        self.apply(job, items)
        if self.records >= COMPACT_AFTER and self.records >= 2 * len(self.jobs):
            self.compact()

    def ready(self) -> list[int]:
        now = time.monotonic()
        return [job for job in self.jobs if self.leases.get(job, 0) <= now]

    def compact(self) -> None:
        kept = self.ready() if BUG == "compaction-drops-leased" else list(self.jobs)
        file = os.open("journal.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND, 0o644)
        os.write(file, b"".join(encode(job, self.jobs[job]) for job in kept))
        os.fsync(file)
        os.rename("journal.new", "journal")
        os.fsync(self.folder)
        os.close(self.file)
        self.file, self.records = file, len(kept)
        print(f"compacted the journal to {len(kept)} jobs", flush=True)

    def lease(self, limit: int) -> Json:
        jobs = self.changed.wait_for(self.ready, LONG_POLL)[:limit]
        self.leases.update(dict.fromkeys(jobs, time.monotonic() + LEASE))
        return {"jobs": [(job, self.jobs[job]) for job in jobs]}

    def handle(self, request: Json) -> Json:
        with self.changed:
            if request["op"] == "lease":
                return self.lease(request["limit"])
            if request["op"] == "submit" and request["job"] not in self.jobs:
                self.record(request["job"], request["items"])
                self.changed.notify_all()
            elif request["op"] == "ack" and request["job"] in self.jobs:
                self.record(request["job"], None)
            return {"open": len(self.jobs)}


if __name__ == "__main__":
    serve(Broker().handle)
