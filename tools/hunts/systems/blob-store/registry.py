"""A registry of files, each with a copy in two stores. It collects garbage, and replaces a silent store's copies.

Every upload has a new number, so a blob that is garbage stays garbage, however late its deletion arrives.
"""

import sqlite3
import threading
import time

from database import Database
from service import BUG, Json, call, serve

STORES = ["store0", "store1", "store2"]
ROUND = 1.5
IDLE_ROUND = 30.0
UPLOAD_TIMEOUT = 2.0
STORE_TIMEOUT = 2.0
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS uploads (blob INTEGER PRIMARY KEY AUTOINCREMENT, started REAL);
    CREATE TABLE IF NOT EXISTS files (name TEXT PRIMARY KEY, version INTEGER, checksum INTEGER);
    CREATE TABLE IF NOT EXISTS copies (name TEXT, store TEXT, blob INTEGER)
""")
UPLOADING = threading.Event()


def begin() -> int:
    """Returns the number of a new upload, whose blobs are safe from collection until it ends."""
    UPLOADING.set()
    with DATABASE.transaction() as db:
        return db.execute("INSERT INTO uploads (started) VALUES (?)", (time.time(),)).lastrowid or 0


def end(db: sqlite3.Connection, blob: int) -> bool:
    """Ends an upload, and returns whether it was still open."""
    return db.execute("DELETE FROM uploads WHERE blob = ?", (blob,)).rowcount > 0


def has_uploads() -> bool:
    with DATABASE.transaction() as db:
        return db.execute("SELECT 1 FROM uploads").fetchone() is not None


def commit(name: str, blob: int, checksum: int, stores: list[str]) -> bool:
    """Returns whether the file now has this version or a later one."""
    with DATABASE.transaction() as db:
        was_open = end(db, blob)
        if db.execute("SELECT 1 FROM files WHERE name = ? AND version >= ?", (name, blob)).fetchone():
            return True
        if not was_open and BUG != "b2":
            return False
        db.execute("INSERT OR REPLACE INTO files VALUES (?, ?, ?)", (name, blob, checksum))
        db.execute("DELETE FROM copies WHERE name = ?", (name,))
        db.executemany("INSERT INTO copies VALUES (?, ?, ?)", [(name, store, blob) for store in stores])
        return True


def find_garbage(store: str, blobs: list[int]) -> list[int]:
    with DATABASE.transaction() as db:
        if db.execute("DELETE FROM uploads WHERE started < ?", (time.time() - UPLOAD_TIMEOUT,)).rowcount:
            print("an upload has expired", flush=True)
        rows = db.execute("SELECT blob FROM uploads UNION SELECT blob FROM copies WHERE store = ?", (store,))
        return sorted(set(blobs) - {blob for (blob,) in rows})


def replace_copy(name: str, silent: str, old: int, source: str, blob: int) -> None:
    """Replaces a file's blob in a silent store by a copy of its other blob, in the third store."""
    (target,) = set(STORES) - {silent, source}
    reply = call(source, {"op": "get", "blobs": [blob]})
    if reply is None or reply["contents"] == [None]:
        return
    new = begin()
    if call(target, {"op": "put", "blob": new, "content": reply["contents"][0]}) is None:
        return
    with DATABASE.transaction() as db:
        if end(db, new):
            # The file may have been overwritten meanwhile.
            removed = db.execute("DELETE FROM copies WHERE store = ? AND blob = ?", (silent, old)).rowcount
            if removed or BUG == "b3":
                db.execute("INSERT INTO copies VALUES (?, ?, ?)", (name, target, new))


def evacuate(silent: str) -> None:
    with DATABASE.transaction() as db:
        rows = db.execute(
            "SELECT name, lost.store, lost.blob, kept.store, kept.blob FROM copies lost JOIN copies kept USING (name)"
            " WHERE lost.store = ? AND kept.store != lost.store",
            (silent,),
        ).fetchall()
    if rows:
        print(f"replacing {len(rows)} copies of {silent}", flush=True)
    for row in rows:
        replace_copy(*row)


def maintain() -> None:
    heard = dict.fromkeys(STORES, time.monotonic())
    garbage: dict[str, list[int]] = {store: [] for store in STORES}
    while True:
        time.sleep(ROUND)
        UPLOADING.clear()
        missing = []
        for store in STORES:
            if reply := call(store, {"op": "sweep", "garbage": garbage[store]}):
                heard[store] = time.monotonic()
                garbage[store] = find_garbage(store, reply["blobs"])
            else:
                print(f"no answer from {store}", flush=True)
                missing.append(store)
        # A replacement needs both other stores.
        if len(missing) == 1 and time.monotonic() - heard[missing[0]] > STORE_TIMEOUT:
            evacuate(missing[0])
        if not missing and not any(garbage.values()) and not has_uploads():
            UPLOADING.wait(IDLE_ROUND)


def handle(request: Json) -> Json:
    if request["op"] == "begin":
        return {"blob": begin(), "stores": STORES}
    if request["op"] == "commit":
        return {"committed": commit(request["name"], request["blob"], request["checksum"], request["stores"])}
    with DATABASE.transaction() as db:
        return {table: db.execute(f"SELECT * FROM {table}").fetchall() for table in ("files", "copies")}


if __name__ == "__main__":
    threading.Thread(target=maintain, daemon=True).start()
    serve(handle)
