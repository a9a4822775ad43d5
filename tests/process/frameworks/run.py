#!/usr/bin/env python3
"""Runs the frameworks' own session and cache tests against the Python adapters and a real node. tools/frameworks calls it.

    tests/process/frameworks/run.py SOURCES [FRAMEWORK...]

SOURCES has the unpacked source packages in the directories django, starlette and flask-caching. The tests that fail must be exactly those
in the table of differences in clients/python/README.md.
"""
from __future__ import annotations

import collections
import importlib.metadata
import pathlib
import re
import subprocess
import sys
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.append(str(HERE.parent))
harness = importlib.import_module("harness")

# For each framework: the directory in which its tests run, and the arguments for pytest.
SUITES = {
    "Django": ("django/tests", ["--noconftest", str(HERE / "django_suites.py")]),
    "Starlette": ("starlette", ["-p", "starlette_plugin", "-p", "no:asyncio", "-k", "not trio", "tests/middleware/test_session.py"]),
    "Flask-Caching": ("flask-caching", ["-p", "flask_caching_plugin", "-o", "asyncio_default_fixture_loop_scope=function",
                                        "tests", str(HERE / "flask_caching_suites.py")]),
}
TABLES = (["sessions"], ["cache"], ["exact", "--resolver", "serial"])


def differences(framework: str) -> set[str]:
    text = (ROOT / "clients/python/README.md").read_text(encoding="utf-8")
    return {name for cell in re.findall(rf"^\| {framework} \|([^|]*)\|", text, re.MULTILINE) for name in re.findall(r"`(\w+)`", cell)}


def check(framework: str, sources: pathlib.Path, endpoint: str, report: str) -> bool:
    folder, arguments = SUITES[framework]
    # -P keeps the working directory off the path, so that the installed framework is tested and not its sources.
    done = subprocess.run([sys.executable, "-P", "-B", "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "--junitxml", report, *arguments],
                          cwd=sources / folder, capture_output=True, text=True, timeout=1800, check=False,
                          env=harness.clean_environment(ASHLAR_ENDPOINTS=endpoint, PYTHONPATH=f"{HERE}:{ROOT / 'clients/python'}"))
    if done.returncode not in (0, 1):
        print(f"{framework}: pytest exited with {done.returncode}\n{done.stdout}{done.stderr}")
        return False
    counts: collections.Counter[str] = collections.Counter()
    expected, failed = differences(framework), set()
    for case in ElementTree.parse(report).iter("testcase"):
        name = case.attrib["name"].partition("[")[0]
        problems = [one for one in case if one.tag in ("failure", "error")]
        if not problems:
            counts["passed" if case.find("skipped") is None else "skipped"] += 1
            continue
        failed.add(name)
        counts["different" if name in expected else "failed"] += 1
        if name not in expected:
            print(f"FAILED {case.attrib['classname']}.{case.attrib['name']}\n{problems[0].text}\n")
    for name in sorted(expected - failed):
        print(f"FAILED: clients/python/README.md lists {name} as a difference from {framework}, but it does not fail")
    print(f"{framework} {importlib.metadata.version(framework)}: {counts['passed']} passed, {counts['different']} differ as the manual states, "
          f"{counts['skipped']} skipped, {counts['failed']} failed", flush=True)
    return failed == expected and counts["passed"] > 0


def main() -> int:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(SUITES) or sys.argv[1].startswith("-"):
        print(__doc__)
        return 2
    with harness.Workspace() as workspace:
        node = workspace.daemon().start()
        for words in TABLES:
            harness.Cli(node)("table", "create", *words).check_returncode()
        results = [check(one, pathlib.Path(sys.argv[1]).resolve(), node.endpoint, workspace.file(one + ".xml")) for one in sys.argv[2:] or SUITES]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
