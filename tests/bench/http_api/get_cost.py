#!/usr/bin/python3
"""Compares a node's CPU time for a get over the HTTP API with that for a get over Thrift, with 1,000 connections each.

    tests/bench/http_api/get_cost.py [--build DIR] [--quick] [--json]

wrk and `ashlar bench` take turns at reading the same 1,000 values of 100 bytes from one node without TLS. The figures are the medians of
the rounds, and include opening the connections. The run fails if a request fails.
"""

import argparse
import json
import os
import pathlib
import re
import resource
import shutil
import statistics
import subprocess
import sys
from typing import Callable

ROOT = pathlib.Path(__file__).resolve().parents[3]
CONNECTIONS = "1000"
WORKLOAD = ["--keys", "1000", "--value-bytes", "100", "--spread", "uniform", "--mix", "read=100", "--table", "default"]
WRK_SCRIPT = """
local bodies, requests = {%s}, {}
function init()
  for i, body in ipairs(bodies) do
    requests[i] = wrk.format("POST", nil, {["Content-Type"] = "application/json", Authorization = "Bearer %s"}, body)
  end
end
function request() return requests[math.random(#requests)] end
"""


def cpu_seconds(process: int) -> float:
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{process}/task").glob("*/schedstat")) / 1e9


def measure(rounds: int, seconds: int) -> dict[str, list[float]]:
    """Returns the microseconds of CPU time per get in each round."""
    from harness import Cli, Workspace  # type: ignore[import]
    from http_api import Api, succeed  # type: ignore[import]

    with Workspace() as workspace:
        daemon = workspace.daemon(listen__api="127.0.0.1:0", listen__http="127.0.0.1:0").start()
        cli = Cli(daemon)
        token = succeed(cli, "token", "create", "bench")
        succeed(cli, "bench", *WORKLOAD, "--for", "1s")
        entries = Api(daemon.api_port, token).ok("default", "scan", keys_only=True)["entries"]
        script = workspace.file("get.lua", WRK_SCRIPT % (", ".join("[[%s]]" % json.dumps({"key": one["key"]}) for one in entries), token))

        def thrift_gets() -> int:
            report = succeed(cli, "bench", "--json", *WORKLOAD, "--no-fill", "--for", f"{seconds}s", "--connections", CONNECTIONS)
            return int(json.loads(report)["all"]["answered"])

        def http_gets() -> int:
            report = subprocess.run(["wrk", "--threads", "1", "--connections", CONNECTIONS, "--duration", str(seconds), "--script", script,
                                     f"http://127.0.0.1:{daemon.api_port}/v1/tables/default/get"],
                                    capture_output=True, text=True, check=True).stdout
            count = re.search(r"(\d+) requests in", report)
            if count is None or "Non-2xx" in report or "Socket errors" in report:
                sys.exit("a request failed:\n" + report)
            return int(count[1])

        loads: dict[str, Callable[[], int]] = {"thrift": thrift_gets, "http": http_gets}
        costs: dict[str, list[float]] = {name: [] for name in loads}
        for _ in range(rounds):
            for name, load in loads.items():
                before = cpu_seconds(daemon.process.pid)
                gets = load()
                costs[name].append((cpu_seconds(daemon.process.pid) - before) / gets * 1e6)
    return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--build", default=ROOT / "build")
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--json", action="store_true")
    given = parser.parse_args()
    if not shutil.which("wrk"):
        reason = "wrk is not installed: tools/setup rivals installs it"
        print(json.dumps({"skipped": reason}) if given.json else "skipped, because " + reason)
        return
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, str(ROOT / "tests" / "process"))
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    costs = measure(*((3, 3) if given.quick else (5, 10)))
    if given.json:
        print(json.dumps({"cpu_us_per_get": costs}))
        return
    for name, each in costs.items():
        print("%-7s %5.1f us of CPU time per get" % (name, statistics.median(each)))
    ratio = statistics.median(http / thrift for thrift, http in zip(costs["thrift"], costs["http"]))
    print("http / thrift: %.2f (target: at most 2)" % ratio)


if __name__ == "__main__":
    main()
