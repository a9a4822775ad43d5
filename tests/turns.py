#!/usr/bin/env python3
"""Lists the extended checks in the order in which tools/test runs them.

    tests/turns.py                print each check's name and how many minutes it takes with an empty compiler cache
    tests/turns.py --all          also list the checks that run only on request and before a release
    tests/turns.py --check        list only the checks that tools/test --check runs

Checks that the latest changes affect come first, and the others follow in rotation. The latest changes are those since the commit
ASHLAR_GREEN or, if that variable is not set, since the last commit that is at least 12 hours older than HEAD.

tools/test --check runs the first check. It also runs `mixed` if the latest changes touch the bytes that nodes exchange,
or if the latest changes cannot be determined.
"""
import os
import pathlib
import signal
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
PURE = ["interfaces", "plugins", "tests/contract", "tests/sim/faulty_disk.cc"]
KERNEL = ["kernel/core", "kernel/features", "server/planning", "server/inspect", "server/backup", "server/quota", "server/slow_log", "server/mirrors",
          "server/modules", "interfaces", "plugins"]
DAEMON = ["kernel", "server", "interfaces", "plugins", "tests/process"]
MIXED = [*DAEMON, "clients/cli", "clients/cpp", "clients/python", "tests/released", "tools/released"]
# The files that define the bytes which pass between programs of different releases. Each entry is the beginning of a path.
EXCHANGED = (
    # Messages between nodes, and their transports.
    "kernel/core/wire/", "kernel/core/member/peer.", "kernel/core/member/roster.", "kernel/host/peers/", "server/console/client_times.",
    # The cluster metadata, and the votes and plans that change it.
    "kernel/core/ledger/", "kernel/core/consensus/acceptor.", "kernel/core/consensus/proposer.", "kernel/core/balance/ring_plan.",
    # Encodings that messages carry as opaque bytes: entries, request records, hints, hashes and the requests of modules.
    "interfaces/kit/", "plugins/conflict_resolver/", "kernel/core/tables/request_records.", "kernel/core/tables/hint_record.",
    "kernel/core/repair/session/group_hashes.", "kernel/features/serial/", "kernel/features/feed/watches.",
    # The API, and the tokens that a client may obtain from one node and present to another.
    "interfaces/thrift/", "kernel/core/request/versions/client_context.", "kernel/core/request/scan/page_token.", "kernel/features/feed/position.")
# The messages of a module are in files of these names.
MODULE_MESSAGES = ("/messages.h", "/messages.cc")
# For each check, its duration in minutes on two cores without ccache, and the paths that it depends on.
SHARES = {
    "asan-plugins": (4, PURE + ["tests/unit/plugins"]),
    "asan-kernel": (5, [*KERNEL, "tests/unit"]),
    "asan-host": (6, ["kernel", "server", "interfaces", "clients/cli", "clients/cpp", "tests/unit/host", "tests/unit/server", "tests/unit/cli"]),
    "twin": (3, [*KERNEL, "tests/sim"]),
    "large": (9, [*KERNEL, "tests/sim/large"]),
    "mixed": (10, MIXED),
    "mixed-older": (15, MIXED),
    "released-clients": (8, [*DAEMON, "clients/cli"]),
    "released-interfaces": (6, [*DAEMON, "clients/cli", "clients/cpp"]),
    "rocksdb": (5, [*DAEMON, "tests/contract", "tests/sim"]),
    "fuzz": (3, ["kernel", "server", "plugins", "interfaces", "tests/fuzz"]),
    "asan-process": (11, DAEMON),
    "tsan": (12, DAEMON),
    "packages": (15, ["packaging", "clients/cpp", "server/main", "tools/package", "tests/process/cases_packages.py"]),
    "lint": (4, ["kernel", "server", "clients", "plugins", "interfaces"]),
}
# These checks take too long for CI's rotation, or their results do not depend on the sources alone.
ON_REQUEST = {"seeds": 25, "frameworks": 8, "arm64": 40}


def git(*words: str) -> str:
    return subprocess.run(["git", "-C", str(ROOT), *words], capture_output=True, text=True, check=False).stdout


def touched() -> list[str] | None:
    """Returns the files of the latest changes, or None if the commit before those changes is not in this clone."""
    green = os.environ.get("ASHLAR_GREEN")
    if not green:
        newest = int(git("log", "-1", "--format=%ct") or 0)
        green = git("rev-list", "-1", "--before=%d" % (newest - 12 * 3600), "HEAD").strip()
    if not green or not git("rev-parse", "--verify", "--quiet", green + "^{commit}"):
        return None
    return git("diff", "--name-only", "--no-renames", green).splitlines()


def defines_exchanged_bytes(path: str) -> bool:
    return path.startswith(EXCHANGED) or path.startswith(("kernel/", "server/")) and path.endswith(MODULE_MESSAGES)


def due(changed: list[str] | None, commits: int) -> list[str]:
    """Returns the checks, beginning with those that the changes affect. The number of commits decides where the rotation begins."""
    names = list(SHARES)
    hits = {name: any(one.startswith(tuple(SHARES[name][1])) for one in changed or ()) for name in names}
    return sorted(names, key=lambda one: (not hits[one], (names.index(one) - commits) % len(names)))


def chosen(changed: list[str] | None, due_checks: list[str]) -> list[str]:
    """Returns the checks that tools/test --check runs."""
    needs_mixed = changed is None or any(map(defines_exchanged_bytes, changed))
    return [name for name in due_checks if name == due_checks[0] or name == "mixed" and needs_mixed]


def main() -> None:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # End quietly if the reader closes the pipe, as `head` does.
    changed = touched()
    names = due(changed, int(git("rev-list", "--count", "HEAD") or 0))
    for name in chosen(changed, names) if sys.argv[1:] == ["--check"] else names:
        print(name, SHARES[name][0])
    if sys.argv[1:] == ["--all"]:
        for name, minutes in ON_REQUEST.items():
            print(name, minutes)


if __name__ == "__main__":
    main()
