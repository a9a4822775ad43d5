"""A scripted node, which can misbehave in ways that a real node cannot be made to. It listens on loopback, with a thread for each
connection.

    node.does(get=[cut, answer(values=["tea"])])     the first get is cut off, and all later ones are answered

A step is a function that receives an Arrival and may answer it; returning False closes the connection. Calls without a script get the
standard response: a ring in which the case's nodes are the replicas of every key in their order, the value "tea", and new contexts.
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
ONE_INCREMENT = b"\xcdcrdt\1\1\0\1"  # the start of an operation that increments a top-level counter


class Arrival:
    """A request that the node has received."""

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
        """Closes the connection on which this request arrived. A case can call this at any time, not only in a script step."""
        with contextlib.suppress(OSError):
            self.plug.shutdown(socket.SHUT_RDWR)

    def send(self, result: bytes, kind: int = 2, number: bytes = b"") -> None:
        self.plug.sendall(self.framed(result, kind, number))

    def framed(self, result: bytes, kind: int = 2, number: bytes = b"") -> bytes:
        name = self.call.encode()
        body = b"\x80\1\0" + bytes([kind]) + len(name).to_bytes(4, "big") + name + (number or self.number) + result
        return len(body).to_bytes(4, "big") + body

    def result(self, **fields: Any) -> bytes:
        """Encodes the standard response, with the given fields replaced."""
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
        # `most` is the peak number of open connections, and `ended` counts the connections that closed while the node was running.
        self.accepted = self.most = self.ended = self.contexts = 0
        self.faults: list[str] = []
        self.held: dict[socket.socket, bytes] = {}
        self.epoch, self.ring = 1, ring([self.address])
        threading.Thread(target=self.accept, daemon=True).start()

    def does(self, **script: list[Step]) -> None:
        """Replaces the script of these calls, starting with the next request of each. The last step of a script repeats."""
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
                    break  # The client gave up while it was sending.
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
            "get": lambda: {"status": 1, **found, "achieved": achieved, "degraded": False},
            "put": lambda: {"status": 1, "context": context, "achieved": achieved, **counted},
            "remove": lambda: {"status": 1, "context": context, "achieved": achieved, "found": True},
            "exists": lambda: {"status": 1, "found": True, "siblings": 1, "achieved": achieved},
            "put_if": lambda: {"status": 1, "stored": True, "context": context, "achieved": achieved},
            "multi_get": lambda: {"status": 1, "items": [{"status": 1, "key": key, **found, "achieved": achieved, "degraded": False}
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
            self.port.shutdown(socket.SHUT_RDWR)  # This interrupts accept(), which would otherwise take one more connection.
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
    """Builds a ring. Without `claims`, the first address is the first replica of practically every key, and the others follow in their
    order."""
    if claims is None:
        claims = [(0, 0)] + [(2**64 - len(addresses) + at, at) for at in range(1, len(addresses))]
    function = {"equal_partitions": "xxh3", "ordered": "key_prefix"}.get(partitioner)
    return {"partitioner": partitioner, "token_function": function, "addresses": hash(tuple(addresses)) >> 1,
            "members": [{"node": f"{at + 1:016x}", "address": address, "datacentre": centres[at] if centres else "one", "rack": "r",
                         "capacity": 1} for at, address in enumerate(addresses)],
            "claims": [{"first": f"{first:016x}", "owner": owner} for first, owner in claims]}


def value(data: str | bytes, **more: Any) -> dict[str, Any]:
    return {"value": data, "written_us": 1_700_000_000_000_000, "dot": "0000000000000001:1:1", **more}


def is_open(plug: socket.socket) -> bool:
    """Whether the client still has the connection open. This notices a close before the thread that serves the connection does."""
    closing = select.poll()
    try:
        closing.register(plug, select.POLLRDHUP)
    except ValueError:  # The node has closed it.
        return False
    return not closing.poll(0)


# The steps of a script. Each one handles a request in a particular way.

def answer(after: float = 0, **fields: Any) -> Step:
    """Sends the standard response after `after` seconds, with the given fields replaced. `values` may be plain text."""
    if "values" in fields:
        fields["values"] = [one if isinstance(one, dict) else value(one) for one in fields["values"]]

    def step(arrival: Arrival) -> None:
        arrival.node.closing.wait(after)
        arrival.send(b"\x0c\0\0" + arrival.result(**fields) + b"\0")
    return step


def held(key: bytes, **fields: Any) -> Step:
    """Withholds the response until a request for `key` arrives on the same connection, or the connection closes. The response therefore
    comes late, when the client is already waiting for its next call. Later requests get no response."""
    late = answer(**fields)

    def step(arrival: Arrival) -> None:
        while (waits := arrival.plug.recv(65536, socket.MSG_PEEK)) and key not in waits:
            time.sleep(0.01)  # So far, only retries of the withheld call have arrived.
        late(arrival)
    return in_turn(step, silent)


def by_key(steps: dict[str, Step]) -> Step:
    """Chooses the step by the request's key, so that the order of arrival does not matter."""
    return lambda arrival: steps[arrival.request["key"].decode("latin-1")](arrival)


def in_turn(*steps: Step) -> Step:
    """Shares one sequence of steps between several nodes. Each request to any of them takes the next step, and the last step repeats."""
    left, lock = list(steps), threading.Lock()

    def step(arrival: Arrival) -> Any:
        with lock:
            one = left.pop(0) if len(left) > 1 else left[0]
        return one(arrival)
    return step


def echo(arrival: Arrival) -> None:
    """Answers a get or a multi_get with each key as its own value."""
    if arrival.call == "get":
        arrival.send(b"\x0c\0\0" + arrival.result(values=[value(arrival.request["key"])]) + b"\0")
        return
    items = [{**item, "values": [value(item["key"])]} for item in arrival.node.standard(arrival)["items"]]
    arrival.send(b"\x0c\0\0" + arrival.result(items=items) + b"\0")


def error(code: str, detail: str = "scripted", safe: bool = True, after_ms: int | None = None, landed: bool | None = None,
          reason: str | None = None, epoch: int | None = None) -> Step:
    """Sends an error. Without a `reason`, it is that of a node before API version 12."""
    failure = {"error_code": contract.CONSTANTS["ERROR_" + code], "detail": detail, "retry_safe": safe, "retry_after_ms": after_ms,
               "may_have_landed": not safe if landed is None else landed, "reason": reason, "achieved": None if epoch is None else {"epoch": epoch}}

    def step(arrival: Arrival) -> None:
        arrival.send(b"\x0c\0\1" + contract.write("StoreError", failure) + b"\0")
    return step


def as_written(frame: bytes) -> Step:
    """Sends a prepared response frame, with the request's sequence number filled in."""
    at = 12 + int.from_bytes(frame[8:12], "big")

    def step(arrival: Arrival) -> None:
        arrival.plug.sendall(frame[:at] + arrival.number + frame[at + 4:])
    return step


def cut(arrival: Arrival) -> bool:
    """Closes the connection after the request has been read."""
    return False


def hang(arrival: Arrival) -> bool:
    """Responds neither to this request nor to any later one on its connection."""
    while arrival.plug.recv(65536):
        pass
    return False


def silent(arrival: Arrival) -> None:
    """Does not respond to this request, but goes on serving the connection."""


def garbage(arrival: Arrival) -> None:
    arrival.plug.sendall(b"\0\0\0\x10" + os.urandom(16))


def half(arrival: Arrival) -> bool:
    arrival.plug.sendall(b"\0\0\1\0\x80\1\0\2")
    return False


def spoiled(arrival: Arrival) -> None:
    """Sends a complete frame for this call that contains a string longer than the frame."""
    arrival.send(b"\x0c\0\0\x0f\0\2\x0c\0\0\0\1\x0b\0\1\0\0\xff\xff" + b"tea")


def two_gigabytes(arrival: Arrival) -> None:
    """Sends a length prefix of 2 GB, followed by a few bytes."""
    arrival.plug.sendall(b"\x7f\xff\xff\xff\x80\1\0\2")


def of_another_call(arrival: Arrival) -> None:
    """Sends a valid response with the sequence number of another call."""
    arrival.send(b"\x0c\0\0" + arrival.result(values=[value("of another key")]) + b"\0", number=b"\x7f\0\0\x4d")


def together(arrival: Arrival) -> None:
    """Answers all requests that arrive on a connection within 0.2 s in a single write."""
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
    """Sends the response in four pieces, with the first cut inside the length prefix."""
    data = arrival.framed(b"\x0c\0\0" + arrival.result() + b"\0")
    for piece in (data[:1], data[1:9], data[9:-1], data[-1:]):
        arrival.plug.sendall(piece)
        arrival.node.closing.wait(0.05)


def newer(arrival: Arrival) -> None:
    """Sends the standard response to a get, with unknown fields of every Thrift type added."""
    unknown = (b"\x02\3\xe8\1" b"\x03\3\xe9\7" b"\x04\3\xea" + struct.pack(">d", 1.5) + b"\x06\3\xeb\0\7" b"\x08\3\xec\0\0\0\7"
               b"\x0a\3\xed" + bytes(8) + b"\x0b\3\xee\0\0\0\3new" b"\x0c\3\xef\x08\0\1\0\0\0\7\0"
               b"\x0d\3\xf0\x0b\x08\0\0\0\1\0\0\0\1k\0\0\0\7" b"\x0e\3\xf1\x08\0\0\0\2" + bytes(8) + b"\x0f\3\xf2\x0c\0\0\0\1\x0b\0\1\0\0\0\1x\0")
    version = contract.write("VersionValue", value("tea"))[:-1] + unknown + b"\0"
    result = arrival.result()
    plain = contract.write("VersionValue", value("tea"))
    arrival.send(b"\x0c\0\0" + unknown + result.replace(plain, version)[:-1] + unknown + b"\0" + b"\0")


def unknown_method(arrival: Arrival) -> None:
    """Responds like a node that does not know the call, with a TApplicationException of type 1."""
    arrival.send(b"\x0b\0\1" + len(b"unknown method").to_bytes(4, "big") + b"unknown method" + b"\x08\0\2\0\0\0\1\0", kind=3)
