"""Tests that packaging/portable/requirements.py rejects what the oldest supported systems lack, and that bundled.txt is complete.

usage: portable_test.py BUILD
"""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

PORTABLE = pathlib.Path(__file__).resolve().parents[2] / "packaging/portable"
BUILD = pathlib.Path(sys.argv.pop(1))
sys.path.insert(0, str(PORTABLE))
import bundled
from requirements import symbols
from target import target_of


class Requirements(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def build(self, name: str, function: str, *options: str) -> None:
        """Builds a file that calls this function."""
        source = f"void {function}(void); void calls_{name.partition('.')[0]}(void) {{ {function}(); }}"
        subprocess.run(["gcc", "-w", "-fPIC", "-fno-builtin", "-Wl,--enable-new-dtags", "-x", "c", "-", "-x", "none", "-o", name, *options],
                       input=source, text=True, cwd=self.directory, check=True)

    def check(self) -> tuple[int, str]:
        done = subprocess.run([sys.executable, PORTABLE / "requirements.py", "check", self.directory], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def assert_rejected(self, words: str) -> None:
        code, said = self.check()
        self.assertEqual(code, 1, said)
        self.assertIn(words, said)

    def test_the_newest_allowed_version_passes(self) -> None:
        self.build("module.so", "dlopen", "-shared")
        self.assertEqual(self.check()[0], 0)

    def test_a_newer_symbol_of_glibc_is_named(self) -> None:
        self.build("module.so", "epoll_pwait2", "-shared")
        self.assert_rejected("needs the version GLIBC_2.35 of libc.so.6, for epoll_pwait2")

    def test_a_newer_symbol_of_libstdcxx_is_named(self) -> None:
        self.build("module.so", "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE", "-shared", "-lstdc++")
        self.assert_rejected("needs the version GLIBCXX_3.4.30 of libstdc++.so.6")

    def test_another_library_is_allowed_only_as_a_private_copy(self) -> None:
        self.build("libother.so", "getpid", "-shared")
        self.build("module.so", "calls_libother", "-shared", "-L.", "-lother", f"-Wl,-rpath,{self.directory}")
        self.assert_rejected("needs the library libother.so")
        self.build("module.so", "calls_libother", "-shared", "-L.", "-lother", "-Wl,-rpath,$ORIGIN")
        self.assertEqual(self.check()[0], 0)

    def test_a_static_library_that_calls_a_newer_function_is_rejected(self) -> None:
        self.build("code.o", "arc4random", "-c")
        subprocess.run(["ar", "cr", "libcode.a", "code.o"], cwd=self.directory, check=True)
        self.assert_rejected("libcode.a needs the symbol arc4random")

    def test_a_segment_that_cannot_be_mapped_is_rejected(self) -> None:
        self.build("module.so", "getpid", "-shared", "-Wl,-z,max-page-size=16,-z,common-page-size=16")
        self.assert_rejected("has a segment that is not aligned to 4096 bytes")

    def test_an_empty_directory_does_not_pass(self) -> None:
        self.assert_rejected("found no program or library")


class Declarations(unittest.TestCase):
    def test_every_static_library_in_the_packages_is_declared_for_its_part(self) -> None:
        rules = (BUILD / "build.ninja").read_text()
        parts = {"cli": "clients/cli/ashlar", "server": r"server/main/ashlard|plugins/\w+\.so",
                 "dev": r"tests/sim/ashlar-sim|tests/contract/ashlar-plugin-test|tests/contract/\w+/\w+_suite"}
        for part, outputs in parts.items():
            inputs = " ".join(re.findall(rf"^build (?:{outputs}): cpp_LINKER (.*)", rules, re.M))
            linked = set(re.findall(r" /\S+/lib([^/ ]+)\.a\b", inputs))
            self.assertTrue(linked, part)
            # Since glibc 2.34, libdl.a and libpthread.a are empty.
            self.assertEqual(linked - {"dl", "pthread"} - {name for library in bundled.libraries(part) for name in library.files}, set(), part)

    def test_no_program_exports_a_bundled_library(self) -> None:
        """Otherwise, a plugin or a system library that brings another version of that library would call Ashlar's copy."""
        for file in (BUILD / "server/main/ashlard", BUILD / "clients/cli/ashlar", *BUILD.glob("plugins/*.so")):
            exported = [name for name, _, is_defined in symbols(file, "--dyn-syms") if is_defined]
            self.assertTrue(exported, file)
            self.assertEqual([name for name in exported if re.search("zmq|YAML|5boost4json|LZ4|ZSTD|inflate|epoll_pwait2", name)], [], file)

    def test_every_library_of_the_server_has_a_version(self) -> None:
        for library in bundled.libraries("server"):
            self.assertRegex(bundled.source_of(library, target_of(BUILD)).upstream_version, r"^\d+(\.\d+)+$")


if __name__ == "__main__":
    unittest.main()
