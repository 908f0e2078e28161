"""Connections to the queue and the result store. The caller provides the addresses."""

import json
import os
from contextlib import contextmanager

import pika
import redis

QUEUE = "jobs"
LOST = (pika.exceptions.AMQPError, redis.RedisError, OSError, LookupError)


def find(role, port):
    """The address and port of the oldest node of a role, read as applications did in 2015."""
    with open("/serfnode/serfnodes_by_role.json", encoding="utf-8") as file:
        nodes = json.load(file)[role]
    oldest = sorted(nodes, key=lambda node: float(node["timestamp"]))[0]
    return oldest["service_ip"], int(oldest["ports"][f"{port}/tcp"][0])


@contextmanager
def open_queue(host, port):
    """A channel to RabbitMQ with a durable queue. It closes with its connection."""
    credentials = pika.PlainCredentials("demo", os.environ["RABBITMQ_PASSWORD"])
    # A host that loses power closes no connection. Missed heartbeats detect it.
    limits = {"heartbeat": 6, "socket_timeout": 2, "stack_timeout": 5}
    where = pika.ConnectionParameters(host, port, credentials=credentials, **limits)
    with pika.BlockingConnection(where) as connection:
        channel = connection.channel()
        channel.queue_declare(QUEUE, durable=True)
        yield channel


def open_results(host, port):
    """The Redis client that stores the results."""
    password = os.environ["REDIS_PASSWORD"]
    # A job may print anything.
    text = {"decode_responses": True, "encoding_errors": "replace"}
    return redis.Redis(host, port, password=password, socket_timeout=2, **text)
