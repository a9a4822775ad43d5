"""Publishes the output of tools/package --repository as the manual describes, and installs from it with apt and dnf."""

import glob
import os
import pathlib
import shutil
import subprocess
import unittest
from unittest import mock

import roots
from harness import ROOT, Workspace, clean_environment
from offer import Offer
from roots import Root, run

CONTROL = "Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: me <me@example.org>\nDescription: %s\n"
SPEC = "Name: %s\nVersion: %s\nRelease: 1\nSummary: a store\nLicense: MIT\nBuildArch: noarch\n%%description\n%s\n%%files\n"


@unittest.skipIf(os.geteuid() != 0, "roots of their own need root")
class Repository(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        roots.enter_own_mounts()

    def setUp(self):
        missing = [one for one in ("apt-ftparchive", "createrepo_c", "gpg", "rpmsign", "dnf", "curl") if not shutil.which(one)]
        if missing:
            self.skipTest("needs " + ", ".join(missing))
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        for name in "tools/package", "packaging/repository":
            os.makedirs(os.path.dirname(self.workspace.file(name)), exist_ok=True)
            shutil.copy(os.path.join(ROOT, name), self.workspace.file(name))
        for folder in "build-packages", "gnupg", "web":
            os.mkdir(self.workspace.file(folder), 0o700)
        self.keyring = self.workspace.file("gnupg")
        self.addCleanup(subprocess.run, ["gpgconf", "--kill", "all"], env=self.environment())
        # The test's root file system has this machine's programs, but empty databases for dpkg, rpm and apt.
        with mock.patch.object(roots, "LOWEST", "/"):
            self.root = Root(self.workspace)
        for place in "/var/lib/dpkg", "/var/lib/rpm", "/etc/yum.repos.d", "/etc/apt/sources.list.d", "/etc/apt/keyrings":
            os.makedirs(self.root.file(place), exist_ok=True)
            run("mount", "-t", "tmpfs", "tmpfs", self.root.file(place), "-o", "mode=755")
        self.root.run("sh", "-ec", "cd /var/lib/dpkg; mkdir updates info triggers; touch status; rm -f /etc/apt/sources.list")
        self.offer = Offer(self, self.workspace.file("web"))

    def environment(self):
        return clean_environment(GNUPGHOME=self.keyring)

    def pack(self, version, description="a store"):
        """Builds empty packages with the names of the real ones."""
        place = self.workspace.file("build-packages")
        for name in "ashlar", "ashlar-server":
            tree = self.workspace.file("%s-%s" % (name, version))
            os.makedirs(tree + "/DEBIAN", exist_ok=True)
            with open(tree + "/DEBIAN/control", "w") as out:
                out.write(CONTROL % (name, version, description))
            run("dpkg-deb", "--build", tree, "%s/%s_%s_all.deb" % (place, name, version))
            run("rpmbuild", "-bb", "--define", "_rpmdir " + place, "--define", "_topdir " + self.workspace.file("rpm"), "--define",
                "_build_name_fmt %%{NAME}-%%{VERSION}.rpm", self.workspace.file(name + ".spec", SPEC % (name, version, description)))

    def publish(self, *words):
        return subprocess.run([self.workspace.file("tools/package"), "--repository", "web/ashlar", *words], cwd=self.workspace.path, text=True,
                              capture_output=True, env=self.environment())

    def follow(self, word):
        return self.root.run("bash", "-ec", self.offer.lines(word))

    def test_apt_and_dnf_install_and_upgrade_with_the_commands_of_the_manual(self):
        self.assertTrue(any("tools/package --repository " in one for one in self.offer.blocks))
        self.pack("1.2")
        first = self.publish()
        self.assertEqual((first.returncode, first.stderr), (0, ""))
        self.follow("apt install")
        self.assertEqual(self.root.run("dpkg-query", "--show", "--showformat", "${Version}", "ashlar-server"), "1.2")
        self.follow("dnf install")
        self.assertIn("ashlar-server-1.2", self.root.run("rpm", "--query", "ashlar-server"))
        self.pack("1.3")
        again = self.publish()
        self.assertEqual((again.returncode, again.stdout), (0, first.stdout), "the same key")
        self.root.run("sh", "-ec", "apt-get update; apt-get install --yes ashlar-server; dnf --refresh --assumeyes upgrade")
        self.assertEqual(self.root.run("dpkg-query", "--show", "--showformat", "${Version}", "ashlar-server"), "1.3")
        self.assertIn("ashlar-server-1.3", self.root.run("rpm", "--query", "ashlar-server"))
        self.root.run("apt-get", "install", "--yes", "--allow-downgrades", "ashlar-server=1.2")

    def test_a_rebuilt_package_is_published_only_with_a_higher_version_and_then_upgrades_the_old_one(self):
        def published():
            return {path: path.read_bytes() for path in pathlib.Path(self.workspace.file("web")).rglob("*") if path.is_file()}

        def clear(pattern):
            for path in glob.glob(self.workspace.file("build-packages/" + pattern)):
                os.remove(path)

        self.pack("1.2")
        self.assertEqual([self.publish().stderr for _ in range(2)], ["", ""], "the same build may be published again")
        self.follow("apt install")
        self.follow("dnf install")
        before = published()
        self.pack("1.2", "another build")
        for kind in "deb", "rpm":
            refused = self.publish()
            self.assertEqual(refused.returncode, 1)
            self.assertRegex(refused.stderr, r"\.%s is a different build with the same version.*--revision" % kind)
            self.assertEqual(published(), before)
            clear("*." + kind)
        self.pack("1.2+2", "another build")
        self.assertEqual(self.publish().stderr, "")
        self.root.run("sh", "-ec", "apt-get update; apt-get install --yes ashlar-server; dnf --refresh --assumeyes upgrade")
        self.assertEqual(self.root.run("dpkg-query", "--show", "--showformat", "${Version}", "ashlar-server"), "1.2+2")
        self.assertIn("ashlar-server-1.2+2", self.root.run("rpm", "--query", "ashlar-server"))
        self.root.run("apt-get", "install", "--yes", "--allow-downgrades", "ashlar-server=1.2")

    def test_packages_signed_with_another_key_are_refused(self):
        self.pack("1.2")
        self.assertEqual(self.publish().returncode, 0)
        self.follow("apt install")
        self.keyring = self.workspace.file("another")
        os.mkdir(self.keyring, 0o700)
        self.addCleanup(subprocess.run, ["gpgconf", "--kill", "all"], env=self.environment())
        lost = self.publish()
        self.assertEqual(lost.returncode, 1)
        self.assertIn("which is not in your gpg keyring", lost.stderr)
        self.assertIn("no secret key 'nobody'", self.publish("--key", "nobody").stderr)
        run("gpg", "--batch", "--quiet", "--passphrase", "", "--quick-generate-key", "somebody", "rsa3072", "sign", "never", env=self.environment())
        self.pack("1.3")
        other = self.publish("--key", "somebody")
        self.assertEqual(other.returncode, 0, other.stderr)
        self.assertIn("clients must fetch ashlar.asc again", other.stdout)
        with self.assertRaisesRegex(AssertionError, "NO_PUBKEY"):
            self.root.run("apt-get", "update", "--error-on=any")


if __name__ == "__main__":
    unittest.main()
