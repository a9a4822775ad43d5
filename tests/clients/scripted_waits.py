"""Long polls for scripted nodes: a table whose keys can be watched, and the pages of a change feed.

    table = Watched(t.nodes)
    table.store("a", "tea")     ends the waits of all nodes

    node.does(changes=[page("p1", {"a": "tea", "b": None}), idle])     one page in which b is gone, and then no more changes
"""
from __future__ import annotations

import select
import threading
import time
from collections.abc import Callable
from typing import Any

from scripted_node import Arrival, Node, Step, answer, error, in_turn, value


def hold(arrival: Arrival, is_over: Callable[[], object] = lambda: False) -> bool:
    """Waits for at most the request's `wait_ms`, and returns whether `is_over` ended the wait. A closed connection ends it too."""
    end, watched = arrival.at + arrival.request["wait_ms"] / 1000, [arrival.plug]
    while not is_over():
        if time.monotonic() >= end:
            return False
        if select.select(watched, [], [], 0.02)[0]:
            if not arrival.is_open():
                raise ConnectionResetError
            watched = []  # The data is a pipelined request. Leave it queued, as a real node would, and stop watching the socket.
    return True


def waits_for(state: Callable[[], object]) -> Step:
    """Returns a step that serves wait_for_write. The response has a mark, made of the node's address and `state()`, and a request is held
    for as long as its mark is still current. Every write must therefore change `state()`."""
    def step(arrival: Arrival) -> None:
        def mark() -> bytes:
            return f"{arrival.node.address} {state()}".encode()
        changed = hold(arrival, lambda: arrival.request.get("mark") != mark())
        answer(mark=mark(), changed=changed)(arrival)
    return step


def from_behind(nodes: list[Node]) -> Step:
    """Returns the refusal of a node that has not heard of the table yet. Call this before the first request, because it raises the epoch."""
    for node in nodes:
        node.epoch = 9
    return error("NOT_FOUND", "no table", epoch=8)


class Watched:
    """Serves gets, scans and waits from one dict. A scan has one key in each page."""

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes, self.lock, self.writes = nodes, threading.Lock(), 0
        self.values: dict[bytes, list[dict[str, Any]]] = {}
        self.waits = waits_for(lambda: self.writes)
        self.fates(get=[self.reads], scan=[self.reads], wait_for_write=[self.waits])

    def fates(self, **script: list[Step]) -> None:
        shared = {call: [in_turn(*steps)] for call, steps in script.items()}
        for node in self.nodes:
            node.does(**shared)

    def store(self, key: str, *siblings: str, **more: Any) -> None:
        """Stores the siblings under the key, or removes the key if there are none, and ends the long polls."""
        with self.lock:
            self.values[key.encode()] = [value(one, **more) for one in siblings]
            self.writes += 1

    def wake(self) -> None:
        """Ends the waits without a write, as a change of the cluster metadata does."""
        with self.lock:
            self.writes += 1

    def reads(self, arrival: Arrival) -> None:
        asked = arrival.request
        with self.lock:
            there = {key: values for key, values in self.values.items() if values}
        if arrival.call == "get":
            answer(values=there.get(asked["key"], []))(arrival)
            return
        keys = sorted(key for key in there if key.startswith(asked["prefix"]) and key > asked.get("page", b""))
        answer(entries=[{"key": key, "values": there[key], "context": "read"} for key in keys[:1]], page=keys[0] if keys[1:] else None)(arrival)


def page(position: str, changes: dict[str, str | list[str] | None] | None = None, **fields: Any) -> Step:
    """Returns a step that responds with one page of a change feed. A list of values stands for siblings, and None for a removed key."""
    entries = [{"key": key, "values": [value(one) for one in ([held] if isinstance(held, str) else held or [])], "context": "of " + key}
               for key, held in (changes or {}).items()]
    return answer(position=position, changes=entries, caught_up=fields.pop("caught_up", False), **fields)


def idle(arrival: Arrival) -> None:
    """Holds the request for its whole `wait_ms`, and then reports no changes."""
    hold(arrival)
    answer()(arrival)
