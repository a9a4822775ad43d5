#!/usr/bin/env python3
"""Runs the shared client suite, which drives a library's test program against scripted nodes. Every client library must pass it.

    tests/clients/run.py [--list] [--case NAME]... [--jobs N] [--tap] [--needs COMMAND] [--without FILE] PROGRAM [ARGUMENT...]

PROGRAM reads one JSON command per line and replies with one line, as README.md in this directory describes. This script prints a line
for each case, and then "N passed, N failed, N skipped". With --tap, it prints the results in the Test Anything Protocol for Meson.
"""
from __future__ import annotations

import argparse
import concurrent.futures
import os
import pathlib
import shutil
import sys

import cases_addresses  # noqa: F401
import cases_answers  # noqa: F401
import cases_availability  # noqa: F401
import cases_certificates  # noqa: F401
import cases_connections  # noqa: F401
import cases_feeds  # noqa: F401
import cases_frames  # noqa: F401
import cases_groups  # noqa: F401
import cases_hooks  # noqa: F401
import cases_increment  # noqa: F401
import cases_locks  # noqa: F401
import cases_manners  # noqa: F401
import cases_reasons  # noqa: F401
import cases_repeats  # noqa: F401
import cases_rights  # noqa: F401
import cases_routing  # noqa: F401
import cases_serial  # noqa: F401
import cases_siblings  # noqa: F401
import cases_tables  # noqa: F401
import cases_touch  # noqa: F401
import cases_watches  # noqa: F401
import cases_writes  # noqa: F401
from trial import CASES, Case, run


def all_cases() -> dict[str, Case]:
    return CASES


def unsupported(path: str | None) -> dict[str, str]:
    """Reads the cases that a library declares it does not pass. Each paragraph of the file is a reason, followed by indented names."""
    out, reason = {}, ""
    for line in pathlib.Path(path).read_text(encoding="utf-8").splitlines() if path else ():
        if line.startswith(" "):
            out.update(dict.fromkeys(line.split(), reason))
        elif line and not line.startswith("#"):
            reason = line
    return out


def main() -> int:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("--list", action="store_true", help="print the names of the cases")
    words.add_argument("--case", action="append", metavar="NAME", help="run only this one; may be repeated")
    words.add_argument("--jobs", type=int, default=4, help="cases at a time (4)")
    words.add_argument("--tap", action="store_true")
    words.add_argument("--needs", metavar="COMMAND", help="skip everything where this or PROGRAM is not there")
    words.add_argument("--without", metavar="FILE", help="skip the cases that this file lists as unsupported")
    words.add_argument("program", nargs=argparse.REMAINDER)
    asked = words.parse_args()
    # The environment also selects cases, because Meson can pass arguments only to PROGRAM.
    asked.case = asked.case or os.environ.get("ASHLAR_CLIENT_CASES", "").split()
    if asked.list:
        print("\n".join(CASES))
        return 0
    missing = [one for one in (asked.needs, *asked.program[:1]) if asked.needs and not shutil.which(one)]
    if missing:
        print(f"1..0 # SKIP needs {missing[0]}; CONTRIBUTING.md lists the versions of the languages")
        return 0
    left_out = unsupported(asked.without)
    unknown = {*(asked.case or ()), *left_out} - set(CASES)
    if unknown or not asked.program:
        words.error(f"no such case: {', '.join(sorted(unknown))}" if unknown else "which program?")
    chosen = [made for name, made in CASES.items() if not asked.case or name in asked.case]
    if asked.tap:
        print(f"1..{len(chosen)}", flush=True)
    counts = {"passed": 0, "failed": 0, "skipped": 0}
    pool = concurrent.futures.ThreadPoolExecutor(asked.jobs)  # The cases run in parallel, because they spend most of their time waiting.
    running = [None if made.name in left_out else pool.submit(run, asked.program, made) for made in chosen]
    for at, (made, one) in enumerate(zip(chosen, running), 1):
        word, why, took = one.result() if one else ("skipped", left_out[made.name], 0.0)
        counts[word] += 1
        if asked.tap:
            print(f"{'not ok' if word == 'failed' else 'ok'} {at} {made.name}{' # SKIP ' + why if word == 'skipped' else ''}")
            why = "" if word == "skipped" else why
        else:
            print(f"{word} {made.name} ({took:.1f} s)")
        if word == "failed":  # tests/runner/count.py repeats these lines at the end of tools/test.
            why += f" (after {took:.1f} s, at a load average of {os.getloadavg()[0]:.0f})"
        for line in why.splitlines():
            print(f"#   {line}" if asked.tap else f"    {line}")
        sys.stdout.flush()
    print(("# " if asked.tap else "") + ", ".join(f"{count} {word}" for word, count in counts.items()))
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
