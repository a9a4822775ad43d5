#!/usr/bin/python3
"""Measures a change feed on three real daemons, with values of 100 bytes.

    tests/bench/feed/feed.py [--build DIR] [--quick] [--json]

One `ashlar follow` reads 200,000 keys from the change logs, and another reads them as a snapshot. The latency is the time from sending a
put to one node until a follower of another node has printed the key. --quick uses half as many keys and puts.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from typing import Any

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
VALUE = b"v" * 100
BATCH = 100


def throughput(follow: list[str], keys: int) -> dict[str, float]:
    began = time.monotonic()
    lines = subprocess.run([*follow, "--until-caught-up"], check=True, capture_output=True, timeout=300).stdout.splitlines()
    seconds = time.monotonic() - began
    changes = [line for line in lines if line.startswith(b'{"key"')]
    assert len(set(changes)) == keys, "the follower missed keys"
    return {"keys_per_second": round(keys / seconds), "duplicates_percent": round(100 * (len(changes) - keys) / max(keys, 1), 1)}


def latency(follow: list[str], store: Any, api: Any, puts: int) -> dict[str, float]:
    times = []
    with subprocess.Popen(follow, stdout=subprocess.PIPE) as follower:
        assert follower.stdout is not None
        try:
            for number in range(puts):
                key = b"late-%d" % number
                began = time.monotonic()
                store.put(api.PutRequest(table="default", key=key, value=VALUE))
                assert any(b'"%s"' % key in line for line in follower.stdout), "the follower ended"
                times.append(1000 * (time.monotonic() - began))
        finally:
            follower.terminate()
    times.sort()
    return {"p50_ms": round(times[puts // 2], 1), "p99_ms": round(times[puts * 99 // 100], 1)}


def measure(keys: int, puts: int) -> dict[str, dict[str, float]]:
    import client  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import ASHLAR, Cli, Workspace  # type: ignore[import]

    with Workspace() as workspace:
        cluster = Cluster(workspace, 3).start()
        Cli(cluster.daemons[0])("table", "alter", "default", "--changes", "1h")
        follow = [ASHLAR, "follow", "default", "-e", "127.0.0.1:%d" % cluster.daemons[1].client_port]
        resume = [*follow, "--position", os.path.join(workspace.path, "position")]
        throughput(resume, 0)
        with cluster.store(0) as store:
            for first in range(0, keys, BATCH):
                items = [client.PutItem(key=b"key-%d" % number, value=VALUE) for number in range(first, first + BATCH)]
                store.multi_put(client.MultiPutRequest(table="default", items=items))
            return {"changes": throughput(resume, keys), "snapshot": throughput(follow, keys), "latency": latency(resume, store, client, puts)}


def main() -> None:
    words = argparse.ArgumentParser(description="Measures the throughput and latency of a change feed.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    figures = measure(100_000, 500) if given.quick else measure(200_000, 1000)
    print(json.dumps(figures) if given.json else "\n".join("%-9s %s" % one for one in figures.items()))


if __name__ == "__main__":
    main()
