"""Finds cycles of includes between the C++ directories of the product.

usage: include_cycles.py SOURCE_ROOT

Each directory is a separate node of the graph, so a directory and its subdirectory must not include each other either. Prints
each cycle with an example include for every step, and exits with 1 if there is any.
"""
import graphlib
import os
import pathlib
import re
import sys
from collections.abc import Iterator

TOPS = ("interfaces", "plugins", "kernel", "server", "clients")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
# For each directory, the directories that it includes, each with one example.
Graph = dict[str, dict[str, str]]


def resolve(name: str, source: str, files: set[str], by_name: dict[str, list[str]]) -> str | None:
    """Returns the file that `source` includes as `name`. If several paths end with `name`, the one nearest to `source` is
    chosen."""
    beside = os.path.normpath(os.path.join(os.path.dirname(source), name))
    if beside in files:
        return beside
    candidates = [file for file in by_name.get(os.path.basename(name), []) if f"/{file}".endswith(f"/{name}")]
    return max(candidates, key=lambda file: len(os.path.commonpath([file, source]))) if candidates else None


def graph_of(root: pathlib.Path) -> Graph:
    files = {str(path.relative_to(root)) for top in TOPS for path in (root / top).rglob("*") if path.suffix in (".h", ".cc")}
    by_name: dict[str, list[str]] = {}
    for file in sorted(files):
        by_name.setdefault(os.path.basename(file), []).append(file)
    graph: Graph = {}
    for source in sorted(files):
        edges = graph.setdefault(os.path.dirname(source), {})
        for name in INCLUDE.findall((root / source).read_text(encoding="utf-8")):
            target = resolve(name, source, files, by_name)
            if target and os.path.dirname(target) != os.path.dirname(source):
                edges.setdefault(os.path.dirname(target), f"{source} includes {name}")
    return graph


def cycles(graph: Graph) -> Iterator[list[str]]:
    """Yields each cycle as a list of example includes. It removes one edge of each cycle from `graph` to find the next cycle."""
    while True:
        try:
            graphlib.TopologicalSorter(graph).prepare()
            return
        except graphlib.CycleError as error:
            ring = error.args[1][::-1]
            yield [graph[source][target] for source, target in zip(ring, ring[1:])]
            del graph[ring[0]][ring[1]]


def main() -> int:
    graph = graph_of(pathlib.Path(sys.argv[1]))
    found = list(cycles(graph))
    for cycle in found:
        print("These includes form a cycle:", *cycle, sep="\n  ")
    print(f"{len(found)} cycles between {len(graph)} directories")
    return 1 if found or not graph else 0


if __name__ == "__main__":
    sys.exit(main())
