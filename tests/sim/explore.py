#!/usr/bin/env python3
"""Runs the simulator on seeds that have never been run, and replays the seeds that once failed.

    tests/sim/explore.py [--sim PROGRAM] [--seeds N] [--jobs N] [--first SEED] [MODE...]
    tests/sim/explore.py [--sim PROGRAM] --replay

The first form starts at a random seed and runs N seeds (default: 2,000) of the mode `cluster` and a fixed share of N in each other
mode, or N seeds of each mode that is named. Every seed that fails is appended to tests/sim/failed_seeds.txt. The second form
runs that list, and is part of the usual test run.
"""
import argparse
import os
import pathlib
import secrets
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
CLUSTER = "--engine lsm --nodes any"
# The simulator's options for each mode, and how many seeds it runs by default, as a percentage of --seeds.
MODES = {
    "cluster": (CLUSTER, 100),
    "serial": ("--engine lsm --serial", 25),
    "counters": ("--engine lsm --counters", 10),
    "rights": ("--engine lsm --rights", 25),
    "quotas": ("--engine lsm --quotas", 10),
    "groups": ("--engine lsm --groups --partitioner any", 10),
    "feed": ("--engine lsm --feed --partitioner any", 15),
    "feed_serial": ("--engine lsm --feed --serial", 5),
    "feed_groups": ("--engine lsm --feed --groups", 3),
    "feed_rights": ("--engine lsm --feed --rights", 3),
    "feed_crdt": ("--engine lsm --feed --resolver crdt", 2),
    "feed_last_write_wins": ("--engine lsm --feed --resolver last_write_wins", 2),
    "feed_memory": ("--engine memory --feed", 2),
    "read_errors": ("--engine lsm --read-errors", 15),
    "machines": ("--engine lsm --machines", 2),
    "scales": ("--engine lsm --scales", 5),
    "partitioners": (CLUSTER + " --partitioner any", 5),
    "vector_clock": (CLUSTER + " --resolver vector_clock", 10),
    "last_write_wins": (CLUSTER + " --resolver last_write_wins", 10),
    "crdt": (CLUSTER + " --resolver crdt", 10),
    "memory": ("--engine memory --nodes any", 10),
    "single": ("--engine lsm", 50),
}


def simulate(program: str, words: list[str]) -> tuple[bool, list[str]]:
    """Prints the simulator's output as it arrives. Returns whether the run succeeded, and the seeds that it names as failed."""
    environment = {name: value for name, value in os.environ.items() if name != "ASHLAR_SIM_HALF"}
    failed: list[str] = []
    with subprocess.Popen([program, *words], stdout=subprocess.PIPE, text=True, errors="replace", env=environment) as process:
        assert process.stdout is not None
        for line in process.stdout:
            print(line, end="", flush=True)
            if line.startswith("failed: "):
                failed = line.split()[1:]
    return process.returncode == 0, failed


def recorded(path: pathlib.Path) -> list[str]:
    return [line for line in path.read_text(encoding="utf-8").splitlines() if line.strip() and not line.startswith("#")]


def replay(program: str, path: pathlib.Path) -> bool:
    failing = [line for line in recorded(path) if not simulate(program, line.split())[0]]
    for line in failing:
        print("still fails:", program, line)
    return not failing


def explore(program: str, path: pathlib.Path, counts: dict[str, int], first: int, jobs: int) -> bool:
    path.open("a", encoding="utf-8").close()  # Creates the list if it is new.
    is_clean = True
    for mode, count in counts.items():
        options = MODES[mode][0]
        print(f"== {mode}: {count} seeds from {first}", flush=True)
        succeeded, failed = simulate(program, f"{options} --seed {first} --seeds {count} --jobs {jobs}".split())
        if not succeeded and count == 1:  # A run of one seed prints no summary.
            failed = [str(first)]
        new = [line for line in (f"{options} --seed {seed}" for seed in failed) if line not in recorded(path)]
        if new:
            with path.open("a", encoding="utf-8") as out:
                out.writelines(line + "\n" for line in new)
            print(f"Added {len(new)} failing seeds to {path}. Commit them together with the fix.")
        is_clean = is_clean and succeeded
        first += count
    return is_clean


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--sim", default=str(HERE.parent.parent / "build/tests/sim/ashlar-sim"), help="the simulator to run")
    parser.add_argument("--list", type=pathlib.Path, default=HERE / "failed_seeds.txt", help="the file of seeds that once failed")
    parser.add_argument("--seeds", type=int, default=2000, help="how many seeds to run")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="how many processes to use")
    parser.add_argument("--first", type=int, help="the first seed, to repeat an earlier exploration")
    parser.add_argument("--replay", action="store_true", help="run the seeds that once failed")
    parser.add_argument("modes", nargs="*", metavar="MODE", help="one of " + ", ".join(MODES))
    given = parser.parse_args()
    for mode in given.modes:
        if mode not in MODES:
            parser.error(f"there is no mode '{mode}'; choose from {', '.join(MODES)}")
    if given.seeds < 1 or given.jobs < 1:
        parser.error("--seeds and --jobs must be at least 1")
    if not os.access(given.sim, os.X_OK):
        parser.error(f"{given.sim} is not a program; build it with tools/setup --target tests/sim/ashlar-sim")
    if given.replay:
        return 0 if replay(given.sim, given.list) else 1
    counts = {mode: given.seeds for mode in given.modes} or {mode: max(1, given.seeds * share // 100) for mode, (_, share) in MODES.items()}
    # Hand-picked seeds are small, so a random start above 10^9 practically never repeats a seed.
    first = given.first if given.first is not None else 10**9 + secrets.randbelow(10**12)
    return 0 if explore(given.sim, given.list, counts, first, given.jobs) else 1


if __name__ == "__main__":
    sys.exit(main())
