"""Reads bundled.txt, and looks up the version and the licence text of each library in the Debian package that a build has used."""
import gzip
import pathlib
import re
import subprocess
from typing import NamedTuple

from target import Target


class Library(NamedTuple):
    name: str
    package: str
    licence: str
    files: list[str]
    parts: list[str]


class Source(NamedTuple):
    """A Debian source package."""
    name: str
    version: str

    @property
    def upstream_version(self) -> str:
        return re.sub(r"^\d+:|(\.dfsg|[+~-]).*$", "", self.version)


def libraries(part: str = "") -> list[Library]:
    """Returns the libraries in one part of Ashlar, or in all parts."""
    lines = pathlib.Path(__file__).with_name("bundled.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    found = [Library(name, package, licence, files.split(","), parts.split(",")) for name, package, licence, files, parts in rows]
    return [library for library in found if not part or part in library.parts]


def source_of(library: Library, target: Target) -> Source:
    if target.sysroot == "/":
        query = ["dpkg-query", "--show", "--showformat=${source:Package} ${source:Version}\n", library.package]
        return Source(*subprocess.run(query, capture_output=True, text=True, check=True).stdout.split()[:2])
    # A sysroot has no package database.
    with gzip.open(pathlib.Path(target.sysroot, "usr/share/doc", library.package, "changelog.Debian.gz"), "rt") as changes:
        name, version = changes.readline().split()[:2]
    return Source(name, version.strip("()"))


def outdated(target: Target) -> list[str]:
    """Returns the Debian packages of the libraries for which apt offers a newer version than the target has."""
    query = ["apt-cache", "show", "--no-all-versions", *(library.package for library in libraries())]
    records = subprocess.run(query, capture_output=True, text=True, check=True).stdout.split("\n\n")
    found = []
    for library in libraries():
        record = next(one for one in records if f"Package: {library.package}" in one.splitlines())
        # A record gives the version of its source only if that differs from its own.
        offered = re.findall(r"(?m)^Source: \S+ \((.+)\)", record) + re.findall(r"(?m)^Version: (.+)", record)
        if subprocess.run(["dpkg", "--compare-versions", source_of(library, target).version, "ge", offered[0]], check=False).returncode != 0:
            found.append(library.package)
    return found


def write_licences(part: str, target: Target, directory: pathlib.Path) -> None:
    """Writes the copyright file of each library, the licences that those files refer to, and a table of all libraries."""
    directory.mkdir(parents=True)
    table = "This software contains the following libraries. Their sources are the Debian source packages in the last column.\n\n"
    for library in libraries(part):
        source = source_of(library, target)
        table += f"{library.name:12}{source.upstream_version:10}{library.licence:20}{source.name} {source.version}\n"
        text = pathlib.Path(target.sysroot, "usr/share/doc", library.package, "copyright").read_bytes()
        (directory / f"{library.name}.txt").write_bytes(text)
        # Only Debian and its derivatives have this directory. The LGPL consists of additions to the GPL, so it needs both texts.
        for name in {"Apache-2.0": ["Apache-2.0"], "LGPL-3.0-or-later": ["LGPL-3", "GPL-3"]}.get(library.licence, []):
            (directory / f"{name}.txt").write_bytes(pathlib.Path("/usr/share/common-licenses", name).read_bytes())
    (directory / "README").write_text(table)
