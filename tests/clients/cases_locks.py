"""Locks: taken, renewed, released, and lost."""
from __future__ import annotations

import threading
import time
from collections.abc import Callable

from scripted_node import Arrival, error, hang
from scripted_serial import Serial
from trial import PATIENCE, Trial, case, expect

TTL = 15  # seconds, of a lock that must stay: a busy machine has two thirds of that for a renewal


def until(what: str, holds: Callable[[], object], seconds: float = PATIENCE) -> None:
    end = time.monotonic() + seconds
    while not holds() and time.monotonic() < end:
        time.sleep(0.05)
    expect(holds(), what)


@case()
def lock_is_created_renewed_and_removed(t: Trial) -> None:
    """Its token is that of the create, whatever the renewals write."""
    table = Serial(t.nodes)
    token = t.ask("lock", key="a", ttl_s=TTL)
    first = table.values[b"a"]
    expect(token == first.written, f"the token is {token}, not {first.written}")
    until("it is not renewed", lambda: table.values[b"a"] != first)
    create, renewal = (one.request for one in t.calls("put_if"))
    expect((create["expected"], create["ttl_s"], create["only_serial"]) == (b"", TTL, True), f"it was taken by {create}")
    expect((renewal["expected"], renewal["ttl_s"]) == (first.context, TTL), f"it was renewed by {renewal}")
    expect(t.ask("held") is True, "it is not held")
    t.ask("release")
    t.ask("release")
    expect(not table.values and all(one.request.get("context") for one in t.calls("remove")), "it is not removed with its context")
    expect(t.ask("held") is False, "it is still held")
    expect(t.ask("lock", key="a", ttl_s=TTL, wait_ms=0) > token, "the next holder has no higher token")
    t.ask("lock", key="b", ttl_s=0, fails="rejected")


@case()
def lock_is_waited_for(t: Trial) -> None:
    table = Serial(t.nodes)
    table.store(b"a", b"of another")
    t.ask("lock", key="a", ttl_s=TTL, wait_ms=0, fails="key_taken")
    t.ask("lock", key="a", ttl_s=TTL, wait_ms=1000, fails="key_taken")
    expect(len(t.calls("get")) + len(t.calls("put_if")) < 40, "it does not pause")
    expect(table.values[b"a"].data == b"of another", "it has replaced the holder")

    def released(arrival: Arrival) -> None:
        table.values.clear()
        table.serves(arrival)
    table.fates(get=[table.serves, error("NO_SPACE"), released, table.serves])
    expect(t.ask("lock", key="a", ttl_s=TTL, wait_ms=30_000) == table.values[b"a"].written, "another token")


@case()
def lock_whose_answer_is_lost(t: Trial) -> None:
    """Its holder does not wait for itself."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.made_and_forgotten, table.serves])
    expect(t.ask("lock", key="a", ttl_s=3600, wait_ms=20_000) == table.values[b"a"].written, "another token")
    table.fates(put_if=[table.made_and_forgotten])
    t.ask("lock", key="b", ttl_s=3600, wait_ms=0, fails="unavailable")


@case()
def lock_outlives_renewals_that_fail(t: Trial) -> None:
    """One of them was made all the same."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.serves, error("NO_SPACE"), table.made_and_forgotten, table.serves])
    token = t.ask("lock", key="a", ttl_s=2 * TTL)
    until("it is not renewed", lambda: table.values[b"a"].written > token + 1)
    expect(t.ask("held") is True, "it is not held")
    t.ask("release")
    expect(not table.values, "it is not removed")


@case()
def lock_is_released_during_a_renewal(t: Trial) -> None:
    """The renewal is made, and the holder has not heard of it."""
    table, made = Serial(t.nodes), threading.Event()

    def unanswered(arrival: Arrival) -> None:
        table.apply(arrival)
        made.set()
    table.fates(put_if=[table.serves, unanswered])
    t.ask("lock", key="a", ttl_s=2 * TTL)
    until("it is not renewed", made.is_set)
    t.ask("release")
    expect(not table.values, "it is not removed")


@case()
def lock_that_another_has_taken(t: Trial) -> None:
    """The holder hears of it at the next renewal, or at the release. The other one keeps it."""
    table = Serial(t.nodes)
    t.ask("lock", key="a", ttl_s=TTL, name="renews")
    t.ask("lock", key="b", ttl_s=3600, name="releases")
    others = {key: table.store(key, b"of another") for key in (b"a", b"b")}
    t.ask("release", name="releases", fails="lock_lost")
    expect(t.ask("lost", name="renews") is True and t.ask("held", name="renews") is False, "it is still held")
    t.ask("release", name="renews", fails="lock_lost")
    expect(table.values == others, f"the other one's locks are {table.values}")


@case()
def lock_that_cannot_be_renewed(t: Trial) -> None:
    """It is lost at the end of its time, though no node says so."""
    table = Serial(t.nodes)
    t.ask("lock", key="a", ttl_s=2, wait_ms=30_000)
    table.fates(put_if=[hang])
    expect(t.ask("lost") is True and t.ask("held") is False, "it is still held")
    t.ask("release", fails="lock_lost")


@case()
def lock_that_cannot_be_removed(t: Trial) -> None:
    """The work under it is done: that is no error. And a program that still holds one ends."""
    table = Serial(t.nodes)
    t.ask("lock", key="a", ttl_s=3600)
    table.fates(remove=[error("NO_SPACE")])
    t.ask("release")
    expect(any("3600" in line or "1h0m0s" in line for line in t.ask("log")), "the log does not say when it ends")
    t.ask("lock", key="b", ttl_s=3600)
