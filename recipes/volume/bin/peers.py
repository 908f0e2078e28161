"""How the copies ask each other for their status and their files: one line of JSON, then lines of JSON."""

import json
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator

import store

PORT = 24011


def ask(host: str, request: dict, timeout_s: float) -> Iterator:
    """Raises OSError unless the answer is complete."""
    with socket.create_connection((host, PORT), timeout_s) as connection, connection.makefile("rw") as stream:
        stream.write(json.dumps(request) + "\n")
        stream.flush()
        for line in stream:
            if line == "end\n":
                return
            if line.endswith("\n"):
                yield json.loads(line)
    raise OSError(f"{host} did not finish its answer")


def serve(read_status: Callable[[], dict | None]) -> None:
    def answer(request: dict) -> Iterator:
        if request["type"] == "status":
            return iter([read_status()])
        if request["type"] == "describe":
            return map(store.describe, request["paths"])
        return ([path[len(store.DATA):], store.summarize(info)] for path, info in store.walk(store.DATA))

    class Handler(socketserver.StreamRequestHandler):
        timeout = 60
        wbufsize = 65536

        def handle(self) -> None:
            for item in answer(json.loads(self.rfile.readline())):
                self.wfile.write(json.dumps(item).encode() + b"\n")
            self.wfile.write(b"end\n")

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

        def handle_error(self, *_: object) -> None:
            """Whoever has asked gets no end of the answer, and asks again."""

    threading.Thread(target=Server(("", PORT), Handler).serve_forever, daemon=True).start()
