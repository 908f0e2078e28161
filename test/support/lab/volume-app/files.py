#!/usr/bin/env python3
"""files write: writes files to /files, and appends each to /records/writes as `ID SENT ACKNOWLEDGED`.
files call: does the same with keys in the service `redis`, and /records/keys.
files check FOLDER: prints those of the ids on its input whose file is missing or damaged."""

import hashlib
import os
import socket
import sys
import time


def content(name: str) -> bytes:
    digest = hashlib.shake_128(name.encode())
    return digest.digest(1 + int.from_bytes(digest.digest(2)) % 16384)


def path(folder: str, name: str) -> str:
    """A new folder every ten seconds, so that folders are repaired too."""
    return f"{folder}/{name[:-9]}/{name[:-7]}/{name}"


def write(name: str, is_renamed: bool) -> None:
    """Half of the files are only closed. The others are synced and renamed."""
    target = path("/files", name)
    os.makedirs(os.path.dirname(target), exist_ok=True)
    with open(f"{target}.new" if is_renamed else target, "wb") as file:
        file.write(content(name))
        file.flush()
        if is_renamed:
            os.fsync(file.fileno())
    if is_renamed:
        os.rename(f"{target}.new", target)


def call(name: str) -> None:
    with socket.create_connection(("redis", 6379), 2) as redis:
        redis.sendall(f"SET {name} 1\r\n".encode())
        if redis.recv(100) != b"+OK\r\n":
            raise OSError("redis has refused")


def is_whole(folder: str, name: str) -> bool:
    try:
        with open(path(folder, name), "rb") as file:
            return file.read() == content(name)
    except OSError:
        return False


if sys.argv[1] == "check":
    print(*(name for name in sys.stdin.read().split() if not is_whole(sys.argv[2], name)))
    sys.exit()

host = open("/records/host").read()
while True:
    sent = time.time_ns() // 1000
    try:
        if sys.argv[1] == "call":
            call(f"{host}-{sent}")
        else:
            write(f"{host}-{sent}", sent % 2 == 0)
        with open("/records/keys" if sys.argv[1] == "call" else "/records/writes", "a") as records:
            records.write(f"{host}-{sent} {sent} {time.time_ns() // 1000}\n")
    except OSError as error:
        print(error, flush=True)
    time.sleep(0.2 if sys.argv[1] == "call" else 0.5)
