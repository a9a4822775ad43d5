"""Records what one Ashlar node and its machine do over time, from the node's metrics and from /proc."""

import collections
import contextlib
import os
import pathlib
import re
import threading
import time
import urllib.request
from typing import Any, Iterator, NamedTuple

from phases import Figures
from resource_usage import PROC

MACHINE_STATES = ("user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal")  # the order of /proc/stat
# These gauges are recorded in every sample. The others are either constant or say nothing about latency.
GAUGES = ("process_resident_memory_bytes", "ashlar_storage_memory_bytes", "ashlar_storage_disk_bytes", "ashlar_lsm_write_slowdown_percent",
          "ashlar_lsm_maintenance_backlog_percent", "ashlar_lsm_frozen_memtables", 'ashlar_lsm_tables{level="0"}',
          "ashlar_background_throttle_percent", "ashlar_disk_direct_reads", "ashlar_tombstones_waiting")


def metrics_of(daemon: Any) -> dict[str, float]:
    """Returns the node's metrics. A name includes its labels."""
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{daemon.host}:{daemon.http_port}/metrics", timeout=60) as page:
        lines = [line.rpartition(" ") for line in page.read().decode().splitlines() if line and not line.startswith("#")]
    return {name: float(value) for name, _, value in lines}


def is_counter(name: str) -> bool:
    """Of the histograms, only that of the syncs is recorded, because the load generator measures the requests."""
    return name.partition("{")[0].endswith("_total") or name.startswith("ashlar_log_sync_duration_seconds")


def thread_counters(pid: int) -> dict[str, float]:
    """Sums over the threads of each name. `runnable_s` is the time that they waited for a CPU."""
    out: dict[str, float] = collections.defaultdict(float)
    for task in (PROC / str(pid) / "task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = (task / "comm").read_text().strip()
            running_ns, runnable_ns = (task / "schedstat").read_text().split()[:2]
            io = dict(line.split(": ") for line in (task / "io").read_text().splitlines())
            for figure, value in (("cpu_s", int(running_ns) / 1e9), ("runnable_s", int(runnable_ns) / 1e9),
                                  ("written_bytes", int(io["wchar"])), ("disk_read_bytes", int(io["read_bytes"]))):
                out[f"{name}.{figure}"] += value
    return dict(out)


def machine_counters() -> dict[str, float]:
    """The time of all CPUs by state, and the time for which some or all tasks were stalled, if the kernel accounts for that."""
    ticks = (PROC / "stat").read_text().split()[1:]
    out = {state + "_s": int(count) / os.sysconf("SC_CLK_TCK") for state, count in zip(MACHINE_STATES, ticks)}
    for resource in "cpu", "io", "memory":
        with contextlib.suppress(OSError):
            for tasks, total_us in re.findall(r"(some|full) .* total=(\d+)", pathlib.Path(PROC, "pressure", resource).read_text()):
                out[f"{resource}_pressure_{tasks}_s"] = int(total_us) / 1e6
    return out


class Sample(NamedTuple):
    at: float  # monotonic time
    counters: dict[str, dict[str, float]]  # by source and name
    gauges: dict[str, float]

    def since(self, before: "Sample") -> Figures:
        """Returns the growth of each counter, by source. Counters that have not changed are left out."""
        return {source: {name: round(value - before.counters[source].get(name, 0), 6) for name, value in counters.items()
                         if value != before.counters[source].get(name, 0)} for source, counters in self.counters.items()}


class Recorder:
    """Keeps the samples of a node, in the order in which they were taken."""

    def __init__(self, daemon: Any) -> None:
        self.daemon = daemon
        self.samples: list[Sample] = []
        self.lock = threading.Lock()

    def sample(self) -> Sample:
        with self.lock:
            at, metrics = time.monotonic(), metrics_of(self.daemon)
            counters = {"node": {name: value for name, value in metrics.items() if is_counter(name)},
                        "threads": thread_counters(self.daemon.process.pid), "machine": machine_counters()}
            dirty_kib = re.findall(r"^(?:Dirty|Writeback):\s+(\d+)", (PROC / "meminfo").read_text(), re.MULTILINE)
            gauges = {name: metrics[name] for name in GAUGES if name in metrics}
            gauges["machine_dirty_bytes"] = 1024 * sum(map(int, dirty_kib))
            self.samples.append(Sample(at, counters, gauges))
            return self.samples[-1]

    def between(self, first: Sample, last: Sample) -> list[Sample]:
        with self.lock:
            return [sample for sample in self.samples if first.at <= sample.at <= last.at]

    @contextlib.contextmanager
    def sampling(self, interval_s: int) -> Iterator[None]:
        """Also takes a sample at regular intervals. A sample that fails is skipped, because the requests reveal a node that is down."""
        stop = threading.Event()

        def keep_sampling() -> None:
            while not stop.wait(interval_s):
                with contextlib.suppress(OSError):
                    self.sample()

        thread = threading.Thread(target=keep_sampling)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
