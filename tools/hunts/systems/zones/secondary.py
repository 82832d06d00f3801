"""A secondary server. The arguments are its name and its sources, of which it follows the first that answers."""

import sys
import threading
import time

from service import BUG, call, serve
from zone import DATABASE, answer, apply, install_staged, serial_of

NAME = sys.argv[1]
SOURCES = [host for host in sys.argv[2:] if host != NAME]
REFRESH = 1.0


def discard_staged() -> None:
    with DATABASE.transaction() as db:
        db.execute("DELETE FROM staged")


def transfer(source: str, serial: int) -> None:
    """Copies the whole zone page by page. Queries see the old version until the copy is complete."""
    print(f"full transfer of serial {serial} from {source}", flush=True)
    offset = 0
    while True:
        reply = call(source, {"op": "page", "secondary": NAME, "serial": serial, "offset": offset})
        if reply is None or "error" in reply:
            print(f"transfer from {source} failed", flush=True)
            discard_staged()
            return
        with DATABASE.transaction() as db:
            db.executemany("INSERT OR REPLACE INTO staged VALUES (?, ?)", reply["records"])
            if reply["last"]:
                install_staged(db, serial)
                break
        offset += len(reply["records"])
    print(f"loaded serial {serial}", flush=True)


def refresh(source: str) -> bool:
    """Returns whether the source has answered."""
    with DATABASE.transaction() as db:
        serial = serial_of(db)
    reply = call(source, {"op": "changes", "secondary": NAME, "serial": serial})
    if reply is None:
        print(f"no answer from {source}", flush=True)
        return False
    if "full" in reply:
        transfer(source, reply["full"])
    elif reply["changes"]:
        with DATABASE.transaction() as db:
            for serial, change in reply["changes"]:
                apply(db, serial, change)
        print(f"updated to serial {serial} from {source}", flush=True)
    return True


def follow() -> None:
    while True:
        for source in SOURCES:
            if refresh(source):
                break
        time.sleep(REFRESH)


if __name__ == "__main__":
    if BUG != "b3":
        discard_staged()
    threading.Thread(target=follow, daemon=True).start()
    serve(answer)
