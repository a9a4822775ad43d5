"""Packs the client libraries, each in the form that its language's package manager installs."""
import json
import pathlib
import re
import sys
import zipfile

from commands import MAVEN, run


def pack_python(source: pathlib.Path, out: pathlib.Path, version: str) -> None:
    run(sys.executable, "-B", "-c", "import backend, sys; backend.build_wheel(sys.argv[1]); backend.build_sdist(sys.argv[1])", out,
        cwd=source / "clients/python")


def pack_npm(source: pathlib.Path, out: pathlib.Path, version: str) -> None:
    run("npm", "pack", "--offline", "--pack-destination", out, cwd=source / "clients/node")


def pack_maven(source: pathlib.Path, out: pathlib.Path, version: str) -> None:
    """Writes a Maven repository."""
    run(*MAVEN, "--activate-profiles", "release", "-Dmaven.install.skip", f"-DaltDeploymentRepository=release::{out.as_uri()}", "deploy",
        cwd=source / "clients/java")


def pack_go(source: pathlib.Path, out: pathlib.Path, version: str) -> None:
    """Writes the directory tree that GOPROXY can name."""
    library = source / "clients/go"
    description = (library / "go.mod").read_text()
    module = description.split()[1]
    versions = out / re.sub("([A-Z])", r"!\1", module).lower() / "@v"
    versions.mkdir(parents=True)
    (versions / "list").write_text(f"v{version}\n")
    (versions / f"v{version}.info").write_text(json.dumps({"Version": f"v{version}"}))
    (versions / f"v{version}.mod").write_text(description)
    with zipfile.ZipFile(versions / f"v{version}.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        for file in sorted(file for file in library.rglob("*") if file.is_file()):
            archive.write(file, f"{module}@v{version}/{file.relative_to(library)}")


PACKERS = {"python": pack_python, "npm": pack_npm, "maven": pack_maven, "go": pack_go}
