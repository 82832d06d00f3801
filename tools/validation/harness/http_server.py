"""An HTTP server for the proxies' experiments: `http_server.py PORT WORKERS MEAN_MS ERROR_SHARE`.

A request occupies a worker for an exponentially distributed time; `/health` needs none. From SIGUSR1 on, the given
share of all requests gets a 500 at once. SIGUSR2 ends that.
"""

import asyncio
import contextlib
import random
import signal
import sys


async def serve(port: int, workers: int, mean_ms: float, error_share: float) -> None:
    free, failing = asyncio.Semaphore(workers), asyncio.Event()

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            while True:
                request = await reader.readuntil(b"\r\n\r\n")
                fails = failing.is_set() and random.random() < error_share
                if not fails and b" /health " not in request:
                    async with free:
                        await asyncio.sleep(random.expovariate(1000 / mean_ms))
                writer.write(b"HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n" % (b"500 Error" if fails else b"200 OK"))

    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, failing.set)
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, failing.clear)
    await (await asyncio.start_server(answer, "127.0.0.1", port, backlog=4096)).serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(int(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3]), float(sys.argv[4])))
