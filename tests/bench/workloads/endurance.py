#!/usr/bin/python3
"""Runs one node with far more data than memory for a long time, and records how its figures develop.

The node is loaded with large memtables, and then restarted with default settings inside a cgroup that limits its memory. It syncs every
write before it responds. A quarter of the requests overwrite uniformly chosen keys, and the rest read them. Each minute consists of 57
seconds at a fixed rate, for the latency, and 3 seconds as fast as possible, for the throughput. The exit code is 1 if a request fails or
a response is wrong.
"""

import argparse
import json
import pathlib

from chart import Panel, chart
from memory_limit import disk_bytes, evict, memory_limit
from phases import Data, Figures, await_rest, common_parser, finish, load, measure, positive, progress
from stores import Ashlar, InvalidRun, started

# With these settings, the load is compacted only once, after the restart.
LOADING = {"memtable_bytes": "1GiB", "l0_compact_tables": "64", "l0_stop_tables": "128"}
BURST_S = 3


def one_minute(store: Ashlar, data: Data, given: argparse.Namespace) -> Figures:
    options = ("--mix", "read=75,update=25", "--spread", "uniform", "--connections", str(given.connections))
    fixed = measure(store, data, given.seconds, given.rate, *options)
    burst = measure(store, data, min(BURST_S, given.seconds), 0, *options)
    engine = store.counters()
    return {"fixed_per_second": fixed["per_second"], "burst_per_second": burst["per_second"], "requests": fixed["requests"] + burst["requests"],
            "p50_ms": fixed["p50_us"] / 1000, "p99_ms": fixed["p99_us"] / 1000, "resident_mib": burst["resident_bytes"] / 2**20,
            "disk_gb": disk_bytes(store.directory) / 1e9, "compacted_gb": engine["compacted_bytes"] / 1e9,
            "backlog_percent": engine["maintenance_backlog_percent"]}


def run(given: argparse.Namespace, document: Figures) -> None:
    data = Data(given.keys, given.value_bytes)
    document.update(data._asdict(), memory_mib=given.memory_mib, rate=given.rate, minutes=[])
    with memory_limit(given.memory_mib << 20) as launcher, started(Ashlar, 1, dict(given.set)) as store:
        assert isinstance(store, Ashlar)
        store.restart(*(f"--set=storage_engine.lsm.{name}={value}" for name, value in LOADING.items()))
        load(store, data, 0)
        store.restart()
        await_rest(store, given.settle)
        daemon = store.cluster.daemons[0]
        daemon.command = [*launcher, *daemon.command]
        store.restart()
        evict(store.directory)
        document["loaded_gb"] = disk_bytes(store.directory) / 1e9
        for minute in range(1, given.minutes + 1):
            try:
                document["minutes"].append({"minute": minute, **one_minute(store, data, given)})
                progress(json.dumps(document["minutes"][-1]))
            except InvalidRun as problem:
                document["problems"].append(f"minute {minute}: {problem}")
                progress(document["problems"][-1])
                if not daemon.alive():
                    break
    if given.chart and document["minutes"]:
        given.chart.write_text(chart_of(document["minutes"]))


def chart_of(minutes: list[Figures]) -> str:
    def panel(title: str, **lines: str) -> Panel:
        return Panel(title, {label: [(one["minute"], one[figure]) for one in minutes] for figure, label in lines.items()})

    return chart("minutes", [panel("Throughput in req/s", burst_per_second="closed loop", fixed_per_second="fixed rate"),
                             panel("Latency at the fixed rate in ms", p99_ms="p99", p50_ms="p50"),
                             panel("Resident memory in MiB", resident_mib=""), panel("Disk space in GB", disk_gb="")])


def show(document: Figures) -> None:
    minutes = document.get("minutes")
    if not minutes:
        return
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes in {document['loaded_gb']:.1f} GB of files, {document['memory_mib']} MiB of memory.")
    print(f"{sum(one['requests'] for one in minutes):,} requests in {len(minutes)} minutes; compaction wrote {minutes[-1]['compacted_gb']:.1f} GB.")
    print(f"\n{'':20}{'lowest':>12}{'median':>12}{'highest':>12}")
    for figure in "fixed_per_second", "burst_per_second", "p50_ms", "p99_ms", "resident_mib", "disk_gb":
        values = sorted(one[figure] for one in minutes)
        print(f"{figure:20}{values[0]:12,.1f}{values[len(values) // 2]:12,.1f}{values[-1]:12,.1f}")


def main() -> None:
    parser = common_parser(__doc__, connections=64)
    parser.add_argument("--keys", type=positive, default=9_000_000, help="default: 9,000,000")
    parser.add_argument("--value-bytes", type=positive, default=4000, help="default: 4000")
    parser.add_argument("--memory-mib", type=positive, default=1024, help="default: 1024")
    parser.add_argument("--minutes", type=positive, default=60, help="default: 60")
    parser.add_argument("--seconds", type=positive, default=57, help="duration of the fixed rate in each minute (default: 57)")
    parser.add_argument("--rate", type=positive, default=2000, help="the fixed rate (default: 2,000 req/s)")
    parser.add_argument("--chart", type=pathlib.Path, metavar="FILE.svg", help="also draw the figures over time")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
