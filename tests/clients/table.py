#!/usr/bin/env python3
"""Runs all cases with every library and prints a Markdown table of the results.

    tests/clients/table.py [BUILD_DIRECTORY]      (default: build; its meson tests name the libraries)
"""
from __future__ import annotations

import concurrent.futures
import json
import pathlib
import shutil
import sys
from collections.abc import Iterator

import run as suite
from trial import run

ROOT = pathlib.Path(__file__).resolve().parents[2]


def libraries(build: pathlib.Path) -> Iterator[tuple[str, list[str]]]:
    """Yields the name and the test program of each library in meson.build, and exits if a language is not installed."""
    for test in json.loads((build / "meson-info/intro-tests.json").read_text()):
        words = test["cmd"]
        if "ashlar:clients" not in test["suite"] or "--tap" not in words or words[-1] == "--tap":
            continue
        words = words[words.index("--tap") + 1:]
        if words[0] == "--needs":
            if not shutil.which(words[1]):
                sys.exit(f"{words[1]} is not installed")
            words = words[2:]
        # A library with a list of unsupported cases runs them too, so that the table shows what it lacks.
        yield test["name"], words[2:] if words[0] == "--without" else words


def main() -> None:
    build = ROOT / (sys.argv[1] if len(sys.argv) > 1 else "build")
    cases = list(suite.all_cases().values())
    rows: dict[str, list[str]] = {}
    notes: dict[str, list[str]] = {}
    names = []
    for name, command in libraries(build):
        names.append(name)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            results = list(pool.map(lambda made: run(command, made), cases))
        passed: dict[str, list[bool]] = {}  # Skipped cases are not counted.
        for made, (word, why, _) in zip(cases, results):
            theme = (sys.modules[made.check.__module__].__doc__ or "").splitlines()[0].rstrip(".")
            passed.setdefault(theme, [])
            if word != "skipped":
                passed[theme].append(word == "passed")
            if word != "passed":
                notes.setdefault(f"{word} `{made.name}`: {why.splitlines()[0]}", []).append(name)
        for theme, all_of_them in passed.items():
            rows.setdefault(theme, []).append(f"{sum(all_of_them)} of {len(all_of_them)}")
    lines = ["| cases | " + " | ".join(names) + " |", "|---|" + "---|" * len(names)]
    lines += [f"| {theme} | " + " | ".join(cells) + " |" for theme, cells in rows.items()]
    if notes:
        lines += ["", *(f"- {', '.join(who)} {why}" for why, who in notes.items())]
    print("\n".join(lines))


main()
