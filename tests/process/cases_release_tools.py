"""The tools that publish a release leave out no package, and notice an outdated library."""

import gzip
import os
import pathlib
import shutil
import sys
import unittest

from harness import BUILD, ROOT, Workspace, clean_environment
from roots import run

sys.path.append(os.path.join(ROOT, "packaging", "portable"))
sys.path.append(os.path.join(ROOT, "packaging", "release"))
import bundled  # noqa: E402
import sbom  # noqa: E402
from target import Target  # noqa: E402


class ReleaseTools(unittest.TestCase):
    def setUp(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        self.top = pathlib.Path(workspace.path)

    @unittest.skipUnless(all(os.path.isdir("/usr/share/doc/" + one.package) for one in bundled.libraries()), "run tools/setup rocksdb on Debian 12")
    def test_a_bundled_library_is_outdated_if_apt_offers_a_newer_version(self):
        for library in bundled.libraries():
            directory = self.top / "usr/share/doc" / library.package
            directory.mkdir(parents=True)
            version = "1:1.2.11-1" if library.name == "zlib" else "99:1-1"
            (directory / "changelog.Debian.gz").write_bytes(gzip.compress(f"{library.name} ({version}) unstable\n".encode()))
        self.assertEqual(bundled.outdated(Target(is_portable=True, triplet="", sysroot=str(self.top))), ["zlib1g-dev"])

    @unittest.skipUnless(all(os.path.isdir("/usr/share/doc/" + one.package) for one in bundled.libraries()), "run tools/setup rocksdb on Debian 12")
    def test_the_sbom_names_the_bundled_libraries_as_the_advisories_of_debian_do(self):
        described = sbom.describe("1.2.3", [pathlib.Path(BUILD)], "example.com/ashlar")
        self.assertRegex(described["serialNumber"], r"^urn:uuid:[0-9a-f-]{36}$")
        self.assertRegex(described["metadata"]["timestamp"], r"^\d{4}-\d\d-\d\dT")
        components = {one["bom-ref"]: one for one in described["components"]}
        system, = (one for one in components.values() if one["type"] == "operating-system")
        self.assertEqual((system["name"], system["version"]), ("debian", "12"))
        packages, = (one["dependsOn"] for one in described["dependencies"] if one["ref"] == system["bom-ref"])
        sources = run("dpkg-query", "--show", "--showformat=${source:Package} ${source:Version}\n", *(one.package for one in bundled.libraries()))
        self.assertEqual({"%(name)s %(version)s" % components[ref] for ref in packages}, set(sources.splitlines()))

    @unittest.skipUnless(all(map(shutil.which, ("gpg", "apt-ftparchive", "createrepo_c", "rpmsign"))), "run tools/setup package")
    def test_the_repository_has_the_client_library_for_both_architectures(self):
        for name in "packaging", "build-packages/arm64", "package/DEBIAN", "keys":
            (self.top / name).mkdir(0o755, parents=True)
        script = shutil.copy(os.path.join(ROOT, "packaging", "repository"), self.top / "packaging")
        for architecture, directory in ("amd64", "build-packages"), ("arm64", "build-packages/arm64"):
            (self.top / "package/DEBIAN/control").write_text(f"Package: libashlar-client-dev\nVersion: 1\nArchitecture: {architecture}\n")
            run("dpkg-deb", "--build", "package", directory, cwd=self.top)
        environment = clean_environment(GNUPGHOME=str(self.top / "keys"))
        self.addCleanup(run, "gpgconf", "--kill", "gpg-agent", env=environment)
        run(str(script), str(self.top / "www"), env=environment)
        self.assertEqual((self.top / "www/deb/Packages").read_text().count("Package: libashlar-client-dev\n"), 2)
