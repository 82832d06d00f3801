#!/usr/bin/python3 -S
"""Checks that a search finds exactly the products of the catalog, with their current titles."""

import sys
import time

from service import call

PATIENCE = 20


def find_problem() -> str | None:
    listed: dict[int, str] = {}
    while (page := call("catalog0", {"op": "list", "after": max(listed, default=0)}, 3)) and page["products"]:
        listed.update(page["products"])
    result = call("indexer0", {"text": "product"}, 3)
    if page is None or result is None:
        return "a service does not answer"
    found = dict(result["products"])
    for product in sorted(listed.keys() | found.keys()):
        if listed.get(product) != found.get(product):
            return f"product {product} is {listed.get(product)!r} in the catalog, {found.get(product)!r} in the index"
    return None


def main() -> None:
    deadline = time.monotonic() + PATIENCE
    while problem := find_problem():
        if time.monotonic() > deadline:
            sys.exit(problem)
        time.sleep(3)


if __name__ == "__main__":
    main()
