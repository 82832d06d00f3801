"""A search index that follows the catalog's feed, and copies the whole catalog when its cursor has expired."""

import threading
import time

from database import Database
from service import BUG, Json, call, serve

RETRY = 0.3
FEED_TIMEOUT = 3.0
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS documents (id INTEGER PRIMARY KEY, title TEXT);
    CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, cursor INTEGER);
    INSERT OR IGNORE INTO progress VALUES (0, 0)
""")


def fetch_page(after: int) -> Json:
    while (page := call("catalog0", {"op": "list", "after": after})) is None:
        print("no page from the catalog", flush=True)
        if BUG == "b2" and after:
            return {"products": []}
        time.sleep(RETRY)
    return page


def rebuild() -> None:
    """The pages are no snapshot, so the feed resumes from the time of the first."""
    print("rebuilding the index", flush=True)
    after = 0
    page = fetch_page(after)
    cursor = page["head"]
    while products := page["products"]:
        with DATABASE.transaction() as db:
            db.execute("DELETE FROM documents WHERE id > ? AND id <= ?", (after, products[-1][0]))
            db.executemany("INSERT INTO documents VALUES (?, ?)", products)
            if BUG == "b1":
                db.execute("UPDATE progress SET cursor = ?", (cursor,))
        after = products[-1][0]
        page = fetch_page(after)
    with DATABASE.transaction() as db:
        db.execute("DELETE FROM documents WHERE id > ?", (after,))
        db.execute("UPDATE progress SET cursor = ?", (cursor,))
    print("rebuilt the index", flush=True)


def apply(changes: list[tuple[int, int, str | None]]) -> None:
    with DATABASE.transaction() as db:
        for position, product, title in changes:
            if title is None:
                db.execute("DELETE FROM documents WHERE id = ?", (product,))
            else:
                db.execute("INSERT OR REPLACE INTO documents VALUES (?, ?)", (product, title))
            db.execute("UPDATE progress SET cursor = ?", (position,))


def follow() -> None:
    while True:
        with DATABASE.transaction() as db:
            (cursor,) = db.execute("SELECT cursor FROM progress").fetchone()
        reply = call("catalog0", {"op": "feed", "cursor": cursor}, FEED_TIMEOUT)
        if reply is None:
            print("no answer from the feed", flush=True)
            time.sleep(RETRY)
        elif reply.get("expired"):
            rebuild()
        else:
            apply(reply["changes"])


def search(request: Json) -> Json:
    with DATABASE.transaction() as db:
        rows = db.execute("SELECT * FROM documents WHERE instr(title, ?) ORDER BY id", (request["text"],))
        return {"products": rows.fetchall()}


if __name__ == "__main__":
    threading.Thread(target=follow, daemon=True).start()
    serve(search)
