"""Builds the bindings in tests/bench/ycsb, and runs the phases of the real YCSB in a JVM that lasts for all of them."""

import contextlib
import json
import os
import pathlib
import select
import shutil
import subprocess
from typing import Any, Callable

from phases import UNSENT_SHARE_MAX, Figures
from stores import ROOT, TABLE, InvalidRun

SOURCES = ROOT / "tests/bench/ycsb"
LIBRARY = ROOT / "clients/java/client/src/main/java"
FIELDS_TABLE = TABLE + "_fields"
# The properties of each table. Writing one field in an update is YCSB's default.
TABLES = {TABLE: {"writeallfields": "true"}, FIELDS_TABLE: {"writeallfields": "false", "cassandra.columnperfield": "true"}}
# The proportions are those of YCSB's files workloads/workloada and so on, which are not part of its jar.
WORKLOADS: dict[str, dict[str, Any]] = {
    name: {"table": table, **TABLES[table], "readproportion": read, "updateproportion": update, "readmodifywriteproportion": both}
    for name, table, read, update, both in (("a", TABLE, 0.5, 0.5, 0), ("a1", FIELDS_TABLE, 0.5, 0.5, 0), ("b", TABLE, 0.95, 0.05, 0),
                                            ("c", TABLE, 1, 0, 0), ("f", TABLE, 0.5, 0, 0.5))}
RECORDS = {"table": TABLE, "fieldcount": 10, "fieldlength": 100, "requestdistribution": "zipfian", "dataintegrity": "true"}
# With this young generation, the client's own collections are rare and take a few milliseconds.
JVM_OPTIONS = ["-Xms1g", "-Xmx1g", "-Xmn768m", "-XX:+UseParallelGC", "-XX:+AlwaysPreTouch", "-XX:+PerfDisableSharedMem"]
PATIENCE_S = 600
LOAD_THREADS = 64


class MissingDependency(InvalidRun):
    """Java, Maven or an artifact is not available."""


def fetch_class_path(pom: str, directory: str) -> str:
    """Lets Maven fetch the dependencies of a POM in tests/bench/ycsb into its local repository."""
    for program in ("java", "javac", "mvn"):
        if not shutil.which(program):
            raise MissingDependency(f"{program} is not installed; run tools/setup --packages-only rivals")
    listing = pathlib.Path(directory, pom + ".classpath")
    ran = subprocess.run(["mvn", "--batch-mode", "--quiet", "--file", str(SOURCES / pom), f"-Dmdep.outputFile={listing}",
                          "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath"], capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise MissingDependency(f"Maven cannot fetch the dependencies of {pom}: " + (ran.stdout + ran.stderr).strip().partition("\n")[0])
    return listing.read_text().strip()


def compile_bindings(directory: str) -> str:
    """Compiles the bindings and the Java library into a directory, and returns the class path that runs them."""
    jars, classes = fetch_class_path("client.xml", directory), os.path.join(directory, "classes")
    sources = [str(path) for path in (*SOURCES.glob("*.java"), *LIBRARY.rglob("*.java")) if path.name != "module-info.java"]
    ran = subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "--release", "17", "-encoding", "UTF-8", "-Xlint:all,-classfile,-path", "-Werror",
                          "-proc:none", "-cp", jars, "-d", classes, *sources], capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise InvalidRun("cannot compile the YCSB bindings:\n" + ran.stderr)
    return classes + os.pathsep + jars


def assignments(properties: dict[str, Any]) -> list[str]:
    return [f"{name}={value}" for name, value in properties.items()]


class Ycsb:
    """A running PhaseRunner, which ends with its workspace. `binding` holds the property `db` and those of that class."""

    def __init__(self, workspace: Any, class_path: str, binding: dict[str, str], keys: int) -> None:
        self.keys, self.errors = keys, pathlib.Path(workspace.file("ycsb.log"))
        with self.errors.open("wb") as errors:
            self.process = subprocess.Popen(["java", *JVM_OPTIONS, "-cp", class_path, "ashlar.ycsb.PhaseRunner",
                                             *assignments({**RECORDS, **binding, "recordcount": keys})],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
        workspace.daemons.append(self)
        self.read_report(PATIENCE_S)

    def kill(self) -> None:
        self.process.kill()
        with contextlib.suppress(OSError, ValueError):
            self.process.communicate()

    def last_errors(self) -> str:
        lines = [line for line in self.errors.read_text(errors="replace").splitlines() if not line.startswith(("DBWrapper:", "SLF4J", "\t"))]
        return "".join("\n    " + line for line in lines[-5:])

    def read_report(self, patience_s: float) -> Figures:
        assert self.process.stdout
        if not select.select([self.process.stdout], [], [], patience_s)[0]:
            raise InvalidRun(f"YCSB did not respond within {patience_s:.0f} s" + self.last_errors())
        line = self.process.stdout.readline()
        if not line:  # YCSB exits with 0 after most errors, so its exit code means nothing.
            raise InvalidRun("YCSB exited without a report" + self.last_errors())
        report: Figures = json.loads(line)
        return report

    def start_phase(self, **properties: Any) -> None:
        assert self.process.stdin
        print(*assignments(properties), file=self.process.stdin, flush=True)

    def load(self, table: str = TABLE) -> float:
        """Inserts every record, and returns the seconds that it took. A server that has just started may time out, so inserts are retried."""
        self.start_phase(table=table, **TABLES[table], dotransactions="false", operationcount=self.keys, threadcount=LOAD_THREADS, seconds=0, target=0,
                         core_workload_insertion_retry_limit=3, core_workload_insertion_retry_interval=1)
        report = self.read_report(PATIENCE_S + self.keys / 100)
        inserted = report["statuses"].get("INSERT OK", 0)
        if inserted != self.keys:
            raise InvalidRun(f"only {inserted:,} of {self.keys:,} records were loaded" + self.last_errors())
        return float(report["elapsed_s"])

    def run(self, workload: str, threads: int, seconds: int, rate: int = 0, meanwhile: Callable[[], None] = lambda: None) -> Figures:
        """Runs a workload at a fixed rate, or as a closed loop if `rate` is 0. Failed requests are counted, but a wrong value raises InvalidRun."""
        planned = rate * seconds
        # YCSB cannot pace a thread that has seconds between its operations.
        self.start_phase(**WORKLOADS[workload], operationcount=planned, threadcount=min(threads, rate or threads), seconds=seconds, target=rate)
        meanwhile()
        report = self.read_report(PATIENCE_S + 2 * seconds)
        statuses = report["statuses"]
        wrong = statuses.get("READ UNEXPECTED_STATE", 0) + statuses.get("VERIFY UNEXPECTED_STATE", 0)
        missing, verified = statuses.get("READ NOT_FOUND", 0), statuses.get("VERIFY OK", 0)
        if wrong or missing or verified != statuses.get("READ OK", 0):
            raise InvalidRun(f"in workload {workload.upper()}, {wrong:,} values were wrong, {missing:,} were missing and {verified:,} were correct")
        if not statuses.get("READ OK") and not statuses.get("UPDATE OK"):
            raise InvalidRun(f"no request of workload {workload.upper()} succeeded" + self.last_errors())
        operations = report["operations"]
        return {"rate": rate, "operations": operations, "per_second": operations / report["elapsed_s"], "values_checked": verified,
                "failed": statuses.get("READ ERROR", 0) + statuses.get("UPDATE ERROR", 0),
                "unsent": max(0, planned - operations), "kept_rate": operations >= planned and report["overdue"] <= UNSENT_SHARE_MAX * planned,
                **{name: report[name] for name in ("p50_us", "p99_us", "p99_9_us", "slowest_us")}}
