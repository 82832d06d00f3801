"""RabbitMQ with pika: the wait for a confirm, the loss of confirmed messages, and the time until a redelivery."""

import contextlib
import itertools
import random
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pika

from harness.experiment import Setup
from harness.lab import Lab, wait_for
from harness.load import Call, outage_ms_longest

Channel = Any
AMQP_PORT, DISTRIBUTION_PORT, EPMD_PORT = 5672, 25672, 4369
COOKIE = "validation"
PERSISTENT = pika.BasicProperties(delivery_mode=2)
WORK_SECONDS, THINK_SECONDS = 0.01, 0.02
WORKER = f"""import sys, time, pika
channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", {AMQP_PORT})).channel()
channel.basic_qos(prefetch_count=1)
for method, _, _ in channel.consume(sys.argv[1]):
    time.sleep({WORK_SECONDS})
    channel.basic_ack(method.delivery_tag)
"""


def connect(broker: int) -> Channel:
    """Returns a channel of a new connection."""
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", AMQP_PORT + broker)).channel()


@contextlib.contextmanager
def channel_at(broker: int) -> Iterator[Channel]:
    channel = connect(broker)
    try:
        yield channel
    finally:
        channel.connection.close()


class Cluster:
    """Brokers whose data is in memory, so that other users of the disk do not delay them."""

    def __init__(self, lab: Lab, count: int, setup: Setup) -> None:
        lab.node("epmd", [EPMD_PORT]).start(["epmd", "-address", "127.0.0.1"])
        self.nodes = [lab.node(f"n{i}", [AMQP_PORT + i, DISTRIBUTION_PORT + i]) for i in range(count)]
        self.queues = itertools.count()
        advanced = [
            f"{{{application}, [{{{name}, {setup[name]}}}]}}"
            for application, name in [("aten", "poll_interval"), ("rabbit", "channel_tick_interval")]
            if name in setup
        ]
        for index, node in enumerate(self.nodes):
            conf = {
                "listeners.tcp.1": f"127.0.0.1:{AMQP_PORT + index}",
                "distribution.listener.interface": "127.0.0.1",
                "cluster_formation.peer_discovery_backend": "classic_config",
                **{f"cluster_formation.classic_config.nodes.{i + 1}": f"n{i}@localhost" for i in range(index + 1)},
                **setup.get("conf", {}),
            }
            node.write("rabbitmq.conf", "".join(f"{name} = {value}\n" for name, value in conf.items()))
            node.write("advanced.config", f"[{', '.join(advanced)}].\n")
            node.write(".erlang.cookie", COOKIE).chmod(0o400)
            (node.folder / "data").mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "tmpfs", node.folder / "data"], check=True)
            self.start(index)

    def start(self, index: int) -> None:
        node = self.nodes[index]
        env = {
            "RABBITMQ_NODENAME": f"n{index}@localhost",
            "RABBITMQ_DIST_PORT": str(DISTRIBUTION_PORT + index),
            "RABBITMQ_CONFIG_FILE": f"{node.folder}/rabbitmq.conf",
            "RABBITMQ_ADVANCED_CONFIG_FILE": f"{node.folder}/advanced.config",
            "RABBITMQ_ENABLED_PLUGINS_FILE": f"{node.folder}/plugins",
            "RABBITMQ_MNESIA_BASE": f"{node.folder}/data",
            "RABBITMQ_LOG_BASE": str(node.folder),
            "RABBITMQ_SCHEDULER_BIND_TYPE": "u",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+sbwt none +S 1:1 -start_epmd false",
            # The script then replaces itself with the VM, which gets the signals.
            "RUNNING_UNDER_SYSTEMD": "true",
        }
        node.start(["/usr/lib/rabbitmq/bin/rabbitmq-server"], env)
        wait_for(lambda: connect(index).connection.close() is None, seconds=240, every=0.5)

    def mirror_all_queues(self) -> None:
        policy = '[<<"/">>, <<"ha">>, <<".*">>, [{<<"ha-mode">>, <<"all">>}], 0, <<"queues">>, <<"guest">>]'
        expression = f"erlang:apply(rabbit_policy, set, {policy}).\n"
        command = ["erl_call", "-address", f"127.0.0.1:{DISTRIBUTION_PORT}", "-c", COOKIE, "-R", "-e"]
        reply = subprocess.run(command, input=expression, capture_output=True, text=True, check=True).stdout
        if reply.strip() != "{ok, ok}":
            raise RuntimeError(f"the policy was not set: {reply}")

    @contextlib.contextmanager
    def queue(self, leader: int, queue_type: str) -> Iterator[str]:
        """Declares a queue for one trial. The broker that declares a queue leads it."""
        name = f"q{next(self.queues)}"
        with channel_at(leader) as channel:
            channel.queue_declare(name, durable=True, arguments={"x-queue-type": queue_type})
        yield name
        with channel_at(leader) as channel:
            channel.queue_delete(name)


def trials(lab: Lab, setup: Setup) -> Iterator[float]:
    return {"confirms": confirm_waits, "loss": losses, "redelivery": redelivery_times}[setup["kind"]](lab, setup)


def publish_across(broker: int, queue: str, started: threading.Barrier, failed: threading.Event) -> float:
    """Publishes one message at a time, until ten have been confirmed since the fault. Returns the longest wait."""
    calls: list[Call] = []
    with channel_at(broker) as channel:
        channel.confirm_delivery()
        channel.basic_publish("", queue, b"", PERSISTENT)
        started.wait(60)
        since_fault = 0
        while since_fault < 10:
            since_fault += failed.is_set()
            start = time.monotonic()
            channel.basic_publish("", queue, b"", PERSISTENT)
            calls.append(Call(len(calls), start, time.monotonic(), True))
            time.sleep(THINK_SECONDS)
    return outage_ms_longest(calls)


def confirm_waits(lab: Lab, setup: Setup) -> Iterator[float]:
    """The fault is injected into a quorum queue's leader, or into a mirror. The publisher is at another broker."""
    cluster, is_mirrored = Cluster(lab, 3, setup), setup.get("mirrored", False)
    if is_mirrored:
        cluster.mirror_all_queues()
    for trial in itertools.count():
        leader = trial % 3
        victim = (leader + 2) % 3 if is_mirrored else leader
        node, count = cluster.nodes[victim], setup.get("queues", 1)
        with contextlib.ExitStack() as stack, ThreadPoolExecutor(count) as pool:
            queue_type = "classic" if is_mirrored else "quorum"
            queues = [stack.enter_context(cluster.queue(leader, queue_type)) for _ in range(count)]
            # The failure detector must have seen the broker since its last fault.
            time.sleep(random.uniform(6, 11))
            started, failed = threading.Barrier(count + 1), threading.Event()
            waits = [pool.submit(publish_across, (leader + 1) % 3, queue, started, failed) for queue in queues]
            started.wait(60)
            time.sleep(0.5)
            if setup["fault"] == "partition":
                lab.partition([node], [other for other in cluster.nodes if other is not node])
            else:
                node.kill() if setup["fault"] == "kill" else node.freeze()
            failed.set()
            yield from [wait.result(120) for wait in waits]
            # A broker that the others have given up would stay partitioned, so it restarts.
            if setup["fault"] == "kill" or is_mirrored:
                node.kill()
                cluster.start(victim)
            else:
                time.sleep(random.uniform(0, 2))
                lab.heal()
                node.thaw()
                time.sleep(8)


class Worker(threading.Thread):
    """A healthy consumer with `prefetch_count` 1. It notes when it has done each message."""

    def __init__(self, broker: int, queue: str) -> None:
        super().__init__(daemon=True)
        self.broker, self.queue = broker, queue
        self.done: dict[int, float] = {}
        self.has_redelivery, self.ends = threading.Event(), threading.Event()
        self.start()

    def run(self) -> None:
        with channel_at(self.broker) as channel:
            channel.basic_qos(prefetch_count=1)
            for method, _, body in channel.consume(self.queue, inactivity_timeout=0.5):
                if method:
                    time.sleep(WORK_SECONDS)
                    self.done.setdefault(int(body), time.monotonic())
                    channel.basic_ack(method.delivery_tag)
                    if method.redelivered:
                        self.has_redelivery.set()
                elif self.ends.is_set():
                    return

    def finish(self) -> dict[int, float]:
        """Waits until the queue is empty, or the consumer is cancelled."""
        self.ends.set()
        self.join(60)
        return self.done


def publish_evenly(broker: int, queue: str, rate: float) -> Iterator[Call]:
    """Publishes numbered messages on a schedule, and yields each after its confirm or nack."""
    with channel_at(broker) as channel:
        channel.confirm_delivery()
        begin = time.monotonic()
        for number in itertools.count():
            time.sleep(max(0, begin + number / rate - time.monotonic()))
            start, is_confirmed = time.monotonic(), True
            try:
                channel.basic_publish("", queue, str(number).encode(), PERSISTENT)
            except pika.exceptions.NackError:
                is_confirmed = False
            yield Call(number, start, time.monotonic(), is_confirmed)


def losses(lab: Lab, setup: Setup) -> Iterator[float]:
    """Publishes 20 messages a second at n1, for 2 s before and 10 s after the planned stop of the queue's broker."""
    cluster = Cluster(lab, 2, setup)
    while True:
        with cluster.queue(0, "classic") as queue, ThreadPoolExecutor(1) as pool:
            worker, publisher = Worker(1, queue), publish_evenly(1, queue, 20)
            calls = list(itertools.islice(publisher, 40))
            stop = pool.submit(cluster.nodes[0].stop)
            calls += itertools.islice(publisher, 200)
            del publisher
            stop.result()
            cluster.start(0)
            delivered = worker.finish() | Worker(0, queue).finish()
            yield sum(call.ok and call.number not in delivered for call in calls)


def redelivery_times(lab: Lab, setup: Setup) -> Iterator[float]:
    """Two consumers share 10 messages a second. The fault is injected into one, which runs in a process of its own."""
    cluster, victim = Cluster(lab, 1, setup), lab.node("worker0")
    script = victim.write("worker.py", WORKER)
    while True:
        with cluster.queue(0, setup["queue_type"]) as queue:
            victim.start(["/usr/bin/python3", script, queue])
            worker = Worker(0, queue)
            with channel_at(0) as channel:
                wait_for(lambda: channel.queue_declare(queue, passive=True).method.consumer_count == 2)
            if setup["fault"] == "partition":
                fault = threading.Timer(random.uniform(4, 8), lab.partition, [[victim], cluster.nodes])
            else:
                fault = threading.Timer(random.uniform(4, 8), victim.freeze)
            fault.start()
            starts = {}
            for call in itertools.islice(publish_evenly(0, queue, 10), 600):
                starts[call.number] = call.start
                if worker.has_redelivery.is_set():
                    break
            else:
                raise TimeoutError("no redelivery within a minute")
            yield 1000 * max(end - starts[number] for number, end in worker.finish().items())
            lab.heal()
            victim.kill()
