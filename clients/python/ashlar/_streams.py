"""The connections of the asyncio client. It opens few connections to each node, and pipelines many calls on each."""
from __future__ import annotations

import asyncio
import heapq
import os
import socket
import ssl
import time
import weakref
from typing import Any, AsyncGenerator, Callable, Dict, List, Optional, Set, Tuple, cast

from . import _codec as codec
from ._connection import CLOSED, OPENING, Answer, host_and_port, keep_alive, sentence, written
from ._contention import Wait
from ._dialing import dial
from ._rules import OPERATION, TOO_LATE, Core, Elsewhere, Lost, Revoked, Steps, Stopped, T, Try, given_up
from .errors import AshlarError

CALLS_MAX = 128  # The limit of concurrent calls per connection. Nodes respond in order, so a slow call delays all those behind it.


class Connection(asyncio.Protocol):
    def __init__(self) -> None:
        self.waiting: Dict[int, "asyncio.Future[bytes]"] = {}
        self.given_up: Set[int] = set()  # the sequence numbers of abandoned calls whose responses are outstanding
        self.load, self.closed, self.heard, self.opened = 0, False, 0.0, time.monotonic()
        self.asked = 0.0  # when the client sent its first request after it last received data from the node
        self.transport: Optional[asyncio.Transport] = None
        self.plug: Optional[socket.socket] = None
        self.ready: Optional["asyncio.Task[Optional[Exception]]"] = None  # the task that opens the connection, until it has succeeded
        self._rest, self._wanted = bytearray(), 4
        self._unsent: List[Tuple[bytes, int, float]] = []  # queued requests, each with its sequence number and deadline

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)

    def connection_lost(self, why: Optional[Exception]) -> None:
        self.end(sentence(why) if why else "the node closed the connection")

    def end(self, why: str) -> None:
        """Closes the connection and fails all calls that wait on it."""
        self.closed = True
        if self.transport:
            self.transport.abort()
        waiting, self.waiting = self.waiting, {}
        for call in waiting.values():
            if not call.done():
                call.set_exception(Lost(why, True))

    def end_if_revoked(self, frame: bytes, number: int) -> bool:
        """Closes the connection if the response says that its certificate has been revoked. All waiting calls get this refusal, because
        the node applies none of the later requests, and may not even answer them."""
        try:
            bad = codec.answer(frame, number)[1]
        except codec.BadFrame:
            return False
        if not (bad and Revoked.matches(bad)):
            return False
        for call in self.waiting.values():
            if not call.done():
                call.set_exception(Revoked(bad))
        self.end("")
        return True

    def data_received(self, data: bytes) -> None:
        self.heard = time.monotonic()
        if self._rest:
            self._rest += data
            if len(self._rest) < self._wanted:
                return
            data, self._rest = bytes(self._rest), bytearray()
        at, size = 0, len(data)
        while size - at >= 4:
            end = at + 4 + int.from_bytes(data[at:at + 4], "big")
            if end > size:
                break
            frame, at = data[at + 4:end], end
            number = codec.number_of(frame)
            if codec.is_error(frame) and self.end_if_revoked(frame, number):
                return
            call = self.waiting.pop(number, None)
            if call and not call.done():
                call.set_result(frame)
            elif number in self.given_up:
                self.given_up.discard(number)
            elif not call:
                return self.end("received the response to a different request")
        if at < size:
            self._rest += data[at:]
            self._wanted = 4 + int.from_bytes(data[at:at + 4], "big") if size - at >= 4 else 4
            if self._wanted > codec.ANSWER_MAX:
                self.end(f"an answer of {self._wanted} bytes")

    def flush(self) -> None:
        unsent, self._unsent = self._unsent, []
        now = time.monotonic()
        for _, number, end in unsent:
            call = self.waiting.pop(number, None) if now >= end else None
            if call and not call.done():  # The event loop was blocked until after the deadline.
                call.set_exception(Lost(TOO_LATE, False, busy=True))
        if self.transport and not self.closed:
            self.transport.write(b"".join([frame for frame, _, end in unsent if now < end]))

    async def exchange(self, frame: bytes, number: int, silence: float, end: float) -> Answer:
        """Sends a request and awaits its response. The connection is closed if nothing at all arrives for `silence` seconds. Responses to
        other calls count, because they show that the node is busy rather than down."""
        if self.closed:  # The connection was closed while this call waited for it.
            raise Lost("the node closed the connection", False)
        loop = asyncio.get_running_loop()
        call: "asyncio.Future[bytes]" = loop.create_future()
        sent = time.monotonic()
        self.waiting[number] = call
        if self.asked <= self.heard:
            self.asked = sent
        if not self._unsent:  # Requests from one iteration of the event loop are sent in one system call.
            loop.call_soon(self.flush)
        self._unsent.append((frame, number, end))

        timer = loop.call_later(min(silence, max(end - sent, 0)), lambda: late())

        def late() -> None:
            nonlocal timer
            if self._unsent:  # uvloop may run this timer before the callback that sends the queued requests.
                self.flush()
            if call.done():
                return
            now, quiet = time.monotonic() + 0.001, max(self.heard, sent) + silence
            if now >= quiet:
                self.end("timed out waiting for a response")
            elif now < end:
                timer = loop.call_later(min(quiet, end) - now, late)
            else:
                call.set_exception(Lost("timed out waiting for a response", True))
        try:
            return codec.answer(await call, number)
        except codec.BadFrame as why:
            self.end(str(why))
            raise Lost(str(why), True) from None
        finally:
            timer.cancel()
            if self.waiting.pop(number, None):
                self.given_up.add(number)
                if self.asked > self.heard and time.monotonic() - self.asked >= silence:
                    self.end("timed out waiting for a response")  # The node has stayed silent across a series of abandoned calls.


class Peer:
    """The connections to one node, and the calls that wait because all of them are full."""

    __slots__ = ("connections", "queue")

    def __init__(self) -> None:
        self.connections: List[Connection] = []
        # A heap ordered by deadline, so that a put that has finished its read is sent before newer calls.
        self.queue: List[Tuple[float, int, "asyncio.Future[None]"]] = []


class Loop:
    """The store's connections in one event loop. They cannot be used from another loop, and a program may run one loop per thread."""

    def __init__(self, loop: asyncio.AbstractEventLoop, parent: Optional[Loop] = None) -> None:
        self.loop, self.process, self.parent = loop, os.getpid(), parent
        self.children: Set[Loop] = set()  # the Loop objects of the store's long polls; closing this object closes them too
        if parent:
            parent.children.add(self)
        self.peers: Dict[str, Peer] = {}
        self.closed: "asyncio.Future[None]" = loop.create_future()
        self.guard = self.until_the_end()

    def run(self, work: Callable[..., None], *arguments: Any) -> None:
        """Runs `work` in this object's event loop. It may be called from another thread's loop."""
        if self.loop is asyncio.get_running_loop():
            work(*arguments)
            return
        try:
            self.loop.call_soon_threadsafe(work, *arguments)
        except RuntimeError:  # The loop has been closed in the meantime.
            pass

    def rests(self, node: str) -> None:
        """Wakes the calls that wait for a node that has failed, so that they can try another node."""
        peer = self.peers.get(node)
        for _, _, place in list(peer.queue) if peer else ():
            if not place.done():
                place.set_result(None)

    def left(self, nodes: Set[str]) -> None:
        for node in nodes & set(self.peers):
            for one in self.peers[node].connections:
                if not one.load:
                    one.end("")

    def end(self) -> None:
        # A forked child shares the loop's selector, so closing connections there would unregister the parent's sockets.
        if self.process != os.getpid():
            return
        if not self.closed.done():
            self.closed.set_result(None)
        if self.parent:
            self.parent.children.discard(self)
        for child in list(self.children):
            child.end()
        for node, peer in self.peers.items():
            for one in peer.connections:
                one.end(CLOSED)
                if one.ready:
                    one.ready.cancel()
            self.rests(node)

    async def until_the_end(self) -> AsyncGenerator[None, None]:
        """Closes the connections when asyncio.run() finalises its asynchronous generators, so that a program need not close() the store."""
        try:
            yield
        finally:
            self.end()
            await asyncio.sleep(0)


class Streams:
    def __init__(self, core: Core, tls: Callable[[], Optional[ssl.SSLContext]], most: int, is_main: bool = True) -> None:
        self.core, self.tls, self.most = core, tls, most
        self.loops: Dict[asyncio.AbstractEventLoop, Loop] = {}
        if is_main:
            core.left, core.rests, core.run = self.left, self.rests, self.run
        STREAMS.add(self)

    def after_fork(self) -> None:
        """Makes a forked child forget the parent's event loops and sockets without closing them. A daemon closes its inherited descriptors
        itself, so closing them again could close other files that have reused their numbers."""
        for one in self.loops.values():
            INHERITED.append(one)
            for connection in (connection for peer in one.peers.values() for connection in peer.connections):
                if connection.plug:
                    connection.plug.detach()
        self.loops = {}
        self.core.after_fork()

    def alive(self) -> List[Loop]:
        """Forgets the event loops that have been closed, and returns the others."""
        for one in list(self.loops.values()):
            if one.loop.is_closed():
                self.loops.pop(one.loop, None)
        return list(self.loops.values())

    async def begin(self, loop: asyncio.AbstractEventLoop) -> Loop:
        self.alive()
        here = self.loops[loop] = Loop(loop)
        await here.guard.__anext__()
        return here

    def left(self, nodes: Set[str]) -> None:
        for one in self.alive():
            one.run(one.left, nodes)

    def rests(self, node: str) -> None:
        for one in self.alive():
            one.run(one.rests, node)

    async def run(self, steps: Steps[T]) -> T:
        """Executes the steps of a call, and returns its result."""
        request: Optional[Try] = None
        try:
            step = next(steps)
            while True:
                if type(step) is Try:
                    request = step
                    try:
                        answer = await self.ask(step)
                    except Lost as lost:
                        step = steps.throw(lost)
                    except BaseException as why:
                        if not step.wait and type(why) is not Stopped:
                            self.core.unanswered(step.node)
                        raise
                    else:
                        step = steps.send(answer)
                elif type(step) is Wait:
                    await self.wait(step)
                    step = next(steps)
                else:
                    loop = asyncio.get_running_loop()
                    here = self.loops.get(loop) or await self.begin(loop)
                    await asyncio.wait([here.closed], timeout=cast(float, step))
                    step = next(steps)
        except StopIteration as done:
            result: T = done.value
            return result
        except BaseException as why:
            if not isinstance(why, AshlarError):
                given_up(request, why)
                steps.close()  # Clean up now, because the application may keep the exception and thus the generator.
            raise

    async def wait(self, step: Wait) -> None:
        await asyncio.wait([asyncio.wrap_future(step.future)], timeout=step.seconds)

    async def ask(self, request: Try) -> Answer:
        if self.core.answer:
            await asyncio.sleep(0)  # Let other tasks run, as a real request would.
            return self.core.answer(request.frame(request.span))
        loop = asyncio.get_running_loop()
        here = self.loops.get(loop) or await self.begin(loop)
        peer = here.peers.get(request.node)
        if peer is None:
            peer = here.peers[request.node] = Peer()
        connection = self.pick(peer, request)
        waits = connection is None
        while connection is None:
            place: "asyncio.Future[None]" = loop.create_future()
            heapq.heappush(peer.queue, (request.end, next(self.core.numbers), place))
            timer = loop.call_later(max(request.end - time.monotonic(), 0.001), lambda place=place: place.done() or place.set_result(None))
            try:
                await place
            except asyncio.CancelledError:
                self.give_place(peer)  # This call may just have been given room on a connection, so pass that on to the next waiting call.
                raise
            finally:
                timer.cancel()
            connection = self.pick(peer, request)
            if connection is None and time.monotonic() >= request.end:
                raise Lost(f"all {self.most} connections are busy with {CALLS_MAX} calls each (connections={self.most})", False, busy=True)
            if not (request.landed and request.kind == OPERATION) and self.core.is_resting(request.node):
                self.give_place(peer)
                raise Elsewhere
        if waits:  # The attempt's timeout starts once it has a connection.
            request.began = time.monotonic()
            request.span = min(request.whole, max(request.end - request.began, 0.001))
        until = request.began + request.span
        connection.load += 1
        try:
            ready = connection.ready
            if ready:
                await asyncio.wait([ready], timeout=max(min(until, request.began + request.opening) - time.monotonic(), 0.001))
                if not ready.done():
                    raise Lost("timed out while connecting", False)
                if ready.cancelled():
                    raise Lost(CLOSED, False, busy=True)
                failure = ready.result()
                if failure:
                    raise failure
            if time.monotonic() >= request.end:  # The event loop was blocked until after the deadline.
                raise Lost(TOO_LATE, False, busy=True)
            frame = request.frame(request.span)
            answer = await connection.exchange(frame, request.number, request.whole, request.end)
            request.sent = len(frame)
            return answer
        except Revoked as refusal:
            raise refusal.outcome(request, connection.opened) from None
        finally:
            connection.load -= 1
            self.give_place(peer)

    @staticmethod
    def give_place(peer: Peer) -> None:
        while peer.queue:
            place = heapq.heappop(peer.queue)[2]
            if not place.done():
                return place.set_result(None)

    def pick(self, peer: Peer, request: Try) -> Optional[Connection]:
        """Returns the least busy connection, or a new one if none is idle and the limit allows it. Returns None if all are full."""
        if self.core.closed:
            raise Lost(CLOSED, False, busy=True)
        best: Optional[Connection] = None
        for one in peer.connections:
            if not one.closed and (best is None or one.load < best.load):
                best = one
        if best and (not best.load or len(peer.connections) >= self.most):
            return best if best.load < CALLS_MAX else None
        peer.connections = [one for one in peer.connections if not one.closed]
        if len(peer.connections) >= self.most:
            return best if best and best.load < CALLS_MAX else None
        made = Connection()
        made.ready = asyncio.ensure_future(self.failure_to_open(made, request.node, time.monotonic() + max(request.whole, OPENING)))
        peer.connections.append(made)
        return made

    async def failure_to_open(self, made: Connection, node: str, until: float) -> Optional[Exception]:
        """Opens the connection, and returns any failure instead of raising it, because asyncio logs the exception of a task that nobody
        awaits."""
        try:
            await self.open(made, node, until)
        except Lost as why:
            return why
        return None

    async def open(self, made: Connection, node: str, until: float) -> None:
        """Opens the connection with its own deadline, which may be later than that of the call that needs it."""
        host, port = host_and_port(node)
        loop = asyncio.get_running_loop()
        try:
            if self.core.is_name(node):
                looked_up = await asyncio.wait_for(loop.getaddrinfo(host, port, type=socket.SOCK_STREAM), max(until - time.monotonic(), 0.001))
                if self.core.found(node, list(dict.fromkeys(map(written, looked_up)))):
                    made.end("")
                    raise Elsewhere
            tls, name = self.tls(), host_and_port(self.core.names.get(node, node))[0]
            opening = dial(made, host, port, ssl=tls, server_hostname=name if tls else None)
            made.plug = await asyncio.wait_for(opening, max(until - time.monotonic(), 0.001))
            assert made.transport
            keep_alive(made.transport.get_extra_info("socket"))
            left = max(until - time.monotonic(), 0.001)
            # A process that hangs still accepts connections, so wait for its response to `hello`.
            self.core.greeted(node, *await made.exchange(self.core.hello(), 0, left, until))
            made.ready = None
        except (OSError, UnicodeError, asyncio.TimeoutError) as why:
            made.end("")
            raise Lost(sentence(why), False) from None
        except Elsewhere:
            raise
        except Lost as lost:
            made.end("")
            raise Lost(str(lost), False, lost.failure) from None
        except BaseException:
            made.end("")
            raise

    async def close(self) -> None:
        self.core.closed = True
        for one in self.alive():
            one.run(one.end)
        here = self.loops.get(asyncio.get_running_loop())
        if here:
            await here.guard.aclose()


INHERITED: List[Loop] = []
STREAMS: "weakref.WeakSet[Streams]" = weakref.WeakSet()


def _in_child() -> None:
    for streams in list(STREAMS):
        streams.after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
