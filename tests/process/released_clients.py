#!/usr/bin/python3
"""Runs the client libraries of earlier releases against the current nodes, with the process tests that those releases had for them.

    tests/process/released_clients.py [--build DIR] [--release VERSION] [--jobs N] [--list] [PATTERN...]

Each release is unpacked into build-released-clients/VERSION (see released_tests.py), where its libraries' test programs are built.

The script reports in the Test Anything Protocol. It fails if a library of a release has passed no test, unless PATTERN restricts the run
to the cases whose names contain it. --list prints each case, and for those that are left out, the reason.
"""

import json
import os
import shutil
import subprocess
import sys

from released_tests import Report, Tree, argument_parser

LIBRARIES = {"0.11.0": ("python", "python asyncio", "node", "go"),
             "0.15.0": ("python", "python asyncio", "node", "go", "java"),
             "0.16.0": ("python", "python asyncio", "node", "go", "java")}

# The modules that test the libraries. A release need not have all of them.
MODULES = ("cases_caches", "cases_client_clocks", "cases_client_packages", "cases_cpp_client", "cases_express", "cases_java", "cases_libraries",
           "cases_libraries_feed", "cases_libraries_groups", "cases_libraries_serial", "cases_memory", "cases_node_and_go", "cases_python_library",
           "cases_python_lock_cost", "cases_python_locks", "cases_python_web", "cases_recipes", "cases_sessions", "cases_sessions_parts",
           "cases_spring")

# Every case of those modules runs, unless it is listed here under the reason for leaving it out.
LEFT_OUT = {
    "It uses no node.": ("cases_libraries.PythonPackage.*", "cases_libraries_feed.InMemory.*", "cases_python_lock_cost.*"),
    "It tests how a library is packaged and installed, which does not depend on the nodes.": ("cases_client_packages.Packages.*",),
    "The C++ library would have to be compiled for each release. The checks mixed and mixed-older run it inside the released CLI.":
        ("cases_cpp_client.*",),
    "The Spring starter needs a Maven build of several minutes. It reaches the nodes only through the Java library, which is tested here, and "
    "cases_released_phrases.py covers the messages that it matches.": ("cases_spring.*",),
    "It takes a still older library from the git history, as the current version of the same case does.":
        ("*.test_the_released_library_*", "*.test_the_libraries_of_the_last_release*"),
}


def build_programs(tree):
    """Builds the libraries' test programs, and lists them where the tests expect Meson to do so."""
    clients, built = tree.source / "clients", tree.build / "tests/clients"
    commands = {"python": [sys.executable, clients / "python/tests/program.py"],
                "python asyncio": [sys.executable, clients / "python/tests/program_aio.py"],
                "node": ["--needs", "node", clients / "node/test/suite.js"],
                "go": ["--needs", "go", built / "client_program_go"],
                "java": ["--needs", "java", "--without", clients / "java/tests/unsupported.txt", built / "client_program_java"]}
    if shutil.which("go"):
        offline = {"GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", **({} if "HOME" in os.environ else {"GOCACHE": str(built / "cache")})}
        subprocess.run(["go", "build", "-buildvcs=false", "-o", built / "client_program_go", "./internal/suite"], cwd=clients / "go", check=True,
                       env=tree.environment | offline)
    if "java" in LIBRARIES[tree.version]:
        subprocess.run([clients / "java/tests/build", built / "client_program_java"], stdout=sys.stderr, env=tree.environment, check=True)
    tests = [{"name": name, "suite": ["ashlar:clients"], "cmd": ["--tap", *map(str, commands[name])]} for name in LIBRARIES[tree.version]]
    (tree.build / "meson-info/intro-tests.json").write_text(json.dumps(tests), encoding="utf-8")


def main():
    words = argument_parser(__doc__)
    words.add_argument("--release", choices=LIBRARIES, help="test only this release")
    given = words.parse_args()
    report = Report()
    for version in [given.release] if given.release else LIBRARIES:
        tree = Tree("build-released-clients", version, given.build)
        build_programs(tree)
        passed = tree.test(MODULES, LEFT_OUT, given, report)
        # cases_libraries.py has classes for each library whose language is installed, with names such as NodeFailures_PythonAsyncio.
        for library in () if given.pattern or given.list else LIBRARIES[version]:
            suffix = "_%s." % library.title().replace(" ", "")
            report.add(any(suffix in case for case in passed), "%s: the library '%s' has passed tests of its own" % (version, library))
    return 0 if given.list else report.end()


if __name__ == "__main__":
    sys.exit(main())
