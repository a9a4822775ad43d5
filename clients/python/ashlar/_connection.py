"""A connection of the blocking client. Opening it can be resumed: if a call runs out of time, the next call continues the handshake."""
from __future__ import annotations

import _socket
import os
import select
import socket
import ssl
import struct
import time
from typing import Any, Callable, List, NoReturn, Optional, Tuple

from . import _codec as codec
from ._codec import Fields
from ._nodes import PATIENCE

CLOSED = "the store was closed"
OPENING = 2.0  # seconds allowed for opening a connection, however short the timeouts of the calls are
Answer = Tuple[Optional[Fields], Optional[Fields]]
CONNECTING, SHAKING_HANDS, GREETING, GREETED, READY = range(5)


class Late(Exception):
    """The deadline has passed, but the connection is intact, so a later call can go on waiting."""


def host_and_port(address: str) -> Tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def keep_alive(plug: socket.socket) -> None:
    plug.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    plug.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)


def sentence(why: BaseException) -> str:
    if isinstance(why, (BlockingIOError, TimeoutError, socket.timeout, Late)):
        return "timed out waiting for a response"
    return (why.strerror if isinstance(why, OSError) and not isinstance(why, ssl.SSLError) else "") or str(why) or type(why).__name__


def addresses_of(node: str) -> List[Tuple[Any, ...]]:
    """Resolves the node's host name, and returns the results of getaddrinfo()."""
    host, port = host_and_port(node)
    try:
        return list(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
    except UnicodeError as why:  # The host name is malformed.
        raise socket.gaierror(socket.EAI_NONAME, f"no such host: {why}") from None


def written(address: Tuple[Any, ...]) -> str:
    host, port = address[4][:2]
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def ready(plug: socket.socket, writing: bool, seconds: float) -> bool:
    if hasattr(select, "poll"):
        poll = select.poll()
        poll.register(plug, select.POLLOUT if writing else select.POLLIN)
        return bool(poll.poll(max(seconds, 0) * 1000))
    here = [plug]
    return any(select.select([] if writing else here, here if writing else [], here, max(seconds, 0)))


class Connection:
    """A connection to a node. It calls `on_close` when it is closed. While a call uses it, the pool holds only a weak reference, so the
    garbage collector closes a connection that an interrupted call never returned."""

    __slots__ = ("on_close", "plug", "span", "until", "system", "user", "owed", "stage", "begun", "opened", "since", "left", "__weakref__")

    def __init__(self, on_close: Callable[[Connection], None]) -> None:
        self.on_close, self.stage, self.begun = on_close, CONNECTING, time.monotonic()
        self.opened = self.begun  # Unlike `begun`, this does not change when the connection is parked.
        self.plug: Any = None
        self.span, self.until, self.since, self.system, self.owed = 0.0, 0.0, 0.0, False, 0
        self.user: Any = None  # the request that is using the connection
        self.left: List[Tuple[Any, ...]] = []  # the addresses that have not been tried yet

    def __del__(self) -> None:
        try:
            self.close()
        except Exception:  # While the interpreter exits, modules may already be gone.
            pass

    def close(self) -> None:
        if self.plug:
            self.plug.close()
        self.on_close(self)

    def open(self, addresses: List[Tuple[Any, ...]], name: str, tls: Optional[ssl.SSLContext], hello: bytes,
             greeted: Callable[[Optional[Fields], Optional[Fields]], None], until: float) -> None:
        """Opens the connection, or resumes opening it. It is ready only once the node has answered `hello`, because a process that hangs
        still accepts connections."""
        if self.stage == CONNECTING:
            if not self.plug:
                self.left = addresses
                self.begin()
            while True:
                # If other addresses remain, do not wait long for this one, which may be unreachable.
                end = min(until, self.since + PATIENCE) if self.left else until
                if ready(self.plug, True, end - time.monotonic()):
                    error = self.plug.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
                    if not error:
                        break
                    if not self.left:
                        raise OSError(error, os.strerror(error))
                elif end == until:
                    raise Late
                self.begin()
            keep_alive(self.plug)
            if tls:
                self.plug = tls.wrap_socket(self.plug, server_hostname=name, do_handshake_on_connect=False)
            self.stage = SHAKING_HANDS
        self.plug.settimeout(max(until - time.monotonic(), 0.001))
        try:
            if self.stage == SHAKING_HANDS:
                if tls:
                    self.plug.do_handshake()
                self.stage = GREETING
            if self.stage == GREETING:
                self.plug.sendall(hello)
                self.stage = GREETED
        except socket.timeout as why:
            self.late(why, until)
        greeted(*codec.answer(self.read(until)[4:], 0))
        # Prefer the operating system's socket timeouts, because Python's own cost a poll() for each read and write. That is not possible
        # with TLS, or if a library such as gevent has replaced Python's sockets.
        self.system = not tls and os.name == "posix" and type(self.plug).recv is _socket.socket.recv
        self.stage, self.until = READY, time.monotonic()

    def begin(self) -> None:
        """Starts to connect to the next address."""
        family, kind, protocol, _, address = self.left[0]
        self.left = self.left[1:]
        if self.plug:
            self.plug.close()
        self.plug = socket.socket(family, kind, protocol)
        self.plug.setblocking(False)
        self.since = time.monotonic()
        self.plug.connect_ex(address)

    def exchange(self, frame: bytes, number: int, span: float, until: float) -> Tuple[Answer, int]:
        plug = self.plug
        if span != self.span:
            self.span = span
            if self.system:
                plug.settimeout(None)
                limit = struct.pack("ll", int(span), int(span % 1 * 1e6) or 1)
                plug.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, limit)
                plug.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, limit)
            else:
                plug.settimeout(span)
        try:
            plug.sendall(frame)
        except (BlockingIOError, socket.timeout) as why:
            self.late(why, until, midway=True)
        data = self.read(until)
        self.until = until
        return codec.answer(data[4:], number), len(data)

    def read(self, until: float) -> bytes:
        """Reads a complete response. Raises Late if none of it has arrived by `until`."""
        try:
            data: bytes = self.plug.recv(65536)
        except (BlockingIOError, socket.timeout) as why:
            self.late(why, until)
        if len(data) < 4 or len(data) != 4 + int.from_bytes(data[:4], "big"):
            data = self.rest(data, until)
        return data

    def late(self, why: OSError, until: float, midway: bool = False) -> NoReturn:
        """Turns a socket timeout into Late, or into BadFrame if it came `midway` through a frame. A TimeoutError from the application's
        signal handler is re-raised instead; such an error has no errno and comes before the deadline."""
        if why.errno is None and (self.system or time.monotonic() < until - 0.01):
            raise why
        raise (codec.BadFrame("timed out waiting for a response") if midway else Late()) from None

    def rest(self, data: bytes, until: float) -> bytes:
        """Reads the remainder of a response that arrives in several pieces."""
        pieces, size, wanted = [data], len(data), 4
        while data:
            if size >= 4 and wanted == 4:
                pieces = [b"".join(pieces)]
                wanted += int.from_bytes(pieces[0][:4], "big")
                if wanted > codec.ANSWER_MAX:
                    raise codec.BadFrame(f"malformed response: it claims to have {wanted} bytes")
            if size > wanted:
                raise codec.BadFrame("unexpected data after the response")
            if size == wanted and wanted > 4:
                return b"".join(pieces)
            if time.monotonic() > until:
                raise codec.BadFrame("timed out waiting for a response")
            try:
                data = self.plug.recv(1 << 20)
            except (BlockingIOError, socket.timeout) as why:
                self.late(why, until, midway=True)
            pieces.append(data)
            size += len(data)
        raise codec.BadFrame("the node closed the connection")

    def broken(self) -> bool:
        """Whether the node has closed this idle connection. Nothing else can make an idle connection readable."""
        return ready(self.plug, False, 0)

    def drop_late_response(self) -> bool:
        """Discards the late response to the call that abandoned this connection. Returns False if that response has not arrived yet."""
        if not ready(self.plug, False, 0):
            return False
        codec.answer(self.read(time.monotonic() + 1)[4:], self.owed)
        self.owed = 0
        return True
