"""A replicated key-value store over HTTP. Usage: store.py [--sync] NAME PRIMARY BACKUP...

The primary answers `GET /kv/KEY` and `PUT /kv/KEY`. It acknowledges a write when every server has it in its log. After
a restart, it collects the newest version of each key from the backups.
"""

import json
import os
import sys
import threading
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT = 8000
SYNCS = "--sync" in sys.argv
NAME, PRIMARY, *BACKUPS = (argument for argument in sys.argv[1:] if argument != "--sync")

Records = dict[str, tuple[int, str]]
records: Records = {}
lock = threading.Lock()


def merge(others: Records) -> None:
    for key, (version, value) in others.items():
        if version > records.get(key, (0, ""))[0]:
            records[key] = (version, value)


def save(new: Records) -> None:
    with open("log", "a") as log:
        log.write("\n" + json.dumps(new))
        log.flush()
        if SYNCS:
            os.fsync(log.fileno())
    merge(new)


def load() -> None:
    with open("log", "a+") as log:
        log.seek(0)
        # A power loss may have cut a line short.
        for line in filter(lambda line: line.rstrip().endswith("}"), log):
            merge(json.loads(line))


def exchange(backup: str, new: Records) -> Records:
    """Sends records to a backup until it answers, and returns all of its own."""
    while True:
        try:
            connection = HTTPConnection(backup, PORT, timeout=0.5)
            connection.request("POST", "/", json.dumps(new))
            theirs: Records = json.loads(connection.getresponse().read())
            return theirs
        except (OSError, ValueError) as error:
            print(f"{backup}: {error}", flush=True)
            time.sleep(0.1)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        with lock:
            record = records.get(self.path)
        self.answer(200 if record else 404, record[1] if record else "")

    def do_PUT(self) -> None:
        value = self.body()
        with lock:
            new = {self.path: (records.get(self.path, (0, ""))[0] + 1, value)}
            save(new)
            for backup in BACKUPS:
                exchange(backup, new)
        self.answer(200, "")

    def do_POST(self) -> None:
        new = json.loads(self.body())
        with lock:
            save(new)
            everything = json.dumps(records)
        self.answer(200, everything)

    def body(self) -> str:
        return self.rfile.read(int(self.headers["Content-Length"])).decode()

    def answer(self, status: int, body: str) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


load()
if NAME == PRIMARY:
    for backup in BACKUPS:
        save(exchange(backup, {}))
    for backup in BACKUPS:
        exchange(backup, records)
print(f"serving {len(records)} keys", flush=True)
ThreadingHTTPServer(("", PORT), Handler).serve_forever()
