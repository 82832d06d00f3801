"""Records the traces of shop.py under Poisson load, once for each load and each size of the pool of `stock`."""

import argparse
import gzip
import http.client
import random
import socket
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).parent


def wait_for(port: int) -> None:
    for _ in range(300):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.1)
    sys.exit(f"nothing listens on port {port}")


def request(port: int, item: int) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("GET", f"/product/{item}")
    connection.getresponse().read()
    connection.close()


def send_load(port: int, rate: int, seconds: int) -> None:
    with ThreadPoolExecutor(128) as users:
        due = time.monotonic()
        end = due + seconds
        sent = []
        while (due := due + random.expovariate(rate)) < end:
            time.sleep(max(0, due - time.monotonic()))
            sent.append(users.submit(request, port, random.randrange(1000)))
        for reply in sent:
            reply.result()


def record(port: int, rate: int, pool: int, seconds: int) -> bytes:
    threads = {"shop": 64, "stock": pool, "prices": 16}
    with tempfile.TemporaryDirectory() as folder:
        command = [sys.executable, str(HERE / "shop.py"), f"--port={port}"]
        services = [
            subprocess.Popen(
                [*command, name, f"--threads={count}", f"--out={folder}/{name}"], stderr=subprocess.DEVNULL
            )
            for name, count in threads.items()
        ]
        try:
            for offset in range(len(services)):
                wait_for(port + offset)
            send_load(port, rate, seconds)
        finally:
            for service in services:
                service.terminate()
                service.wait()
        return b"".join(Path(folder, name).read_bytes() for name in threads)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=18570, help="first of three ports on 127.0.0.1")
    parser.add_argument("--seconds", type=int, default=120)
    parser.add_argument("--out", type=Path, default=HERE)
    args = parser.parse_args()
    for rate in (40, 20):
        for pool in (4, 6):
            path = args.out / f"rate{rate}-pool{pool}.jsonl.gz"
            path.write_bytes(gzip.compress(record(args.port, rate, pool, args.seconds), mtime=0))
            print(path)


if __name__ == "__main__":
    main()
