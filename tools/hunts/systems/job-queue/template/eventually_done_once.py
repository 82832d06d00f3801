#!/usr/bin/python3 -S
"""Checks that the queue drains, that every acknowledged job has its invoice, and that no job has two."""

import sys
import time

from service import call

PATIENCE = 20


def find_problem() -> str | None:
    broker, worker = call("broker0", {"op": "status"}, 3), call("worker0", {"op": "list"}, 3)
    if broker is None or worker is None:
        return "a service does not answer"
    if broker["open"]:
        return "the queue does not drain"
    invoices = dict(worker["invoices"])
    if len(invoices) != len(worker["invoices"]):
        return "a job has two invoices"
    with open("acknowledged", "a+") as notes:
        notes.seek(0)
        for job, items in map(str.split, notes):
            if invoices.get(int(job)) != items:
                return f"job {job} lacks its invoice"
    return None


def main() -> None:
    deadline = time.monotonic() + PATIENCE
    while problem := find_problem():
        if time.monotonic() > deadline:
            sys.exit(problem)
        time.sleep(3)


if __name__ == "__main__":
    main()
