#!/usr/bin/python3 -S
"""Checks that every acknowledged request takes effect, and that exactly the paid orders are charged, once each."""

import sys
import time

from service import call

PATIENCE = 20


def find_problem() -> str | None:
    shop, provider = call("shop0", {"op": "list"}, 3), call("provider0", {"op": "list"}, 3)
    if shop is None or provider is None:
        return "a service does not answer"
    states = {order: state for order, _, state in shop["orders"]}
    with open("acknowledged", "a+") as notes:
        notes.seek(0)
        for op, number in map(str.split, notes):
            state = states.get(int(number), "missing")
            if state == "missing" or (op == "cancel" and state != "cancelled"):
                return f"order {number} is {state} after an acknowledged {op}"
    for order, amount, state in shop["orders"]:
        charges = [charged for reference, charged in provider["captured"] if reference == order]
        if state in ("pending", "cancelling") or charges != ([amount] if state == "paid" else []):
            return f"order {order} is {state}, with the charges {charges}"
    if any(reference not in states for reference, _ in provider["captured"]):
        return "a charge has no order"
    return None


def main() -> None:
    deadline = time.monotonic() + PATIENCE
    while problem := find_problem():
        if time.monotonic() > deadline:
            sys.exit(problem)
        time.sleep(3)


if __name__ == "__main__":
    main()
