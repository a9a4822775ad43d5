"""The part of tools/test that follows the installation of packages. `tools/test --help` describes the arguments.

Tests with real nodes or client libraries mostly wait, so they start as soon as their programs are built. The other tests are
compiled and run beside them at a lower priority.
"""
from __future__ import annotations

import collections
import contextlib
import errno
import fcntl
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time
import types
from collections.abc import Callable

import count
from catalogue import EXTENDED_SUITES, ROOT, Catalogue, Selection, Test, UnknownName
from progress import Progress, report_lost_output

BUILD = ROOT / "build"
# --list uses a directory and a lock of its own, so that it does not disturb a run in progress.
LOGS = BUILD / ("test-list" if "--list" in sys.argv else "test-run")
LOG_LINES_SHOWN = 60
# On a slow machine, an extended check takes about this many times as long as tests/turns.py says.
SLOW_MACHINE_FACTOR = 3
CORES = len(os.sched_getaffinity(0))

# The names of extended checks, each with the minutes that it takes.
Checks = list[tuple[str, int]]


class BuildFailed(Exception):
    pass


class Run:
    def __init__(self) -> None:
        BUILD.mkdir(exist_ok=True)
        self.lock = LOGS.with_suffix(".lock").open("w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print("tools/test: waiting for another run in this clone to end", flush=True)
            fcntl.flock(self.lock, fcntl.LOCK_EX)
        shutil.rmtree(LOGS, ignore_errors=True)
        LOGS.mkdir(parents=True)
        (LOGS / "begun").touch()
        self.progress = Progress(LOGS / "parts", float(os.environ.get("ASHLAR_SECONDS", 0)))
        self.is_broken = False
        self.out_of_turn: list[str] = []
        self.quick_tests: list[str] = []  # The tests and classes of the quick set, if the run leaves them out.
        self.checks_without_time: list[str] = []
        self.children: set[int] = set()
        self.failed_logs: list[pathlib.Path] = []
        for number in signal.SIGHUP, signal.SIGINT, signal.SIGPIPE, signal.SIGTERM:
            signal.signal(number, self.end)

    def end(self, number: int, _frame: types.FrameType | None) -> None:
        for child in list(self.children):
            with contextlib.suppress(ProcessLookupError):
                (os.killpg if os.getpgid(child) == child else os.kill)(child, signal.SIGTERM)
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    def execute(self, command: list[str], log: pathlib.Path | None, environment: dict[str, str]) -> tuple[bool, float]:
        """Runs a command, and returns whether it succeeded and its CPU time. Without a log it may use the terminal, for example for
        sudo."""
        with contextlib.ExitStack() as files:
            output = files.enter_context(log.open("a")) if log else None
            child = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=os.environ | environment,
                                     process_group=0 if log else None)
        self.children.add(child.pid)
        _, status, usage = os.wait4(child.pid, 0)
        self.children.discard(child.pid)
        child.returncode = os.waitstatus_to_exitcode(status)
        return child.returncode == 0, usage.ru_utime + usage.ru_stime

    def make(self, title: str, targets: list[str], prefix: list[str]) -> None:
        if not targets:
            return
        log = LOGS / f"{title.replace(' ', '-')}.log"
        log.write_text("")
        self.progress.builds[title] = log
        options = [word for target in targets for word in ("--target", target)]
        is_built, cpu_seconds = self.execute([*prefix, "tools/setup", "--no-packages", *options], log, {})
        del self.progress.builds[title]
        self.progress.cpu_seconds[title] = self.progress.cpu_seconds.get(title, 0) + cpu_seconds
        if not is_built:
            text = log.read_text(errors="replace")
            lines = text[text.index("FAILED:"):].splitlines()[:LOG_LINES_SHOWN] if "FAILED:" in text else text.splitlines()[-LOG_LINES_SHOWN:]
            print(*(line[:500] for line in lines), f"The build failed. Its whole output is in {log.relative_to(ROOT)}.", sep="\n", flush=True)
            raise BuildFailed

    def test(self, catalogue: Catalogue, selection: Selection, prefix: list[str], jobs: int) -> None:
        """Runs the selected tests. Whole tests share one parallel `meson test`, and each test that is limited to some cases gets
        its own call."""
        whole = [name for name, cases in selection.items() if cases is None]
        calls: list[tuple[list[str], dict[str, str]]] = [(whole, {})] if whole else []
        for name, cases in selection.items():
            if cases is not None and catalogue.tests[name].is_client_library:
                calls.append(([name], {"ASHLAR_CLIENT_CASES": " ".join(sorted(cases))}))
            elif cases is not None:
                words = ["--gtest_filter=" + ":".join(sorted(cases))] if catalogue.tests[name].is_gtest else ["--exact", *sorted(cases)]
                calls.append(([name, "--test-args=" + shlex.join(words)], {}))
        for words, environment in calls:
            log = LOGS / f"{words[0].replace(' ', '-')}.log"
            # The time limits exist only to stop hung tests, so they are tripled for slow machines that are also compiling.
            command = ["meson", "test", "-t", "3", "-C", str(BUILD), "--logbase", log.stem, "--print-errorlogs", "--no-rebuild",
                       "--num-processes", str(jobs),
                       "--wrapper", shlex.quote(str(ROOT / "tests/outcome.py")), *words]
            if not self.execute([*prefix, *command], log, environment | {"ASHLAR_PARTS": str(LOGS / "parts")})[0]:
                self.is_broken = True
                self.failed_logs.append(log)

    def run_tests(self, catalogue: Catalogue, selection: Selection, first_targets: list[str], later_targets: list[str]) -> None:
        """Builds and runs the selection. The process tests start once `first_targets` are built, and wait by themselves for any of
        `later_targets` that they need."""
        def in_suites(*suites: str) -> Selection:
            return {name: cases for name, cases in selection.items() if catalogue.tests[name].suites.intersection(suites)}

        nodes, clients = in_suites("process", *EXTENDED_SUITES), in_suites("clients")
        others = {name: cases for name, cases in selection.items() if name not in nodes | clients}
        classes = classes_of(selection["process"] or catalogue.process_cases) if "process" in selection else set()
        self.progress.total = len(selection) + len(classes) - ("process" in selection)
        self.progress.name_of = lambda words: name_of_part(catalogue, words)
        self.progress.say(f"building and running the tests ({self.progress.total}); their logs are in {LOGS.relative_to(ROOT)}")
        self.make("compiling the programs", catalogue.targets(nodes | clients) + first_targets, [])

        def run_waiting_tests() -> None:
            self.test(catalogue, nodes, [], CORES)
            # The client cases test timeouts, so they must not compete with the nodes of the process tests.
            self.test(catalogue, clients, [], CORES)

        waiting = threading.Thread(target=run_waiting_tests)
        waiting.start()
        prefix = ["nice"] if nodes or clients else []
        try:
            self.make("compiling the tests", catalogue.targets(others) + later_targets, prefix)
            self.test(catalogue, others, prefix, CORES + 1)  # One extra job, because some of these tests also mostly wait.
        finally:
            waiting.join()
            self.progress.read_parts()

    def run_extended_checks(self, all_of_them: bool, options: list[str], seconds_allowed: int | None) -> None:
        clear_test_filters()  # A check runs all of its seeds and classes.

        def fits(minutes: int) -> bool:
            return all_of_them or has_time_for(minutes, time.monotonic() - self.progress.begun, seconds_allowed)

        checks = due_checks("--all") if all_of_them else with_substitute(due_checks("--check"), due_checks(), fits)
        for name, minutes in checks:
            if not fits(minutes):
                self.checks_without_time.append(name)
                continue
            self.progress.say(f"extended check: {name}")
            has_passed, self.progress.cpu_seconds[f"extended check {name}"] = self.execute(["tools/check", *options, name], None, {})
            if not has_passed:
                self.is_broken = True
                print(f"failed: {name}", flush=True)


def classes_of(cases: set[str] | list[str]) -> set[str]:
    return {case.rpartition(".")[0] for case in cases}


def name_of_part(catalogue: Catalogue, words: list[str]) -> str | None:
    """Returns the name to print when a test has finished, or None to print nothing. `words` is either ["class", NAME] for a class of process
    tests, or the command line of a Meson test."""
    if words[0] == "class":
        return words[1]

    def is_run(test: Test) -> bool:
        return tuple(words[:len(test.command)]) == test.command

    test = max(filter(is_run, catalogue.tests.values()), key=lambda one: len(one.command), default=None)
    return words[0] if test is None else None if test.name == "process" else test.name


def read_list(name: str) -> list[str]:
    """Returns the lines of a file in the directory `tests`, without comments and empty lines."""
    lines = [line.partition("#")[0].strip() for line in (ROOT / "tests" / name).read_text(encoding="utf-8").splitlines()]
    return [line for line in lines if line]


def out_of_turn(commits: int) -> list[str]:
    """Returns the tests that --check leaves to the next two commits."""
    return [name for index, name in enumerate(read_list("slowest.txt")) if (index - commits) % 3 != 0]


def whole_tests(catalogue: Catalogue, selection: Selection) -> list[str]:
    """Returns the Meson tests and the classes of process tests of which the selection has all cases."""
    cases = selection.get("process") or set()
    classes = classes_of(cases) - classes_of(set(catalogue.process_cases) - cases)
    return [name for name, chosen in selection.items() if chosen is None] + sorted(classes)


def leave_out(catalogue: Catalogue, selection: Selection, names: list[str]) -> Selection:
    """Returns the selection without these Meson tests, and makes tests/process/run.py leave out these classes."""
    os.environ["ASHLAR_LEFT_OUT"] = ",".join(names)
    catalogue.forget_process_cases()
    return {name: cases for name, cases in selection.items() if name not in names}


def clear_test_filters() -> None:
    for variable in "ASHLAR_SIM_HALF", "ASHLAR_LEFT_OUT":
        os.environ.pop(variable, None)


def due_checks(*options: str) -> Checks:
    listed = subprocess.run(["tests/turns.py", *options], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True)
    return [(name, int(minutes)) for name, minutes in map(str.split, listed.stdout.splitlines())]


def with_substitute(chosen: Checks, due: Checks, fits: Callable[[int], bool]) -> Checks:
    """Returns the chosen checks. If there is time for none of them, it adds the first due check for which there is."""
    if any(fits(minutes) for _, minutes in chosen):
        return chosen
    return chosen + [(name, minutes) for name, minutes in due if fits(minutes)][:1]


def has_time_for(minutes: int, seconds_used: float, seconds_allowed: int | None) -> bool:
    return seconds_allowed is None or seconds_used + 60 * minutes * SLOW_MACHINE_FACTOR <= seconds_allowed


def quick_set() -> tuple[list[str], list[str]]:
    """Returns the names in tests/quick.txt, and the build targets that it lists."""
    lines = read_list("quick.txt")
    return [line for line in lines if not line.startswith("build ")], [line.split()[1] for line in lines if line.startswith("build ")]


def print_omissions(catalogue: Catalogue, selection: Selection, run: Run, runs_extended_check: bool) -> None:
    left_out = collections.defaultdict(list)
    for name in catalogue.regular():
        if name not in selection and name not in run.out_of_turn + run.quick_tests:
            left_out[min(catalogue.tests[name].suites - {"threads"}, default="contract")].append(name)
    print("\nThis run left out:")
    if run.quick_tests:
        print("  - the quick set, which tools/test runs without options")
    if cases := selection.get("process"):
        print(f"  - {len(catalogue.process_cases) - len(cases)} of the {len(catalogue.process_cases)} cases of the suite process")
    for suite, names in left_out.items():
        print(f"  - {len(names)} of the tests of the suite {suite}: {', '.join(names[:4])}{', ...' if len(names) > 4 else ''}")
    if run.out_of_turn:
        print(f"  - the slow tests whose turn it is not: {', '.join(run.out_of_turn)}")
    if left_out or run.out_of_turn:
        print("    Run these with tools/test --all, or some of them with tools/test NAME.")
    for name in run.checks_without_time:
        print(f"  - the extended check {name}, which is due but might not end within ASHLAR_SECONDS_ALLOWED")
    print(f"  - half of the simulator's fixed seeds, and the {'other ' if runs_extended_check else ''}extended checks, such as the sanitizers")
    print("    Run these with tools/test --full, or one check with tools/check NAME.")


def main(words: list[str]) -> int:
    names = [word for word in words if not word.startswith("-")]
    is_full = "--full" in words or "--deep" in words
    has_check = "--check" in words or "--share" in words
    is_all = is_full or has_check or "--all" in words
    if names and is_all:
        print("tools/test: give either names or one of --all, --check, --full and --deep", file=sys.stderr)
        return 2
    limit = os.environ.get("ASHLAR_SECONDS_ALLOWED")
    try:
        seconds_allowed = int(limit) if limit else None
    except ValueError:
        print(f"tools/test: ASHLAR_SECONDS_ALLOWED must be a whole number of seconds, not '{limit}'", file=sys.stderr)
        return 2
    clear_test_filters()  # Inherited values would leave out tests without the summary saying so.
    commits = int(subprocess.run(["git", "rev-list", "--count", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=False).stdout or 0)
    if not names and not is_full:
        os.environ["ASHLAR_SIM_HALF"] = str((commits + 1) % 2 + 1)
    if "--deep" in words:
        os.environ["ASHLAR_DEEP"] = "1"

    run = Run()
    try:
        run.make("configuring", ["build.ninja"], [])
        catalogue = Catalogue(BUILD, lambda targets: run.make("configuring", targets, []))
        directory = pathlib.Path(os.environ.get("ASHLAR_CALLED_FROM", ROOT))
        selection = catalogue.regular() if is_all else catalogue.select(names, directory) if names else catalogue.select(quick_set()[0])
        if has_check and not is_full:
            run.out_of_turn = out_of_turn(commits)
            run.quick_tests = whole_tests(catalogue, catalogue.select(quick_set()[0]))
            selection = leave_out(catalogue, selection, run.out_of_turn + run.quick_tests)
        if "--list" in words:
            for name, cases in selection.items():
                listed = catalogue.process_cases if name == "process" and cases is None else sorted(one for one in cases or () if "*" not in one or "." not in one)
                print(name, *listed, sep="\n    ")
            for name, _ in due_checks("--all" if is_full else "--check") if is_full or has_check else ():
                print(f"extended check {name}")
            return 0
        if names:
            selection = catalogue.select_after_building(names, directory, lambda targets: run.make("compiling the programs", targets, []))
        if selection.get("process", set()) is None:
            run.run_tests(catalogue, selection, ["daemons"], ["all" if is_all else "package"])
        else:
            run.run_tests(catalogue, selection, [] if names else quick_set()[1], [])
    except UnknownName as error:
        print(f"tools/test: {'' if names else 'tests/quick.txt: '}{error}", file=sys.stderr)
        return 2
    except BuildFailed:
        print("0 passed, 1 failed")
        return 1
    for log in run.failed_logs:
        print(log.read_text(errors="replace"), flush=True)
    if is_full or has_check:
        run.run_extended_checks(is_full, ["--no-packages"] if "--no-packages" in words else [], seconds_allowed)
    run.progress.say("done")
    run.progress.print_costs()
    if not names and not is_full:
        print_omissions(catalogue, selection, run, has_check)
    print()
    return count.main(run.is_broken, run.progress.failed, LOGS / "begun", sorted(ROOT.glob("build*/meson-logs/*.junit.xml")))


if __name__ == "__main__":
    try:
        exit_code = main(sys.argv[1:])
        sys.stdout.flush()
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        report_lost_output(error)
        os._exit(1)  # A normal exit would try to flush the output again.
    sys.exit(exit_code)
