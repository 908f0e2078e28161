"""Takes a job from the queue at `rabbitmq`, runs it, and stores its output at `redis`."""

import subprocess
import time

from services import LOST, QUEUE, open_queue, open_results

KEPT_S = 24 * 3600

# A job runs as `nobody`, without a network or access to other processes. Creating this sandbox needs
# the capability SYS_ADMIN; the job itself has no capabilities.
WORLD = """
    timeout --signal=KILL 5
    unshare --net --ipc --pid --fork --kill-child
    setpriv --reuid=65534 --regid=65534 --clear-groups --bounding-set=-all --no-new-privs
    sh
"""


def do(script):
    """Returns the script's output. Run time and output size are limited."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(WORLD.split(), env={}, **pipes) as job:
        job.stdin.write(script)
        job.stdin.close()
        return job.stdout.read(10_000)


def work(channel):
    channel.basic_qos(prefetch_count=1)
    for method, properties, script in channel.consume(QUEUE):
        output = do(script)
        open_results("redis", 6379).set(properties.message_id, output, ex=KEPT_S)
        # Acknowledge last, so that a job runs again if its minion or its result was lost.
        channel.basic_ack(method.delivery_tag)
        print(f"done: {properties.message_id}")


while True:
    try:
        # When it closes, an unacknowledged job is redelivered.
        with open_queue("rabbitmq", 5672) as channel:
            print("waiting for jobs")
            work(channel)
    except LOST as error:
        # The names are resolved again, because a service may come back at another address.
        print(f"trying again: {error!r}")
        time.sleep(1)
