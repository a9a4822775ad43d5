"""Runs the `around` hook of connect() for each call of the application.

A hook that raises before the call starts prevents it, except for the renewal and the release of a lock. Once the call has started, the
application gets the call's own result or error, and an exception from the hook is only logged.
"""
from __future__ import annotations

import contextlib
from typing import Any, Awaitable, Callable, ContextManager, Iterator, Optional, Protocol, TypeVar

from ._rules import Core, Steps
from ._timing import OBSERVED, Call

T = TypeVar("T")
Around = Callable[[Call], ContextManager[Any]]
NAMES = {"read": "get", "operate": "change", "add": "change", "merged": "value", "abandon": "release"}
UNSTOPPABLE = ("renew", "release")


class Run(Protocol):
    def __call__(self, steps: Steps[T]) -> T: ...


class RunTask(Protocol):
    def __call__(self, steps: Steps[T]) -> Awaitable[T]: ...


@contextlib.contextmanager
def observed(core: Core, around: Around, steps: Steps[T], table: str) -> Iterator[None]:
    name = getattr(steps, "__name__", "")
    call, hook = Call(NAMES.get(name, name), table), contextlib.ExitStack()
    try:
        hook.enter_context(around(call))
    except Exception:
        if call.name not in UNSTOPPABLE:
            raise
        core.hook_failed("around")
    failure: Optional[BaseException] = None
    outer = OBSERVED.get()
    OBSERVED.set(call)
    try:
        yield
    except BaseException as why:
        failure = why
        raise
    finally:
        OBSERVED.set(outer)  # OBSERVED.reset() would fail here if the garbage collector runs this block in another contextvars context.
        try:
            hook.__exit__(type(failure) if failure else None, failure, failure.__traceback__ if failure else None)
        except Exception as why:
            if why is not failure:
                core.hook_failed("around")


def within(run: Run, core: Core, around: Optional[Around], table: str) -> Run:
    if not around:
        return run
    hook = around

    def work(steps: Steps[T]) -> T:
        with observed(core, hook, steps, table):
            return run(steps)
    return work


def within_task(run: RunTask, core: Core, around: Optional[Around], table: str) -> RunTask:
    if not around:
        return run
    hook = around

    async def work(steps: Steps[T]) -> T:
        with observed(core, hook, steps, table):
            return await run(steps)
    return work
