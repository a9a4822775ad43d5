#!/usr/bin/python3
"""Measures the cost of TLS for a cluster, compared with plaintext connections.

    tests/bench/secure/secure.py [--build DIR] [--quick] [--json]

Three real daemons (N=3) hold 50,000 values of 1,000 bytes (20,000 with --quick), first without TLS and then with security.mode set
to `required`. While 1,000 clients connect in turn, the script measures the p99 of another client's reads, the CPU time of a
handshake and the memory per connection. It then measures the CPU time of all nodes while a fourth one joins.

`tools/bench data-plane` and `tools/bench cluster` measure the cost of TLS per request.
"""

import argparse
import glob
import importlib.util
import json
import multiprocessing
import os
import socket
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
CONNECTIONS = 1000
QUIET_S = 5


def sibling(path: str) -> Any:
    """Imports another benchmark script, to reuse its functions."""
    spec = importlib.util.spec_from_file_location("elastic", os.path.join(HERE, path))
    assert spec is not None and spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def handshakes_s(daemon: Any) -> float:
    """Returns the CPU time of the node's thread for TLS handshakes."""
    out = 0.0
    for path in glob.glob("/proc/%d/task/*" % daemon.process.pid):
        with open(path + "/comm", encoding="ascii") as name, open(path + "/schedstat", encoding="ascii") as stat:
            if name.read().strip() == "tls":
                out += int(stat.read().split()[0]) / 1e9
    return out


def connect_many(port: int, tls: Any, connected: Any, done: Any) -> None:
    """Opens CONNECTIONS connections and keeps them open until `done` is set. It runs in a separate process."""
    kept = []
    for _ in range(CONNECTIONS):
        plain = socket.create_connection(("127.0.0.1", port), 30)
        kept.append(tls.wrap_socket(plain, server_hostname="localhost") if tls else plain)
    connected.set()
    done.wait(120)


class Party:
    """A cluster with or without TLS, and the measurements that can be taken on it."""

    def __init__(self, workspace: Any, secure: bool, keys: int) -> None:
        import client  # type: ignore[import]
        from cases_tls_nodes import SecureCluster  # type: ignore[import]
        from traffic import ALL  # type: ignore[import]

        self.client, self.elastic, self.keys, self.secure = client, sibling("../elastic/run.py"), keys, secure
        name = "closed" if secure else "open"
        self.cluster = SecureCluster(workspace, "required" if secure else "off", name=name).start()
        with self.cluster.store(0) as store:
            self.elastic.fill(client, store, keys, ALL)

    def p99_ms(self, seconds: float, until: Any = None) -> float:
        """Reads on one connection for `seconds` and until the event `until` is set, and returns the p99 of the latency."""
        took: list[float] = []
        with self.cluster.store(0) as store:
            end = time.monotonic() + seconds
            while time.monotonic() < end or (until is not None and not until.is_set()):
                key = self.elastic.key_of(len(took) % 1000)
                begun = time.monotonic()
                store.get(self.client.GetRequest(table="default", key=key))
                took.append(time.monotonic() - begun)
        return sorted(took)[len(took) * 99 // 100] * 1000

    def join(self) -> float:
        """Adds a fourth node and returns the CPU seconds that all nodes spend on the join."""
        from harness import wait_until  # type: ignore[import]

        newcomer = self.cluster.newcomer("n4", cluster__join="manual", node__rack="r4", **self.cluster.keys_of("n4")).start()
        operators = [self.cluster.operator(number) for number in range(3)]
        move = self.elastic.Move(self.client.admin, operators, [*self.cluster.daemons, newcomer])
        wait_until("n4 waits", lambda: "n4" in next(move.states()).waiting)
        joined = move.run(self.keys * 3 // 4, join=["n4"])
        return float(sum(had for had, _ in joined["processor_s"].values()))

    def reconnects(self) -> dict[str, float]:
        daemon, connected, done = self.cluster.daemons[0], multiprocessing.Event(), multiprocessing.Event()
        quiet = self.p99_ms(QUIET_S)
        memory, spent, begun = daemon.resident_kib(), handshakes_s(daemon), time.monotonic()
        clients = multiprocessing.Process(target=connect_many, daemon=True, args=(
            daemon.client_port, self.cluster.tls if self.secure else None, connected, done))
        clients.start()
        p99 = self.p99_ms(0, connected)
        out = {"quiet_p99_ms": round(quiet, 2), "p99_ms": round(p99, 2), "seconds": round(time.monotonic() - begun, 1),
               "handshake_cpu_ms": round((handshakes_s(daemon) - spent) * 1000 / CONNECTIONS, 2)}
        time.sleep(3)  # lets the connections become idle before their memory is measured
        out["kib_each"] = round((daemon.resident_kib() - memory) / CONNECTIONS, 1)
        done.set()
        clients.join()
        return out


def measure(keys: int) -> dict[str, Any]:
    from harness import Workspace

    out: dict[str, Any] = {"schema": 1, "keys": keys}
    for secure in (False, True):
        with Workspace() as workspace:
            party = Party(workspace, secure, keys)
            out["closed" if secure else "open"] = {**party.reconnects(), "join_cpu_s": round(party.join(), 1)}
    out["join_cpu_over_open"] = round(out["closed"]["join_cpu_s"] / out["open"]["join_cpu_s"], 2)
    return out


def show(found: dict[str, Any]) -> None:
    print("%-62s%10s%10s" % ("", "open", "TLS"))
    for what, name in (("processor time of four nodes while one joins, s", "join_cpu_s"),
                       ("processor time of a handshake, ms", "handshake_cpu_ms"),
                       ("memory of an idle connection, KiB", "kib_each"),
                       ("p99 of a connection that reads, ms", "quiet_p99_ms"),
                       ("the same while 1,000 others connect, ms", "p99_ms"),
                       ("until these 1,000 are connected, s", "seconds")):
        print("%-62s%10s%10s" % (what, found["open"][name], found["closed"][name]))
    print("%-62s%20s   at most 1.5" % ("processor time of the join, TLS / open", found["join_cpu_over_open"]))


def main() -> None:
    words = argparse.ArgumentParser(description="What TLS costs a cluster.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--quick", action="store_true", help="20,000 keys instead of 50,000")
    words.add_argument("--json", action="store_true")
    given = words.parse_args()
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    found = measure(20_000 if given.quick else 50_000)
    print(json.dumps(found)) if given.json else show(found)


if __name__ == "__main__":
    main()
