"""A node that answers by script: what no real node can be made to do. Framed binary, a thread for each connection, on loopback.

    node.does(get=[cut, answer(values=["tea"])])     the 1st get is cut off, all later ones are answered

A step is a function that gets the Arrival and answers it, or not; False closes the connection. Calls without a script get the
standard answer: a ring in which all nodes of the case own every key in their order, the value "tea", and new contexts.
"""
from __future__ import annotations

import contextlib
import os
import select
import socket
import ssl
import struct
import threading
import time
from collections.abc import Callable
from typing import Any

import contract

Step = Callable[["Arrival"], Any]
ONE_INCREMENT = b"\xcdcrdt\1\1\0\1"  # of a counter that is no field of a map


class Arrival:
    """One request that came in."""

    def __init__(self, node: "Node", plug: socket.socket, frame: bytes, connection: int) -> None:
        self.node, self.plug, self.frame, self.connection, self.at = node, plug, frame, connection, time.monotonic()
        size = int.from_bytes(frame[4:8], "big")
        self.call, self.number = frame[8:8 + size].decode(), frame[8 + size:12 + size]
        if frame[:4] != b"\x80\1\0\1" or frame[12 + size:15 + size] != b"\x0c\0\1" or self.call not in contract.CALLS:
            raise ValueError(f"no request: {frame[:40]!r}")
        self.request, end = contract.read(contract.CALLS[self.call][0], frame, 15 + size)
        if frame[end:] != b"\0":
            raise ValueError(f"bytes after the request: {frame[end:][:40]!r}")

    def is_open(self) -> bool:
        return is_open(self.plug)

    def cut(self) -> None:
        """Closes the connection of this request from outside its step."""
        with contextlib.suppress(OSError):
            self.plug.shutdown(socket.SHUT_RDWR)

    def send(self, result: bytes, kind: int = 2, number: bytes = b"") -> None:
        self.plug.sendall(self.framed(result, kind, number))

    def framed(self, result: bytes, kind: int = 2, number: bytes = b"") -> bytes:
        name = self.call.encode()
        body = b"\x80\1\0" + bytes([kind]) + len(name).to_bytes(4, "big") + name + (number or self.number) + result
        return len(body).to_bytes(4, "big") + body

    def result(self, **fields: Any) -> bytes:
        """The response struct: the standard answer, with other fields where they are given."""
        return contract.write(contract.CALLS[self.call][1], {**self.node.standard(self), **fields})


class Node:
    def __init__(self, host: str = "127.0.0.1", port: int = 0) -> None:
        self.port = socket.create_server((host, port), backlog=1024)
        self.address = f"{host}:{self.port.getsockname()[1]}"
        self.tls: ssl.SSLContext | None = None
        self.script: dict[str, list[Step]] = {}
        self.seen: list[Arrival] = []
        self.lock, self.closing = threading.RLock(), threading.Event()
        self.plugs: set[socket.socket] = set()
        self.accepted = self.most = self.ended = self.contexts = 0  # ended: connections that the client closed
        self.faults: list[str] = []
        self.held: dict[socket.socket, bytes] = {}
        self.epoch, self.ring = 1, ring([self.address])
        threading.Thread(target=self.accept, daemon=True).start()

    def does(self, **script: list[Step]) -> None:
        """Replaces the script of these calls; it begins with the next arrival of each."""
        with self.lock:
            self.script.update({call: list(steps) for call, steps in script.items()})

    def calls(self, call: str) -> list[Arrival]:
        with self.lock:
            return [one for one in self.seen if one.call == call]

    def accept(self) -> None:
        while True:
            try:
                plug, _ = self.port.accept()
            except OSError:
                return
            with self.lock:
                self.accepted += 1
                self.plugs.add(plug)
                self.most = max(self.most, sum(map(is_open, self.plugs)))
            threading.Thread(target=self.serve, args=(plug, self.accepted), daemon=True).start()

    def serve(self, plug: socket.socket, connection: int) -> None:
        source = plug.makefile("rb")
        try:
            if self.tls:
                with self.lock:
                    self.plugs.discard(plug)
                    plug = self.tls.wrap_socket(plug, server_side=True, do_handshake_on_connect=False)
                    self.plugs.add(plug)
                plug.do_handshake()
                source = plug.makefile("rb")
            while len(head := source.read(4)) == 4:
                size = int.from_bytes(head, "big")
                frame = source.read(size)
                if len(frame) < size:
                    break  # the client has given up while it was sending
                arrival = Arrival(self, plug, frame, connection)
                with self.lock:
                    self.seen.append(arrival)
                    steps = self.script.get(arrival.call) or [answer()]
                    step = steps.pop(0) if len(steps) > 1 else steps[0]
                if step(arrival) is False:
                    break
        except (ValueError, IndexError, struct.error) as fault:
            self.faults.append(f"{type(fault).__name__}: {fault}")
        except OSError:
            pass
        finally:
            with self.lock:
                self.plugs.discard(plug)
                self.ended += not self.closing.is_set()
            source.close()
            plug.close()

    def standard(self, arrival: Arrival) -> dict[str, Any]:
        request, achieved = arrival.request, {"answered": 2, "owners": 2, "synced": 2, "hints": 0, "needed": 2, "replicas": 3,
                                              "epoch": self.epoch, "merged": False}
        with self.lock:
            self.contexts += 1
            context = f"context {self.contexts} of {self.address}"
        found: dict[str, Any] = {"values": [value("" if request.get("without_values") else "tea")], "context": context}
        counted = {"sum": 42} if request.get("value", b"").startswith(ONE_INCREMENT) else {}
        answers: dict[str, Callable[[], dict[str, Any]]] = {
            "hello": lambda: {"status": 1, "api_version": contract.CONSTANTS["API_VERSION"], "server_version": "0.6.0", "cluster": "scripted", "node": "0" * 15 + "1",
                              "epoch": self.epoch, "entry_bytes_max": 10240, "batch_max": 1000, "page_max": 1000,
                              "partitioner": self.ring["partitioner"], "frame_bytes_max": 16 << 20},
            "ring": lambda: {"status": 1, "epoch": self.epoch, **self.ring},
            "get": lambda: {"status": 1, **found, "achieved": achieved},
            "put": lambda: {"status": 1, "context": context, "achieved": achieved, **counted},
            "remove": lambda: {"status": 1, "context": context, "achieved": achieved, "found": True},
            "exists": lambda: {"status": 1, "found": True, "siblings": 1, "achieved": achieved},
            "put_if": lambda: {"status": 1, "stored": True, "context": context, "achieved": achieved},
            "multi_get": lambda: {"status": 1, "items": [{"status": 1, "key": key, **found, "achieved": achieved}
                                                         for key in request["keys"]]},
            "multi_put": lambda: {"status": 1, "items": [{"status": 1, "key": item["key"], "context": context, "achieved": achieved}
                                                         for item in request["items"]]},
            "create_table": lambda: {"status": 1, "table": {"name": request["name"], "id": 7, "replicas": 3, "per_datacentre": [], "ttl_s": 0}},
            "settle": lambda: {"status": 1, "stored": True, "context": context, "achieved": achieved},
            "increment": lambda: {"status": 1, "outcome": contract.CONSTANTS["INCREMENT_APPLIED"], "value": 42, "achieved": achieved},
            "set_table": lambda: answers["create_table"](),
            "scan": lambda: {"status": 1, "entries": [{"key": "cup", **found}], "achieved": achieved},
            "wait_for_write": lambda: {"status": 1, "mark": context, "changed": True},
            "changes": lambda: {"status": 1, "changes": [], "position": request.get("position", "now"), "snapshot_begins": False,
                                "snapshot_ends": False, "caught_up": True, "lag_us": 0, "unreachable": 0},
        }
        return answers[arrival.call]()

    def close(self) -> None:
        self.closing.set()
        try:
            self.port.shutdown(socket.SHUT_RDWR)  # ends accept(), which else would take one more connection
        except OSError:
            pass
        self.port.close()
        self.close_connections()

    def close_connections(self) -> None:
        with self.lock:
            for plug in self.plugs:
                try:
                    plug.shutdown(socket.SHUT_RDWR)
                except OSError:
                    pass


def ring(addresses: list[str], claims: list[tuple[int, int]] | None = None, centres: list[str] | None = None,
         partitioner: str = "equal_partitions") -> dict[str, Any]:
    """Without claims the first address owns every key that a test will meet, then come the others in their order."""
    if claims is None:
        claims = [(0, 0)] + [(2**64 - len(addresses) + at, at) for at in range(1, len(addresses))]
    return {"partitioner": partitioner, "addresses": hash(tuple(addresses)) >> 1,
            "members": [{"node": f"{at + 1:016x}", "address": address, "datacentre": centres[at] if centres else "one", "rack": "r",
                         "capacity": 1} for at, address in enumerate(addresses)],
            "claims": [{"first": f"{first:016x}", "owner": owner} for first, owner in claims]}


def value(data: str | bytes, **more: Any) -> dict[str, Any]:
    return {"value": data, "written_us": 1_700_000_000_000_000, "dot": "0000000000000001:1:1", **more}


def is_open(plug: socket.socket) -> bool:
    """Whether the client has not closed it. The thread that serves it may not know yet, and may not have read its last request."""
    closing = select.poll()
    try:
        closing.register(plug, select.POLLRDHUP)
    except ValueError:  # The node has closed it.
        return False
    return not closing.poll(0)


# The steps.

def answer(after: float = 0, **fields: Any) -> Step:
    """The standard answer, with these fields instead; `values` may be plain text."""
    if "values" in fields:
        fields["values"] = [one if isinstance(one, dict) else value(one) for one in fields["values"]]

    def step(arrival: Arrival) -> None:
        arrival.node.closing.wait(after)
        arrival.send(b"\x0c\0\0" + arrival.result(**fields) + b"\0")
    return step


def held(key: bytes, **fields: Any) -> Step:
    """The standard answer, late: when a request with this key waits behind it, or the connection is closed. Only once: others get none."""
    late = answer(**fields)

    def step(arrival: Arrival) -> None:
        while (waits := arrival.plug.recv(65536, socket.MSG_PEEK)) and key not in waits:
            time.sleep(0.01)  # a repeat of the same call
        late(arrival)
    return in_turn(step, silent)


def by_key(steps: dict[str, Step]) -> Step:
    """What becomes of a call depends on its key, not on which one comes first."""
    return lambda arrival: steps[arrival.request["key"].decode("latin-1")](arrival)


def in_turn(*steps: Step) -> Step:
    """For several nodes: the first call to any of them takes the first step, and all after the last take the last."""
    left, lock = list(steps), threading.Lock()

    def step(arrival: Arrival) -> Any:
        with lock:
            one = left.pop(0) if len(left) > 1 else left[0]
        return one(arrival)
    return step


def echo(arrival: Arrival) -> None:
    """A get or multi_get answers with each key as its value."""
    if arrival.call == "get":
        arrival.send(b"\x0c\0\0" + arrival.result(values=[value(arrival.request["key"])]) + b"\0")
        return
    items = [{**item, "values": [value(item["key"])]} for item in arrival.node.standard(arrival)["items"]]
    arrival.send(b"\x0c\0\0" + arrival.result(items=items) + b"\0")


def error(code: str, detail: str = "scripted", safe: bool = True, after_ms: int | None = None, landed: bool | None = None) -> Step:
    failure = {"error_code": contract.CONSTANTS["ERROR_" + code], "detail": detail, "retry_safe": safe, "retry_after_ms": after_ms,
               "may_have_landed": not safe if landed is None else landed}

    def step(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\1" + contract.write("StoreError", failure) + b"\0")
    return step


def as_written(frame: bytes) -> Step:
    """The bytes of an answer, with the number of the call."""
    at = 12 + int.from_bytes(frame[8:12], "big")

    def step(arrival: Arrival) -> None:
        arrival.plug.sendall(frame[:at] + arrival.number + frame[at + 4:])
    return step


def cut(arrival: Arrival) -> bool:
    """The request was read, and the connection closes."""
    return False


def hang(arrival: Arrival) -> bool:
    """No answer, and nothing else on this connection."""
    while arrival.plug.recv(65536):
        pass
    return False


def silent(arrival: Arrival) -> None:
    """No answer. What comes behind it on this connection is read."""


def garbage(arrival: Arrival) -> None:
    arrival.plug.sendall(b"\0\0\0\x10" + os.urandom(16))


def half(arrival: Arrival) -> bool:
    arrival.plug.sendall(b"\0\0\1\0\x80\1\0\2")
    return False


def spoiled(arrival: Arrival) -> None:
    """A whole frame for this call, in which a text is longer than the frame."""
    arrival.send(b"\x0c\0\0\x0f\0\2\x0c\0\0\0\1\x0b\0\1\0\0\xff\xff" + b"tea")


def two_gigabytes(arrival: Arrival) -> None:
    """A length of 2 GB, and a few bytes."""
    arrival.plug.sendall(b"\x7f\xff\xff\xff\x80\1\0\2")


def of_another_call(arrival: Arrival) -> None:
    """A good answer with the number of another call."""
    arrival.send(b"\x0c\0\0" + arrival.result(values=[value("of another key")]) + b"\0", number=b"\x7f\0\0\x4d")


def together(arrival: Arrival) -> None:
    """What is asked on a connection within 0.2 s is answered in one piece."""
    node, plug = arrival.node, arrival.plug

    def flush() -> None:
        with node.lock:
            data = node.held.pop(plug, b"")
        try:
            plug.sendall(data)
        except OSError:
            pass
    with node.lock:
        if plug not in node.held:
            threading.Timer(0.2, flush).start()
        node.held[plug] = node.held.get(plug, b"") + arrival.framed(
            b"\x0c\0\0" + arrival.result(values=[value(arrival.request["key"])]) + b"\0")


def in_pieces(arrival: Arrival) -> None:
    """The answer in four pieces, the first within its length."""
    data = arrival.framed(b"\x0c\0\0" + arrival.result() + b"\0")
    for piece in (data[:1], data[1:9], data[9:-1], data[-1:]):
        arrival.plug.sendall(piece)
        arrival.node.closing.wait(0.05)


def newer(arrival: Arrival) -> None:
    """The standard answer of a get with fields of every type that this contract does not have."""
    unknown = (b"\x02\3\xe8\1" b"\x03\3\xe9\7" b"\x04\3\xea" + struct.pack(">d", 1.5) + b"\x06\3\xeb\0\7" b"\x08\3\xec\0\0\0\7"
               b"\x0a\3\xed" + bytes(8) + b"\x0b\3\xee\0\0\0\3new" b"\x0c\3\xef\x08\0\1\0\0\0\7\0"
               b"\x0d\3\xf0\x0b\x08\0\0\0\1\0\0\0\1k\0\0\0\7" b"\x0e\3\xf1\x08\0\0\0\2" + bytes(8) + b"\x0f\3\xf2\x0c\0\0\0\1\x0b\0\1\0\0\0\1x\0")
    version = contract.write("VersionValue", value("tea"))[:-1] + unknown + b"\0"
    result = arrival.result()
    plain = contract.write("VersionValue", value("tea"))
    arrival.send(b"\x0c\0\0" + unknown + result.replace(plain, version)[:-1] + unknown + b"\0" + b"\0")


def unknown_method(arrival: Arrival) -> None:
    """What a node says that does not know the call: Thrift's application exception, type 1."""
    arrival.send(b"\x0b\0\1" + len(b"unknown method").to_bytes(4, "big") + b"unknown method" + b"\x08\0\2\0\0\0\1\0", kind=3)
