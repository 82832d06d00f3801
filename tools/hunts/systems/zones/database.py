"""A durable SQLite database that threads share."""

import os
import sqlite3
import threading
from collections.abc import Iterator
from contextlib import contextmanager


class Database:
    """One connection, on which transactions take turns."""

    def __init__(self, schema: str) -> None:
        os.sync()  # A killed process may have left a commit that is visible but not yet durable.
        self.lock = threading.Lock()
        self.connection = sqlite3.connect("data.db", check_same_thread=False)
        self.connection.executescript(
            "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
            f"BEGIN; {schema}; COMMIT"
        )

    @contextmanager
    def transaction(self) -> Iterator[sqlite3.Connection]:
        with self.lock, self.connection:
            yield self.connection
