"""Installs the .rpm packages in a minimal root file system, with rpm and with dnf. tools/package --test runs these cases."""

import glob
import os
import shutil
import unittest

from cases_packages import WANTED, Packages, load_tests  # noqa: F401
from roots import PACKAGES, Root, debs, run

BARE_SYSTEM = """
Name: bare-system
Version: 1
Release: 1
Summary: What the bare root has
License: none
AutoReq: no
Provides: /bin/sh rtld(GNU_HASH)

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

    def register(self, root):
        """Registers the existing files of the root file system as a package, so that rpm can check the dependencies against them."""
        tree, spec = self.workspace.file("bare"), self.workspace.file("bare.spec")
        libraries = "/usr/lib/x86_64-linux-gnu"
        os.makedirs(tree + libraries)
        os.makedirs(tree + "/usr/sbin")
        for pattern in ("thrift", "yaml-cpp", "spdlog", "fmt", "boost_"):
            for path in glob.glob(root.file("%s/lib%s*" % (libraries, pattern))):
                os.remove(path)
        for path in [*glob.glob(root.file(libraries + "/*.so*")), root.file("/usr/sbin/useradd"), root.file("/usr/sbin/groupadd")]:
            if os.path.isfile(path):
                shutil.copy(path, tree + os.path.dirname(path)[len(root.path):], follow_symlinks=False)
        with open(spec, "w") as out:
            out.write(BARE_SYSTEM)
        run("rpmbuild", "-bb", "--define", "_rpmdir " + self.workspace.path, "--define", "_topdir " + self.workspace.file("rpm"),
            "--define", "_build_name_fmt bare.rpm", "--define", "__spec_install_post %{nil}", "--define", "__check_files %{nil}",
            "--define", "_binary_payload w0.gzdio", "--buildroot", tree, "--noclean", spec)
        self.rpm(root, "--install", "--justdb", self.workspace.file("bare.rpm"))

    def test_the_installed_node_serves_requests_and_removing_the_package_keeps_its_data(self):
        root = Root(self.workspace)
        self.register(root)
        version = os.path.basename(debs(PACKAGES, "ashlar")[0]).split("_")[1]
        packages = [glob.glob("%s/%s-%s-*.%s.rpm" % (PACKAGES, name, version, os.uname().machine))[0]
                    for name in ("ashlar", "ashlar-libs", "ashlar-server")]
        devel, = glob.glob("%s/ashlar-devel-%s-*.rpm" % (PACKAGES, version))
        self.assertLess({"/usr/bin/pkg-config", "pkgconfig(libxxhash)"}, set(run("rpm", "--query", "--package", "--requires", devel).split()))
        with self.assertRaisesRegex(AssertionError, "ashlar-libs.* is needed by ashlar-server"):
            self.rpm(root, "--install", packages[2])
        self.rpm(root, "--install", *packages)
        self.assertEqual(self.rpm(root, "--verify", "ashlar", "ashlar-server"), "")
        self.serves(root)
        self.rpm(root, "--erase", "ashlar-server")
        self.assertFalse(os.path.exists(root.file("/usr/sbin/ashlard")))
        self.assertTrue(os.path.exists(root.file("/var/lib/ashlar/ledger")))

    def test_dnf_installs_the_packages_from_a_web_server_with_the_commands_of_the_manual(self):
        root = Root(self.workspace)
        self.register(root)
        os.makedirs(root.file("/etc/yum.repos.d"))
        *written, install = self.offer().lines("dnf install").splitlines()
        root.run("bash", "-ec", "\n".join(written))
        # Run the host's dnf, because the root file system has none.
        run(*install.split(), "--installroot", root.path, "--releasever", "1", "--setopt", "reposdir=" + root.file("/etc/yum.repos.d"))
        self.assertIn("Key ID", self.rpm(root, "--query", "--info", "ashlar-libs"), "what the others need has come with them, signed")
        self.serves(root)


if __name__ == "__main__":
    unittest.main()
