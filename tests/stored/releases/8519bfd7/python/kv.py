"""A client of the key-value services: lin-kv, seq-kv and lww-kv."""

from collections.abc import Callable
from typing import Any

from node import KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, Node, RpcError


class Kv:
    def __init__(self, node: Node, service: str) -> None:
        self.node = node
        self.service = service

    def read(self, key: str, default: Any) -> Any:
        """Returns the value of a key, or `default` if the key does not exist."""
        try:
            return self.node.rpc(self.service, {"type": "read", "key": key})["value"]
        except RpcError as error:
            if error.code != KEY_DOES_NOT_EXIST:
                raise
            return default

    def write(self, key: str, value: Any) -> None:
        self.node.rpc(self.service, {"type": "write", "key": key, "value": value})

    def update(self, key: str, default: Any, change: Callable[[Any], Any]) -> Any:
        """Atomically replaces a value with `change(value)`, and returns the old value."""
        while True:
            old = self.read(key, default)
            cas = {"type": "cas", "key": key, "from": old, "to": change(old), "create_if_not_exists": True}
            try:
                self.node.rpc(self.service, cas)
                return old
            except RpcError as error:
                # After a timeout the change may have happened, so a retry could apply it twice.
                if error.code != PRECONDITION_FAILED:
                    raise
