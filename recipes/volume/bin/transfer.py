"""Copies the files of a whole copy, with their ids, into an empty one. The engine's own repair takes 50 times as long.

The source may change meanwhile. It notes each such change for the closed copy, and the engine repairs it afterwards.
"""

import errno
import os
import stat
import uuid
from collections.abc import Callable, Iterable, Iterator

import store
from engine import BRICK

CHUNK = 1 << 20
# What a path gives that has been removed or replaced since it was listed.
CHANGED = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENODATA, errno.EINVAL)


def send() -> Iterator:
    yield {"total": sum(1 for _ in store.walk(store.DATA))}
    root = os.open(BRICK, os.O_RDONLY)
    try:
        for name in set(os.listdir(root)) - {".glusterfs"}:
            yield from send_entry(root, name, "")
    finally:
        os.close(root)


def send_entry(folder: int, name: str, parent: str) -> Iterator:
    """It holds each file and folder open, so that a rename cannot tear one apart."""
    file = None
    try:
        path = f"/proc/self/fd/{folder}/{name}"
        info = os.lstat(path)
        if store.has_flags(info):
            file = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
            info = os.fstat(file)
        subject, follows = (path, False) if file is None else (file, True)
        names = [each for each in os.listxattr(subject, follow_symlinks=follows) if not each.startswith("trusted.")]
        attributes = {each: os.getxattr(subject, each, follow_symlinks=follows).hex() for each in ["trusted.gfid", *names]}
        target = os.readlink(path) if stat.S_ISLNK(info.st_mode) else None
        children = os.listdir(file) if stat.S_ISDIR(info.st_mode) else []
    except OSError as error:
        if file is not None:
            os.close(file)
        if error.errno in CHANGED:
            return
        raise
    try:
        numbers = [info.st_mode, info.st_uid, info.st_gid, info.st_rdev, info.st_size, info.st_mtime_ns]
        yield {"path": f"{parent}/{name}", "stat": numbers, "attributes": attributes, "target": target}
        if stat.S_ISREG(info.st_mode):
            yield from send_content(file, info.st_size)
        for child in children:
            yield from send_entry(file, child, f"{parent}/{name}")
        yield {"done": True}
    finally:
        if file is not None:
            os.close(file)


def send_content(file: int, size: int) -> Iterator:
    for offset in range(0, size, CHUNK):
        content = os.pread(file, min(CHUNK, size - offset), offset)
        yield {"hole": len(content)} if content.count(0) == len(content) else content


def receive(items: Iterable, on_progress: Callable[[int, int], None]) -> None:
    items = iter(items)
    total, count = next(items)["total"], 0
    # The entries that have begun. A folder that was seen under another name is None, and so is its content.
    begun: list[dict | None] = []
    for item in items:
        entry = begun[-1] if begun else None
        if isinstance(item, bytes):
            if entry:
                entry["file"].write(item)
        elif "hole" in item:
            if entry:
                entry["file"].seek(item["hole"], os.SEEK_CUR)
        elif "done" in item:
            if begun.pop():
                finish(entry)
        else:
            begun.append(None if begun and not entry else begin(item))
            count += 1
            on_progress(min(count, total), total)
    store.flush()


def begin(entry: dict) -> dict | None:
    path, (mode, _, _, device, _, _) = f"{BRICK}{entry['path']}", entry["stat"]
    file_id = uuid.UUID(entry["attributes"]["trusted.gfid"])
    known = f"{store.HANDLES}/{store.handle(file_id)}"
    if os.path.lexists(known):
        if not stat.S_ISDIR(mode):
            os.link(known, path, follow_symlinks=False)
        return None
    if stat.S_ISDIR(mode):
        os.mkdir(path)
    elif stat.S_ISLNK(mode):
        os.symlink(entry["target"], path)
    elif stat.S_ISREG(mode):
        entry["file"] = open(path, "xb")
    else:
        os.mknod(path, mode, device)
    os.setxattr(path, "trusted.gfid", file_id.bytes, follow_symlinks=False)
    store.add_handle(path, file_id, stat.S_ISDIR(mode))
    return entry


def finish(entry: dict) -> None:
    path, (mode, user, group, _, size, modified_ns) = f"{BRICK}{entry['path']}", entry["stat"]
    if "file" in entry:
        with entry["file"] as file:
            file.truncate(size)
    os.chown(path, user, group, follow_symlinks=False)
    if not stat.S_ISLNK(mode):
        os.chmod(path, stat.S_IMODE(mode))
    for name, value in entry["attributes"].items():
        if name != "trusted.gfid":
            os.setxattr(path, name, bytes.fromhex(value), follow_symlinks=False)
    os.utime(path, ns=(modified_ns, modified_ns), follow_symlinks=False)
