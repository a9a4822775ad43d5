#!/usr/bin/python3
"""Judges and prints the result of `tools/bench endurance`. As a program, it reads the output of --json from its standard input."""

import json
import statistics
import sys

from line_chart import Panel, chart
from phases import Figures, ratio, ratio_text

P99_RATIO_MAX = 3
MEMORY_RISE_MAX = 0.02  # as a share of the limit
SCRUBBED = "ashlar_scrubbed_bytes_total"


def summarise(document: Figures) -> Figures:
    """Memory is level if a straight line through the means of the later half of the minutes rises by at most 2% of the limit."""
    minutes = document["minutes"]
    worst, median_ms = max(minutes, key=lambda one: float(one["p99_ms"])), statistics.median(one["p99_ms"] for one in minutes)
    later, rise_mib = minutes[len(minutes) // 2:], None
    if len(later) > 1:
        numbers = [one["minute"] for one in later]
        rise_mib = round(statistics.linear_regression(numbers, [one["resident_mib"] for one in later]).slope * (numbers[-1] - numbers[0]), 1)
    return {"worst_minute": worst["minute"], "worst_p99_ms": worst["p99_ms"], "median_p99_ms": median_ms, "p99_ratio": ratio(worst["p99_ms"], median_ms),
            # A minute in which a request failed has no figures, and may have been the worst.
            "p99_is_steady": None if document["problems"] else worst["p99_ms"] <= P99_RATIO_MAX * median_ms, "memory_rise_mib": rise_mib,
            "memory_is_level": None if rise_mib is None else rise_mib <= MEMORY_RISE_MAX * document["memory_mib"],
            "memory_is_within_limit": document["peak_resident_mib"] <= document["memory_mib"] if "peak_resident_mib" in document else None,
            "minutes_with_scrub": sum(SCRUBBED in one["node"] for one in minutes)}


def chart_of(minutes: list[Figures]) -> str:
    def panel(title: str, **lines: str) -> Panel:
        return Panel(title, {label: [(one["minute"], one[figure]) for one in minutes] for figure, label in lines.items()})

    return chart("minutes", [panel("Throughput in req/s", burst_per_second="closed loop", fixed_per_second="fixed rate"),
                             panel("Latency at the fixed rate in ms", p99_ms="p99", p50_ms="p50"),
                             panel("Resident memory in MiB", resident_mib=""), panel("Disk space in GB", disk_gb="")])


def verdict(is_met: bool | None) -> str:
    return {True: "met", False: "MISSED", None: "not judged"}[is_met]


def show_minutes(minutes: list[Figures]) -> None:
    print("\nThe minutes with the highest p99, and what happened during their fixed rate:")
    headings = ("minute", "p99 ms", "max ms", "compact MB", "slowdown %", "sync ms", "scrub MB", "backup s", "steal s", "I/O stall s")
    print("".join(f"{heading:>12}" for heading in headings))
    for one in sorted(minutes, key=lambda one: -float(one["p99_ms"]))[:5]:
        node, machine = one["node"], one["machine"]
        cells = (one["p99_ms"], one["slowest_ms"], node.get("ashlar_storage_compaction_written_bytes_total", 0) / 1e6,
                 one["highest"].get("ashlar_lsm_write_slowdown_percent", 0),
                 1000 * node.get("ashlar_log_sync_duration_seconds_sum", 0) / node.get("ashlar_log_sync_duration_seconds_count", 1),
                 node.get(SCRUBBED, 0) / 1e6, one["backup_s"], machine.get("steal_s", 0), machine.get("io_pressure_some_s", 0))
        print(f"{one['minute']:12}" + "".join(f"{cell:12,.1f}" for cell in cells))


def show_backups(backups: list[Figures]) -> None:
    print(f"\n{len(backups)} backups were completed:")
    print("".join(f"{heading:>14}" for heading in ("began at s", "create s", "prune s", "copied MB", "contents MB", "directory MB")))
    for one in backups:
        cells = (one["at_s"], one["create_s"], one["prune_s"], *(one[name] / 1e6 for name in ("bytes_copied", "bytes", "directory_bytes")))
        print("".join(f"{cell:14,.1f}" for cell in cells))


def show(document: Figures) -> None:
    if "summary" not in document:
        return
    minutes, tables, summary = document["minutes"], document["tables"], document["summary"]
    print(f"Worst minute's p99 / median minute's: {ratio_text(summary['p99_ratio'])} ({summary['worst_p99_ms']:.1f} ms / {summary['median_p99_ms']:.1f} ms); "
          f"at most {P99_RATIO_MAX}: {verdict(summary['p99_is_steady'])}")
    print(f"Rise of the resident memory in the second half, in MiB: {ratio_text(summary['memory_rise_mib'])}; "
          f"at most {MEMORY_RISE_MAX * document['memory_mib']:.0f}: {verdict(summary['memory_is_level'])}")
    print(f"Peak of the resident memory, in MiB: {ratio_text(document.get('peak_resident_mib'))}; "
          f"at most {document['memory_mib']}: {verdict(summary['memory_is_within_limit'])}\n")
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes in {document['loaded_gb']:.1f} GB of files. The {len(tables)} tables have "
          f"from {tables[-1]['keys']:,} to {tables[0]['keys']:,} keys, and {sum(table['ttl_s'] is not None for table in tables)} have a TTL.")
    print(f"{sum(one['requests'] + one['other_requests'] for one in minutes):,} requests in {len(minutes)} minutes; "
          f"compaction wrote {minutes[-1]['compacted_gb']:.1f} GB.")
    if "scrubbed_bytes" in document:
        print(f"The scrub read {document['scrubbed_bytes'] / 1e6:,.0f} MB, and progressed in {summary['minutes_with_scrub']} of the minutes.")
    print(f"\n{'':20}{'lowest':>12}{'median':>12}{'highest':>12}")
    for figure in "fixed_per_second", "burst_per_second", "p50_ms", "p99_ms", "slowest_ms", "other_slowest_ms", "resident_mib", "disk_gb":
        values = [one[figure] for one in minutes]
        print(f"{figure:20}{min(values):12,.1f}{statistics.median(values):12,.1f}{max(values):12,.1f}")
    show_minutes(minutes)
    if document["backups"]:
        show_backups(document["backups"])


if __name__ == "__main__":
    saved = json.load(sys.stdin)
    show(saved)
    if saved["problems"]:
        sys.exit("\n".join("This run is not a valid result: " + problem for problem in saved["problems"]))
