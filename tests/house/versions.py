"""Checks that no message, document, disk format or node protocol names a later version than the build.

usage: versions.py SOURCE_ROOT

Also checks that the changelog has the build's release, and that tools/version has copied the version to where it is needed.
Tests are not read, because they make up later versions on purpose. Prints each problem and exits with 1 if there is one.
"""
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

from links import MADE, line

Version = tuple[int, ...]

# The newest node protocol of each published release. A later protocol requires a later version.
RELEASED_PROTOCOLS: dict[Version, int] = {(0, 4, 0): 6, (0, 6, 0): 8, (0, 8, 0): 11, (0, 9, 0): 12, (0, 9, 1): 12, (0, 9, 2): 12,
                                          (0, 10, 0): 13, (0, 11, 0): 14, (0, 12, 0): 15, (0, 13, 0): 16, (0, 14, 0): 16,
                                          (0, 15, 0): 17, (0, 16, 0): 18}

# Matches a possible version, such as 0.9 or 0.9.2, unless it is part of a longer dotted number such as an IP address.
NUMBER = re.compile(r"(?<![\d.])(\d+)\.(\d+)(?:\.(\d+))?(?!\.?\d)")
OURS = re.compile(r"(?i)\b(ashlard?([-_](server|dev|client))?|release)[-_:\s`(\"]+v?$")

# Matches disk format numbers, as in "format 800", "numbered 800", "format_with_rounds = 800" or "format_of(next) >= 800".
FORMAT = re.compile(r"(?i)\b(?:formats?:?|numbered|(?!\w*(?:bytes|max)\b)\w*format\w*(?:\(\w*\))? ?[<>=]=?)\s+(\d[\d']{2,})\b")
FORMAT_TABLE = re.compile(r"\bformats\[\] = \{.*?\};", re.S)


def text_of(version: Version) -> str:
    return ".".join(map(str, version))


def parse(text: str) -> Version:
    return tuple(map(int, text.split(".")))


def sources(root: pathlib.Path) -> Iterator[tuple[str, str]]:
    """The name and the content of each text file, except for tests."""
    for directory, folders, names in os.walk(root):
        folders[:] = sorted(name for name in folders if not MADE.fullmatch(name) and name not in ("tests", "test"))
        for path in (pathlib.Path(directory, name) for name in sorted(names) if not name.endswith("_test.go")):
            try:
                if not path.is_symlink():
                    yield str(path.relative_to(root)), path.read_text(encoding="utf-8")
            except UnicodeDecodeError:
                pass


def is_ours(found: re.Match[str], build: Version) -> bool:
    """Whether a number above the build's is a version of Ashlar: it follows Ashlar's name, or the next release could have it."""
    major, minor, patch = build
    next_releases = (major, minor, patch + 1), (major, minor + 1, 0), (major + 1, 0, 0)
    return parse(found[0]) in next_releases or bool(OURS.search(found.string, max(0, found.start() - 40), found.start()))


def later_versions(name: str, text: str, build: Version) -> Iterator[str]:
    for found in NUMBER.finditer(text):
        if parse(found[0]) > build and is_ours(found, build):
            yield f"{name}:{line(text, found.start())}: names version {found[0]}, but the build is {text_of(build)}"


def later_formats(name: str, text: str, build: Version) -> Iterator[str]:
    numbers = [(found.start(), found[1]) for found in FORMAT.finditer(text)]
    numbers += [(table.start(), number) for table in FORMAT_TABLE.finditer(text) for number in re.findall(r"\{([\d']+),", table[0])]
    for position, digits in numbers:
        number = int(digits.replace("'", ""))
        version = (number // 10_000, number // 100 % 100, number % 100)
        if version > build:
            yield f"{name}:{line(text, position)}: format {number} belongs to {text_of(version)}, but the build is {text_of(build)}"


def protocol_problems(root: pathlib.Path, build: Version) -> Iterator[str]:
    newest = int(re.findall(r"\bprotocol_max = (\d+);", (root / "kernel/core/wire/roster_entry.h").read_text(encoding="utf-8"))[0])
    if RELEASED_PROTOCOLS.get(build, newest) != newest:
        yield f"kernel/core/wire/roster_entry.h: {text_of(build)} was released with protocol {RELEASED_PROTOCOLS[build]}, so {newest} needs a later version"
    table = (root / "docs/internals/wire.md").read_text(encoding="utf-8").partition("| protocol | newest of |")[2].partition("\n\n")[0]
    rows = {int(number): release for number, release in re.findall(r"^\| (\d+) \| ?([\d.]*) \|", table, re.M)}
    if max(rows, default=0) != newest or not rows[newest]:
        yield f"docs/internals/wire.md: the table of protocols must end with protocol {newest} and name its release"


def problems(root: pathlib.Path) -> Iterator[str]:
    def tool(*words: str) -> str:
        ran = subprocess.run([sys.executable, root / "tools/version", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        return ran.stdout.strip()

    build = parse(tool())
    yield from tool("--check").splitlines()
    releases = re.findall(r"^## (\d+\.\d+\.\d+)\b", (root / "CHANGELOG.md").read_text(encoding="utf-8"), re.M)
    if releases[:1] != [text_of(build)]:
        yield f"CHANGELOG.md: the first release must be '## {text_of(build)}', the version of the build"
    yield from protocol_problems(root, build)
    for name, text in sources(root):
        yield from later_versions(name, text, build)
        yield from later_formats(name, text, build)


if __name__ == "__main__":
    all_problems = list(problems(pathlib.Path(sys.argv[1])))
    print("\n".join([*all_problems, f"{len(all_problems)} problems"]))
    sys.exit(1 if all_problems else 0)
