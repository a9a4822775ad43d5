"""Installs the .rpm packages in a minimal root file system, with rpm and with dnf. tools/package --test runs these cases."""

import os
import shutil
import unittest

import oldest
from cases_packages import WANTED, Packages, load_tests  # noqa: F401
from roots import PACKAGES, RELEASED, Root, rpms, run

BARE_SYSTEM = """
Name: bare-system
Version: 1
Release: 1
Summary: What the bare root has
License: none
AutoReq: no
Provides: /bin/sh /usr/bin/env /usr/sbin/groupadd /usr/sbin/useradd rtld(GNU_HASH)

%description
Its files, for rpm to find what packages need.

%files
/usr
"""


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class Rpm(Packages):
    """The root file system has an RPM database, but none of the libraries that differ between distributions."""

    def rpm(self, root, *words):
        return run("rpm", "--root", root.path, "--force-debian", *words)

    def register(self, root, libraries="/usr/lib/x86_64-linux-gnu"):
        """Registers the libraries of the root file system as a package, so that rpm can check the dependencies against them."""
        tree, spec = self.workspace.file("bare"), self.workspace.file("bare.spec")
        shutil.copytree(root.file(libraries), tree + libraries, symlinks=True, ignore=lambda _, names: [name for name in names if ".so" not in name])
        with open(spec, "w") as out:
            out.write(BARE_SYSTEM)
        run("rpmbuild", "-bb", "--define", "_rpmdir " + self.workspace.path, "--define", "_topdir " + self.workspace.file("rpm"),
            "--define", "_build_name_fmt bare.rpm", "--define", "__spec_install_post %{nil}", "--define", "__check_files %{nil}",
            "--define", "_binary_payload w0.gzdio", "--buildroot", tree, "--noclean", spec)
        self.rpm(root, "--install", "--justdb", self.workspace.file("bare.rpm"))

    def test_the_installed_node_serves_requests_and_removing_the_package_keeps_its_data(self):
        root = Root(self.workspace)
        self.register(root)
        packages = rpms(PACKAGES, "ashlar", "ashlar-server")
        devel, = rpms(PACKAGES, "ashlar-devel")
        self.assertLess({"/usr/bin/pkg-config", "pkgconfig(libxxhash)"}, set(run("rpm", "--query", "--package", "--requires", devel).split()))
        self.rpm(root, "--install", *packages)
        self.assertEqual(self.rpm(root, "--verify", "ashlar", "ashlar-server"), "")
        self.serves(root)
        self.rpm(root, "--erase", "ashlar-server")
        self.assertFalse(os.path.exists(root.file("/usr/sbin/ashlard")))
        self.assertTrue(os.path.exists(root.file("/var/lib/ashlar/ledger")))

    def test_dnf_upgrades_the_released_packages_in_place(self):
        root = Root(self.workspace, over="released")
        self.register(root)
        self.rpm(root, "--install", *rpms(RELEASED, "ashlar", "ashlar-libs", "ashlar-server"))
        edited = root.read("/etc/ashlar/ashlar.yaml") + "  rack: shelf\n"
        root.write("/etc/ashlar/ashlar.yaml", edited)
        self.serves(root)
        run("dnf", "upgrade", "--assumeyes", "--installroot", root.path, "--releasever", "1", *rpms(PACKAGES, "ashlar", "ashlar-server"))
        self.assertEqual(sorted(self.rpm(root, "--query", "--all", "ashlar*").split()),
                         [os.path.basename(package)[:-4] for package in rpms(PACKAGES, "ashlar", "ashlar-server")])
        self.assertEqual(root.read("/etc/ashlar/ashlar.yaml"), edited)
        self.assertEqual(root.start().run("ashlar", "get", "greeting"), "good morning")
        self.assertEqual(root.stop(), 0)

    def test_a_package_declares_its_libraries_and_their_licences(self):
        said = run("rpm", "--query", "--package", "--queryformat", "%{LICENSE}\n", "--provides", "--licensefiles", *rpms(PACKAGES, "ashlar-server"))
        for pattern in r"Apache-2.0 AND .*BSL-1.0 AND LGPL-3.0-or-later", r"bundled\(zeromq\) = 4\.3\.4", r"/licenses/ashlar-server.*/zeromq.txt":
            self.assertRegex(said, pattern)

    @unittest.skipIf(oldest.reason_against(), oldest.reason_against())
    def test_the_packages_serve_a_tls_cluster_with_the_oldest_libraries(self):
        """That root has no shell for the scriptlets, but rpm checks the dependencies on its libraries."""
        root = oldest.oldest_root(self.workspace)
        self.register(root, "/usr/lib64")
        with self.assertRaisesRegex(AssertionError, r"GLIBCXX_3\.4\.30.* is needed by ashlar-server"):
            self.rpm(root, "--install", "--test", *rpms(RELEASED, "ashlar-libs", "ashlar-server"))
        self.rpm(root, "--install", "--noscripts", *rpms(PACKAGES, "ashlar", "ashlar-server", "ashlar-storage-engine-rocksdb"))
        playground = oldest.Playground(self, root, "/usr/bin/ashlar")
        self.assertEqual(playground.put_and_get(), "good morning")
        self.assertEqual(playground.stop(), 0)

    def test_dnf_installs_the_packages_from_a_web_server_with_the_commands_of_the_manual(self):
        root = Root(self.workspace)
        self.register(root)
        os.makedirs(root.file("/etc/yum.repos.d"))
        *written, install = self.offer().lines("dnf install").splitlines()
        root.run("bash", "-ec", "\n".join(written))
        # Run the host's dnf, because the root file system has none.
        run(*install.split(), "--installroot", root.path, "--releasever", "1", "--setopt", "reposdir=" + root.file("/etc/yum.repos.d"))
        self.assertIn("Key ID", self.rpm(root, "--query", "--info", "ashlar-server"), "the package is signed")
        self.serves(root)


if __name__ == "__main__":
    unittest.main()
