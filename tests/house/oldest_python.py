"""Checks that the Python programs that we ship use nothing that Python 3.9 lacks, which is the version of RHEL 9 and Amazon Linux 2023.

usage: oldest_python.py ROOT

The check needs no such interpreter. It finds newer syntax, unions of types that are evaluated at run time, and the most tempting additions to the
standard library. It prints each finding and exits with 1 if there is any.
"""
import ast
import pathlib
import sys
from collections.abc import Iterator

SHIPPED = ("packaging/autoscale/ec2-node", "packaging/autoscale/**/*.py", "clients/python/*.py", "clients/python/ashlar/**/*.py", "docs/examples/*.py")
NEWER_NAMES = {"aiter", "anext", "ExceptionGroup", "tomllib", "asyncio.TaskGroup", "asyncio.timeout", "contextlib.aclosing", "contextlib.chdir",
               "dataclasses.KW_ONLY", "datetime.UTC", "enum.StrEnum", "hashlib.file_digest", "itertools.batched", "itertools.pairwise",
               "typing.Concatenate", "typing.Never", "typing.ParamSpec", "typing.Self", "typing.TypeAlias", "typing.TypeGuard"}
NEWER_ARGUMENTS = {"zip": {"strict"}, "dataclass": {"slots", "kw_only"}, "field": {"kw_only"}}
BUILT_IN_TYPES = {"None", "bool", "bytes", "dict", "float", "int", "list", "set", "str", "tuple"}


def evaluated_nodes(node: ast.AST, annotations_too: bool, in_annotation: bool = False) -> Iterator[tuple[ast.AST, bool]]:
    """Yields each node that Python may evaluate, and whether it is part of an annotation."""
    yield node, in_annotation
    for field, value in ast.iter_fields(node):
        is_annotation = field in ("annotation", "returns")
        is_for_type_checkers = isinstance(node, ast.If) and field == "body" and ast.unparse(node.test).endswith("TYPE_CHECKING")
        if is_for_type_checkers or (is_annotation and not annotations_too):
            continue
        for child in value if isinstance(value, list) else [value]:
            if isinstance(child, ast.AST):
                yield from evaluated_nodes(child, annotations_too, in_annotation or is_annotation)


def is_newer(node: ast.AST, in_annotation: bool) -> bool:
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.BitOr):
        return in_annotation or any(ast.unparse(side).partition("[")[0] in BUILT_IN_TYPES for side in (node.left, node.right))
    if isinstance(node, ast.Call):
        newer = NEWER_ARGUMENTS.get(ast.unparse(node.func).rpartition(".")[2], set())
        return any(keyword.arg in newer for keyword in node.keywords)
    if isinstance(node, ast.ImportFrom):
        return node.module in NEWER_NAMES or any(f"{node.module}.{alias.name}" in NEWER_NAMES for alias in node.names)
    return isinstance(node, (ast.Name, ast.Attribute, ast.alias)) and ast.unparse(node) in NEWER_NAMES


def findings(source: str) -> list[str]:
    try:
        tree = ast.parse(source, feature_version=(3, 9))
    except SyntaxError as error:
        return [f"{error.lineno}: {error.msg}"]
    is_postponed = any(ast.unparse(statement) == "from __future__ import annotations" for statement in tree.body)
    return [f"{node.lineno}: `{ast.unparse(node)}` needs a later Python than 3.9"
            for node, in_annotation in evaluated_nodes(tree, not is_postponed) if is_newer(node, in_annotation)]


def check(root: pathlib.Path) -> Iterator[str]:
    for pattern in SHIPPED:
        paths = sorted(root.glob(pattern))
        if not paths:
            yield f"no file matches {pattern}"
        for path in paths:
            yield from (f"{path.relative_to(root)}:{finding}" for finding in findings(path.read_text(encoding="utf-8")))


if __name__ == "__main__":
    sys.exit("\n".join(check(pathlib.Path(sys.argv[1]))) or 0)
