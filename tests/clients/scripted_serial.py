"""A serial table for scripted nodes. All nodes share one state, and recognise a retried write by its request ID.

    table = Serial(t.nodes)
    table.fates(put_if=[table.made_and_cut, table.serves])     the response to the first put_if at any node is lost

Nothing expires by itself; a case changes `values` instead.
"""
from __future__ import annotations

import threading
from typing import Any, NamedTuple

from contract import CONSTANTS
from scripted_node import Arrival, Node, Step, answer, error, in_turn, value
from scripted_waits import waits_for


class Held(NamedTuple):
    data: bytes
    written: int
    expires: int | None = None

    @property
    def context(self) -> bytes:
        return b"version %d" % self.written


class Serial:
    def __init__(self, nodes: list[Node]) -> None:
        self.nodes, self.lock = nodes, threading.RLock()
        self.values: dict[bytes, Held] = {}
        self.answers: dict[tuple[bytes, bytes], Step] = {}  # the response to each write, by key and request ID
        self.made: set[tuple[bytes, bytes]] = set()
        self.sums: dict[tuple[bytes, bytes], int] = {}  # the results of the increments that were applied
        self.time = 1_900_000_000_000_000
        usual: list[Step] = [self.serves]
        self.fates(get=usual, put=usual, put_if=usual, remove=usual, settle=usual, increment=usual,
                   wait_for_write=[waits_for(lambda: (self.time, len(self.values)))])

    def fates(self, **script: list[Step]) -> None:
        shared = {call: [in_turn(*steps)] for call, steps in script.items()}
        for node in self.nodes:
            node.does(**shared)

    def store(self, key: bytes, data: bytes, expires_us: int | None = None) -> Held:
        with self.lock:
            self.time += 1
            self.values[key] = Held(data, self.time, expires_us)
            return self.values[key]

    def apply(self, arrival: Arrival) -> Step:
        asked = arrival.request
        with self.lock:
            there = self.values.get(asked["key"])
            if arrival.call == "get":  # As the API allows, a missing key has an empty context.
                values = [value(there.data, written_us=there.written, expires_us=there.expires)] if there else []
                return answer(serial=True, values=values, context=there.context if there else b"")
            write = asked["key"], asked.get("request_id") or asked["options"]["request_id"]
            if arrival.call == "settle":
                return answer(stored=write in self.made, value=self.sums.get(write))
            if write not in self.answers:
                self.answers[write] = self.change(arrival.call, asked, there, write)
            return self.answers[write]

    def change(self, call: str, asked: dict[str, Any], there: Held | None, write: tuple[bytes, bytes]) -> Step:
        if call == "increment":
            return self.increment(asked, there, write)
        expected = asked.get("expected") if call == "put_if" else asked.get("context") or None
        if expected is not None and expected != (there.context if there else b""):
            return answer(stored=False) if call == "put_if" else error("CONFLICT")
        self.made.add(write)
        if call == "remove":
            return answer(found=self.values.pop(asked["key"], None) is not None)
        new = self.store(asked["key"], asked["value"])
        return answer(context=new.context, written_us=new.written) if call == "put_if" else answer(context=new.context)

    def increment(self, asked: dict[str, Any], there: Held | None, write: tuple[bytes, bytes]) -> Step:
        if there and not there.data.lstrip(b"-").isdigit():
            return answer(outcome=CONSTANTS["INCREMENT_NOT_A_NUMBER"], value=0)
        before = int(there.data) if there else 0
        after = before + asked["amount"]
        if not -2**63 <= after < 2**63:
            return answer(outcome=CONSTANTS["INCREMENT_OVERFLOW"], value=before)
        if not asked.get("min", after) <= after <= asked.get("max", after):
            return answer(outcome=CONSTANTS["INCREMENT_OUT_OF_BOUNDS"], value=before)
        self.made.add(write)
        self.sums[write] = after
        self.store(asked["key"], b"%d" % after)
        return answer(value=after)

    # The steps of a script. Each one handles a request in a particular way.

    def serves(self, arrival: Arrival) -> Any:
        return self.apply(arrival)(arrival)

    def made_and_cut(self, arrival: Arrival) -> bool:
        self.apply(arrival)
        return False

    def made_and_forgotten(self, arrival: Arrival) -> Any:
        self.apply(arrival)
        return forgotten(arrival)

    def overtaken(self, arrival: Arrival) -> Any:
        """Serves the request just after another client has appended an x to the value."""
        key = arrival.request["key"]
        with self.lock:
            self.store(key, (self.values[key].data if key in self.values else b"") + b"x")
        return self.serves(arrival)


forgotten = error("INVALID_REQUEST", "the key has forgotten requests as old as this one", landed=True)
