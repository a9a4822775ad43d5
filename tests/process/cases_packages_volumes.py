"""Upgrades the packages of the last release in place, under a real systemd, on a node whose data is on a volume of its own."""

import contextlib
import os
import shutil
import unittest

import machine
import roots
from cases_packages import WANTED, Packages, load_tests  # noqa: F401
from harness import command_again, wait_until


@unittest.skipUnless(os.path.exists(roots.LATEST), "tools/package --test builds the packages of the last release")
class UpgradeOnAVolume(Packages):
    long = True

    def setUp(self):
        super().setUp()
        if machine.reason_against():
            self.skipTest(machine.reason_against())
        root = roots.Root(self.workspace, over=None if WANTED == "short" else "systemd")
        for name, directory in ("latest", roots.LATEST), ("today", roots.PACKAGES):
            os.mkdir(root.file("/root/" + name))
            for deb in roots.debs(directory, "ashlar", "ashlar-server"):
                shutil.copy(deb, root.file("/root/" + name))
        with contextlib.suppress(FileNotFoundError):
            os.remove(root.file("/usr/sbin/policy-rc.d"))
        self.machine = machine.Machine(root.path)
        self.addCleanup(self.machine.close)

    def sh(self, script):
        done = command_again(lambda: self.machine("sh", "-ec", script))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr + self.machine("journalctl", "--lines=20", "--unit=ashlard").stdout)
        return done.stdout

    def upgrade(self, point):
        """Mounts a volume, installs the last release, stores a key and upgrades."""
        self.machine.write("/etc/fstab", "/volume %s none bind,nofail 0 0\n" % point)
        self.sh("mkdir -p %s /volume/lost+found; mount %s; systemctl daemon-reload; dpkg --install /root/latest/*.deb" % (point, point))
        self.assertIn(roots.LATEST_VERSION, self.sh("ashlard --version"))
        self.sh("ashlar put order-1 paid")
        self.sh("dpkg --install /root/today/*.deb")
        self.assertNotIn("deleted", self.sh("readlink /proc/$(systemctl show --value --property=MainPID ashlard)/exe"))
        self.assertEqual(self.sh("ashlar get order-1"), "paid")

    def test_a_volume_at_the_default_directory(self):
        self.upgrade("/var/lib/ashlar")
        self.assertEqual(self.sh("systemctl stop ashlard; umount /var/lib/ashlar; systemctl start ashlard; ashlar get order-1"), "paid")

    def test_a_volume_at_another_directory_whose_mount_point_the_last_release_has_used(self):
        self.machine.write("/etc/ashlar/conf.d/data.yaml", "node: {data_directory: /data/ashlar}\n")
        self.machine.write("/etc/systemd/system/ashlard.service.d/override.conf", "[Service]\nReadWritePaths=/data/ashlar\n")
        self.sh("mkdir -p /data/ashlar /volume/ashlar")
        self.sh("dpkg --install /root/latest/*.deb; systemctl stop ashlard; test -e /data/ashlar/ledger; dpkg --remove ashlar-server")
        self.upgrade("/data")
        self.sh("systemctl stop ashlard; umount /data; systemctl start --no-block ashlard")
        wait_until("the service to wait", lambda: "at /data, which is not mounted" in self.sh("journalctl --unit=ashlard"))
        self.assertEqual(self.sh("mount /data; systemctl start ashlard; ashlar get order-1"), "paid")

    def test_an_upgrade_says_why_a_node_below_an_obsolete_line_of_fstab_stays_down(self):
        self.machine.write("/etc/fstab", "/dev/sdb /data ext4 noauto 0 0\n")
        self.machine.write("/etc/ashlar/conf.d/data.yaml", "node: {data_directory: /data/ashlar}\n")
        self.machine.write("/etc/systemd/system/ashlard.service.d/override.conf", "[Service]\nReadWritePaths=/data/ashlar\n")
        self.sh("mkdir -p /data/ashlar; dpkg --install /root/latest/*.deb; ashlar put order-1 paid")
        self.machine.write("/etc/systemd/system/ashlard.service.d/short.conf", "[Service]\nTimeoutStartSec=2\n")
        self.assertIn("mounting would hide that data", self.sh("dpkg --install /root/today/*.deb 2>&1"))
        self.sh("rm /etc/fstab /etc/systemd/system/ashlard.service.d/short.conf; systemctl daemon-reload; systemctl restart ashlard")
        self.assertEqual(self.sh("ashlar get order-1"), "paid")

    def test_a_purge_keeps_the_files_behind_a_link_if_no_node_has_run_there(self):
        self.sh("mkdir -p /shared/ledger /shared/feed; touch /shared/ledger/books /shared/feed/news; ln -s /shared /var/lib/ashlar")
        self.sh("dpkg --install /root/today/*.deb; dpkg --purge ashlar-server")
        self.assertEqual(self.sh("find /shared -type f -user root | sort"), "/shared/feed/news\n/shared/ledger/books\n")
