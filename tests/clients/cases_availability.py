"""Availability.

These cases cover writes whose preceding read fails, degraded reads, strict quorums, and the start of a client during a failure.
"""
from __future__ import annotations

import re
from typing import Any

import contract
from cases_rights import NO_READS, everywhere, nobody_is_shunned
from scripted_node import Arrival, Step, answer, cut, error, hang, in_turn, ring, unknown_method, value
from scripted_waits import Watched
from trial import Trial, case, expect

PUT: dict[str, Any] = {"do": "put", "key": "a", "value": "new"}
REMOVE: dict[str, Any] = {"do": "remove", "key": "a"}
PUT_MANY: dict[str, Any] = {"do": "put_many", "items": [["a", "new"]]}
REMOVE_MANY: dict[str, Any] = {"do": "remove_many", "keys": ["a"]}
INCREMENT: dict[str, Any] = {"do": "operate", "key": "n", "type": "counter", "steps": [["increment", 1]]}
WRITES = [("put", PUT), ("remove", REMOVE), ("multi_put", PUT_MANY), ("remove", REMOVE_MANY)]  # each command, after the call that it sends


def reads_get(t: Trial, step: Step) -> None:
    everywhere(t, get=[step], multi_get=[step])


def overwrites(arrival: Arrival) -> bool:
    """Whether a write has a request ID and replaces whatever its keys hold."""
    items = arrival.request.get("items", [arrival.request])
    return len(arrival.request["options"].get("request_id", b"")) == 16 and all(
        not one.get("context") and (one.get("overwrite") or arrival.call == "remove") for one in items)


def items_with(changes: dict[bytes, dict[str, Any]]) -> Step:
    """Answers a batch, and replaces the given fields in the items of the given keys."""
    def step(arrival: Arrival) -> None:
        answer(items=[{**item, **changes.get(item["key"], {})} for item in arrival.node.standard(arrival)["items"]])(arrival)
    return step


def failure(code: str, landed: bool = False) -> dict[str, Any]:
    """Returns the fields of a batch item that has failed."""
    return {"status": 2, "error_code": contract.CONSTANTS["ERROR_" + code], "detail": "scripted", "retry_safe": not landed,
            "context": None, **({"may_have_landed": True} if landed else {})}


@case(nodes=2)
def write_overwrites_when_its_read_is_unavailable(t: Trial) -> None:
    """A new client writes to a table that it cannot read. It does not retry a read that a node has answered, and blames no node."""
    for code in ("UNAVAILABLE", "TIMED_OUT"):
        reads_get(t, error(code))
        for at, (call, command) in enumerate(WRITES):
            before = {name: len(t.calls(name)) for name in ("get", "multi_get", call)}
            said = t.ask(**command, table=f"{code.lower()}{at}")
            expect(call != "remove" or said == 1, f"the node found a value, and {command['do']} gave {said}")
            sent = {name: t.calls(name)[count:] for name, count in before.items()}
            expect(len(sent[call]) == 1 and overwrites(sent[call][0]), f"after {code}, {command['do']} sent {[one.request for one in sent[call]]}")
            expect(not sent[call][0].request["options"].get("repeated"), f"the first attempt of {command['do']} is marked as a retry")
            expect(len(sent["get"]) <= 1 and len(sent["multi_get"]) <= 1, f"the read before {command['do']} was retried after {code}")
    nobody_is_shunned(t)


@case(timeout_ms=6000)
def write_overwrites_when_its_read_fails_otherwise(t: Trial) -> None:
    """A disk error or a rate limit that stops the read need not stop the write. The pause that the node requests is longer than the call."""
    for code in ("OVERLOADED", "IO", "CORRUPT", "NO_SPACE"):
        reads_get(t, error(code, after_ms=60_000))
        for call, command in WRITES:
            t.ask(**command)
            expect(overwrites(t.calls(call)[-1]), f"after {code}, {command['do']} sent {t.calls(call)[-1].request}")


@case()
def write_is_not_sent_when_its_read_is_rejected(t: Trial) -> None:
    """An invalid key or a missing table would fail the write too."""
    for code in ("INVALID_REQUEST", "NOT_FOUND"):
        reads_get(t, error(code))
        for call, command in WRITES:
            t.ask(**command, fails="rejected")
            expect(not t.calls(call), f"{command['do']} was sent after its read had failed with {code}")


@case(nodes=2, timeout_ms=12_000)
def silent_read_leaves_time_for_the_write(t: Trial) -> None:
    """The read moves on from a silent node, but all its attempts together get at most half of the call's timeout."""
    t.ask("get", key="a", timeout_ms=30_000)
    reads_get(t, hang)
    t.ask(**PUT)
    told = [one.request["options"]["timeout_ms"] for one in t.calls("get")[1:]]
    expect(sum(told) <= 6000, f"the reads before a put of 12,000 ms were told {told} ms")
    expect(overwrites(t.calls("put")[-1]), f"the put is {t.calls('put')[-1].request}")
    t.ask(**PUT_MANY)
    expect(overwrites(t.calls("multi_put")[-1]), f"the batch is {t.calls('multi_put')[-1].request}")


@case(nodes=2)
def read_before_a_write_moves_on_from_a_broken_connection(t: Trial) -> None:
    everywhere(t, get=[in_turn(cut, answer(context="what was read"))])
    t.ask(**PUT)
    put, = t.calls("put")
    expect(put.request.get("context") == b"what was read", "the put did not get its context from another node")


@case()
def failed_read_is_not_remembered(t: Trial) -> None:
    """Once reads work again, the next put has a context and takes two requests. Its read has the level that the table's reads have."""
    t.nodes[0].does(get=[error("UNAVAILABLE"), answer(context="what was read")])
    t.ask(**PUT)
    t.ask(**PUT)
    contexts = [one.request.get("context") for one in t.calls("put")]
    expect(contexts == [None, b"what was read"], f"the puts had the contexts {contexts}")
    expect(len(t.calls("get")) == 2, f"two puts made {len(t.calls('get'))} reads")
    expect(not any(one.request["options"].get("consistency", {}).get("level") for one in t.calls("get")), "a read has a level of its own")


@case()
def batch_overwrites_only_the_keys_that_it_cannot_read(t: Trial) -> None:
    t.nodes[0].does(multi_get=[items_with({b"down": failure("UNAVAILABLE"), b"slow": failure("TIMED_OUT"), b"fine": {"context": "what was read"}})])
    t.ask("put_many", items=[["down", "1"], ["fine", "2"], ["slow", "3"]])
    sent = sorted((item["key"], item.get("context"), bool(item.get("overwrite"))) for one in t.calls("multi_put") for item in one.request["items"])
    expect(sent == [(b"down", None, True), (b"fine", b"what was read", False), (b"slow", None, True)], f"key, context and `overwrite`: {sent}")
    expect(len(t.calls("multi_get")) == 1, "keys that a node had reported as unavailable were read again")
    # A library may read one key to learn the table's kind. If that key is unavailable, the others must still get their contexts.
    t.nodes[0].does(get=[error("UNAVAILABLE")])
    before = len(t.calls("multi_put"))
    t.ask("put_many", items=[["down", "1"], ["fine", "2"]], table="other")
    contexts = {item["key"]: item.get("context") for one in t.calls("multi_put")[before:] for item in one.request["items"]}
    expect(contexts == {b"down": None, b"fine": b"what was read"}, f"the first batch for a table had the contexts {contexts}")


@case()
def ring_reveals_a_serial_table_when_a_read_does_not(t: Trial) -> None:
    """A serial table would treat a context as a condition, so a batch must not send one merely because it could not read the table's kind."""
    t.nodes[0].ring["tables"] = [{"name": "t", "serial": True}]
    t.nodes[0].does(get=[error("UNAVAILABLE")])
    t.ask("connect", **t.options)
    t.ask(**PUT_MANY)
    expect(overwrites(t.calls("multi_put")[0]), f"the batch is {t.calls('multi_put')[0].request}")


@case(nodes=2)
def lost_overwrite_is_retried_with_its_request_id(t: Trial) -> None:
    """From API version 12 on, a node never lets a marked retry replace a newer write, in any kind of table. An overwrite is therefore
    retried, whether its read was unavailable or denied."""
    for table, read in (("unavailable", error("UNAVAILABLE")), ("denied", NO_READS["get"][0])):
        reads_get(t, read)
        for call, command, lost in (("put", PUT, cut), ("put", PUT, error("TIMED_OUT", safe=False)), ("remove", REMOVE, cut),
                                    ("multi_put", PUT_MANY, cut), ("multi_put", PUT_MANY, items_with({b"a": failure("TIMED_OUT", landed=True)}))):
            everywhere(t, **{call: [in_turn(lost, answer())]})
            before = len(t.calls(call))
            t.ask(**command, table=table)
            first, second = t.calls(call)[before:]
            expect(overwrites(first) and overwrites(second), f"{command['do']} sent {first.request} and then {second.request}")
            expect(first.request["options"]["request_id"] == second.request["options"]["request_id"], f"the retry of {command['do']} has another ID")
            expect(second.request["options"].get("repeated"), f"the retry of {command['do']} is not marked")
    everywhere(t, put=[in_turn(cut, error("INVALID_REQUEST", landed=True, reason="outcome_unknown"))])
    t.ask(**PUT, table="unavailable", fails="outcome_unknown")


@case(nodes=2)
def lost_overwrite_is_not_retried_at_older_nodes(t: Trial) -> None:
    """A node before API version 12 would let the retry replace what others have written in between."""
    everywhere(t, hello=[answer(api_version=11)])
    t.ask("connect", **t.options)
    reads_get(t, error("UNAVAILABLE"))
    for call, command in WRITES[:3]:
        everywhere(t, **{call: [in_turn(cut, answer())]})
        t.ask(**command, fails="outcome_unknown")
        expect(len(t.calls(call)) == 1, f"{command['do']} was sent again")


@case()
def crdt_operation_needs_no_read(t: Trial) -> None:
    reads_get(t, error("UNAVAILABLE"))
    expect(t.ask(**INCREMENT) == 42, "the increment does not return the node's sum")
    said = t.told({"do": "operate", "key": "s", "type": "set", "steps": [["add", "milk"]], "table": "other"})
    expect("error" not in said, f"adding to a set gave {said}")  # The Java library has no sets, and skips this.


@case()
def remove_all_needs_no_read_of_a_key(t: Trial) -> None:
    """The scan has supplied the context, so a read that would only reveal the table's kind must not stop the remove."""
    reads_get(t, error("UNAVAILABLE"))
    expect(t.ask("remove_all", prefix="c") == 1, "the key of the scan was not removed")
    expect(t.calls("remove")[0].request.get("context"), "the remove lacks the context of the scan")


@case()
def update_never_overwrites(t: Trial) -> None:
    """An update needs the value, so it retries its read and otherwise fails."""
    t.nodes[0].does(get=[error("UNAVAILABLE"), answer(context="what was read"), error("UNAVAILABLE", after_ms=60_000)])
    t.ask("update", key="a", add="!")
    t.ask("update", key="a", add="!", fails="unavailable")
    expect([one.request.get("context") for one in t.calls("put")] == [b"what was read"], "an update wrote without the context of a read")


@case()
def increment_without_a_sum_says_that_it_was_stored(t: Trial) -> None:
    """A fallback node has only part of a counter and reports no sum. If the read fails too, the caller must not repeat the increment."""
    t.nodes[0].does(put=[answer(sum=None)], get=[answer(values=[value("101", kind="counter")])])
    expect(t.ask(**INCREMENT) == 101, "the increment does not return the sum that a read finds")
    t.nodes[0].does(get=[error("UNAVAILABLE", after_ms=60_000)])
    detail = t.ask(**INCREMENT, fails="outcome_unknown")["detail"]
    expect(re.search("was (stored|applied)", detail, re.I) and "may or may not" not in detail, f"the error says: {detail}")
    expect(len(t.calls("put")) == 2, "the increment was sent again")


@case()
def degraded_entry_says_so(t: Trial) -> None:
    """The node's flag decides. A node before API version 13 sends none, and its read is degraded if too few replicas responded."""
    for flag, owners, degraded in ((False, 2, False), (True, 1, True), (True, 2, True), (False, 1, False), (None, 1, True), (None, 2, False)):
        for values in ([value("tea")], []):
            fields: dict[str, Any] = {"degraded": flag, "values": values,
                                      "achieved": {"answered": 2, "owners": owners, "needed": 2, "replicas": 3, "epoch": 1}}
            t.nodes[0].does(get=[answer(**fields)], multi_get=[items_with({b"a": fields})])
            said = [one.get("degraded") for one in (t.ask("get", key="a"), *t.ask("get_many", keys=["a", "healthy"]))]
            expect(said == [degraded, degraded, False], f"with {fields}, `degraded` of a get and of a batch with a healthy key is {said}")


@case()
def part_of_a_crdt_is_not_passed_for_the_whole(t: Trial) -> None:
    """A node before 1.0.0 can answer from fallback nodes alone. They hold only part of a CRDT, and cannot know that a key is missing."""
    achieved = {"answered": 2, "owners": 0, "needed": 2, "replicas": 3, "epoch": 1}
    node, part = t.nodes[0], [value("3", kind="counter")]
    for values in (part, []):
        fields: dict[str, Any] = {"degraded": None, "values": values, "achieved": achieved}
        node.does(get=[answer(**fields)], multi_get=[items_with({b"a": fields})])
        commands: list[dict[str, Any]] = [{"do": "get", "key": "a"}, {"do": "get_many", "keys": ["a"]}]
        for command in commands:
            # The code is that of the last attempt, which the timeout may cut short, so the call is repeated until one has ended in time.
            codes = (t.ask(**command, timeout_ms=1500, fails="unavailable")["code"] for _ in range(10))
            expect(contract.CONSTANTS["ERROR_UNAVAILABLE"] in codes, f"{command['do']} of {values} never has the code UNAVAILABLE")
    node.does(get=[answer(degraded=None, achieved=achieved)])
    expect(t.ask("get", key="a")["degraded"], "a plain value from fallback nodes is not a degraded read")
    node.does(get=[answer(degraded=True, achieved=achieved, values=part)])
    expect(t.ask("get", key="a")["exists"], "the library overrules a node of 1.0.0, which has read a replica that it did not count")

    partial_read = answer(degraded=None, achieved=achieved, values=part)
    node.does(put=[answer(sum=3, achieved=achieved)], get=[partial_read, answer(values=[value("103", kind="counter")])])
    expect(t.ask(**INCREMENT) == 103, "the increment returns part of the counter")
    node.does(get=[partial_read])
    detail = t.ask(**INCREMENT, timeout_ms=1500, fails="outcome_unknown")["detail"]
    expect(re.search("was (stored|applied)", detail, re.I) and len(t.calls("put")) == 2, f"the error says: {detail}")


@case()
def remove_is_sent_after_a_degraded_read_finds_nothing(t: Trial) -> None:
    """The read may have missed the value. The batch is long, because a library may read only its later keys together."""
    keys = ["k%d" % number for number in range(12)]
    fields: dict[str, Any] = {"degraded": True, "values": [], "context": b""}
    t.nodes[0].does(get=[answer(**fields)], multi_get=[items_with({key.encode(): fields for key in keys})])
    t.ask(**REMOVE)
    t.ask("remove_many", keys=keys)
    expect(len(t.calls("remove")) == 1 + len(keys) and all(map(overwrites, t.calls("remove"))), f"{len(t.calls('remove'))} removes were sent")


@case(nodes=2)
def hello_declines_the_newest_value(t: Trial) -> None:
    """A library reads `values`, so a copy in `value` would only double the size of each response."""
    t.nodes[0].does(get=[cut])
    t.ask("get", key="a")
    t.ask("ping")
    for hello in t.calls("hello"):
        expect(hello.request.get("omit_newest_value") and hello.request.get("api_version", 0) >= 13, f"a hello is {hello.request}")


@case()
def owners_only_is_sent_with_every_request_of_a_call(t: Trial) -> None:
    """That includes the read before a write. Without the option, the field stays unset, so that the table's setting applies."""
    commands: list[dict[str, Any]] = [
        PUT_MANY, PUT, REMOVE, REMOVE_MANY, INCREMENT, {"do": "get", "key": "a"}, {"do": "save", "key": "a", "value": "new"},
        {"do": "get", "key": "a", "touch_s": 60}, {"do": "update", "key": "a", "add": "!"}, {"do": "get_many", "keys": ["a"]}, {"do": "scan"}]
    node = t.nodes[0]
    variants: list[tuple[dict[str, Any], tuple[str, ...]]] = [
        ({"owners_only": True}, ()), ({}, ()), ({"owners_only": True, "consistency": "all"}, ("ALL",)),
        ({"owners_only": True, "consistency": "any"}, ("ANY", "ONE"))]
    for options, names in variants:
        levels = {contract.CONSTANTS["LEVEL_" + name] for name in names} or {0}
        for command in commands:
            before = len(node.seen)
            t.ask(**command, **options)
            for one in (one for one in node.seen[before:] if "options" in one.request):
                sent = one.request["options"].get("consistency", {})
                expect(sent.get("owners_only") == options.get("owners_only") and sent.get("level", 0) in levels,
                       f"{command['do']} with {options} sent a {one.call} with the consistency {sent}")


@case()
def watch_reads_only_from_replicas(t: Trial) -> None:
    """A degraded read could make a watch report a removal, or a return to an older value, that never happened."""
    Watched(t.nodes).store("a", "tea")
    t.ask("watch", key="a")
    t.ask("next")
    t.ask("stop")
    sent = [one.request["options"].get("consistency", {}) for one in t.calls("get")]
    expect(sent and all(one.get("owners_only") for one in sent), f"the watch read with the consistency {sent}")


def in_centres(t: Trial, *centres: str) -> None:
    for node in t.nodes:
        node.ring = ring([one.address for one in t.nodes], centres=list(centres))


def retried_at(t: Trial, call: str, keys: list[str], failures: list[dict[str, Any]]) -> list[Arrival]:
    """Runs a batch in which the key "a" fails in these ways, at whichever nodes it reaches, and then succeeds. Returns the requests."""
    everywhere(t, **{call: [in_turn(*(items_with({b"a": one}) for one in failures), answer())]})
    before = len(t.calls(call))
    if call == "multi_get":
        t.ask("get_many", keys=keys)
    else:
        t.ask("put_many", items=[[key, "new"] for key in keys])
    return t.calls(call)[before:]


@case(nodes=5)
def failed_batch_item_moves_on_to_an_untried_node(t: Trial) -> None:
    """A node that is cut off from its peers still responds to a batch, but fails its items. They go to each node in turn, like a single
    call, and start another round after the last."""
    for call in ("multi_get", "multi_put"):
        failures = [failure("UNAVAILABLE"), failure("TIMED_OUT", landed=call == "multi_put"), failure("CLOSED"), *[failure("UNAVAILABLE")] * 2]
        for keys in (["a"], ["a", "fine"]):
            t.ask("connect", **t.options)
            sent = retried_at(t, call, keys, failures)
            asked = [t.nodes.index(one.node) for one in sent]
            expect(len(asked) == 6 and len(set(asked[:5])) == 5, f"a {call} of {keys} went to the nodes {asked}")
            expect(all(len(one.request.get("keys") or one.request["items"]) == 1 for one in sent[1:]), "an item that had succeeded was sent again")
            if call == "multi_put":
                options = [one.request["options"] for one in sent]
                expect(len({one["request_id"] for one in options}) == 1, "a retry has another request ID")
                expect(all(one.get("repeated") for one in options[2:]), "the retry of an item that may have been applied is not marked")


@case(nodes=4, timeout_ms=60_000)
def batch_leaves_its_data_centre_last(t: Trial) -> None:
    """Items reach the other data centre once the client's own nodes have failed them. A full response or a rate limit is no such failure."""
    in_centres(t, "north", "south", "north", "south")
    t.ask("connect", **t.options, datacentre="south")
    t.ask("get", key="a")
    for call in ("multi_get", "multi_put") * 3:
        for one, count, local in ((failure("UNAVAILABLE"), 2, [True, True, False]), ({**failure("OVERLOADED"), "retry_after_ms": 1}, 3, [True] * 4)):
            asked = [t.nodes.index(sent.node) for sent in retried_at(t, call, ["a", "fine"], [one] * count)]
            expect([at in (1, 3) for at in asked] == local, f"after the error {one['error_code']}, a {call} went to the nodes {asked}")


@case(nodes=2)
def unknown_data_centre_is_rejected(t: Trial) -> None:
    """Either `connect` or every call fails, and the error names the data centres that exist."""
    in_centres(t, "north", "south")
    said = t.told({"do": "connect", **t.options, "datacentre": "suoth"})
    for one in [said] if "error" in said else [t.told(command) for command in (PUT, {"do": "get", "key": "a"}, PUT_MANY, INCREMENT)]:
        expect(one.get("error") == "rejected" and all(name in one["detail"] for name in ("suoth", "north", "south")), f"it gave {one}")
    expect(not any(t.calls(call) for call in ("get", "put", "multi_get", "multi_put")), "a request was sent to another data centre")
    t.ask("connect", **t.options, datacentre="south")
    t.ask(**PUT)


@case(nodes=2)
def data_centre_that_was_removed_is_not_rejected(t: Trial) -> None:
    in_centres(t, "north", "south")
    t.ask("connect", **t.options, datacentre="south")
    t.ask(**PUT)
    in_centres(t, "north", "north")
    for node in t.nodes:
        node.epoch = 9
    for _ in range(3):
        t.ask(**PUT)


@case()
def data_centre_is_not_rejected_without_a_ring(t: Trial) -> None:
    for step in (unknown_method, answer(members=[], claims=[])):
        t.nodes[0].does(ring=[step])
        t.ask("connect", **t.options, datacentre="south")
        t.ask(**PUT)


@case(nodes=5, timeout_ms=12_000)
def fifth_address_is_reached(t: Trial) -> None:
    """The first four addresses accept connections and never respond. A new client must still complete its first call."""
    *silent, healthy = t.nodes
    healthy.ring = ring([one.address for one in (healthy, *silent)])
    for node in silent:
        node.does(hello=[hang], ring=[hang], get=[hang], put=[hang])
    for command in ({"do": "get", "key": "a"}, PUT, PUT):  # Repeat, because a library may try the addresses in a random order.
        t.ask("connect", **t.options)
        t.ask(**command)


@case(nodes=3, timeout_ms=12_000)
def write_avoids_the_node_at_which_its_read_ran_out(t: Trial) -> None:
    """The read waits at two silent nodes, and its half of the timeout ends at the second. The write must not wait there again."""
    t.ask("get", key="a", timeout_ms=30_000)
    for node in t.nodes[:2]:
        node.does(get=[hang], put=[hang])
    t.ask(**PUT)
    expect([one.node for one in t.calls("put")] == [t.nodes[2]], "the put was sent to a node that had not answered its read")
