"""The queue, as the API and the workers see it: a Redis at the host name `queue`."""

import os

import redis

JOBS = "jobs"  # a stream; its ids are those of the jobs
RESULTS = "results"
WORKERS = "workers"  # a group: each job goes to one of them


def connect():
    """Connects on first use and again after a failure, so it finds a queue that has moved."""
    return redis.Redis(
        host="queue",
        password=os.environ["QUEUE_PASSWORD"],
        decode_responses=True,
        socket_connect_timeout=2,
        socket_timeout=5,
    )
