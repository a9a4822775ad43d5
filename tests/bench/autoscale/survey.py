#!/usr/bin/env python3
"""Replays generated traces of every shape with 60 and 600 GB, and prints the worst cost and the mean overload for each shape. The exit code is 1 if a
trace misses a target."""

import argparse
import pathlib
import statistics
import sys
from typing import NamedTuple

import replay
import traces

COST_MOST, COPIES_MOST = 1.1, 3


class Outcome(NamedTuple):
    cost: float  # The machine-hours, relative to a static cluster that is sized for the busiest quarter of an hour.
    copies_moved_a_day: float
    overloaded_minutes_a_day: float
    static_overloaded_minutes_a_day: float


def outcome(program: pathlib.Path, policy: str, shape: str, seed: int, model: replay.Model) -> Outcome:
    """Replays one trace, which lasts one, two or three days, depending on the seed."""
    loads = replay.scaled(traces.generate(shape, seed, days=1 + seed % 3), model)
    found, static = (replay.replay(program, name, loads, model).score for name in (policy, "static"))
    return Outcome(found.machine_hours / static.machine_hours, found.copies_moved_a_day, found.overloaded_minutes_a_day, static.overloaded_minutes_a_day)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=pathlib.Path, default=pathlib.Path("build/tests/bench/autoscale/bench-autoscale"))
    parser.add_argument("--policy", choices=[name for name in replay.POLICIES if name != "static"], default="ashlar")
    parser.add_argument("--first-seed", type=int, default=100, help="seeds from 100 on were not used to choose the rules (default: 100)")
    parser.add_argument("--seeds", type=int, default=6, help="the number of traces of each shape (default: 6)")
    parser.add_argument("--move-mb-s", type=float, default=replay.Model().move_mb_s)
    options = parser.parse_args()
    is_met = True
    print(f"{'Shape':<16}{'Data':>8}{'Highest cost / static':>23}{'Most copies a day':>19}{'Minutes a day above capacity':>30}{'Static':>8}")
    for shape in traces.SHAPES:
        for data_gb in 60, 600:
            model = replay.Model(data_gb=data_gb, move_mb_s=options.move_mb_s)
            seeds = range(options.first_seed, options.first_seed + options.seeds)
            costs, copies, minutes, static = zip(*(outcome(options.program, options.policy, shape, seed, model) for seed in seeds))
            is_met = is_met and max(costs) <= COST_MOST and max(copies) <= COPIES_MOST
            print(f"{shape:<16}{data_gb:5} GB{max(costs):23.2f}{max(copies):19.2f}{statistics.mean(minutes):30.0f}{statistics.mean(static):8.0f}", flush=True)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
