#!/usr/bin/python3 -S
"""Adds, renames and deletes products."""

import random
import time

from service import call


def main() -> None:
    for revision in range(30):
        time.sleep(random.uniform(0.02, 0.5))
        title = None if random.random() < 0.15 else f"product, revision {revision}"
        request = {"op": "edit", "id": random.randint(1, 20), "title": title}
        while call("catalog0", request) is None:
            time.sleep(0.3)


if __name__ == "__main__":
    main()
