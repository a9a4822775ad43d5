#!/usr/bin/env python3
"""Builds everything that a release publishes, writes it to one directory and tests it there. Nothing is uploaded.

The directory appears only if every step has succeeded. packaging/README.md describes its contents and how to publish them.
"""
import argparse
import hashlib
import json
import os
import pathlib
import platform
import shutil
import sys
import tempfile

import libraries
import sbom
import trial
from commands import ROOT, Failed, run

sys.path.insert(0, str(ROOT / "packaging/portable"))
import bundled
from target import Target


def find_helm() -> str | None:
    return shutil.which("helm") or shutil.which("helm", path=ROOT / "build-helm/bin")


def check_tools() -> None:
    """Fails before the long builds if a later step could not run."""
    missing = [name for name in ("npm", "mvn", "javadoc", "go") if not shutil.which(name)] + ([] if find_helm() else ["helm"])
    if missing:
        raise Failed(f"these programs are missing: {', '.join(missing)}. CONTRIBUTING.md says which versions to install")


def check_libraries(with_arm64: bool) -> None:
    """Fails if the packages would contain a library for which Debian has an update, because users cannot update it themselves."""
    if old := " ".join(bundled.outdated(Target(is_portable=True, triplet="", sysroot="/"))):
        raise Failed(f"Debian has updated libraries that the packages contain. Run apt-get install {old}, and delete build-release/")
    sysroot = ROOT / "build-arm64-sysroot"
    if with_arm64 and sysroot.exists() and (old := ", ".join(bundled.outdated(Target(is_portable=True, triplet="", sysroot=str(sysroot))))):
        raise Failed(f"Debian has updated {old} for arm64. Delete build-arm64-sysroot/ and build-arm64/")


def collect_packages(packages: pathlib.Path, out: pathlib.Path) -> None:
    for pattern, place in (("ashlar*.tar.gz", "."), ("*.deb", "deb"), ("*.rpm", "rpm")):
        files = sorted(packages.glob(pattern))
        if not files:
            raise Failed(f"{packages} has no {pattern}. Only a build on Debian 12 is portable, so prepare the release there")
        (out / place).mkdir(exist_ok=True)
        for file in files:
            if not (out / place / file.name).exists():  # Each architecture has the source package.
                shutil.copy(file, out / place)


def write_checksums(out: pathlib.Path) -> None:
    files = sorted(file for file in out.rglob("*") if file.is_file())
    (out / "SHA256SUMS").write_text("".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.relative_to(out)}\n" for file in files))


def prepare(given: argparse.Namespace, out: pathlib.Path, work: pathlib.Path) -> None:
    options = ["--no-packages"] * given.no_packages
    run("tools/setup", *options, "--packages-only", "package", "languages", "npm", "helm", is_shown=True)
    check_tools()
    with_arm64 = not given.no_arm64 and platform.machine() != "aarch64"
    check_libraries(with_arm64)
    builds = [ROOT / "build-release"]
    run("tools/package", *options, *["--no-layout"] * given.no_layout, is_shown=True)
    collect_packages(ROOT / "build-packages", out)
    if with_arm64:
        builds.append(ROOT / "build-arm64")
        run("tools/package", *options, "--arm64", is_shown=True)
        collect_packages(ROOT / "build-packages/arm64", out)
    version = json.loads(run("meson", "introspect", builds[0], "--projectinfo"))["version"]

    print("\n== packing the sources, the libraries, the chart and the image", flush=True)
    run("git", "archive", f"--prefix=ashlar-{version}/", "--output", out / f"ashlar-{version}.tar.gz", "HEAD")
    run("tar", "--extract", "--file", out / f"ashlar-{version}.tar.gz", cwd=work)
    source = work / f"ashlar-{version}"
    for name, pack in libraries.PACKERS.items():
        (out / name).mkdir()
        pack(source, out / name, version)
    run(find_helm(), "package", "--destination", out / "helm", source / "packaging/helm/ashlar")
    image = out / f"image/ashlar-{version}-{platform.machine()}.tar"
    image.parent.mkdir()
    run("packaging/container/build", "--name", f"ashlar:{version}", "--save", image, *(["--base", given.base] if given.base else []))
    description = sbom.describe(version, builds, (source / "clients/go/go.mod").read_text().split()[1])
    (out / f"ashlar-{version}.cdx.json").write_text(json.dumps(description, indent=2) + "\n")
    write_checksums(out)

    print("\n== installing each library into an empty project", flush=True)
    trial.try_release(out)


def main() -> str | None:
    words = argparse.ArgumentParser(prog="tools/package --release", description=__doc__)
    words.add_argument("directory", type=pathlib.Path, help="a directory that does not exist yet")
    words.add_argument("--base", metavar="IMAGE", help="the base of the container image, as for packaging/container/build")
    words.add_argument("--no-arm64", action="store_true", help="leave out the packages for arm64")
    words.add_argument("--no-layout", action="store_true", help="skip the profile-guided code layout")
    words.add_argument("--no-packages", action="store_true", help="do not install dependencies")
    given = words.parse_args()
    directory = given.directory.resolve()
    try:
        if directory.exists():
            raise Failed(f"{directory} already exists; name a new directory")
        commit = run("git", "rev-parse", "HEAD")
        if changes := run("git", "status", "--porcelain", "--untracked-files=no"):
            raise Failed(f"a release is built from a commit, so commit or undo these changes first:\n{changes}")
        os.umask(0o022)
        directory.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".release-", dir=directory.parent) as name:
            work = pathlib.Path(name)
            (work / "out").mkdir()
            prepare(given, work / "out", work)
            if run("git", "rev-parse", "HEAD") != commit or run("git", "status", "--porcelain", "--untracked-files=no"):
                raise Failed("the sources changed while the release was built")
            (work / "out").rename(directory)
    except (Failed, OSError) as why:
        return f"tools/package: no release was written: {why}"
    print(f"\n== done: {directory}")
    return None


if __name__ == "__main__":
    sys.exit(main())
