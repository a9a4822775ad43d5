"""Checks that the modules of a Python package do not import each other in a cycle.

usage: python_imports.py PACKAGE_DIRECTORY

Every import statement counts, including those inside functions and under TYPE_CHECKING. The script prints one cycle and exits with 1 if
there is any.
"""
import ast
import graphlib
import importlib.util
import pathlib
import sys
from collections.abc import Collection, Iterator


def modules_of(package: pathlib.Path) -> dict[str, pathlib.Path]:
    """The package's source files by module name."""
    return {".".join(path.relative_to(package.parent).with_suffix("").parts).removesuffix(".__init__"): path
            for path in sorted(package.rglob("*.py"))}


def imports_of(name: str, path: pathlib.Path, modules: Collection[str]) -> Iterator[str]:
    """Yields the modules that a module imports. `from package import x` yields the submodule `x` if there is one, and else the package."""
    parent = name if path.name == "__init__.py" else name.rpartition(".")[0]
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            source = importlib.util.resolve_name("." * node.level + (node.module or ""), parent)
            yield from (f"{source}.{alias.name}" if f"{source}.{alias.name}" in modules else source for alias in node.names)


def find_cycle(package: pathlib.Path) -> list[str]:
    """Returns modules that each import the next, with the first repeated at the end, or an empty list if there is no cycle."""
    modules = modules_of(package)
    if not modules:
        raise FileNotFoundError(f"{package} contains no Python modules")
    graph = {name: sorted(set(imports_of(name, path, modules)) & set(modules)) for name, path in modules.items()}
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return list(reversed(error.args[1]))
    return []


if __name__ == "__main__":
    cycle = find_cycle(pathlib.Path(sys.argv[1]).resolve())
    if cycle:
        sys.exit("these modules import each other in a cycle: " + " -> ".join(cycle))
