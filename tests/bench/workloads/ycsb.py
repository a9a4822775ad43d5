#!/usr/bin/python3
"""Runs YCSB workloads A, B and C against one Ashlar node and Valkey or Redis, and against three nodes and three members of etcd.

`ashlar bench` generates the load for every store and verifies every value that it reads. The stores run one after another, each alone.
Each workload runs first as a closed loop, for throughput and CPU time, and then at a fixed rate, for latency. Every phase begins at rest.
The exit code is 1 if a request fails, a response is wrong, or a store cannot sustain the rate.
docs/internals/benchmarks.md describes the method.
"""

import argparse
import contextlib
import shutil

from phases import Data, Figures, await_rest, common_parser, finish, load, measure, positive, progress, ratio, ratio_text, some_of
from stores import Ashlar, EtcdCluster, Redis, Store, redis_program, started

# Each configuration of Ashlar, its rival, and the fixed rate of both.
PAIRS = (("ashlar", "redis", 5000), ("ashlar3", "etcd", 1000))
STORES = [name for pair in PAIRS for name in pair[:2]]
PHASES = ("closed", "fixed")
CACHE = "storage_engine.lsm.block_cache_bytes"


def start(name: str, given: argparse.Namespace, settings: dict[str, str]) -> contextlib.AbstractContextManager[Store] | None:
    """Returns None for a store that is not installed."""
    if name == "redis":
        return started(Redis, redis_program(), given.sync) if redis_program() else None
    if name == "etcd":
        return started(EtcdCluster) if shutil.which("etcd") else None
    nodes, sync = (1, given.sync) if name == "ashlar" else (3, "always")
    return started(Ashlar, nodes, {"sync.mode": sync, **settings})


def compare(results: list[Figures]) -> list[Figures]:
    by_name = {(result["store"], result["workload"]): result for result in results}
    out = []
    for ours, rival, _ in PAIRS:
        for workload in (workload for store, workload in by_name if store == ours and (rival, workload) in by_name):
            left, right = by_name[ours, workload], by_name[rival, workload]
            ratios = {figure: ratio(left[phase][figure], right[phase][figure])
                      for phase, figure in (("closed", "per_second"), ("closed", "cpu_us"), ("fixed", "p99_us"))
                      if phase in left and left[phase]["kept_rate"] and right[phase]["kept_rate"]}
            out.append({"store": ours, "to": rival, "workload": workload, **ratios})
    return out


def run(given: argparse.Namespace, document: Figures) -> None:
    data = Data(given.keys or (200_000 if given.quick else 1_000_000), given.value_bytes)
    seconds = given.seconds or (5 if given.quick else 60)
    settings = dict(given.set)
    if given.cache_mib:  # The memtable shrinks with the cache, or it would serve the reads instead.
        settings = {CACHE: f"{given.cache_mib}MiB", "storage_engine.lsm.memtable_bytes": f"{given.cache_mib * 256}KiB", **settings}
    document.update(data._asdict(), seconds=seconds, connections=given.connections, sync=given.sync, settings=settings,
                    stores={}, skipped=[], results=[], ratios=[])
    for name in given.stores:
        servers = start(name, given, settings)
        if servers is None:
            document["skipped"].append(name)
            continue
        rate = given.rate or next(pair[2] for pair in PAIRS if name in pair)
        with servers as store:
            document["stores"][name] = {"title": store.title, **load(store, data, given.settle)}
            is_at_rest = True
            for workload in given.workloads:
                result = {}
                for phase in given.phases:
                    if not is_at_rest:
                        await_rest(store, given.settle)
                    progress(f"{store.title}: workload {workload.upper()}, {phase}")
                    result[phase] = measure(store, data, seconds, rate if phase == "fixed" else 0, "--workload", workload,
                                            "--connections", str(given.connections))
                    is_at_rest = workload == "c"
                document["results"].append({"store": name, "workload": workload, **result})
                if not all(figures["kept_rate"] for figures in result.values()):
                    document["problems"].append(f"{store.title} did not sustain {rate:,} req/s in workload {workload.upper()}; choose a lower --rate")
        document["ratios"] = compare(document["results"])


def cells_of(result: Figures) -> list[str]:
    closed, fixed = result.get("closed"), result.get("fixed")
    out = [f"{closed['per_second']:,.0f}", f"{closed['cpu_us']:.1f}"] if closed else ["-"] * 2
    if fixed and fixed["kept_rate"]:
        out += [f"{fixed['rate']:,}", *(f"{fixed[name] / 1000:.2f}" for name in ("p50_us", "p99_us", "p99_9_us")), f"{fixed['cpu_us']:.1f}"]
    else:
        out += ["too high" if fixed else "-"] + ["-"] * 4
    phases = [phase for phase in (closed, fixed) if phase]
    return out + [f"{max(phase['resident_bytes'] for phase in phases) / 1e6:,.0f}", str(sum(phase["failed"] for phase in phases))]


def show(document: Figures) -> None:
    if document["problems"] and not document["results"]:
        return
    titles = {name: store["title"] for name, store in document["stores"].items()}
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes ({document['keys'] * document['value_bytes'] / 1e6:,.0f} MB), Zipf distribution, "
          f"{document['connections']} connections, {document['seconds']} s per phase.")
    print(f"Ashlar's block cache has {document['settings'].get(CACHE, 'its default size')}.",
          "Every store syncs before it responds." if document["sync"] == "always" else "Single servers sync once a second, and clusters before they respond.")
    print(f"\n{'':28}{'closed loop':^20}{'fixed rate':^50}".rstrip())
    rows = [("", ["req/s", "CPU us", "req/s", "p50 ms", "p99 ms", "p99.9 ms", "CPU us", "RSS MB", "failed"])]
    rows += [(f"{result['workload'].upper()}  {titles[result['store']]}", cells_of(result))
             for result in sorted(document["results"], key=lambda result: str(result["workload"]))]
    for title, cells in rows:
        print(f"{title:28}" + "".join(f"{cell:>10}" for cell in cells))
    print()
    for pair in document["ratios"]:
        ratios = [f"{label} {ratio_text(pair[figure])}" for figure, label in (("per_second", "throughput"), ("cpu_us", "CPU per request"), ("p99_us", "p99"))
                  if figure in pair]
        print(f"{pair['workload'].upper()}  {titles[pair['store']]} / {titles[pair['to']]}: {', '.join(ratios) or 'no ratios'}")
    from_disk = sum(result[phase]["disk_read_bytes"] * result[phase]["requests"] for result in document["results"] for phase in PHASES if phase in result)
    print(f"CPU time is per request, and like memory is summed over a store's servers. The servers read {from_disk / 1e6:,.0f} MB from the disk;\n"
          "the page cache, which is not limited, served all other file reads.")
    for name in document["skipped"]:
        print(f"Skipped, because it is not installed: {name} (see tools/setup --packages-only rivals)")


def main() -> None:
    parser = common_parser(__doc__)
    parser.add_argument("--stores", type=some_of(*STORES), default=STORES, help=f"some of {','.join(STORES)}; redis means Valkey if that is on the PATH")
    parser.add_argument("--workloads", type=some_of(*"abc"), default=list("abc"), help="some of a,b,c, which have 50, 95 and 100 %% reads")
    parser.add_argument("--phases", type=some_of(*PHASES), default=PHASES, help="some of closed,fixed")
    parser.add_argument("--keys", type=positive, help="default: 1,000,000, or 200,000 with --quick")
    parser.add_argument("--value-bytes", type=positive, default=1000, help="default: 1000")
    parser.add_argument("--seconds", type=positive, help="duration of each phase (default: 60, or 5 with --quick)")
    parser.add_argument("--rate", type=positive, help="the fixed rate (default: 5,000 req/s for single servers and 1,000 for clusters)")
    parser.add_argument("--sync", choices=("always", "interval"), default="always", help="whether single servers sync before responding or once a second")
    parser.add_argument("--cache-mib", type=positive, help="Ashlar's block cache, which also scales the memtable (default: the node's own setting)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
