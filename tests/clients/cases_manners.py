"""Threads, processes and shutdown.

These cases cover use from several threads and processes, closing the store, and exiting without closing it.
"""
import json
import time
from typing import Any

from scripted_node import Arrival, answer, cut, echo, error, hang, silent
from trial import Program, Trial, case, expect


@case(timeout_ms=24000)
def slow_answers_on_a_shared_connection(t: Trial) -> None:
    """The node responds every 0.2 s, so pipelined calls wait longer than an attempt may take. They must not be retried."""
    t.ask("get", key="a")
    began = time.monotonic()

    def slowly(arrival: Arrival) -> object:
        return answer(after=0.2 if time.monotonic() - began < 7.5 else 0)(arrival)
    t.nodes[0].does(get=[slowly])
    answers = t.ask("many", calls=[{"do": "get", "key": "a"}] * 120)
    expect(all("ok" in one for one in answers), f"not all were answered: {[one for one in answers if 'ok' not in one][:2]}")
    expect(len(t.calls("get")) == 121, f"120 calls were sent {len(t.calls('get')) - 1} times")


@case(may_skip=True)
def fork(t: Trial) -> None:
    t.ask("get", key="a")
    before = t.nodes[0].accepted
    child, parent = t.ask("fork", key="a")
    expect(child.get("ok", {}).get("value") == "tea" == parent.get("ok", {}).get("value"), f"child {child}, parent {parent}")
    expect(t.nodes[0].accepted == before + 1, "the child has no connection of its own, or the parent lost its own")
    t.ask("get", key="a")
    expect(t.nodes[0].accepted == before + 1, "the parent's connection is gone")


@case()
def program_exits_without_closing_the_store(t: Trial) -> None:
    """The program must exit at the end of its input, without closing the store."""
    t.ask("many", calls=[{"do": "get", "key": "a"}] * 5)


@case(timeout_ms=60000)
def closed(t: Trial) -> None:
    for after_ms in (500, 5000):
        t.ask("connect", **t.options)
        t.nodes[0].does(get=[answer()])
        t.ask("get", key="a")
        t.nodes[0].does(get=[silent], put=[silent])
        began = time.monotonic()
        read, written, _ = t.ask("many", calls=[
            {"do": "get", "key": "a"}, {"do": "operate", "key": "n", "type": "counter", "steps": [["increment", 1]]},
            {"do": "close", "after_ms": after_ms}])
        expect(time.monotonic() - began < after_ms / 1000 + 10, "close() did not end the calls that were open")
        if t.calls("put"):
            break  # If the store was closed before the write was sent, the loop tries again with more time.
    expect(read.get("error") == "unavailable" and written.get("error") == "outcome_unknown", f"they ended as {read} and {written}")
    t.ask("get", key="a", fails="rejected")


@case(timeout_ms=60000)
def closing_the_store_ends_waiting_calls(t: Trial) -> None:
    """Closing the store ends calls that wait for a connection, for the ring, for a retry or for a response."""
    waits: list[dict[str, Any]] = [{"hello": [hang]}, {"ring": [hang]}, {"get": [error("OVERLOADED", after_ms=30000)]}, {"get": [hang]}]
    for wait in waits:
        for after_ms in (500, 5000):
            if "skipped" in t.told({"do": "connect", **t.options, "connections": 1}):
                t.ask("connect", **t.options)  # This library pipelines calls, so it has no `connections` option.
            t.nodes[0].does(**{"hello": [answer()], "ring": [answer()], "get": [answer()], **wait})
            began = time.monotonic()
            *read, _ = t.ask("many", calls=[{"do": "get", "key": "a"}] * 3 + [{"do": "close", "after_ms": after_ms}])
            took = time.monotonic() - began
            expect(took < after_ms / 1000 + 10, f"close() did not end the calls that waited for an answer to {list(wait)}")
            if all(one.get("error") != "rejected" for one in read):
                break  # If the store was closed before all calls had begun, the loop tries again with more time.
        expect(all("ok" in one or one["error"] == "unavailable" for one in read), f"they ended as {read}")


@case(may_skip=True)
def two_event_loops(t: Trial) -> None:
    """A program may run one event loop in each thread."""
    t.nodes[0].does(get=[echo])
    expect(t.ask("loops", keys=["a", "b"]) == [["a"] * 200, ["b"] * 200], "not every call got its answer")
    expect(t.nodes[0].accepted <= 6, f"{t.nodes[0].accepted} connections for two loops")


@case(nodes=3)
def processes_have_different_random_seeds(t: Trial) -> None:
    """Each process needs its own random seed, or all clients would retry at the same moments after a failure. The case compares the nodes
    that two processes pick at random for their scans."""
    def asked(program: Program) -> list[str]:
        program.ask("get", key="a")
        for _ in range(30):
            program.ask("scan")
        return [one.node.address for one in t.calls("scan")[-30:]]
    other = Program(t.command)
    try:
        other.ask("connect", **t.options)
        expect(asked(t) != asked(other), "two programs chose the same one of three nodes, 30 times running")
    finally:
        other.stop()


@case(nodes=2)
def events_and_logs_contain_no_keys_or_values(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(put=[cut])
    t.nodes[1].does(put=[error("INVALID_REQUEST")])
    told = t.ask("put", key="secret-key", value="secret-value", fails="outcome_unknown")
    events = [one for one in t.ask("events") if one["call"] == "put"]
    expect([one["try"] for one in events] == [1, 2] and [one["node"] for one in events] == [one.node.address for one in t.calls("put")],
           f"not an event for each of the two tries: {events}")
    for name, said in (("events", t.ask("events")), ("log", t.ask("log")), ("errors", told)):
        expect("secret" not in json.dumps(said), f"a key or a value is in the {name}")
    expect(any(t.nodes[0].address in line for line in t.ask("log")), "the log does not say which node failed")
