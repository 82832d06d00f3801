#!/usr/bin/python3 -S
"""Submits jobs, and notes those that the broker has acknowledged."""

import random
import time

from service import call


def main() -> None:
    for job in range(16):
        time.sleep(min(random.expovariate(2.5), 1.0))
        items = ",".join(f"article-{job}-{line}" for line in range(random.randint(5, 50)))
        while call("broker0", {"op": "submit", "job": job, "items": items}) is None:
            time.sleep(0.3)
        with open("acknowledged", "a") as notes:
            notes.write(f"{job} {items}\n")


if __name__ == "__main__":
    main()
