"""Checks that each function in a table of docs/internals/code.md is in the file that the same row names.

usage: code_map.py SOURCE_ROOT

Every table with the columns `File` (relative to kernel/, unless it is in server/) and `Function` (one or more of `function` and
`Class::function`) is checked. Prints each mismatch, and exits with 1 if there is any, or if there is no such table.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

PAGE = "docs/internals/code.md"
# Matches comments, literals and preprocessor lines, whose braces and names must be ignored.
NOT_CODE = re.compile(
    r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'|^[ \t]*\#(?:[^\n]*\\\n)*[^\n]*""", re.S | re.M
)
SCOPE = re.compile(r".*\b(namespace|class|struct)\b(?:\s+([\w:]+))?[^()=]*$", re.S)
FUNCTION = re.compile(r"([A-Za-z_]\w*(?:::~?\w+)*)\s*\(")


def functions(source: str) -> set[str]:
    """Returns the functions that a C++ file declares or defines, qualified with their classes. Mere calls are not included."""
    found: set[str] = set()
    # For each open brace: the name of the class, "" for a namespace, or None for a function body or an initialiser.
    scopes: list[str | None] = []
    statement = ""
    for piece in re.split(r"([{};])", NOT_CODE.sub(" ", source)):
        if piece not in ("{", "}", ";"):
            statement = piece
            continue
        if None not in scopes and statement:
            if name := FUNCTION.search(statement):
                found.add("::".join([scope for scope in scopes if scope] + [name[1]]))
        if piece == "{":
            scope = SCOPE.match(statement)
            scopes.append(None if scope is None else "" if scope[1] == "namespace" else scope[2] or "")
        elif piece == "}" and scopes:
            scopes.pop()
        statement = ""
    return found


def rows(page: str) -> Iterator[tuple[int, str, list[str]]]:
    """Yields the line number, the file and the functions of each row of the code map."""
    columns: list[str] = []
    for number, line in enumerate(page.splitlines(), 1):
        cells = [cell.strip() for cell in line.strip().strip("|").split("|")] if line.startswith("|") else []
        if not cells or not columns:
            columns = cells
        elif {"File", "Function"} <= set(columns) and not set(line) <= set("|-: "):
            row = dict(zip(columns, cells))
            yield number, row.get("File", "").strip("`"), re.findall(r"`([^`]+)`", row.get("Function", ""))


def misses(root: pathlib.Path) -> Iterator[str]:
    checked = 0
    for number, name, wanted in rows((root / PAGE).read_text()):
        checked += 1
        path = root / ("" if name.startswith("server/") else "kernel") / name
        if not path.is_file():
            yield f"{PAGE}:{number}: there is no file {name}"
            continue
        there = functions(path.read_text())
        if not wanted:
            yield f"{PAGE}:{number}: names no function of {name}"
        for function in wanted:
            if not any(known == function or known.endswith("::" + function) for known in there):
                yield f"{PAGE}:{number}: {name} neither defines nor declares {function}"
    if checked == 0:
        yield f"{PAGE}: has no table with the columns `File` and `Function`"


def main() -> None:
    found = list(misses(pathlib.Path(sys.argv[1])))
    for line in found:
        print(line)
    print(f"{len(found)} misses")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
