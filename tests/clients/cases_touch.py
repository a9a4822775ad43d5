"""Reads that extend a TTL.

These cases cover touch, which is a get that extends the value's TTL.
"""
from __future__ import annotations

import time

from scripted_node import Step, answer, value
from trial import Trial, case, expect

HOUR = 3600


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
    """A node may fail to extend the TTL when its disk is slow. The library must not write the value instead, because that write
    would survive a concurrent remove."""
    t.nodes[0].does(get=[ending(600)])
    found = t.ask("get", key="a", touch_s=HOUR)
    expect(found["value"] == "tea" and found["expires_ms"] < (time.time() + 601) * 1000, f"the entry is {found}")
    expect(not t.calls("put") and not t.calls("put_if"), "the value was written")
