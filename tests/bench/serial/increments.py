#!/usr/bin/python3
"""Compares the throughput of increments and of plain puts when 64 clients write one key of a serial table on three nodes.

    tests/bench/serial/increments.py [--build DIR] [--quick] [--json]

Each client is a closed loop on a connection of its own to the key's leader. The two kinds of request take turns, and the figures are the
medians of the rounds. The run fails if a request fails, or if the counter differs from the number of increments that were acknowledged.
"""

import argparse
import json
import os
import selectors
import socket
import statistics
import struct
import sys
import time
from typing import Any

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
CLIENTS = 64
KEY = b"hits"


def frame_of(call: str, request: Any) -> bytes:
    import client  # type: ignore[import]

    out = client.TTransport.TMemoryBuffer()
    getattr(client.Ashlar.Client(client.TBinaryProtocol.TBinaryProtocol(out)), "send_" + call)(request)
    return struct.pack(">I", len(out.getvalue())) + bytes(out.getvalue())


def closed_loops(port: int, call: str, frame: bytes, seconds: float) -> tuple[int, float]:
    """Returns the number of answers and the time that they took. Frames are encoded once, so that the client is not the bottleneck."""
    result_at = 4 + 4 + 4 + len(call) + 4  # The result follows the frame length, the version, the method name and the sequence number.
    answers, begun = 0, time.monotonic()
    with selectors.DefaultSelector() as waiting:
        for _ in range(CLIENTS):
            connection = socket.create_connection(("127.0.0.1", port))
            waiting.register(connection, selectors.EVENT_READ, (connection, bytearray()))
            connection.sendall(frame)
        while waiting.get_map():
            for ready, _ in waiting.select():
                connection, answer = ready.data
                answer += connection.recv(4096) or sys.exit("the node closed a connection")
                if len(answer) < 4 + int.from_bytes(answer[:4], "big"):
                    continue
                if answer[result_at:result_at + 3] != b"\x0c\x00\x00":  # A successful response has a struct in field 0.
                    sys.exit("a request failed: %r" % bytes(answer))
                answers += 1
                answer.clear()
                if time.monotonic() < begun + seconds:
                    connection.sendall(frame)
                else:
                    waiting.unregister(connection)
                    connection.close()
    return answers, time.monotonic() - begun


def measure(rounds: int, seconds: float) -> dict[str, list[float]]:
    import client
    import seats  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import Workspace  # type: ignore[import]

    frames = {"put": frame_of("put", client.PutRequest(table="counters", key=KEY, value=b"0")),
              "increment": frame_of("increment", client.IncrementRequest(table="counters", key=KEY, amount=1))}
    rates: dict[str, list[float]] = {call: [] for call in frames}
    with Workspace() as workspace:
        cluster = Cluster(workspace, 3).start()
        table = seats.create(cluster, "counters")
        table.put(KEY, b"0")
        port = cluster.daemons[table.owners(KEY)[0]].client_port
        for _ in range(rounds):
            for call, frame in frames.items():
                answers, took = closed_loops(port, call, frame, seconds)
                rates[call].append(answers / took)
            if table.values(KEY) != [b"%d" % answers]:
                sys.exit("%d increments were acknowledged, but the counter is %s" % (answers, table.values(KEY)))
    return rates


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--build", default=os.path.join(ROOT, "build"))
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--json", action="store_true")
    given = parser.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    rates = measure(*((3, 2) if given.quick else (5, 10)))
    if given.json:
        print(json.dumps({"per_second": rates}))
        return
    for call, each in rates.items():
        print("%-10s %8.0f req/s" % (call, statistics.median(each)))
    ratio = statistics.median(increments / puts for puts, increments in zip(rates["put"], rates["increment"]))
    print("increments / puts: %.2f (target: at least 0.5); no request failed" % ratio)


if __name__ == "__main__":
    main()
