"""Calls between services: one line of JSON each way, on a connection of its own."""

import json
import os
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

Json = dict[str, Any]
BUG = os.environ.get("BUG", "none")
PORT = 7000


def send(connection: socket.socket, message: Json) -> None:
    connection.sendall(json.dumps(message).encode() + b"\n")


def receive(connection: socket.socket) -> Json:
    data = b""
    while not data.endswith(b"\n"):
        part = connection.recv(65536)
        if not part:
            raise ConnectionError("closed before the end of the message")
        data += part
    message: Json = json.loads(data)
    return message


def call(host: str, request: Json, timeout: float = 1.0) -> Json | None:
    """Returns the reply, or None if the outcome is unknown."""
    try:
        with socket.socket() as connection:
            connection.settimeout(timeout)
            connection.connect((host, PORT))
            send(connection, request)
            return receive(connection)
    except OSError:
        return None


def serve(handle: Callable[[Json], Json]) -> None:
    """Answers each connection in its own thread."""

    def answer(connection: socket.socket) -> None:
        with connection, suppress(OSError):
            connection.settimeout(10)
            send(connection, handle(receive(connection)))

    listener = socket.create_server(("", PORT))
    while True:
        with suppress(ConnectionError):
            threading.Thread(target=answer, args=(listener.accept()[0],), daemon=True).start()
