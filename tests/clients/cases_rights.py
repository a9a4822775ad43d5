"""Permissions and rate limits.

These cases cover missing permissions, clients with only the write permission, and rate-limited tables.
"""
import threading
from typing import Any

from scripted_node import Arrival, Step, answer, cut, error, in_turn
from trial import Trial, case, expect

MAY_NOT_READ = "'web' may not read 't'. An administrator allows it: ashlar table grant t web read"
MAY_NOT_WRITE = "'web' may not write to 't'. An administrator allows it: ashlar table grant t web write"
NO_READS: dict[str, list[Step]] = {call: [error("NOT_AUTHORIZED", MAY_NOT_READ)] for call in ("get", "multi_get", "scan")}
NO_WRITES: dict[str, list[Step]] = {call: [error("NOT_AUTHORIZED", MAY_NOT_WRITE)] for call in ("put", "put_if", "remove", "multi_put")}


def everywhere(t: Trial, **script: list[Step]) -> None:
    for node in t.nodes:
        node.does(**script)


def refused(t: Trial, sentence: str, call: str, do: str, **fields: Any) -> Any:
    """Runs a command that must send `call` exactly once and fail for lack of permission, and returns its error."""
    before = len(t.calls(call))
    said = t.ask(do, fails="rejected", **fields)
    expect(said.get("not_authorized") and said["code"] == 5, f"the error of {do} is not that for a missing right: {str(said)[:300]}")
    expect(sentence in said["detail"], f"the error of {do} lacks the node's sentence: {said['detail']}")
    expect(len(t.calls(call)) == before + 1, f"{do} was refused, and made {len(t.calls(call)) - before} calls of {call}")
    return said


def nobody_is_shunned(t: Trial) -> None:
    told = [line for line in t.ask("log") or [] if any(node.address in line for node in t.nodes)]
    expect(not told, f"the log blames a node: {told}")
    everywhere(t, get=[answer()], hello=[answer()])
    t.ask("get", key="a")
    expect(t.calls("get")[-1].node is t.nodes[0], "the owner of the key is not asked first any more")


@case(nodes=2, values="text")
def missing_permission_has_its_own_error(t: Trial) -> None:
    """A missing permission raises its own subtype of the error `rejected`. It neither marks the node as failed nor closes the
    connection."""
    t.ask("get", key="a")
    everywhere(t, **NO_WRITES, create_table=[error("NOT_AUTHORIZED", "'web' is no administrator")])
    for call, do in (("put", "put"), ("put", "save"), ("put_if", "save_if_unchanged"), ("remove", "remove")):
        refused(t, MAY_NOT_WRITE, call, do, key="a", value="new")
    refused(t, MAY_NOT_WRITE, "put", "operate", key="n", type="counter", steps=[["increment", 1]])
    everywhere(t, **NO_READS)
    refused(t, MAY_NOT_READ, "get", "get", key="a")
    refused(t, MAY_NOT_READ, "get", "update", key="a", add="!")
    refused(t, MAY_NOT_READ, "scan", "scan")
    expect(not any(node.ended for node in t.nodes), "a connection was closed")
    create = {"name": "new", "admin": ",".join(node.address for node in t.nodes)}
    if "skipped" not in t.told({"do": "create_table", **create}):  # The Java library does not create tables.
        refused(t, "no administrator", "create_table", "create_table", **create)
    nobody_is_shunned(t)
    everywhere(t, get=[error("INVALID_REQUEST")])
    expect(not t.ask("get", key="a", fails="rejected").get("not_authorized"), "another refusal is taken for a missing right")


@case(nodes=2)
def missing_permission_stops_a_batch(t: Trial) -> None:
    """A batch is sent in several requests. Once the node denies a request, as a whole or item by item, the rest must not be sent."""
    def each_item(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {"status": 2, "key": key, "error_code": 5, "detail": MAY_NOT_READ, "retry_safe": True} for key in arrival.request["keys"]]) + b"\0")
    keys = [f"key-{at:04}" for at in range(1100)]
    everywhere(t, **NO_WRITES)
    refused(t, MAY_NOT_WRITE, "multi_put", "put_many", items=[[key, "new"] for key in keys])
    said = refused(t, MAY_NOT_WRITE, "remove", "remove_many", keys=keys[:3])
    expect(sorted(said["failed"]) == keys[:3], f"of three keys that are not removed the error names {said['failed']}")
    everywhere(t, multi_put=[in_turn(answer(), *NO_WRITES["multi_put"])])  # The permission is revoked after the first part.
    said = t.ask("put_many", items=[[key, "new"] for key in keys], fails="rejected")
    expect(said.get("not_authorized") and sorted(said["failed"]) == keys[1000:], f"after one part that was stored it gives {str(said)[:300]}")
    everywhere(t, **NO_READS)
    refused(t, MAY_NOT_READ, "multi_get", "get_many", keys=keys)
    everywhere(t, multi_get=[each_item])
    refused(t, MAY_NOT_READ, "multi_get", "get_many", keys=keys[:3])


@case(nodes=2)
def denied_hello_does_not_blame_the_node(t: Trial) -> None:
    """The node denies `hello`, as it does if the client's certificate is missing or revoked."""
    everywhere(t, hello=[error("NOT_AUTHORIZED", "this certificate of 'web' was revoked")])
    refused(t, "was revoked", "hello", "get", key="a")
    nobody_is_shunned(t)


@case(nodes=2)
def denial_after_a_lost_response_leaves_the_outcome_unknown(t: Trial) -> None:
    """The first attempt gets no response, and the retry is denied. The outcome is unknown, because the first attempt may have been applied
    before the permission was revoked."""
    everywhere(t, put=[in_turn(cut, *NO_WRITES["put"])])
    said = t.ask("put", key="a", value="new", fails="outcome_unknown")
    expect(MAY_NOT_WRITE in said["detail"] and not said.get("not_authorized"), f"it gives {said}")


@case(nodes=2)
def write_only_client_overwrites(t: Trial) -> None:
    """Without the read permission, writes overwrite without a causal context. Once any call has found that out, later calls skip the
    read."""
    commands: list[dict[str, Any]] = [{"do": "put", "key": "a", "value": "new", "ttl_s": 60}, {"do": "remove", "key": "a"},
                                      {"do": "put_many", "items": [["a", "new"]], "ttl_s": 60}, {"do": "remove_many", "keys": ["a", "b"]}]
    everywhere(t, **NO_READS)
    for first in range(len(commands)):
        said = {one["do"]: t.ask(**one, table=f"t{first}") for one in commands[first:] + commands[:first]}
        expect((said["remove"], said["remove_many"]) == (True, 2), f"the node found the values, and the calls say {said}")
        reads = len(t.calls("get") + t.calls("multi_get"))
        expect(reads == first + 1, f"{reads} reads of {first + 1} tables were refused")
    puts = [one.request for one in t.calls("put")] + [item for one in t.calls("multi_put") for item in one.request["items"]]
    told = [(one["value"], one.get("overwrite"), one.get("context"), one.get("ttl_s")) for one in puts]
    expect(told == [(b"new", True, None, 60)] * 8, f"value, `overwrite`, context and `ttl_s` of the puts: {told}")
    expect(["context" in one.request for one in t.calls("remove")] == [False] * 12, "not twelve removes without a context")
    everywhere(t, remove=[answer(found=False)], get=[answer()])
    expect(t.ask("remove", key="a", table="t0") is False, "the node found nothing, and the call says that there was a value")
    t.ask("put", key="a", value="new")
    expect(t.calls("put")[-1].request.get("context"), "a put to a table that it may read has no context")


@case(nodes=2)
def overwrite_is_not_retried(t: Trial) -> None:
    """At nodes before API version 12, a write without a causal context is retried only if the first attempt was certainly not applied,
    because the retry could replace what others have written in between."""
    def late(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\0" + arrival.result(items=[
            {"status": 2, "key": "a", "error_code": 3, "detail": "scripted", "retry_safe": False, "may_have_landed": True}]) + b"\0")
    everywhere(t, hello=[answer(api_version=11)])
    t.ask("connect", **t.options)
    everywhere(t, **NO_READS, put=[in_turn(cut, error("UNAVAILABLE"), answer())], remove=[in_turn(cut, answer())],
               multi_put=[in_turn(cut, late, answer())])
    t.ask("put", key="a", value="new", fails="outcome_unknown")
    t.ask("put", key="a", value="new")
    t.ask("remove", key="a", fails="outcome_unknown")
    for _ in range(2):
        t.ask("put_many", items=[["a", "new"]], fails="outcome_unknown")


@case()
def put_reads_first_once_both_permissions_are_granted(t: Trial) -> None:
    """While the client has no permissions, a put reports the missing write permission. As soon as it may read and write, a put reads the
    causal context first."""
    everywhere(t, **NO_READS, **NO_WRITES)
    refused(t, MAY_NOT_WRITE, "put", "put", key="a", value="new")
    everywhere(t, get=[answer()], put=[answer()])
    t.ask("put", key="a", value="new")
    expect(t.calls("put")[-1].request.get("context"), "the put has no context")


@case(nodes=3)
def rate_limited_call_retries_at_the_same_node(t: Trial) -> None:
    limit = error("OVERLOADED", "'t' takes 10 requests a second", after_ms=100)
    commands: dict[str, dict[str, Any]] = {"get": {"do": "get", "key": "a"}, "put": {"do": "put", "key": "a", "value": "new"},
                                           "multi_get": {"do": "get_many", "keys": ["a"]}}
    for call, command in commands.items():
        everywhere(t, **{call: [in_turn(limit, limit, answer())]})
        t.ask(**command)
        tries = t.calls(call)[:3]
        expect(len({one.node for one in tries}) == 1, f"a {call} went on to another node")
        pauses = [later.at - one.at for one, later in zip(tries, tries[1:])]
        expect(min(pauses) >= 0.09, f"a {call} was told to wait 100 ms and came after {min(pauses) * 1000:.0f}")
    # The requested delay is longer than the call's timeout.
    everywhere(t, put=[error("OVERLOADED", "'t' takes 10 requests a second", after_ms=60000)])
    said = t.ask("put", key="a", value="new", fails="unavailable")
    expect(said["code"] == 4 and "10 requests a second" in said["detail"], f"the error lacks the node's code or sentence: {said}")
    expect(len(t.calls("put")) == 4, "it asked again before it was told to")
    nobody_is_shunned(t)


@case(nodes=2)
def node_that_stays_overloaded_is_left(t: Trial) -> None:
    """An overloaded node returns the same error as a rate limit, but other nodes may be less busy, so the library must eventually try
    them."""
    t.ask("get", key="a")
    t.nodes[0].does(get=[error("OVERLOADED", after_ms=100)])
    t.ask("get", key="a", timeout_ms=6000)
    nobody_is_shunned(t)


@case()
def rate_limit_does_not_use_the_retry_budget(t: Trial) -> None:
    """Rate-limited calls must succeed even if they need more retries than the retry budget allows. That budget is meant for failing
    nodes."""
    lock, tries = threading.Lock(), dict[bytes, int]()

    def fifth_time(arrival: Arrival) -> object:
        with lock:
            count = tries[arrival.request["key"]] = tries.get(arrival.request["key"], 0) + 1
        return (answer() if count >= 5 else error("OVERLOADED", after_ms=1))(arrival)
    t.nodes[0].does(get=[fifth_time])
    failed = [one for one in t.ask("many", calls=[{"do": "get", "key": f"key-{at}"} for at in range(300)]) if "ok" not in one]
    expect(not failed, f"{len(failed)} of 300 calls did not wait as told: {failed[:1]}")
