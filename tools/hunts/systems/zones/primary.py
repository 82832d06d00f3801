"""The zone's primary server, which takes updates. Each names the serial that it creates, so a retry is harmless."""

from service import Json, serve
from zone import DATABASE, answer, apply, serial_of


def handle(request: Json) -> Json:
    if request["op"] != "update":
        return answer(request)
    with DATABASE.transaction() as db:
        if request["serial"] == serial_of(db) + 1:
            apply(db, request["serial"], request["change"])
        serial = serial_of(db)
    print(f"zone is at serial {serial}", flush=True)
    return {"serial": serial}


if __name__ == "__main__":
    serve(handle)
