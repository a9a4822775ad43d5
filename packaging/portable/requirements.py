#!/usr/bin/env python3
"""States what a portable build may require of a system, and checks programs and libraries against that list.

    packaging/portable/requirements.py check PATH...     fails if a file needs more, or if there is nothing to check
    packaging/portable/requirements.py depends PATH...   prints the Debian packages that the files need

Directories are searched. Any other library must lie in a directory that the file's run path names relative to $ORIGIN.
"""
import functools
import pathlib
import re
import subprocess
import sys
from typing import Iterator

GLIBC = "libc6 (>= 2.34)"
# The libraries of the system, each with its Debian package.
LIBRARIES = {
    **dict.fromkeys(("libc.so.6", "libm.so.6", "libpthread.so.0", "ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1"), GLIBC),
    "libgcc_s.so.1": "libgcc-s1 (>= 11)",
    "libstdc++.so.6": "libstdc++6 (>= 11)",
    "libcrypto.so.3": "libssl3 (>= 3.0.0)",
    "libssl.so.3": "libssl3 (>= 3.0.0)",
    "libsystemd.so.0": "libsystemd0",
}
# The newest symbol versions of glibc 2.34, GCC 11, OpenSSL 3.0.0 and the systemd of Ubuntu 22.04.
NEWEST = {"GLIBC": (2, 34), "GLIBCXX": (3, 4, 29), "CXXABI": (1, 3, 13), "GCC": (11, 0), "OPENSSL": (3, 0, 0), "LIBSYSTEMD": (249,)}
# Kernels for arm64 have pages of up to 64 KiB, and cannot map a file whose segments are aligned to less than a page.
# Stripping a file that patchelf has edited can also leave a segment misaligned.
ARM64_PAGE_BYTES = 65536


def output_of(*words: object) -> str:
    return subprocess.run(["env", "LC_ALL=C", *map(str, words)], capture_output=True, text=True, check=True).stdout


def is_allowed(version: str) -> bool:
    family, _, number = version.partition("_")
    return family in NEWEST and re.fullmatch(r"\d+(\.\d+)*", number) is not None and tuple(map(int, number.split("."))) <= NEWEST[family]


def starts_with(file: pathlib.Path, magic: bytes) -> bool:
    with open(file, "rb") as content:
        return content.read(len(magic)) == magic


def binaries(paths: list[str]) -> list[pathlib.Path]:
    found = [file for path in map(pathlib.Path, paths) for file in (sorted(path.rglob("*")) if path.is_dir() else [path])]
    return [file for file in found if not file.is_dir() and (starts_with(file, b"\x7fELF") or starts_with(file, b"!<arch>\n"))]


def dynamic_entries(file: pathlib.Path, tag: str) -> list[str]:
    return re.findall(rf"\({tag}\).*\[(.*)\]", output_of("readelf", "--wide", "--dynamic", file))


def symbols(file: pathlib.Path, table: str) -> Iterator[tuple[str, str, bool]]:
    """Yields the name and the version of each global symbol, and whether the file defines it."""
    for line in output_of("readelf", "--wide", table, file).splitlines():
        if found := re.search(r" (?:GLOBAL|WEAK|UNIQUE) +\w+ +(?:\[.*\] +)?(\w+) ([^@ ]+)@*(\S*)", line):
            yield found[2], found[3], found[1] != "UND"


def is_arm64(file: pathlib.Path) -> bool:
    return "AArch64" in output_of("readelf", "--file-header", file)


def problems_of_linked(file: pathlib.Path) -> Iterator[str]:
    places = [place.replace("$ORIGIN", str(file.parent)) for path in dynamic_entries(file, "RUNPATH") for place in path.split(":")
              if place.startswith("$ORIGIN")]
    for library in dynamic_entries(file, "NEEDED"):
        if library not in LIBRARIES and not any(pathlib.Path(place, library).exists() for place in places):
            yield f"needs the library {library}"
    needs = output_of("readelf", "--wide", "--version-info", file).partition(".gnu.version_r")[2]
    for library, versions in re.findall(r"File: (\S+).*\n((?:.* Name: .*\n)+)", needs):
        for version in re.findall(r"Name: (\S+)", versions):
            if library in LIBRARIES and not is_allowed(version):
                names = [name for name, its_version, _ in symbols(file, "--dyn-syms") if its_version == version]
                yield f"needs the version {version} of {library}" + (f", for {', '.join(names)}" if names else "")
    headers = output_of("readelf", "--wide", "--program-headers", file)
    segments = [[int(number, 16) for number in found] for found in re.findall(r"^ +LOAD +(0x\w+) (0x\w+) .* (0x\w+)$", headers, re.M)]
    page = ARM64_PAGE_BYTES if is_arm64(file) else 4096
    if any(alignment < page or (address - offset) % page for offset, address, alignment in segments):
        yield f"has a segment that is not aligned to {page} bytes"


@functools.cache
def newer_symbols(compiler: str) -> set[str]:
    """Returns the symbols that the compiler's run-time libraries have only in versions beyond the list."""
    older, newer = set(), set()
    for library in ("libc.so.6", "libm.so.6", "libstdc++.so.6", "libgcc_s.so.1"):
        for name, version, is_defined in symbols(pathlib.Path(output_of(compiler, f"-print-file-name={library}").strip()), "--dyn-syms"):
            if is_defined:
                older.add(name) if is_allowed(version) else newer.add(name)
    return newer - older


def problems_of_archive(file: pathlib.Path) -> Iterator[str]:
    """The symbols of a static library get their versions only when an application is linked, so any old enough version will do."""
    newer = newer_symbols("aarch64-linux-gnu-g++" if is_arm64(file) else "g++")
    for name in sorted({name for name, _, is_defined in symbols(file, "--syms") if not is_defined} & newer):
        yield f"needs the symbol {name}"


def check(paths: list[str]) -> str | None:
    files = binaries(paths)
    if not files:
        return f"found no program or library in {' '.join(paths)}"
    problems = [f"{file} {problem}" for file in files
                for problem in (problems_of_linked if starts_with(file, b"\x7fELF") else problems_of_archive)(file)]
    if problems:
        return "\n".join([*problems, "These files would not run on every supported system. See packaging/README.md for what to do."])
    print(f"{len(files)} programs and libraries need no more than glibc 2.34, the libstdc++ of GCC 11, OpenSSL 3.0 and libsystemd")
    return None


def main(words: list[str]) -> str | None:
    match words:
        case ["check", *paths] if paths:
            return check(paths)
        case ["depends", *paths] if paths:
            print(", ".join(sorted({LIBRARIES[name] for file in binaries(paths) for name in dynamic_entries(file, "NEEDED") if name in LIBRARIES})))
            return None
    return __doc__


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
