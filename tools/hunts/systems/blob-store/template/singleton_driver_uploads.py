#!/usr/bin/python3 -S
"""Uploads and overwrites files, and notes each acknowledged version."""

import random
import time
import zlib

from service import Json, call

RETRY = 0.3


def ask_registry(request: Json) -> Json:
    while (reply := call("registry0", request)) is None:
        time.sleep(RETRY)
    return reply


def store_twice(blob: int, content: str, stores: list[str]) -> list[str]:
    """Tries the stores in turn, and returns the two that have the blob."""
    candidates = random.sample(stores, len(stores))
    holders: list[str] = []
    while len(holders) < 2:
        store = candidates.pop(0)
        if call(store, {"op": "put", "blob": blob, "content": content}, 0.5):
            holders.append(store)
        else:
            candidates.append(store)
            time.sleep(RETRY / 3)
    return holders


def upload(name: str, content: str) -> int:
    """Starts again whenever the upload expires. Returns the version."""
    while True:
        ticket = ask_registry({"op": "begin"})
        blob: int = ticket["blob"]
        stores = store_twice(blob, content, ticket["stores"])
        checksum = zlib.crc32(content.encode())
        request = {"op": "commit", "name": name, "blob": blob, "checksum": checksum, "stores": stores}
        if ask_registry(request)["committed"]:
            return blob


def main() -> None:
    time.sleep(0.3)
    for revision in range(18):
        time.sleep(random.uniform(0.02, 0.8))
        name = f"file{random.randint(1, 8)}"
        version = upload(name, f"{name}, revision {revision}")
        with open("acknowledged", "a") as notes:
            notes.write(f"{name} {version}\n")


if __name__ == "__main__":
    main()
