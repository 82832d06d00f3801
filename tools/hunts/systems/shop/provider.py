"""A payment provider, with idempotent charges. Voiding an order refunds its charges and bars later ones."""

import time

from database import Database
from service import BUG, Json, serve

CARD_LIMIT = 90
AUTHORISATION_TIME = 0.03
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS charges (key TEXT PRIMARY KEY, reference INTEGER, amount INTEGER, state TEXT);
    CREATE TABLE IF NOT EXISTS voids (reference INTEGER PRIMARY KEY)
""")


def charge(key: str, order: int, amount: int) -> Json:
    time.sleep(AUTHORISATION_TIME)
    with DATABASE.transaction() as db:
        voided = db.execute("SELECT 1 FROM voids WHERE reference = ?", (order,)).fetchone()
        state = "declined" if voided or amount > CARD_LIMIT else "captured"
        db.execute("INSERT OR IGNORE INTO charges VALUES (?, ?, ?, ?)", (key, order, amount, state))
        (state,) = db.execute("SELECT state FROM charges WHERE key = ?", (key,)).fetchone()
    print(f"charge for order {order} is {state}", flush=True)
    return {"state": state}


def void(order: int) -> Json:
    with DATABASE.transaction() as db:
        found = db.execute("UPDATE charges SET state = 'voided' WHERE reference = ?", (order,)).rowcount
        if found or BUG != "void-overtakes-charge":
            db.execute("INSERT OR IGNORE INTO voids VALUES (?)", (order,))
    print(f"voided order {order}", flush=True)
    return {"state": "voided"}


def handle(request: Json) -> Json:
    if request["op"] == "charge":
        return charge(request["key"], request["order"], request["amount"])
    if request["op"] == "void":
        return void(request["order"])
    with DATABASE.transaction() as db:
        return {"captured": db.execute("SELECT reference, amount FROM charges WHERE state = 'captured'").fetchall()}


if __name__ == "__main__":
    serve(handle)
