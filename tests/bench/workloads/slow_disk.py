#!/usr/bin/python3
"""Measures reads and the upkeep of Merkle trees on a disk that takes a millisecond for each read.

A preloaded library adds the delay, and the block cache is so small that nearly every lookup reads the disk. First one node serves gets as
fast as it can. Then three nodes serve overwrites at a fixed rate, and the benchmark counts how many of the written keys have reached the
Merkle trees when the writes end. The exit code is 1 if a request fails, a response is wrong, or the nodes cannot sustain the rate.
"""

import argparse

from phases import Data, Figures, common_parser, finish, load, measure, positive
from stores import Ashlar, InvalidRun, started


def run(given: argparse.Namespace, document: Figures) -> None:
    library = given.build.resolve() / "tests/bench/slow_disk.so"
    if not library.exists():
        raise InvalidRun(f"{library} was not built")
    launcher = ["env", f"LD_PRELOAD={library}"]
    settings = {"sync.mode": "interval", "storage_engine.lsm.block_cache_bytes": "8MiB", "storage_engine.lsm.memtable_bytes": "16MiB", **dict(given.set)}
    data, seconds = Data(given.keys, 1000), given.seconds or (10 if given.quick else 60)
    options = ("--spread", "uniform", "--connections", str(given.connections))
    with started(Ashlar, 1, settings, "", launcher) as store:
        load(store, data, given.settle)
        document["gets"] = measure(store, data, seconds, 0, "--workload", "c", *options)
    with started(Ashlar, 3, settings, "", launcher) as store:
        assert isinstance(store, Ashlar)
        cluster = store.cluster
        load(store, data, given.settle)
        before = [cluster.counter(node, "repair_tracked_keys") for node in range(3)]
        puts = measure(store, data, seconds, given.rate, "--mix", "update=1", *options)
        tracked = min(cluster.counter(node, "repair_tracked_keys") - before[node] for node in range(3))
    if not puts["kept_rate"]:
        raise InvalidRun(f"the nodes served {puts['per_second']:,.0f} of {given.rate:,} req/s; choose a lower --rate")
    document["puts"] = {**puts, "tracked_share": tracked / puts["requests"]}


def show(document: Figures) -> None:
    if gets := document.get("gets"):
        print(f"Cold gets: {gets['per_second']:,.0f} req/s, p50 {gets['p50_us'] / 1000:.1f} ms, p99 {gets['p99_us'] / 1000:.1f} ms (target: 15,000 req/s)")
    if puts := document.get("puts"):
        print(f"Overwrites at {puts['rate']:,} req/s: p99 {puts['p99_us'] / 1000:.1f} ms, {puts['read_bytes']:,.0f} bytes read per request by three nodes.")
        print(f"The Merkle trees of the slowest node had {puts['tracked_share']:.1%} of the writes when they ended.")


def main() -> None:
    parser = common_parser(__doc__, connections=64)
    parser.add_argument("--keys", type=positive, default=200_000, help="default: 200,000")
    parser.add_argument("--seconds", type=positive, help="duration of each phase (default: 60, or 10 with --quick)")
    parser.add_argument("--rate", type=positive, default=3000, help="the rate of the overwrites (default: 3,000 req/s)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
