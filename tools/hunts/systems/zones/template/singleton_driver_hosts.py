#!/usr/bin/python3 -S
"""Adds, moves and retires hosts. It notes each update before it sends it, and again once it is acknowledged."""

import json
import random
import time

from service import call

HOSTS = 20
UPDATES = 20
ROLES = ["api", "db", "mail", "web"]


def update(serial: int, change: dict[str, str | None]) -> None:
    with open("sent", "a") as notes:
        notes.write(json.dumps(change) + "\n")
    while (reply := call("primary0", {"op": "update", "serial": serial, "change": change})) is None:
        time.sleep(0.3)
    if reply["serial"] != serial:
        raise SystemExit(f"the primary is at serial {reply['serial']} after update {serial}")
    with open("acknowledged", "a") as notes:
        notes.write(f"{serial}\n")


def new_address() -> str:
    return f"10.0.{random.randrange(256)}.{random.randrange(256)}"


def main() -> None:
    names = [f"{random.choice(ROLES)}-{number}" for number in range(HOSTS)]
    update(1, {name: new_address() for name in names})
    for serial in range(2, UPDATES + 1):
        time.sleep(random.uniform(0.1, 0.7))
        action = random.choice(["add", "move", "retire"])
        if action == "add" or not names:
            names.append(f"{random.choice(ROLES)}-{HOSTS + serial}")
            update(serial, {names[-1]: new_address()})
        elif action == "move":
            update(serial, {random.choice(names): new_address()})
        else:
            update(serial, {names.pop(random.randrange(len(names))): None})


if __name__ == "__main__":
    main()
