"""Runs the process tests of an earlier release against the current programs, for released_clients.py and released_interfaces.py.

The release is unpacked from the git history. Its tests run unchanged, with a build directory that links to the current server, CLI and
plugins. The logs of a failed case are kept in that directory, in meson-logs/failed.
"""

import argparse
import collections
import fnmatch
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMITS = {"0.11.0": "eb5c532a", "0.15.0": "0906df07", "0.16.0": "b1125b2d"}


def argument_parser(description):
    words = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    words.add_argument("--build", default=os.environ.get("ASHLAR_BUILD", ROOT / "build"), help="the build directory of the current programs")
    words.add_argument("--jobs", type=int, help="the number of test classes to run in parallel")
    words.add_argument("--list", action="store_true", help="list the cases without running them")
    words.add_argument("pattern", nargs="*")
    return words


class Report:
    """Prints results in the Test Anything Protocol."""

    def __init__(self):
        self.count = self.failed = 0

    def add(self, is_ok, text):
        self.count += 1
        self.failed += not is_ok
        print("%s %d - %s" % ("ok" if is_ok else "not ok", self.count, text), flush=True)

    def end(self):
        """Prints the plan, and returns the exit code."""
        if not self.count:
            self.add(False, "no case was run")
        print("1..%d" % self.count)
        return 1 if self.failed else 0


class Tree:
    """The sources of one release, and a build directory for its tests."""

    def __init__(self, folder, version, current):
        """Unpacks the release into `folder`/`version`. `current` is the build directory of the programs under test."""
        self.version = version
        self.source = ROOT / folder / version
        self.build = self.source / "build"
        self.environment = {name: text for name, text in os.environ.items() if not name.startswith("ASHLAR")}
        # The runners of these releases would skip the classes that have passed before, and look for builds of still older releases.
        self.environment.update(ASHLAR_PASSED="no", ASHLAR_RELEASED="later")
        archive = subprocess.run(["git", "-C", ROOT, "archive", COMMITS[version]], stdout=subprocess.PIPE, check=False)
        if archive.returncode:
            sys.exit("commit %s is not in this clone; run git fetch --unshallow" % COMMITS[version])
        shutil.rmtree(self.source, ignore_errors=True)
        for path in "clients", "interfaces/thrift", "meson-info", "tests/clients":
            (self.build / path).mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", self.source], input=archive.stdout, check=True)
        for path in "kernel", "clients/cli", "plugins":
            (self.build / path).symlink_to(pathlib.Path(current).resolve() / path)
        # A test compares the man page with the CLI's help, so the two must belong to the same release.
        shutil.copytree(ROOT / "packaging/man", self.source / "packaging/man", dirs_exist_ok=True)
        (self.source / "build-languages").symlink_to(ROOT / "build-languages")
        (self.build / "meson-info/intro-tests.json").write_text("[]", encoding="utf-8")
        subprocess.run(["thrift", "-r", "--gen", "py", "-out", self.build / "interfaces/thrift", self.source / "interfaces/thrift/ashlar_admin.thrift"],
                       check=True)

    def runner(self, *words):
        return subprocess.Popen([sys.executable, self.source / "tests/process/run.py", "--build", self.build, *words], cwd=self.source,
                                env=self.environment, stdout=subprocess.PIPE, text=True)

    def cases(self, modules):
        with self.runner("--list") as listing:
            names = listing.stdout.read().split()
        # The runner lists a module that it cannot import as a case of the class _FailedTest.
        broken = [name for name in names if "_FailedTest" in name and name.rpartition(".")[2] in modules]
        if listing.returncode or broken:
            sys.exit("the tests of %s cannot be listed: %s" % (self.version, " ".join(broken)))
        return [name for name in names if name.partition(".")[0] in modules]

    def test(self, modules, left_out, given, report):
        """Runs or lists the cases of these modules, as the parsed arguments `given` say. `left_out` maps a reason to the patterns of the
        cases that do not run for that reason. Returns the cases that have passed, which excludes those that skipped themselves."""
        def reason_to_leave_out(case):
            return next((reason for reason, patterns in left_out.items() if any(fnmatch.fnmatchcase(case, one) for one in patterns)), None)

        cases = [case for case in self.cases(modules) if not given.pattern or any(word in case for word in given.pattern)]
        if given.list:
            for case in cases:
                print(self.version, case, reason_to_leave_out(case) or "")
            return []
        for reason, count in collections.Counter(filter(None, map(reason_to_leave_out, cases))).items():
            print("# %s, %d left out: %s" % (self.version, count, reason), flush=True)
        chosen = [case for case in cases if not reason_to_leave_out(case)]
        return self.run_cases(chosen, given.jobs, report) if chosen else []

    def run_cases(self, cases, jobs, report):
        passed, failed_before = [], report.failed
        with self.runner("--tap", *(["--jobs", str(jobs)] if jobs else []), *cases) as run:
            for line in run.stdout:
                if result := re.fullmatch(r"(ok|not ok) \d+ - (.*)\n", line):
                    report.add(result[1] == "ok", "%s %s" % (self.version, result[2]))
                    passed += [result[2]] if result[1] == "ok" and " # SKIP" not in line else []
        if run.returncode and report.failed == failed_before:
            report.add(False, "%s: the runner exited with %d" % (self.version, run.returncode))
        return passed
