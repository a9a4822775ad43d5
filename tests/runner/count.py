"""Summarises the `meson test` results of one run: lists the failures and their reasons, then prints "N passed, N failed"."""
import collections
import json
import os
import pathlib
import re
import xml.etree.ElementTree as tree

REASON_LINES = 5
SKIP_REASONS = 10
# Meson copies a test's output into its result file unchanged, and XML forbids terminal colour codes and other control characters.
NOT_XML = re.compile(r"\x1b\[[0-9;]*m|[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")


def reason(suite: tree.Element, case: tree.Element) -> list[str]:
    """Returns the comments that follow a failed case in a suite's TAP output, or else the last lines of its standard error."""
    number = case.get("name", "").partition(" ")[0]
    found = re.search(rf"^not ok {re.escape(number)} .*\n((?:#  .*\n?)+)", suite.findtext("system-out") or "", re.MULTILINE)
    lines = found[1].splitlines() if found else (case.findtext("system-err") or "").splitlines()[-REASON_LINES:]
    return ["    " + line.lstrip("# ")[:1000] for line in lines[:REASON_LINES]]


def failed_programs(junit_file: pathlib.Path) -> dict[str, str]:
    """Returns the result of each test program that failed. This reads Meson's JSON log, because the JUnit file shows no failure for
    a program that timed out, was interrupted or crashed outside a case."""
    out = {}
    with junit_file.with_suffix("").with_suffix(".json").open(encoding="utf-8") as log:
        for test in map(json.loads, log):
            plan = re.search(r"(?m)^1\.\.(\d+)", test["stdout"])
            reported = len(re.findall(r"(?m)^(?:not )?ok\b", test["stdout"]))
            if test["result"] not in ("OK", "SKIP", "EXPECTEDFAIL"):
                out[test["name"]] = test["result"]
            elif plan and reported < int(plan[1]):
                out[test["name"]] = f"ran {reported} of its {plan[1]} planned cases"  # Meson overlooks this if no case has passed.
            elif test["result"] == "SKIP" and test["returncode"] == 0 and not plan and not reported:
                out[test["name"]] = "reported no results"
    return out


def main(broken: bool, failed_tests: list[str], begun: pathlib.Path, files: list[pathlib.Path]) -> int:
    """Prints the summary and returns the exit code. `broken` means that a suite exited with an error. Result files that are older
    than the file `begun` are ignored."""
    passed = failed = skipped = 0
    failures: list[str] = []
    skip_reasons: collections.Counter[str] = collections.Counter()
    for name in files:
        if os.path.getmtime(name) < os.path.getmtime(begun):
            continue
        results = tree.fromstring(NOT_XML.sub("", name.read_text(encoding="utf-8", errors="replace")))
        # The process runner's output is long, so print only its final list of failures.
        for said in results.iter("system-err"):
            text = said.text or ""
            if "What failed:" in text:
                print(text[text.index("What failed:"):])
        for said in results.iter("system-out"):
            skip_reasons.update(re.findall(r"^(?:ok |1\.\.0 ).*?# SKIP (.+)", said.text or "", re.MULTILINE))
        unreported = failed_programs(name)
        for suite, case in ((suite, case) for suite in results.iter("testsuite") for case in suite.findall("testcase")):
            if case.find("failure") is not None or case.find("error") is not None:
                failed += 1
                failures += [f"failed: {case.get('classname')} {case.get('name')}", *reason(suite, case)]
                unreported = {test: result for test, result in unreported.items()
                              if test != case.get("name") and f".{test}." not in f"{suite.get('name')}."}
            elif case.get("name") in unreported:
                continue
            elif case.find("skipped") is None:
                passed += 1
            else:
                skipped += 1
                skip_reasons.update(why.split("\n")[-1] for one in case.findall("skipped") if (why := one.get("message", "").strip()))
        failed += len(unreported)
        failures += [f"failed: {test} ({result})" for test, result in unreported.items()]
    for why, cases in skip_reasons.most_common(SKIP_REASONS):
        print(f"skipped {cases}: {why[:200]}")
    for line in failures:
        print(line)
    if broken and not failed:
        failed = 1  # A suite has failed without reporting a failed case.
    if failed_tests:
        print("Tests that failed:", ", ".join(failed_tests))
    if skipped:
        print(f"{skipped} skipped")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0
