"""A DNS-like zone with a serial number and a short journal, and the transfers that any server offers."""

import json
import sqlite3

from database import Database
from service import BUG, Json

# A change gives names their addresses, and removes those whose address is None.
Change = dict[str, str | None]

JOURNAL_LENGTH = 5
PAGE = 8
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS soa (id INTEGER PRIMARY KEY, serial INTEGER);
    CREATE TABLE IF NOT EXISTS records (name TEXT PRIMARY KEY, address TEXT) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS staged (name TEXT PRIMARY KEY, address TEXT) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS journal (serial INTEGER PRIMARY KEY, change TEXT);
    INSERT OR IGNORE INTO soa VALUES (0, 0)
""")
# For each secondary, the version of the zone that its latest full transfer reads.
EXPORTS: dict[str, Json] = {}


def serial_of(db: sqlite3.Connection) -> int:
    return int(db.execute("SELECT serial FROM soa").fetchone()[0])


def dump(db: sqlite3.Connection) -> Json:
    return {"serial": serial_of(db), "records": db.execute("SELECT * FROM records ORDER BY name").fetchall()}


def apply(db: sqlite3.Connection, serial: int, change: Change) -> None:
    for name, address in change.items():
        if address is None:
            db.execute("DELETE FROM records WHERE name = ?", (name,))
        else:
            db.execute("INSERT OR REPLACE INTO records VALUES (?, ?)", (name, address))
    db.execute("UPDATE soa SET serial = ?", (serial,))
    db.execute("INSERT INTO journal VALUES (?, ?)", (serial, json.dumps(change)))
    newest = "SELECT serial FROM journal ORDER BY serial DESC LIMIT ?"
    db.execute(f"DELETE FROM journal WHERE serial NOT IN ({newest})", (JOURNAL_LENGTH,))


def install_staged(db: sqlite3.Connection, serial: int) -> None:
    """Replaces the zone by the records of a complete transfer."""
    if BUG != "b1":
        db.execute("DELETE FROM records")
    db.execute("INSERT OR REPLACE INTO records SELECT * FROM staged")
    db.execute("DELETE FROM staged")
    if BUG != "b2":
        db.execute("DELETE FROM journal")
    db.execute("UPDATE soa SET serial = ?", (serial,))


def changes_since(db: sqlite3.Connection, secondary: str, serial: int) -> Json:
    """Returns the later changes. If the journal does not reach back so far, it begins a full transfer."""
    if serial >= serial_of(db):
        return {"changes": []}
    (oldest,) = db.execute("SELECT min(serial) FROM journal").fetchone()
    if oldest is not None and oldest <= serial + 1:
        rows = db.execute("SELECT * FROM journal WHERE serial > ? ORDER BY serial", (serial,))
        return {"changes": [(number, json.loads(change)) for number, change in rows]}
    EXPORTS[secondary] = dump(db)
    return {"full": EXPORTS[secondary]["serial"]}


def page(secondary: str, serial: int, offset: int) -> Json:
    export = EXPORTS.get(secondary)
    if export is None or export["serial"] != serial:
        return {"error": "no such transfer"}
    return {"records": export["records"][offset : offset + PAGE], "last": offset + PAGE >= len(export["records"])}


def answer(request: Json) -> Json:
    with DATABASE.transaction() as db:
        if request["op"] == "changes":
            return changes_since(db, request["secondary"], request["serial"])
        if request["op"] == "page":
            return page(request["secondary"], request["serial"], request["offset"])
        return dump(db)
