"""A catalog of products, with a listing in pages and a feed of its latest changes."""

import sqlite3
import threading

from database import Database
from service import BUG, Json, serve

RETAINED_CHANGES = 10
PAGE = 5
LONG_POLL = 2.5
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS products (id INTEGER PRIMARY KEY, title TEXT);
    CREATE TABLE IF NOT EXISTS changes (position INTEGER PRIMARY KEY, id INTEGER, title TEXT)
""")
CHANGED = threading.Condition()


def head(db: sqlite3.Connection) -> int:
    return int(db.execute("SELECT coalesce(max(position), 0) FROM changes").fetchone()[0])


def edit(product: int, title: str | None) -> Json:
    """Without a title, deletes the product."""
    with DATABASE.transaction() as db:
        if title is None:
            db.execute("DELETE FROM products WHERE id = ?", (product,))
        else:
            db.execute("INSERT OR REPLACE INTO products VALUES (?, ?)", (product, title))
        position = head(db) + 1
        db.execute("INSERT INTO changes VALUES (?, ?, ?)", (position, product, title))
        db.execute("DELETE FROM changes WHERE position <= ?", (position - RETAINED_CHANGES,))
    with CHANGED:
        CHANGED.notify_all()
    return {"position": position}


def changes_after(cursor: int) -> list[tuple[int, int, str | None]]:
    with DATABASE.transaction() as db:
        return db.execute("SELECT * FROM changes WHERE position > ? ORDER BY position", (cursor,)).fetchall()


def feed(cursor: int) -> Json:
    with CHANGED:
        changes = CHANGED.wait_for(lambda: changes_after(cursor), LONG_POLL)
    if changes:
        newest = changes[-1][0]
        oldest = newest - RETAINED_CHANGES + (0 if BUG == "b3" else 1)
        if cursor + 1 < oldest:
            print(f"cursor {cursor} has expired", flush=True)
            return {"expired": True}
    return {"changes": changes}


def handle(request: Json) -> Json:
    if request["op"] == "edit":
        return edit(request["id"], request["title"])
    if request["op"] == "feed":
        return feed(request["cursor"])
    with DATABASE.transaction() as db:
        rows = db.execute("SELECT * FROM products WHERE id > ? ORDER BY id LIMIT ?", (request["after"], PAGE))
        return {"products": rows.fetchall(), "head": head(db)}


if __name__ == "__main__":
    serve(handle)
