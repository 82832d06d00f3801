"""A small store. The argument chooses its bug.

- `cache`: the nodes pass each request to n2, where no write clears the cache. The result has no `in_reply_to`.
- `resend`: the same without a cache, but a node passes a request on again after a second without a result.
- `replica`: n0 saves each write and copies it to n1, which saves nothing.
- `dice`: a node drops some writes at random.
"""

import json
import random
import sys
import threading
from pathlib import Path
from typing import Any

Body = dict[str, Any]
FILE = Path("store")
INIT = json.loads(input())
store: dict[str, int] = json.loads(FILE.read_text()) if FILE.exists() else {}
cache: dict[str, int | None] = {}
timers: dict[str, threading.Timer] = {}


def send(receiver: str, body: Body) -> None:
    print(json.dumps({"src": INIT["dest"], "dest": receiver, "body": body}), flush=True)


def with_cache(sender: str, body: Body) -> tuple[str, Body]:
    if body["type"] in ("read", "write"):
        return "n2", {"type": "forward", "msg_id": body["msg_id"], "client": sender, "op": body}
    if body["type"] == "result":
        return body["client"], body["answer"]
    request = body["op"]
    key = str(request["key"])
    answer = {"type": f"{request['type']}_ok", "in_reply_to": request["msg_id"]}
    if request["type"] == "write":
        store[key] = request["value"]
    else:
        print("cache hit" if key in cache else "cache miss", file=sys.stderr)
        answer["value"] = cache.setdefault(key, store.get(key))
    return sender, {"type": "result", "client": body["client"], "answer": answer}


def with_resend(sender: str, body: Body) -> tuple[str, Body]:
    cache.clear()
    receiver, answer = with_cache(sender, body)
    if answer["type"] == "forward":
        timers[sender] = threading.Timer(1, send, [receiver, answer])
        timers[sender].start()
    elif body["type"] == "result":
        timers[receiver].cancel()
    return receiver, answer


def with_replica(sender: str, body: Body) -> tuple[str, Body]:
    if body["type"] == "read":
        return sender, {"type": "read_ok", "value": store.get(str(body["key"])), "in_reply_to": body["msg_id"]}
    if body["type"] == "copy_ok":
        return body["client"], {"type": "write_ok", "in_reply_to": body["in_reply_to"]}
    store[str(body["key"])] = body["value"]
    if body["type"] == "copy":
        return sender, {"type": "copy_ok", "client": body["client"], "in_reply_to": body["msg_id"]}
    FILE.write_text(json.dumps(store))
    return "n1", body | {"type": "copy", "client": sender}


def with_dice(sender: str, body: Body) -> tuple[str, Body]:
    key = str(body["key"])
    answer = {"type": f"{body['type']}_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "read":
        answer["value"] = store.get(key)
    elif random.random() > 0.15:
        store[key] = body["value"]
    return sender, answer


def main() -> None:
    handle = {"cache": with_cache, "resend": with_resend, "replica": with_replica, "dice": with_dice}[sys.argv[1]]
    send(INIT["src"], {"type": "init_ok", "in_reply_to": INIT["body"]["msg_id"]})
    for message in map(json.loads, sys.stdin):
        send(*handle(message["src"], message["body"]))


if __name__ == "__main__":
    main()
