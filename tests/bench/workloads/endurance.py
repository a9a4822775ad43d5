#!/usr/bin/python3
"""Runs one node with far more data than memory for a long time, while it scrubs its files and is backed up.

The data is spread over tables of very different sizes, of which every third has a TTL. The node runs inside a cgroup that limits its memory,
and syncs every write before it responds. A quarter of the requests overwrite uniformly chosen keys, and the rest read them. Each minute
consists of 57 seconds at a fixed rate, for the latency, and 3 seconds as fast as possible, for the throughput. Both are measured on the
largest table, while the others receive their share of the rate. The exit code is 1 if a request or a backup fails, a response is wrong, the
node falls behind the rate, or the scrub makes no progress. docs/internals/benchmarks.md describes the method and the JSON document.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import tempfile
import time

from activity import Recorder, Sample, metrics_of
from backups import Backups
from endurance_report import SCRUBBED, chart_of, show, summarise
from memory_limit import disk_bytes, evict, memory_limit
from phases import Data, Figures, await_rest, common_parser, finish, measure, positive, progress, whole_number
from stores import Ashlar, InvalidRun, harness, started
from table_load import MIX, Table, TableLoad, load_tables, plan_tables, tables_in_use

# With these settings, the load is compacted only once, after the restart.
LOADING = {"memtable_bytes": "1GiB", "l0_compact_tables": "64", "l0_stop_tables": "128"}
BURST_S = 3
SCRUB_DELAY_MAX_S = 3600  # A node begins its first scrub after storage.scrub_interval, but no later than this.
# The default of each option, and its value with --quick.
DEFAULTS = {"keys": (9_000_000, 20_000), "tables": (50, 6), "minutes": (60, 4), "seconds": (57, 5), "backup_interval": (300, 10),
            "scrub_interval": (900, 15)}


def duration_s(given: argparse.Namespace) -> int:
    return int(given.minutes * (given.seconds + min(BURST_S, given.seconds)))


def prepare(store: Ashlar, tables: list[Table], launcher: list[str], given: argparse.Namespace) -> None:
    """Loads the tables and restarts the node within its limit. Those with a TTL come last, so that their values expire during the run."""
    store.restart(*(f"--set=storage_engine.lsm.{name}={value}" for name, value in LOADING.items()))
    load_tables(store, [table for table in tables if not table.ttl_s])
    store.restart()
    await_rest(store, given.settle)
    daemon = store.cluster.daemons[0]
    daemon.command = [*launcher, *daemon.command]
    store.restart(*([f"--set=storage.scrub_interval={given.scrub_interval}s"] if given.scrub_interval else []))
    load_tables(store, [table for table in tables if table.ttl_s])
    await_rest(store, given.settle)


def await_scrub(store: Ashlar, interval_s: int) -> None:
    progress(f"{store.title}: waiting for the first scrub, which begins {min(interval_s, SCRUB_DELAY_MAX_S)} s after the restart")
    harness().wait_until("the first scrub", lambda: metrics_of(store.cluster.daemons[0])[SCRUBBED], SCRUB_DELAY_MAX_S + 60)


def one_minute(store: Ashlar, table: Table, recorder: Recorder, origin: Sample, given: argparse.Namespace) -> Figures:
    """The activity covers the fixed rate, which is when the latency is measured."""
    options = (*MIX, "--connections", str(table.connections))
    first = recorder.sample()
    fixed = measure(store, table.data, given.seconds, table.rate, *options)
    last = recorder.sample()
    burst = measure(store, table.data, min(BURST_S, given.seconds), 0, *options)
    samples = recorder.between(first, last)
    highest = {name: max(sample.gauges.get(name, 0) for sample in samples) for name in last.gauges}
    return {"from_s": round(first.at - origin.at, 2), "to_s": round(last.at - origin.at, 2), "kept_rate": fixed["kept_rate"],
            "fixed_per_second": fixed["per_second"], "burst_per_second": burst["per_second"], "requests": fixed["requests"] + burst["requests"],
            **{f"{name}_ms": fixed[f"{name}_us"] / 1000 for name in ("p50", "p99", "p99_9", "slowest")}, "p99_us_each_second": fixed["p99_us_each_second"],
            "resident_mib": statistics.mean(sample.gauges["process_resident_memory_bytes"] for sample in samples) / 2**20,
            "disk_gb": disk_bytes(store.directory) / 1e9,
            "compacted_gb": recorder.sample().since(origin)["node"].get("ashlar_storage_compaction_written_bytes_total", 0) / 1e9,
            "backlog_percent": highest.get("ashlar_lsm_maintenance_backlog_percent", 0), "highest": highest, **last.since(first),
            "samples": [{"to_s": round(sample.at - origin.at, 2), "gauges": sample.gauges, **sample.since(before)}
                        for before, sample in zip(samples, samples[1:])]}


def run_minutes(store: Ashlar, table: Table, recorder: Recorder, origin: Sample, given: argparse.Namespace, document: Figures) -> None:
    for number in range(1, given.minutes + 1):
        try:
            minute: Figures = {"minute": number, **one_minute(store, table, recorder, origin, given)}
            document["minutes"].append(minute)
            progress(f"minute {number}: p50 {minute['p50_ms']:.1f} ms, p99 {minute['p99_ms']:.1f} ms, {minute['resident_mib']:.0f} MiB resident, "
                     f"{minute['compacted_gb']:.1f} GB compacted so far, {minute['node'].get(SCRUBBED, 0) / 1e6:.0f} MB scrubbed")
            if not minute["kept_rate"]:
                raise InvalidRun("the node did not sustain the rate; choose a lower --rate")
        except (InvalidRun, OSError) as problem:
            document["problems"].append(f"minute {number}: {problem}")
            progress(document["problems"][-1])
            if not store.cluster.daemons[0].alive():
                break


def add_concurrent_work(document: Figures, loads: list[TableLoad], origin: Sample) -> None:
    """Adds what is known only at the end: the requests to the other tables, and how long a backup ran during each minute."""
    for minute in document["minutes"]:
        seconds = [second for load in loads for second in load.seconds_between(origin.at + minute["from_s"], origin.at + minute["to_s"])]
        minute["other_requests"] = sum(second["answered"] for second in seconds)
        minute["other_slowest_ms"] = max((second["slowest_us"] for second in seconds), default=0) / 1000
        minute["backup_s"] = round(sum(max(0, min(minute["to_s"], one["at_s"] + one["create_s"] + one["prune_s"]) - max(minute["from_s"], one["at_s"]))
                                       for one in document["backups"]), 2)
    for table, load in zip(document["tables"][1:], loads):
        table.update({name: load.report[name] for name in ("all", "checks") if name in load.report})


def endure(store: Ashlar, tables: list[Table], backups: Backups, given: argparse.Namespace, document: Figures) -> None:
    daemon, problems = store.cluster.daemons[0], document["problems"]
    recorder = Recorder(daemon)
    with contextlib.ExitStack() as running:
        loads = running.enter_context(tables_in_use(store, tables[1:], 2 * duration_s(given) + 600, problems))
        origin = recorder.sample()
        document["began_unix_s"] = round(time.time(), 2)
        if given.backup_interval:
            running.enter_context(backups.scheduled(origin.at, given.backup_interval, document["backups"], problems))
        running.enter_context(recorder.sampling(given.sample_interval))
        run_minutes(store, tables[0], recorder, origin, given, document)
    add_concurrent_work(document, loads, origin)
    document["node_log"] = daemon.log().splitlines()[-1000:]
    document["scrubbed_bytes"] = int(recorder.samples[-1].since(origin)["node"].get(SCRUBBED, 0))
    if given.scrub_interval and not document["scrubbed_bytes"]:
        problems.append("the scrub made no progress during the run; lower --scrub-interval")
    if given.backup_interval and not document["backups"]:
        problems.append("no backup was completed during the run")
    if daemon.alive():
        document["peak_resident_mib"] = daemon.resident_kib(most=True) / 1024
    else:
        problems.append(f"the node exited with {daemon.process.returncode} during the run")


def run(given: argparse.Namespace, document: Figures) -> None:
    data = Data(given.keys, given.value_bytes)
    tables = plan_tables(given.tables, data, given.rate, given.connections, given.ttl or max(1, duration_s(given) // 2))
    document.update(data._asdict(), memory_mib=given.memory_mib, rate=given.rate, backup_interval_s=given.backup_interval,
                    scrub_interval_s=given.scrub_interval, settings=dict(given.set), minutes=[], backups=[],
                    tables=[{"name": table.name, "keys": table.data.keys, "rate": table.rate, "ttl_s": table.ttl_s} for table in tables])
    with (memory_limit(given.memory_mib << 20) as launcher, tempfile.TemporaryDirectory(prefix="ashlar-backups.", dir=given.backup_dir) as directory,
          started(Ashlar, 1, dict(given.set)) as store):
        assert isinstance(store, Ashlar)
        prepare(store, tables, launcher, given)
        backups = Backups(store, directory)
        if given.backup_interval:
            progress(f"{store.title}: taking the first backup, which copies everything")
            document["first_backup"] = backups.take()
        os.sync()
        evict(store.directory)
        document["loaded_gb"] = disk_bytes(store.directory) / 1e9
        if given.scrub_interval:
            await_scrub(store, given.scrub_interval)
        endure(store, tables, backups, given, document)
    if document["minutes"]:
        document["summary"] = summarise(document)
        if given.chart:
            given.chart.write_text(chart_of(document["minutes"]))


def main() -> None:
    parser = common_parser(__doc__, connections=64)
    parser.add_argument("--keys", type=positive, help="the keys of all tables together (default: 9,000,000, which take about 21 GB)")
    parser.add_argument("--value-bytes", type=positive, default=4000, help="default: 4000")
    parser.add_argument("--tables", type=positive, help="the nth table has 1/n² of the first one's keys and requests (default: 50)")
    parser.add_argument("--ttl", type=positive, metavar="SECONDS", help="the TTL of every third table (default: half of the run)")
    parser.add_argument("--memory-mib", type=positive, default=1024, help="default: 1024")
    parser.add_argument("--minutes", type=positive, help="default: 60")
    parser.add_argument("--seconds", type=positive, help="duration of the fixed rate in each minute (default: 57)")
    parser.add_argument("--rate", type=positive, default=2000, help="the fixed rate of all tables together (default: 2,000 req/s)")
    parser.add_argument("--backup-interval", type=whole_number, metavar="SECONDS", help="0 takes no backups (default: 300)")
    parser.add_argument("--backup-dir", metavar="DIR", help="where the backups are kept during the run (default: on the same disk as the data)")
    parser.add_argument("--scrub-interval", type=whole_number, metavar="SECONDS",
                        help="the node's storage.scrub_interval, which is also the wait for the first scrub; 0 leaves it unset (default: 900)")
    parser.add_argument("--sample-interval", type=positive, default=5, metavar="SECONDS", help="how often the node's activity is recorded (default: 5)")
    parser.add_argument("--chart", type=pathlib.Path, metavar="FILE.svg", help="also draw the figures over time")
    given = parser.parse_args()
    for name, (usual, quick) in DEFAULTS.items():
        if getattr(given, name) is None:
            setattr(given, name, quick if given.quick else usual)
    finish(given, run, show)


if __name__ == "__main__":
    main()
