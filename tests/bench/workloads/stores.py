"""Starts the stores that the workload benchmarks measure, on loopback, and knows when their background work has finished."""

import abc
import collections
import contextlib
import copy
import http.client
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import time
from typing import Any, Iterator, Sequence

from resource_usage import Usage, usage_of

ROOT = pathlib.Path(__file__).resolve().parents[3]
TABLE = "bench"


class InvalidRun(Exception):
    """The run has no result, for the reason in the message."""


def use_build(build: pathlib.Path) -> None:
    """Call this before starting a store, because the harness of the process tests reads the build directory when it is imported."""
    os.environ["ASHLAR_BUILD"] = str(build.resolve())
    os.environ.setdefault("TMPDIR", "/var/tmp")  # /tmp may be in memory, where a sync costs nothing
    sys.path += [str(ROOT / "tests/process"), str(ROOT / "tests/bench/serial")]


def harness() -> Any:
    import harness as module  # type: ignore[import]
    return module


class Store(abc.ABC):
    """Running servers. Their processes and files are removed with the workspace that they were started in."""

    title: str
    pids: list[int]
    directory: str                # holds the data of all servers
    address: list[str]            # the options that point `ashlar bench` at the servers
    load_options: list[str] = []  # further options for writing the initial keys

    @abc.abstractmethod
    def background_work(self, loaded_at: float) -> str:
        """Names the work that is left from a load which ended at this monotonic time. Empty if there is none."""

    def counters(self) -> collections.Counter[str]:
        """The statistics of the storage engine, summed over the nodes."""
        return collections.Counter()

    def usage(self) -> Usage:
        return usage_of(self.pids)


class Ashlar(Store):
    """One node, or three with N = 3 and quorum reads and writes."""

    # The load is not measured. Waiting for all replicas keeps the slowest one from falling behind.
    load_options = ["--sync", "interval", "--level", "all"]

    def __init__(self, workspace: Any, nodes: int, settings: dict[str, str], ttl: str = "", launcher: Sequence[str] = ()) -> None:
        """`launcher` is a command prefix for the nodes."""
        from cluster import Cluster  # type: ignore[import]

        try:
            self.cluster = Cluster(workspace, nodes, **settings)
        except subprocess.CalledProcessError as error:
            raise InvalidRun("cannot configure the nodes: " + error.stderr.decode().strip()) from None
        daemons = self.cluster.daemons
        for daemon in daemons:
            daemon.command = [*launcher, *daemon.command]
        self.cluster.start()
        self.directory = workspace.path
        self.create_table(TABLE, ttl)
        self.title = "Ashlar, 1 node" if nodes == 1 else f"Ashlar, {nodes} nodes"
        self.pids = [daemon.process.pid for daemon in daemons]
        self.address = ["--endpoints", ",".join(daemon.endpoint for daemon in daemons), "--admin", daemons[0].admin_endpoint, "--table", TABLE]

    def create_table(self, name: str, ttl: str) -> None:
        """The name must begin with TABLE, or background_work() ignores the table."""
        daemons = self.cluster.daemons
        created = harness().Cli(daemons[0])("table", "create", name, "--replicas", str(len(daemons)), *(["--ttl", ttl] if ttl else []))
        if created.returncode != 0:
            raise InvalidRun("cannot create the table: " + created.stderr.decode().strip())
        self.cluster.wait_table(name)

    def on_table(self, name: str) -> "Ashlar":
        """Returns the same nodes with an address that points at another table."""
        other = copy.copy(self)
        other.address = [*self.address[:-1], name]
        return other

    def restart(self, *arguments: str) -> None:
        for daemon in self.cluster.daemons:
            daemon.terminate()
            daemon.start(*arguments)
        self.cluster.wait_table(TABLE)
        self.pids = [daemon.process.pid for daemon in self.cluster.daemons]

    def counters(self) -> collections.Counter[str]:
        out: collections.Counter[str] = collections.Counter()
        for status in self.cluster.statuses():
            out.update({fact.name: int(fact.text) for fact in status.engine if fact.text.isdigit()})
        return out

    def background_work(self, loaded_at: float) -> str:
        since_load_ms = (time.monotonic() - loaded_at) * 1000
        for status in self.cluster.statuses():
            if any(node.hints_owed for node in status.nodes):
                return "hinted handoff"
            if any(table.never_proven or table.oldest_ms > since_load_ms for table in status.convergence if table.table.startswith(TABLE)):
                return "anti-entropy"
        # The engine counts a compaction only when it ends, so watch the thread that runs it.
        before = self.usage()
        time.sleep(1)
        is_busy = self.usage().since(before).thread_cpu_s["maintain"] > 0.005
        return "compaction" if is_busy or self.counters()["frozen_memtables"] else ""


def redis_program() -> str | None:
    return shutil.which("valkey-server") or shutil.which("redis-server")


class Redis(Store):
    """Valkey or Redis with an append-only file and no snapshots."""

    def __init__(self, workspace: Any, program: str, sync: str) -> None:
        version = re.search(r"v=(\S+)", subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout)
        self.title = ("Valkey" if "valkey" in os.path.basename(program) else "Redis") + (" " + version[1] if version else "")
        self.start(workspace, [program, "--save", "", "--appendonly", "yes", "--appendfsync", "always" if sync == "always" else "everysec"])

    def start(self, workspace: Any, command: list[str]) -> None:
        self.port, self.directory = harness().closed_port(), workspace.path
        self.process = subprocess.Popen([*command, "--bind", "127.0.0.1", "--port", str(self.port), "--dir", workspace.path],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        workspace.daemons.append(self)
        self.pids, self.address = [self.process.pid], ["--redis", f"127.0.0.1:{self.port}"]
        harness().wait_until(self.title + " to start", self.is_ready)

    def persistence(self) -> bytes:
        with socket.create_connection(("127.0.0.1", self.port), 30) as connection, connection.makefile("rb") as response:
            connection.sendall(b"INFO persistence\r\n")
            return response.read(int(response.readline()[1:]))

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise InvalidRun(f"{self.title} exited with code {self.process.returncode} instead of serving")
        with contextlib.suppress(ConnectionError):
            return b"\nloading:0" in self.persistence()
        return False

    def background_work(self, loaded_at: float) -> str:
        return "the rewrite of the log" if re.search(b"aof_rewrite_(in_progress|scheduled):1", self.persistence()) else ""

    def kill(self) -> None:
        """On SIGTERM, the server also ends the child that is rewriting its log."""
        self.process.terminate()
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Kvrocks(Redis):
    """Kvrocks with the block size and compression of Ashlar, and with the given cache and memtable. It never syncs its log."""

    def __init__(self, workspace: Any, launcher: Sequence[str], cache_mib: int, memtable_mib: int) -> None:
        self.title = "Kvrocks " + subprocess.run(["kvrocks", "--version"], capture_output=True, text=True, check=True).stdout.split()[2]
        settings = {"block_cache_size": cache_mib, "write_buffer_size": memtable_mib, "block_size": 4096, "compression": "lz4",
                    "compression_start_level": 0}
        self.start(workspace, [*launcher, "kvrocks", *(word for name, value in settings.items() for word in (f"--rocksdb.{name}", str(value)))])

    def background_work(self, loaded_at: float) -> str:
        before = self.usage()
        time.sleep(1)
        return "compaction" if self.usage().since(before).cpu_s > 0.03 else ""


class EtcdCluster(Store):
    """Three members with their default settings, except for a quota that the data fits into."""

    def __init__(self, workspace: Any) -> None:
        from etcd_rival import Etcd

        ports: set[int] = set()
        while len(ports) < 6:
            ports.add(harness().closed_port())
        self.members = Etcd(workspace.path, sorted(ports), "--quota-backend-bytes", str(8 << 30))
        workspace.daemons.append(self.members)
        version = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=True).stdout.split()[2]
        self.title = f"etcd {version}, 3 members"
        self.pids = [process.pid for process in self.members.processes]
        self.address = ["--etcd", ",".join(f"127.0.0.1:{port}" for port in self.members.ports)]
        harness().wait_until("etcd to elect a leader", self.is_healthy)

    def is_healthy(self) -> bool:
        if any(process.poll() is not None for process in self.members.processes):
            raise InvalidRun("a member of etcd has exited")
        for port in self.members.ports:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=5)) as member:
                try:
                    member.request("GET", "/health")
                    if member.getresponse().status != 200:
                        return False
                except OSError:
                    return False
        return True

    def background_work(self, loaded_at: float) -> str:
        return "" if self.is_healthy() else "a member that is behind"


@contextlib.contextmanager
def started(kind: Any, *arguments: Any) -> Iterator[Store]:
    """Runs one of the stores above in a temporary directory."""
    with harness().Workspace() as workspace:
        yield kind(workspace, *arguments)
