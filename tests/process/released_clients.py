#!/usr/bin/python3
"""Runs the client libraries of earlier releases against the current nodes, with the process tests that those releases had for them.

    tests/process/released_clients.py [--build DIR] [--release VERSION] [--jobs N] [--list] [PATTERN...]

Each release is unpacked from the git history into build-released-clients/VERSION. Its tests run unchanged, with a build directory that
holds the release's test programs and links to the current server, CLI and plugins. The logs of a failed case are kept in that directory,
in meson-logs/failed.

The script reports in the Test Anything Protocol. It fails if a library of a release has passed no test, unless PATTERN restricts the run
to the cases whose names contain it. --list prints each case, and for those that are left out, the reason.
"""

import argparse
import collections
import fnmatch
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]

Release = collections.namedtuple("Release", "commit libraries")
RELEASES = {"0.11.0": Release("eb5c532a", ("python", "python asyncio", "node", "go")),
            "0.15.0": Release("0906df07", ("python", "python asyncio", "node", "go", "java")),
            "0.16.0": Release("b1125b2d", ("python", "python asyncio", "node", "go", "java"))}

# The modules that test the libraries. A release need not have all of them.
MODULES = ("cases_caches", "cases_client_clocks", "cases_client_packages", "cases_cpp_client", "cases_express", "cases_java", "cases_libraries",
           "cases_libraries_feed", "cases_libraries_groups", "cases_libraries_serial", "cases_memory", "cases_node_and_go", "cases_python_library",
           "cases_python_lock_cost", "cases_python_locks", "cases_python_web", "cases_recipes", "cases_sessions", "cases_sessions_parts",
           "cases_spring")

# Every case of those modules runs, unless it is listed here under the reason for leaving it out.
LEFT_OUT = {
    "It uses no node.": ("cases_libraries.PythonPackage.*", "cases_libraries_feed.InMemory.*", "cases_python_lock_cost.*"),
    "It tests how a library is packaged and installed, which does not depend on the nodes.": ("cases_client_packages.Packages.*",),
    "The C++ library would have to be compiled for each release. The checks mixed and mixed-older run it inside the released CLI.":
        ("cases_cpp_client.*",),
    "The Spring starter needs a Maven build of several minutes. It reaches the nodes only through the Java library, which is tested here, and "
    "cases_released_phrases.py covers the messages that it matches.": ("cases_spring.*",),
    "It takes a still older library from the git history, as the current version of the same case does.":
        ("*.test_the_released_library_*", "*.test_the_libraries_of_the_last_release*"),
}


class Tree:
    """The sources of one release, and a build directory for its tests."""

    def __init__(self, version, current):
        self.release = RELEASES[version]
        self.current = current
        self.source = ROOT / "build-released-clients" / version
        self.build = self.source / "build"
        self.environment = {name: text for name, text in os.environ.items() if not name.startswith("ASHLAR")}
        self.environment.update(ASHLAR_PASSED="no", ASHLAR_RELEASED="later")

    def unpack(self):
        archive = subprocess.run(["git", "-C", ROOT, "archive", self.release.commit], stdout=subprocess.PIPE, check=False)
        if archive.returncode:
            sys.exit("commit %s is not in this clone; run git fetch --unshallow" % self.release.commit)
        shutil.rmtree(self.source, ignore_errors=True)
        for folder in "clients", "interfaces/thrift", "meson-info", "tests/clients":
            (self.build / folder).mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", self.source], input=archive.stdout, check=True)
        for path in "kernel", "clients/cli", "plugins":
            (self.build / path).symlink_to(self.current / path)
        (self.source / "build-languages").symlink_to(ROOT / "build-languages")
        subprocess.run(["thrift", "-r", "--gen", "py", "-out", self.build / "interfaces/thrift", self.source / "interfaces/thrift/ashlar_admin.thrift"],
                       check=True)

    def build_programs(self):
        """Builds the libraries' test programs, and lists them where the tests expect Meson to do so."""
        clients, built = self.source / "clients", self.build / "tests/clients"
        commands = {"python": [sys.executable, clients / "python/tests/program.py"],
                    "python asyncio": [sys.executable, clients / "python/tests/program_aio.py"],
                    "node": ["--needs", "node", clients / "node/test/suite.js"],
                    "go": ["--needs", "go", built / "client_program_go"],
                    "java": ["--needs", "java", "--without", clients / "java/tests/unsupported.txt", built / "client_program_java"]}
        if shutil.which("go"):
            offline = {"GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", **({} if "HOME" in os.environ else {"GOCACHE": str(built / "cache")})}
            subprocess.run(["go", "build", "-buildvcs=false", "-o", built / "client_program_go", "./internal/suite"], cwd=clients / "go", check=True,
                           env=self.environment | offline)
        if "java" in self.release.libraries:
            subprocess.run([clients / "java/tests/build", built / "client_program_java"], stdout=sys.stderr, env=self.environment, check=True)
        tests = [{"name": name, "suite": ["ashlar:clients"], "cmd": ["--tap", *map(str, commands[name])]} for name in self.release.libraries]
        (self.build / "meson-info/intro-tests.json").write_text(json.dumps(tests), encoding="utf-8")

    def runner(self, *words):
        return subprocess.Popen([sys.executable, self.source / "tests/process/run.py", "--build", self.build, *words], cwd=self.source,
                                env=self.environment, stdout=subprocess.PIPE, text=True)

    def cases(self):
        with self.runner("--list") as listing:
            names = listing.stdout.read().split()
        # The runner lists a module that it cannot import as a case of the class _FailedTest.
        broken = [name for name in names if "_FailedTest" in name and name.rpartition(".")[2] in MODULES]
        if listing.returncode or broken:
            sys.exit("the tests of commit %s cannot be listed: %s" % (self.release.commit, " ".join(broken)))
        return [name for name in names if name.partition(".")[0] in MODULES]


def reason_to_leave_out(case):
    return next((reason for reason, patterns in LEFT_OUT.items() if any(fnmatch.fnmatchcase(case, pattern) for pattern in patterns)), None)


class Report:
    def __init__(self):
        self.count = self.failed = 0

    def add(self, is_ok, text):
        self.count += 1
        self.failed += not is_ok
        print("%s %d - %s" % ("ok" if is_ok else "not ok", self.count, text), flush=True)


def run_cases(tree, version, cases, jobs, report):
    """Returns the cases that have passed, which excludes those that skipped themselves."""
    passed, failed_before = [], report.failed
    with tree.runner("--tap", *(["--jobs", str(jobs)] if jobs else []), *cases) as run:
        for line in run.stdout:
            if result := re.fullmatch(r"(ok|not ok) \d+ - (.*)\n", line):
                report.add(result[1] == "ok", "%s %s" % (version, result[2]))
                passed += [result[2]] if result[1] == "ok" and " # SKIP" not in line else []
    if run.returncode and report.failed == failed_before:
        report.add(False, "%s: the runner exited with %d" % (version, run.returncode))
    return passed


def main():
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    words.add_argument("--build", default=os.environ.get("ASHLAR_BUILD", ROOT / "build"), help="the build directory of the current nodes")
    words.add_argument("--release", choices=RELEASES, help="test only this release")
    words.add_argument("--jobs", type=int, help="the number of test classes to run in parallel")
    words.add_argument("--list", action="store_true", help="list the cases without running them")
    words.add_argument("pattern", nargs="*")
    given = words.parse_args()
    report = Report()
    for version in [given.release] if given.release else RELEASES:
        tree = Tree(version, pathlib.Path(given.build).resolve())
        tree.unpack()
        tree.build_programs()
        cases = [case for case in tree.cases() if not given.pattern or any(word in case for word in given.pattern)]
        if given.list:
            for case in cases:
                print(version, case, reason_to_leave_out(case) or "")
            continue
        for reason, count in collections.Counter(filter(None, map(reason_to_leave_out, cases))).items():
            print("# %s, %d left out: %s" % (version, count, reason), flush=True)
        chosen = [case for case in cases if not reason_to_leave_out(case)]
        passed = run_cases(tree, version, chosen, given.jobs, report) if chosen else []
        # cases_libraries.py has classes for each library whose language is installed, with names such as NodeFailures_PythonAsyncio.
        for library in () if given.pattern else tree.release.libraries:
            suffix = "_%s." % library.title().replace(" ", "")
            report.add(any(suffix in case for case in passed), "%s: the library '%s' has passed tests of its own" % (version, library))
    if given.list:
        return 0
    if not report.count:
        report.add(False, "no case was run")
    print("1..%d" % report.count)
    return 1 if report.failed else 0


if __name__ == "__main__":
    sys.exit(main())
