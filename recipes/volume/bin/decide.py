"""What a copy does next, from its own status and those of the other two. Pure.

A copy goes through these phases:
- `empty`, and then `copying` the files of a whole one. It is closed, so the others note each change that it misses.
- `filling`: it serves, gets those changes, and is compared with a whole one.
- `whole`. It may still be behind in some files, which the others then blame it for.

A status also has `number`, `id`, `blames` (how many files each other copy is behind in), `heals` (the
copies that it repairs), `beat` (a counter on its disk) and `seen` (the highest beat of each other copy).
"""

from typing import NamedTuple

ALL = [1, 2, 3]


class Decision(NamedTuple):
    # `wait` changes nothing, `serve` opens the copy, `copy` begins to fill it, and `reset` empties it.
    action: str
    text: str = ""
    is_ready: bool = False


def decide(own: dict, peers: list[dict]) -> Decision:
    """`peers` has those that answer."""
    if own["phase"] == "copying":
        return Decision("wait")
    if own["phase"] == "empty":
        return decide_empty(own, peers)
    same = [peer for peer in peers if peer.get("id") == own["id"]]
    number = str(own["number"])
    if any(peer["seen"].get(number, 0) > own["beat"] for peer in same):
        return Decision("reset", "its disk has gone back in time, so it is filled again")
    if not same:
        is_foreign = any("id" in peer for peer in peers)
        return Decision("wait", "has other data than the other copies" if is_foreign else "waits for a second copy")
    behind = max(peer["blames"].get(number, 0) for peer in same)
    if behind:
        return Decision("serve", f"is being repaired: {behind} files to go")
    return Decision("serve", "is whole", True) if own["phase"] == "whole" else Decision("serve", "is being compared")


def decide_empty(own: dict, peers: list[dict]) -> Decision:
    """Two copies are a quorum. So only one is filled at a time, and only from one that lacks nothing."""
    whole = [peer for peer in peers if peer["phase"] == "whole"]
    if len(peers) < 2:
        return Decision("wait", "is empty, and waits for both other copies to answer")
    if not whole:
        return Decision("wait", "is empty, and no other copy is whole")
    if len({peer["id"] for peer in whole}) > 1:
        return Decision("wait", "is empty, and the other copies have different data")
    for peer in peers:
        if peer not in whole and (peer["phase"] != "empty" or peer["number"] < own["number"]):
            return Decision("wait", f"is empty, and is filled after copy {peer['number']}")
        if peer in whole and (peer["heals"] != ALL or any(is_blaming(other, peer) for other in whole)):
            return Decision("wait", "is empty, and waits for the repair of the other copies")
    return Decision("copy", "is being filled")


def is_blaming(copy: dict, other: dict) -> bool:
    return copy["blames"].get(str(other["number"]), 0) > 0


def count_replaceable(own: dict, peers: list[dict]) -> int | None:
    """How many files this copy is behind in, if both others lack nothing, so that it could be filled again."""
    whole = [peer for peer in peers if peer["phase"] == "whole" and peer["id"] == own.get("id")]
    if len(whole) < 2 or any(is_blaming(copy, peer) for copy in [own, *whole] for peer in whole):
        return None
    return max(peer["blames"].get(str(own["number"]), 0) for peer in whole) or None


def choose_healed(own: dict, peers: list[dict]) -> list[int]:
    """A repair needs all its copies. One of two drops the notes on the third, so that must be empty."""
    same = [peer for peer in peers if peer.get("id") == own["id"]]
    if len(same) == 1 and is_blaming(own, same[0]) and any(peer["phase"] == "empty" for peer in peers):
        return sorted([own["number"], same[0]["number"]])
    return ALL


def choose_survivor(copies: list[dict]) -> dict | None:
    """Of stopped copies, one that has all files."""
    for copy in copies:
        if copy["phase"] == "released":
            return copy
    if len({copy["id"] for copy in copies if "id" in copy}) > 1:
        return None
    for copy in copies:
        is_old = any(other["seen"].get(str(copy["number"]), 0) > copy["beat"] for other in copies)
        if copy["phase"] in ("whole", "adopting") and not is_old and not any(is_blaming(other, copy) for other in copies):
            return copy
    return None
