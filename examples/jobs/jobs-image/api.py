"""POST /jobs takes a number to factor, GET /jobs/ID returns its factors, GET /workers lists the workers."""

import json
import signal
import sys
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis
from jobs import JOBS, RESULTS, connect

LARGEST = 10**12
QUERIES = "http://127.0.0.1:7380/v1/queries"

queue = connect()


def accept(body):
    try:
        number = json.loads(body)["number"]
        if type(number) is not int or not 1 < number <= LARGEST:
            raise ValueError
    except (ValueError, KeyError, TypeError):
        return 400, {"error": f'a job is {{"number": N}}, with N from 2 to {LARGEST}'}
    return 202, {"id": queue.xadd(JOBS, {"number": number})}


def look_up(job):
    result = queue.hget(RESULTS, job)
    if result is not None:
        return 200, {"id": job, "state": "done", "factors": [int(one) for one in result.split()]}
    try:
        if queue.xrange(JOBS, job, job):
            return 200, {"id": job, "state": "waiting"}
    except redis.ResponseError:
        pass  # Not a valid id.
    return 404, {"error": f"there is no job {job}"}


def workers():
    """Queries this node's handler, handlers/workers.ts."""
    question = json.dumps({"name": "workers", "filter": {"role": "api"}}).encode()
    request = urllib.request.Request(QUERIES, question, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=5) as answer:
        return 200, json.loads(json.load(answer)["answers"][0]["payload"])


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/workers":
            self.reply(workers)
        elif self.path.startswith("/jobs/"):
            self.reply(look_up, self.path.removeprefix("/jobs/"))
        else:
            self.reply(lambda: (404, {"error": "there are /jobs, /jobs/ID and /workers"}))

    def do_POST(self):
        body = self.rfile.read(min(int(self.headers.get("Content-Length") or 0), 1000))
        if self.path == "/jobs":
            self.reply(accept, body)
        else:
            self.reply(lambda: (404, {"error": "POST /jobs is all there is"}))

    def reply(self, find, *about):
        try:
            status, facts = find(*about)
        except (OSError, redis.RedisError, LookupError) as error:
            status, facts = 503, {"error": str(error)}
        text = json.dumps(facts).encode() + b"\n"
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


if __name__ == "__main__":
    # PID 1 has no default handler for SIGTERM.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
