"""A shop that records orders and cancellations, and settles them with the provider in the background."""

import os
import threading
import time

from database import Database
from service import BUG, Json, call, serve

RETRY = 0.5
DATABASE = Database("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, amount INTEGER, state TEXT)")
SESSION = os.urandom(4).hex()
CHANGED = threading.Event()


def collect(order: int, amount: int) -> bool:
    key = f"{SESSION}-{order}" if BUG == "key-per-process" else f"order-{order}"
    reply = call("provider0", {"op": "charge", "key": key, "order": order, "amount": amount})
    if reply is None:
        return False
    state = "paid" if reply["state"] == "captured" else "declined"
    guard = "" if BUG == "payment-overwrites-cancel" else " AND state = 'pending'"
    with DATABASE.transaction() as db:
        db.execute("UPDATE orders SET state = ? WHERE id = ?" + guard, (state, order))
    print(f"payment of order {order}: {state}", flush=True)
    return True


def refund(order: int) -> bool:
    if call("provider0", {"op": "void", "order": order}) is None:
        return False
    with DATABASE.transaction() as db:
        db.execute("UPDATE orders SET state = 'cancelled' WHERE id = ?", (order,))
    print(f"cancelled order {order}", flush=True)
    return True


def settle() -> None:
    while True:
        CHANGED.clear()
        with DATABASE.transaction() as db:
            row = db.execute("SELECT * FROM orders WHERE state IN ('pending', 'cancelling') ORDER BY id").fetchone()
        if row is None:
            CHANGED.wait()
            continue
        order, amount, state = row
        if not (collect(order, amount) if state == "pending" else refund(order)):
            print(f"no answer from the provider for order {order}", flush=True)
            time.sleep(RETRY)


def handle(request: Json) -> Json:
    with DATABASE.transaction() as db:
        if request["op"] == "order":
            db.execute("INSERT OR IGNORE INTO orders VALUES (:order, :amount, 'pending')", request)
        elif request["op"] == "cancel":
            db.execute("UPDATE orders SET state = 'cancelling' WHERE id = :order AND state != 'cancelled'", request)
        else:
            return {"orders": db.execute("SELECT * FROM orders").fetchall()}
    CHANGED.set()
    return {"ok": True}


if __name__ == "__main__":
    threading.Thread(target=settle, daemon=True).start()
    serve(handle)
