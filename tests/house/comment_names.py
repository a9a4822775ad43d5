"""Checks that the files and functions mentioned in comments exist.

usage: comment_names.py SOURCE_ROOT

It reads the comments in C++, Thrift, Go, JavaScript and Python, including docstrings, and looks up source file names, calls
without arguments, and qualified member names. A name exists if it occurs in code outside of comments.

A file in comment_names_excused.txt is exempt only while its digest matches, so anyone who changes the file must also fix its
comments. The digests let the check work without the Git history. Prints each unknown name, and exits with 1 if there is any, or
if there is nothing to check.
"""
import collections
import hashlib
import pathlib
import re
import sys
from collections.abc import Iterator

from links import line, texts

EXCUSED = "tests/house/comment_names_excused.txt"
# String literals are matched too, because they may contain text that looks like a comment.
LIKE_C = re.compile(
    r"""(?P<comment>//[^\n]*|/\*.*?\*/)|R"(\w*)\(.*?\)\2"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])*'|`[^`]*`""", re.S
)
LIKE_PYTHON = re.compile(
    r'''(?P<comment>\#[^\n]*|^[ ]*""".*?""")|""".*?"""|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*\'''', re.S | re.M
)
SYNTAX = {".h": LIKE_C, ".cc": LIKE_C, ".thrift": LIKE_C, ".go": LIKE_C, ".js": LIKE_C, ".py": LIKE_PYTHON, ".build": LIKE_PYTHON}
FILE = re.compile(r"(?<![\w/*.<-])(?:[\w-]+/)*[a-z][\w-]*(?:\.[a-z]+)?\.(?:h|cc|py|go|js|thrift)\b(?![.(]\w)")
FUNCTION = re.compile(r"(?<![\w:])(?:(?:\w+::)+\w+|[A-Za-z_]\w*(?=\(\)))")
WORD = re.compile(r"\w+")
# Prefixes of library names and of placeholders, which are not looked up.
NOT_OURS = ("std::", "boost::", "Class::", "folder/")


class Sources:
    """The files of the repository, the words of their code, and their comments."""

    def __init__(self, root: pathlib.Path) -> None:
        self.files: set[str] = set()  # Every suffix of every path, so that partial paths are found.
        # Maps each word to the files that contain it. Extensions are dropped, so that a source file and its header count as one.
        self.places: dict[str, set[str]] = collections.defaultdict(set)
        self.comments: list[tuple[str, str, re.Match[str]]] = []
        for path, text in texts(root):
            self.add(path.relative_to(root), text)

    def add(self, path: pathlib.Path, text: str) -> None:
        self.files.update("/".join(path.parts[start:]) for start in range(len(path.parts)))
        syntax = SYNTAX.get(path.suffix)
        if syntax is None or path.parts[:2] == ("tests", "released"):
            return
        self.comments += [(str(path), text, one) for one in syntax.finditer(text) if one["comment"]]
        code = syntax.sub(lambda one: " " if one["comment"] else one[0], text)
        for word in set(WORD.findall(code)):
            self.places[word].add(str(path.with_suffix("")))
        # Comments may also name files that the build generates.
        self.files.update(re.findall(r"output: *'([^']+)'", code) if path.suffix == ".build" else ())

    def has_function(self, name: str) -> bool:
        """Whether the name occurs in code. For a qualified name, the class and the member must occur in one source file or its header."""
        return bool(set.intersection(*(self.places[word] for word in name.split("::")[-2:])))


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def misses(root: pathlib.Path) -> Iterator[str]:
    excused = dict(row.split() for row in (root / EXCUSED).read_text().splitlines() if not row.startswith("#"))
    sources = Sources(root)
    checked = 0
    for path, text, comment in sources.comments:
        for kind, exists in ((FILE, sources.files.__contains__), (FUNCTION, sources.has_function)):
            for name in kind.finditer(comment[0]):
                checked += 1
                if not name[0].startswith(NOT_OURS) and not exists(name[0]) and excused.get(path) != digest(text):
                    yield f"{path}:{line(text, comment.start() + name.start())}: a comment names {name[0]}, which does not exist"
    if checked == 0:
        yield f"no comment in {root} names a file or a function"


def main() -> None:
    found = list(misses(pathlib.Path(sys.argv[1]).resolve()))
    for one in found:
        print(one)
    print(f"{len(found)} misses")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
