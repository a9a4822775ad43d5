"""Reads revisions.txt, the history of the plugin contracts.

usage: revisions.py provided GCC_MAJOR    prints the virtual packages that the server provides
       revisions.py required              prints, for each kind, the virtual package that a plugin built now depends on
       revisions.py check                 fails unless each contract's headers match its latest revision

Comments and white space are not part of a contract's hash, so rewording a comment needs no new revision.
"""
import hashlib
import pathlib
import re
import sys
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
COMMON = ["types.h", "result.h", "disk.h", "host.h", "settings.h", "plugin.h"]
KINDS = {
    "partitioner": ["ring.h", "partitioner.h"],
    "replicator": ["ring.h", "replicator.h"],
    "failure_detector": ["failure_detector.h"],
    "conflict_resolver": ["conflict_resolver.h"],
    "storage_engine": ["storage_engine.h"],
}
# The first revision whose virtual package is named by number. Earlier names contain the contract's hash and the compiler's version.
FIRST_NUMBERED = 5


class Revision(NamedTuple):
    kind: str
    number: int
    digest: str

    def package(self, gcc_major: str = "") -> str:
        ending = f"revision-{self.number}" if self.number >= FIRST_NUMBERED else f"{self.digest}-gcc{gcc_major}"
        return f"ashlar-{self.kind.replace('_', '-')}-{ending}"


def history() -> list[Revision]:
    rows = [line.split() for line in (HERE / "revisions.txt").read_text().splitlines() if line and not line.startswith("#")]
    return [Revision(kind, int(number), digest) for kind, number, digest in rows]


def latest(kind: str) -> Revision:
    return max(revision for revision in history() if revision.kind == kind)


def digest_of(kind: str) -> str:
    digest = hashlib.sha256()
    for header in COMMON + KINDS[kind]:
        code = re.sub(r"/\*.*?\*/|//[^\n]*", "", (HERE / "ashlar" / header).read_text(), flags=re.S)
        digest.update(re.sub(r"\s+", " ", code).strip().encode())
    return digest.hexdigest()[:16]


def problems() -> list[str]:
    declared = dict(re.findall(r"uint32_t (\w+) = (\d+);", (HERE / "ashlar/revision.h").read_text()))
    found = []
    for kind in KINDS:
        last = latest(kind)
        if digest_of(kind) != last.digest:
            found.append(f"The contract of a {kind} has changed since revision {last.number}. Make sure that it has only grown, "
                         f"and add this line to interfaces/revisions.txt: {kind} {last.number + 1} {digest_of(kind)}")
        elif declared.get(kind) != str(last.number):
            found.append(f"interfaces/ashlar/revision.h must set {kind} to {last.number}, its latest revision in revisions.txt.")
    return found


def main(words: list[str]) -> str | None:
    match words:
        case ["provided", gcc_major]:
            print(*dict.fromkeys(revision.package(gcc_major) for revision in history()), sep="\n")
        case ["required"]:
            print(*(f"{kind} {latest(kind).package()}" for kind in KINDS), sep="\n")
        case ["check"]:
            return "\n".join(problems()) or None
        case _:
            return __doc__
    return None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
