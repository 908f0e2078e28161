"""How the copies talk: a request is a line of JSON, and so is each item of its answer. Bytes may follow an item."""

import json
import socket
import socketserver
import threading
from collections.abc import Callable, Iterable, Iterator

PORT = 24011


def ask(host: str, request: dict, timeout_s: float = 60) -> Iterator:
    """Raises OSError unless the answer is complete."""
    with socket.create_connection((host, PORT), timeout_s) as connection, connection.makefile("rwb", 1 << 16) as stream:
        stream.write(json.dumps(request).encode() + b"\n")
        stream.flush()
        for line in stream:
            if line == b"end\n":
                return
            if not line.endswith(b"\n"):
                break
            item = json.loads(line)
            yield stream.read(item) if isinstance(item, int) else item
    raise OSError(f"{host} did not finish its answer")


def serve(answer: Callable[[dict], Iterable]) -> None:
    class Handler(socketserver.StreamRequestHandler):
        timeout = 60
        wbufsize = 1 << 16

        def handle(self) -> None:
            for item in answer(json.loads(self.rfile.readline())):
                is_raw = isinstance(item, bytes)
                self.wfile.write(json.dumps(len(item) if is_raw else item).encode() + b"\n")
                if is_raw:
                    self.wfile.write(item)
            self.wfile.write(b"end\n")

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

        def handle_error(self, *_: object) -> None:
            """Whoever has asked gets no end of the answer, and asks again."""

    threading.Thread(target=Server(("", PORT), Handler).serve_forever, daemon=True).start()
