"""Checks that debian/control and the RPM spec list every build dependency that tools/setup installs.

usage: build_lists.py SOURCE_ROOT

CI builds on a bare Debian with only the packages of tools/setup, so that list is known to be complete. A library's name in the
spec is derived from the pkg-config file in its Debian package, so the packages must be installed.
"""
import pathlib
import re
import shutil
import subprocess
import sys

# Packages that need not be listed: build-essential or meson depends on them, or only tests use them.
ASSUMED = {"g++", "dpkg-dev", "ninja-build", "python3-thrift", "python3-six", "iproute2", "valgrind", "redis-tools", "ccache",
           "sslscan", "cmake", "openssl", "git", "curl"}


def installed_by_setup(root: pathlib.Path) -> set[str]:
    listed = re.search(r"^packages=\((.*?)^\)", (root / "tools/setup").read_text(), re.M | re.S)
    assert listed is not None
    return set(re.sub("#.*", "", listed.group(1)).split())


def named_by_control(root: pathlib.Path) -> set[str]:
    listed = re.search(r"^Build-Depends:(.*?)^\S", (root / "packaging/debian/control").read_text(), re.M | re.S)
    assert listed is not None
    return {entry.split()[0] for entry in listed.group(1).split(",")}  # Of several alternatives, only the first is compared.


def names_in_spec(package: str) -> set[str]:
    """Returns the names by which the spec may refer to a Debian library package, such as pkgconfig(liblz4) or cppzmq-devel."""
    # Boost has no pkg-config file, and the name of its package may contain a version.
    files = subprocess.run(["dpkg", "-L", package], capture_output=True, text=True, check=False).stdout.split()
    modules = {pathlib.Path(file).stem for file in files if file.endswith(".pc")}
    family = re.sub(r"^lib|[-\d.].*$", "", package)
    return {f"pkgconfig({module})" for module in modules} | {f"{name.lower()}-devel" for name in modules | {family}}


def main() -> int:
    root = pathlib.Path(sys.argv[1])
    wanted, control = installed_by_setup(root) - ASSUMED, named_by_control(root)
    spec = set(re.findall(r"[^\s,]+", " ".join(re.findall(r"^BuildRequires:(.*)", (root / "packaging/rpm/ashlar.spec").read_text(), re.M))))
    bad = [f"packaging/debian/control lacks {name} in Build-Depends" for name in sorted(wanted - control)]
    libraries = sorted(name for name in wanted if name.endswith("-dev"))
    if shutil.which("dpkg") is not None:
        bad += [f"packaging/rpm/ashlar.spec needs a BuildRequires for {name}, such as {min(names_in_spec(name))}"
                for name in libraries if not names_in_spec(name) & spec]
    print("\n".join(bad) or f"{len(wanted)} packages, {len(libraries)} of them libraries")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
