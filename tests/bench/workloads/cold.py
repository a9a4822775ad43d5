#!/usr/bin/python3
"""Compares one Ashlar node with Kvrocks while each has several times more data than memory.

A cgroup limits the memory of the server, including its page cache. Ashlar fits its caches to the limit, and Kvrocks gets the same sizes.
Neither syncs before it responds. Each store serves gets and then overwrites of uniformly chosen keys as fast as it can. For the gets, the
stores take turns of two seconds, because the speed of a virtual machine drifts, and each figure is the median of the turns. Overwrites cause
compaction, so they run in one piece, which begins when both stores are at rest. The exit code is 1 if a request fails or a response is wrong.
"""

import argparse
import contextlib
import json
import shutil
import statistics
import subprocess

from memory_limit import disk_bytes, memory_limit
from phases import Data, Figures, await_rest, common_parser, finish, load, measure, positive, progress, ratio, ratio_text, some_of
from stores import Ashlar, Kvrocks, Store, harness, started

STORES = ("ashlar", "kvrocks")
WORKLOADS = {"gets": ("--workload", "c"), "overwrites": ("--mix", "update=1")}
TURN_S = 2
COLUMNS = {"per_second": "req/s", "cpu_us": "CPU us", "p50_us": "p50 us", "p99_us": "p99 us", "disk_read_bytes": "bytes read"}


def fitted_mib(launcher: list[str], setting: str) -> int:
    """The size that a node gives a setting of its engine within the memory limit."""
    printed = subprocess.run([*launcher, harness().ASHLARD, "--plugins", harness().plugin_directory(), "--config-json"],
                             capture_output=True, check=True, env=harness().clean_environment())
    return int(json.loads(printed.stdout)["settings"]["storage_engine.lsm." + setting]["number"]) >> 20


def start(name: str, running: contextlib.ExitStack, given: argparse.Namespace) -> Store:
    launcher = running.enter_context(memory_limit(given.memory_mib << 20, name))
    if name == "ashlar":
        return running.enter_context(started(Ashlar, 1, {"sync.mode": "interval", **dict(given.set)}, "", launcher))
    # Kvrocks keeps its indexes and filters in its block cache.
    cache_mib = fitted_mib(launcher, "block_cache_bytes") + fitted_mib(launcher, "index_cache_bytes")
    return running.enter_context(started(Kvrocks, launcher, cache_mib, fitted_mib(launcher, "memtable_bytes")))


def median_of(turns: list[Figures]) -> Figures:
    """Returns the turn of median throughput with the medians of the reported figures, and lists all turns."""
    middle = sorted(turns, key=lambda turn: float(turn["per_second"]))[len(turns) // 2]
    return {**middle, **{figure: statistics.median(turn[figure] for turn in turns) for figure in COLUMNS}, "turns": turns}


def measure_stores(stores: dict[str, Store], data: Data, seconds: int, given: argparse.Namespace) -> Figures:
    def phase(store: Store, workload: str, duration_s: int) -> Figures:
        return measure(store, data, duration_s, 0, "--spread", "uniform", "--connections", str(given.connections), *WORKLOADS[workload])

    figures = {name: {"title": store.title, **load(store, data, given.settle), "disk_bytes": disk_bytes(store.directory)}
               for name, store in stores.items()}
    progress("gets")
    rounds = [{name: phase(store, "gets", min(TURN_S, seconds)) for name, store in stores.items()} for _ in range(0, seconds, TURN_S)]
    for name, store in stores.items():
        for each in stores.values():
            await_rest(each, given.settle)
        progress(f"{store.title}: overwrites")
        figures[name].update(gets=median_of([turns[name] for turns in rounds]), overwrites=phase(store, "overwrites", seconds))
    return figures


def run(given: argparse.Namespace, document: Figures) -> None:
    data, seconds = Data(given.keys, given.value_bytes), given.seconds or (10 if given.quick else 60)
    document.update(data._asdict(), seconds=seconds, memory_mib=given.memory_mib, stores={}, skipped=[], ratios={})
    document["skipped"] = [name for name in given.stores if name == "kvrocks" and not shutil.which("kvrocks")]
    with contextlib.ExitStack() as running:
        stores = {name: start(name, running, given) for name in given.stores if name not in document["skipped"]}
        document["stores"] = measure_stores(stores, data, seconds, given)
    if len(document["stores"]) == len(STORES):
        ours, rival = (document["stores"][name] for name in STORES)
        document["ratios"] = {workload: {figure: ratio(ours[workload][figure], rival[workload][figure]) for figure in COLUMNS} for workload in WORKLOADS}


def show(document: Figures) -> None:
    if not document.get("stores"):
        return
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes, {document['memory_mib']} MiB of memory, {document['seconds']} s per phase.")
    for store in document["stores"].values():
        print(f"{store['title']} has {store['disk_bytes'] / 1e6:,.0f} MB of files.")
    for workload in WORKLOADS:
        print(f"\n{workload:20}" + "".join(f"{title:>12}" for title in COLUMNS.values()))
        for store in document["stores"].values():
            print(f"{store['title']:20}" + "".join(f"{store[workload][figure]:12,.0f}" for figure in COLUMNS))
        if document["ratios"]:
            print(f"{'ratio':20}" + "".join(f"{ratio_text(document['ratios'][workload][figure]):>12}" for figure in COLUMNS))
    for name in document["skipped"]:
        print(f"Skipped, because it is not on the PATH: {name}")


def main() -> None:
    parser = common_parser(__doc__, connections=64)
    parser.add_argument("--stores", type=some_of(*STORES), default=STORES, help=f"some of {','.join(STORES)}")
    parser.add_argument("--keys", type=positive, default=1_500_000, help="default: 1,500,000")
    parser.add_argument("--value-bytes", type=positive, default=1000, help="default: 1000")
    parser.add_argument("--memory-mib", type=positive, default=256, help="default: 256")
    parser.add_argument("--seconds", type=positive, help="duration of each phase (default: 60, or 10 with --quick)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
