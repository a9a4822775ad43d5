"""The thread-safe connection pool of the blocking client. Each call in progress has a connection to itself.

An exception, for example from a signal handler, can interrupt the code at any point. The pool therefore keeps no counters that an
interruption could leave wrong: a connection that is no longer referenced closes itself, which makes room for another.
"""
from __future__ import annotations

import collections
import concurrent.futures
import os
import socket
import ssl
import threading
import time
import traceback
import weakref
from typing import Any, Callable, Deque, Dict, List, Optional, Set

from . import _codec as codec
from ._connection import CLOSED, OPENING, READY, Connection, Late, addresses_of, host_and_port, sentence, written
from ._contention import Wait
from ._rules import OPERATION, Core, Elsewhere, Lost, Revoked, Steps, Stopped, T, Try, given_up
from .errors import AshlarError

IDLE_MAX = 300.0  # seconds for which an idle connection is reused; nodes close it after 600
SLICE = 0.25  # A call that waits for a connection checks the pool at this interval in seconds, in case it missed its wake-up.


class Turn:
    """A call that waits for a connection."""

    __slots__ = ("lock", "got")

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.lock.acquire()
        self.got: Optional[Connection] = None

    def comes(self) -> None:
        try:
            self.lock.release()
        except RuntimeError:  # The call has already been woken.
            pass


class Latch:
    """Replaces threading.Event, whose internal lock can be left held by an exception from a signal handler, so that all later waits hang."""

    def __init__(self) -> None:
        self.is_set, self.turn = False, Turn()

    def set(self) -> None:
        self.is_set = True
        self.turn.comes()

    def wait(self, seconds: float) -> None:
        if not self.is_set and self.turn.lock.acquire(True, max(seconds, 0)):
            self.turn.comes()  # Wake the next waiting thread.


class Peer:
    """The connections to one node."""

    __slots__ = ("idle", "parked", "all", "lock", "queue", "left", "__weakref__")

    def __init__(self) -> None:
        self.idle: List[Connection] = []
        # Connections abandoned by calls that timed out. They are still being opened, or a response is outstanding.
        self.parked: List[Connection] = []
        self.all: "weakref.WeakSet[Connection]" = weakref.WeakSet()
        self.lock = threading.RLock()
        self.queue: Deque[Turn] = collections.deque()
        self.left = False  # whether the node has left the ring, in which case connections are closed after use

    def connections(self) -> List[Connection]:
        while True:
            try:
                return list(self.all)
            except RuntimeError:  # Another thread has opened or closed a connection meanwhile.
                pass

    def serve(self) -> None:
        """Hands idle connections to the waiting calls, oldest first."""
        while self.queue and self.idle:
            try:
                free = self.idle.pop()
            except IndexError:
                return
            try:
                turn = self.queue.popleft()
            except IndexError:
                self.idle.append(free)
                continue
            turn.got = free
            turn.comes()

    def forget(self, closed: Connection) -> None:
        self.all.discard(closed)
        self.vacant()

    def vacant(self) -> None:
        """Wakes the first waiting call, because there may be room for a new connection."""
        if self.queue:
            try:
                self.queue.popleft().comes()
            except IndexError:
                pass

    def vacate(self) -> None:
        """Wakes all waiting calls, so that they can leave a node that has failed."""
        for _ in range(len(self.queue)):
            self.vacant()

    def drop_idle(self) -> None:
        """Closes the idle and the parked connections, except for those that are still being opened, which can be slow for a distant node."""
        opening = []
        for group in (self.idle, self.parked):
            while group:
                try:
                    one = group.pop()
                except IndexError:
                    break
                if one.stage == READY:
                    one.close()
                else:
                    opening.append(one)
        self.parked += opening

    def unparked(self) -> Optional[Connection]:
        """Returns a connection that a timed-out call has abandoned and that can now be used again, or None."""
        now = time.monotonic()
        for _ in range(len(self.parked)):
            try:
                one = self.parked.pop(0)
            except IndexError:
                break
            if now > one.begun + OPENING:
                one.close()
                continue
            try:
                if one.stage != READY or one.drop_late_response():
                    return one
            except (OSError, codec.BadFrame, Late):
                one.close()
                continue
            self.parked.append(one)
        return None


def close_all(peers: Dict[str, Peer]) -> None:
    for peer in peers.values():
        for one in peer.connections():
            if one.plug:
                one.plug.close()


def release_frames(why: Optional[BaseException]) -> None:
    """Clears the library's frames in a traceback, which would keep a connection open for as long as the application keeps the exception.
    Exceptions that the application itself was handling are left alone."""
    while why and why.__traceback__ and why.__traceback__.tb_frame.f_globals.get("__name__", "").startswith(__name__.rpartition(".")[0] + "."):
        traceback.clear_frames(why.__traceback__)
        why = why.__context__


class Pool:
    def __init__(self, core: Core, tls: Callable[[], Optional[ssl.SSLContext]], most: int, is_main: bool = True) -> None:
        self.core, self.tls, self.most, self.closed = core, tls, most, Latch()
        self.peers: Dict[str, Peer] = {}
        self.channels: Set["weakref.ref[Pool]"] = set()  # Unlike a WeakSet, this can be copied while other threads add to it.
        if is_main:
            core.left, core.rests, core.run = self.left, self.rests, self.run
        POOLS.add(self)
        weakref.finalize(self, close_all, self.peers)  # This also runs at exit, so a program need not close() the store.

    def left(self, nodes: Set[str]) -> None:
        for node, peer in list(self.peers.items()):
            if node in nodes:
                peer.left = True
                peer.drop_idle()
            elif peer.left:
                peer.left = node not in self.core.ring.nodes

    def rests(self, node: str) -> None:
        peer = self.peers.get(node)
        if peer:
            peer.vacate()

    def run(self, steps: Steps[T]) -> T:
        """Executes the steps of a call, and returns its result."""
        request: Optional[Try] = None
        try:
            step = next(steps)
            while True:
                if type(step) is Try:
                    request = step
                    try:
                        answer = self.ask(step)
                    except Lost as lost:
                        step = steps.throw(lost)
                    except BaseException as why:
                        release_frames(why)
                        if not step.wait and type(why) is not Stopped:
                            self.core.unanswered(step.node)
                        raise
                    else:
                        step = steps.send(answer)
                elif type(step) is Wait:
                    self.wait(step)
                    step = next(steps)
                else:
                    self.closed.wait(step)  # type: ignore[arg-type]
                    step = next(steps)
        except StopIteration as done:
            result: T = done.value
            return result
        except BaseException as why:
            if not isinstance(why, AshlarError):
                given_up(request, why)
                steps.close()  # Clean up now, because the application may keep the exception and thus the generator.
            raise

    def wait(self, step: Wait) -> None:
        concurrent.futures.wait([step.future], step.seconds)

    def ask(self, request: Try) -> Any:
        if self.core.answer:
            return self.core.answer(request.frame(request.span))
        connection: Optional[Connection] = None
        peer = self.peers.get(request.node) or self.peers.setdefault(request.node, Peer())
        span = request.span
        try:
            try:
                connection = peer.idle.pop()
            except IndexError:
                connection = self.acquire(peer, request)
                span = max(request.began + request.span - time.monotonic(), 0.001)
            else:
                # Check a connection that has been idle for some time. A CRDT operation always does, because it cannot move on once it is sent.
                if request.began > connection.until or request.kind == OPERATION:
                    connection.user = request
                    connection = self.checked(peer, connection, request)
                    span = min(span, max(request.began + span - time.monotonic(), 0.001))
            frame = request.frame(span)
            connection.user = request
            answer, size = connection.exchange(frame, request.number, span, request.began + request.span)
            request.sent, request.received = len(frame), size
            if answer[1] and Revoked.matches(answer[1]):
                raise Revoked(answer[1]).outcome(request, connection.opened)
            connection.user = None
            peer.idle.append(connection)
            if peer.queue:
                peer.serve()
            if peer.left:
                peer.drop_idle()
            return answer
        except Late:
            assert connection
            connection.user, connection.owed = None, request.number
            # If the attempt had less than its usual time, the node may be healthy. Keep the connection, and discard the late response.
            if span < 0.9 * request.whole:
                connection.begun = time.monotonic()
                peer.parked.append(connection)
            else:
                connection.close()
                peer.drop_idle()
            raise Lost("timed out waiting for a response", True) from None
        # After any exception, even KeyboardInterrupt, the connection must be closed, or the next call would receive this call's response.
        except BaseException as why:
            used = connection and connection.user is request
            if connection and used:
                connection.close()
            if used and (isinstance(why, codec.BadFrame) or isinstance(why, OSError) and why.errno is not None):
                peer.drop_idle()
                raise Lost(sentence(why), True) from None
            raise

    def checked(self, peer: Peer, connection: Connection, request: Try) -> Connection:
        """Returns the idle connection if it is still usable, and otherwise another one. Also closes connections that have been idle for too
        long."""
        old = [one for one in list(peer.idle) if request.began - one.until > IDLE_MAX]
        for one in old:
            try:
                peer.idle.remove(one)
            except ValueError:  # Another thread has taken it.
                continue
            one.close()
        if request.began - connection.until <= IDLE_MAX and not connection.broken():
            return connection
        connection.close()
        return self.acquire(peer, request)

    def acquire(self, peer: Peer, request: Try) -> Connection:
        """Returns a connection that a timed-out call has left behind, or a new one. At the connection limit, it waits for a free one."""
        turn: Optional[Turn] = None
        try:
            while True:
                if self.closed.is_set:
                    raise Lost(CLOSED, False, busy=True)
                found = turn.got if turn else None
                if found:
                    break
                found = peer.unparked() if peer.parked else None
                if not found:
                    with peer.lock:
                        if len(peer.all) < self.most:
                            found = Connection(peer.forget)
                            peer.all.add(found)
                if found:
                    break
                left = request.end - time.monotonic()
                if left <= 0:
                    raise Lost(f"all {self.most} connections are in use (connections={self.most})", False, busy=True)
                if turn and not (request.landed and request.kind == OPERATION) and self.core.is_resting(request.node):
                    raise Elsewhere
                if not turn:
                    turn = Turn()
                    peer.queue.append(turn)
                    peer.serve()
                elif turn not in peer.queue:  # This call was woken, but another one took the free slot.
                    peer.queue.appendleft(turn)
                turn.lock.acquire(True, min(left, SLICE))
            if turn:  # The attempt's timeout starts once it has a connection.
                request.began = time.monotonic()
                request.span = min(request.whole, max(request.end - request.began, 0.001))
            if found.stage != READY:
                self.open(peer, found, request)
            return found
        finally:
            if turn:
                turn.got = None
                try:
                    peer.queue.remove(turn)
                except ValueError:
                    pass

    def open(self, peer: Peer, made: Connection, request: Try) -> None:
        core, node, until = self.core, request.node, request.began + min(request.span, request.opening)
        try:
            addresses = [] if made.plug else addresses_of(node)
            if len(addresses) > 1 and core.is_name(node) and core.found(node, list(dict.fromkeys(map(written, addresses)))):
                made.close()
                raise Elsewhere
            name = host_and_port(core.names.get(node, node))[0]
            made.open(addresses, name, self.tls(), core.hello(), lambda *answer: core.greeted(node, *answer), until)
            if self.closed.is_set:  # A concurrent close() may have missed this connection.
                raise Lost(CLOSED, False, busy=True)
        except Late:
            if time.monotonic() < made.begun + OPENING:
                peer.parked.append(made)  # Connecting may take longer than this call, so a later call continues it.
            else:
                made.close()
            raise Lost("timed out while connecting", False) from None
        except (OSError, codec.BadFrame) as why:
            made.close()
            if isinstance(why, OSError) and why.errno is None:
                raise  # The application raised this error, for example in a signal handler.
            raise Lost(sentence(why), False) from None
        except BaseException:
            made.close()
            raise

    def close(self) -> None:
        self.core.closed = True
        self.abort()
        for reference in list(self.channels):
            if channel := reference():
                channel.close()

    def abort(self) -> None:
        """Aborts all calls in progress."""
        self.closed.set()
        for peer in list(self.peers.values()):
            for one in peer.connections():
                try:
                    if one.plug:
                        one.plug.shutdown(socket.SHUT_RDWR)
                except OSError:
                    pass
            peer.vacate()
            peer.drop_idle()

    def after_fork(self) -> None:
        """Closes the child's copies of the sockets without shutting them down, because the parent still uses the connections."""
        close_all(self.peers)
        self.peers.clear()
        if not self.closed.is_set:
            self.closed = Latch()
        self.core.after_fork()


POOLS: "weakref.WeakSet[Pool]" = weakref.WeakSet()


def _in_child() -> None:
    for pool in list(POOLS):
        pool.after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)
