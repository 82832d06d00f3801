"""PgBouncer in front of one PostgreSQL server. Each query sleeps for 100 ms, so the server needs almost no CPU."""

import contextlib
import random
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import psycopg2

from harness.experiment import Setup
from harness.lab import Lab, Node, wait_for
from harness.load import Call, OpenLoad, error_rate, outage_ms_longest
from products.patroni import add_null_device

POSTGRES_PORT, BOUNCER_PORT = 5432, 6432
POSTGRES_BIN = "/usr/lib/postgresql/15/bin"
QUERY = "SELECT pg_sleep(0.1)"
SECONDS_BEFORE_FAULT = 2
# PgBouncer checks its timeouts at this interval (`full_maint_period` in `src/janitor.c`).
MAINTENANCE_SECONDS = 1 / 3


class Application:
    """A caller that reuses its most recent idle connection, or opens another. It closes one after an error."""

    def __init__(self, port: int, keeps_connections: bool) -> None:
        self.port, self.keeps_connections = port, keeps_connections
        self.idle: list[Any] = []

    def query(self, sql: str) -> bool:
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = psycopg2.connect(
                host="127.0.0.1", port=self.port, user="postgres", sslmode="disable", gssencmode="disable"
            )
            connection.autocommit = True
        with contextlib.ExitStack() as closing:
            closing.callback(connection.close)
            connection.cursor().execute(sql)
            if self.keeps_connections:
                closing.pop_all()
                self.idle.append(connection)
        return True


def wait_until_ready(port: int) -> None:
    wait_for(lambda: Application(port, keeps_connections=False).query("SELECT 1"))


def create_database(postgres: Node) -> None:
    command = [f"{POSTGRES_BIN}/initdb", "--no-sync", "--auth=trust", "--username=postgres", "--wal-segsize=1", "data"]
    postgres.start(command)
    if not postgres.process or postgres.process.wait() != 0:
        raise RuntimeError("initdb failed")


def start_postgres(postgres: Node) -> None:
    settings = ["listen_addresses=127.0.0.1", "unix_socket_directories=", "fsync=off", "shared_buffers=16MB"]
    postgres.start([f"{POSTGRES_BIN}/postgres", "-D", "data", *(f"--{setting}" for setting in settings)])
    wait_until_ready(POSTGRES_PORT)


def start_bouncer(bouncer: Node, settings: Setup) -> None:
    lines = ["[databases]", f"postgres = host=127.0.0.1 port={POSTGRES_PORT} user=postgres", "[pgbouncer]"]
    lines += ["listen_addr = 127.0.0.1", f"listen_port = {BOUNCER_PORT}", "unix_socket_dir =", "auth_type = any"]
    lines += [f"{name} = {value}" for name, value in settings.items()]
    bouncer.start(["pgbouncer", bouncer.write("pgbouncer.ini", "\n".join(lines) + "\n")])
    wait_until_ready(BOUNCER_PORT)


def closed_load(application: Application, setup: Setup) -> list[Call]:
    """Each client thinks for an exponential time before each query. A failed query fails the trial."""
    calls: list[Call] = []
    end = time.monotonic() + setup["seconds"]

    def client(number: int) -> None:
        while True:
            time.sleep(random.expovariate(1000 / setup["think_ms"]))
            if (start := time.monotonic()) >= end:
                return
            application.query(QUERY)
            calls.append(Call(number, start, time.monotonic(), True))

    with ThreadPoolExecutor(setup["clients"]) as pool:
        list(pool.map(client, range(setup["clients"])))
    return calls


def open_load(application: Application, postgres: Node, setup: Setup) -> list[Call]:
    with OpenLoad(lambda _: application.query(QUERY), setup["rate"]) as load:
        end = time.monotonic() + setup["seconds"]
        if "killed_seconds" in setup:
            time.sleep(SECONDS_BEFORE_FAULT)
            postgres.kill()
            time.sleep(setup["killed_seconds"])
            start_postgres(postgres)
        time.sleep(end - time.monotonic())
    return load.calls


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    """Each trial has a new PgBouncer process, and new connections to it."""
    add_null_device(lab)
    postgres, bouncer = lab.node("postgres", [POSTGRES_PORT]), lab.node("pgbouncer", [BOUNCER_PORT])
    create_database(postgres)
    start_postgres(postgres)
    while True:
        start_bouncer(bouncer, setup["pgbouncer"])
        time.sleep(random.uniform(0, MAINTENANCE_SECONDS))
        application = Application(BOUNCER_PORT, setup.get("keeps_connections", True))
        calls = closed_load(application, setup) if "clients" in setup else open_load(application, postgres, setup)
        bouncer.kill()
        for connection in application.idle:
            connection.close()
        if setup["measure"] == "latency_ms_mean":
            yield 1000 * statistics.mean(call.end - call.start for call in calls if call.ok)
        elif setup["measure"] == "error_rate":
            yield error_rate(calls, 0, time.monotonic())
        else:
            yield outage_ms_longest(calls)
