#!/usr/bin/env python3
"""Measures the CPU time that a get costs the Java library and the Go library, alternating between them in one run.

    . DIR/env; clients/java/tests/bench.py        after `ashlar playground --keep DIR`

Values have 1,000 bytes. The JVM has its default options and is warmed up first. The times are those of the whole processes, so they
include garbage collection.
"""
from __future__ import annotations

import ctypes
import pathlib
import statistics
import subprocess
import tempfile
import time

CLIENTS = pathlib.Path(__file__).resolve().parents[2]
WARM_UP_CALLS, ROUNDS, CALLS, VALUE_BYTES = {"Java": 40_000, "Go": 1000}, 15, 1000, 1000


def measure(program: subprocess.Popen[str], calls: int) -> float:
    """Makes the program run some gets, and returns its CPU time for each in microseconds."""
    assert program.stdin and program.stdout
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(program.pid, ctypes.byref(clock)) != 0:
        raise SystemExit(f"{program.args!r} has ended")
    began = time.clock_gettime(clock.value)
    print(calls, file=program.stdin, flush=True)
    if program.stdout.readline().strip() != str(calls * VALUE_BYTES):
        raise SystemExit(f"{program.args!r} did not read the expected values")
    return (time.clock_gettime(clock.value) - began) / calls * 1e6


def start(*command: str) -> subprocess.Popen[str]:
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([CLIENTS / "java/tests/build", f"{folder}/java"], check=True)
        subprocess.run(["go", "build", "-buildvcs=false", "-o", f"{folder}/go", "./internal/gets"], cwd=CLIENTS / "go", check=True)
        with start("java", "-cp", f"{folder}/java.jar", "org.ashlar.tests.Gets") as java, start(f"{folder}/go") as go:
            programs = {"Java": java, "Go": go}  # Java comes first, because it writes the key.
            for name, program in programs.items():
                measure(program, WARM_UP_CALLS[name])
            rounds = [{name: measure(program, CALLS) for name, program in programs.items()} for _ in range(ROUNDS)]
    medians = {name: statistics.median(one[name] for one in rounds) for name in programs}
    for name, median in medians.items():
        print(f"{name}: {median:.1f} us per get (from {min(one[name] for one in rounds):.1f} to {max(one[name] for one in rounds):.1f})")
    print(f"Java needs {medians['Java'] / medians['Go']:.2f} times the CPU time of Go")


if __name__ == "__main__":
    main()
