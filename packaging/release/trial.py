#!/usr/bin/env python3
"""Tests a release directory: each library is installed from it into an empty project, and stores a value in a playground from its tarball.

    packaging/release/trial.py DIRECTORY

The projects are in packaging/release/projects. The CLI reads each value back, so that no library is the only witness of its own write.
"""
import contextlib
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Iterator

from commands import MAVEN, MAVEN_DOWNLOADS, Failed, run

# The shell commands that install and run each project. $RELEASE is the release directory, and $TREE the unpacked tarball.
PYTHON = "python3 -m venv --without-pip env && python3 -m pip --python env/bin/python install --no-index {} && env/bin/python store.py {}"
JAVA = '"$@" -Drelease.url="$RELEASE_URL" -Dashlar.version="$VERSION" compile dependency:build-classpath -Dmdep.outputFile=path && ' \
       'java -cp "target/classes:$(cat path)" Main'
TRIALS = {
    "wheel": ("python", PYTHON.format('"$RELEASE"/python/*.whl', "wheel")),
    "sdist": ("python", PYTHON.format('"$RELEASE"/python/*.tar.gz', "sdist")),
    "node": ("node", 'npm install --offline --no-audit --prefix . "$RELEASE"/npm/*.tgz && node store.mjs'),
    "go": ("go", 'export GOPROXY="$RELEASE_URL/go" GOSUMDB=off GOFLAGS=-modcacherw GOMODCACHE="$PWD/../modules" && '
                 'sed -i "s,MODULE,$GO_MODULE," store.go && go mod init trial && go get "$GO_MODULE@v$VERSION" && go run .'),
    "java": ("java", JAVA),
    "spring": ("spring", JAVA),
    "cpp": ("cpp", 'g++ -std=c++20 store.cc $(PKG_CONFIG_PATH="$TREE/lib/pkgconfig" pkg-config --cflags --libs ashlar-client) && ./a.out'),
}


@contextlib.contextmanager
def playground(tree: pathlib.Path, directory: pathlib.Path) -> Iterator[dict[str, str]]:
    """Runs a playground, and yields the variables that point a client at it."""
    with subprocess.Popen([tree / "bin/ashlar", "playground", "--json", "--keep", directory], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          env={"PATH": os.defpath}) as process:
        try:
            if process.stdout is None or not process.stdout.readline():
                raise Failed("the playground of the tarball did not start")
            yield dict(re.findall(r"(ASHLAR_\w+)='?([^'\s]+)", (directory / "env").read_text()))
        finally:
            process.terminate()


def try_release(release: pathlib.Path) -> None:
    run("sha256sum", "--check", "--strict", "--quiet", "SHA256SUMS", cwd=release)
    tarball, = release.glob(f"ashlar-*-linux-{platform.machine()}.tar.gz")
    version = tarball.name.split("-")[1]
    for name in ("ashlar-client", "ashlar-spring-boot-starter"):
        for kind in ("sources", "javadoc"):
            if not (release / f"maven/org/ashlar/{name}/{version}/{name}-{version}-{kind}.jar").exists():
                raise Failed(f"the Maven artifact {name} lacks its {kind}")
    shutil.rmtree(MAVEN_DOWNLOADS / "org/ashlar", ignore_errors=True)  # Maven must take the artifacts from this release.
    with tempfile.TemporaryDirectory(prefix="ashlar-release.") as name:
        work = pathlib.Path(name)
        run("tar", "--extract", "--file", tarball, cwd=work)
        tree, = work.iterdir()
        with playground(tree, work / "nodes") as cluster:
            variables = {**cluster, "RELEASE": str(release), "RELEASE_URL": release.as_uri(), "TREE": str(tree), "VERSION": version,
                         "GO_MODULE": next(release.glob("go/**/*.mod")).read_text().split()[1], "PYTHONPATH": "", "NODE_PATH": ""}
            for key, (project, script) in TRIALS.items():
                shutil.copytree(pathlib.Path(__file__).with_name("projects") / project, work / key)
                run("sh", "-c", script, "sh", *MAVEN, cwd=work / key, environment=variables)
                if (value := run(tree / "bin/ashlar", "get", "--table", "playground", key, environment=cluster)) != "tea":
                    raise Failed(f"the project {key} should have stored 'tea', but the cluster has {value!r}")
                print(f"{key}: installed, and stored a value", flush=True)


def main() -> str | None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        return __doc__
    try:
        try_release(pathlib.Path(sys.argv[1]).resolve())
    except (Failed, OSError) as why:
        return f"packaging/release/trial.py: {why}"
    return None


if __name__ == "__main__":
    sys.exit(main())
