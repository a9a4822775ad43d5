#!/usr/bin/python3
"""Measures the cost of growing a cluster from three nodes to four, and of shrinking it again.

    tests/bench/elastic/run.py [--build DIR] [--quick] [--keys N] [--json] [--join-only | --latency-only]

Three real daemons (N=3) hold 300,000 values of 1,000 bytes (50,000 with --quick). First, clients read and write to measure the
baseline latency. Then a fourth node joins without any client load, and its copy rate is compared with `cp` and `sync` of as many
bytes on the same disk. Finally that node leaves and another one joins, while the clients read and write with R = W = 2.

The byte counts come from the nodes' metrics, and "waits" lists what rebalancing waited for according to `ashlar cluster status`.
The exit code is 1 if a client read a wrong value.
"""

import argparse
import collections
import glob
import json
import multiprocessing
import os
import random
import subprocess
import sys
import time
from typing import Any, Callable, Iterator

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
VALUE_BYTES = 1000
CONNECTIONS = 4
PAUSE_S = 0.002  # the pause between two requests on a connection, so that the clients do not saturate two cores
BLOCK = random.Random(1).randbytes(1 << 20)
Latencies = dict[str, list[tuple[float, float]]]  # maps "get" and "put" to the (end time, duration in seconds) of each request


def key_of(number: int) -> bytes:
    return b"key-%08d" % number


def value_of(number: int) -> bytes:
    """Returns an incompressible value that differs from key to key."""
    at = number * 7919 % (len(BLOCK) - VALUE_BYTES)
    return BLOCK[at:at + VALUE_BYTES]


def fill(client: Any, store: Any, keys: int, options: Any) -> None:
    """Writes the keys in batches, and retries the items that a node rejects because it is overloaded."""
    for first in range(0, keys, 500):
        left = [key_of(number) for number in range(first, min(first + 500, keys))]
        while left:
            items = [client.PutItem(key=key, value=value_of(int(key[4:])), overwrite=True) for key in left]
            answer = store.multi_put(client.MultiPutRequest(table="default", items=items, options=options))
            left = [key for key, item in zip(left, answer.items) if item.error_code is not None]
            if left:
                time.sleep(0.2)


def serve_client(client: Any, opened: Callable[[], Any], options: Any, keys: int, seed: int, stop: Any, out: Any) -> None:
    """Runs one client process, which alternates gets and puts. The latency of a rejected request includes its retries."""
    chance = random.Random(seed)
    took: Latencies = {"get": [], "put": []}
    refused = wrong = 0
    with opened() as store:
        while not stop.is_set():
            for kind in took:
                number = chance.randrange(keys)
                begun = time.monotonic()
                while True:
                    try:
                        if kind == "get":
                            found = store.get(client.GetRequest(table="default", key=key_of(number), options=options))
                            wrong += {version.value for version in found.values} != {value_of(number)}
                        else:
                            store.put(client.PutRequest(table="default", key=key_of(number), value=value_of(number), overwrite=True, options=options))
                        break
                    except client.StoreError:
                        refused += 1
                        time.sleep(0.01)
                ended = time.monotonic()
                took[kind].append((ended, ended - begun))
                time.sleep(PAUSE_S)
    out.put((took, refused, wrong))


class Clients:
    """Runs CONNECTIONS client processes from construction until ended() is called."""

    def __init__(self, client: Any, stores: list[Any], options: Any, keys: int) -> None:
        self.stop, self.out = multiprocessing.Event(), multiprocessing.Queue()  # type: ignore[var-annotated]
        self.begun = time.monotonic()
        self.processes = [multiprocessing.Process(target=serve_client, daemon=True, args=(
            client, stores[number % len(stores)], options, keys, number, self.stop, self.out)) for number in range(CONNECTIONS)]
        for process in self.processes:
            process.start()

    def ended(self) -> dict[str, Any]:
        self.stop.set()
        told = [self.out.get(timeout=120) for _ in self.processes]
        seconds = time.monotonic() - self.begun
        out: dict[str, Any] = {"refused": sum(refused for _, refused, _ in told), "wrong": sum(wrong for _, _, wrong in told)}
        for kind in ("get", "put"):
            sorted_s = sorted(took_s for took, _, _ in told for _, took_s in took[kind])
            out[kind] = {"per_second": round(len(sorted_s) / seconds), "p50_ms": round(sorted_s[len(sorted_s) // 2] * 1000, 2),
                         "p99_ms": round(sorted_s[len(sorted_s) * 99 // 100] * 1000, 2), "longest_ms": round(sorted_s[-1] * 1000, 1)}
        return out


def processor_s(daemon: Any) -> tuple[float, float]:
    """Returns the CPU time of a node's threads so far, and the time that they have spent waiting for a free core."""
    had = waited = 0
    for path in glob.glob("/proc/%d/task/*/schedstat" % daemon.process.pid):
        with open(path) as stat:
            fields = stat.read().split()
        had, waited = had + int(fields[0]), waited + int(fields[1])
    return had / 1e9, waited / 1e9


class Move:
    """Plans and commits a ring change, and measures it until rebalancing has finished."""

    def __init__(self, admin: Any, operators: list[Any], daemons: list[Any]) -> None:
        self.admin, self.operators, self.daemons = admin, operators, daemons

    def counted(self) -> collections.Counter[str]:
        out: collections.Counter[str] = collections.Counter()
        for operator in self.operators:
            for fact in operator.status(self.admin.StatusRequest(counters=True)).counters:
                if fact.name.startswith("repair_") or fact.name in ("background_bytes_out", "peer_link_bytes_out", "background_messages_out"):
                    out[fact.name] += int(fact.text)
        return out

    def states(self) -> Iterator[Any]:
        for operator in self.operators:
            yield operator.change_ring(self.admin.ChangeRingRequest(action="status"))

    def run(self, least_entries: int, **change: list[str]) -> dict[str, Any]:
        before, used = self.counted(), [processor_s(daemon) for daemon in self.daemons]
        planned = self.operators[0].change_ring(self.admin.ChangeRingRequest(action="plan", **change))
        begun = last = time.monotonic()
        self.operators[0].change_ring(self.admin.ChangeRingRequest(action="commit", plan=planned.plan))
        copied_s = 0.0
        waits: collections.Counter[str] = collections.Counter()
        while True:
            time.sleep(0.1)
            # During the copy, poll only one node: a status request costs a node some milliseconds, which slows the copy down.
            states = list(self.states()) if copied_s else [next(self.states())]
            now = time.monotonic()
            # Only the node that drives the ring change fills in `waits_for`. Its first word, a node's name, is dropped here.
            reasons = [state.waits_for.split(" ", 1)[1] for state in states if state.waits_for]
            waits[reasons[0] if reasons else "nothing"] += now - last  # type: ignore[assignment]
            last = now
            # The handover of the first partitions begins when their new replicas have all the data, so it marks the end of the
            # copy.
            if not copied_s and any(state.partitions_joint for state in states):
                copied_s = now - begun
                copied = self.counted() - before
            if not any(state.plan for state in states) and not any(state.plan for state in self.states()):
                break
        moved = self.counted() - before
        entries = moved["repair_entries_given"] + moved["repair_entries_fetched"]
        entry_bytes = moved["repair_bytes_given"] + moved["repair_bytes_fetched"]
        least_bytes = entry_bytes / max(entries, 1) * least_entries
        return {
            "seconds": round(now - begun, 1), "copied_s": round(copied_s, 1), "entries": entries, "entry_bytes": entry_bytes,
            "copied_bytes": copied["repair_bytes_given"] + copied["repair_bytes_fetched"], "least_bytes": round(least_bytes),
            "sent_bytes": moved["background_bytes_out"] + moved["peer_link_bytes_out"], "moved_over_least": round(entries / least_entries, 3),
            "waits_s": {why: round(seconds, 1) for why, seconds in waits.most_common()},
            "messages": moved["background_messages_out"],
            "processor_s": {daemon.name: [round(now_s - then_s, 1) for now_s, then_s in zip(processor_s(daemon), so_far)]
                            for daemon, so_far in zip(self.daemons, used)}}


def copy_s(folder: str, size: int) -> float:
    """Returns the time that `cp` and `sync` take for `size` bytes. Like the nodes' data, the source is in the page cache."""
    source, target = os.path.join(folder, "source"), os.path.join(folder, "target")
    with open(source, "wb") as out:
        for _ in range(size // len(BLOCK) + 1):
            out.write(BLOCK)
        out.truncate(size)
    subprocess.run(["sync", source], check=True)
    begun = time.monotonic()
    subprocess.run(["cp", source, target], check=True)
    subprocess.run(["sync", target], check=True)
    took = time.monotonic() - begun
    os.remove(source)
    os.remove(target)
    return took


def measure(keys: int, quiet_s: float, join_only: bool, latency_only: bool) -> dict[str, Any]:
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    import client  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import Cli, Workspace, wait_until  # type: ignore[import]
    from traffic import ALL, TWO  # type: ignore[import]

    def progress(what: str) -> None:
        print("%6.1f s: %s" % (time.monotonic() - started, what), file=sys.stderr, flush=True)

    started = time.monotonic()
    with Workspace() as workspace:
        cluster = Cluster(workspace, 3).start()
        with cluster.store(0) as store:
            fill(client, store, keys, ALL)
        # A repair builds the Merkle trees, which nodes that have been running for a while would already have.
        code, _ = Cli(cluster.daemons[0], admin=",".join(daemon.admin_endpoint for daemon in cluster.daemons)).json("repair")
        progress("three nodes hold %d keys%s" % (keys, "" if code == 0 else ", which could not be compared"))
        stores = cluster.stores(0, 1, 2)
        if not join_only:
            clients = Clients(client, stores, TWO, keys)
            time.sleep(quiet_s)
            quiet = clients.ended()
            progress("clients were measured while nothing moves")

        def waiting(name: str) -> Move:
            daemons = [*cluster.daemons, cluster.newcomer(name, cluster__join="manual", node__rack="r4").start()]
            move = Move(client.admin, [client.Operator(daemon.admin_port) for daemon in daemons], daemons)
            wait_until(name + " waits", lambda: name in next(move.states()).waiting)
            return move

        def under_load(move: Move, **change: list[str]) -> tuple[dict[str, Any], dict[str, Any]]:
            clients = Clients(client, stores, TWO, keys)
            moved = move.run(share, **change)
            progress("%s %s while clients read and wrote" % (move.daemons[-1].settings["node.name"], "joined" if "join" in change else "left"))
            return moved, clients.ended()

        share = keys * 3 // 4  # The keys that must move: the fourth node holds 3/4 of them.
        found: dict[str, Any] = {"schema": 1, "keys": keys, "value_bytes": VALUE_BYTES}
        move = waiting("n4")
        if latency_only:
            found["joins_with_clients"], joining = under_load(move, join=["n4"])
        else:
            # Nodes throttle rebalancing while recent client requests were slow, so wait until their p99 metric is back at 0.
            wait_until("clients are forgotten", lambda: not any(cluster.counter(number, "request_client_p99_us") for number in range(3)))
            joins = move.run(share, join=["n4"])
            copy = copy_s(workspace.path, joins["copied_bytes"])
            progress("n4 joined without clients")
            found.update(joins=joins, cp_and_sync_s=round(copy, 2), copy_speed_over_cp=round(copy / joins["copied_s"], 3))
        if join_only:
            return found
        # Wait until the old nodes have deleted the ranges that moved to n4. Otherwise they would not have to copy them when n4
        # leaves.
        wait_until("former shares are dropped", lambda: all("token ranges that have moved" in daemon.log() for daemon in cluster.daemons))
        time.sleep(5)
        leaves, leaving = under_load(move, leave=["n4"])
        if not latency_only:
            move.daemons[-1].kill()
            found["joins_with_clients"], joining = under_load(waiting("n5"), join=["n5"])
    if wrong := sum(clients["wrong"] for clients in (quiet, joining, leaving)):
        sys.exit("This run is not a valid result: %d reads returned a wrong value" % wrong)
    over = [{kind: round(busy[kind]["p99_ms"] / quiet[kind]["p99_ms"], 2) for kind in ("get", "put")} for busy in (leaving, joining)]
    return {**found, "leaves": leaves, "clients_quiet": quiet, "clients_while_moving": leaving, "clients_while_joining": joining,
            "p99_over_quiet": over[0], "p99_over_quiet_while_joining": over[1]}


def show(found: dict[str, Any]) -> None:
    joins, leaves = found["joins"], found["leaves"]

    def row(what: str, figure: str, target: str, holds: bool) -> None:
        print("%-58s %12s   %-14s %s" % (what, figure, target, "" if holds else "NOT REACHED"))

    most = max(joins["moved_over_least"], leaves["moved_over_least"])
    row("entries moved over the least possible: joins, leaves", "%.2f, %.2f" % (joins["moved_over_least"], leaves["moved_over_least"]), "at most 1.1", most <= 1.1)
    row("speed of the copy over cp and sync, without clients", "%.2f" % found["copy_speed_over_cp"], "at least 0.3", found["copy_speed_over_cp"] >= 0.3)
    rate = found["joins_with_clients"]["copied_bytes"] / 1e6 / found["joins_with_clients"]["copied_s"]
    row("speed of the copy with clients, in MB/s", "%.0f" % rate, "at least 32", rate >= 32)
    for kind, target in ("get", 5), ("put", 15):
        p99 = found["clients_while_joining"][kind]["p99_ms"]
        row("p99 of a %s while a node joins, in ms" % kind, "%.1f" % p99, "at most %d" % target, p99 <= target)
    print()
    for name, one in (("joins, no clients", joins), ("leaves, clients", leaves), ("joins, clients", found["joins_with_clients"])):
        print("%-18s %6.1f s, of which %.1f s to copy %.0f MB (%.0f MB/s); the nodes sent %.0f MB in %d messages" % (
            name, one["seconds"], one["copied_s"], one["copied_bytes"] / 1e6, one["copied_bytes"] / 1e6 / one["copied_s"], one["sent_bytes"] / 1e6, one["messages"]))
        print("%-18s %s" % ("  waits", ", ".join("%s %.1f s" % pair for pair in one["waits_s"].items())))
        print("%-18s %s" % ("  processor", ", ".join("%s %.1f s, waited %.1f s for one" % (node, *had) for node, had in one["processor_s"].items())))
    print("%-18s %6.2f s" % ("cp and sync", found["cp_and_sync_s"]))
    for name, told in (("clients, quiet", found["clients_quiet"]), ("clients, leaving", found["clients_while_moving"]),
                       ("clients, joining", found["clients_while_joining"])):
        print("%-18s %s; %d refused, %d wrong" % (name, "; ".join("%s %d/s, p50 %.1f ms, p99 %.1f ms, longest %.0f ms" % (
            kind, told[kind]["per_second"], told[kind]["p50_ms"], told[kind]["p99_ms"], told[kind]["longest_ms"]) for kind in ("get", "put")),
            told["refused"], told["wrong"]))


def main() -> None:
    words = argparse.ArgumentParser(description="The cost of growing a cluster, and of shrinking it.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true", help="50,000 keys instead of 300,000")
    words.add_argument("--json", action="store_true")
    words.add_argument("--keys", type=int, help="another number of keys")
    only = words.add_mutually_exclusive_group()
    only.add_argument("--join-only", action="store_true", help="only the copy to the node that joins, as JSON")
    only.add_argument("--latency-only", action="store_true", help="only a join and a leave under load, as JSON")
    given = words.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    found = measure(given.keys or (50_000 if given.quick else 300_000), 10 if given.quick else 20, given.join_only, given.latency_only)
    print(json.dumps(found)) if given.json or given.join_only or given.latency_only else show(found)


if __name__ == "__main__":
    main()
