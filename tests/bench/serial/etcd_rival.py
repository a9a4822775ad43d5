"""Runs three members of etcd, and a closed loop of linearizable gets or compare-and-set transactions against them.

Debian's etcd includes no load generator, and its JSON gateway would cost it more CPU time than gRPC. This module therefore encodes
the few HTTP/2 frames and protobuf fields itself, as clients/cli/bench/grpc_frames.h does for gets and puts.
"""

import selectors
import socket
import statistics
import subprocess
import time
from collections.abc import Iterator

DATA, HEADERS, SETTINGS, WINDOW = 0, 1, 4, 8
END_STREAM, END_HEADERS = 1, 4
HEAD_BYTES = 9
PATIENCE_S = 30


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | bytes) -> bytes:
    return varint(number << 3) + varint(value) if isinstance(value, int) else varint(number << 3 | 2) + varint(len(value)) + value


def fields(message: bytes) -> tuple[dict[int, int], dict[int, bytes]]:
    """Decodes a protobuf message into its integer fields and its string fields, each by field number."""
    rest: Iterator[int] = iter(message)

    def number(byte: int) -> int:
        return byte if byte < 128 else byte & 127 | number(next(rest)) << 7

    numbers, strings, at = {}, {}, 0
    while at < len(message):
        rest = iter(message[at:at + 20])
        tag, value = number(next(rest)), number(next(rest))
        at += len(varint(tag)) + len(varint(value))
        if tag & 7 == 0:
            numbers[tag >> 3] = value
        else:
            strings[tag >> 3] = message[at:at + value]
            at += value
    return numbers, strings


def frame(kind: int, flags: int, stream: int, body: bytes) -> bytes:
    return len(body).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + body


class Connection:
    """A gRPC connection to etcd. No other connection writes its keys, so every compare-and-set succeeds."""

    def __init__(self, port: int, keys: list[bytes], value: bytes) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        all_the_room = (0x7FFF_FFFF - 65_535).to_bytes(4, "big")
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"") + frame(WINDOW, 0, 0, all_the_room))
        self.keys, self.value, self.revisions = keys, value, dict.fromkeys(keys, 0)
        self.calls, self.sent, self.heard, self.answer = 0, 0.0, b"", b""

    def send(self, writes: bool) -> None:
        self.calls += 1
        key = self.keys[self.calls % len(self.keys)]
        if writes:
            unchanged = field(2, 2) + field(3, key) + field(6, self.revisions[key])  # compares the key's mod_revision with the last one seen
            message = field(1, unchanged) + field(2, field(2, field(1, key) + field(2, self.value)))
        else:
            message = field(1, key)
        # The HTTP/2 headers in HPACK, without Huffman coding or the dynamic table: :method POST, :scheme http, :path, :authority,
        # content-type and te.
        headers = b"\x83\x86" + b"".join(name + bytes([len(text)]) + text for name, text in (
            (b"\x04", b"/etcdserverpb.KV/Txn" if writes else b"/etcdserverpb.KV/Range"), (b"\x01", b"127.0.0.1"),
            (b"\x0f\x10", b"application/grpc"), (b"\0\2te", b"trailers")))
        stream, self.sent, self.answer = 2 * self.calls - 1, time.monotonic(), b""
        self.socket.sendall(frame(HEADERS, END_HEADERS, stream, headers) +
                            frame(DATA, END_STREAM, stream, b"\0" + len(message).to_bytes(4, "big") + message))

    def hear(self, writes: bool) -> bool:
        """Reads from the socket and returns whether the response is complete. Raises an error if the call failed."""
        more = self.socket.recv(65536)
        if not more:
            raise ConnectionError("etcd has closed a connection")
        self.heard += more
        while len(self.heard) >= (end := HEAD_BYTES + int.from_bytes(self.heard[:3], "big")):
            kind, flags, body, self.heard = self.heard[3], self.heard[4], self.heard[HEAD_BYTES:end], self.heard[end:]
            if kind == DATA:
                self.answer += body
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                self.take(writes)
                return True
        return False

    def take(self, writes: bool) -> None:
        numbers, strings = fields(self.answer[5:])
        if not (numbers.get(2) if writes else self.value in strings.get(2, b"")):
            raise ConnectionError("etcd has refused a call, or its answer is wrong: %r" % self.answer[:100])
        if writes:
            self.revisions[self.keys[self.calls % len(self.keys)]] = fields(strings[1])[0][3]


class Etcd:
    def __init__(self, folder: str, ports: list[int], *options: str) -> None:
        """`ports` holds three client ports followed by three peer ports. `options` are passed to each member."""
        self.ports = ports[:3]
        self.connections: list[Connection] = []
        urls = ["http://127.0.0.1:%d" % port for port in ports]
        members = ",".join("e%d=%s" % (number, urls[3 + number]) for number in range(3))
        self.processes = [subprocess.Popen(
            ["etcd", "--name", "e%d" % number, "--data-dir", "%s/e%d" % (folder, number), "--listen-client-urls", urls[number],
             "--advertise-client-urls", urls[number], "--listen-peer-urls", urls[3 + number], "--initial-advertise-peer-urls",
             urls[3 + number], "--initial-cluster", members, *options], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            for number in range(3)]

    def fill(self, connections: int, keys: int, value_bytes: int) -> None:
        """Opens the connections and writes every key. The first writes wait until etcd has elected a leader."""
        self.connections = [Connection(self.ports[number % 3], [b"key-%012d" % key for key in range(number, keys, connections)], b"v" * value_bytes)
                            for number in range(connections)]
        while not all(all(one.revisions.values()) for one in self.connections):
            self.run(True, 0.5)

    def run(self, writes: bool, seconds: float) -> tuple[int, float]:
        """Runs the load, and returns the number of calls and their median latency in microseconds."""
        taken, end = [], time.monotonic() + seconds
        with selectors.DefaultSelector() as busy:
            for one in self.connections:
                busy.register(one.socket, selectors.EVENT_READ, one)
                one.send(writes)
            while busy.get_map():
                ready = busy.select(PATIENCE_S)
                if not ready:
                    raise TimeoutError("etcd has not answered for %d s" % PATIENCE_S)
                for one in (key.data for key, _ in ready if key.data.hear(writes)):
                    taken.append(time.monotonic() - one.sent)
                    if time.monotonic() < end:
                        one.send(writes)
                    else:
                        busy.unregister(one.socket)
        return len(taken), statistics.median(taken) * 1e6

    def kill(self) -> None:
        for one in self.connections:
            one.socket.close()
        for process in self.processes:
            process.kill()
            process.wait()
