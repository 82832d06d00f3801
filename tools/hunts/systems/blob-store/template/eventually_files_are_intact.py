#!/usr/bin/python3 -S
"""Checks that no acknowledged version is lost, and that each file has intact copies in two stores."""

import sys
import time
import zlib

from service import call

PATIENCE = 20


def acknowledged() -> list[tuple[str, int]]:
    try:
        with open("acknowledged") as notes:
            return [(name, int(version)) for name, version in map(str.split, notes)]
    except FileNotFoundError:
        return []


def find_problem() -> str | None:
    listing = call("registry0", {"op": "list"}, 3)
    if listing is None:
        return "the registry does not answer"
    versions = {name: version for name, version, _ in listing["files"]}
    checksums = {name: checksum for name, _, checksum in listing["files"]}
    for name, version in acknowledged():
        if versions.get(name, 0) < version:
            return f"version {version} of {name} is lost"
    for name in versions:
        if len({store for other, store, _ in listing["copies"] if other == name}) < 2:
            return f"{name} is in fewer than two stores"
    for store in sorted({store for _, store, _ in listing["copies"]}):
        copies = [(name, blob) for name, holder, blob in listing["copies"] if holder == store]
        reply = call(store, {"op": "get", "blobs": [blob for _, blob in copies]}, 3)
        if reply is None:
            return f"{store} does not answer"
        for (name, _), content in zip(copies, reply["contents"], strict=True):
            if content is None or zlib.crc32(content.encode()) != checksums[name]:
                return f"the copy of {name} in {store} is {content!r}, which does not match its checksum"
    return None


def main() -> None:
    deadline = time.monotonic() + PATIENCE
    while problem := find_problem():
        if time.monotonic() > deadline:
            sys.exit(problem)
        time.sleep(3)


if __name__ == "__main__":
    main()
