"""Connections outside the pool, for the long polls of watches, change feeds and lock waiters. A long poll would hold up any call that
shared its connection."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import weakref
from typing import Any, cast

from ._connection import Answer
from ._contention import Wait
from ._rules import Lost, Steps, Stopped, T, Try
from ._sockets import Pool
from ._streams import Loop, Streams
from ._waits import LONG_POLLS
from .errors import Rejected


class Channel(Pool):
    """Runs calls on a connection of its own. With `only_long_polls`, only long polls use that connection, and all other requests use the
    store's pool.

    close() may be called from any thread, and makes run() return None.
    """

    def __init__(self, pool: Pool, only_long_polls: bool = False) -> None:
        super().__init__(pool.core, pool.tls, 1, is_main=False)
        self.pool, self.only_long_polls, self.node = pool, only_long_polls, ""
        self.ended: "concurrent.futures.Future[None]" = concurrent.futures.Future()
        pool.channels.add(weakref.ref(self, pool.channels.discard))

    def run(self, steps: Steps[T]) -> T:
        try:
            return super().run(steps)
        except Stopped:
            if self.core.closed:
                raise Rejected("the store is closed") from None
            return cast(T, None)

    def ask(self, request: Try) -> Any:
        is_long_poll = request.name in LONG_POLLS
        if self.only_long_polls and not is_long_poll:
            return self.pool.ask(request)
        if is_long_poll and request.node != self.node:
            self.node = request.node
            self.disconnect(keep=request.node)
        try:
            if not (self.closed.is_set or self.core.closed):
                return super().ask(request)
        except Lost:
            self.disconnect()
            if not self.closed.is_set:
                raise
        raise Stopped

    def wait(self, step: Wait) -> None:
        concurrent.futures.wait([step.future, self.ended], step.seconds, concurrent.futures.FIRST_COMPLETED)

    def disconnect(self, keep: str = "") -> None:
        for node, peer in list(self.peers.items()):
            if node != keep:
                peer.drop_idle()

    def close(self) -> None:
        self.abort()
        with contextlib.suppress(concurrent.futures.InvalidStateError):
            self.ended.set_result(None)


class TaskChannel(Streams):
    """The asyncio counterpart of Channel."""

    def __init__(self, streams: Streams, only_long_polls: bool = False) -> None:
        super().__init__(streams.core, streams.tls, 1, is_main=False)
        self.streams, self.only_long_polls, self.node, self.stopped = streams, only_long_polls, "", False

    def __del__(self) -> None:
        """Closes the connections. The event loop refers to them, so they would otherwise outlive an iterator that was left with `break`."""
        with contextlib.suppress(Exception):  # While the interpreter exits, modules and event loops may already be gone.
            for one in self.alive():
                one.loop.call_soon_threadsafe(one.end)

    async def begin(self, loop: asyncio.AbstractEventLoop) -> Loop:
        parent = self.streams.loops.get(loop) or await self.streams.begin(loop)
        self.alive()
        here = self.loops[loop] = Loop(loop, parent)
        if self.stopped or self.core.closed:
            here.end()
        return here

    async def run(self, steps: Steps[T]) -> T:
        try:
            return await super().run(steps)
        except Stopped:
            if self.core.closed:
                raise Rejected("the store is closed") from None
            return cast(T, None)

    async def ask(self, request: Try) -> Answer:
        is_long_poll = request.name in LONG_POLLS
        if self.only_long_polls and not is_long_poll:
            return await self.streams.ask(request)
        if is_long_poll and request.node != self.node:
            self.node = request.node
            self.disconnect(keep=request.node)
        try:
            if not (self.stopped or self.core.closed):
                return await super().ask(request)
        except BaseException as why:
            self.disconnect()  # The node may still be holding the long poll, so the connection cannot be reused.
            if not (isinstance(why, Lost) and (self.stopped or self.core.closed)):
                raise
        raise Stopped

    async def wait(self, step: Wait) -> None:
        loop = asyncio.get_running_loop()
        here, written = self.loops.get(loop) or await self.begin(loop), asyncio.wrap_future(step.future)
        try:
            await asyncio.wait([written, here.closed], timeout=step.seconds, return_when=asyncio.FIRST_COMPLETED)
        finally:
            written.cancel()

    def disconnect(self, keep: str = "") -> None:
        """Closes the connections to all nodes except `keep`. Those that are still being opened stay, because opening may take longer than
        one attempt."""
        for here in self.alive():
            for one in (one for node, peer in here.peers.items() if node != keep for one in peer.connections if not one.ready):
                here.run(one.end, "")

    async def close(self) -> None:
        self.stopped = True
        for one in self.alive():
            one.run(one.end)
