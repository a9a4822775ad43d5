#!/usr/bin/env python3
"""Generates traffic traces for the replay: waves, bursts, random walks, steps and noise. A shape and a seed determine a trace, which is printed
as CSV."""

import argparse
import math
import random
from collections.abc import Callable

DAY = 1440
Shape = Callable[[random.Random, int], list[float]]


def wave(chance: random.Random, minutes: int, period: float) -> list[float]:
    floor, phase = chance.uniform(0.1, 1), chance.uniform(0, period)
    return [1 + floor - math.cos((minute + phase) / period * 2 * math.pi) for minute in range(minutes)]


def bursts(chance: random.Random, minutes: int, length: int, spacing: int) -> list[float]:
    height, phase = chance.uniform(2, 10), chance.randrange(spacing)
    return [height if (minute + phase) % spacing < length else 1 for minute in range(minutes)]


def daily_wave(chance: random.Random, minutes: int) -> list[float]:
    return wave(chance, minutes, DAY)


def fast_wave(chance: random.Random, minutes: int) -> list[float]:
    return wave(chance, minutes, chance.choice((20, 45, 90, 180, 360, 720)))


def short_bursts(chance: random.Random, minutes: int) -> list[float]:
    """Bursts of 2 to 10 minutes, which end before a new node can help."""
    length = chance.randint(2, 10)
    return bursts(chance, minutes, length, length + chance.choice((3, 10, 25, 50, 110, 230)))


def long_bursts(chance: random.Random, minutes: int) -> list[float]:
    length = chance.randint(11, 60)
    return bursts(chance, minutes, length, length + chance.choice((15, 45, 90, 180, 360)))


def random_walk(chance: random.Random, minutes: int) -> list[float]:
    """The logarithm of the load wanders between two reflecting limits."""
    step, level, out = chance.uniform(0.01, 0.08), chance.uniform(0, 2), []
    for _ in range(minutes):
        level = 2 - abs(2 - abs(level + chance.gauss(0, step)))
        out.append(math.exp(level))
    return out


def steps(chance: random.Random, minutes: int) -> list[float]:
    usual_length = chance.choice((30, 120, 480))
    out: list[float] = []
    while len(out) < minutes:
        out += [chance.uniform(1, 8)] * math.ceil(chance.expovariate(1 / usual_length))
    return out[:minutes]


def noise(chance: random.Random, minutes: int) -> list[float]:
    """A constant load whose deviations last from a minute to a quarter of an hour."""
    spread, memory, deviation, out = chance.uniform(0.03, 0.4), chance.choice((0, 0.7, 0.93)), 0.0, []
    for _ in range(minutes):
        deviation = memory * deviation + chance.gauss(0, spread * math.sqrt(1 - memory**2))
        out.append(math.exp(deviation))
    return out


def sawtooth(chance: random.Random, minutes: int) -> list[float]:
    period, height, direction = chance.randint(40, 600), chance.uniform(2, 8), chance.choice((1, -1))
    return [1 + height * (direction * minute % period) / period for minute in range(minutes)]


def flash_crowds(chance: random.Random, minutes: int) -> list[float]:
    """Sudden peaks at random times, which fade away."""
    spacing, fading, crowd, out = chance.choice((60, 240, 720)), chance.uniform(5, 90), 0.0, []
    for _ in range(minutes):
        crowd = crowd * math.exp(-1 / fading) + (chance.uniform(1, 6) if chance.random() < 1 / spacing else 0)
        out.append(1 + crowd)
    return out


def wave_with_jobs(chance: random.Random, minutes: int) -> list[float]:
    jobs = bursts(chance, minutes, chance.randint(2, 25), chance.choice((30, 60, 240)))
    return [load + job / 4 for load, job in zip(daily_wave(chance, minutes), jobs)]


def dips(chance: random.Random, minutes: int) -> list[float]:
    """A high load with pauses that are just long enough to invite a removal."""
    length = chance.randint(35, 150)
    return [1 / load for load in bursts(chance, minutes, length, length + chance.randint(60, 400))]


# The rules of the advice were chosen with these shapes and the seeds below 100.
TUNING: dict[str, Shape] = {shape.__name__: shape for shape in (daily_wave, fast_wave, short_bursts, long_bursts, random_walk, steps, noise)}
# These shapes and the seeds from 100 on only check the result. Do not choose a rule or a constant by them.
HELD_OUT: dict[str, Shape] = {shape.__name__: shape for shape in (sawtooth, flash_crowds, wave_with_jobs, dips)}
SHAPES = TUNING | HELD_OUT


def generate(shape: str, seed: int, days: float) -> list[float]:
    """Returns the requests of each minute."""
    chance = random.Random(f"{shape} {seed}")
    jitter = chance.uniform(0, 0.1)
    return [1000 * load * chance.lognormvariate(0, jitter) for load in SHAPES[shape](chance, round(days * DAY))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("shape", choices=SHAPES)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--days", type=float, default=3)
    options = parser.parse_args()
    print("minute,requests")
    for minute, requests in enumerate(generate(options.shape, options.seed, options.days)):
        print(f"{minute},{requests:.0f}")


if __name__ == "__main__":
    main()
