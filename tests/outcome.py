#!/usr/bin/env python3
"""Runs one test as the --wrapper of `meson test`, and reports its outcome to tools/test.

    tests/outcome.py PROGRAM ARGUMENT...

A GoogleTest program that exits with 0 but has run no case fails. tests/process/run.py imports record() to report each test class.
"""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys

SKIPPED = 77


def record(words: list[str], verdict: str, cpu_seconds: float) -> None:
    """Reports to tools/test that a test has ended."""
    if path := os.environ.get("ASHLAR_PARTS"):
        with open(path, "a", encoding="utf-8") as parts:
            parts.write(json.dumps([words, verdict, cpu_seconds]) + "\n")


def main() -> int:
    words = sys.argv[1:]
    results = next((pathlib.Path(word.partition("xml:")[2]) for word in words if word.startswith("--gtest_output")), None)
    if results:
        results.unlink(missing_ok=True)  # Otherwise Meson could report the cases of an earlier run.
    # Only tests/process/run.py appends its own results to the file in ASHLAR_PARTS. Hide the variable from other tests, because
    # some of them run a copy of that script.
    hidden = () if any(word.endswith("process/run.py") for word in words) else ("ASHLAR_PARTS",)
    code = subprocess.run(words, check=False, env={name: value for name, value in os.environ.items() if name not in hidden}).returncode
    if code == 0 and results and not (results.exists() and b"<testcase" in results.read_bytes()):
        print("the program ran no case, or exited before it had written its results", file=sys.stderr)
        code = 1
    record(words, {0: "passed", SKIPPED: "skipped"}.get(code, "FAILED"), sum(os.times()[:4]))
    return code


if __name__ == "__main__":
    sys.exit(main())
