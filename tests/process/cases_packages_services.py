"""Tests what the packages do to the services of the package `ashlar`, under a real systemd. See cases_packages.py."""

import contextlib
import os
import shutil
import unittest

import machine
from cases_packages import WANTED, Packages, load_tests  # noqa: F401
from roots import PACKAGES, Root, debs, rpms

RUNNING = ("ashlar-autoscale.service", "ashlar-mirror@orders.service", "ashlar-backup.timer")
STOPPED = "ashlar-mirror@carts.service"
BACKUP = "ashlar-backup.service"
# The commands of the services would need clusters, and are tested elsewhere.
WAITS = "[Service]\nExecStartPre=\nExecStopPost=\nExecStart=\nExecStart=sleep infinity\n"


class Services(Packages):
    def boot(self, package):
        if reason := machine.reason_against():
            self.skipTest(reason)
        root = Root(self.workspace, over=None if WANTED == "short" else "systemd")
        shutil.copy(package, root.file("/root/package" + os.path.splitext(package)[1]))
        with contextlib.suppress(FileNotFoundError):
            os.remove(root.file("/usr/sbin/policy-rc.d"))  # Container images use this file to forbid starting services.
        for unit in ("ashlar-autoscale.service", "ashlar-mirror@.service", BACKUP):
            root.write("/etc/systemd/system/%s.d/waits.conf" % unit, WAITS)
        root.write("/etc/ashlar/mirror-orders.env", "")
        self.machine = machine.Machine(root.path)
        self.addCleanup(self.machine.close)

    def does(self, *words):
        done = self.machine(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def facts(self, name, *units):
        return [self.does("systemctl", "show", "--value", "--property", name, unit).strip() for unit in units]

    def installs_upgrades_and_removes(self, install, remove):
        self.does(*install)
        self.assertEqual(self.facts("ActiveState", *RUNNING), ["inactive"] * 3, "an installation starts nothing")
        self.does("systemctl", "enable", "--now", *RUNNING)
        self.does("systemctl", "enable", STOPPED)
        self.does("systemctl", "start", "--no-block", BACKUP)
        before = self.facts("InvocationID", *RUNNING)
        backup = self.facts("MainPID", BACKUP)

        self.does(*install)
        self.assertEqual(self.facts("ActiveState", *RUNNING, STOPPED), ["active"] * 3 + ["inactive"])
        self.assertEqual(set(before) & set(self.facts("InvocationID", *RUNNING)), set(), "an upgrade restarts what is running")
        self.assertEqual(self.facts("MainPID", BACKUP), backup, "but does not interrupt a backup")
        self.assertNotEqual(backup, ["0"])

        self.does(*remove)
        self.assertEqual(self.does("systemctl", "list-units", "--no-legend", "--state=active,activating", "ashlar-*"), "")

    def links(self):
        return self.does("find", "/etc/systemd/system", "-type", "l", "-name", "ashlar-*")


class DebianServices(Services):
    def test_an_upgrade_restarts_the_services_and_a_removal_stops_them(self):
        self.boot(debs(PACKAGES, "ashlar")[0])
        install = ("dpkg", "--install", "/root/package.deb")
        self.installs_upgrades_and_removes(install, ("dpkg", "--remove", "ashlar"))
        self.does(*install)
        self.assertEqual(self.facts("ActiveState", *RUNNING), ["active"] * 3, "they were still enabled")
        self.does("dpkg", "--purge", "ashlar")
        self.assertEqual(self.links(), "")


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class RpmServices(Services):
    def test_an_upgrade_restarts_the_services_and_a_removal_stops_them(self):
        self.boot(rpms(PACKAGES, "ashlar")[0])
        self.installs_upgrades_and_removes(("rpm", "--force-debian", "--upgrade", "--replacepkgs", "--nodeps", "/root/package.rpm"),
                                           ("rpm", "--force-debian", "--erase", "ashlar"))
        self.assertEqual(self.links(), "")


if __name__ == "__main__":
    unittest.main()
