"""Load on a real product, and Squall's metrics of what the clients saw."""

import bisect
import itertools
import random
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

THREADS_MAX = 512


@dataclass(frozen=True)
class Call:
    """One operation, with times of `time.monotonic`."""

    number: int
    start: float
    end: float
    ok: bool


class OpenLoad:
    """Calls `operation(number)` at a rate per second until the `with` block ends. An exception is a failure."""

    def __init__(self, operation: Callable[[int], object], rate: float, poisson: bool = True) -> None:
        self.calls: list[Call] = []
        self._operation, self._ended = operation, threading.Event()
        self._thread = threading.Thread(target=self._issue, args=(rate, poisson))

    def __enter__(self) -> "OpenLoad":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()

    def _issue(self, rate: float, poisson: bool) -> None:
        due = time.monotonic()
        with ThreadPoolExecutor(THREADS_MAX) as pool:
            for number in itertools.count():
                due += random.expovariate(rate) if poisson else 1 / rate
                if self._ended.wait(max(0, due - time.monotonic())):
                    return
                pool.submit(self._call, number)

    def _call(self, number: int) -> None:
        start, ok = time.monotonic(), True
        try:
            self._operation(number)
        except Exception:
            ok = False
        self.calls.append(Call(number, start, time.monotonic(), ok))


def outage_ms_longest(calls: list[Call]) -> float:
    """The longest time from the start of a call until any call succeeded, or else until the last one ended."""
    successes = sorted(call.end for call in calls if call.ok) + [max(call.end for call in calls)]
    return 1000 * max(successes[bisect.bisect_left(successes, call.start)] - call.start for call in calls)


def error_rate(calls: list[Call], since: float, until: float) -> float:
    """The share of failures among the calls that started in a period."""
    started = [call for call in calls if since <= call.start < until]
    return sum(not call.ok for call in started) / len(started)
