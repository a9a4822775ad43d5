#!/usr/bin/python3
"""Prints the result of `tools/bench cassandra` as text. As a program, it reads the output of --json from its standard input."""

import json
import sys

from phases import Figures, ratio, ratio_text

# Each figure's name, its phase and field in a result, and the lower and upper target for its ratio.
COMPARED = (("throughput", "closed", "per_second", 3, None), ("p99", "fixed", "p99_us", None, 1 / 3),
            ("p50 at equal shares", "share", "p50_us", None, None), ("p99 at equal shares", "share", "p99_us", None, None),
            ("p99 while a node is killed", "killed", "p99_us", None, 1 / 3), ("CPU per request", "closed", "cpu_us", None, None))
MEMORY_MAX = 1 / 4
PHASES = ("closed", "fixed", "share")
COMPILER_SHARE_MAX = 0.1


def compare(document: Figures) -> list[Figures]:
    """Divides Ashlar's figures by Cassandra's. The list is empty unless both stores ran."""
    if len(document["stores"]) < 2:
        return []
    out = []

    def add(name: str, workload: str | None, sources: list[Figures], figure: str, at_least: float | None = None, at_most: float | None = None) -> None:
        ours, theirs = (source[figure] for source in sources)
        is_met = ours >= at_least * theirs if at_least else ours <= at_most * theirs if at_most else None
        out.append({"figure": name, "workload": workload, "ratio": ratio(ours, theirs), "at_least": at_least, "at_most": at_most, "met": is_met})

    results = {(result["store"], result["workload"]): result for result in document["results"]}
    for name, phase, figure, at_least, at_most in COMPARED:
        for workload in (workload for (store, workload), result in results.items() if store == "ashlar" and phase in result):
            add(name, workload, [results[store, workload][phase] for store in ("ashlar", "cassandra")], figure, at_least, at_most)
    add("memory", None, [document["stores"][store] for store in ("ashlar", "cassandra")], "anonymous_bytes", at_most=MEMORY_MAX)
    return out


def print_row(title: str, cells: list[str]) -> None:
    print((f"{title:22}" + "".join(f"{cell:>11}" for cell in cells)).rstrip())


def latency_cells(figures: Figures) -> list[str]:
    return [f"{figures[name] / 1000:.2f}" if not figures["unsent"] else "-" for name in ("p50_us", "p99_us", "p99_9_us", "slowest_us")] + [str(figures["failed"])]


def show_ratios(ratios: list[Figures]) -> None:
    print(f"{'Ashlar / Cassandra':34}{'ratio':>8}   target")
    for row in ratios:
        target = f"at least {row['at_least']:.2f}" if row["at_least"] else f"at most {row['at_most']:.2f}" if row["at_most"] else "none"
        verdict = {True: "met", False: "MISSED", None: ""}[row["met"]]
        print(f"{(row['workload'] or '').upper():3}{row['figure']:31}{ratio_text(row['ratio']):>8}   {target:16}{verdict}".rstrip())
    print()


def show(document: Figures) -> None:
    if not document.get("results"):
        return
    if document["ratios"]:
        show_ratios(document["ratios"])
    compiler_share = max(result["closed"]["compiler_cpu_us"] / (result["closed"]["cpu_us"] or 1) for result in document["results"])
    if compiler_share > COMPILER_SHARE_MAX:
        print(f"Cassandra was not warm: its JIT compilers took up to {compiler_share:.0%} of its CPU time. This favours Ashlar; raise --warm-up.\n")
    stores = document["stores"]
    results = [(f"{result['workload'].upper():3}{stores[result['store']]['title']}", result)
               for result in sorted(document["results"], key=lambda result: str(result["workload"]))]
    print(f"{document['keys']:,} records of 1,000 bytes, Zipf distribution, {document['threads']} threads, {document['seconds']} s per closed loop "
          f"and {document['latency_seconds']} s per rate. Three nodes and YCSB share {document['cores']} cores.")
    print("An update writes all ten fields, except in A1, where it writes one and Cassandra has a column for each field.")
    for name, settings in document["settings"].items():
        for key, value in settings.items():
            print(f"{name.capitalize()} ran with {key}={value}.")
    print("\nClosed loop, with the CPU time per request of the servers, of their JIT compilers alone, and of YCSB:")
    print_row("", ["req/s", "CPU us", "JIT us", "YCSB us", "failed"])
    for title, result in results:
        closed = result["closed"]
        print_row(title, [*(f"{closed[name]:,.0f}" for name in ("per_second", "cpu_us", "compiler_cpu_us", "client_cpu_us")), str(closed["failed"])])
    for phase, heading in (("fixed", f"{document['rate']:,} req/s, from the time at which each request was due"),
                           ("share", f"{document['share_percent']}% of each store's own throughput in the closed loop"),
                           ("killed", f"{document['rate']:,} req/s, with one node killed after a quarter of the phase")):
        print(f"\nAt {heading}:")
        print_row("", ["req/s", "share", "p50 ms", "p99 ms", "p99.9 ms", "max ms", "failed"])
        for title, result in results:
            if phase in result:
                figures = result[phase]
                print_row(title, [f"{figures['rate']:,}", f"{figures['rate'] / result['closed']['per_second']:.0%}", *latency_cells(figures),
                                  *([f"   the node exited in {figures['exit_ms']} ms"] if phase == "killed" else [])])
    print()
    for name, store in stores.items():
        if "resident_bytes" in store:
            verified = sum(result[phase]["values_checked"] for _, result in results if result["store"] == name for phase in PHASES)
            print(f"{store['title']}: {store['anonymous_bytes'] >> 20:,} MiB of memory on three nodes, or {store['resident_bytes'] >> 20:,} MiB with mapped "
                  f"files. Loaded in {store['load_s']:.0f} s, warmed up for {document['warm_up_s'][name]} s, {verified:,} values verified.")
        if "heap_in_use_bytes" in store:
            print(f"Its memory includes three fixed heaps of {document['heap_mib']:,} MiB, which held {store['heap_in_use_bytes'] >> 20:,} MiB in all "
                  "after their last collections.")


if __name__ == "__main__":
    saved = json.load(sys.stdin)
    show(saved)
    if saved["problems"]:
        sys.exit("\n".join("This run is not a valid result: " + problem for problem in saved["problems"]))
