#!/usr/bin/python3
"""Measures how the cost of a request grows with the amount of data, while compaction and anti-entropy are running.

Three nodes that sync once a second serve a fixed rate of quorum requests, half of which update uniformly chosen keys. Each size of data
gets a new cluster. The part `large` compares a million values of 1,000 bytes with 5,000, and the part `small` compares ten million values
of 100 bytes with one million. The exit code is 1 if a request fails, a response is wrong, or the nodes cannot sustain the rate.
"""

import argparse
from typing import NamedTuple

from phases import Data, Figures, common_parser, finish, load, measure, positive, progress, ratio, ratio_text, some_of
from stores import Ashlar, InvalidRun, started


class Part(NamedTuple):
    value_bytes: int
    keys: tuple[int, int]  # of the baseline, and of the run that is compared with it
    quick_keys: tuple[int, int]
    targets: dict[str, float]


PARTS = {"large": Part(1000, (5000, 1_000_000), (5000, 300_000), {"cpu_us": 1.3, "p99_us": 3}),
         "small": Part(100, (1_000_000, 10_000_000), (100_000, 1_000_000), {"read_bytes": 1.5})}
LABELS = {"cpu_us": "CPU per request", "p99_us": "p99", "read_bytes": "bytes read per request"}


def steady_state(given: argparse.Namespace, data: Data, seconds: int) -> Figures:
    options = ("--workload", "a", "--spread", "uniform", "--connections", str(given.connections))
    warm_up_s = seconds // 3 if given.warm_up is None else given.warm_up
    with started(Ashlar, 3, {"sync.mode": "interval", **dict(given.set)}, given.ttl) as store:
        loading = load(store, data, given.settle)
        progress(f"{store.title}: warming up for {warm_up_s} s and measuring for {seconds} s")
        if warm_up_s > 0:
            measure(store, data, warm_up_s, given.rate, *options)
        figures = measure(store, data, seconds, given.rate, *options)
    if not figures["kept_rate"]:
        raise InvalidRun(f"the nodes served {figures['per_second']:,.0f} of {given.rate:,} req/s with {data.keys:,} keys; choose a lower --rate")
    return {**data._asdict(), **loading, **figures}


def run(given: argparse.Namespace, document: Figures) -> None:
    seconds = given.seconds or (20 if given.quick else 60)
    document.update(seconds=seconds, rate=given.rate, ttl=given.ttl, settings=dict(given.set), runs=[], ratios=[])
    for name in given.parts:
        part = PARTS[name]
        few, many = part.quick_keys if given.quick else part.keys
        baseline_keys = given.baseline_keys if given.baseline_keys is not None else few
        for keys in filter(None, (baseline_keys, given.keys or many)):
            document["runs"].append({"part": name, **steady_state(given, Data(keys, given.value_bytes or part.value_bytes), seconds)})
        if baseline_keys:
            baseline, compared = document["runs"][-2:]
            document["ratios"] += [{"part": name, "figure": figure, "what": LABELS[figure], "keys": compared["keys"], "baseline_keys": baseline_keys,
                                    "value_bytes": compared["value_bytes"], "ratio": ratio(compared[figure], baseline[figure]), "target": target}
                                   for figure, target in part.targets.items()]


def show(document: Figures) -> None:
    for one in document["ratios"]:
        print(f"{one['keys']:,} keys / {one['baseline_keys']:,} keys, {one['what']}: {ratio_text(one['ratio'])} (target: at most {one['target']:g})")
    for one in document["runs"]:
        engine = one["engine"]
        print(f"\n{one['keys']:,} keys of {one['value_bytes']:,} bytes, loaded in {one['load_s']:.0f} s and at rest {one['settle_s']:.0f} s later")
        print(f"  requests     {one['requests']:,} at {one['per_second']:,.0f} req/s, {one['failed']} failed")
        print(f"  latency      p50 {one['p50_us'] / 1000:.2f} ms, p99 {one['p99_us'] / 1000:.2f} ms, p99.9 {one['p99_9_us'] / 1000:.2f} ms")
        print(f"  per request  {one['cpu_us']:.0f} us of CPU, {one['read_bytes']:,.0f} bytes read ({one['disk_read_bytes']:,.0f} from the disk), "
              f"{one['written_bytes']:,.0f} bytes written, {engine.get('cache_misses', 0) / one['requests']:.2f} block cache misses")
        print("  by thread    " + ", ".join(f"{name} {cpu_us:.1f} us" for name, cpu_us in one["thread_cpu_us"].items() if cpu_us >= 0.1))
        print(f"  all nodes    {engine.get('flushes', 0)} flushes, {engine.get('compactions', 0)} compactions, {one['resident_bytes'] / 1e6:,.0f} MB resident")


def main() -> None:
    parser = common_parser(__doc__)
    parser.add_argument("--parts", type=some_of(*PARTS), default=list(PARTS), help="some of large,small")
    parser.add_argument("--keys", type=positive, help="keys of the larger run (with --quick: 300,000 in `large`, 1,000,000 in `small`)")
    parser.add_argument("--baseline-keys", type=lambda text: 0 if text == "0" else positive(text),
                        help="keys of the smaller run; 0 skips it (with --quick: 5,000 in `large`, 100,000 in `small`)")
    parser.add_argument("--value-bytes", type=positive, help="default: 1000 in `large`, 100 in `small`")
    parser.add_argument("--seconds", type=positive, help="duration of each measurement (default: 60, or 20 with --quick)")
    parser.add_argument("--warm-up", type=int, metavar="SECONDS", help="unmeasured load before each measurement (default: a third of --seconds)")
    parser.add_argument("--rate", type=positive, default=3000, help="requests per second (default: 3000)")
    parser.add_argument("--ttl", default="", help="the table's default TTL, such as 1h; it must outlast the run, because a missing value is an error")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
