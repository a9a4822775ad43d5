"""Serial tables.

These cases check that one of several concurrent writers wins, that no update is lost or applied twice, and that `settle` resolves an
unknown outcome.
"""
from __future__ import annotations

import random
import time
from typing import Any

import contract
import scripted_node
from scripted_node import Arrival, answer, cut, error, hang, in_turn, value
from scripted_serial import Serial, forgotten
from trial import Trial, attempts, case, expect


def ids(arrivals: list[Arrival]) -> list[bytes]:
    return [one.request["options"]["request_id"] for one in arrivals]


def repeated(arrivals: list[Arrival]) -> list[bool]:
    return [bool(one.request["options"].get("repeated")) for one in arrivals]


@case()
def request_ids_begin_with_the_time(t: Trial) -> None:
    """Request IDs begin with the time in every table, not only in serial tables."""
    began = int(time.time() * 1000)
    t.ask("get", key="a")
    t.ask("save_if_unchanged", key="a", value="tea")
    t.ask("put", key="a", value="tea")
    t.ask("put_many", items=[["a", "tea"]])
    t.ask("remove", key="a")
    made = ids([one for call in ("put_if", "put", "multi_put", "remove") for one in t.calls(call)])
    expect(all(began <= int.from_bytes(one[:6], "big") <= time.time() * 1000 for one in made), f"the ids are {[one.hex() for one in made]}")
    expect(all(one[6:8] == b"ms" for one in made), "the letters ms do not follow the time")
    expect(len({one[8:] for one in made}) == 4, "the last eight bytes are not drawn")


@case(nodes=2, values="text")
def create_has_one_winner(t: Trial) -> None:
    table = Serial(t.nodes)
    told = t.ask("many", calls=[{"do": "create", "key": "12A", "value": str(at)} for at in range(20)])
    winners = [str(at).encode() for at, one in enumerate(told) if "ok" in one]
    expect(winners == [table.values[b"12A"].data], f"{winners} have won")
    expect([(one["error"], one["code"]) for one in told if "ok" not in one] == [("key_taken", 9)] * 19, f"the others heard {told}")
    for one in t.calls("put_if"):
        expect(one.request["only_serial"] and not one.request["expected"], f"it sent {one.request}")
        expect(not {"consistency", "sync"} & set(one.request["options"]), "it sent a level that nobody has asked for")
    t.ask("save", key="12A", value="sold")
    expect(table.values[b"12A"].data == b"sold", "the entry of a create cannot be saved")


@case()
def create_needs_a_serial_table(t: Trial) -> None:
    """In any other table, two concurrent clients could both succeed."""
    for said in (t.ask("create", key="a", value="tea", fails="rejected"), t.told({"do": "lock", "key": "a", "ttl_s": 30})):
        if "skipped" not in said:  # The Java library has no locks.
            expect(said.get("error") == "rejected" and "--resolver serial" in said["detail"], f"the error does not say what helps: {said}")
    expect(not t.calls("put_if") and not t.calls("put"), "something was written")


@case(nodes=2)
def retry_gets_the_result_of_the_first_attempt(t: Trial) -> None:
    """A retry returns the result of the first attempt, whether or not that attempt stored the value."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.made_and_cut, table.serves] * 2)
    t.ask("create", key="a", value="tea")
    t.ask("create", key="a", value="milk", fails="key_taken")
    sent = t.calls("put_if")
    expect(repeated(sent) == [False, True] * 2, f"which tries say that they are repeats: {repeated(sent)}")
    expect(ids(sent)[::2] == ids(sent)[1::2], "a repeat has another id")


@case()
def unapplied_attempt_is_retried_with_a_new_id(t: Trial) -> None:
    """A retry must keep the request ID if an earlier attempt may have been applied. Otherwise it gets a new ID, because a serial table
    rejects IDs that are too old, which happens quickly for a key that is written often."""
    table = Serial(t.nodes)
    table.fates(put_if=[error("OVERLOADED", after_ms=20), cut, error("UNAVAILABLE"), table.serves])
    t.ask("create", key="a", value="tea")
    sent = t.calls("put_if")
    expect(repeated(sent) == [False, False, True, True], f"which tries say that they are repeats: {repeated(sent)}")
    expect(ids(sent)[0] != ids(sent)[1] and len(set(ids(sent)[1:])) == 1, f"the ids are {[one.hex() for one in ids(sent)]}")


@case(values="text")
def update_reads_again_after_a_conflict(t: Trial) -> None:
    """An update reads again after a conflict, even if the key did not exist at its first read."""
    table = Serial(t.nodes)
    table.fates(put=[table.overtaken, table.serves], put_if=[table.overtaken, table.overtaken, table.serves])
    t.ask("update", key="a", add="!")
    expect(table.values[b"a"].data == b"xx!", f"the value is {table.values[b'a'].data!r}")


@case(values="text")
def update_that_always_conflicts_times_out(t: Trial) -> None:
    """The update backs off, and finally reports the conflicts. On a busy machine it may instead time out during an attempt."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.overtaken])
    for _ in range(8):
        before = len(t.calls("put_if"))
        said = t.told({"do": "update", "key": "a", "add": "!", "timeout_ms": 1500})
        expect(len(t.calls("put_if")) - before < 80, f"{len(t.calls('put_if')) - before} tries in 1.5 s")
        expect(said.get("error") in ("unavailable", "outcome_unknown"), f"it said {said}")
        if (said["error"], said["code"]) == ("unavailable", contract.CONSTANTS["ERROR_CONFLICT"]):
            return
    expect(False, f"it never says that others were faster: {said}")


@case(values="text")
def updates_of_one_store_take_turns(t: Trial) -> None:
    """A client runs its own concurrent updates of a key one at a time, so they do not conflict unless the machine stalls."""
    table = Serial(t.nodes)
    t.ask("get", key="a")

    def slowly(arrival: Arrival) -> Any:
        time.sleep(0.005)
        return table.serves(arrival)
    table.fates(put_if=[slowly])
    for at, _ in enumerate(attempts(1, stall_s=0.1)):
        key, before = f"key-{at}", len(t.calls("put_if"))
        told = t.ask("many", calls=[{"do": "update", "key": key, "add": "!"}] * 32)
        expect(all("ok" in one for one in told) and table.values[key.encode()].data == b"!" * 32,
               f"some failed: {[one for one in told if 'ok' not in one]}")
        if (tries := len(t.calls("put_if")) - before) < 48:
            return
    expect(False, f"32 updates took {tries} tries")


@case(values="text")
def stalled_update_holds_up_no_other(t: Trial) -> None:
    """The node tells the first update to retry in five seconds. The second update of the key must not wait for it."""
    table = Serial(t.nodes)
    t.ask("get", key="a")
    table.fates(put_if=[error("OVERLOADED", after_ms=5000), table.serves])
    t.ask("many", calls=[{"do": "update", "key": "a", "add": mark, "timeout_ms": 60_000} for mark in "AB"])
    first, second = (one.request["value"] for one in t.calls("put_if")[:2])
    expect(table.values[b"a"].data == second + first, f"the second waited for the first: the value is {table.values[b'a'].data!r}")


@case(nodes=3, values="text")
def updates_count_once(t: Trial) -> None:
    """Each update is applied exactly once, although requests and responses are lost at random."""
    table, chance = Serial(t.nodes), random.Random(41)
    table.fates(put_if=[*chance.choices([table.serves, table.made_and_cut, cut, error("UNAVAILABLE")], [5, 2, 1, 1], k=60), table.serves])
    marks = [chr(ord("A") + at) for at in range(20)]
    told = t.ask("many", calls=[{"do": "update", "key": "a", "add": mark} for mark in marks])
    expect(all("ok" in one for one in told), f"some failed: {[one for one in told if 'ok' not in one]}")
    expect(sorted(table.values[b"a"].data.decode()) == marks, f"the value is {table.values[b'a'].data!r}")


@case(values="text")
def entry_that_is_out_of_date(t: Trial) -> None:
    """Saving an entry after its key has changed writes nothing, whether the entry was read with a value or as a missing key."""
    table = Serial(t.nodes)
    for key in (b"was nothing", b"was tea"):
        table.store(b"was tea", b"tea")
        t.ask("get", key=key.decode())
        table.store(key, b"milk")
        expect(t.ask("save", key=key.decode(), value="mine", fails="rejected")["code"] == 9, "another code than CONFLICT")
        expect(t.ask("save_if_unchanged", key=key.decode()) is False, "it says that it has saved")
        expect(t.ask("remove", key=key.decode(), entry=True) is False, "it says that it has removed")
        expect(table.values[key].data == b"milk", "what another client wrote is gone")


@case(nodes=2)
def conflict_after_a_lost_remove(t: Trial) -> None:
    """The response to a remove is lost, and its retry gets CONFLICT. The first attempt may still have been applied, so the library must
    ask."""
    table = Serial(t.nodes)
    for first, made in ((table.made_and_cut, True), (cut, False)):
        t.ask("create", key=str(made), value="tea")
        table.fates(remove=[first, error("CONFLICT")])
        expect(t.ask("remove", key=str(made), entry=True) is made, f"the first try has removed it: {made}")


@case()
def rejected_request_id_does_not_shorten_the_ttl(t: Trial) -> None:
    """The value has an hour left, so the library's retry under a new request ID must keep that TTL."""
    t.nodes[0].does(get=[answer(serial=True, values=[value("tea", expires_us=int(time.time() + 3600) * 10**6)])],
                    put_if=[error("INVALID_REQUEST", reason="request_id_too_old"), answer()])
    t.ask("update", key="a", add="!")
    expect(t.calls("put_if")[-1].request["ttl_s"] > 3000, f"it sent {t.calls('put_if')[-1].request}")


@case(nodes=2)
def put_in_a_serial_table_has_no_condition(t: Trial) -> None:
    """A put in a serial table sends no causal context, which would make it conditional. It therefore needs no read, and is still safe to
    retry."""
    table = Serial(t.nodes)
    table.store(b"a", b"tea")
    table.fates(put=[table.overtaken, table.made_and_cut, table.serves], remove=[table.made_and_cut, table.serves], multi_put=[cut, answer()])
    t.ask("put", key="a", value="milk")
    t.ask("put", key="a", value="water")
    expect(table.values[b"a"].data == b"water", "another value is there")
    expect([t.ask("remove", key="a"), t.ask("remove", key="a")] == [True, False], "remove does not say what was there")
    t.ask("put_many", items=[["a", "1"], ["b", "2"]])
    expect(repeated(t.calls("multi_put")) == [False, True], "the batch is not repeated, or does not say so")
    expect(not any("context" in item for item in t.calls("multi_put")[0].request["items"]), "the batch has conditions")
    expect(len(t.calls("get")) == 1 and not t.calls("multi_get"), "it reads though it knows the table")


@case(nodes=2)
def batch_items_keep_an_unknown_outcome(t: Trial) -> None:
    """If an item of a batch may have been applied, its retry is flagged as repeated. If the retry then fails without writing, the error
    must still report an unknown outcome."""
    def item(code: str, landed: bool) -> Any:
        return answer(items=[{"status": 2, "key": "a", "error_code": contract.CONSTANTS["ERROR_" + code], "detail": "scripted", "retry_safe": not landed,
                              "may_have_landed": landed}])
    table = Serial(t.nodes)
    table.fates(multi_put=[item("TIMED_OUT", True), answer(), cut, item("NO_SPACE", False)])
    t.ask("put_many", items=[["a", "1"]])
    expect(repeated(t.calls("multi_put")) == [False, True], "the item is not repeated, or does not say so")
    t.ask("put_many", items=[["a", "2"]], fails="outcome_unknown")


@case(nodes=2, values="text")
def unknown_outcome_is_settled(t: Trial) -> None:
    table = Serial(t.nodes)
    for first, made in ((table.made_and_cut, True), (cut, False)):
        table.fates(put_if=[first, error("NO_SPACE")], settle=[forgotten, error("NO_SPACE"), table.serves])
        t.ask("update", key=str(made), add="!", fails="outcome_unknown")
        t.ask("settle", fails="outcome_unknown")
        t.ask("settle", fails="outcome_unknown")
        expect(t.ask("settle") is made, f"the write was made: {made}")
    table.fates(put_if=[table.made_and_cut, forgotten])
    t.ask("update", key="a", add="!", fails="outcome_unknown")
    expect(table.values[b"a"].data == b"!", "an update whose outcome is unknown was made again")
    t.nodes[0].does(get=[answer()], put=[forgotten])
    t.nodes[1].does(get=[answer()], put=[forgotten])
    t.ask("put", table="plain", key="a", value="tea", fails="outcome_unknown")
    expect("serial" in t.ask("settle", fails="rejected")["detail"], "the error does not say where it works")


@case()
def cancelled_write_can_be_settled(t: Trial) -> None:
    table = Serial(t.nodes)
    t.ask("get", key="a")
    table.fates(put_if=[hang])
    for wait in (300, 3000, 10_000):  # On a busy machine, the call may be cancelled before it is sent.
        t.ask("create", key="a", value="tea", cancel_ms=wait, fails="cancelled")
        if t.calls("put_if"):
            break
    expect(t.ask("settle") is False, "it says that the write was made")
    expect(t.calls("settle")[0].request["request_id"] == ids(t.calls("put_if"))[-1], "it asks for another write")


@case(nodes=3, datacentre="near")
def leader_is_asked_first(t: Trial) -> None:
    """Requests to a serial table go to the key's leader (its first replica), even if that is in another data centre. If the leader fails,
    they go to the next replica."""
    addresses = [node.address for node in t.nodes]
    for node in t.nodes:
        node.ring = {**scripted_node.ring(addresses, centres=["far", "far", "near"]), "tables": [{"name": "seats", "serial": True}]}
    t.ask("get", key="a")
    t.nodes[0].does(get=[in_turn(answer(serial=True), error("CLOSED"))])
    t.ask("get", table="seats", key="a")
    t.ask("get", table="seats", key="a")
    asked = [addresses.index(one.node.address) for one in t.calls("get")]
    expect(asked == [2, 0, 0, 1], f"asked {asked}")
