"""The phases of a workload benchmark: loading a store, waiting for its background work, and measuring it with `ashlar bench`."""

import argparse
import json
import pathlib
import signal
import subprocess
import sys
import time
from typing import Any, Callable, NamedTuple

from stores import ROOT, InvalidRun, Store, harness, use_build

LOAD_CONNECTIONS = 256
# A short stall at the very end leaves some requests unsent, which does not mean that the store is too slow for the rate.
UNSENT_SHARE_MAX = 0.05
Figures = dict[str, Any]


class Data(NamedTuple):
    keys: int
    value_bytes: int


def progress(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


def problems_of(report: Figures, expires: bool = False) -> list[str]:
    """Everything in a report of `ashlar bench` that invalidates it. Every key was loaded, so an absent key is a wrong response unless it `expires`."""
    checks = ("wrong", "outdated") if expires else ("wrong", "missing", "outdated", "absent")
    out = [f"{count:,} requests failed ({reason})" for reason, count in report["failures"].items()]
    return out + [f"{report['checks'][check]:,} values were {check}" for check in checks if report["checks"][check]]


def bench_command(store: Store, data: Data, *options: str) -> list[str]:
    return [harness().ASHLAR, "bench", "--json", "--timeout", "30s", *store.address, "--keys", str(data.keys), "--value-bytes", str(data.value_bytes),
            *options]


def bench(store: Store, data: Data, *options: str) -> Figures:
    ran = subprocess.run(bench_command(store, data, *options), capture_output=True, text=True, check=False, env=harness().clean_environment())
    report: Figures = json.loads(ran.stdout or "{}")
    problems = problems_of(report) if "checks" in report else []
    if problems or ran.returncode != 0:
        reason = "; ".join(problems) or ran.stderr.strip() or ran.stdout.strip()
        raise InvalidRun(f"{store.title}, ashlar bench {' '.join(options)}: {reason}")
    return report


def load(store: Store, data: Data, settle_s: int) -> Figures:
    """Writes every key, then waits for at most `settle_s` until the store is at rest. With 0, it does not wait."""
    progress(f"{store.title}: loading {data.keys:,} keys")
    begun = time.monotonic()
    # `ashlar bench` always runs a workload after loading, so ask for the smallest one.
    bench(store, data, "--connections", str(LOAD_CONNECTIONS), "--workload", "c", "--for", "1s", "--rate", "10", *store.load_options)
    loaded_at = time.monotonic()
    await_rest(store, settle_s)
    return {"load_s": round(loaded_at - begun, 1), "settle_s": round(time.monotonic() - loaded_at, 1)}


def await_rest(store: Store, settle_s: int) -> None:
    """Waits for the background work that earlier writes have caused. With 0 seconds, it does not wait."""
    written_at, reported = time.monotonic(), ""
    while settle_s and (work := store.background_work(written_at)):
        if time.monotonic() - written_at > settle_s:
            raise InvalidRun(f"{store.title} is still waiting for {work} after {settle_s} s; raise --settle, or pass --settle 0 to measure anyway")
        if work != reported:
            progress(f"{store.title}: waiting for {work}")
        reported = work
        time.sleep(0.5)


def measure(store: Store, data: Data, seconds: int, rate: int, *options: str) -> Figures:
    """Runs a workload at a fixed rate, or as a closed loop if `rate` is 0. Raises InvalidRun if a request fails or a response is wrong."""
    counted, before = store.counters(), store.usage()
    report = bench(store, data, "--no-fill", "--for", f"{seconds}s", *(["--rate", str(rate)] if rate else []), *options)
    used, counted = store.usage().since(before), store.counters() - counted
    requests = report["all"]["answered"]
    threads = {name: round(cpu_s * 1e6 / requests, 2) for name, cpu_s in sorted(used.thread_cpu_s.items(), key=lambda pair: -pair[1])}
    return {"rate": rate, "requests": requests, "failed": report["all"]["failed"], "values_checked": report["checks"]["right"],
            "unsent": report["unsent"], "kept_rate": report["unsent"] <= UNSENT_SHARE_MAX * rate * seconds,
            **{name: report["all"][name] for name in ("per_second", "p50_us", "p99_us", "p99_9_us", "slowest_us")},
            "p99_us_each_second": [second["p99_us"] for second in report["each_second"]],
            "cpu_us": used.cpu_s * 1e6 / requests, "thread_cpu_us": {name: cpu_us for name, cpu_us in threads.items() if cpu_us > 0},
            "read_bytes": used.read_bytes / requests, "written_bytes": used.written_bytes / requests,
            "disk_read_bytes": used.disk_read_bytes / requests, "resident_bytes": used.resident_bytes,
            "engine": {name: counted[name] for name in ("flushes", "compactions", "cache_hits", "cache_misses") if name in counted}}


def ratio(figure: float, reference: float) -> float | None:
    return round(figure / reference, 3) if reference else None


def ratio_text(figure: float | None) -> str:
    return "undefined" if figure is None else f"{figure:.2f}"


def positive(text: str) -> int:
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number above 0")
    return int(text)


def whole_number(text: str) -> int:
    if not text.isdigit():
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number")
    return int(text)


def setting(text: str) -> tuple[str, str]:
    name, sign, value = text.partition("=")
    if not sign:
        raise argparse.ArgumentTypeError(f"'{text}' is not of the form NAME=VALUE")
    return name, value


def some_of(*names: str) -> Callable[[str], list[str]]:
    """The argument type of a comma-separated selection."""
    def selection(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"'{name}' is not one of {', '.join(names)}")
        return list(dict.fromkeys(text.split(",")))
    return selection


def common_parser(description: str | None, connections: int = 16) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build-release", help="the build to measure (default: build-release)")
    parser.add_argument("--quick", action="store_true", help="use fewer keys and shorter phases")
    parser.add_argument("--json", action="store_true", help="print one JSON document")
    parser.add_argument("--connections", type=positive, default=connections, help=f"connections, each with one request in flight (default: {connections})")
    parser.add_argument("--set", type=setting, action="append", default=[], metavar="NAME=VALUE", help="a setting of Ashlar's nodes; can be repeated")
    parser.add_argument("--settle", type=int, default=1800, metavar="SECONDS",
                        help="the longest wait for background work before a phase; 0 measures at once (default: 1800)")
    return parser


def finish(given: argparse.Namespace, run: Callable[[argparse.Namespace, Figures], None], show: Callable[[Figures], None]) -> None:
    """Lets `run` fill in a document and prints it. An invalid run prints what was complete by then, and exits with 1."""
    use_build(given.build)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # unwinds, and so stops the servers
    document: Figures = {"schema": 1, "problems": []}
    try:
        run(given, document)
    except (InvalidRun, AssertionError, OSError) as problem:  # the harness raises AssertionError for a server that does not start
        document["problems"].append(str(problem))
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
    document["valid"] = not document["problems"]
    if given.json:
        print(json.dumps(document))
    else:
        show(document)
    if document["problems"]:
        sys.exit("\n".join("This run is not a valid result: " + problem for problem in document["problems"]))
