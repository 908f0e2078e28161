"""Takes jobs and runs them. A job leaves the queue only when its result is stored.

A worker renews its claim on its job every second. After five seconds without a renewal it is
considered dead, and another worker takes the job.
"""

import signal
import socket
import threading
import time

import redis
from jobs import JOBS, RESULTS, WORKERS, connect

ME = socket.gethostname()
DEAD_AFTER_MS = 5000


def take(queue):
    """The id and content of a dead worker's job, else of the next job, else None."""
    _, left, *_ = queue.xautoclaim(JOBS, WORKERS, ME, DEAD_AFTER_MS, count=1)
    if left:
        return left[0]
    new = queue.xreadgroup(WORKERS, ME, {JOBS: ">"}, count=1, block=1000)
    return new[0][1][0] if new else None


def hold(queue, job, done):
    while not done.wait(1):
        try:
            queue.xclaim(JOBS, WORKERS, ME, 0, [job], justid=True)
        except redis.RedisError:
            pass  # Another worker may then run the job too.


def factors(number):
    time.sleep(1)  # simulates a slow job
    found = []
    divisor = 2
    while divisor * divisor <= number:
        while number % divisor == 0:
            found.append(divisor)
            number //= divisor
        divisor += 1
    return found + [number] if number > 1 else found


def do(queue, job, number):
    done = threading.Event()
    threading.Thread(target=hold, args=(queue, job, done)).start()
    try:
        result = factors(int(number))
    finally:
        done.set()
    with queue.pipeline(transaction=True) as both:
        both.hset(RESULTS, job, " ".join(map(str, result)))
        both.xack(JOBS, WORKERS, job)
        both.xdel(JOBS, job)
        both.execute()
    print(f"{job}: {number} = {result}")


def run(queue, stopping):
    while not stopping.is_set():
        try:
            job = take(queue)
            if job:
                do(queue, job[0], job[1]["number"])
        except redis.ResponseError:
            # A new queue has no group yet. Another worker may create it first.
            try:
                queue.xgroup_create(JOBS, WORKERS, id="0", mkstream=True)
            except redis.RedisError as error:
                print(error)
        except redis.RedisError as error:
            print(f"waiting for the queue: {error}")
            time.sleep(1)


if __name__ == "__main__":
    # On `docker stop`, finish the current job and start no other.
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    run(connect(), stopping)
