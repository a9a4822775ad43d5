#!/usr/bin/env python3
"""Interrupts a call of the blocking Python client at every point where a signal handler can raise an exception.

The program keeps each exception, and with it everything that its traceback refers to. The store has a single connection, so the next call
fails if that connection was leaked. The shared case cancelled-calls-leak-no-connection uses real signals, which hit few of these points.
"""
from __future__ import annotations

import contextlib
import faulthandler
import itertools
import pathlib
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from scripted_node import Node, Step, answer, cut, error

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "clients/python"))
import ashlar  # noqa: E402


class Interrupt(BaseException):
    pass


def interrupted(work: Callable[[], object], point: int) -> Interrupt | None:
    """Raises Interrupt at the given point of `work`, and returns it, or None if `work` has fewer points. Python runs signal handlers when a
    function begins and when a built-in function returns."""
    points, raised = itertools.count(), Interrupt()

    def observe(frame: FrameType, event: str, argument: Any) -> None:
        if event in ("call", "c_return") and next(points) == point:
            raise raised
    try:
        sys.setprofile(observe)
        work()
    except Interrupt:
        pass
    finally:
        sys.setprofile(None)
    return raised if raised.__traceback__ else None


def check(is_connected: bool, attempts: list[Step]) -> int:
    """Interrupts a call at each possible point in turn, and returns the number of points. After each interruption, the store must still be
    able to connect, pause and close."""
    for point in itertools.count():
        with contextlib.closing(Node()) as node, ashlar.connect(node.address, connections=1, timeout=30) as store:
            table = store.table("t")
            if is_connected:
                table.get("a")
            node.does(get=attempts)
            kept = interrupted(lambda: table.get("a"), point)
            if not kept:
                break
            node.does(get=[error("UNAVAILABLE"), answer()])
            try:
                table.get("a")
            except ashlar.AshlarError as failure:
                raise failure from kept
    return point


def main() -> None:
    sys.unraisablehook = lambda _: None  # An exception in a finaliser cannot propagate, so silence the report of it.
    faulthandler.dump_traceback_later(1700, exit=True)  # Show where the test hangs before its time limit kills it.
    first, retried = check(False, [answer()]), check(True, [cut, answer()])
    print(f"interrupted a first call at {first} points, and a call that is retried at {retried}")
    assert min(first, retried) > 100


if __name__ == "__main__":
    main()
