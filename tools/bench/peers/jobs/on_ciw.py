"""The workloads Q and storm on Ciw: a network of one node.

Ciw's reneging removes a customer from the queue, but an attempt that times out stays there and wastes a server. The
storm therefore has an arrival node of its own, which adds a customer for each retry.
"""

import math
import random
from collections import deque
from functools import partial

import ciw

from job import Job, Run, measure


class Arrivals(ciw.dists.Distribution):
    """Exponential gaps between arrivals, which end with the job's duration."""

    def __init__(self, job: Job) -> None:
        self.job = job

    def sample(self, t: float, ind: ciw.Individual | None = None) -> float:
        gap = random.expovariate(self.job.arrival_rate)
        return gap if t + gap < self.job.duration else math.inf


class Work(ciw.dists.Distribution):
    """Exponential service times, which are longer in the slow period."""

    def __init__(self, job: Job) -> None:
        self.job = job

    def sample(self, t: float, ind: ciw.Individual | None = None) -> float:
        return random.expovariate(self.job.service_rate(t))


class RetryingUsers(ciw.ArrivalNode):
    """An arrival node that looks at each attempt when its timeout ends, and repeats it if it was not served."""

    next_event_date: float

    def __init__(self, job: Job, timeout: float, run: Run, simulation: ciw.Simulation) -> None:
        super().__init__(simulation)
        self.job, self.timeout, self.run = job, timeout, run
        # The deadline, the customer, the start of its request and the number of its attempt, by deadline.
        self.pending: deque[tuple[float, ciw.Individual, float, int]] = deque()
        self.attempt = (0.0, 1)

    def send_individual(self, next_node: ciw.Node, next_individual: ciw.Individual) -> None:
        self.pending.append((self.simulation.current_time + self.timeout, next_individual, *self.attempt))
        super().send_individual(next_node, next_individual)

    def find_next_event_date(self) -> None:
        super().find_next_event_date()
        if self.pending:
            self.next_event_date = min(self.next_event_date, self.pending[0][0])

    def have_event(self) -> None:
        now = self.simulation.current_time
        if not self.pending or now < self.pending[0][0]:
            self.run.requests += 1
            self.attempt = (now, 1)
            super().have_event()
            return
        _, customer, start, number = self.pending.popleft()
        if customer.data_records:
            self.run.latencies.append(customer.data_records[0].exit_date - start)
        elif number < self.job.attempts:
            self.attempt = (start, number + 1)
            self.number_of_individuals += 1
            retry = ciw.Individual(self.number_of_individuals, customer.customer_class, simulation=self.simulation)
            self.send_individual(self.simulation.transitive_nodes[0], retry)
        self.find_next_event_date()


def simulate(job: Job, seed: int) -> Run:
    ciw.seed(seed)
    network = ciw.create_network(
        arrival_distributions=[Arrivals(job)], service_distributions=[Work(job)], number_of_servers=[job.servers]
    )
    if job.timeout is None:
        simulation = ciw.Simulation(network)
        simulation.simulate_until_max_time(job.duration + job.drain)
        latencies = [record.exit_date - record.arrival_date for record in simulation.get_all_records()]
        return Run(simulation.nodes[0].number_of_individuals, latencies)
    run = Run(requests=0, latencies=[])
    simulation = ciw.Simulation(network, arrival_node_class=partial(RetryingUsers, job, job.timeout, run))
    simulation.simulate_until_max_time(job.duration + job.drain)
    return run


if __name__ == "__main__":
    measure(simulate)
