"""A shop of three Flask services behind waitress, traced by the OpenTelemetry SDK's own instrumentation.

`shop` asks `stock` and `prices` in parallel. `stock` has a small pool of threads, and a request waits for one before
its span begins. The supplier behind `stock` is a sleep, because two cores cannot keep a pool of six busy.
"""

import argparse
import contextvars
import random
import signal
import sqlite3
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import urllib3
import waitress
from flask import Flask
from opentelemetry import trace
from opentelemetry.exporter.otlp.json.file.trace_exporter import FileSpanExporter
from opentelemetry.instrumentation.flask import FlaskInstrumentor
from opentelemetry.instrumentation.urllib3 import URLLib3Instrumentor
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor

Reply = tuple[dict[str, object], int]
ITEMS = 1000


def shop(app: Flask, port: int) -> None:
    http = urllib3.PoolManager(maxsize=64, retries=False)
    background = ThreadPoolExecutor(64)

    def get(offset: int, path: str) -> urllib3.BaseHTTPResponse:
        return http.request("GET", f"http://127.0.0.1:{port + offset}{path}")

    @app.get("/product/<int:item>")
    def product(item: int) -> Reply:
        price = background.submit(contextvars.copy_context().run, get, 2, f"/price/{item}")
        count = get(1, f"/stock/{item}")
        if count.status != 200:
            return {"error": "stock is unavailable"}, 502
        return count.json() | price.result().json(), 200


def stock(app: Flask, _port: int) -> None:
    @app.get("/stock/<int:item>")
    def count(item: int) -> Reply:
        time.sleep(random.lognormvariate(0, 0.6) * 0.060)
        if random.random() < 0.02:
            return {"error": "the supplier failed"}, 503
        return {"count": item % 7}, 200


def prices(app: Flask, _port: int) -> None:
    database = sqlite3.connect(":memory:", check_same_thread=False)
    database.execute("create table offers (item, cents)")
    database.executemany("insert into offers values (?, ?)", ((n % ITEMS, n) for n in range(20 * ITEMS)))

    @app.get("/price/<int:item>")
    def price(item: int) -> Reply:
        (cents,) = database.execute("select min(cents) from offers where item = ?", (item,)).fetchone()
        return {"cents": cents}, 200


SERVICES = {"shop": shop, "stock": stock, "prices": prices}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("service", choices=SERVICES)
    parser.add_argument("--port", type=int, required=True, help="port of shop; the other services use the next two")
    parser.add_argument("--threads", type=int, required=True)
    parser.add_argument("--out", required=True, help="file for the spans")
    args = parser.parse_args()
    provider = TracerProvider(resource=Resource({"service.name": args.service}))
    # Small batches, so that encoding them does not stall the requests.
    provider.add_span_processor(BatchSpanProcessor(FileSpanExporter(args.out), max_export_batch_size=16))
    trace.set_tracer_provider(provider)
    app = Flask(args.service)
    FlaskInstrumentor().instrument_app(app)
    URLLib3Instrumentor().instrument()
    SERVICES[args.service](app, args.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    port = args.port + list(SERVICES).index(args.service)
    waitress.serve(app, host="127.0.0.1", port=port, threads=args.threads, connection_limit=500)


if __name__ == "__main__":
    main()
