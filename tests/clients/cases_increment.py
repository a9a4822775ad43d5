"""Atomic increments.

These cases check that an increment is one request, that each refusal has its own error type, and that a retry is applied only once.
"""
from __future__ import annotations

import random
from typing import Any

import contract
import scripted_node
from cases_serial import ids, repeated
from scripted_node import answer, cut, error
from scripted_serial import Serial, forgotten
from trial import Trial, case, expect

INT64_MAX = 2**63 - 1
UNSUPPORTED = contract.CONSTANTS["ERROR_UNSUPPORTED"]


@case(values="text")
def increment_is_one_call(t: Trial) -> None:
    """An increment is a single request, and returns all 64 bits of its result. Only the first increment may be preceded by a get, from
    which the library learns that the table is serial."""
    Serial(t.nodes)
    said = [t.ask("increment", key="a"), *(t.ask("increment", key="a", by=str(by)) for by in (-3, 0, INT64_MAX))]
    expect(said == ["1", "-2", "-2", str(INT64_MAX - 2)], f"it returns {said}")
    expect(len(t.calls("increment")) == 4 and len(t.calls("get")) <= 1, f"it made {len(t.calls('get'))} gets")
    expect([name.lower() for name, _, _ in t.ask("calls")] == ["increment"] * 4, f"the hook was told of {t.ask('calls')}")
    expect(t.ask("get", key="a")["value"] == said[-1], "a get does not read the counter")


@case()
def increment_asks_to_add_its_ttl(t: Trial) -> None:
    """Since API version 12, a counter without an expiry time gets the TTL of an increment only if the request says so."""
    Serial(t.nodes)
    t.ask("increment", key="a")
    t.ask("increment", key="a", ttl_s=60)
    sent = [bool(one.request.get("adds_ttl")) for one in t.calls("increment")]
    expect(sent == [False, True], f"without and with a TTL, adds_ttl is {sent}")


@case()
def increment_that_is_refused(t: Trial) -> None:
    """The error for an increment that is out of bounds names the bound, but does not reveal the stored value."""
    table = Serial(t.nodes)
    table.store(b"a", b"48151623")
    for bound, more in (("maximum of 100", {"min": "0", "max": "100"}), ("minimum of -7", {"by": "-50000000", "min": "-7", "max": "100"})):
        said = t.ask("increment", key="a", **more, fails="out_of_bounds")
        expect(said["value"] == "48151623" and bound in said["detail"] and "48151623" not in said["detail"], f"it says {said}")
    reasons = [t.ask("increment", key="a", by=str(INT64_MAX), fails="overflow")["reason"]]
    table.store(b"a", b"tea")
    reasons.append(t.ask("increment", key="a", fails="not_a_number")["reason"])
    expect(reasons == ["overflow", "not_a_number"], f"the reasons are {reasons}")
    t.nodes[0].does(increment=[answer(outcome=99)])
    t.ask("increment", key="a", fails="rejected")
    expect(len(t.calls("increment")) == 5, "a refused increment was retried")


@case(may_skip=True)
def increment_with_wrong_arguments(t: Trial) -> None:
    Serial(t.nodes)
    arguments: list[dict[str, Any]] = [{"min": "2", "max": "1"}, {"ttl_s": -1}, {"by": str(2**63)}, {"min": str(-2**63 - 1)}, {"max": str(2**63)}]
    for wrong in arguments:
        t.ask("increment", key="a", **wrong, fails="rejected")
        expect(not t.calls("increment"), f"{wrong} was sent")


@case()
def increment_needs_a_serial_table(t: Trial) -> None:
    said = t.ask("increment", key="a", fails="rejected")
    expect(said["code"] == UNSUPPORTED and "--resolver serial" in said["detail"], f"the error does not say what helps: {said}")
    expect(not t.calls("increment"), "it was sent")


@case(nodes=2)
def increment_whose_answer_is_lost(t: Trial) -> None:
    """The retry of an increment returns the result of the first attempt, whether that was a new value or a refusal."""
    table = Serial(t.nodes)
    table.fates(increment=[table.made_and_cut, table.serves] * 2)
    expect(t.ask("increment", key="a", by="5", max="5") == "5", "it returns another value")
    t.ask("increment", key="a", max="5", fails="out_of_bounds")
    sent = t.calls("increment")
    expect(repeated(sent) == [False, True] * 2, f"which attempts say that they are retries: {repeated(sent)}")
    expect(ids(sent)[::2] == ids(sent)[1::2] and table.values[b"a"].data == b"5", "a retry has another request ID")


@case(nodes=3)
def increments_of_a_serial_table_count_once(t: Trial) -> None:
    """Each increment is applied exactly once, although requests and responses are lost at random."""
    table, chance = Serial(t.nodes), random.Random(48)
    table.fates(increment=[*chance.choices([table.serves, table.made_and_cut, cut, error("UNAVAILABLE")], [4, 3, 1, 1], k=40), table.serves])
    told = t.ask("many", calls=[{"do": "increment", "key": "a"}] * 20)
    expect(sorted(int(one.get("ok", 0)) for one in told) == list(range(1, 21)), f"they return {told}")
    expect(table.values[b"a"].data == b"20", f"the value is {table.values[b'a'].data!r}")


@case(nodes=2)
def increment_is_settled_with_its_result(t: Trial) -> None:
    """After an increment fails with an unknown outcome, `settle` finds out whether it was applied and returns the new value. This must work
    even if that value is 0, or if the first `settle` fails."""
    table = Serial(t.nodes)
    table.store(b"a", b"1")
    for first, result in ((table.made_and_cut, "0"), (cut, False)):
        table.fates(increment=[first, error("NO_SPACE")], settle=[forgotten, table.serves])
        t.ask("increment", key="a", by="-1", fails="outcome_unknown")
        t.ask("settle", fails="outcome_unknown")
        said = t.ask("settle")
        expect(said == result, f"settle returns {said!r} and not {result!r}")


@case(nodes=3, datacentre="near")
def increment_goes_to_the_leader(t: Trial) -> None:
    addresses = [node.address for node in t.nodes]
    for node in t.nodes:
        node.ring = {**scripted_node.ring(addresses, centres=["far", "far", "near"]), "tables": [{"name": "t", "serial": True}]}
    Serial(t.nodes)
    t.ask("increment", key="a")
    expect(len(t.nodes[0].calls("increment")) == 1, f"it went to {[one.node.address for one in t.calls('increment')]}")
