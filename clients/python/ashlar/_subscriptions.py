"""The iterators that watch(), watch_group() and changes() return."""
from __future__ import annotations

from typing import Deque, Generic, Protocol, TypeVar

from ._around import Run, RunTask
from ._channels import Channel, TaskChannel
from ._rules import Steps
from .errors import AshlarError

T = TypeVar("T")


class Source(Protocol[T]):
    ready: Deque[T]
    ended: bool

    def advance(self) -> Steps[None]: ...


class Subscription(Generic[T]):
    """An iterator over a watch or a change feed, for one consumer at a time. It has a connection of its own, which is closed by close(), at
    the end of a `with` block, or when the iterator is no longer referenced. After an exception, the next iteration tries again."""

    def __init__(self, source: Source[T], channel: Channel, run: Run) -> None:
        self._source, self._channel, self._run, self._closed = source, channel, run, False

    def __iter__(self) -> Subscription[T]:
        return self

    def __next__(self) -> T:
        source = self._source
        while not self._closed:
            if source.ready:
                return source.ready.popleft()
            if source.ended:
                self.close()
                break
            try:
                self._run(source.advance())
            except AshlarError:
                self._channel.disconnect()
                raise
        raise StopIteration

    def close(self) -> None:
        """Ends the iteration, even if another thread is waiting in it."""
        self._closed = True
        self._channel.close()

    def __enter__(self) -> Subscription[T]:
        return self

    def __exit__(self, *why: object) -> None:
        self.close()


class TaskSubscription(Generic[T]):
    """The asyncio form of ashlar.Subscription. Cancelling a task that waits in it loses no item, so it works with asyncio.wait_for()."""

    def __init__(self, source: Source[T], channel: TaskChannel, run: RunTask) -> None:
        self._source, self._channel, self._run = source, channel, run

    def __aiter__(self) -> TaskSubscription[T]:
        return self

    async def __anext__(self) -> T:
        source = self._source
        while not self._channel.stopped:
            if source.ready:
                return source.ready.popleft()
            if source.ended:
                await self.close()
                break
            try:
                await self._run(source.advance())
            except AshlarError:
                self._channel.disconnect()
                raise
        raise StopAsyncIteration

    async def close(self) -> None:
        """Ends the iteration, even if another task is waiting in it."""
        await self._channel.close()

    aclose = close  # an alias, for code that expects an asynchronous generator

    async def __aenter__(self) -> TaskSubscription[T]:
        return self

    async def __aexit__(self, *why: object) -> None:
        await self.close()
