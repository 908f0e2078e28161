"""Starts GlusterFS's processes from fixed graphs. There is no glusterd, and the set of copies never changes."""

import os
import re
import subprocess
import threading
from collections.abc import Sequence

PORT = 24010
NUMBERS = (1, 2, 3)
COPIES = os.environ.get("COPIES", "").split()
STORE = os.environ.get("STORE", "/store")
BRICK = f"{STORE}/brick"

# With the defaults, writers stand for over a minute when a host dies, and its locks stay for 42 s.
TIMEOUTS = {
    "transport-type": "tcp",
    "transport.address-family": "inet",
    "transport.tcp-user-timeout": 8,
    "transport.socket.keepalive-time": 3,
    "transport.socket.keepalive-interval": 1,
    "transport.socket.keepalive-count": 5,
}


# What a copy that is away causes. The report says that in fewer words.
EXPECTED = re.compile("All subvolumes are down|forced unwinding|getaddrinfo|DNS resolution|not connected|connection to|getlk|operation failed")


def translator(name: str, kind: str, options: dict, *below: str) -> str:
    lines = [f"volume {name}", f"type {kind}", *(f"option {key} {value}" for key, value in options.items())]
    return "\n".join([*lines, *([f"subvolumes {' '.join(below)}"] if below else []), "end-volume\n"])


def blame_attribute(number: int) -> str:
    """Where the other copies note that a file of this one lacks a change."""
    return f"trusted.afr.copy-{number}"


def server_graph() -> str:
    disk = {"directory": BRICK, "ctime": "off", "gfid2path": "off", "health-check-interval": 0, "reserve": 1}
    index = {
        "index-base": f"{BRICK}/.glusterfs/indices",
        "xattrop-dirty-watchlist": "trusted.afr.dirty",
        "xattrop-pending-watchlist": "trusted.afr.copy-",
    }
    server = {
        **TIMEOUTS,
        "transport.socket.listen-port": PORT,
        "rpc-auth-allow-insecure": "on",
        "auth.addr.brick.allow": "*",
        "auth-path": "brick",
    }
    return "".join([
        translator("disk", "storage/posix", disk),
        translator("locks", "features/locks", {}, "disk"),
        translator("threads", "performance/io-threads", {}, "locks"),
        translator("index", "features/index", index, "threads"),
        translator("brick", "debug/io-stats", {}, "index"),
        translator("server", "protocol/server", server, "brick"),
    ])


def client_graph(numbers: Sequence[int] = NUMBERS, strict_locks: bool = False, **replication: object) -> str:
    """It has no cache, because each of them showed a host stale files or broke locks."""
    names = [f"copy-{number}" for number in numbers]
    connection = {
        **TIMEOUTS,
        "remote-port": PORT,
        "remote-subvolume": "brick",
        "ping-timeout": 5,
        "send-gids": "false",
        "strict-locks": "on" if strict_locks else "off",
    }
    options = {
        "afr-pending-xattr": ",".join(names),
        "volume-id": "5e7f0de0-0000-4000-8000-000000000001",
        "quorum-type": "auto",
        # Otherwise a power cut in the middle of a change could leave copies that differ, and no note of it.
        "optimistic-change-log": "off",
        "favorite-child-policy": "majority",
        # Its list of changed names misses a change during which a copy goes away, so folders are compared whole.
        "granular-entry-heal": "off",
        "use-anonymous-inode": "yes",
        "data-self-heal": "off",
        "metadata-self-heal": "off",
        "entry-self-heal": "off",
        **{key.replace("_", "-"): value for key, value in replication.items()},
    }
    clients = [translator(name, "protocol/client", {**connection, "remote-host": COPIES[number - 1]}) for name, number in zip(names, numbers, strict=True)]
    return "".join([*clients, translator("replicate", "cluster/replicate", options, *names)])


def healer_graph(numbers: Sequence[int]) -> str:
    """It repairs a file only while all copies of its graph answer."""
    heals = dict.fromkeys(["data_self_heal", "metadata_self_heal", "entry_self_heal", "self_heal_daemon"], "on")
    graph = client_graph(numbers, **heals, iam_self_heal_daemon="yes", heal_timeout=5, shd_max_threads=8)
    return graph + translator("glustershd", "debug/io-stats", {}, "replicate")


def start(name: str, graph: str, *arguments: str, program: str = "glusterfs") -> subprocess.Popen:
    with open(f"/run/{name}.vol", "w") as file:
        file.write(graph)
    line = [program, "-N", "-f", file.name, "-l", "/dev/stderr", "-L", "ERROR", *arguments]
    process = subprocess.Popen(line, stderr=subprocess.PIPE, text=True, errors="replace")
    threading.Thread(target=print_errors, args=(name, process), daemon=True).start()
    return process


def print_errors(name: str, process: subprocess.Popen) -> None:
    """While a host is away, the same few errors repeat for every file."""
    seen: set[str] = set()
    for line in process.stderr:
        place = re.search(r" [ECA] .*?(\[\S+\.c:\d+:\w+\]) (.*)", line)
        if place and place[1] not in seen and not EXPECTED.search(place[2]):
            seen.add(place[1])
            print(f"{name}: {place[2][:300]}")
