"""Lists the tests of a build directory and their build targets, and resolves test names to tests. It builds no C++ code."""
from __future__ import annotations

import dataclasses
import difflib
import functools
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROCESS = ROOT / "tests/process"
CLIENTS = ROOT / "tests/clients"
# These suites need earlier releases, packages or another build, which tools/check prepares.
EXTENDED_SUITES = {"mixed", "mixed-older", "released-clients", "released-interfaces", "packages"}
GTEST_CASE = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\s*\)", re.MULTILINE)

# Maps the name of a Meson test to the cases that are chosen from it, or to None if all are.
Selection = dict[str, set[str] | None]


class UnknownName(Exception):
    """A name that selects no test. The message is shown to the user."""


@dataclasses.dataclass(frozen=True)
class Test:
    """A test as Meson defines it, which is usually a program with many cases."""

    name: str
    suites: frozenset[str]
    command: tuple[str, ...]
    targets: tuple[str, ...]
    sources: frozenset[pathlib.Path]
    is_gtest: bool
    environment: dict[str, str]

    @property
    def is_client_library(self) -> bool:
        return CLIENTS / "run.py" in self.sources


def add(selection: Selection, name: str, cases: Iterable[str] | None) -> None:
    chosen = selection.get(name, set())
    selection[name] = None if cases is None or chosen is None else chosen | set(cases)


def sources_of(target: dict[str, list[dict[str, list[str]]]]) -> set[pathlib.Path]:
    found = set()
    for group in target["target_sources"]:
        found.update(group.get("sources", []))
        for unit in group.get("generated_sources", []):
            if "-unity" in unit:
                found.update(re.findall(r"#include<(.*)>", pathlib.Path(unit).read_text(encoding="utf-8")))
    return {pathlib.Path(path).resolve() for path in found}


@functools.cache
def gtest_cases(source: pathlib.Path) -> list[tuple[str, str]]:
    return GTEST_CASE.findall(source.read_text(encoding="utf-8")) if source.suffix == ".cc" and source.exists() else []


def gtest_patterns(cases: Iterable[tuple[str, str]]) -> set[str]:
    """Returns the --gtest_filter patterns for these cases, including the prefixes and suffixes of parameterised and typed cases."""
    return {pattern for suite, case in cases for pattern in (f"{suite}.{case}", f"{suite}.{case}/*", f"*/{suite}.{case}/*", f"{suite}/*.{case}")}


def process_targets(module: str, seen: set[str]) -> set[str]:
    """Returns the BUILD_TARGET of a module of the process tests, and those of the modules that it imports."""
    path = PROCESS / f"{module}.py"
    if module in seen or not path.exists():
        return set()
    seen.add(module)
    text = path.read_text(encoding="utf-8")
    imported = re.findall(r"^(?:from|import) (\w+)", text, re.MULTILINE)
    return set(re.findall(r'^BUILD_TARGET = "(\w+)"', text, re.MULTILINE)).union(*(process_targets(name, seen) for name in imported))


def declared_targets(cases: set[str]) -> list[str]:
    """Returns the build targets that these process tests may need besides the server and the CLI."""
    seen: set[str] = set()
    return sorted({target for case in cases for target in process_targets(case.partition(".")[0], seen)})


class Catalogue:
    def __init__(self, build: pathlib.Path, make: Callable[[list[str]], None]) -> None:
        """`make` is a function that builds targets. Listing the process tests needs it, because they import generated Python code."""
        self.build, self.make = build, make
        targets = {one["id"]: one for one in json.loads((build / "meson-info/intro-targets.json").read_text(encoding="utf-8"))}
        self.tests: dict[str, Test] = {}
        self.import_errors = ""
        for test in json.loads((build / "meson-info/intro-tests.json").read_text(encoding="utf-8")):
            needed = [targets[one] for one in test["depends"]]
            files = {pathlib.Path(word).resolve() for word in test["cmd"] if word.startswith("/")}
            programs = [one for one in needed if one["filename"][0] == test["cmd"][0]]
            self.tests[test["name"]] = Test(
                test["name"], frozenset(suite.partition(":")[2] for suite in test["suite"]), tuple(test["cmd"]),
                tuple(str(pathlib.Path(one["filename"][0]).relative_to(build)) for one in needed),
                frozenset(files.union(*map(sources_of, programs))), test["protocol"] == "gtest", test["env"])

    def regular(self) -> Selection:
        return {test.name: None for test in self.tests.values() if not test.suites & EXTENDED_SUITES}

    @functools.cached_property
    def process_cases(self) -> list[str]:
        self.make([target for target in self.tests["process"].targets if target.startswith("interfaces/thrift/")])
        test = self.tests["process"]
        listed = subprocess.run([*test.command, "--list"], capture_output=True, text=True, check=False, env=os.environ | test.environment)
        if listed.returncode != 0:
            raise UnknownName("the process tests cannot be listed:\n" + listed.stderr)
        self.import_errors = listed.stderr
        return [case for case in listed.stdout.split() if case.startswith("cases_")]

    def forget_process_cases(self) -> None:
        self.__dict__.pop("process_cases", None)

    @functools.cached_property
    def client_cases(self) -> list[str]:
        return subprocess.run(["/usr/bin/python3", CLIENTS / "run.py", "--list"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()

    def targets(self, selection: Selection) -> list[str]:
        return sorted({target for name in selection for target in self.tests[name].targets})

    def select_after_building(self, names: list[str], directory: pathlib.Path, build: Callable[[list[str]], None]) -> Selection:
        """Like select(), but first builds the targets that the named process tests declare, because the cases for a client library
        exist only once its test program has been built."""
        if targets := declared_targets(self.select(names, directory).get("process") or set()):
            build(targets)
            self.forget_process_cases()
        return self.select(names, directory)

    def select(self, names: Iterable[str], directory: pathlib.Path = ROOT) -> Selection:
        """Returns the tests that these names select. Relative paths are looked up in `directory` first, and then in the root of the
        repository."""
        selection: Selection = {}
        for name in names:
            if not name:
                raise UnknownName("no suite, test, test file or case has an empty name")
            found = self.by_title(name) or self.by_path(directory / name) or self.by_path(ROOT / name) or self.by_case(name)
            if not found or set() in found.values():
                raise UnknownName(self.explain(name))
            for test, cases in found.items():
                add(selection, test, cases)
        return selection

    def by_title(self, name: str) -> Selection:
        return {title: None for title in self.regular() if name == title or name in self.tests[title].suites}

    def by_path(self, path: pathlib.Path) -> Selection:
        path = path.resolve()
        found: Selection = {}
        if not path.exists() or not path.is_relative_to(ROOT):
            return found
        if path.is_relative_to(ROOT / "tests/scenarios"):
            return {"sim scenarios": None if path.is_dir() else {"*/" + path.stem.replace("-", "_")}}
        if path.parent == PROCESS and path.name.startswith("cases_"):
            return {"process": {case for case in self.process_cases if case.startswith(path.stem + ".")}}
        if path.parent == CLIENTS and path.name.startswith("cases_"):
            defined = re.findall(r"^def (\w+)", path.read_text(encoding="utf-8"), re.MULTILINE)
            return self.in_client_libraries({name.replace("_", "-") for name in defined})
        for name in self.regular():
            test = self.tests[name]
            inside = {source for source in test.sources if source.is_relative_to(path) and not source.is_relative_to(self.build)}
            # The file may belong to a library, whose sources Meson does not list for the test programs that link it. Assume that it belongs to
            # every test program with a source in the same directory.
            if test.is_gtest and not any(path in other.sources for other in self.tests.values()) and path.is_file():
                inside = {path} if any(source.parent == path.parent for source in test.sources) else set()
            cases = [case for source in inside for case in gtest_cases(source)]
            if not test.is_gtest and inside and path.is_relative_to(ROOT / "tests"):
                found[name] = None
            elif test.is_gtest and cases:
                found[name] = None if inside >= set(filter(gtest_cases, test.sources)) else gtest_patterns(cases)
        return found

    def by_case(self, name: str) -> Selection:
        """Selects everything that has this name, which may be that of a case, a class or a module."""
        # GoogleTest reports a parameterised case as Prefix/Suite.Case/1, and Meson puts a space in place of the dot.
        plain_name = re.sub(r"^(?:\w+/)?(\w+)[. ](\w+)(?:/\w+)?$", r"\1.\2", name)

        def matches(full_name: str) -> bool:
            return f".{plain_name}." in f".{full_name}."

        found: Selection = {}
        for test in self.tests.values():
            cases = [case for source in test.sources for case in gtest_cases(source) if matches(".".join(case))]
            if test.is_gtest and cases and test.suites != {"threads"}:
                found[test.name] = gtest_patterns(cases)
        if process_cases := set(filter(matches, self.process_cases)):
            found["process"] = process_cases
        found |= self.in_client_libraries({name.replace("_", "-")})
        return found or self.by_path(CLIENTS / f"{name}.py") or self.by_path(ROOT / "tests/scenarios" / f"{name}.txt")

    def in_client_libraries(self, names: set[str]) -> Selection:
        cases = names.intersection(self.client_cases)
        return {test.name: cases for test in self.tests.values() if test.is_client_library and cases}

    def explain(self, name: str) -> str:
        if re.search(rf"^    {re.escape(name)}\)", (ROOT / "tools/check").read_text(encoding="utf-8"), re.MULTILINE):
            return f"'{name}' is an extended check; run it with tools/check {name}"
        module = pathlib.Path(name).name.partition(".")[0]
        if self.process_cases and f"module: {module}\n" in self.import_errors:
            return self.import_errors.strip()
        if module.startswith("cases_") and (PROCESS / f"{module}.py").exists() and not any(case.startswith(module + ".") for case in self.process_cases):
            return f"the cases of {module} belong to an extended check; CONTRIBUTING.md lists those that tools/check runs"
        known = {*self.tests, *(suite for test in self.tests.values() for suite in test.suites), *self.client_cases}
        known |= {part for case in self.process_cases for part in case.split(".")}
        known |= {part for test in self.tests.values() for source in test.sources for case in gtest_cases(source) for part in case}
        similar = difflib.get_close_matches(name, known)
        advice = "did you mean " + " or ".join(f"'{one}'" for one in similar) + "?" if similar else "tools/test --all --list prints the tests"
        return f"no suite, test, test file or case is called '{name}'; {advice}"
