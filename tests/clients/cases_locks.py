"""Locks.

These cases cover acquiring, renewing, releasing and losing a lock, and waiting for a lock that another client holds.
"""
from __future__ import annotations

import threading
import time

from scripted_node import Arrival, error, hang
from scripted_serial import Serial
from scripted_waits import from_behind, waits_for
from trial import Trial, case, expect, until

TTL = 15  # The TTL in seconds of a lock that must not be lost. It leaves a busy machine ten seconds for each renewal.


@case()
def lock_is_created_renewed_and_removed(t: Trial) -> None:
    """The fencing token is the write time of the creation, and renewals do not change it."""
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
    # The node refuses to hold long polls, so the library must poll.
    table.fates(get=[table.serves, error("NO_SPACE"), released, table.serves], wait_for_write=[error("OVERLOADED")])
    expect(t.ask("lock", key="a", ttl_s=TTL, wait_ms=30_000) == table.values[b"a"].written, "another token")


@case(nodes=2)
def lock_waiter_passes_over_a_node_that_is_behind(t: Trial) -> None:
    table, behind = Serial(t.nodes), from_behind(t.nodes)
    table.store(b"a", b"of another")
    waits = waits_for(lambda: len(table.values))

    def released(arrival: Arrival) -> None:
        table.values.clear()
        waits(arrival)
    table.fates(wait_for_write=[behind, released, waits])
    expect(t.ask("lock", key="a", ttl_s=TTL, wait_ms=30_000) == table.values[b"a"].written, "another token")


@case()
def lock_whose_answer_is_lost(t: Trial) -> None:
    """The response to the write that acquires the lock is lost. The client must recognise its own lock instead of waiting for it."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.made_and_forgotten, table.serves])
    expect(t.ask("lock", key="a", ttl_s=3600, wait_ms=20_000) == table.values[b"a"].written, "another token")
    table.fates(put_if=[table.made_and_forgotten])
    t.ask("lock", key="b", ttl_s=3600, wait_ms=0, fails="unavailable")


@case()
def lock_outlives_renewals_that_fail(t: Trial) -> None:
    """The lock stays held although two renewals fail, one of which was in fact applied."""
    table = Serial(t.nodes)
    table.fates(put_if=[table.serves, error("NO_SPACE"), table.made_and_forgotten, table.serves])
    token = t.ask("lock", key="a", ttl_s=2 * TTL)
    until("it is not renewed", lambda: table.values[b"a"].written > token + 1)
    expect(t.ask("held") is True, "it is not held")
    t.ask("release")
    expect(not table.values, "it is not removed")


@case()
def lock_is_released_during_a_renewal(t: Trial) -> None:
    """The release must succeed while a renewal has been applied but the holder has not received its response."""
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
    """Another client takes over the lock. The former holder finds out at its next renewal or at the release, and leaves the new holder's
    lock alone."""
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
    """The lock counts as lost when its TTL runs out, although no node has said so."""
    table = Serial(t.nodes)
    t.ask("lock", key="a", ttl_s=2, wait_ms=30_000)
    table.fates(put_if=[hang])
    expect(t.ask("lost") is True and t.ask("held") is False, "it is still held")
    t.ask("release", fails="lock_lost")


@case()
def lock_that_cannot_be_removed(t: Trial) -> None:
    """A failed release is only logged, because the protected work is done. A program that still holds a lock must be able to exit."""
    table = Serial(t.nodes)
    t.ask("lock", key="a", ttl_s=3600)
    table.fates(remove=[error("NO_SPACE")])
    t.ask("release")
    expect(any("3600" in line or "1h0m0s" in line for line in t.ask("log")), "the log does not say when it ends")
    t.ask("lock", key="b", ttl_s=3600)


@case()
def lock_is_handed_over_without_polling(t: Trial) -> None:
    """The holder's lease has an hour left, so only the release can wake the waiter."""
    table = Serial(t.nodes)
    table.store(b"a", b"of another", expires_us=int((time.time() + 3600) * 1e6))
    t.ask("start", calls=[{"do": "lock", "key": "a", "ttl_s": 3600, "wait_ms": 600_000}])
    until("it does not wait at the node", lambda: any(one.request["wait_ms"] for one in t.calls("wait_for_write")))
    before = len(t.calls("get"))
    time.sleep(1.2)
    expect(len(t.calls("get")) - before <= 1, "it polls although the node would wake it")
    table.values.clear()
    expect(t.ask("finish") == [{"ok": table.values[b"a"].written}], "it did not get the lock")


@case()
def lock_waiter_wakes_when_the_lease_expires(t: Trial) -> None:
    """A node does not end a long poll when the lock expires, so the waiter must wait no longer than the lease lasts. If the node rejects
    long polls, the waiter must fall back to repeated reads."""
    table, end = Serial(t.nodes), time.time() + 1
    table.store(b"a", b"of another", expires_us=int(end * 1e6))

    def expiring(arrival: Arrival) -> None:
        if time.time() > end:
            table.values.pop(arrival.request["key"], None)
        table.serves(arrival)
    table.fates(get=[expiring], wait_for_write=[waits_for(lambda: 0)])
    t.ask("lock", key="a", ttl_s=3600, wait_ms=600_000)
    longest = max((one.request["wait_ms"] for one in t.calls("wait_for_write")), default=0)
    expect(longest <= 2500, f"it asked to wait {longest} ms for a lease that had a second left")
    late = [one for one in t.calls("wait_for_write") if one.request["wait_ms"] and one.at > end - time.time() + time.monotonic()]
    expect(len(late) <= 3, f"it began {len(late)} waits after the lease had expired")
    table.store(b"b", b"of another")
    end = time.time() + 0.5
    table.fates(wait_for_write=[error("OVERLOADED")])
    t.ask("lock", key="b", ttl_s=3600, wait_ms=600_000)


@case()
def lock_that_is_taken_again_and_again_is_left_free_at_times(t: Trial) -> None:
    """The waiter of another client needs a few round trips after a release. Here each release takes 50 ms."""
    table, released = Serial(t.nodes), []

    def slowly(arrival: Arrival) -> None:
        time.sleep(0.05)
        released.append(time.monotonic())
        table.serves(arrival)
    table.fates(remove=[slowly])
    for _ in range(16):
        t.ask("lock", key="a", ttl_s=3600)
        time.sleep(0.05)
        t.ask("release")
    free = [taken.at - at for at, taken in zip(released, t.calls("put_if")[1:])]
    expect(sum(seconds > 0.15 for seconds in free) >= 2, f"it was free for at most {max(free):.3f} s")
