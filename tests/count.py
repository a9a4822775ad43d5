#!/usr/bin/env python3
"""Summarises the `meson test` results of one run of tools/test: lists the failures and their reasons, then prints "N passed, N failed".

    tests/count.py BROKEN BEGUN JUNIT_FILE...

BROKEN is 1 if a suite exited with an error. BEGUN is a file created at the start of the run; older results are ignored.
"""
import os
import re
import sys
import xml.etree.ElementTree as tree

import passed as memory

REASON_LINES = 5


def reason(suite: tree.Element, case: tree.Element) -> list[str]:
    """The comments that follow a failed case in a suite's TAP output, or else the last lines of the test's own standard error."""
    number = case.get("name", "").partition(" ")[0]
    found = re.search(rf"^not ok {re.escape(number)} .*\n((?:#  .*\n?)+)", suite.findtext("system-out") or "", re.MULTILINE)
    lines = found[1].splitlines() if found else (case.findtext("system-err") or "").splitlines()[-REASON_LINES:]
    return ["    " + line.lstrip("# ")[:1000] for line in lines[:REASON_LINES]]


def main(broken: bool, begun: str, files: list[str]) -> int:
    passed = failed = skipped = 0
    failures: list[str] = []
    before = len(memory.BEFORE.read_text(encoding="utf-8").splitlines()) if memory.BEFORE.exists() else 0
    for name in files:
        if os.path.getmtime(name) < os.path.getmtime(begun):
            continue
        results = tree.parse(name)
        # Where cases run beside each other their output is long, and ends with this.
        for said in results.iter("system-err"):
            text = said.text or ""
            if "What failed:" in text:
                print(text[text.index("What failed:"):])
        for suite, case in ((suite, case) for suite in results.iter("testsuite") for case in suite.findall("testcase")):
            if case.find("failure") is not None or case.find("error") is not None:
                failed += 1
                failures += [f"failed: {case.get('classname')} {case.get('name')}", *reason(suite, case)]
            elif case.find("skipped") is None:
                passed += 1
            elif (case.findtext("system-out") or "").startswith("passed before"):
                before += 1
            else:
                skipped += 1
    for line in failures:
        print(line)
    if broken and not failed:
        failed = 1  # a suite ended badly without naming a case
    if skipped:
        print(f"{skipped} skipped")
    if before:
        print(f"The total includes {before} that passed in an earlier run with the same programs, test code and data.")
    print(f"{passed + before} passed, {failed} failed")
    return 1 if failed or not passed + before else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1] == "1", sys.argv[2], sys.argv[3:]))
