"""Threads that share a lock and a queue. The argument says how they print."""

import os
import queue
import select
import sys
import threading
import time

lock = threading.Lock()
results: "queue.Queue[int]" = queue.Queue()


def log(number: int) -> None:
    if sys.argv[1] == "short":
        for _ in range(10):
            print(time.time(), "x" * number, file=sys.stderr)
    elif sys.argv[1] == "large":
        os.write(2, b"x" * 5000)
        os.writev(2, [b"x", b"\n"])
        poller = select.poll()
        poller.register(2, select.POLLOUT)
        poller.poll(0)


def work(number: int) -> None:
    for _ in range(3):
        log(number)
        with lock:
            os.write(1, b"%d" % number)
            log(number)
        log(number)
        results.put(number)
        log(number)
        time.sleep(0.001)


for index in range(6):
    threading.Thread(target=work, args=(index,)).start()
    log(index)
print([results.get(timeout=1) for _ in range(18)])
