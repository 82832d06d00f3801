#!/usr/bin/python3 -S
"""Checks that each server has exactly the records of its serial, and the primary every acknowledged update."""

import json
import sys
import time

from service import call

SERVERS = ["primary0", "secondary0", "secondary1"]
PATIENCE = 3


def read_notes(name: str) -> list[str]:
    with open(name, "a+") as notes:
        notes.seek(0)
        return notes.readlines()


def check(server: str, changes: list[dict[str, str | None]], acknowledged: int) -> bool:
    """Exits if the server is wrong, and returns whether it has caught up. To lag behind is no failure."""
    reply = call(server, {"op": "dump"})
    if reply is None:
        return False
    serial: int = reply["serial"]
    if serial > len(changes) or (server == "primary0" and serial < acknowledged):
        sys.exit(f"{server} is at serial {serial}, after {acknowledged} acknowledged updates")
    latest = {name: address for change in changes[:serial] for name, address in change.items()}
    expected = {(name, address) for name, address in latest.items() if address}
    actual = {(name, address) for name, address in reply["records"]}
    if actual != expected:
        sys.exit(f"{server} at serial {serial} lacks {sorted(expected - actual)} and adds {sorted(actual - expected)}")
    return serial >= acknowledged


def main() -> None:
    changes = [json.loads(line) for line in read_notes("sent")]
    acknowledged = len(read_notes("acknowledged"))
    deadline = time.monotonic() + PATIENCE
    waiting = SERVERS
    while waiting and time.monotonic() < deadline:
        time.sleep(1)
        waiting = [server for server in waiting if not check(server, changes, acknowledged)]


if __name__ == "__main__":
    main()
