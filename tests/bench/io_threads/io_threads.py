#!/usr/bin/env python3
"""Measures how much CPU time per request threads.io moves from the event loop to an I/O thread, with and without TLS.

    tests/bench/io_threads/io_threads.py [--build DIRECTORY] [--seconds N] [--rounds N] [--connections N]

Two nodes run side by side, one of them with an I/O thread, and `ashlar bench` loads them in turn. The figures are the medians of
the rounds.
"""
import argparse
import contextlib
import json
import pathlib
import re
import statistics
import subprocess
import tempfile
from typing import Iterator, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Node(NamedTuple):
    process: int
    command: list[str]  # the `ashlar` command with the options that connect it to this node


@contextlib.contextmanager
def node(build: pathlib.Path, threads: int, tls: bool) -> Iterator[Node]:
    ashlar = str(build / "clients/cli/ashlar")
    with tempfile.TemporaryDirectory(prefix="ashlar-bench.") as folder:
        config = pathlib.Path(folder, "ashlar.yaml")
        settings = {"node.name": "n1", "node.data_directory": f"{folder}/data", "threads.io": threads, "sync.mode": "interval",
                    "listen.clients": "127.0.0.1:0", "listen.admin": "127.0.0.1:0", "listen.http": "", "log.level": "error"}
        keys = []
        if tls:
            for words in ["init"], ["node", "n1"]:
                subprocess.run([ashlar, "keys", *words, "--dir", f"{folder}/keys"], check=True, capture_output=True)
            settings.update({"security.mode": "required", "security.bundle": f"{folder}/keys/node-n1.pem"})
            # Pass the certificates in a variable, because in `ashlar bench` the option --keys sets the number of keys.
            keys = ["env", f"ASHLAR_KEYS={folder}/keys/client-admin"]
        config.write_text("".join(f"{name}: {json.dumps(value)}\n" for name, value in settings.items()))
        with open(f"{folder}/log", "wb") as log, subprocess.Popen([build / "kernel/main/ashlard", "--config", config],
                                                                  stdout=subprocess.PIPE, stderr=log, text=True) as daemon:
            try:
                assert daemon.stdout is not None
                ready = re.match(r"ready: clients (\S+) admin (\S+)", daemon.stdout.readline())
                if ready is None:
                    raise SystemExit("ashlard does not serve:\n" + pathlib.Path(log.name).read_text())
                yield Node(daemon.pid, [*keys, ashlar, "--endpoints", ready[1], "--admin", ready[2]])
            finally:
                daemon.terminate()


def used_ns(process: int) -> tuple[int, int]:
    """Returns the CPU time of the event loop, which is the main thread, and that of the I/O threads."""
    tasks = {task: int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{process}/task").iterdir()}
    return tasks[pathlib.Path(f"/proc/{process}/task/{process}")], sum(ns for task, ns in tasks.items() if (task / "comm").read_text() == "io\n")


def load(at: Node, *words: str) -> tuple[float, float]:
    """Runs `ashlar bench` and returns the CPU microseconds per request of the event loop and of the I/O threads."""
    before = used_ns(at.process)
    ran = subprocess.run([*at.command, "bench", "--json", "--keys", "2000", "--value-bytes", "100", "--spread", "uniform", *words],
                         capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise SystemExit(ran.stdout + ran.stderr)
    after, answered = used_ns(at.process), json.loads(ran.stdout)["all"]["answered"]
    return (after[0] - before[0]) / answered / 1000, (after[1] - before[1]) / answered / 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release")
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--connections", type=int, default=64)
    given = parser.parse_args()
    print("| microseconds for a request | loop alone | loop beside a thread | that thread | loop / loop alone | both / loop alone |")
    print("|---|---|---|---|---|---|")
    for tls in False, True:
        with node(given.build, 0, tls) as alone, node(given.build, 1, tls) as beside:
            for one in alone, beside:
                load(one, "--for", "1s")
            for name, mix in ("get", "read=100"), ("update", "update=100"):
                words = ["--no-fill", "--mix", mix, "--for", f"{given.seconds}s", "--connections", str(given.connections)]
                rounds = [(load(alone, *words)[0], *load(beside, *words)) for _ in range(given.rounds)]
                figures = [statistics.median(column) for column in zip(*((*one, one[1] / one[0], sum(one[1:]) / one[0]) for one in rounds))]
                cells = [f"{figure:.1f}" for figure in figures[:3]] + [f"{figure:.2f}" for figure in figures[3:]]
                print(f"| {name}{' with TLS' if tls else ''} | {' | '.join(cells)} |", flush=True)


main()
