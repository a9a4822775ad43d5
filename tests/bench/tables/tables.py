#!/usr/bin/python3
"""Measures the cost of many tables in an idle cluster, and while a node joins.

    tests/bench/tables/tables.py [--build DIR] [--quick] [--json]

Three real daemons with default settings and 1,024 partitions hold 20,000 keys, spread over 1, 10, 100 or 1,000 tables (1 or 100
with --quick). The script measures each node's CPU time during 40 idle seconds (20 with --quick). Then a fourth node joins while one
client reads.
"""

import argparse
import json
import os
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
KEYS = 20_000
SETTLE_S = 25  # long enough for anti-entropy to compare every partition after the last write


def processor_s(daemon: Any) -> float:
    with open("/proc/%d/stat" % daemon.process.pid) as stat:
        fields = stat.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def percentile_ms(taken: list[float], share: float) -> float:
    return round(sorted(taken)[int((len(taken) - 1) * share)] * 1000, 1)


def read_while(client: Any, store: Any, tables: list[str], going: Any) -> dict[str, Any]:
    """Reads from all tables in turn with R = 2, a few hundred times a second, while `going()` is true. Returns the latencies."""
    options = client.RequestOptions(consistency=client.Consistency(level=client.constants.LEVEL_COUNT, replicas=2))
    taken: list[float] = []
    refused = 0
    while going():
        begun = time.monotonic()
        try:
            store.get(client.GetRequest(table=tables[len(taken) % len(tables)], key=b"key-%d" % (len(taken) % 20), options=options))
        except client.StoreError:
            refused += 1
        taken.append(time.monotonic() - begun)
        time.sleep(0.003)
    return {"p50_ms": percentile_ms(taken, 0.5), "p99_ms": percentile_ms(taken, 0.99), "longest_ms": percentile_ms(taken, 1), "refused": refused}


def measure(count: int, idle_s: float) -> dict[str, Any]:
    import client  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import Workspace, wait_until  # type: ignore[import]

    with Workspace() as workspace:
        cluster = Cluster(workspace, 3).start()
        operator = client.Operator(cluster.daemons[0].admin_port)
        tables = ["default"] + ["table-%d" % number for number in range(1, count)]
        for name in tables[1:]:
            operator.create_table(client.admin.CreateTableRequest(name=name))
        with cluster.store(0) as store:
            for name in tables:
                items = [client.PutItem(key=b"key-%d" % key, value=b"x" * 100, overwrite=True) for key in range(KEYS // count)]
                for first in range(0, len(items), 500):
                    store.multi_put(client.MultiPutRequest(table=name, items=items[first:first + 500]))
            time.sleep(SETTLE_S)
            before, begun = [processor_s(daemon) for daemon in cluster.daemons], time.monotonic()
            time.sleep(idle_s)
            took = time.monotonic() - begun
            idle = [round((processor_s(daemon) - so_far) / took * 100, 2) for daemon, so_far in zip(cluster.daemons, before)]
            quiet_ends = time.monotonic() + 5
            quiet = read_while(client, store, tables, lambda: time.monotonic() < quiet_ends)
            cluster.newcomer("n4", cluster__join="manual", node__rack="r4").start()
            wait_until("n4 waits", lambda: "n4" in operator.change_ring(client.admin.ChangeRingRequest(action="status")).waiting)
            planned = operator.change_ring(client.admin.ChangeRingRequest(action="plan", join=["n4"]))
            operator.change_ring(client.admin.ChangeRingRequest(action="commit", plan=planned.plan))
            begun = time.monotonic()
            moving = read_while(client, store, tables, lambda: bool(operator.change_ring(client.admin.ChangeRingRequest(action="status")).plan))
            join_s = time.monotonic() - begun
    return {"tables": count, "idle_percent_of_a_core": idle, "join_s": round(join_s, 1), "gets_quiet": quiet, "gets_while_joining": moving}


def main() -> None:
    words = argparse.ArgumentParser(description="What tables cost an idle cluster, and one that a node joins.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true", help="1 and 100 tables, 20 s each")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    found = []
    if not given.json:
        print("%8s %26s %10s %28s %28s" % ("tables", "idle, % of a core, by node", "joins in", "gets quiet: p50, p99, most", "gets joining: p50, p99, most"))
    for count in (1, 100) if given.quick else (1, 10, 100, 1000):
        one = measure(count, 20 if given.quick else 40)
        found.append(one)
        if not given.json:
            gets = ["%.1f, %.1f, %.1f ms" % (told["p50_ms"], told["p99_ms"], told["longest_ms"]) for told in (one["gets_quiet"], one["gets_while_joining"])]
            refused = one["gets_while_joining"]["refused"]
            print("%8d %26s %8.1f s %28s %28s%s" % (count, ", ".join("%.2f" % node for node in one["idle_percent_of_a_core"]), one["join_s"], *gets,
                                                    "" if refused == 0 else "; %d REFUSED" % refused), flush=True)
    if given.json:
        print(json.dumps({"schema": 1, "keys": KEYS, "measured": found}))


if __name__ == "__main__":
    main()
