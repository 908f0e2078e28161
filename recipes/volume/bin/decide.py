"""What a copy does next, from its own status and those of the other two. Pure.

A status has `number`, `phase`, `id`, `blames` (how many files each other copy is behind in), `beat`
(a counter on its disk) and `seen` (the highest beat that it has heard from each other copy).
"""

from typing import NamedTuple


class Decision(NamedTuple):
    # `wait` keeps a closed copy closed, `serve` opens it, `fill` begins to fill it, and `reset` empties it.
    action: str
    text: str = ""
    is_ready: bool = False


def decide(own: dict, peers: list[dict]) -> Decision:
    """`peers` has those that answer."""
    if own["phase"] == "empty":
        return decide_empty(own, peers)
    same = [peer for peer in peers if peer.get("id") == own["id"]]
    number = str(own["number"])
    if any(peer["seen"].get(number, 0) > own["beat"] for peer in same):
        return Decision("reset", "its disk has gone back in time, so it is filled again")
    if not same:
        is_foreign = any(peer["phase"] != "empty" for peer in peers)
        return Decision("wait", "has other data than the other copies" if is_foreign else "waits for a second copy")
    if own["phase"] == "filling":
        return Decision("serve")
    behind = max(peer["blames"].get(number, 0) for peer in same)
    if behind:
        return Decision("serve", f"is being repaired: {behind} files to go")
    return Decision("serve", "is whole", True)


def decide_empty(own: dict, peers: list[dict]) -> Decision:
    """Two copies are a quorum. So at most one serves before it is whole, and only beside current ones."""
    whole = [peer for peer in peers if peer["phase"] == "whole"]
    if len(peers) < 2:
        return Decision("wait", "is empty, and waits for both other copies to answer")
    if not whole:
        return Decision("wait", "is empty, and no other copy is whole")
    if len({peer["id"] for peer in whole}) > 1:
        return Decision("wait", "is empty, and the other copies have different data")
    for peer in peers:
        if peer not in whole and (peer["phase"] == "filling" or peer["number"] < own["number"]):
            return Decision("wait", f"is empty, and is filled after copy {peer['number']}")
        if peer in whole and any(other["blames"].get(str(peer["number"])) for other in whole):
            return Decision("wait", f"is empty, and waits for the repair of copy {peer['number']}")
    return Decision("fill", "is being filled")
