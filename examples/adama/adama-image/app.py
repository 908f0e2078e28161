"""POST a shell script to /jobs, and GET its output at /jobs/ID. GET / shows the services' addresses."""

import json
import re
import socket
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pika

from services import LOST, QUEUE, find, open_queue, open_results

LIMIT = 10_000
SERVICES = {"rabbitmq": 5672, "redis": 6379}


def places():
    """The address of each service, from the shared file and from its host name."""
    with open("/me.json", encoding="utf-8") as file:
        me = json.load(file)["inspect"]
    found = {"app": {"container": me["Id"][:12], "image": me["Image"]}}
    for role, port in SERVICES.items():
        address, at = find(role, port)
        found[role] = {"file": f"{address}:{at}", "name": socket.gethostbyname(role)}
    return found


def submit(script):
    job = uuid.uuid4().hex[:12]
    with open_queue(*find("rabbitmq", SERVICES["rabbitmq"])) as channel:
        # With confirmations, publishing returns once RabbitMQ has the job on disk.
        channel.confirm_delivery()
        properties = pika.BasicProperties(message_id=job, delivery_mode=2)
        channel.basic_publish("", QUEUE, script, properties)
    return {"job": job}


def result(job):
    output = open_results(*find("redis", SERVICES["redis"])).get(job)
    return {"job": job, "done": output is not None, "output": output}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        job = re.fullmatch(r"/jobs/(\w+)", self.path)
        if job:
            self.answer(result, job[1])
        elif self.path == "/":
            self.answer(places)
        else:
            self.reply(404, {"error": "there are / and /jobs/ID"})

    def do_POST(self):
        length = int(self.headers.get("Content-Length") or 0)
        if self.path != "/jobs" or not 0 < length <= LIMIT:
            self.reply(400, {"error": f"POST a script of {LIMIT} bytes at most to /jobs"})
        else:
            self.answer(submit, self.rfile.read(length))

    def answer(self, ask, *args):
        try:
            status, facts = 200, ask(*args)
        except LOST as error:
            status, facts = 503, {"error": repr(error)}
        self.reply(status, facts)

    def reply(self, status, facts):
        body = f"{json.dumps(facts)}\n".encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
