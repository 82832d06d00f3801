"""A store of blobs, each in a file that has the number of its upload as its name."""

import os
import threading
from contextlib import suppress

from service import BUG, Json, serve


def put(blob: int, content: str) -> None:
    temporary = f"partial-{threading.get_ident()}"
    with open(temporary, "w") as file:
        file.write(content)
        if BUG != "b1":
            file.flush()
        os.fsync(file.fileno())
    os.rename(temporary, str(blob))
    folder = os.open(".", os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def get(blob: int) -> str | None:
    with suppress(FileNotFoundError), open(str(blob)) as file:
        return file.read()
    return None


def handle(request: Json) -> Json:
    if request["op"] == "put":
        put(request["blob"], request["content"])
        return {"stored": True}
    if request["op"] == "get":
        return {"contents": [get(blob) for blob in request["blobs"]]}
    for blob in request["garbage"]:
        with suppress(FileNotFoundError):
            os.unlink(str(blob))
    return {"blobs": sorted(int(name) for name in os.listdir() if name.isdigit())}


if __name__ == "__main__":
    serve(handle)
