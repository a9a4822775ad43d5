"""Prints the progress of a test run, and remembers the CPU time of each part: a build, a Meson test or a class of process tests.

The tests run in other processes, and each appends a line to a file when it ends (see record() in tests/outcome.py).
"""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import signal
import threading
import time
from collections.abc import Callable

BUILD_REPORT_INTERVAL_S = 20
MOST_EXPENSIVE = 10


def report_lost_output(error: OSError) -> None:
    with contextlib.suppress(OSError):
        os.write(2, f"tools/test: cannot write its output: {error.strerror}\n".encode())


class Progress:
    def __init__(self, parts_file: pathlib.Path, seconds_before: float) -> None:
        self.begun = time.monotonic() - seconds_before
        self.total = 0
        # Returns the name to print for a finished part, or None to hide a part that consists of other parts.
        self.name_of: Callable[[list[str]], str | None] = " ".join
        self.cpu_seconds: dict[str, float] = {}
        self.builds: dict[str, pathlib.Path] = {}  # The logs of the builds that are running.
        self.highest_load = 0.0
        self.failed: list[str] = []
        self._finished = 0
        self._lock = threading.Lock()
        self._parts = parts_file.open("a+", encoding="utf-8")
        threading.Thread(target=self._watch, daemon=True).start()

    def say(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.begun), 60)
        try:
            print(f"{minutes:2}:{seconds:02}  {text}\n", end="", flush=True)
        except BrokenPipeError:
            pass  # The failed write has also raised SIGPIPE, which ends the run.
        except OSError as error:
            report_lost_output(error)
            os.kill(os.getpid(), signal.SIGTERM)

    def read_parts(self) -> None:
        with self._lock:
            for line in self._parts.readlines():
                words, verdict, cpu_seconds = json.loads(line)
                if name := self.name_of(words):
                    self._finished += 1
                    self.failed += [name] if verdict == "FAILED" else []
                    self.cpu_seconds[name] = cpu_seconds
                    self.say(f"[{self._finished}/{self.total}] {verdict}: {name}")

    def print_costs(self) -> None:
        print(f"\nThe run took {sum(self.cpu_seconds.values()):.0f} s of CPU time, at a load average of up to {self.highest_load:.0f}.",
              "Its most expensive parts:")
        for name in sorted(self.cpu_seconds, key=lambda one: -self.cpu_seconds[one])[:MOST_EXPENSIVE]:
            print(f"  {self.cpu_seconds[name]:6.1f} s  {name}")

    def _watch(self) -> None:
        builds_due = time.monotonic() + BUILD_REPORT_INTERVAL_S
        while True:
            time.sleep(0.5)
            self.read_parts()
            self.highest_load = max(self.highest_load, float(pathlib.Path("/proc/loadavg").read_text(encoding="ascii").split()[0]))
            if time.monotonic() < builds_due:
                continue
            builds_due = time.monotonic() + BUILD_REPORT_INTERVAL_S
            for name, log in list(self.builds.items()):
                if steps := re.findall(r"^\[(\d+)/(\d+)\]", log.read_text(encoding="utf-8", errors="replace"), re.MULTILINE):
                    self.say(f"{name}: step {steps[-1][0]} of {steps[-1][1]}")
