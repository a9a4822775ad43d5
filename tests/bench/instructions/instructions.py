#!/usr/bin/python3
"""Counts the instructions that the servers execute for a get, an update and a put, and compares them with the recorded counts.

    tests/bench/instructions/instructions.py [--build DIR] [--nodes 1|3] [--feed] [--renew] [--keep FOLDER]

An update carries the causal context of the key's last write, whereas a put overwrites whatever is stored. Real daemons run under
valgrind, and one client sends one request at a time. The daemons use a fake clock (counted_clock.c), because on a busy machine
their timers and stall detection would add to each request. The exit code is 1 if a count has grown by more than 5%.

--renew records the counts of this build, and --keep leaves callgrind's profiles in a folder.
--nodes 3 only prints the sum over all nodes, because that sum depends on the order in which messages arrive.
--feed gives the table a change feed, and also only prints the counts.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Any, Callable

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
RECORDED = os.path.join(HERE, "recorded.json")
GROWTH_MOST = 0.05
SKIPPED = 77  # the exit code that Meson reports as a skipped test
KEYS = 100
VALUE = b"v" * 1000
ROUNDS = 5
# glibc chooses its memcpy by the features of the CPU. Disabling these features makes every machine use the same one.
ONE_PROCESSOR = "glibc.cpu.hwcaps=-AVX,-AVX2,-AVX512F,-AVX512VL,-AVX512BW,-ERMS,-FSRM,-BMI2,-SSSE3,-SSE4_1,-SSE4_2,-AVX_Fast_Unaligned_Load"


def built_with(build: str) -> str:
    """Describes the architecture, compiler and build options, on which the instruction counts depend."""
    notes = subprocess.run(["readelf", "-p", ".comment", os.path.join(build, "kernel", "main", "ashlard")],
                           check=True, capture_output=True, text=True).stdout
    compilers = sorted(set(re.findall(r"(GCC|clang)\D*(\d+)\.", notes)))
    with open(os.path.join(build, "meson-info", "intro-buildoptions.json"), encoding="utf-8") as text:
        options = {option["name"]: option["value"] for option in json.load(text)}
    return "%s, %s, -O%s, unity %s of %s" % (os.uname().machine, " and ".join(" ".join(one) for one in compilers),
                                             options["optimization"], options["unity"], options["unity_size"])


class Counted:
    """Runs daemons under callgrind and counts the instructions that they execute during a piece of work."""

    def __init__(self, daemons: list[Any], folder: str, scratch: str) -> None:
        self.daemons, self.folder = daemons, folder
        self.clock_switch, library = os.path.join(scratch, "counted_clock"), os.path.join(scratch, "counted_clock.so")
        with open(self.clock_switch, "wb") as switch:
            switch.write(b"\0")
        subprocess.run(["cc", "-O1", "-shared", "-fPIC", "-o", library, os.path.join(HERE, "counted_clock.c")], check=True)
        for daemon in daemons:
            # Instrumentation stays off until begin(), which makes the setup four times faster.
            daemon.command = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes",
                              "--toggle-collect=await_events", "--collect-atstart=yes",
                              "--callgrind-out-file=" + os.path.join(folder, daemon.name), *daemon.command]
            daemon.environment.update(GLIBC_TUNABLES=ONE_PROCESSOR, LD_PRELOAD=library, COUNTED_CLOCK=self.clock_switch)

    def begin(self) -> None:
        """Starts counting instructions, and switches the daemons to the fake clock."""
        with open(self.clock_switch, "r+b") as switch:
            switch.write(b"\1")
        self.tell("instrumentation", "on")

    def tell(self, *words: str) -> None:
        for daemon in self.daemons:
            # --max-invoke-ms=0 stops vgdb from interrupting a node that is slow to respond, which would add instructions to the count.
            subprocess.run(["vgdb", "--max-invoke-ms=0", "--pid=%d" % daemon.process.pid, *words], check=True, capture_output=True, timeout=120)

    def count(self, work: Callable[[], None]) -> int:
        """Returns the instructions that all threads of all nodes execute while `work` runs."""
        self.tell("zero")
        before = set(os.listdir(self.folder))
        work()
        self.tell("dump")
        total = 0
        for profile in set(os.listdir(self.folder)) - before:
            with open(os.path.join(self.folder, profile), encoding="utf-8", errors="replace") as text:
                total += int(next(line.split()[1] for line in text if line.startswith("summary:")))
        if total == 0:
            raise AssertionError("callgrind has counted nothing")
        return total


def measure(nodes: int, folder: str, verbose: bool, has_feed: bool) -> dict[str, int]:
    """Returns the instructions per request for each kind of request."""
    import client  # type: ignore[import]
    from cluster import Cluster  # type: ignore[import]
    from harness import Cli, Workspace  # type: ignore[import]

    # Long timeouts keep the failure detector's work out of the counts.
    settings = {"failure_detector__heartbeat__suspect_after": "60s", "failure_detector__heartbeat__down_after": "120s"}
    options = client.RequestOptions(consistency=client.Consistency(level=client.constants.LEVEL_COUNT, replicas=min(nodes, 2)), timeout_ms=20_000)
    with Workspace() as workspace:
        cluster = Cluster(workspace, nodes, **settings)
        counted = Counted(cluster.daemons, folder, workspace.path)
        cluster.start()
        # Raise the slow log's threshold, or under valgrind many requests would be logged. Builds before 0.10.0 reject --slow-ms, which is
        # ignored.
        Cli(cluster.daemons[0])("table", "alter", "default", "--slow-ms", "3600000", *(["--changes", "1h"] if has_feed else []))
        with cluster.store(0) as store:
            contexts = {b"key:%d" % number: b"" for number in range(KEYS)}

            def get() -> None:
                for key in contexts:
                    assert len(store.get(client.GetRequest(table="default", key=key, options=options)).values) == 1

            def update() -> None:
                for key, context in contexts.items():
                    request = client.PutRequest(table="default", key=key, value=VALUE, context=context, options=options)
                    contexts[key] = store.put(request).context

            def put() -> None:
                for key in contexts:
                    request = client.PutRequest(table="default", key=key, value=VALUE, overwrite=True, options=options)
                    contexts[key] = store.put(request).context

            put()
            counted.begin()
            found = {}
            for work in (get, update, put):
                work()
                # Background work can only add instructions, so the lowest round is the most accurate.
                rounds = sorted(counted.count(work) // KEYS for _ in range(ROUNDS))
                found[work.__name__] = rounds[0]
                if verbose:
                    print("%s: %s" % (work.__name__, rounds), flush=True)
    return found


def compare(before: dict[str, int], now: dict[str, int]) -> int:
    grown = []
    for name, count in now.items():
        share = count / before[name] - 1
        print("%-6s %7d instructions, %7d recorded: %+.1f %%" % (name, count, before[name], 100 * share))
        if share > GROWTH_MOST:
            grown.append(name)
    if grown:
        print("More than %d %% more for: %s. See where with --keep and callgrind_annotate; if it is worth it, record the new "
              "figures with --renew." % (100 * GROWTH_MOST, ", ".join(grown)))
    return 1 if grown else 0


def main() -> int:
    words = argparse.ArgumentParser(description="Instructions of all servers for a get, an update and a put.")
    words.add_argument("--build", default=os.path.join(ROOT, "build"))
    words.add_argument("--nodes", type=int, choices=(1, 3), default=1)
    words.add_argument("--feed", action="store_true", help="count in a table with a change feed")
    words.add_argument("--renew", action="store_true", help="record what is counted")
    words.add_argument("--keep", metavar="FOLDER", help="leave callgrind's profiles there, and print each round")
    given = words.parse_args()
    if shutil.which("valgrind") is None:
        print("valgrind is not installed: tools/setup installs it")
        return SKIPPED
    made = built_with(given.build)
    recorded = {}
    if os.path.exists(RECORDED):
        with open(RECORDED, encoding="utf-8") as text:
            recorded = json.load(text)
    if given.nodes == 1 and not given.renew and recorded.get("built with") != made:
        print("recorded for %s; this is %s" % (recorded.get("built with"), made))
        return SKIPPED
    os.environ["ASHLAR_BUILD"] = os.path.abspath(given.build)
    sys.path.insert(0, os.path.join(ROOT, "tests", "process"))
    if given.keep:
        os.makedirs(given.keep, exist_ok=True)
    folder = tempfile.mkdtemp(prefix="ashlar-instructions.", dir=given.keep)
    try:
        now = measure(given.nodes, folder, given.keep is not None, given.feed)
    finally:
        if not given.keep:
            shutil.rmtree(folder)
    if given.nodes == 3:
        print("three nodes: %s" % now)
    elif given.feed:
        print("with a change feed: %s" % now)
    elif given.renew:
        with open(RECORDED, "w", encoding="utf-8") as text:
            text.write(json.dumps({"built with": made, "instructions": now}, indent=2) + "\n")
        print("recorded: %s" % now)
    else:
        return compare(recorded["instructions"], now)
    return 0


if __name__ == "__main__":
    sys.exit(main())
