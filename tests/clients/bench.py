#!/usr/bin/python3
"""Measures the Python library's CPU time per call, alternating with Thrift's generated code in one run.

    . DIR/env; tests/clients/bench.py [build/interfaces/thrift]        after `ashlar playground --keep DIR`

It then makes 1,000 concurrent calls with asyncio. Values have 1,000 bytes. The library also handles routing, deadlines and retries, while
the generated code only calls one node. The script needs Debian's python3-thrift.
"""
from __future__ import annotations

import asyncio
import importlib
import os
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "clients/python"), *(sys.argv[1:] or [str(ROOT / "build/interfaces/thrift")])]
import ashlar  # noqa: E402
import ashlar.aio  # noqa: E402

ROUNDS, CALLS, KEY, VALUE = 21, 200, b"bench", bytes(1000)
protocol: Any = importlib.import_module("thrift.protocol.TBinaryProtocol")
sockets: Any = importlib.import_module("thrift.transport.TSocket")
transports: Any = importlib.import_module("thrift.transport.TTransport")
contract: Any = importlib.import_module("ashlar_thrift.Ashlar")
t: Any = importlib.import_module("ashlar_thrift.ttypes")


def generated(kind: Any) -> tuple[Callable[[], Any], Callable[[], Any]]:
    """Returns a get and a put that use the generated code. Like the library's, the put first reads the causal context."""
    host, port = os.environ["ASHLAR_ENDPOINTS"].split(",")[0].rsplit(":", 1)
    transport = transports.TFramedTransport(sockets.TSocket(host, int(port)))
    transport.open()
    calls = contract.Client(kind(transport))

    def get() -> Any:
        return calls.get(t.GetRequest(table="playground", key=KEY, options=t.RequestOptions(timeout_ms=2000)))

    def put() -> Any:
        options = t.RequestOptions(timeout_ms=2000, request_id=os.urandom(16))
        return calls.put(t.PutRequest(table="playground", key=KEY, value=VALUE, context=get().context, options=options))
    return get, put


def main() -> None:
    table = ashlar.connect().table("playground")
    table.put(KEY, VALUE)
    in_c, plain = generated(protocol.TBinaryProtocolAccelerated), generated(protocol.TBinaryProtocol)
    for place, name in enumerate(("get", "put")):
        ways = {"library": (lambda: table.get(KEY).value, lambda: table.put(KEY, VALUE))[place],
                "generated code": plain[place], "generated code with its part in C": in_c[place]}
        took: dict[str, list[float]] = {way: [] for way in ways}
        for _ in range(ROUNDS):
            for way, work in ways.items():
                began = time.process_time()
                for _ in range(CALLS):
                    work()
                took[way].append((time.process_time() - began) / CALLS * 1e6)
        for way, all_of_them in took.items():
            least, median = min(all_of_them), sorted(all_of_them)[ROUNDS // 2]
            print(f"{name}, {way}: {median:.0f} us, least {least:.0f}; {median / sorted(took['generated code'])[ROUNDS // 2]:.2f} times generated code")
    asyncio.run(at_once())


async def at_once() -> None:
    async with ashlar.aio.connect() as store:
        table = store.table("playground")
        for _ in range(3):
            began, used = time.monotonic(), time.process_time()
            entries = await asyncio.gather(*(table.get(KEY) for _ in range(1000)))
            wall, used = time.monotonic() - began, time.process_time() - used
            assert all(entry.value == VALUE for entry in entries)
        opened = sum(len(peer.connections) for one in store._streams.alive() for peer in one.peers.values())
        print(f"asyncio, 1,000 gets at once on {opened} connections: {wall * 1000:.0f} ms, {used * 1000:.0f} us of processor time each")


main()
