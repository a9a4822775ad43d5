"""Checks that the pages, headings, files and tests which the documentation refers to exist.

usage: links.py SOURCE_ROOT

In Markdown files it checks links, and these forms in backticks: `kernel/FILE`, `folder/source.h` below any folder, and
`Suite.Test`. In other files it checks mentions of the form docs/PAGE.md or docs/PAGE.md, "Heading". Prints each broken reference,
and exits with 1 if there is any, or if there is nothing to check.
"""
import os
import pathlib
import re
import sys
from collections.abc import Iterator

# Directories that builds and package managers create, and hidden ones. They are skipped.
MADE = re.compile(r"build.*|node_modules|target|vendor|__pycache__|\..+")
FENCED = re.compile(r"^( *)(```+).*?^ *\2`* *$", re.S | re.M)
CODE = re.compile(r"(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)", re.S)
LINK = re.compile(r"\]\(<?([^)\s>]*)>?(?: \"[^\"]*\")?\)")
MENTION = re.compile(r"\b(docs/[a-z0-9_/-]+\.md)(?:, \"([^\"\n]+)\")?")
# Matches a path in backticks, unless it contains a placeholder such as KIND/NAME or is a release tag.
FILE = re.compile(
    r"`((?:clients|configs|docs|interfaces|kernel|packaging|plugins|server|tests|tools)/(?!\S*(?:[A-Z]{3}|/v\d))[\w./-]+)`"
)
SOURCE = re.compile(r"`((?:[\w-]+/)+[\w-]+\.(?:h|cc|py)|[\w-]+\.(?:h|cc))`")
TEST = re.compile(r"`([A-Z]\w+\.[A-Z]\w+)`")
DEFINED = re.compile(r"\bTEST(?:_F|_P)?\((\w+), (\w+)\)")


def blank(found: re.Match[str]) -> str:
    return re.sub(r"[^\n]", " ", found[0])


def line(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1


def slug(heading: str) -> str:
    """Returns the anchor that GitHub generates for a heading."""
    words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).lower()
    return re.sub(r"[^\w\- ]", "", words).replace(" ", "-")


def anchors(page: str) -> set[str]:
    """Returns the anchors of the page's headings, and its explicit HTML anchors."""
    text = FENCED.sub(blank, page)
    found = set(re.findall(r"<a (?:id|name)=\"([^\"]+)\"", text))
    for heading in re.findall(r"^#{1,6} +(.+?) *#*$", text, re.M):
        anchor, repeated = slug(heading), 0
        while anchor in found:
            repeated += 1
            anchor = f"{slug(heading)}-{repeated}"
        found.add(anchor)
    return found


def texts(root: pathlib.Path) -> Iterator[tuple[pathlib.Path, str]]:
    for folder, folders, names in os.walk(root):
        folders[:] = sorted(name for name in folders if not MADE.fullmatch(name))
        for path in (pathlib.Path(folder, name) for name in sorted(names)):
            try:
                yield path, path.read_text()
            except (UnicodeDecodeError, OSError):
                continue  # This is a binary file or a dangling symbolic link.


def references(path: pathlib.Path, root: pathlib.Path, text: str) -> Iterator[tuple[int, pathlib.Path, str]]:
    """Yields the position, the target file and the anchor of each reference in the text."""
    if path.suffix != ".md":
        for mention in MENTION.finditer(text):
            yield mention.start(), root / mention[1], slug(mention[2] or "")
        return
    prose = FENCED.sub(blank, text)
    for file in FILE.finditer(prose):
        yield file.start(), root / file[1], ""
    for link in LINK.finditer(CODE.sub(blank, prose)):
        name, _, anchor = link[1].partition("#")
        if not re.match(r"\w+:", name):
            yield link.start(), path.parent / name if name else path, anchor


def misses(root: pathlib.Path) -> Iterator[str]:
    known: dict[pathlib.Path, set[str]] = {}
    there: set[str] = set()  # The names of all tests, and every suffix of every path.
    named: list[tuple[str, str]] = []
    checked = 0
    for path, text in texts(root):
        name = path.relative_to(root)
        there.update("/".join(name.parts[start:]) for start in range(len(name.parts)))
        there.update(f"{test[1]}.{test[2]}" for test in DEFINED.finditer(text))
        if path.suffix == ".md":
            named += [(f"{name}:{line(text, one.start())}", one[1]) for kind in (SOURCE, TEST) for one in kind.finditer(text)]
        for position, target, anchor in references(path, root, text):
            checked += 1
            target = target.resolve()
            if not target.exists():
                yield f"{name}:{line(text, position)}: there is no {os.path.relpath(target, root)}"
            elif anchor and target.suffix == ".md":
                if target not in known:
                    known[target] = anchors(target.read_text())
                if anchor not in known[target]:
                    yield f"{name}:{line(text, position)}: {os.path.relpath(target, root)} has no heading #{anchor}"
    for where, what in named:
        if what not in there:
            yield f"{where}: there is no {what}"
    if checked == 0:
        yield f"{root} has no links"


def main() -> None:
    found = list(misses(pathlib.Path(sys.argv[1]).resolve()))
    for line in found:
        print(line)
    print(f"{len(found)} misses")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
