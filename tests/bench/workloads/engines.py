#!/usr/bin/python3
"""Compares the storage engines lsm and rocksdb through the whole server.

One node of each engine is loaded with the same keys. The two then take turns in every workload, so that a change in the load of the
machine affects both alike. The keys are chosen uniformly, and the figures are the medians of the rounds. CPU time includes all threads
of the node, and the compactions that follow a workload. The exit code is 1 if a request fails or a response is wrong.
"""

import argparse
import contextlib
import os
import shutil
import statistics
import time

from phases import Data, Figures, common_parser, finish, load, measure, positive, progress, ratio, ratio_text
from stores import Ashlar, InvalidRun, Store, harness, started

ENGINES = "lsm", "rocksdb"
WORKLOADS = {"get": ("--workload", "c"), "half gets, half puts": ("--workload", "a", "--sync", "interval"),
             "half gets, half synced puts": ("--workload", "a", "--sync", "always")}


def add_rocksdb(given: argparse.Namespace) -> None:
    module = given.build / "plugins/storage_engine/rocksdb/storage_engine_rocksdb.so"
    if not module.exists():
        raise InvalidRun(f"{module} was not built: install librocksdb-dev, or run tools/bench without --no-packages")
    os.chmod(shutil.copy(module, harness().plugin_directory(harness().BUILD)), 0o755)


def measure_with_aftermath(store: Store, data: Data, given: argparse.Namespace, seconds: int, options: tuple[str, ...]) -> Figures:
    figures = measure(store, data, seconds, 0, "--spread", "uniform", "--connections", str(given.connections), *options)
    ended, ended_at = store.usage(), time.monotonic()
    while store.background_work(ended_at) == "compaction" and time.monotonic() < ended_at + given.settle:
        continue
    figures["cpu_us"] += store.usage().since(ended).thread_cpu_s["maintain"] * 1e6 / figures["requests"]
    return figures


def run(given: argparse.Namespace, document: Figures) -> None:
    add_rocksdb(given)
    data = Data(given.keys or (200_000 if given.quick else 1_000_000), given.value_bytes)
    seconds = given.seconds or (3 if given.quick else 20)
    document.update(data._asdict(), seconds=seconds, settings=dict(given.set), rows=[])

    def add_row(what: str, figures: dict[str, float]) -> None:
        document["rows"].append({"what": what, **figures, "ratio": ratio(figures["rocksdb"], figures["lsm"])})

    with contextlib.ExitStack() as stack:
        stores: dict[str, Store] = {}
        for engine in ENGINES:
            stores[engine] = stack.enter_context(started(Ashlar, 1, {"storage_engine.use": engine, **dict(given.set)}))
            stores[engine].title = engine
            load(stores[engine], data, given.settle)
        add_row("load, CPU us per key", {engine: store.usage().cpu_s * 1e6 / data.keys for engine, store in stores.items()})
        add_row("load, bytes written per key", {engine: store.usage().written_bytes / data.keys for engine, store in stores.items()})
        for name, options in WORKLOADS.items():
            progress("measuring " + name)
            rounds = [{engine: measure_with_aftermath(store, data, given, seconds, options) for engine, store in stores.items()} for _ in range(3)]
            for figure, label in ("cpu_us", "CPU us per request"), ("per_second", "requests per second"), ("p99_us", "p99 in us"):
                add_row(f"{name}, {label}", {engine: statistics.median(one[engine][figure] for one in rounds) for engine in ENGINES})
        add_row("resident memory in MB", {engine: store.usage().resident_bytes / 1e6 for engine, store in stores.items()})


def show(document: Figures) -> None:
    if not document.get("rows"):
        return
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes".ljust(52) + f"{'lsm':>10}{'rocksdb':>10}{'ratio':>8}")
    for row in document["rows"]:
        print(f"{row['what']:52}{row['lsm']:10,.1f}{row['rocksdb']:10,.1f}{ratio_text(row['ratio']):>8}")


def main() -> None:
    parser = common_parser(__doc__)
    parser.add_argument("--keys", type=positive, help="default: 1,000,000, or 200,000 with --quick")
    parser.add_argument("--value-bytes", type=positive, default=1000, help="default: 1000")
    parser.add_argument("--seconds", type=positive, help="duration of each of the three rounds (default: 20, or 3 with --quick)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
