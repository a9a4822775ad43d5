#!/usr/bin/env python3
"""Replays a traffic trace in virtual time through the real capacity advice and autoscaler, beside a static cluster. The trace is a CSV file
whose rows hold a minute and its number of requests. traces.py generates such files, and survey.py replays many of them."""

import argparse
import concurrent.futures
import csv
import json
import math
import pathlib
import subprocess
import sys
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "workloads"))
import line_chart

TARGET = 0.6
MINUTES_MOST = 366 * 1440
POLICIES = {"ashlar": "Ashlar", "chart": "Ashlar's Helm chart", "static": "Static"}


class Model(NamedTuple):
    data_gb: float = 60
    min_nodes: int = 3
    peak_nodes: int = 12  # The size that the busiest quarter of an hour needs.
    racks: int = 1
    bottleneck: str = "processor"
    move_mb_s: float = 60  # The rate of each joining or leaving node.
    machine_start_s: int = 300


class Score(NamedTuple):
    machine_hours: float  # Relative to a cluster that always has the ideal size.
    overloaded_minutes_a_day: float
    copies_moved_a_day: float


class Replay(NamedTuple):
    score: Score
    nodes: list[int]  # The serving nodes in each minute.
    machines: list[int]


def read_trace(path: pathlib.Path) -> list[float]:
    """Returns the requests of each minute. Raises ValueError for a file that is not such a trace."""
    content = path.read_bytes()
    lines = content.decode("utf-16" if content[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig").splitlines()
    first = next((line for line in lines if line.strip()), "")
    rows = csv.reader(lines, delimiter=next((mark for mark in "\t;" if mark in first), ","), skipinitialspace=True)
    filled = [(number, row) for number, row in enumerate(rows, 1) if any(cell.strip() for cell in row)]
    if filled and not any(letter.isdigit() for letter in filled[0][1][0]):
        del filled[0]
    requests: list[float] = []
    previous: int | None = None
    for number, row in filled:
        try:
            minute, count = int(row[0]), float(row[1])
        except (IndexError, ValueError):
            raise ValueError(f"line {number} does not hold a minute and a number of requests, such as 0,250") from None
        if any(cell.strip() for cell in row[2:]):
            raise ValueError(f"line {number} has more than two columns")
        if not 0 <= count < math.inf:
            raise ValueError(f"line {number} has {count} requests")
        if previous is not None and minute != previous + 1:
            raise ValueError(f"line {number} has minute {minute} instead of {previous + 1}: give every minute a row, with 0 if it had no requests")
        previous = minute
        requests.append(count)
    if not 15 <= len(requests) <= MINUTES_MOST or not any(requests):
        raise ValueError("a trace must cover from 15 minutes to a year, and contain some requests")
    return requests


def scaled(requests: list[float], model: Model) -> list[float]:
    """Returns the load of each minute, in fully busy nodes."""
    busiest = max(sum(requests[at:at + 15]) / 15 for at in range(len(requests) - 14))
    return [count * model.peak_nodes * TARGET / busiest for count in requests]


def ideal_size(load: float, model: Model) -> int:
    return max(math.ceil(load / TARGET - 1e-9), model.min_nodes)


def replay(program: pathlib.Path, policy: str, loads: list[float], model: Model) -> Replay:
    first = max(model.peak_nodes, model.min_nodes) if policy == "static" else ideal_size(sum(loads[:15]) / 15, model)
    if model.racks == 3:
        first = math.ceil(first / 3) * 3
    words = [policy, first, model.min_nodes, max(2 * model.peak_nodes, model.min_nodes), model.data_gb * 1e9, model.racks, model.bottleneck,
             model.move_mb_s * 1e6, model.machine_start_s]
    output = subprocess.run([program, *map(str, words)], input="\n".join(map(repr, loads)), stdout=subprocess.PIPE, text=True, check=True).stdout
    *minutes, (machine_s, overloaded_s, moved_bytes) = [[int(word) for word in line.split()] for line in output.splitlines()]
    days = len(loads) / 1440
    score = Score(machine_s / 60 / sum(ideal_size(load, model) for load in loads), overloaded_s / 60 / days, moved_bytes / (model.data_gb * 1e9) / days)
    return Replay(score, [minute[0] for minute in minutes], [minute[1] for minute in minutes])


def draw(loads: list[float], nodes: dict[str, list[int]]) -> str:
    """Draws the nodes that the load needs beside those that served it, in a panel for each title. Each point averages several minutes."""
    width = math.ceil(len(loads) / 700)

    def line(values: list[float] | list[int]) -> list[tuple[float, float]]:
        return [(at / 1440, sum(values[at:at + width]) / len(values[at:at + width])) for at in range(0, len(values), width)]

    load = line([value / TARGET for value in loads])
    served = {title: line(counts) for title, counts in nodes.items()}
    highest = max(count for points in served.values() for _, count in points)
    return line_chart.chart("days", [line_chart.Panel(title, {"load (in nodes at 60%)": load, "serving nodes": served[title]}, highest) for title in served])


def parse_arguments() -> argparse.Namespace:
    usual = Model()
    parser = argparse.ArgumentParser(prog="tools/bench autoscale", description=__doc__)
    parser.add_argument("trace", type=pathlib.Path, metavar="FILE.csv")
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"), help="the build directory")
    parser.add_argument("--data-gb", type=float, action="append", help="the stored data including replicas; may be repeated (default: 60 and 600)")
    parser.add_argument("--min-nodes", type=int, default=usual.min_nodes, help="the smallest cluster (default: 3)")
    parser.add_argument("--peak-nodes", type=int, default=usual.peak_nodes, help="the nodes that the busiest quarter of an hour needs (default: 12)")
    parser.add_argument("--racks", type=int, choices=(1, 3), default=usual.racks, help="with 3, every rack holds a full copy (default: 1)")
    parser.add_argument("--bottleneck", choices=("processor", "disk"), default=usual.bottleneck,
                        help="`disk` is a volume with a provisioned read rate, which gives no warning before its limit")
    parser.add_argument("--move-mb-s", type=float, default=usual.move_mb_s, help="the MB/s that a joining or leaving node moves (default: %(default)s)")
    parser.add_argument("--machine-start-s", type=int, default=usual.machine_start_s, help="the seconds that a machine takes to start (default: %(default)s)")
    parser.add_argument("--chart", type=pathlib.Path, help="the SVG file (default: autoscale.svg in the build directory)")
    parser.add_argument("--json", action="store_true", help="print one JSON document")
    parser.add_argument("--quick", action="store_true", help="replay only the first three days")
    options = parser.parse_args()
    options.data_gb = options.data_gb or [60.0, 600.0]
    if not (3 <= options.min_nodes <= 100 and 3 <= options.peak_nodes <= 100 and all(0.001 <= size <= 1e6 for size in options.data_gb)):
        parser.error("--min-nodes and --peak-nodes must be from 3 to 100, and --data-gb from 0.001 to a million")
    if not (1 <= options.move_mb_s <= 1e5 and 0 <= options.machine_start_s <= 600):
        parser.error("--move-mb-s must be from 1 to 100,000, and --machine-start-s from 0 to 600")
    return options


def main() -> int:
    options = parse_arguments()
    program = options.build / "tests/bench/autoscale/bench-autoscale"
    picture = options.chart or options.build / "autoscale.svg"
    models = [Model(size, options.min_nodes, options.peak_nodes, options.racks, options.bottleneck, options.move_mb_s, options.machine_start_s)
              for size in options.data_gb]
    try:
        loads = scaled(read_trace(options.trace), models[0])[:3 * 1440 if options.quick else None]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = {model: {name: pool.submit(replay, program, name, loads, model) for name in POLICIES} for model in models}
        results = {model: {name: run.result() for name, run in by_policy.items()} for model, by_policy in runs.items()}
        picture.write_text(draw(loads, {f"{model.data_gb:g} GB": results[model]["ashlar"].nodes for model in models}), encoding="utf-8")
    except (OSError, ValueError, csv.Error, subprocess.CalledProcessError) as error:
        print(f"tools/bench autoscale: cannot replay {options.trace}: {error}", file=sys.stderr)
        return 2
    if options.json:
        print(json.dumps({"days": len(loads) / 1440, "chart": str(picture), "runs": [
            {"policy": name, **model._asdict(), **run.score._asdict()} for model, by_policy in results.items() for name, run in by_policy.items()]}))
        return 0
    print(f"{options.trace.name}: {len(loads) / 1440:.1f} days, scaled so that the busiest quarter of an hour needs {options.peak_nodes} nodes\n")
    print(f"{'Data':>8}  {'Policy':<22}{'Machine-hours / ideal':>22}{'Minutes a day above capacity':>30}{'Copies moved a day':>20}")
    for model, by_policy in results.items():
        for name, run in by_policy.items():
            hours, minutes, copies = run.score
            print(f"{model.data_gb:5g} GB  {POLICIES[name]:<22}{hours:22.2f}{minutes:30.1f}{copies:20.2f}")
    print(f"\nThe chart is in {picture}.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
