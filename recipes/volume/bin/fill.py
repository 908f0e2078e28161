"""Follows the filling of an empty copy. The engine's own count of pending files can be 0 while files are missing."""

import ctypes
import os
import time
from collections.abc import Callable

import engine
import peers
import store

BATCH = 2000


def open_lookups() -> Callable[[str], None]:
    """A lookup makes the engine notice that a copy lacks the file or a part of it."""
    library = ctypes.CDLL("libgfapi.so.0")
    library.glfs_new.restype = ctypes.c_void_p
    client = ctypes.c_void_p(library.glfs_new(b"volume"))
    graph = engine.client_graph(data_self_heal="on", metadata_self_heal="on")
    library.glfs_set_volfile(client, engine.write_graph("lookups", graph).encode())
    library.glfs_set_logging(client, b"/dev/null", 0)
    if library.glfs_init(client) != 0:
        raise OSError("no second copy answers")
    info = ctypes.create_string_buffer(512)
    return lambda path: library.glfs_lstat(client, os.fsencode(f"/data{path}"), info)


def is_equal(before: list | None, own: list | None, after: list | None) -> bool:
    """A file that is being written has had the own size at some time between the two."""
    if after is None or own in (before, after):
        return True
    return bool(own and before) and own[0] == after[0] and before[1] <= own[1] <= after[1]


def find_differences(source: str, paths: list[str]) -> list[str]:
    request = {"type": "describe", "paths": paths}
    before = list(peers.ask(source, request, 60))
    own = [store.describe(path) for path in paths]
    after = list(peers.ask(source, request, 60))
    return [path for path, *seen in zip(paths, before, own, after) if not is_equal(*seen)]


def compare(source: str, on_progress: Callable[[int, int], None], is_idle: Callable[[], bool]) -> None:
    """Returns when each file of `source` has been here with its type and size."""
    look_up = open_lookups()
    look_up("")
    total, missing = 0, []
    for path, summary in peers.ask(source, {"type": "list"}, 60):
        total += 1
        if store.describe(path) != summary:
            missing.append(path)
    while True:
        on_progress(total - len(missing), total)
        if not missing:
            return
        began = time.monotonic()
        # Most files have not arrived yet, and need no question to the source.
        absent = set() if is_idle() else {path for path in missing if store.describe(path) is None}
        asked = [path for path in missing if path not in absent]
        batches = (asked[at:at + BATCH] for at in range(0, len(asked), BATCH))
        missing = [path for batch in batches for path in find_differences(source, batch)] + sorted(absent)
        pause_s = max(1, 5 * (time.monotonic() - began))
        if is_idle():
            for path in missing[:BATCH]:
                look_up(path)
        time.sleep(pause_s)
