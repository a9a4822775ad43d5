"""Hooks and cancellation.

These cases cover hooks that raise exceptions, and calls that the application cancels.
"""
from __future__ import annotations

from scripted_node import Arrival, error, hang
from scripted_serial import Serial
from trial import Trial, case, expect, until


@case(hooks="fail", values="text")
def failing_hooks_change_no_result(t: Trial) -> None:
    """Calls must succeed although the application's hooks raise exceptions. `on_call` and `trace` always raise, and `around` raises after
    every call and before a lock's release."""
    table = Serial(t.nodes)
    t.ask("put", key="a", value="tea")
    expect(t.ask("get", key="a")["value"] == "tea", "the value is not there")
    t.ask("create", key="a", value="milk", fails="key_taken")
    if "skipped" not in (locked := t.told({"do": "lock", "key": "b", "ttl_s": 3600})):  # The Java library has no locks.
        expect("ok" in locked, f"lock gave {locked}")
        t.ask("release")
    expect(list(table.values) == [b"a"], f"the table holds {table.values}")
    expect(len([line for line in t.ask("log") if "continued without it" in line]) == 3, f"not one line for each hook: {t.ask('log')}")


@case(may_skip=True, values="text")
def call_cancelled_before_it_starts(t: Trial) -> None:
    """A cancelled write is not sent, but a cancelled release still releases the lock."""
    table = Serial(t.nodes)
    has_locks = "skipped" not in (locked := t.told({"do": "lock", "key": "a", "ttl_s": 3600}))
    expect(not has_locks or "ok" in locked, f"lock gave {locked}")
    for name in ("put", "create"):
        t.ask(name, key="b", value="tea", given_up=True, fails="cancelled")
    table.fates(remove=[error("UNAVAILABLE"), table.serves])
    t.told({"do": "release", "given_up": True})
    until("the lock is not released", lambda: b"a" not in table.values, t.options["timeout_ms"] / 1000)
    expect(not table.values and not t.calls("put") and len(t.calls("put_if")) == int(has_locks), "a write was sent")


@case()
def lock_acquired_after_cancellation_is_released(t: Trial) -> None:
    """The library must release a lock that was acquired after its caller had given up."""
    table = Serial(t.nodes)

    def applied_and_silent(arrival: Arrival) -> bool:
        table.apply(arrival)
        return hang(arrival)
    t.ask("get", key="a")
    table.fates(put_if=[applied_and_silent])
    cancel_ms = 100
    while not t.calls("put_if"):  # On a busy machine, the call may be cancelled before it is sent.
        t.ask("lock", key="a", ttl_s=3600, cancel_ms=cancel_ms, fails="cancelled")
        cancel_ms *= 2
    until("the lock is left behind", lambda: t.calls("remove") and not table.values, t.options["timeout_ms"] / 1000)
