"""One connection of a blocking program. It can be opened in several goes: a call that has no more time leaves the rest to the next."""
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
OPENING = 2.0  # seconds, however little time each call has
Answer = Tuple[Optional[Fields], Optional[Fields]]
CONNECTING, SHAKING_HANDS, GREETING, GREETED, READY = range(5)


class Late(Exception):
    """The time is over, and nothing is lost: what is to come can be waited for later."""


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
    """As the system looks them up. Each has what a socket wants."""
    host, port = host_and_port(node)
    try:
        return list(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
    except UnicodeError as why:  # a name that cannot be one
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
    """Calls `on_close` when it is closed. The pool refers to a connection in use only weakly, so one that an exception has torn from its
    call is closed by the garbage collector."""

    __slots__ = ("on_close", "plug", "span", "until", "system", "user", "owed", "stage", "begun", "since", "left", "__weakref__")

    def __init__(self, on_close: Callable[[Connection], None]) -> None:
        self.on_close, self.stage, self.begun = on_close, CONNECTING, time.monotonic()
        self.plug: Any = None
        self.span, self.until, self.since, self.system, self.owed = 0.0, 0.0, 0.0, False, 0
        self.user: Any = None  # the call that is on it
        self.left: List[Tuple[Any, ...]] = []  # addresses to try yet

    def __del__(self) -> None:
        try:
            self.close()
        except Exception:  # at the end of the program anything may be gone
            pass

    def close(self) -> None:
        if self.plug:
            self.plug.close()
        self.on_close(self)

    def open(self, addresses: List[Tuple[Any, ...]], name: str, tls: Optional[ssl.SSLContext], hello: bytes,
             greeted: Callable[[Optional[Fields], Optional[Fields]], None], until: float) -> None:
        """Goes on until the node has answered `hello`: a process that hangs takes connections, too."""
        if self.stage == CONNECTING:
            if not self.plug:
                self.left = addresses
                self.begin()
            while True:
                end = min(until, self.since + PATIENCE) if self.left else until  # of several addresses one may lead nowhere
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
        # The system keeps the time, since Python's own time-outs cost a poll() for each read and write. Not under TLS, and not
        # where a library such as gevent has put its own sockets in place of Python's.
        self.system = not tls and os.name == "posix" and type(self.plug).recv is _socket.socket.recv
        self.stage, self.until = READY, time.monotonic()

    def begin(self) -> None:
        """With the next address."""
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
        """A whole answer. Late: nothing of it has come."""
        try:
            data: bytes = self.plug.recv(65536)
        except (BlockingIOError, socket.timeout) as why:
            self.late(why, until)
        if len(data) < 4 or len(data) != 4 + int.from_bytes(data[:4], "big"):
            data = self.rest(data, until)
        return data

    def late(self, why: OSError, until: float, midway: bool = False) -> NoReturn:
        """Raises Late for a timeout, or BadFrame if it came `midway` through a frame, which leaves the connection unusable. A TimeoutError
        from a signal handler is passed on; it has no errno and comes before the deadline."""
        if why.errno is None and (self.system or time.monotonic() < until - 0.01):
            raise why
        raise (codec.BadFrame("timed out waiting for a response") if midway else Late()) from None

    def rest(self, data: bytes, until: float) -> bytes:
        """An answer that comes in pieces."""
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
        """Whether the node has closed it while it was idle: nothing else would make it readable."""
        return ready(self.plug, False, 0)

    def settled(self) -> bool:
        """Whether nothing is to come any more from the call that left it. The late answer is dropped."""
        if not ready(self.plug, False, 0):
            return False
        codec.answer(self.read(time.monotonic() + 1)[4:], self.owed)
        self.owed = 0
        return True
