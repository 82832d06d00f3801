"""The workloads Q and storm on SimPy: a resource for the servers, and a process for each request."""

import random

import simpy
from simpy.events import ProcessGenerator

from job import Job, Run, measure


def simulate(job: Job, seed: int) -> Run:
    random.seed(seed)
    env = simpy.Environment()
    servers = simpy.Resource(env, capacity=job.servers)
    run = Run(requests=0, latencies=[])

    def serve() -> ProcessGenerator:
        with servers.request() as turn:
            yield turn
            yield env.timeout(random.expovariate(job.service_rate(env.now)))

    def patient_user() -> ProcessGenerator:
        start = env.now
        yield from serve()
        run.latencies.append(env.now - start)

    def retrying_user(timeout: float) -> ProcessGenerator:
        start = env.now
        for _ in range(job.attempts):
            attempt = env.process(serve())
            yield attempt | env.timeout(timeout)
            if attempt.triggered:
                run.latencies.append(env.now - start)
                return

    def arrivals() -> ProcessGenerator:
        while True:
            yield env.timeout(random.expovariate(job.arrival_rate))
            if env.now >= job.duration:
                return
            run.requests += 1
            env.process(patient_user() if job.timeout is None else retrying_user(job.timeout))

    env.process(arrivals())
    env.run(until=job.duration + job.drain)
    return run


if __name__ == "__main__":
    measure(simulate)
