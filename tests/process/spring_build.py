#!/usr/bin/python3
"""Builds the Spring Boot starter, its example application and its JUnit tests with Maven, for cases_spring.py.

    tests/process/spring_build.py     downloads the dependencies and builds everything; `tools/setup languages` runs it

The process tests have no network, so they use these results, and repeat a build offline only if its sources have changed. Each project
is copied to a temporary directory first. The artifacts are installed into a Maven repository of their own in build-languages/spring, and
never into the user's. ASHLAR_SPRING_BOOT replaces the release of Spring Boot 4 that the projects name, and JAVA_HOME selects the JDK.
"""

import fcntl
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
LIBRARIES = pathlib.Path(os.path.join(ROOT, "clients", "java"))
TESTS = pathlib.Path(os.path.join(ROOT, "tests", "spring"))
RESULTS = pathlib.Path(os.path.join(ROOT, "build-languages", "spring"))
BOOT_3 = re.search(r"<boot3.version>(.*)<", (LIBRARIES / "spring-boot-starter/pom.xml").read_text(encoding="utf-8"))[1]
BOOT_4 = os.environ.get("ASHLAR_SPRING_BOOT", "")  # If it is empty, each project keeps the release that it names.
# These programs run only briefly, so the optimising compiler and a parallel collector would cost more CPU time than they save.
JVM_FLAGS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]
JAVA = [os.path.join(os.environ["JAVA_HOME"], "bin", "java") if os.environ.get("JAVA_HOME") else "java", *JVM_FLAGS]
UNRESOLVED = re.compile(r"in offline mode|Could not transfer|Could not find artifact|was not found in|failed to transfer")
TIMEOUT_S = 900
is_online = False


class Unavailable(Exception):
    """Maven or a dependency is missing, so the tests are skipped."""


def fingerprint(source, *more):
    files = sorted(path for path in source.rglob("*") if path.is_file() and "target" not in path.relative_to(source).parts and path.suffix != ".md")
    parts = [repr((os.environ.get("JAVA_HOME"), *more)).encode(), *(bytes(path.relative_to(source)) + path.read_bytes() for path in files)]
    return hashlib.sha256(b"\0".join(parts)).hexdigest()


def run_maven(directory, goals):
    command = ["mvn", "--batch-mode", "--quiet", "--update-snapshots" if is_online else "--offline", "-Dmaven.repo.local=%s/repository" % RESULTS]
    done = subprocess.run([*command, *goals], cwd=directory, env={**os.environ, "MAVEN_OPTS": " ".join([os.environ.get("MAVEN_OPTS", ""), *JVM_FLAGS])},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S, check=False)
    # A missing artifact of our own is a mistake in a POM, and must not hide behind a skipped test.
    if done.returncode and UNRESOLVED.search(done.stdout) and not re.search(r"(artifacts?|resolved:|POM) org\.ashlar:", done.stdout):
        if is_online:
            print(done.stdout, file=sys.stderr)
        raise Unavailable("Maven's dependencies for Spring are missing: tools/setup --packages-only languages downloads them")
    if done.returncode:
        raise AssertionError("mvn %s failed:\n%s" % (" ".join(goals), done.stdout[-8000:]))


def build(name, source, goals, boot="", depends_on=""):
    """Builds a copy of a project unless it is up to date, and returns the directory with its results and the fingerprint of its inputs."""
    if not shutil.which("mvn") or not shutil.which("javac"):
        raise Unavailable("needs Maven and a JDK")
    RESULTS.mkdir(parents=True, exist_ok=True)
    result, wanted = RESULTS / name, fingerprint(source, goals, boot, depends_on)
    with open(RESULTS / "lock", "w", encoding="ascii") as lock, tempfile.TemporaryDirectory(prefix="ashlar-spring.") as temporary:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Several test classes run at once, and must not repeat a build.
        if not (result / wanted).exists():
            shutil.rmtree(result, ignore_errors=True)
            copy = pathlib.Path(shutil.copytree(source, pathlib.Path(temporary, name), ignore=shutil.ignore_patterns("target")))
            if boot:
                pom = (copy / "pom.xml").read_text(encoding="utf-8")
                (copy / "pom.xml").write_text(re.sub(r"(starter-parent</artifactId>\s*<version>)[^<]+", r"\g<1>" + boot, pom), encoding="utf-8")
            run_maven(copy, goals)
            (copy / "target").mkdir(exist_ok=True)
            shutil.move(copy / "target", result)
            (result / wanted).touch()
    return result, wanted


@functools.cache
def install_starter():
    return build("starter", LIBRARIES, ["install", "--projects", "spring-boot-starter", "--also-make"])[1]


def example_jar(boot):
    """Returns the path of the example's executable jar."""
    name = "example-boot3" if boot == BOOT_3 else "example"
    return str(build(name, LIBRARIES / "spring-example", ["package"], boot, install_starter())[0] / "shop.jar")


def tests_class_path(boot):
    """Returns the class path of the JUnit tests."""
    goals = ["compile", "dependency:build-classpath", "-Dmdep.outputFile=target/class-path"]
    result = build("tests-boot3" if boot == BOOT_3 else "tests", TESTS, goals, boot, install_starter())[0]
    return "%s/classes:%s" % (result, (result / "class-path").read_text(encoding="utf-8"))


if __name__ == "__main__":
    is_online = True
    try:
        for release in BOOT_4, BOOT_3:
            example_jar(release)
            tests_class_path(release)
    except (Unavailable, AssertionError) as failure:
        sys.exit("spring_build.py: %s" % failure)
