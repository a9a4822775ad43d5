"""Change feeds.

These cases cover the positions from which a follower resumes, its long polls, and its failover to other nodes.
"""
from __future__ import annotations

import time
from typing import Any

from contract import CONSTANTS
from scripted_node import Arrival, answer, cut, error, half, hang, in_turn, ring
from scripted_waits import from_behind, idle, page
from trial import Trial, case, expect


def events(t: Trial, count: int) -> list[tuple[Any, ...]]:
    """Returns the kind, key, value and position of each of the next `count` events."""
    return [(one["kind"], one.get("key"), one.get("entry") and one["entry"].get("siblings", one["entry"].get("value")), one["position"])
            for one in t.ask("next", count=count)]


def positions(t: Trial) -> list[bytes | None]:
    return [one.request.get("position") for one in t.calls("changes")]


@case()
def feed_positions_are_safe_to_resume_from(t: Trial) -> None:
    """Every event of a page except the last must carry the position from before the page, so that resuming from it skips no change. An
    empty page yields an event only if it advances the position."""
    t.nodes[0].does(changes=[page("p1", snapshot_begins=True), page("p2", {"a": "tea", "b": ["milk", "tea"]}), page("p2"), page("p3"),
                             page("p4", {"c": None}, snapshot_ends=True, caught_up=True), page("p5", {"a": "coffee"}, caught_up=True), idle])
    t.ask("changes")
    said = events(t, 7)
    expect(said == [("snapshot_begin", None, None, "p1"), ("change", "a", "tea", "p1"), ("change", "b", ["milk", "tea"], "p2"),
                    ("progress", None, None, "p3"), ("change", "c", None, "p3"), ("snapshot_end", None, None, "p4"),
                    ("change", "a", "coffee", "p5")], f"the events are {said}")
    expect(positions(t)[:6] == [None, b"p1", b"p2", b"p2", b"p3", b"p4"], f"the positions sent are {positions(t)}")
    expect(0 < t.calls("changes")[5].request["wait_ms"] <= 30_000, "a follower that has caught up does not wait at the node")


@case(consistency="one", merge="join")
def feed_ends_when_it_has_caught_up(t: Trial) -> None:
    """With follow=False, the feed ends once it has caught up. The library then makes no long polls, so it must pause between requests that
    bring no progress."""
    first: list[float] = []

    def stalled(arrival: Arrival) -> object:
        first.append(arrival.at)
        return (page("p1") if arrival.at < first[0] + 1 else page("p2", {"b": ["tea", "milk"]}, caught_up=True))(arrival)
    t.nodes[0].does(changes=[page("p1", {"a": "tea", "b": None}), stalled])
    t.ask("changes", since="p0", follow=False, share=[3, 8])
    said = events(t, 10)
    expect(said == [("change", "a", "tea", "p0"), ("change", "b", None, "p1"), ("change", "b", "milk+tea", "p2")], f"the events are {said}")
    sent = [one.request for one in t.calls("changes")]
    expect(len(sent) < 40, f"it asked {len(sent)} times within a second")
    expect(all((one["wait_ms"], one.get("share"), one.get("shares")) == (0, 3, 8) for one in sent), f"the last request is {sent[-1]}")
    expect("consistency" not in sent[0].get("options", {}), "the store's consistency level was sent although a feed refuses it")


@case()
def feed_from_now_gets_its_position_at_once(t: Trial) -> None:
    """The first request must not be a long poll. If it waited and then failed, its retry would start later and miss the changes in
    between."""
    t.nodes[0].does(changes=[page("p1", caught_up=True), cut, page("p2", {"a": "tea"}), idle])
    t.ask("changes", from_now=True)
    said = events(t, 2)
    expect(said == [("progress", None, None, "p1"), ("change", "a", "tea", "p2")], f"the events are {said}")
    first = t.calls("changes")[0].request
    expect(first.get("from_now") and not first["wait_ms"], f"the first request is {first}")
    expect(positions(t)[:3] == [None, b"p1", b"p1"], f"the positions sent are {positions(t)}")


@case(nodes=2, timeout_ms=1000)
def feed_survives_failures(t: Trial) -> None:
    """The follower retries with the same position, for longer than a call's timeout, and fails over from a node that hangs."""
    first: list[float] = []

    def unavailable(arrival: Arrival) -> object:
        first.append(arrival.at)
        return (error("UNAVAILABLE") if arrival.at < first[0] + 1.5 else page("p1", {"a": "tea"}, caught_up=True))(arrival)
    script = in_turn(cut, half, error("TIMED_OUT"), error("OVERLOADED", after_ms=20), error("CLOSED"), unavailable)
    for node in t.nodes:
        node.does(changes=[script])
    t.ask("changes", since="p0", follow=False)
    expect(events(t, 2) == [("change", "a", "tea", "p1")], "the change was not delivered exactly once")
    expect(set(positions(t)) == {b"p0"} and len(positions(t)) < 100, f"the positions sent are {positions(t)}")
    hung: list[Any] = []

    def first_node_hangs(arrival: Arrival) -> object:
        hung.append(arrival.node)
        return (hang if arrival.node is hung[0] else page("p2", {"b": "tea"}, caught_up=True))(arrival)
    for node in t.nodes:
        node.does(changes=[first_node_hangs])
    t.ask("changes", since="p1", follow=False)
    expect(events(t, 2) == [("change", "b", "tea", "p2")], "the other node was not asked")


@case(nodes=3)
def feed_leaves_nodes_that_cannot_catch_up(t: Trial) -> None:
    """Two nodes respond, but cannot read the other nodes' change logs. The library must move on to the third node, which can."""
    asked: list[Any] = []

    def only_the_last_catches_up(arrival: Arrival) -> object:
        if arrival.node not in asked:
            asked.append(arrival.node)
        is_last = asked.index(arrival.node) == 2
        return (page("p1", {"a": "tea"}, caught_up=True) if is_last else page("p0", unreachable=2, lag_us=1000))(arrival)
    for node in t.nodes:
        node.does(changes=[only_the_last_catches_up])
    t.ask("changes", since="p0", follow=False)
    expect(events(t, 2) == [("change", "a", "tea", "p1")], "the change was not delivered")
    expect(len(positions(t)) == 3, f"it asked {len(positions(t))} times")


@case(nodes=2, datacentre="near")
def feed_stays_in_its_data_centre(t: Trial) -> None:
    """A position at local_quorum is valid only in the data centre that issued it. With quorum, any node will do."""
    near, far = t.nodes
    for node in t.nodes:
        node.ring = ring([near.address, far.address], centres=["near", "far"])
    near.does(changes=[error("UNAVAILABLE")] * 3 + [page("p1", caught_up=True), error("UNAVAILABLE")])
    far.does(changes=[page("p2", caught_up=True)])
    t.ask("changes", from_now=True, follow=False)
    expect(events(t, 2) == [("progress", None, None, "p1")], "it did not wait for its own data centre")
    t.ask("changes", since="p1", follow=False, consistency="quorum")
    expect(events(t, 2) == [("progress", None, None, "p2")], "the other data centre was not asked")
    # The ring now lacks the remote member's address, as just after a node has started. The program still has that address as a seed.
    for node in t.nodes:
        node.ring = ring([near.address, ""], centres=["near", "far"])
    far.does(hello=[answer(node=far.ring["members"][1]["node"])])
    near.does(changes=[error("UNAVAILABLE")] * 3 + [page("p3", caught_up=True)])
    t.ask("connect", **t.options)
    t.ask("changes", from_now=True, follow=False)
    expect(events(t, 2) == [("progress", None, None, "p3")], "it took a position from a seed in the other data centre")


@case(timeout_ms=1000)
def feed_waits_longer_than_the_timeout(t: Trial) -> None:
    """The length of a long poll is added to the timeout, so a node that holds the poll is not mistaken for one that hangs."""
    def late(arrival: Arrival) -> None:
        time.sleep(min(arrival.request["wait_ms"] / 1000, 1.5))
        page("p1", {"a": "tea"} if arrival.request["wait_ms"] else {}, caught_up=True)(arrival)
    t.nodes[0].does(changes=[late])
    t.ask("changes", since="p1")
    t.ask("next", cancel_ms=30_000)
    waited = [one.request for one in t.calls("changes") if one.request["wait_ms"]]
    expect(0 < waited[0]["options"]["timeout_ms"] <= 1000, f"the wait is part of the timeout in {waited[0]}")


@case(timeout_ms=2000)
def feed_over_a_slow_connection(t: Trial) -> None:
    """The feed must work even if connecting takes longer than one attempt of an ordinary call may take."""
    t.nodes[0].does(hello=[answer(after=0.8)], changes=[page("p1", {"a": "tea"}, caught_up=True)])
    t.ask("changes", since="p0", follow=False)
    expect(events(t, 2) == [("change", "a", "tea", "p1")], "the change was not delivered")


@case(nodes=2)
def feed_passes_over_a_node_that_is_behind(t: Trial) -> None:
    """Each node is passed over once after each success. NOT_FOUND is final if the node is not behind, or says so a second time."""
    behind = from_behind(t.nodes)
    for ending, tries in (error("NOT_FOUND", "no table", epoch=9), 1), (behind, 3):
        before = len(t.calls("changes"))
        steps = in_turn(behind, page("p1", {"a": "1"}), behind, page("p2", {"a": "2"}), behind, page("p3", {"a": "3"}), ending)
        for node in t.nodes:
            node.does(changes=[steps])
        t.ask("changes", since="p0")
        expect([one[2] for one in events(t, 3)] == ["1", "2", "3"], "changes were lost")
        expect(t.ask("next", fails="rejected")["code"] == CONSTANTS["ERROR_NOT_FOUND"], "the table is not reported as missing")
        asked = [one.node.address for one in t.calls("changes")[before:]]
        expect(asked[0] != asked[1] and len(asked) == 6 + tries, f"the requests went to {asked}")


@case()
def feed_ends_with_a_permanent_error(t: Trial) -> None:
    """The error must not turn into an empty feed or a restart without the position. The events before the error are delivered."""
    for code in ("INVALID_REQUEST", "CONFLICT", "UNSUPPORTED", "NOT_FOUND", "NOT_AUTHORIZED"):
        t.nodes[0].does(changes=[page("p1", {"a": "tea"}), error(code, "the node's reason")])
        t.ask("changes", since="p0")
        expect(events(t, 1) == [("change", "a", "tea", "p1")], "the change before the error was not delivered")
        said = t.ask("next", fails="rejected")
        expect(said["code"] == CONSTANTS["ERROR_" + code] and "the node's reason" in said["detail"], f"{code} gave {said}")
    expect(positions(t) == [b"p0", b"p1"] * 5, f"the positions sent are {positions(t)}")
    t.nodes[0].does(changes=[page("p1", snapshot_begins=True)])
    arguments: list[dict[str, Any]] = [{"share": [0, 8]}, {"share": [9, 8]}, {"share": [1, 65537]}, {"since": ""}]
    for wrong in arguments:
        said = t.told({"do": "changes", **wrong})
        said = t.told({"do": "next"}) if "ok" in said else said
        expect(said.get("error") == "rejected" or "skipped" in said, f"{wrong} gave {said}")
