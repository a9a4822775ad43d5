"""Runs one case: it starts the library's test program and the scripted nodes, and exchanges commands and replies with the program."""
from __future__ import annotations

import collections
import json
import os
import queue
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import scripted_node
from scripted_node import Node

PATIENCE = 40  # the seconds allowed for any command, after which the case fails
PATIENCE_PER_CALL = 0.25  # further seconds allowed for each call in a `many` command, whose calls a busy machine may serve one at a time
# The timeout of calls, unless a case sets its own. A library fails over after a quarter of the timeout, so the value is large to keep a
# busy machine from looking like a hung node.
TIMEOUT_MS = 30_000
TOO_BUSY = "the machine was too busy for the scripted nodes to keep their times"


class Failed(Exception):
    """A case has failed. The message says what the library did wrong."""


class Skipped(Exception):
    """The program's language lacks the feature, or the case cannot be run on this machine."""


class Case(NamedTuple):
    name: str
    check: Callable[["Trial"], None]
    nodes: int
    options: dict[str, Any]
    may_skip: bool
    hosts: str


CASES: dict[str, Case] = {}


def case(nodes: int = 1, may_skip: bool = False, hosts: str = "",
         **options: Any) -> Callable[[Callable[["Trial"], None]], Callable[["Trial"], None]]:
    """Registers a function as a case. `options` are passed to the program's `connect`, and a case about deadlines sets `timeout_ms`.
    `hosts` replaces the program's /etc/hosts, which requires root."""
    def keep(check: Callable[["Trial"], None]) -> Callable[["Trial"], None]:
        name = check.__name__.replace("_", "-")
        CASES[name] = Case(name, check, nodes, options, may_skip, hosts)
        return check
    return keep


def expect(holds: object, why: str) -> None:
    if not holds:
        raise Failed(why)


def until(what: str, holds: Callable[[], object], seconds: float = PATIENCE) -> None:
    end = time.monotonic() + seconds
    while not holds() and time.monotonic() < end:
        time.sleep(0.05)
    expect(holds(), what)


def attempts(count: int, stall_s: float) -> Iterator[None]:
    """Yields once for each of up to `count` attempts of a case that depends on timing. The case leaves the loop at its first success.

    An attempt does not count if this process, which runs the scripted nodes, stalled for `stall_s` during it. If the stalls go on for
    PATIENCE seconds, the case is skipped."""
    ticks, is_over = [time.monotonic()], threading.Event()

    def tick() -> None:
        while not is_over.wait(0.01):
            ticks.append(time.monotonic())
    threading.Thread(target=tick, daemon=True).start()
    try:
        while count:
            first = len(ticks) - 1
            yield
            during = [*ticks[first:], time.monotonic()]
            if all(later - earlier < stall_s for earlier, later in zip(during, during[1:])):
                count -= 1
            elif during[-1] > ticks[0] + PATIENCE:
                raise Skipped(TOO_BUSY)
    finally:
        is_over.set()


class Program:
    """A library's test program, which runs until end() or stop()."""

    def __init__(self, command: list[str], may_skip: bool = False) -> None:
        self.command, self.may_skip, self.patience = command, may_skip, PATIENCE
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True, encoding="utf-8")
        self.lines: queue.Queue[str] = queue.Queue()
        self.complaints: collections.deque[str] = collections.deque(maxlen=3)  # the last lines of its standard error
        self.reading = [threading.Thread(target=work, daemon=True) for work in (self.listen, self.complain)]
        for one in self.reading:
            one.start()

    def listen(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            self.lines.put(line)
        self.lines.put("")

    def complain(self) -> None:
        assert self.process.stderr
        for line in self.process.stderr:
            self.complaints.append(line.strip())

    def ask(self, do: str, fails: str | None = None, **fields: Any) -> Any:
        """Sends a command and returns its `ok` result. With `fails`, it expects that error and returns the whole reply."""
        answer = self.told({"do": do, **fields})
        if "skipped" in answer:
            if not self.may_skip:
                raise Failed(f"skipped {do}, which every library has: {answer['skipped']}")
            raise Skipped(answer["skipped"])
        expect(answer.get("error") == fails, f"{do} {fields} gave {str(answer)[:300]}"
               + (f" and not the error {fails}" if fails else ""))
        return answer if fails else answer.get("ok")

    def told(self, command: dict[str, Any]) -> dict[str, Any]:
        assert self.process.stdin
        patience = self.patience + PATIENCE_PER_CALL * len(command.get("calls", ()))
        try:
            self.process.stdin.write(json.dumps(command) + "\n")
            self.process.stdin.flush()
            line = self.lines.get(timeout=patience)
        except queue.Empty:
            raise Failed(f"no answer to {str(command)[:200]} within {patience:g} s") from None
        except OSError:
            line = ""
        if not line:
            self.reading[1].join(5)
            raise Failed(f"the program ended at {str(command)[:200]}: {' '.join(self.complaints)}")
        # The items of watches and feeds may have `degraded`, which no case compares.
        answer: dict[str, Any] = json.loads(line, object_hook=lambda one: {name: one[name] for name in one if name != "degraded" or "key" not in one})
        return answer

    def end(self) -> None:
        """Closes the program's input, and checks that the program then exits without having closed its store."""
        assert self.process.stdin
        self.process.stdin.close()
        try:
            self.process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            raise Failed(f"the program did not end by itself within {PATIENCE} s") from None
        expect(self.process.returncode == 0, f"the program ended with code {self.process.returncode}: {' '.join(self.complaints)}")

    def stop(self) -> None:
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        if self.process.stdin and not self.process.stdin.closed:
            try:
                self.process.stdin.close()
            except OSError:
                pass


def with_hosts(command: list[str], hosts: str, folder: str) -> list[str]:
    """Wraps the command in a private mount namespace, so that only this program sees `hosts` as /etc/hosts."""
    if os.geteuid() != 0 or not shutil.which("unshare"):
        raise Skipped("only root can give a program names of its own")
    path = os.path.join(folder, "hosts")
    with open(path, "w", encoding="utf-8") as file:
        file.write(hosts)
    return ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', path, *command]


class Trial(Program):
    def __init__(self, command: list[str], made: Case, timeout_ms: int, folder: str) -> None:
        self.folder = folder  # a temporary directory for the case's files
        super().__init__(with_hosts(command, made.hosts, folder) if made.hosts else command, made.may_skip)
        self.nodes = [Node() for _ in range(made.nodes)]
        addresses = [node.address for node in self.nodes]
        for node in self.nodes:
            node.ring = scripted_node.ring(addresses)
        self.options: dict[str, Any] = {"nodes": addresses, "timeout_ms": timeout_ms, **made.options}

    def calls(self, call: str) -> list[scripted_node.Arrival]:
        """Returns the requests for this call that any node has received, in the order of their arrival."""
        return sorted((one for node in self.nodes for one in node.calls(call)), key=lambda one: one.at)

    def end(self) -> None:
        super().end()
        for node in self.nodes:
            expect(not node.faults, f"a node got what is no request: {node.faults}")

    def stop(self) -> None:
        super().stop()
        for node in self.nodes:
            node.close()


def dead_address() -> tuple[socket.socket, str]:
    """Returns a socket and its address, which refuses connections for as long as the socket stays open."""
    kept = socket.socket()
    kept.bind(("127.0.0.1", 0))
    return kept, f"127.0.0.1:{kept.getsockname()[1]}"


def run(program: list[str], made: Case, timeout_ms: int = TIMEOUT_MS) -> tuple[str, str, float]:
    """Runs a case. Returns "passed", "failed" or "skipped", the reason, and the elapsed seconds."""
    began, trial, folder = time.monotonic(), None, tempfile.mkdtemp(prefix="ashlar-case.")
    try:
        trial = Trial(program, made, timeout_ms, folder)
        trial.ask("connect", **trial.options)
        made.check(trial)
        trial.end()
        word, why = "passed", ""
    except Skipped as reason:
        word, why = "skipped", str(reason)
    except (Failed, KeyError, IndexError, TypeError, ValueError) as failure:
        word, why = "failed", str(failure) if isinstance(failure, Failed) else f"{type(failure).__name__}: {failure}"
    finally:
        if trial:
            trial.stop()
        shutil.rmtree(folder, ignore_errors=True)
    return word, why, time.monotonic() - began
