"""Watches of a key and of a key group."""
from __future__ import annotations

import time
from typing import Any

from scripted_node import Arrival, answer, cut, error, hang
from scripted_serial import Serial
from scripted_waits import Watched, from_behind, idle, page
from trial import Trial, case, expect, until


def next_value(t: Trial) -> Any:
    [entry] = t.ask("next")
    return entry.get("siblings", entry.get("value"))


def long_polls(t: Trial) -> list[Arrival]:
    return [one for one in t.calls("wait_for_write") + t.calls("changes") if one.request["wait_ms"]]


@case()
def watch_yields_each_state_that_differs(t: Trial) -> None:
    """The watch must set up its long poll before it reads, so that it does not miss a write that directly follows the read."""
    table = Watched(t.nodes)

    def overtaken(arrival: Arrival) -> None:
        table.store("a", "tea")
        answer(values=[])(arrival)
    table.fates(get=[overtaken, table.reads])
    t.ask("watch", key="a")
    expect(t.ask("next") == [{"key": "a", "exists": False, "value": None}], "the first state is not that of the missing key")
    expect(t.calls("wait_for_write") and t.calls("wait_for_write")[0].at < t.calls("get")[0].at, "the key was read before a mark was fetched")
    expect(next_value(t) == "tea", "the write between the read and the wait was missed")

    def in_vain(arrival: Arrival) -> None:
        answer(mark=arrival.request["mark"], changed=False)(arrival)

    def without_a_write(arrival: Arrival) -> None:
        answer(mark=arrival.request["mark"], changed=True)(arrival)

    def with_a_write(arrival: Arrival) -> None:
        table.store("a", "coffee")
        table.waits(arrival)
    table.fates(wait_for_write=[in_vain, in_vain, without_a_write, with_a_write, table.waits])
    table.wake()  # The library may already be in its next long poll, so end that poll to start the script above.
    expect(next_value(t) == "coffee", "a state was yielded although it had not changed")
    expect(len(t.calls("get")) <= 5, f"the key was read {len(t.calls('get'))} times, so also after waits that reported no change")
    table.store("a", "coffee", expires_us=4_102_444_800_000_000)
    expect(t.ask("next")[0].get("expires_ms") == 4_102_444_800_000, "a new expiry time is not a new state")
    table.store("a", "milk", "tea")
    expect(next_value(t) == ["milk", "tea"], "siblings are not yielded")
    table.store("a")
    expect(next_value(t) is None, "the removal is not yielded")


@case()
def watch_sees_expiry(t: Trial) -> None:
    """A watch must report that a value has expired, although expiry does not end a long poll. The node's clock is a second behind here, so
    the value still exists when the client first expects it to be gone."""
    table, end = Watched(t.nodes), time.time() + 1
    table.store("a", "tea", expires_us=int(end * 1e6))

    def expiring(arrival: Arrival) -> None:
        if time.time() > end + 1:
            table.values.clear()
        table.reads(arrival)
    table.fates(get=[table.reads, expiring])
    t.ask("watch", key="a")
    expect([next_value(t), next_value(t)] == ["tea", None], "the expiry is not yielded")
    longest = max((one.request["wait_ms"] for one in long_polls(t) if one.at < t.calls("get")[-1].at), default=0)
    expect(longest <= 2500, f"it asked to wait {longest} ms for a value that had a second to live")
    expect(len(t.calls("get")) < 40, f"it read {len(t.calls('get'))} times within two seconds")


@case()
def watch_of_a_group(t: Trial) -> None:
    """A watch of a key group first yields all keys of the group, even if there are none, and after that only the keys that have changed."""
    def differences(name: str) -> list[list[Any]]:
        return [[one["key"], one["value"]] for one in t.ask("next", name=name)[0]]
    table = Watched(t.nodes)
    for key in ("ann/a", "ann/b", "ann/c", "bob/a"):
        table.store(key, "tea")
    t.ask("watch_group", prefix="eve/", name="empty")
    expect(differences("empty") == [], "an empty group does not begin with an empty state")
    t.ask("watch_group", prefix="ann/", name="ann")
    expect(differences("ann") == [["ann/a", "tea"], ["ann/b", "tea"], ["ann/c", "tea"]], "the first state is not the whole group")
    table.store("ann/b", "coffee")
    expect(differences("ann") == [["ann/b", "coffee"]], "not exactly the changed key is yielded")
    table.fates(scan=[table.reads, error("NO_SPACE"), table.reads])
    table.store("ann/a")
    expect(differences("ann") == [["ann/a", None]], "not exactly the removed key is yielded after a scan failed midway")


@case()
def watch_of_a_serial_group(t: Trial) -> None:
    """A scan of a serial table may show writes and removals that are not committed, so the watch must confirm them with a get."""
    def state() -> list[list[Any]]:
        return [[one["key"], one["value"]] for one in t.ask("next")[0]]

    def from_the_leader(arrival: Arrival) -> None:
        answer(values=committed.get(arrival.request["key"], []), serial=True)(arrival)
    table, committed = Watched(t.nodes), {b"ann/a": ["tea"], b"ann/b": ["tea"]}
    t.nodes[0].ring["tables"] = [{"name": "t", "serial": True, "group_by": "/"}]
    table.fates(get=[from_the_leader])
    for key, scanned in (("ann/a", "uncommitted"), ("ann/b", "tea"), ("ann/c", "uncommitted")):
        table.store(key, scanned)
    t.ask("watch_group", prefix="ann/")
    expect(state() == [["ann/a", "tea"], ["ann/b", "tea"]], "the first state has a write that is not committed")
    table.store("ann/b")
    committed[b"ann/a"] = ["milk"]
    table.store("ann/a", "milk")
    expect(state() == [["ann/a", "milk"]], "a removal that is not committed was yielded")


@case(nodes=2, timeout_ms=1000)
def watch_survives_failures(t: Trial) -> None:
    """The failures last longer than a call may take. A read that has failed is retried without waiting for another write."""
    table = Watched(t.nodes)
    table.store("a", "tea")
    t.ask("watch", key="a")
    expect(next_value(t) == "tea", "the first state is wrong")
    before, end = len(t.calls("get")), time.monotonic() + 1.5

    def unavailable(arrival: Arrival) -> object:
        return (error("UNAVAILABLE") if time.monotonic() < end else table.reads)(arrival)
    table.fates(get=[unavailable])
    table.store("a", "coffee")
    expect(next_value(t) == "coffee", "the write was missed")
    expect(len(t.calls("get")) - before < 100, "it does not pause between reads that fail")

    def with_a_write(arrival: Arrival) -> None:
        table.store("a", "milk")
        table.fates(wait_for_write=[table.waits])
        table.waits(arrival)
    table.fates(wait_for_write=[cut, error("OVERLOADED"), error("CLOSED"), with_a_write])
    table.wake()
    expect(next_value(t) == "milk", "the watch did not go on after its waits had failed")
    t.nodes[0].close()
    table.store("a", "water")
    expect(next_value(t) == "water", "the watch did not move to the other node")


@case()
def watch_ends_with_a_permanent_error(t: Trial) -> None:
    table = Watched(t.nodes)
    table.fates(wait_for_write=[table.waits, error("NOT_AUTHORIZED")])
    t.ask("watch", key="a")
    t.ask("next")
    expect(t.ask("next", fails="rejected").get("not_authorized"), "a revoked permission is not reported as such")
    table.fates(wait_for_write=[table.waits], get=[error("NOT_FOUND")])
    t.ask("watch", key="a")
    expect(t.ask("next", fails="rejected")["code"] == 11, "a dropped table is not reported as such")


@case(nodes=2)
def watch_passes_over_a_node_that_is_behind(t: Trial) -> None:
    """Each node is passed over once after each success, so a table that all nodes deny still ends the watch."""
    table, behind = Watched(t.nodes), from_behind(t.nodes)
    t.ask("watch", key="a")
    for state in "tea", "milk", "water":  # By the third time, a node has been passed over before.
        def with_a_write(arrival: Arrival, state: str = state) -> None:
            table.store("a", state)
            table.waits(arrival)
        table.fates(wait_for_write=[behind, with_a_write, table.waits])
        table.wake()
        while next_value(t) != state:
            pass
    table.fates(wait_for_write=[behind])
    table.wake()
    expect(t.ask("next", fails="rejected")["code"] == 11, "a table that all nodes deny is not reported as missing")


@case()
def waits_have_connections_of_their_own(t: Trial) -> None:
    """A watch, a change feed and a lock waiter hold up no other call, even if the store may open only one connection for calls."""
    if "skipped" in t.told({"do": "connect", **t.options, "connections": 1}):
        t.ask("connect", **t.options)
    table = Serial(t.nodes)
    table.store(b"a", b"of another")
    t.ask("watch", key="a", name="watch")
    t.ask("next", name="watch")
    t.nodes[0].does(changes=[idle])
    t.ask("changes", since="p0", name="feed")
    t.ask("start", calls=[{"do": "next", "name": "watch"}, {"do": "next", "name": "feed"}, {"do": "lock", "key": "a", "ttl_s": 3600, "wait_ms": 600_000}])
    until("there are not three waits on three connections", lambda: len({one.connection for one in long_polls(t)}) >= 3)
    said = t.ask("many", calls=[{"do": "get", "key": "b"}] * 8)
    expect(all("ok" in one for one in said), f"other calls failed during the waits: {said}")
    shared = {one.connection for one in long_polls(t)} & {one.connection for one in t.calls("get") if one.request["key"] == b"b"}
    expect(not shared, "another call was sent on the connection of a wait")
    t.nodes[0].does(changes=[page("p1", {"a": "tea"}), idle])
    table.values.clear()
    for one in t.calls("changes"):
        one.cut()
    said = t.ask("finish")
    expect(all(one.get("ok") for one in said), f"the three calls ended as {said}")


@case()
def waits_end_promptly(t: Trial) -> None:
    """The node never responds to these long polls. Stopping, cancelling or closing ends them, and closes their connections."""
    table = Watched(t.nodes)

    def marked(arrival: Arrival) -> object:
        return (hang if arrival.request["wait_ms"] else table.waits)(arrival)
    table.fates(wait_for_write=[marked], changes=[hang])

    def begin(kind: str) -> int:
        before = len(long_polls(t))
        t.ask(kind, key="a", since="p0")
        if kind == "watch":
            t.ask("next")
        return before

    for kind, ending in (("watch", "stop"), ("changes", "stop"), ("watch", "cancel"), ("changes", "cancel"), ("watch", "close")):
        before = begin(kind)
        if ending == "cancel":
            t.ask("next", cancel_ms=200, fails="cancelled")
            t.ask("stop")
        else:
            t.ask("start", calls=[{"do": "next"}])
            until("it does not wait", lambda: long_polls(t)[before:])
            began = time.monotonic()
            t.ask(ending)
            [said] = t.ask("finish")
            expect(time.monotonic() - began < 9, f"{ending} did not end the wait of {kind}")
            allowed = ("rejected", "unavailable") if ending == "close" else ("cancelled", None)
            expect(said.get("error") in allowed and not said.get("ok"), f"after {ending}, {kind} gave {said}")
        until(f"the connection of {kind} is still open after {ending}", lambda: not any(one.is_open() for one in long_polls(t)), 9)
    expect(not any("failing" in line for line in t.ask("log")), "the node was blamed for a wait that the program ended")
