"""The state machine that Raft replicates: a map from keys to values. You need not change this file."""

from __future__ import annotations

from typing import Any

KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22


class Store:
    def __init__(self) -> None:
        self.values: dict[int, Any] = {}

    def apply(self, command: dict[str, Any]) -> dict[str, Any]:
        """Carries out the body of a `read`, `write` or `cas`, and returns the body of its reply."""
        kind, key = command["type"], command["key"]
        if kind == "write":
            self.values[key] = command["value"]
            return {"type": "write_ok"}
        if key not in self.values:
            return {"type": "error", "code": KEY_DOES_NOT_EXIST, "text": "the key does not exist"}
        if kind == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if self.values[key] != command["from"]:
            return {"type": "error", "code": PRECONDITION_FAILED, "text": "the key has another value"}
        self.values[key] = command["to"]
        return {"type": "cas_ok"}
