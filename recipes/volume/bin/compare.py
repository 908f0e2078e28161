"""Compares a filled copy with a whole one. The engine's count of pending files can be 0 while files are missing."""

import os
import time
from collections import Counter
from collections.abc import Iterator

import peers
import store

# A file that is in use differs for a moment, and one that is being repaired for longer.
ROUNDS = 30
# The engine's repair on a slow network.
ENTRY_S, BYTES_PER_S = 0.1, 2e6


def list_files() -> Iterator:
    return ([path[len(store.DATA):], store.summarize(info)] for path, info in store.walk(store.DATA))


def is_equal(before: list | None, own: list | None, after: list | None) -> bool:
    """A file that is being written has had the own size at some time between the two."""
    if after is None or own in (before, after):
        return True
    return bool(own and before) and own[0] == after[0] and before[1] <= own[1] <= after[1]


def find_differences(source: str) -> list[str]:
    """The files of `source` that have not once been here with their type and size."""
    paths = [path for path, summary in peers.ask(source, {"type": "list"}) if store.describe(path) != summary]
    for _ in range(ROUNDS):
        if not paths:
            break
        time.sleep(1)
        request = {"type": "describe", "paths": paths}
        before = list(peers.ask(source, request))
        own = [store.describe(path) for path in paths]
        after = list(peers.ask(source, request))
        paths = [path for path, *seen in zip(paths, before, own, after, strict=True) if not is_equal(*seen)]
    return paths


def estimate_longest_repair(source: str) -> float:
    """For how many seconds one folder or file may keep the count of pending files from falling."""
    entries: Counter[str] = Counter()
    largest = 0
    for path, (_, size) in peers.ask(source, {"type": "list"}):
        entries[os.path.dirname(path)] += 1
        largest = max(largest, size)
    return ENTRY_S * max(entries.values(), default=0) + largest / BYTES_PER_S
