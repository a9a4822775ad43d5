#!/usr/bin/python3
"""Runs workloads A, B, C and F of the real YCSB against three Ashlar nodes and three Cassandra nodes.

In these four, an update writes all ten fields of a record. A1 is workload A with YCSB's default of one field, for which Cassandra has a
column for each field, whereas Ashlar reads the record and writes it back.

Both stores keep three replicas, read and write at quorum, and sync a write before they acknowledge it. They run one after another, each alone.
After a warm-up, each workload runs as a closed loop, for throughput and CPU time. Its latency is then measured at a fixed rate, and at a share
of the store's own throughput. In the last phase, one node is killed. The exit code is 1 if the load fails, a value is wrong or missing, a store
cannot sustain the rate, or a measured request fails while all nodes are up. docs/internals/benchmarks.md describes the method.
"""

import argparse
import json
import os
import pathlib
import re
import select
import signal
import time
from typing import Any

from cassandra_cluster import Cassandra, check_machine, is_busy, recommended_heap_mib
from cassandra_report import PHASES, compare, show
from phases import Figures, finish, positive, progress, setting, some_of
from resource_usage import usage_of
from stores import ROOT, Ashlar, InvalidRun, Store, harness
from ycsb_client import FIELDS_TABLE, WORKLOADS, Ycsb, compile_bindings, fetch_class_path

STORES = ("ashlar", "cassandra")
WARM_UP_ROUND_S = 5
WARM_UP_THREADS = 4
REST_MAX_S = 15


def memory_of(pids: list[int]) -> Figures:
    """Anonymous memory leaves out mapped files. Cassandra maps its SSTables, whereas the page cache does not count as Ashlar's memory."""
    statuses = "".join(pathlib.Path(f"/proc/{pid}/status").read_text() for pid in pids)
    return {figure: 1024 * sum(int(kib) for kib in re.findall(field + r":\s+(\d+)", statuses))
            for figure, field in (("anonymous_bytes", "RssAnon"), ("resident_bytes", "VmRSS"))}


def await_quiet(store: Store) -> float:
    """Waits until the servers are nearly idle, by the same rule for both stores, and returns how long that took."""
    begun = time.monotonic()
    while is_busy(store) and time.monotonic() - begun < REST_MAX_S:
        pass
    return round(time.monotonic() - begun, 1)


def measure(store: Store, client: Ycsb, workload: str, threads: int, seconds: int, rate: int = 0) -> Figures:
    servers, own = store.usage(), usage_of([client.process.pid])
    figures = client.run(workload, threads, seconds, rate)
    servers, own = store.usage().since(servers), usage_of([client.process.pid]).since(own)
    compiler_s = sum(cpu_s for name, cpu_s in servers.thread_cpu_s.items() if "CompilerThre" in name and cpu_s > 0)
    return {**figures, **memory_of(store.pids), "cpu_us": servers.cpu_s * 1e6 / figures["operations"],
            "compiler_cpu_us": compiler_s * 1e6 / figures["operations"], "client_cpu_us": own.cpu_s * 1e6 / figures["operations"]}


def warm_up(store: Store, client: Ycsb, given: argparse.Namespace, seconds: int) -> list[Figures]:
    """Runs the workloads in turn, so that the JIT compilers have seen all of them. The rounds show whether the throughput has levelled off."""
    rounds: list[Figures] = []
    for begun in range(0, seconds, WARM_UP_ROUND_S):
        workload = given.workloads[len(rounds) % len(given.workloads)]
        # Many busy threads would leave the compilers little CPU time, so the full load comes only in the last third.
        threads = given.threads if 3 * begun >= 2 * seconds else min(given.threads, WARM_UP_THREADS)
        figures = measure(store, client, workload, threads, min(WARM_UP_ROUND_S, seconds - begun))
        rounds.append({"workload": workload, "threads": threads,
                       **{name: round(figures[name], 1) for name in ("per_second", "cpu_us", "compiler_cpu_us", "failed")}})
        progress(f"{store.title}: warm-up {begun} of {seconds} s, {workload.upper()}, {threads} threads, {figures['per_second']:,.0f} req/s, "
                 f"{figures['cpu_us']:.0f} us per request, of which {figures['compiler_cpu_us']:.0f} in the JIT compiler")
    return rounds


def measure_kill(store: Store, client: Ycsb, given: argparse.Namespace) -> Figures:
    """The result includes how long the node took to exit. Until then its connections are open, so it looks as if it hung."""
    outcome: Figures = {}

    def kill_node() -> None:
        time.sleep(given.seconds / 4)
        with open(os.pidfd_open(store.pids[-1]), "rb", buffering=0) as process:
            killed_at = time.monotonic()
            os.kill(store.pids[-1], signal.SIGKILL)
            if not select.select([process], [], [], 60)[0]:
                raise InvalidRun("the node did not exit after SIGKILL")
            outcome["exit_ms"] = round(1000 * (time.monotonic() - killed_at))

    await_quiet(store)
    progress(f"{store.title}: workload {given.workloads[0].upper()}, while a node is killed")
    return {**client.run(given.workloads[0], given.threads, given.seconds, given.rate, kill_node), **outcome}


def check_servers(store: Store) -> None:
    """Two nodes still form a quorum, so the requests would not reveal that the third has crashed."""
    if not all(memory_of([pid])["resident_bytes"] for pid in store.pids):
        raise InvalidRun("a node exited during the run")


def pace_of(phase: str, result: Figures, given: argparse.Namespace) -> tuple[int, int]:
    """Returns the duration and the rate of a phase. `result` holds the earlier phases of the same workload."""
    if phase == "closed":
        return given.seconds, 0
    return given.latency_seconds, given.rate if phase == "fixed" else max(1, round(result["closed"]["per_second"] * given.share / 100))


def run_phases(name: str, store: Store, client: Ycsb, given: argparse.Namespace, document: Figures) -> None:
    tables = dict.fromkeys(WORKLOADS[workload]["table"] for workload in given.workloads)
    progress(f"{store.title}: loading {given.keys:,} records into " + " and ".join(tables))
    summary = document["stores"][name] = {"title": store.title, "load_s": round(sum(map(client.load, tables)), 1)}
    summary["warm_up"] = warm_up(store, client, given, document["warm_up_s"][name])
    results = {workload: {"store": name, "workload": workload} for workload in given.workloads}
    # The closed loops come first, so that the latency is measured when the JVMs are warmest.
    for phase in PHASES:
        for workload, result in results.items():
            seconds, rate = pace_of(phase, result, given)
            rest_s = await_quiet(store)
            figures = result[phase] = {"rest_s": rest_s, **measure(store, client, workload, given.threads, seconds, rate)}
            check_servers(store)
            where = f"{store.title}, workload {workload.upper()}, {phase}"
            progress(f"{where}: {figures['per_second']:,.0f} req/s, p99 {figures['p99_us'] / 1000:.1f} ms")
            if figures["failed"]:
                document["problems"].append(f"{where}: {figures['failed']:,} requests failed" + client.last_errors())
            # The closed loop has shown that the store can sustain its share, so a backlog there is a result, as long as every request was sent.
            if figures["unsent"] or (phase == "fixed" and not figures["kept_rate"]):
                document["problems"].append(f"{where}: it did not sustain {rate:,} req/s; choose a lower --{'share' if phase == 'share' else 'rate'}")
    document["results"] += results.values()
    for figure in ("anonymous_bytes", "resident_bytes"):
        summary[figure] = max(result[phase][figure] for result in results.values() for phase in PHASES)
    if isinstance(store, Cassandra):
        summary["heap_in_use_bytes"] = sum(node.heap_in_use_bytes() for node in store.nodes)
    killed = results[given.workloads[0]]["killed"] = measure_kill(store, client, given)
    # A stall after the kill is a result, as long as every request was sent in the end and so has its latency recorded.
    if killed["unsent"]:
        document["problems"].append(f"{store.title} did not sustain {given.rate:,} req/s after a node was killed; choose a lower --rate")


def start(name: str, workspace: Any, server_path: str, given: argparse.Namespace) -> tuple[Store, dict[str, str]]:
    """Returns the running store and the properties of its YCSB binding."""
    if name == "cassandra":
        cassandra = Cassandra(workspace, server_path, given.heap_mib, dict(given.cassandra_set))
        return cassandra, {"db": "ashlar.ycsb.CassandraBinding", "cassandra.hosts": cassandra.hosts}
    # The harness would raise the timeout, whereas both stores should run with their defaults.
    ashlar = Ashlar(workspace, 3, {"sync.mode": "always", "limits.request_timeout": "5s", **dict(given.set)})
    ashlar.title = "Ashlar"
    ashlar.create_table(FIELDS_TABLE, "")
    return ashlar, {"db": "ashlar.ycsb.AshlarBinding", "ashlar.endpoints": ",".join(node.endpoint for node in ashlar.cluster.daemons)}


def run(given: argparse.Namespace, document: Figures) -> None:
    document.update({name: getattr(given, name) for name in ("keys", "seconds", "latency_seconds", "threads", "rate", "heap_mib")},
                    share_percent=given.share, cores=len(os.sched_getaffinity(0)),
                    warm_up_s={"ashlar": given.ashlar_warm_up or min(given.warm_up, 60), "cassandra": given.warm_up},
                    settings={"ashlar": dict(given.set), "cassandra": dict(given.cassandra_set)}, ratios=[], stores={}, results=[])
    with harness().Workspace() as build:
        progress("Fetching the dependencies and compiling the bindings")
        client_path, server_path = compile_bindings(build.path), ""
        if "cassandra" in given.stores:
            check_machine(given.heap_mib)
            server_path = fetch_class_path("cassandra.xml", build.path)
        for name in given.stores:
            with harness().Workspace() as workspace:
                progress(f"Starting {name.capitalize()}")
                store, binding = start(name, workspace, server_path, given)
                try:
                    run_phases(name, store, Ycsb(workspace, client_path, binding, given.keys), given, document)
                except InvalidRun as problem:
                    raise InvalidRun(f"{store.title}: {problem}") from None
    if not document["problems"]:
        document["ratios"] = compare(document)


def cassandra_setting(text: str) -> tuple[str, Any]:
    name, value = setting(text)
    try:
        return name, json.loads(value)
    except ValueError:
        return name, value


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release", help="the build of Ashlar to measure (default: build-release)")
    parser.add_argument("--quick", action="store_true", help="use fewer keys and shorter phases, which leaves Cassandra too cold for a fair result")
    parser.add_argument("--json", action="store_true", help="print one JSON document, which cassandra_report.py can turn into the text")
    parser.add_argument("--stores", type=some_of(*STORES), default=list(STORES), help=f"some of {','.join(STORES)}")
    parser.add_argument("--workloads", type=some_of(*WORKLOADS), default=list(WORKLOADS), help="some of a,a1,b,c,f; the first also runs while a node is killed")
    parser.add_argument("--keys", type=positive, help="records of 1,000 bytes (default: 200,000, or 20,000 with --quick)")
    parser.add_argument("--seconds", type=positive, help="duration of each closed loop, and of the phase with a killed node (default: 60, or 5 with --quick)")
    parser.add_argument("--latency-seconds", type=positive, metavar="SECONDS", help="duration of the other phases (default: half of --seconds)")
    parser.add_argument("--warm-up", type=positive, metavar="SECONDS", help="Cassandra's warm-up (default: 600, or 20 with --quick)")
    parser.add_argument("--ashlar-warm-up", type=positive, metavar="SECONDS", help="Ashlar's warm-up (default: the same, but at most 60)")
    parser.add_argument("--rate", type=positive, help="the fixed rate (default: 1,000 req/s, or 200 with --quick)")
    parser.add_argument("--share", type=positive, default=50, metavar="PERCENT",
                        help="latency is also measured at this share of each store's own throughput (default: 50)")
    parser.add_argument("--threads", "--connections", type=positive, default=32, help="YCSB's threads, each with one request in flight (default: 32)")
    parser.add_argument("--heap-mib", type=positive, default=recommended_heap_mib(),
                        help="the heap of each Cassandra node (default: half of its third of the memory, here %(default)s)")
    parser.add_argument("--set", type=setting, action="append", default=[], metavar="NAME=VALUE", help="a setting of Ashlar's nodes; can be repeated")
    parser.add_argument("--cassandra-set", type=cassandra_setting, action="append", default=[], metavar="NAME=VALUE",
                        help="a setting of cassandra.yaml, as text or JSON; can be repeated")
    given = parser.parse_args()
    for name, usual, quick in (("keys", 200_000, 20_000), ("seconds", 60, 5), ("warm_up", 600, 20), ("rate", 1000, 200)):
        setattr(given, name, getattr(given, name) or (quick if given.quick else usual))
    given.latency_seconds = given.latency_seconds or (given.seconds + 1) // 2
    if given.share >= 100:
        parser.error(f"--share {given.share} is not below 100")
    finish(given, run, show)


if __name__ == "__main__":
    main()
