"""Siblings.

These cases cover keys that many clients write concurrently.
"""
from __future__ import annotations

import time

import contract
from scripted_node import answer, error, value
from trial import Trial, case, expect

CROWDED = "the key has 100 siblings, the limit is 100 (limits.siblings_refuse): read it and write with the context of the read"


@case(values="text")
def write_reads_again_after_too_many_siblings(t: Trial) -> None:
    """The node rejects a write because the key has gained too many siblings since the read, so the library reads again."""
    for name, fields in (("put", {"value": "x"}), ("update", {"add": "x"})):
        t.nodes[0].does(get=[answer(values=[], context="nothing"), answer(context="crowd")], put=[error("INVALID_REQUEST", CROWDED), answer()])
        t.ask(name, key="a", **fields)
    sent = [(one.request["value"], one.request["context"]) for one in t.calls("put")]
    expect(sent == [(b"x", b"nothing"), (b"x", b"crowd"), (b"x", b"nothing"), (b"teax", b"crowd")], f"it sent {sent}")
    refused = {"status": 2, "key": "b", "error_code": contract.CONSTANTS["ERROR_INVALID_REQUEST"], "detail": CROWDED, "retry_safe": True}
    t.nodes[0].does(multi_put=[answer(items=[{"status": 1, "key": "a", "context": "stored"}, refused]), answer()])
    t.ask("put_many", items=[["a", "1"], ["b", "2"]])
    expect([one.request["keys"] for one in t.calls("multi_get")] == [[b"a", b"b"], [b"b"]], "it did not read the refused key again")
    expect([len(one.request["items"]) for one in t.calls("multi_put")] == [2, 1], "it did not write the refused key alone")


@case(values="text", merge="latest")
def latest_value_keeps_its_own_expiry(t: Trial) -> None:
    """The latest sibling keeps its own expiry time, and does not inherit the longer TTL of an older sibling."""
    end = int(time.time() + 600) * 10**6
    t.nodes[0].does(get=[answer(values=[value("new", written_us=2000, expires_us=end), value("old", written_us=1000)])])
    expect(t.ask("get", key="a").get("expires_ms") == end // 1000, "the entry has the expiry of the older value")
    t.ask("update", key="a", add="!")
    expect(t.calls("put")[0].request.get("expires_us") == end, "the update has changed the expiry")
