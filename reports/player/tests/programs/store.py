"""A toy store whose first node copies each write to the others. The file's name selects a mode.

`silent` reports nothing, `chatty` also sends heartbeats, and `proxy` also uses a service.
`durable` and `forgetful` report their logs, which only the first one loads after a restart.
"""

import json
import sys
from pathlib import Path
from typing import Any

MODE = Path(sys.argv[0]).stem
REPORTS = MODE in ("durable", "forgetful")


def send(source: str, destination: str, **body: Any) -> None:
    print(json.dumps({"src": source, "dest": destination, "body": body}), flush=True)


def main() -> None:
    log: list[Any] = []
    role, commit = "follower", 0
    for line in sys.stdin:
        message = json.loads(line)
        me, peer, body = message["dest"], message["src"], message["body"]
        kind, file = body["type"], Path(f"{me}.json")
        if kind == "init":
            if MODE == "durable" and file.exists():
                log = json.loads(file.read_text())
            role = "candidate" if me == "n0" else "follower"
            send(me, peer, type="init_ok", in_reply_to=body["msg_id"])
        elif kind == "write":
            send(me, peer, type="write_ok", in_reply_to=body["msg_id"])
            role = "leader"
            log.append([1, f"<b>{len(log)}</b>"])
            for other in ("n1", "n2"):
                send(me, other, type="<i>copy</i>", log=log)
            if MODE == "proxy":
                send(me, "lin-kv", **body)
            if MODE == "chatty":
                send(me, "n1", type="heartbeat")
        elif kind == "heartbeat":
            send(me, peer, type="heartbeat")
        elif kind == "<i>copy</i>":
            log = body["log"]
            send(me, peer, type="copied", last=len(log))
        elif kind == "copied":
            commit = body["last"]
        if REPORTS:
            file.write_text(json.dumps(log))
            print("@squall", json.dumps({"role": role, "term": 1, "log": log, "commit": commit}), file=sys.stderr)


main()
