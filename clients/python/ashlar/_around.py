"""What the program does around each of its calls: `around` of connect()."""
from __future__ import annotations

from typing import Any, Awaitable, Callable, ContextManager, Optional, Protocol, TypeVar

from ._rules import Call, Steps

T = TypeVar("T")
Around = Callable[[Call], ContextManager[Any]]
NAMES = {"read": "get", "operate": "change", "add": "change", "merged": "value"}


class Run(Protocol):
    def __call__(self, steps: Steps[T]) -> T: ...


class RunTask(Protocol):
    def __call__(self, steps: Steps[T]) -> Awaitable[T]: ...


def told(steps: Steps[T], table: str) -> Call:
    name = getattr(steps, "__name__", "")
    return Call(NAMES.get(name, name), table)


def within(run: Run, around: Optional[Around], table: str) -> Run:
    if not around:
        return run
    begin = around

    def work(steps: Steps[T]) -> T:
        with begin(told(steps, table)):
            return run(steps)
    return work


def within_task(run: RunTask, around: Optional[Around], table: str) -> RunTask:
    if not around:
        return run
    begin = around

    async def work(steps: Steps[T]) -> T:
        with begin(told(steps, table)):
            return await run(steps)
    return work
