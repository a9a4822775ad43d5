#!/usr/bin/python3
"""Measures the cost of scans, of repairing a key group and of extending a TTL, on three real daemons.

    tests/bench/groups/groups.py [--build DIR] [--quick] [--json] [lists|ordered|repair|touch]...

lists    the CPU time of all nodes to list a key group of 20 keys, compared with one get
ordered  the same for the first page of a prefix scan among 26,000 keys, with the `ordered` partitioner
repair   the bytes that the nodes exchange to repair one missed write in a key group of 20,000 keys
touch    the writes that extend the TTL of a session that is read 3,600 times within that TTL

--quick sends a fifth of the requests.
"""

import argparse
import glob
import json
import os
import statistics
import sys
import time
from typing import Any, Callable

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
ROUNDS = 9
LISTED = 20
Figures = dict[str, float]


def processor_ns(cluster: Any) -> int:
    """Returns the user and system CPU time of all threads of all nodes."""
    total = 0
    for daemon in cluster.daemons:
        for path in glob.glob("/proc/%d/task/*/schedstat" % daemon.process.pid):
            with open(path, encoding="ascii") as counted:
                total += int(counted.read().split()[0])
    return total


def costs_us(cluster: Any, requests: int, *kinds: Callable[[int], None]) -> list[float]:
    """Returns the nodes' CPU time per request for each kind of request. The kinds take turns, so that background load affects all
    equally."""
    rounds: list[list[float]] = [[] for _ in kinds]
    for _ in range(ROUNDS):
        for kind, taken in zip(kinds, rounds):
            before = processor_ns(cluster)
            for number in range(requests):
                kind(number)
            taken.append((processor_ns(cluster) - before) / requests / 1000)
    return [round(statistics.median(taken), 1) for taken in rounds]


class Bench:
    def __init__(self, requests: int) -> None:
        import cases_groups  # type: ignore[import]
        import client  # type: ignore[import]
        import cluster  # type: ignore[import]
        import harness  # type: ignore[import]
        self.requests, self.api, self.cases, self.harness, self.cluster = requests, client, cases_groups, harness, cluster.Cluster

    def replayed(self, store: Any, call: str, requests: list[Any]) -> Callable[[int], None]:
        """Returns a function that sends a pre-encoded request and does not decode the response. Decoding in Python is slow, and the
        nodes' background work during that time would be counted as a cost of the request."""
        frames = []
        for request in requests:
            written = self.api.TTransport.TMemoryBuffer()
            getattr(self.api.Ashlar.Client(self.api.TBinaryProtocol.TBinaryProtocol(written)), "send_" + call)(request)
            frames.append(self.api.frame(written.getvalue()))
        connection = store.socket.handle
        answers = connection.makefile("rb")

        def ask(number: int) -> None:
            connection.sendall(frames[number % len(frames)])
            assert b"v" * 100 in answers.read(int.from_bytes(answers.read(4), "big"))
        return ask

    def list_beside_get(self, cluster: Any, table: str, prefixes: list[str], requests: int) -> Figures:
        gets = [self.api.GetRequest(table=table, key=b"%s07" % prefix.encode()) for prefix in prefixes]
        lists = [self.api.ScanRequest(table=table, prefix=prefix.encode(), limit=LISTED) for prefix in prefixes]
        with cluster.store(0) as store:
            assert all(len(store.scan(request).entries) == LISTED for request in lists)
            get_us, list_us = costs_us(cluster, requests, self.replayed(store, "get", gets), self.replayed(store, "scan", lists))
        return {"get_us": get_us, "list_us": list_us, "gets": round(list_us / get_us, 2)}

    def lists(self, workspace: Any) -> Figures:
        cluster = self.cluster(workspace, 3, repair__convergence_target="400 d").start()
        prefixes = ["customer-%d/" % number for number in range(200)]
        out = {}
        for size in (100, 1000):
            table = "of-%d" % size
            self.cases.create(cluster, table, "--group-by", "/")
            with cluster.store(0) as store:
                self.cases.fill(store, table, ["%s%02d" % (prefix, day) for prefix in prefixes for day in range(LISTED)], b"v" * size)
            found = self.list_beside_get(cluster, table, prefixes, self.requests)
            out.update({"%s_at_%d_bytes" % (name, size): figure for name, figure in found.items()})
        return out

    def ordered(self, workspace: Any) -> Figures:
        cluster = self.cluster(workspace, 3, partitioner__use="ordered", repair__convergence_target="400 d").start()
        prefixes = ["%s%02d:" % (letter, number) for letter in "abcdefghijklmnopqrstuvwxyz" for number in range(50)]
        with cluster.store(0) as store:
            self.cases.fill(store, "default", ["%s%02d" % (prefix, day) for prefix in prefixes for day in range(LISTED)], b"v" * 100)
        return self.list_beside_get(cluster, "default", prefixes[::13], self.requests)

    def repair(self, workspace: Any) -> Figures:
        # With these sync settings, acknowledged writes stay in memory, so a node loses them when it is killed.
        cluster = self.cluster(workspace, 3, repair__convergence_target="400 d", sync__mode="never", sync__write_interval="1 h").start()
        cli = self.harness.Cli(cluster.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in cluster.daemons))
        self.cases.miss_one_of(cluster, 20_000)
        token = cli.json("key", "explain", "ann", "-t", "orders")[1]["token"]

        def counted(*names: str) -> int:
            return sum(cluster.counter(number, name) for number in range(3) for name in names)
        sent = "peer_link_bytes_out", "background_bytes_out"
        before = counted(*sent)
        assert cli("repair", "-t", "orders", "--range", token + ".." + token).returncode == 0
        out = {"bytes_sent": counted(*sent) - before, "of_these_in_entries": counted("repair_bytes_given", "repair_bytes_fetched")}
        assert cli("verify", "-t", "orders").returncode == 0 and out["of_these_in_entries"] > 0
        return dict(out)

    def touch(self, workspace: Any) -> Figures:
        """Counts the writes that extend a session's TTL. A TTL of 12 seconds stands in for one of an hour."""
        life_s, reads = 12, 3600
        cluster = self.cluster(workspace, 3).start()
        with cluster.store(0) as store:
            store.put(self.api.PutRequest(table="default", key=b"session", value=b"v" * 100, ttl_s=life_s))
            begun = time.monotonic()
            for number in range(reads):
                time.sleep(max(0, begun + number * life_s / reads - time.monotonic()))
                assert store.get(self.api.GetRequest(table="default", key=b"session", touch_s=life_s)).values
            lives = (time.monotonic() - begun) / life_s
        return {"reads": reads, "lives": round(lives, 2), "writes": cluster.counter(0, "touches")}


def main() -> None:
    names = ["lists", "ordered", "repair", "touch"]
    words = argparse.ArgumentParser(description="What lists, the repair of a group and touches cost.")
    words.add_argument("which", nargs="*", metavar="|".join(names))
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true", help="a fifth of the requests")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    if set(given.which) - set(names):
        words.error("there are: " + ", ".join(names))
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    bench = Bench(200 if given.quick else 1000)
    found = {}
    for name in given.which or names:
        with bench.harness.Workspace() as workspace:
            found[name] = getattr(bench, name)(workspace)
        if not given.json:
            print("%-8s %s" % (name, ", ".join("%s %s" % (what.replace("_", " "), figure) for what, figure in found[name].items())), flush=True)
    if given.json:
        print(json.dumps({"schema": 1, "measured": found}))


if __name__ == "__main__":
    main()
