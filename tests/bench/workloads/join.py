#!/usr/bin/python3
"""Measures how long a fourth node takes to join three that hold much data, and what the clients notice meanwhile.

The nodes have the default settings. The benchmark first finds the cluster's capacity for quorum writes to uniformly chosen keys. The clients
then write at a third of that rate, before and during the join. The default size needs 45 GB of disk space. The exit code is 1 if a request
fails, the clients cannot keep their rate, or the replicas differ afterwards.
"""

import argparse
import contextlib
import json
import pathlib
import signal
import subprocess
import time
from typing import Any, Iterator

from phases import UNSENT_SHARE_MAX, Data, Figures, bench_command, common_parser, finish, load, measure, positive, problems_of, progress
from resource_usage import usage_of
from stores import Ashlar, InvalidRun, harness

NEWCOMER = "n4"
JOIN_SECONDS_MAX = 7200
AGREE_SECONDS_MAX = 60
LATENCIES = ("p50_us", "p99_us", "p99_9_us")


def command(store: Ashlar, *words: str, may_fail: bool = False) -> Figures:
    """Returns the command's report. With `may_fail`, exit code 1 is accepted, because the report then says what was found."""
    ran = subprocess.run([harness().ASHLAR, "--json", "--timeout", "30s", "--admin", store.cluster.daemons[0].admin_endpoint, *words],
                         capture_output=True, text=True, check=False, env=harness().clean_environment())
    if ran.returncode not in ((0, 1) if may_fail else (0,)) or not ran.stdout:
        raise InvalidRun(f"ashlar {' '.join(words)} failed: {ran.stderr.strip() or ran.stdout.strip()}")
    report: Figures = json.loads(ran.stdout)
    return report


@contextlib.contextmanager
def writing(store: Ashlar, data: Data, rate: int, options: tuple[str, ...]) -> Iterator[Figures]:
    """Writes at this rate until the end of the block, and then fills in the report of `ashlar bench`."""
    report: Figures = {}
    words = bench_command(store, data, "--no-fill", "--for", f"{JOIN_SECONDS_MAX}s", "--rate", str(rate), *options)
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=harness().clean_environment()) as clients:
        try:
            yield report
        finally:
            clients.send_signal(signal.SIGINT)
            output, errors = clients.communicate()
    report.update(json.loads(output or "{}"))
    if "checks" not in report:
        raise InvalidRun("the clients failed during the join: " + (errors.strip() or output.strip()))


def join(store: Ashlar, newcomer: Any) -> Figures:
    """Adds the waiting node to the ring, and returns when rebalancing has finished."""
    plan = command(store, "cluster", "plan", "--join", NEWCOMER)["plan"]
    before, began, reported = usage_of([newcomer.process.pid]), time.monotonic(), 0.0
    command(store, "cluster", "commit", plan)
    while (status := command(store, "cluster", "status"))["plan"]:
        elapsed_s = time.monotonic() - began
        if elapsed_s > JOIN_SECONDS_MAX:
            raise InvalidRun(f"the join has not finished after {JOIN_SECONDS_MAX} s: {status['waits_for']}")
        if elapsed_s > reported + 30:
            reported = elapsed_s
            progress(status["waits_for"])
        time.sleep(0.5)
    return {"seconds": round(time.monotonic() - began, 1), "receiver_written_bytes": usage_of([newcomer.process.pid]).since(before).written_bytes}


def replicas_agree(store: Ashlar) -> bool:
    """A write succeeds on two replicas, and may reach the third only through a hint or anti-entropy, so the comparison is repeated for a while."""
    deadline = time.monotonic() + AGREE_SECONDS_MAX
    while time.monotonic() < deadline:
        report = command(store, "verify", may_fail=True)
        if "equal" not in report:
            raise InvalidRun(f"ashlar verify failed: {report}")
        if report["equal"]:
            return True
        progress(f"the replicas differ in {report['keys_differing']:,} keys")
        time.sleep(1)
    return False


def run(given: argparse.Namespace, document: Figures) -> None:
    data = Data(given.keys or (200_000 if given.quick else 4_400_000), given.value_bytes)
    seconds = given.seconds or (10 if given.quick else 30)
    options = ("--mix", "update=1", "--spread", "uniform", "--connections", str(given.connections))
    with harness().Workspace() as workspace:
        store = Ashlar(workspace, 3, dict(given.set))
        document.update(data._asdict(), **load(store, data, given.settle))
        document["stored_bytes"] = sum(path.stat().st_size for path in pathlib.Path(store.cluster.daemons[0].data).glob("engine/table-*"))
        progress(f"{store.title}: measuring the capacity and the usual latency")
        capacity = measure(store, data, seconds, 0, *options)["per_second"]
        rate = given.rate or max(1, round(capacity / 3))
        usual = measure(store, data, seconds, rate, *options)
        document.update(capacity=capacity, rate=rate, before={name: usual[name] for name in LATENCIES})

        newcomer = store.cluster.newcomer(NEWCOMER, cluster__join="manual", **dict(given.set)).start()
        harness().wait_until("the new node to wait", lambda: NEWCOMER in command(store, "cluster", "status")["waiting"])
        progress(f"{store.title}: adding a node beside {rate:,} writes/s")
        with writing(store, data, rate, options) as report:
            document["join"] = join(store, newcomer)
        document["during"] = {name: report["all"][name] for name in (*LATENCIES, "answered", "failed")}
        document["problems"] += problems_of(report)
        if report["unsent"] > UNSENT_SHARE_MAX * rate * report["seconds"]:
            document["problems"].append(f"the clients could not send {report['unsent']:,} requests in time")
        progress(f"{store.title}: comparing the replicas")
        if not replicas_agree(store):
            document["problems"].append("the replicas differ after the join")


def show(document: Figures) -> None:
    if "during" not in document:
        return
    joined, moved = document["join"], document["stored_bytes"] * 3 / 4
    print(f"Each of three nodes held {document['stored_bytes'] / 1e9:.2f} GB of SSTables, with {document['keys']:,} values of {document['value_bytes']:,} bytes.")
    print(f"The clients wrote {document['rate']:,} req/s, and the capacity was {document['capacity']:,.0f} req/s.")
    print(f"The join moved {moved / 1e9:.2f} GB in {joined['seconds']:.0f} s ({moved / 1e6 / joined['seconds']:.0f} MB/s). The new node wrote "
          f"{joined['receiver_written_bytes'] / 1e9:.2f} GB, including the clients' writes.")
    for phase in ("before", "during"):
        p50, p99, p99_9 = (document[phase][name] / 1000 for name in LATENCIES)
        print(f"Latency {phase} the join: p50 {p50:.2f} ms, p99 {p99:.2f} ms, p99.9 {p99_9:.2f} ms")
    print(f"{document['during']['answered']:,} requests succeeded during the join, and {document['during']['failed']:,} failed.")


def main() -> None:
    parser = common_parser(__doc__, connections=64)
    parser.add_argument("--keys", type=positive, help="default: 4,400,000, which take about 10 GB on each node, or 200,000 with --quick")
    parser.add_argument("--value-bytes", type=positive, default=4000, help="default: 4000")
    parser.add_argument("--seconds", type=positive, help="duration of each measurement before the join (default: 30, or 10 with --quick)")
    parser.add_argument("--rate", type=positive, help="writes per second (default: a third of the capacity)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
