"""Tests that tools/setup chooses among the packages that apt offers, and that packaging/code_layout.py finds the chosen BOLT.

Each case runs the real apt on a made-up package list in a temporary directory. The installation is only simulated.
"""
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

from build_lists import installed_by_setup

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMON = {name for name in installed_by_setup(ROOT) if "boost" not in name}


def boost(version: str) -> set[str]:
    return {f"libboost{version}-dev", f"libboost-json{version}-dev"}


def default_boost(version: str) -> set[str]:
    return {f"{name}={version}.0.2" for name in boost("")} | boost(version)


DEBIAN_12 = {"libboost-dev=1.74.0.3", "libboost1.74-dev", *boost("1.81"), "bolt-15", "bolt-16", "bolt-19", "bolt-tests"}
DEBIAN_13 = {*default_boost("1.83"), *boost("1.88"), "bolt-17", "bolt-19", "bolt-22", "bolt-tests"}


def stanzas(packages: set[str], more: str) -> str:
    """Formats packages, each given as NAME or NAME=VERSION, as the stanzas of an apt package list."""
    return "".join(f"Package: {name}\nVersion: {version or 1}\nArchitecture: all\nMaintainer: m\nDescription: d\n{more}\n\n"
                   for name, _, version in (one.partition("=") for one in sorted(packages)))


class Folder(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)

    def write(self, name: str, text: str = "") -> pathlib.Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path


@unittest.skipUnless(shutil.which("apt-get"), "needs apt")
class PackageChoice(Folder):
    def setup(self, offered: set[str], installed: set[str], *words: str) -> "subprocess.CompletedProcess[str]":
        for folder in "etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial":
            (self.root / folder).mkdir(parents=True, exist_ok=True)
        self.write("mirror/Packages", stanzas(offered, "Filename: ./one.deb\nSize: 1"))
        self.write("var/lib/dpkg/status", stanzas(installed, "Status: install ok installed"))
        self.write("etc/apt/sources.list", f"deb [trusted=yes] copy:{self.root}/mirror ./\n")
        config = self.write("apt.conf", f'Dir "{self.root}/"; Dir::State::status "{self.root}/var/lib/dpkg/status"; APT::Get::Simulate "true";\n'
                            'APT::Sandbox::User "root";\n')
        self.write("bin/sudo", '#!/bin/sh\nexec "$@"\n')
        self.write("bin/uname", "#!/bin/sh\necho x86_64\n")
        environment = {"APT_CONFIG": str(config), "DPKG_ADMINDIR": f"{self.root}/var/lib/dpkg", "PATH": f"{self.root}/bin:{os.environ['PATH']}"}
        return subprocess.run([ROOT / "tools/setup", "--packages-only", *words], env=environment, capture_output=True,
                              text=True, check=False)

    def installs(self, offered: set[str], installed: set[str], *words: str) -> set[str]:
        done = self.setup(offered, COMMON | installed, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return set(re.findall(r"^Inst (\S+)", done.stdout, re.M))

    def test_a_bare_debian_12_gets_the_versioned_boost_and_the_tested_bolt(self) -> None:
        done = self.setup(COMMON | DEBIAN_12, set(), "release")
        self.assertEqual(set(re.findall(r"^Inst (\S+)", done.stdout, re.M)), {*COMMON, *boost("1.81"), "bolt-16"}, done.stderr)

    def test_a_default_boost_that_is_new_enough_is_preferred(self) -> None:
        self.assertEqual(self.installs(DEBIAN_13, set(), "release"), {*boost(""), "bolt-17"})

    def test_package_versions_are_compared_as_numbers(self) -> None:
        self.assertEqual(self.installs({*default_boost("1.75"), *boost("1.100"), *boost("1.90")}, set()), boost("1.90"))

    def test_installed_versions_of_boost_and_bolt_are_not_replaced(self) -> None:
        self.assertEqual(self.installs(DEBIAN_13, {"libboost1.88-dev", "bolt-19"}, "release"), {"libboost-json1.88-dev"})

    def test_prometheus_and_haproxy_are_installed_only_for_the_monitoring_tests(self) -> None:
        offered = DEBIAN_12 | {"prometheus", "haproxy", "python3-flask"}
        self.assertEqual(self.installs(offered, boost("1.81"), "usual", "python"), {"python3-flask"})
        self.assertEqual(self.installs(offered, boost("1.81"), "monitoring"), {"prometheus", "haproxy"})

    def test_unavailable_optional_packages_are_reported_and_a_second_run_does_nothing(self) -> None:
        first = self.setup(default_boost("1.83") | {"chromium"}, COMMON, "release", "browser")
        self.assertEqual((first.returncode, set(re.findall(r"^Inst (\S+)", first.stdout, re.M))), (0, {*boost(""), "chromium"}), first.stderr)
        self.assertIn("is skipped: bolt-16 chromium-driver\n", first.stderr)
        again = self.setup(default_boost("1.83") | {"chromium"}, COMMON | default_boost("1.83") | {"chromium"}, "release", "browser")
        self.assertEqual((again.returncode, again.stdout), (0, ""))

    def test_optional_packages_are_found_even_if_apt_has_no_package_lists_yet(self) -> None:
        self.assertEqual(self.installs(DEBIAN_12, boost("1.81"), "release"), {"bolt-16"})

    def test_setup_fails_before_installing_anything_if_boost_is_too_old(self) -> None:
        done = self.setup(COMMON | {"libboost-dev=1.74.0.3", "libboost1.74-dev"}, set())
        self.assertEqual(done.returncode, 1)
        self.assertIn("needs Boost 1.81 or later", done.stderr)
        self.assertNotIn("Inst ", done.stdout)

    @unittest.skipUnless(shutil.which("dpkg-checkbuilddeps"), "needs dpkg-dev")
    def test_the_debian_build_dependencies_accept_every_boost_that_setup_may_choose(self) -> None:
        others = COMMON | {"build-essential", "librocksdb-dev=7.8.3"}
        self.write("debian/control", (ROOT / "packaging/debian/control").read_text())
        for installed, code in (boost("1.81"), 0), (boost("1.83"), 0), (default_boost("1.90"), 0), (default_boost("1.75"), 1):
            self.write("dpkg/status", stanzas(others | installed, "Status: install ok installed") +
                       stanzas({"debhelper"}, "Status: install ok installed\nProvides: debhelper-compat (= 13)"))
            done = subprocess.run(["dpkg-checkbuilddeps", "-I", "--admindir=dpkg"], cwd=self.root, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code, (installed, done.stderr))


class Bolt(Folder):
    def install(self, folder: str, version: int) -> pathlib.Path:
        self.write(folder + "/merge-fdata")
        return self.write(folder + "/llvm-bolt", f"#!/bin/sh\necho LLVM version {version}.0.6\n").parent

    def test_the_oldest_usable_version_of_bolt_is_found(self) -> None:
        find_bolt = runpy.run_path(str(ROOT / "packaging/code_layout.py"))["find_bolt"]
        self.write("llvm-16/bin/clang")
        self.install("llvm-15/bin", 15)
        with mock.patch.dict(os.environ, {"PATH": f"{self.root}/path"}, clear=True):
            self.assertIsNone(find_bolt(self.root))
            for folder, version in ("path", 20), ("llvm-100/bin", 100), ("llvm-17/bin", 17):
                self.assertEqual(self.install(folder, version), find_bolt(self.root))

    @unittest.skipUnless(os.uname().machine == "x86_64", "the code is laid out only on x86-64")
    def test_a_bolt_failure_fails_the_build_only_with_the_tested_version_of_bolt(self) -> None:
        """The build directory is left empty, so that code_layout.py fails with every version of BOLT."""
        for bolt, code, said in ((self.root, 0, "stays as it was linked"), (self.install("new", 19), 0, "as they were linked"),
                                 (self.install("tested", 16), 1, "as they were linked")):
            done = subprocess.run([ROOT / "packaging/code_layout.py", self.root], env={**os.environ, "ASHLAR_BOLT": str(bolt)},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(said, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
