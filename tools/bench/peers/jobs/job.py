"""The workloads Q and storm, and the measurement that the Python simulators share."""

import json
import math
import statistics
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path


@dataclass(frozen=True)
class Job:
    """Users call a service whose servers share one queue. Times are in seconds."""

    duration: float
    servers: int = 10
    arrival_rate: float = 200.0
    work_mean: float = 0.04
    drain: float = 4.0
    timeout: float | None = None
    attempts: int = 1
    slow_from: float = 0.0
    slow_until: float = 0.0
    slow_factor: float = 1.0

    def service_rate(self, now: float) -> float:
        """Returns the rate of a server that begins its work now."""
        is_slow = self.slow_from <= now < self.slow_until
        return 1.0 / (self.work_mean * self.slow_factor if is_slow else self.work_mean)


@dataclass
class Run:
    """The number of user requests in one run, and the latency of each that succeeded."""

    requests: int
    latencies: list[float]


JOBS = {
    "Q": Job(duration=120.0),
    "storm": Job(duration=30.0, timeout=1.0, attempts=3, slow_from=10.0, slow_until=15.0, slow_factor=5.0),
}


def peak_kib() -> int:
    lines = Path("/proc/self/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM"))


def measure(simulate: Callable[[Job, int], Run]) -> None:
    """Runs seeds until the time is spent, and prints a line of JSON.

    The arguments of the program are the workload, the number of servers, the seconds and the first seed.
    """
    workload, servers, budget, first_seed = sys.argv[1:]
    job = replace(JOBS[workload], servers=int(servers))
    requests = 0
    answers: list[tuple[float, float, float]] = []
    start = time.process_time()
    while not answers or time.process_time() - start < float(budget):
        run = simulate(job, int(first_seed) + len(answers))
        latencies = sorted(run.latencies)
        p99 = latencies[math.ceil(0.99 * len(latencies)) - 1]
        answers.append((statistics.fmean(latencies) * 1e3, p99 * 1e3, len(latencies) / run.requests))
        requests += run.requests
    seconds = time.process_time() - start
    means = [statistics.fmean(column) for column in zip(*answers, strict=True)]
    sample = {"runs": len(answers), "means": means}
    print(json.dumps({"events": requests, "seconds": seconds, "peak_kib": peak_kib(), "sample": sample}))
