#!/usr/bin/env python3
"""Lists the extended checks that are due, in the order in which tools/test runs them.

    tests/turns.py                print each check's name and how many minutes it takes with an empty compiler cache
    tests/turns.py --all          also list the checks that run only on request and before a release
    tests/turns.py --done NAME    record that the check passed with the current sources

Checks that the latest changes affect come first, and the others follow in rotation. A check is not due if it has passed with the same
sources in any clone on this machine. The latest changes are those since the commit ASHLAR_GREEN or, if that variable is not set,
since the last commit that is at least 12 hours older than HEAD.
"""
import os
import signal
import subprocess
import sys

import passed

ROOT = passed.ROOT
PURE = ["interfaces", "plugins", "tests/contract", "tests/sim/faulty_disk.cc"]
KERNEL = ["kernel/core", "kernel/features", "server/planning", "server/inspect", "server/backup", "server/quota", "server/slow_log", "server/mirrors",
          "server/modules", "interfaces", "plugins"]
DAEMON = ["kernel", "server", "interfaces", "plugins", "tests/process"]
# For each check, its duration in minutes on two cores without ccache, and the paths that it depends on.
SHARES = {
    "asan-plugins": (4, PURE + ["tests/unit/plugins"]),
    "asan-kernel": (5, [*KERNEL, "tests/unit"]),
    "asan-host": (6, ["kernel", "server", "interfaces", "clients/cli", "clients/cpp", "tests/unit/host", "tests/unit/server", "tests/unit/cli"]),
    "twin": (3, [*KERNEL, "tests/sim"]),
    "large": (9, [*KERNEL, "tests/sim/large"]),
    "mixed": (9, [*DAEMON, "clients/cli", "clients/cpp", "tests/released"]),
    "mixed-older": (10, [*DAEMON, "clients/cli", "clients/cpp", "tests/released"]),
    "rocksdb": (5, [*DAEMON, "tests/contract", "tests/sim"]),
    "fuzz": (3, ["kernel", "server", "plugins", "interfaces", "tests/fuzz"]),
    "asan-process": (11, DAEMON),
    "tsan": (12, DAEMON),
    "packages": (6, ["packaging", "clients/cpp", "server/main", "tools/package", "tests/process/cases_packages.py"]),
    "lint": (4, ["kernel", "server", "clients", "plugins", "interfaces"]),
}
# The results of these checks do not depend on the sources alone, so they are always due, and are not part of CI's rotation.
ON_REQUEST = {"seeds": 25, "frameworks": 8}


def git(*words: str) -> str:
    return subprocess.run(["git", "-C", str(ROOT), *words], capture_output=True, text=True, check=False).stdout


def key(name: str) -> str:
    """Returns the cache key of a check, computed from the working tree, including uncommitted changes."""
    tracked = git("ls-files", "--cached", "--others", "--exclude-standard", "meson.build", *SHARES[name][1]).splitlines()
    return passed.key_of("share", name, *(passed.tree_bytes(ROOT / one) for one in sorted(set(tracked)) if (ROOT / one).is_file()))


def touched() -> list[str]:
    green = os.environ.get("ASHLAR_GREEN")
    if not green:
        newest = int(git("log", "-1", "--format=%ct") or 0)
        green = git("rev-list", "-1", "--before=%d" % (newest - 12 * 3600), "HEAD").strip()
    return git("diff", "--name-only", green).splitlines() if green else []


def main() -> None:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # End quietly if the reader closes the pipe, as `head` does.
    if sys.argv[1:2] == ["--done"]:
        return None if sys.argv[2] in ON_REQUEST else passed.remember(key(sys.argv[2]))
    changed = touched()
    names = list(SHARES)
    turn = int(git("rev-list", "--count", "HEAD") or 0) % len(names)
    hits = {name: any(one.startswith(tuple(SHARES[name][1])) for one in changed) for name in names}
    for name in sorted(names, key=lambda one: (not hits[one], (names.index(one) - turn) % len(names))):
        if not passed.known(key(name)):
            print(name, SHARES[name][0])
    if sys.argv[1:] == ["--all"]:
        for name, minutes in ON_REQUEST.items():
            print(name, minutes)


main()
