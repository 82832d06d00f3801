"""A gRPC server with one method, which sleeps. Arguments: port, workers, and milliseconds of work."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc


def serve(port: int, workers: int, work_ms: int) -> None:
    def echo(request: bytes, _context: object) -> bytes:
        time.sleep(work_ms / 1000)
        return request

    handler = grpc.method_handlers_generic_handler("lab.Api", {"Echo": grpc.unary_unary_rpc_method_handler(echo)})
    server = grpc.server(ThreadPoolExecutor(workers), handlers=[handler])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    server.wait_for_termination()


if __name__ == "__main__":
    serve(*map(int, sys.argv[1:]))
