"""Spreads data and requests over tables of very different sizes. `ashlar bench` drives one table, so each table has a process of its own."""

import contextlib
import json
import math
import os
import signal
import subprocess
import tempfile
import time
from typing import Iterator, NamedTuple

from activity import metrics_of
from phases import LOAD_CONNECTIONS, UNSENT_SHARE_MAX, Data, Figures, bench, bench_command, problems_of, progress
from stores import TABLE, Ashlar, InvalidRun, harness

MIX = ("--mix", "read=75,update=25", "--spread", "uniform")
TTL_EVERY = 3
DURATION_MAX_S = 24 * 3600  # of `ashlar bench`


class Table(NamedTuple):
    name: str
    data: Data
    rate: int
    connections: int
    ttl_s: int | None


def plan_tables(count: int, data: Data, rate: int, connections: int, ttl_s: int) -> list[Table]:
    """Gives the nth table a share of 1/n² of the keys and of the requests, but at least one key and one request a second."""
    total = sum(1 / n**2 for n in range(1, count + 1))
    shares = [1 / n**2 / total for n in range(2, count + 1)]
    others = [Table(f"{TABLE}{n}", Data(max(1, round(data.keys * share)), data.value_bytes), max(1, round(rate * share)),
                    max(2, math.ceil(connections * share)), ttl_s if n % TTL_EVERY == 0 else None) for n, share in enumerate(shares, 2)]
    keys_left, rate_left = data.keys - sum(table.data.keys for table in others), rate - sum(table.rate for table in others)
    return [Table(TABLE, Data(max(1, keys_left), data.value_bytes), max(1, rate_left), connections, None), *others]


def load_tables(store: Ashlar, tables: list[Table]) -> None:
    for table in tables:
        progress(f"{store.title}: loading {table.data.keys:,} keys into {table.name}")
        if table.name != TABLE:
            store.create_table(table.name, f"{table.ttl_s}s" if table.ttl_s else "")
        # `ashlar bench` always runs a workload after loading. A read could already find its value expired, so ask for one write.
        bench(store.on_table(table.name), table.data, "--connections", str(LOAD_CONNECTIONS), "--mix", "update=1", "--for", "1s", "--rate", "1",
              *store.load_options)


class TableLoad:
    """Requests to one table at its fixed rate. They last for the whole run, because starting many processes would itself delay requests."""

    def __init__(self, store: Ashlar, table: Table, seconds_max: int) -> None:
        self.table, self.output = table, tempfile.TemporaryFile()
        self.begun = 0.0  # the monotonic time of the first request, which is known with the report
        self.report: Figures = {}
        self.process = subprocess.Popen(bench_command(store.on_table(table.name), table.data, "--no-fill", *MIX, "--rate", str(table.rate),
                                                      "--connections", str(table.connections), "--for", f"{min(seconds_max, DURATION_MAX_S)}s"),
                                        stdin=subprocess.DEVNULL, stdout=self.output, stderr=subprocess.PIPE, text=True,
                                        env=harness().clean_environment())

    def collect(self) -> list[str]:
        """Reads the report of a process that has ended or been interrupted, and returns its problems."""
        errors = self.process.communicate()[1]
        self.output.seek(0)
        output = self.output.read().decode()
        report: Figures = json.loads(output or "{}")
        if "checks" not in report:
            return [f"ashlar bench gave no report: {errors.strip() or output.strip()}"]
        report_age_s = time.time() - os.fstat(self.output.fileno()).st_mtime
        self.report, self.begun = report, time.monotonic() - report_age_s - report["seconds"]
        is_behind = report["unsent"] > UNSENT_SHARE_MAX * self.table.rate * report["seconds"] + 1
        return problems_of(report, expires=self.table.ttl_s is not None) + ([f"{report['unsent']:,} requests were never sent"] if is_behind else [])

    def seconds_between(self, first: float, last: float) -> list[Figures]:
        """The figures of the whole seconds between two monotonic times."""
        seconds: list[Figures] = self.report.get("each_second", [])
        return seconds[max(0, math.ceil(first - self.begun)):max(0, math.floor(last - self.begun))]


@contextlib.contextmanager
def tables_in_use(store: Ashlar, tables: list[Table], seconds_max: int, problems: list[str]) -> Iterator[list[TableLoad]]:
    """Sends requests to the tables until the context ends. The loads then have their reports."""
    loads: list[TableLoad] = []

    def accepted() -> float:
        return sum(count for name, count in metrics_of(store.cluster.daemons[0]).items()
                   if name.startswith("ashlar_connections_accepted_total") and 'port="clients"' in name)

    def is_connected(load: TableLoad, before: float) -> bool:
        if load.process.poll() is not None:
            raise InvalidRun(f"table {load.table.name}: " + "; ".join(load.collect()))
        return accepted() >= before + load.table.connections

    try:
        for table in tables:
            before = accepted()
            loads.append(TableLoad(store, table, seconds_max))
            harness().wait_until(f"the connections for table {table.name}", lambda: is_connected(loads[-1], before))
        yield loads
        problems += [f"table {load.table.name}: its requests ended before the run did" for load in loads if load.process.poll() is not None]
        for load in loads:
            load.process.send_signal(signal.SIGINT)
        problems += [f"table {load.table.name}: {problem}" for load in loads for problem in load.collect()]
    finally:
        for load in loads:
            load.process.kill()
            load.process.wait()
            load.output.close()
