"""A worker that writes one invoice for each job, however often the broker delivers it."""

import threading
import time

from database import Database
from service import BUG, Json, call, serve

PREFETCH = 3
RENDERING_TIME = 0.1
DATABASE = Database("""
    CREATE TABLE IF NOT EXISTS handled (job INTEGER PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS invoices (job INTEGER, items TEXT)
""")


def process(job: int, items: str) -> None:
    with DATABASE.transaction() as db:
        if db.execute("SELECT 1 FROM handled WHERE job = ?", (job,)).fetchone():
            print(f"job {job} is a duplicate", flush=True)
            return
        if BUG == "marks-before-work":
            db.execute("INSERT INTO handled VALUES (?)", (job,))
    time.sleep(RENDERING_TIME)
    with DATABASE.transaction() as db:
        db.execute("INSERT OR IGNORE INTO handled VALUES (?)", (job,))
        db.execute("INSERT INTO invoices VALUES (?, ?)", (job, items))
    print(f"finished job {job}", flush=True)


def work() -> None:
    while True:
        reply = call("broker0", {"op": "lease", "limit": PREFETCH}, timeout=4)
        if reply is None:
            time.sleep(0.5)
            continue
        for job, items in reply["jobs"]:
            process(job, items)
            call("broker0", {"op": "ack", "job": job})


def list_invoices(request: Json) -> Json:
    with DATABASE.transaction() as db:
        return {"invoices": db.execute("SELECT * FROM invoices").fetchall()}


if __name__ == "__main__":
    threading.Thread(target=work, daemon=True).start()
    serve(list_invoices)
