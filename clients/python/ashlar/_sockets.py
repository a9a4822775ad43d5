"""The connections of a blocking program: one for each call under way, for any number of threads.

An exception may come between any two steps, from a signal handler for instance. So nothing is counted that a lost step would leave
wrong: a connection that nobody has any more is closed, and makes room for another one.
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
from ._rules import OPERATION, Core, Elsewhere, Lost, Steps, Stopped, T, Try, given_up
from .errors import AshlarError

IDLE_MAX = 300.0  # seconds; nodes close a connection after 600
SLICE = 0.25  # seconds until a call that waits looks itself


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
        except RuntimeError:  # it was told already
            pass


class Latch:
    """Like threading.Event, whose lock an exception from a signal handler can leave held, so that all later waits hang."""

    def __init__(self) -> None:
        self.is_set, self.turn = False, Turn()

    def set(self) -> None:
        self.is_set = True
        self.turn.comes()

    def wait(self, seconds: float) -> None:
        if not self.is_set and self.turn.lock.acquire(True, max(seconds, 0)):
            self.turn.comes()  # for the next thread that waits


class Peer:
    """The connections to one node."""

    __slots__ = ("idle", "parked", "all", "lock", "queue", "left", "__weakref__")

    def __init__(self) -> None:
        self.idle: List[Connection] = []
        self.parked: List[Connection] = []  # by calls whose time was over: they are being opened, or an answer is still to come
        self.all: "weakref.WeakSet[Connection]" = weakref.WeakSet()
        self.lock = threading.RLock()
        self.queue: Deque[Turn] = collections.deque()
        self.left = False  # the ring: then no connection outlives its call

    def connections(self) -> List[Connection]:
        while True:
            try:
                return list(self.all)
            except RuntimeError:  # Another thread has opened or closed one meanwhile.
                pass

    def serve(self) -> None:
        """Gives what is free to those who wait, in their order."""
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
        """There may be room for another connection."""
        if self.queue:
            try:
                self.queue.popleft().comes()
            except IndexError:
                pass

    def vacate(self) -> None:
        """The node has failed: who waits for it shall look for another one."""
        for _ in range(len(self.queue)):
            self.vacant()

    def drop_idle(self) -> None:
        """But for those that are being opened: perhaps to a node that is far away."""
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
        """One that was left by a call without time, and can go on."""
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
                if one.stage != READY or one.settled():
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
    """The program may keep an exception, whose traceback would then keep a connection from being closed. Exceptions that the program itself
    was handling are left alone."""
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
        weakref.finalize(self, close_all, self.peers)  # also at the end of the program, which need not close() the store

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
        """Does what the rules of a call want."""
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
                steps.close()  # now: the program may keep the exception, and with it what the steps hold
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
                connection = self.take(peer, request)
                span = max(request.began + request.span - time.monotonic(), 0.001)
            else:
                if request.began > connection.until:  # idle for some time
                    connection.user = request
                    connection = self.checked(peer, connection, request)
                    span = min(span, max(request.began + span - time.monotonic(), 0.001))
            frame = request.frame(span)
            connection.user = request
            answer, size = connection.exchange(frame, request.number, span, request.began + request.span)
            request.sent, request.received = len(frame), size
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
            if span < 0.9 * request.whole:  # too little time, and the node may be well: its answer is dropped when it comes
                connection.begun = time.monotonic()
                peer.parked.append(connection)
            else:
                connection.close()
                peer.drop_idle()
            raise Lost("timed out waiting for a response", True) from None
        except BaseException as why:  # also a KeyboardInterrupt: the answer is still to come, and would be taken for the next one
            used = connection and connection.user is request
            if connection and used:
                connection.close()
            if used and (isinstance(why, codec.BadFrame) or isinstance(why, OSError) and why.errno is not None):
                peer.drop_idle()
                raise Lost(sentence(why), True) from None
            raise

    def checked(self, peer: Peer, connection: Connection, request: Try) -> Connection:
        """One that was idle: the node may have closed it, or been away. Then a new one, with its hello, must show that it is there."""
        old = [one for one in list(peer.idle) if request.began - one.until > IDLE_MAX]
        for one in old:
            try:
                peer.idle.remove(one)
            except ValueError:  # another thread has it
                continue
            one.close()
        if request.began - connection.until <= IDLE_MAX and not connection.broken():
            return connection
        connection.close()
        return self.take(peer, request)

    def take(self, peer: Peer, request: Try) -> Connection:
        """One that a call has left, a new one, or the next that is free if there are as many as allowed."""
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
                elif turn not in peer.queue:  # it was woken, and somebody else was faster
                    peer.queue.appendleft(turn)
                turn.lock.acquire(True, min(left, SLICE))
            if turn:  # the time of a try begins when it has a connection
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
            if self.closed.is_set:  # close() may not have seen it
                raise Lost(CLOSED, False, busy=True)
        except Late:
            if time.monotonic() < made.begun + OPENING:
                peer.parked.append(made)  # connecting may take longer than this call
            else:
                made.close()
            raise Lost("timed out while connecting", False) from None
        except (OSError, codec.BadFrame) as why:
            made.close()
            if isinstance(why, OSError) and why.errno is None:
                raise  # it comes from the program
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
        """Ends what is under way."""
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
        """In the child: the parent goes on with the connections, so only the copies are closed."""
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
