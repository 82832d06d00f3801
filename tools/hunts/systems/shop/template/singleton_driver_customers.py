#!/usr/bin/python3 -S
"""Places orders, cancels some, and notes what the shop has acknowledged."""

import random
import time

from service import call


def request(op: str, order: int, **fields: int) -> None:
    while call("shop0", {"op": op, "order": order, **fields}) is None:
        time.sleep(0.3)
    with open("acknowledged", "a") as notes:
        notes.write(f"{op} {order}\n")


def main() -> None:
    for order in range(12):
        time.sleep(random.uniform(0.1, 0.7))
        request("order", order, amount=random.randint(1, 100))
        if random.random() < 0.3:
            time.sleep(random.uniform(0.2, 0.8))
            request("cancel", order)


if __name__ == "__main__":
    main()
