"""Reads that extend a TTL.

These cases cover touch, which is a get that extends the value's TTL, and its emulation for older nodes.
"""
from __future__ import annotations

import time

from scripted_node import Step, answer, error, value
from trial import Trial, case, expect

HOUR = 3600
OLDER = answer(api_version=6)


def ending(seconds: int, data: str = "tea", context: str = "read") -> Step:
    return answer(values=[value(data, expires_us=int(time.time() + seconds) * 10**6)], context=context)


@case(values="text")
def touch_is_one_call(t: Trial) -> None:
    """A touch is a get that extends the TTL. No write follows it if the node has extended the TTL, if the key is missing, or if the value
    has no TTL."""
    for found in (ending(HOUR + 900), answer(values=[]), answer()):
        t.nodes[0].does(get=[found])
        t.ask("get", key="a", touch_s=HOUR)
    expect([one.request.get("touch_s") for one in t.calls("get")] == [HOUR] * 3, "the node is not asked for it, or twice")
    expect(not t.calls("put") and not t.calls("put_if"), "the value was written")
    t.ask("get", key="a", touch_s=0, fails="rejected")


@case(values="text")
def missed_touch_is_not_a_write(t: Trial) -> None:
    """A current node may fail to extend the TTL when its disk is slow. The library must not write the value instead, because that write
    would survive a concurrent remove."""
    t.nodes[0].does(get=[ending(600)])
    found = t.ask("get", key="a", touch_s=HOUR)
    expect(found["value"] == "tea" and found["expires_ms"] < (time.time() + 601) * 1000, f"the entry is {found}")
    expect(not t.calls("put") and not t.calls("put_if"), "the value was written")


@case(values="text")
def touch_at_an_older_node(t: Trial) -> None:
    """An older node ignores the touch, so the library extends the TTL with a conditional write."""
    t.nodes[0].does(hello=[OLDER])
    t.nodes[0].does(get=[ending(600)], put_if=[answer(context="saved")])
    found = t.ask("get", key="a", touch_s=HOUR)
    expect(found["value"] == "tea" and found["expires_ms"] > (time.time() + HOUR) * 1000, f"the entry is {found}")
    saved = t.calls("put_if")[0].request
    expect((saved["value"], saved["expected"], saved["ttl_s"], saved.get("expires_us")) == (b"tea", b"read", 4500, None), f"it saved {saved}")
    t.ask("save", key="a", value="milk")
    expect(t.calls("put")[0].request["context"] == b"saved", "a save of the entry would stand beside what the touch has written")


@case(values="text")
def touch_undoes_no_remove_and_no_change(t: Trial) -> None:
    """For an older node, the library extends a TTL by a read and a conditional write. A remove or a change between the two must survive."""
    t.nodes[0].does(hello=[OLDER])
    t.nodes[0].does(get=[ending(600), answer(values=[])], put_if=[answer(stored=False)])
    expect(not t.ask("get", key="a", touch_s=HOUR)["exists"], "what was removed is shown")
    t.nodes[0].does(get=[ending(600), ending(600, "milk", "newer")], put_if=[answer(stored=False), answer()])
    expect(t.ask("get", key="a", touch_s=HOUR)["value"] == "milk", "what was replaced is shown")
    saved = [(one.request["value"], one.request["expected"]) for one in t.calls("put_if")]
    expect(saved == [(b"tea", b"read"), (b"tea", b"read"), (b"milk", b"newer")] and not t.calls("put"), f"it saved {saved}")


@case(values="text")
def touch_that_is_not_stored_is_still_a_read(t: Trial) -> None:
    """If the write that extends the TTL fails, the get still returns the entry, with its old expiry time. A permanent error is still
    reported."""
    t.nodes[0].does(hello=[OLDER])
    t.nodes[0].does(get=[ending(600)], put_if=[error("NO_SPACE")])
    found = t.ask("get", key="a", touch_s=HOUR)
    expect(found["value"] == "tea" and found["expires_ms"] < (time.time() + 601) * 1000, f"the entry is {found}")
    t.nodes[0].does(put_if=[error("NOT_AUTHORIZED")])
    t.ask("get", key="a", touch_s=HOUR, fails="rejected")
