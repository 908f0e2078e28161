"""The shop's API. Orders go to db, and pictures to the volume at /uploads."""

import json
import signal
import sys
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

from database import query
from pg8000.native import Error

GREETING = "Welcome"


def greet(_body):
    return 200, {"greeting": GREETING}


def list_orders(_body):
    rows = query("SELECT id, item, shipped FROM orders ORDER BY id")
    return 200, [dict(zip(("id", "item", "shipped"), row)) for row in rows]


def add_order(body):
    item = parse_qs(body.decode(errors="replace")).get("item")
    if not item:
        return 400, {"error": "item is missing"}
    [[order]] = query("INSERT INTO orders (item) VALUES (:item) RETURNING id", item=item[0])
    return 201, {"id": order, "item": item[0]}


def add_picture(body):
    path = f"/uploads/{uuid.uuid4().hex}.png"
    with open(path, "wb") as file:
        file.write(body)
    return 201, {"path": path}


ROUTES = {
    ("GET", "/api/greeting"): greet,
    ("GET", "/api/orders"): list_orders,
    ("POST", "/api/orders"): add_order,
    ("POST", "/api/pictures"): add_picture,
}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        route = ROUTES.get((self.command, self.path))
        try:
            status, result = route(body) if route else (404, {"error": "not found"})
        except (Error, OSError) as error:
            self.log_error("%s", error)
            status, result = 503, {"error": "try again later"}
        text = f"{json.dumps(result)}\n".encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = answer


class Server(ThreadingHTTPServer):
    request_queue_size = 128
    # Requests in progress finish before the program ends.
    daemon_threads = False


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with Server(("", 8000), Handler) as server:
    server.serve_forever()
