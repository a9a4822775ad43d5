"""Writes.

These cases cover the requests that each kind of write sends, batches, and retries after a lost response.
"""
import random
import threading
import time
from typing import Any

import contract
from scripted_node import Arrival, answer, cut, echo, error, hang, in_turn, value
from trial import TIMEOUT_MS, Trial, case, expect


@case()
def put_reads_first(t: Trial) -> None:
    t.nodes[0].does(get=[answer(context="what was read")])
    t.ask("put", key="a", value="new")
    put, = t.calls("put")
    expect(len(t.calls("get")) == 1, "a put begins with one get")
    expect(put.request.get("context") == b"what was read", "the put has another context than the get before it")
    expect(not put.request.get("overwrite"), "the put overwrites: it cannot be repeated safely")
    expect(len(put.request["options"]["request_id"]) == 16, "no request id of 16 bytes")


@case(values="text")
def put_fetches_no_value(t: Trial) -> None:
    """A put and a remove read only the context, while an update needs the value too."""
    t.ask("put", key="a", value="new")
    t.ask("remove", key="a")
    t.ask("update", key="a", add="!")
    said = [bool(one.request.get("without_values")) for one in t.calls("get")]
    expect(said == [True, True, False], f"`without_values` of put, remove and update: {said}")


@case(nodes=2)
def lost_write_is_retried_unchanged(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(put=[cut])
    t.ask("put", key="a", value="new")
    first, second = t.calls("put")
    expect(first.node is not second.node, "the second try went to the same node")
    for field in ("key", "value", "context"):
        expect(first.request[field] == second.request[field], f"the second try has another {field}")
    expect(first.request["options"]["request_id"] == second.request["options"]["request_id"], "the second try has another request id")


@case(nodes=2, timeout_ms=6000)
def write_with_unknown_outcome(t: Trial) -> None:
    t.ask("get", key="a", timeout_ms=TIMEOUT_MS)
    for node in t.nodes:
        node.does(put=[cut])
    t.ask("put", key="a", value="new", fails="outcome_unknown")


@case(nodes=2)
def lost_write_is_retried_under_last_write_wins(t: Trial) -> None:
    """Current nodes never let a marked retry replace a newer value, so a last_write_wins table is no exception to retries."""
    for node in t.nodes:
        node.does(get=[answer(latest_wins=True)])
    t.ask("get", key="a")
    commands: list[tuple[str, str, dict[str, Any]]] = [
        ("save", "put", {"key": "a", "value": "new"}), ("put", "put", {"key": "b", "value": "new"}),
        ("remove", "remove", {"key": "c"}), ("put_many", "multi_put", {"items": [["d", "new"]]})]
    for command, call, fields in commands:
        before, steps = len(t.calls(call)), in_turn(cut, answer())
        for node in t.nodes:
            node.does(**{call: [steps]})
        t.ask(command, **fields)
        first, second = (one.request["options"] for one in t.calls(call)[before:])
        expect(first["request_id"] == second["request_id"], f"the retry of {command} has another request ID")
        expect(second.get("repeated") and not first.get("repeated"), f"the retry of {command} is not the only marked attempt")


@case(nodes=2)
def lost_remove_is_not_retried_where_it_could_delete_a_later_write(t: Trial) -> None:
    """That concerns a remove with a context in a last_write_wins table, at nodes of 0.16.0. Other writes are retried there."""
    for table, command, fails in ("latest", "remove", "outcome_unknown"), ("latest", "put", None), ("siblings", "remove", None):
        before, steps = len(t.calls(command)), in_turn(cut, answer())
        for node in t.nodes:
            node.does(hello=[answer(api_version=12)], get=[answer(latest_wins=table == "latest")], **{command: [steps]})
        t.ask(command, table=table, key="a", value="new", fails=fails)
        sent = len(t.calls(command)) - before
        expect(sent == (1 if fails else 2), f"a {command} in the table {table} was sent {sent} times")


@case(nodes=2)
def latest_write_wins(t: Trial) -> None:
    """In a last_write_wins table, nodes before 0.16.0 could let a retry replace a newer value. Only a write that was certainly not applied
    is retried there."""
    puts = in_turn(cut, error("UNAVAILABLE"), answer())
    for node in t.nodes:
        node.does(hello=[answer(api_version=11)], get=[answer(latest_wins=True)], remove=[cut], put=[puts])
    t.ask("put", key="a", value="new", fails="outcome_unknown")
    expect(len(t.calls("put")) == 1, "a put whose answer was lost was sent again")
    t.ask("put", key="a", value="new")
    expect(len(t.calls("put")) == 3, "a put that a node had refused for now was not sent again")
    t.ask("remove", key="a", fails="outcome_unknown")
    expect(len(t.calls("remove")) == 1, "a remove whose answer was lost was sent again")
    t.ask("get", key="a")
    t.nodes[0].does(put=[error("TIMED_OUT", safe=False)])
    t.nodes[1].does(put=[error("TIMED_OUT", safe=False)])
    t.ask("save", key="a", value="new", fails="outcome_unknown")
    expect(len(t.calls("put")) == 4, "a save that may have been made was sent again")


@case(nodes=2)
def latest_write_wins_in_a_batch(t: Trial) -> None:
    """The response to a batch does not reveal a last_write_wins table, so the library makes one get before the first batch."""
    def late(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {**item, "status": 2, "error_code": 3, "detail": "scripted", "retry_safe": False, "may_have_landed": True}
            if item["key"] == b"late" else item for item in arrival.node.standard(arrival)["items"]]) + b"\0")
    items = [["fine", "1"], ["late", "2"]]
    for node in t.nodes:
        node.does(hello=[answer(api_version=11)], get=[answer(latest_wins=True)], multi_put=[cut, late])
    t.ask("put_many", items=items, fails="outcome_unknown")
    expect(len(t.calls("multi_put")) == 1, "a batch whose answer was lost was sent again")
    for node in t.nodes:
        node.does(multi_put=[late])
    failure = t.ask("put_many", items=items, fails="outcome_unknown")
    expect(failure.get("failed") == ["late"], f"the error names {failure.get('failed')} and not the key that may be written")
    expect(len(t.calls("multi_put")) == 2, "an item that may have been written was sent again")
    expect(len(t.calls("get")) == 1, "not one get for the table")


@case(nodes=2)
def crdt_operation_is_retried_at_the_same_node(t: Trial) -> None:
    for node in t.nodes:
        node.does(put=[cut, answer()])
    t.ask("operate", key="n", type="counter", steps=[["increment", 5]])
    first, second = t.calls("put")
    expect(first.node is second.node, "the second try went to another node, which does not know the first")
    expect(first.request["options"]["request_id"] == second.request["options"]["request_id"], "the second try has another request id")


@case()
def increment_gives_the_sum(t: Trial) -> None:
    """If the node does not report the sum, the library reads it. If that read fails, the error must not claim that nothing was added."""
    add: dict[str, Any] = {"key": "n", "type": "counter", "steps": [["increment", 5]]}
    t.nodes[0].does(put=[answer(sum=-12), answer(sum=0), answer(sum=None)], get=[answer(values=[value("7", kind="counter")]), error("INVALID_REQUEST")])
    expect([t.ask("operate", **add) for _ in range(2)] == [-12, 0], "not the sums that the node told")
    expect(not t.calls("get"), "the node told the sum, and the key was read all the same")
    expect(t.ask("operate", **add) == 7, "not the sum that a read finds")
    t.ask("operate", **add, fails="outcome_unknown")
    expect(len(t.calls("put")) == 4, "the number was added again")


# Each item is a CRDT type, the steps of an operation, and its expected encoding after the six bytes of the header.
OPERATIONS: list[tuple[str, list[list[Any]], str]] = [
    ("counter", [["increment", 5]], "01 00 01 0a"),
    ("counter", [["increment", -1]], "01 00 01 01"),
    ("counter", [["increment", 100]], "01 00 01 c801"),
    ("counter", [["increment", 2**63 - 1]], "01 00 01 feffffffffffffffff01"),
    ("counter", [["increment", -2**63]], "01 00 01 ffffffffffffffffff01"),
    ("set", [["add", "milk"]], "01 00 02 046d696c6b"),
    ("set", [["add", "milk"], ["add", "eggs"]], "02 00 02 046d696c6b 00 02 0465676773"),
    ("set", [["remove", "milk"]], "01 00 03 046d696c6b"),
    ("register", [["assign", "x" * 200]], "01 00 04 c801" + "78" * 200),
    ("map", [["add", "milk", "tags"]], "01 01 0474616773 02 046d696c6b"),
    ("map", [["assign", "Ann", "name"], ["increment", 1, "visits"], ["clear", None, "tags"]],
     "03 01 046e616d65 04 03416e6e 01 06766973697473 01 02 01 0474616773 05"),
    ("map", [["remove", "x", "a", "b"]], "01 02 0161 0162 03 0178"),
]


@case()
def operations_as_bytes(t: Trial) -> None:
    for kind, steps, data in OPERATIONS:
        t.ask("operate", key="n", type=kind, steps=steps)
        put = t.calls("put")[-1].request
        expect(put["value"] == b"\xcdcrdt\1" + bytes.fromhex(data), f"{kind} {steps} is {put['value'].hex()}")
        expect(put.get("operation") is True, "`operation` is not set: another resolver would store the bytes as a value")
        expect(put.get("ttl_s") == 0, "ttl_s is not 0: the table's own would be refused")
        expect(not put.get("context") and not put.get("overwrite"), "an operation with a context")


@case(nodes=2)
def unroutable_crdt_operation_is_not_retried(t: Trial) -> None:
    """A key that is too long to be routed goes to any node, which forwards the operation, so a retry could count twice."""
    for node in t.nodes:
        node.does(put=[cut, answer()])
    t.ask("operate", key="n" * 241, type="counter", steps=[["increment", 1]], fails="outcome_unknown")
    expect(len(t.calls("put")) == 1, "the operation was sent again")


@case()
def save_keeps_the_expiry(t: Trial) -> None:
    end = int(time.time() + 3600) * 1_000_000
    t.nodes[0].does(get=[answer(values=[value("tea", expires_us=end)])])
    expect(t.ask("get", key="a").get("expires_ms") == end // 1000, "the entry does not tell when it expires")
    t.ask("save", key="a", value="new")
    put = t.calls("put")[0].request
    expect(put.get("expires_us") == end, "it expires at another time now")
    expect(0 < put.get("ttl_s", 0) <= 3600, "no `ttl_s` for nodes that do not know `expires_us`")
    t.ask("save", key="a", value="newer", ttl_s=60)
    put = t.calls("put")[1].request
    expect(put.get("ttl_s") == 60 and "expires_us" not in put, "the time to live that was asked for does not count")


@case()
def save_of_an_expiring_value_keeps_a_short_ttl(t: Trial) -> None:
    """Nodes reject an expiry time that has passed. The write must then neither fail nor store the value without a TTL."""
    def strict(arrival: Arrival) -> object:
        late = (arrival.request.get("expires_us") or 2**62) <= time.time() * 1e6
        return (error("INVALID_REQUEST", "expires_us has passed") if late else answer())(arrival)
    for left in (0.8, 0):
        end = int((time.time() + left) * 1e6)
        t.nodes[0].does(get=[answer(values=[value("tea", expires_us=end)])], put=[strict], put_if=[strict])
        before = len(t.calls("put"))
        t.ask("get", key="a")
        t.ask("save", key="a", value="new")
        t.ask("update", key="a", add="!")
        puts = [one.request for one in t.calls("put")[before:]]
        expect(all(one.get("ttl_s") == 1 for one in puts), f"`ttl_s` with {left} s left: {[one.get('ttl_s') for one in puts]}")
        ends = [one.get("expires_us") for one in puts]
        expect(ends[0] == end and (left or ends == [end, None] * 2), f"`expires_us` with {left} s left: {ends}")
        before = len(t.calls("put_if"))
        t.ask("get", key="a")
        expect(t.ask("save_if_unchanged", key="a", value="new") is True, "a conditional save says that nothing was written")
        saves = [(one.request.get("ttl_s"), one.request.get("expires_us")) for one in t.calls("put_if")[before:]]
        expect(saves in ([(1, end)], [(1, end), (1, None)]) and (left or len(saves) == 2),
               f"`ttl_s` and `expires_us` of a conditional save with {left} s left: {saves}")


@case()
def time_to_live_begins_with_the_write(t: Trial) -> None:
    """The library sends the full TTL, and does not subtract the time taken by the read that precedes the write."""
    t.ask("get", key="a")
    t.nodes[0].does(get=[answer(after=1.2)], multi_get=[answer(after=1.2)])
    t.ask("put", key="a", value="new", ttl_s=1)
    t.ask("put_many", items=[["a", "new"]], ttl_s=1)
    said = [t.calls("put")[0].request.get("ttl_s"), t.calls("multi_put")[0].request["items"][0].get("ttl_s")]
    expect(said == [1, 1], f"`ttl_s` of a put and of a batch: {said}")


@case(may_skip=True)
def value_changed_during_a_put(t: Trial) -> None:
    """The library stores the value as it was when the call began."""
    for values, stored in ((None, b"one"), ("json", b'["one"]')):
        t.ask("connect", **t.options, values=values)
        t.nodes[0].does(get=[answer(after=0.8)])
        t.ask("put", key="a", value="one", then="two")
        expect(t.calls("put")[-1].request["value"] == stored, f"stored is {t.calls('put')[-1].request['value']!r}")


@case(consistency="any", values="text")
def any_is_for_writes(t: Trial) -> None:
    """Nodes reject reads at the level `any`, so a store with that level reads with `one`."""
    t.ask("get", key="a")
    t.ask("update", key="a", add="!")
    t.ask("put_many", items=[["a", "new"]])
    t.ask("get_many", keys=["a"])
    t.ask("scan")
    t.nodes[0].does(get=[answer(values=[value("7", kind="counter")])])
    t.ask("merged", key="n", type="counter")
    for calls, level in ((("get", "multi_get", "scan"), "ONE"), (("put", "multi_put"), "ANY")):
        for call in calls:
            said = {one.request["options"]["consistency"]["level"] for one in t.calls(call)}
            expect(said == {contract.CONSTANTS["LEVEL_" + level]}, f"{call} was sent with the levels {said}")


@case(timeout_ms=16000)
def write_cancelled_while_the_ring_is_fetched(t: Trial) -> None:
    """A write is cancelled after the node has applied it, while the library fetches the newer ring that the response announced. The error
    must not claim that nothing was written."""
    t.ask("get", key="a")
    t.nodes[0].epoch = 9
    t.nodes[0].does(ring=[hang, answer()])
    said = t.told({"do": "save", "key": "a", "value": "new", "cancel_ms": 1000})
    expect("ok" in said or said["error"] == "cancelled" and ("may or may not have been applied" in said["detail"] or not t.calls("put")), f"it gave {said}")
    before, end = len(t.calls("ring")), time.monotonic() + 20
    while time.monotonic() < end:
        t.ask("get", key="a")
        if len(t.calls("ring")) > before:
            return
        time.sleep(0.05)
    expect(False, "nobody asks for the ring any more")


@case()
def saved_twice(t: Trial) -> None:
    t.nodes[0].does(get=[answer(context="0")], put=[answer(context="1"), answer(context="2")])
    t.ask("get", key="a")
    t.ask("save", key="a", value="one")
    t.ask("save", key="a", value="two")
    expect([one.request["context"] for one in t.calls("put")] == [b"0", b"1"], "the second save has not the context of the first")


@case()
def new_value_gets_the_ttl_of_the_table(t: Trial) -> None:
    """A new value gets the table's default TTL, even when its entry is saved a second time."""
    t.nodes[0].does(get=[answer(values=[])])
    t.ask("get", key="a")
    for text in ("one", "two"):
        t.ask("save", key="a", value=text)
    said = [(one.request.get("ttl_s"), one.request.get("expires_us")) for one in t.calls("put")]
    expect(said == [(None, None)] * 2, f"`ttl_s` and `expires_us` of the two saves: {said}")


@case()
def value_set_during_a_save(t: Trial) -> None:
    """A value that is assigned during a save is still the entry's value afterwards."""
    for _ in range(20):
        t.ask("get", key="a")
        t.nodes[0].does(put=[answer(after=0.4), error("INVALID_REQUEST"), answer()])
        before = len(t.calls("put"))
        t.ask("many", calls=[{"do": "save", "key": "a", "value": "one"}, {"do": "save", "key": "a", "value": "two", "after_ms": 200}])
        t.ask("save", key="a")
        said = [one.request["value"] for one in t.calls("put")[before:]]
        if said[0] == b"one":
            break  # If the two saves ran in the wrong order, the loop tries again.
    expect(said == [b"one", b"two", b"two"], f"the value that was set last is lost: {said}")


@case()
def removed_entry_has_no_value(t: Trial) -> None:
    t.ask("get", key="a")
    expect(t.ask("remove", key="a", entry=True) is True, "there was a value, and it says that there was none")
    t.told({"do": "save", "key": "a"})  # A library may reject this save, because the removed entry has no value.
    expect(all(one.request["value"] != b"tea" for one in t.calls("put")), "the value that was removed is written again")


@case()
def key_that_seems_missing_is_removed(t: Trial) -> None:
    """A node whose clock is fast reports a live value as expired, but the context of that read still covers the value."""
    t.nodes[0].does(get=[answer(values=[], context="covers the value")], remove=[answer(found=False)])
    expect(t.ask("remove", key="a") is False, "the read found no value, and the call says that there was one")
    sent = [one.request.get("context") for one in t.calls("remove")]
    expect(sent == [b"covers the value"], f"the removes had the contexts {sent}")


@case()
def refused_remove_of_a_missing_key_is_no_error(t: Trial) -> None:
    """Releases up to 0.14.0 sent no such remove, so their programs expect false from a table that they cannot write to."""
    node = t.nodes[0]
    for code, kind in ("INVALID_REQUEST", "rejected"), ("NOT_AUTHORIZED", "rejected"), ("NO_SPACE", "unavailable"):
        node.does(get=[answer(values=[])], remove=[error(code)])
        expect(t.ask("remove", key="a") is False, f"the remove was refused with {code}, and the call says that there was a value")
        node.does(get=[answer()])
        t.ask("remove", key="a", fails=kind)
    node.does(get=[answer(values=[])], remove=[error("NO_SPACE", landed=True)])
    t.ask("remove", key="a", fails="outcome_unknown")
    node.does(remove=[error("UNAVAILABLE", after_ms=120_000)])  # A later attempt could still remove a hidden value.
    t.ask("remove", key="a", fails="unavailable")


@case()
def entry_of_another_table(t: Trial) -> None:
    t.ask("get", key="a")
    t.ask("save", key="a", value="new", table="other", fails="rejected")
    expect(not t.calls("put"), "it was sent")


@case()
def entry_of_another_store(t: Trial) -> None:
    t.ask("get", key="a")
    t.ask("connect", **t.options)
    t.ask("save", key="a", value="new", fails="rejected")
    expect(not t.calls("put"), "it was sent")


@case(may_skip=True)
def wrong_type(t: Trial) -> None:
    expect("values" in t.ask("put", key="a", value=7, fails="rejected")["detail"], "the error does not name the option `values`")
    expect(not t.calls("get") and not t.calls("put"), "something was sent")


@case(nodes=2)
def too_large(t: Trial) -> None:
    for node in t.nodes:
        node.does(put=[error("INVALID_REQUEST", "key and value have 99 bytes, the limit is 10")])
    failure = t.ask("put", key="a", value="x" * 99, fails="rejected")
    expect("the limit is 10" in failure["detail"] and failure["code"] == 1, "the error lacks the node's sentence or its code")
    expect(len(t.calls("put")) == 1, "sent again")


@case(nodes=2)
def condition_after_a_lost_answer(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(put_if=[cut])
    t.nodes[1].does(put_if=[answer(stored=False)])
    t.ask("save_if_unchanged", key="a", value="new", fails="outcome_unknown")
    t.nodes[1].does(put_if=[answer(stored=False)], get=[answer()])
    t.nodes[0].does(put_if=[answer(stored=False)])
    expect(t.ask("save_if_unchanged", key="a", value="new") is False, "a plain `not stored` is not false")


@case()
def batch_in_parts(t: Trial) -> None:
    t.nodes[0].does(multi_get=[echo])
    keys = [f"key-{at}" for at in range(2500)]
    expect([one["value"] for one in t.ask("get_many", keys=keys)] == keys, "not the values in the order of the keys")
    expect([len(one.request["keys"]) for one in t.calls("multi_get")] == [1000, 1000, 500], "not three calls of at most 1,000 keys")
    t.ask("put_many", items=[[key, "new"] for key in keys])
    sent = [item for one in t.calls("multi_put") for item in one.request["items"]]
    expect(sorted(item["key"].decode() for item in sent) == sorted(keys), "not each key written once")
    expect(all(item.get("context") for item in sent), "written without the context of a read")


@case()
def batch_with_a_failed_part(t: Trial) -> None:
    """A batch is sent in several requests, and the second one fails. The error must list exactly the keys that were not stored."""
    t.nodes[0].does(multi_put=[answer(), error("NO_SPACE", landed=False)])
    items = [[f"key-{at:04}", "new"] for at in range(2500)]
    failure = t.ask("put_many", items=items, fails="unavailable")
    expect(sorted(failure.get("failed") or []) == [key for key, _ in items[1000:]], "the error does not name the keys after the first 1,000")


@case()
def batch_with_a_failed_item(t: Trial) -> None:
    def partly(arrival: Arrival) -> None:
        codes = {b"busy": 4, b"full": 6}
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {**item, "status": 2, "error_code": codes[item["key"]], "detail": "scripted", "retry_safe": True, "may_have_landed": False}
            if item["key"] in codes else item for item in arrival.node.standard(arrival)["items"]]) + b"\0")
    t.nodes[0].does(multi_put=[partly, answer()])
    failure = t.ask("put_many", items=[["fine", "1"], ["busy", "2"], ["full", "3"]], fails="unavailable")
    expect(failure.get("failed") == ["full"], f"the error names {failure.get('failed')} and not the key that failed")
    first, second = (one.request for one in t.calls("multi_put"))
    expect([item["key"] for item in second["items"]] == [b"busy"], "not the item alone was sent again")
    expect(first["options"]["request_id"] == second["options"]["request_id"], "it was sent again with another request id")


@case()
def batch_whose_retry_fails(t: Trial) -> None:
    """Some items of a batch fail, and so does the request that retries them. The error lists only those items, and reports an unknown
    outcome if any of them may have been applied."""
    def partly(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {**item, "status": 2, "error_code": 3, "detail": "scripted", "retry_safe": item["key"] != b"late", "may_have_landed": item["key"] == b"late"}
            if item["key"] != b"fine" else item for item in arrival.node.standard(arrival)["items"]]) + b"\0")
    for keys, error_of_all in ((["fine", "busy"], "unavailable"), (["fine", "busy", "late"], "outcome_unknown"), (["late"], "outcome_unknown")):
        t.nodes[0].does(multi_put=[partly, error("UNAVAILABLE", after_ms=60000)])  # The requested delay is longer than the call's timeout.
        failure = t.ask("put_many", items=[[key, "new"] for key in keys], fails=error_of_all)
        expect(sorted(failure.get("failed") or []) == [key for key in keys if key != "fine"], f"of {keys} the error names {failure.get('failed')}")


@case(timeout_ms=6000)
def batch_of_large_values(t: Trial) -> None:
    """Each response has room for only one value. A response that makes progress gives the next request a fresh timeout."""
    def full(arrival: Arrival) -> None:
        first, *rest = arrival.node.standard(arrival)["items"]
        later = {"status": 2, "error_code": 4, "detail": "the answer is full", "retry_safe": True, "retry_after_ms": 500}
        arrival.send(b"\x0c\0\0" + arrival.result(items=[first, *({**later, "key": one["key"]} for one in rest)]) + b"\0")
    t.nodes[0].does(multi_get=[full])
    found = t.ask("get_many", keys=[f"key-{at}" for at in range(16)])
    expect([one["value"] for one in found] == ["tea"] * 16, "not all values")


@case(timeout_ms=30000)
def batch_of_very_many_keys(t: Trial) -> None:
    """When a batch of 150,000 keys fails early, the error lists every key that was not sent."""
    t.nodes[0].does(multi_get=[answer(), error("UNAVAILABLE")], multi_put=[answer(), error("NO_SPACE")])
    failure = t.ask("put_many", items=[[f"{at:06}", ""] for at in range(150_000)], fails="unavailable")
    expect(len(failure.get("failed") or []) == 149_000, f"the error names {len(failure.get('failed') or [])} keys")


@case(timeout_ms=60000)
def cancelled_batch_reports_what_was_written(t: Trial) -> None:
    """The batch is cancelled after its first part. The error lists the remaining keys, or says that some may have been written."""
    def is_second(arrival: Arrival) -> bool:  # Match by size, because a request of a cancelled call may arrive during the next call.
        return len(arrival.request["items"]) == 500
    t.nodes[0].does(multi_put=[lambda arrival: (error("OVERLOADED", after_ms=40000) if is_second(arrival) else answer())(arrival)])
    for cancel_ms in (1500, 10000):
        said = t.told({"do": "put_many", "items": [[f"key-{at:04}", "new"] for at in range(1500)], "cancel_ms": cancel_ms})
        if any(map(is_second, t.calls("multi_put"))):
            break  # If the call was cancelled before its second request, the loop tries again with more time.
    expect(said.get("error") == "cancelled", f"it gave {str(said)[:300]}")
    expect(len(said.get("failed") or []) == 500 or "written" in said["detail"] or "may or may not have been applied" in said["detail"], f"it says {str(said)[:300]}")


@case()
def batch_whose_reading_fails(t: Trial) -> None:
    """A put_many reads first. If the node rejects the read of a key as invalid, the error lists that key, and the others are written."""
    def partly(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {"status": 2, "key": item["key"], "error_code": 1, "detail": "scripted", "retry_safe": True} if item["key"] == b"bad" else item
            for item in arrival.node.standard(arrival)["items"]]) + b"\0")
    t.nodes[0].does(multi_get=[partly])
    failure = t.ask("put_many", items=[["bad", "1"], ["fine", "2"]], fails="rejected")
    written = [item["key"].decode() for one in t.calls("multi_put") for item in one.request["items"]]
    expect(written == ["fine"] and failure.get("failed") == ["bad"], f"written are {written}, the error names {failure.get('failed')}")


@case(values="text")
def update_starts_from_the_current_value(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(get=[answer(values=["newest"], context="newest")])
    t.ask("update", key="a", add="!")
    put, = t.calls("put")
    expect(put.request["value"] == b"newest!" and put.request["context"] == b"newest", "not what was there was changed")
    t.ask("update", key="a", add="", **{"raise": True}, fails="own")
    expect(len(t.calls("put")) == 1, "something was written after the program's own error")


@case(nodes=3, timeout_ms=30000)
def increments_count_once(t: Trial) -> None:
    """Each CRDT increment must count once, although some responses are lost. A node deduplicates only the request IDs that it has seen
    itself, so a retry at another node would count twice."""
    chance, lock, taken = random.Random(4711), threading.Lock(), set[tuple[str, bytes]]()
    refused = error("UNAVAILABLE")
    fates = [answer()] * 60 + [cut, error("TIMED_OUT", safe=False), refused]

    def wild(arrival: Arrival) -> object:
        with lock:
            fate = chance.choice(fates)
            if fate is not refused:
                taken.add((arrival.node.address, arrival.request["options"]["request_id"]))
        return fate(arrival)
    t.ask("get", key="warm")
    for node in t.nodes:
        node.does(put=[wild])
    for _ in range(3):
        answers = t.ask("many", calls=[{"do": "operate", "key": f"n-{at}", "type": "counter", "steps": [["increment", 1]]} for at in range(100)])
        expect(all("ok" in one for one in answers), f"not all were repeated until they were taken: {[one for one in answers if 'ok' not in one][:2]}")
    expect(len(taken) == 300, f"300 increments were counted {len(taken)} times")
