#!/usr/bin/python3
"""Compares the cost of a serial table with that of a plain (eventually consistent) table on the same three nodes, and with etcd.

    tests/bench/serial/serial_tables.py [--build DIR] [--quick] [--json]

`ashlar bench` runs closed loops with 1,000-byte values on 5,000 keys. Its 16 connections are spread over the nodes, regardless of
which node leads a key. Every write is synced before it is acknowledged, and the plain table has R = W = 2. The three members of
etcd serve linearizable reads, and writes in a transaction that compares the key's revision. All servers share one core, and the
load generator has another.

Each round runs all workloads in turn, and each ratio is the median over the rounds. Finally, the first replica of a key is killed
or paused while one client writes that key through another node.
"""

import argparse
import functools
import json
import os
import shutil
import socket
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any

from etcd_rival import Etcd

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
KEYS, VALUE_BYTES, CONNECTIONS, CROWD = 5000, 1000, 16, 64
Figures = dict[str, float]

# Each row has a label, the metric, the two workloads whose ratio is taken, and the target.
RATIOS = [
    ("CPU of a get / plain get", "cpu_us", "serial get", "plain get", "at most 1.2"),
    ("CPU of a put_if / plain synced put", "cpu_us", "serial put_if", "plain put", "at most 1.2"),
    ("CPU of a get / etcd", "cpu_us", "serial get", "etcd get", "at most 0.25"),
    ("CPU of a put_if / etcd", "cpu_us", "serial put_if", "etcd txn", "at most 0.5"),
    ("p50 of a put_if / plain synced put", "p50_us", "serial put_if", "plain put", "at most 1.2"),
    ("puts a second of 64 clients, on one key / on 64", "per_second", "serial put, 1 key", "serial put, 64 keys", "at least 0.5"),
    ("the same of put_if that are stored", "per_second", "serial put_if, 1 key", "serial put_if, 64 keys", "at least 0.5"),
]


def processor_us(processes: list[Any]) -> float:
    ticks = 0
    for process in processes:
        with open("/proc/%d/stat" % process.pid) as stat:
            ticks += sum(map(int, stat.read().rsplit(")", 1)[1].split()[11:13]))
    return ticks * 1e6 / os.sysconf("SC_CLK_TCK")


def of_etcd(etcd: Etcd, writes: bool, seconds: float) -> Figures:
    before, begun = processor_us(etcd.processes), time.monotonic()
    answered, p50_us = etcd.run(writes, seconds)
    return {"cpu_us": (processor_us(etcd.processes) - before) / answered, "p50_us": p50_us, "per_second": answered / (time.monotonic() - begun)}


def bench(command: Any, seconds: int, table: str, step: str, *words: str, keys: int = KEYS, connections: int = CONNECTIONS) -> Figures:
    """Runs `ashlar bench` and returns its CPU time per request, median latency and throughput, excluding the initial load of the keys."""
    code, told = command.json("bench", "--table", table, "--for", "%ds" % seconds, "--keys", str(keys), "--spread", "uniform", "--mix", step + "=100",
                              "--connections", str(connections), "--value-bytes", str(VALUE_BYTES), "--sync", "always", *words)
    if code != 0 or told["all"]["failed"] or len(told["servers"]) != 3:
        sys.exit("ashlar bench on the table %s failed: %s" % (table, json.dumps(told)))
    cpu_us = sum(server["cpu_seconds"] for server in told["servers"]) * 1e6
    return {"cpu_us": cpu_us / told["all"]["answered"], "p50_us": told["all"]["p50_us"], "per_second": told["all"]["per_second"]}


def longest_pause_ms(cluster: Any, table: Any, harm: Callable[[int], None]) -> float:
    """Applies `harm` to a key's first replica while a client writes that key, and returns the longest gap between two successful writes."""
    import client  # type: ignore[import]

    first, second, _ = table.owners(b"pause")
    answered: list[float] = []
    with cluster.store(second) as store:
        def write_for(seconds: float) -> None:
            since, give_up = len(answered), time.monotonic() + 60
            while len(answered) == since or answered[-1] - answered[since] < seconds:
                try:
                    store.put(client.PutRequest(table=table.table, key=b"pause", value=b"v" * VALUE_BYTES, overwrite=True,
                                                options=client.RequestOptions(timeout_ms=5000, sync=client.constants.SYNC_ALWAYS)))
                    answered.append(time.monotonic())
                except client.StoreError:
                    if time.monotonic() > give_up:
                        raise
                    time.sleep(0.005)

        write_for(0.3)
        del answered[:-1]
        harm(first)
        write_for(1)
    return max(later - earlier for earlier, later in zip(answered, answered[1:])) * 1000


def free_ports(count: int) -> list[int]:
    probes = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [probe.getsockname()[1] for probe in probes]
    for probe in probes:
        probe.close()
    return ports


def measure(rounds: int, seconds: int) -> tuple[list[dict[str, Figures]], dict[str, list[float]]]:
    import seats  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import Cli, Workspace, wait_until  # type: ignore[import]

    processors = sorted(os.sched_getaffinity(0))
    with Workspace() as workspace:
        os.sched_setaffinity(0, processors[:1])  # the servers inherit this CPU affinity
        cluster = Cluster(workspace, 3, repair__convergence_target="1 h").start()
        etcd = Etcd(workspace.path, free_ports(6)) if shutil.which("etcd") else None
        if etcd:
            workspace.daemons.append(etcd)
        os.sched_setaffinity(0, processors[-1:])
        tables = {"plain": seats.Seats(cluster, "default"), "serial": seats.create(cluster, "serial")}
        command = Cli(endpoints=",".join(daemon.endpoint for daemon in cluster.daemons), admin=cluster.daemons[0].admin_endpoint)
        for table in tables.values():
            bench(command, 1, table.table, "read")  # This run loads the keys and warms up their leaders.

        def ours(*words: str, **more: int) -> Callable[[], Figures]:
            return functools.partial(bench, command, seconds, *words, **more)

        # The write workloads omit --no-fill, because `ashlar bench` learns the causal context of each key, which a put_if needs,
        # only by loading it.
        parties = {"plain get": ours("default", "read", "--no-fill"), "serial get": ours("serial", "read", "--no-fill"),
                   "plain put": ours("default", "update"), "serial put_if": ours("serial", "update", "--conditional"),
                   "serial put, 1 key": ours("serial", "update", keys=1, connections=CROWD),
                   "serial put, 64 keys": ours("serial", "update", keys=CROWD, connections=CROWD),
                   "serial put_if, 1 key": ours("serial", "update", "--conditional", keys=1, connections=CROWD),
                   "serial put_if, 64 keys": ours("serial", "update", "--conditional", keys=CROWD, connections=CROWD)}
        if etcd:
            def is_listening(port: int) -> bool:
                with socket.socket() as probe:
                    return probe.connect_ex(("127.0.0.1", port)) == 0

            wait_until("etcd to listen", lambda: all(map(is_listening, etcd.ports)))
            etcd.fill(CONNECTIONS, KEYS, VALUE_BYTES)
            for name, writes in ("etcd get", False), ("etcd txn", True):
                parties[name] = functools.partial(of_etcd, etcd, writes, seconds)
        found = [{name: party() for name, party in parties.items()} for _ in range(rounds)]
        if etcd:
            etcd.kill()

        pauses: dict[str, list[float]] = {}
        for name, table in tables.items():
            for word, harm in ("is killed", cluster.kill), ("hangs", cluster.pause):
                for _ in range((rounds + 1) // 2):
                    pauses.setdefault("%s, the first owner %s" % (name, word), []).append(longest_pause_ms(cluster, table, harm))
                    os.sched_setaffinity(0, processors[:1])
                    cluster.heal()
                    os.sched_setaffinity(0, processors[-1:])
    return found, pauses


def main() -> None:
    words = argparse.ArgumentParser(description="What a serial table costs, beside a plain one and beside etcd.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true", help="three rounds of a second instead of seven of two")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    rounds, pauses = measure(*((3, 1) if given.quick else (7, 2)))
    ratios = {what: sorted(one[ours][figure] / one[other][figure] for one in rounds) for what, figure, ours, other, _ in RATIOS if other in rounds[0]}
    if given.json:
        print(json.dumps({"schema": 1, "ratios": ratios, "rounds": rounds, "longest_pause_ms": pauses}))
        return
    print("%-50s %7s %14s   %s" % ("serial table", "median", "of the rounds", "target"))
    for what, _, _, _, target in RATIOS:
        if what in ratios:
            print("%-50s %7.2f %14s   %s" % (what, statistics.median(ratios[what]), "%.2f to %.2f" % (ratios[what][0], ratios[what][-1]), target))
    if "etcd get" not in rounds[0]:
        print("etcd is not installed: skipped (apt-get install etcd-server)")
    print("\n%-50s %s" % ("longest pause of one client's writes", "ms; the target for a serial table is 1,000"))
    for what, found in pauses.items():
        print("%-50s %s" % (what, ", ".join("%.0f" % one for one in found)))
    print("\n%-24s %16s %10s %12s" % ("medians", "server CPU, us", "p50, us", "per second"))
    for name in rounds[0]:
        cpu, p50, rate = (statistics.median(one[name][figure] for one in rounds) for figure in ("cpu_us", "p50_us", "per_second"))
        print("%-24s %16.0f %10.0f %12.0f" % (name, cpu, p50, rate))


if __name__ == "__main__":
    main()
