"""The unit ashlar-mirror@.service under a real systemd, set up as docs/disaster_recovery.md says."""

import os
import unittest

from harness import ROOT, wait_until
from machine import Machine, reason_against

UNIT = "ashlar-mirror@orders"


class Service(unittest.TestCase):
    """The node of the test machine is the mirror's target, and a playground is its source."""

    def setUp(self):
        if reason := reason_against():
            self.skipTest(reason)
        self.machine = Machine()
        self.addCleanup(self.machine.close)
        self.machine.install()
        for name in ("ashlar.yaml", "systemd/install_service"):
            with open(os.path.join(ROOT, "packaging", name), encoding="utf-8") as text:
                self.machine.write("/root/packaging/" + name, text.read())
        self.machine("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")
        self.ok("systemctl start ashlard")
        self.eventually("ashlar table create orders --replicas 1")
        self.ok("systemd-run --unit source ashlar playground --nodes 1 --keep /root/source")
        self.eventually(". /root/source/env && ashlar table create orders --replicas 1 --changes 1h")

    def ok(self, script):
        done = self.machine("sh", "-c", script)
        self.assertEqual(done.returncode, 0, (script, done.stdout, done.stderr, self.machine("journalctl", "--output", "cat").stdout[-3000:]))
        return done.stdout.strip()

    def eventually(self, script):
        wait_until(script, lambda: self.machine("sh", "-c", script).returncode == 0)

    def state(self, name):
        return self.ok(f"systemctl show --value --property {name} {UNIT}")

    def test_the_unit_mirrors_restarts_after_a_crash_and_stays_down_after_a_promotion(self):
        addresses = self.ok(". /root/source/env && env | grep -E '^ASHLAR_(ENDPOINTS|ADMIN)='")
        self.machine.write("/etc/ashlar/mirror-orders.env", addresses + "\n")
        self.assertNotEqual(self.machine("systemctl", "start", UNIT).returncode, 0, "without --into it would log the table's data")

        self.machine.write("/etc/ashlar/mirror-orders.env", addresses + "\nMIRROR_OPTIONS=--into 127.0.0.1\n")
        self.ok(f"systemctl stop {UNIT} && systemctl enable --now {UNIT}")
        self.ok(". /root/source/env && ashlar put -t orders first tea")
        self.eventually('[ "$(ashlar get -t orders first)" = tea ]')

        # A failback saves values in the working directory, so that must be writable within the unit's sandbox.
        self.ok(f"nsenter --target {self.state('MainPID')} --mount --root --wd touch saved && test -e /var/lib/ashlar-mirror/saved")

        self.ok(f"systemctl kill --signal KILL {UNIT}")
        self.ok(". /root/source/env && ashlar put -t orders second milk")
        self.eventually('[ "$(ashlar get -t orders second)" = milk ]')

        self.ok("ashlar table promote orders")
        wait_until("the unit to give up", lambda: self.state("ActiveState") == "failed")
        self.assertEqual(self.state("ExecMainStatus"), "6")
        self.ok("ashlar put -t orders third sugar")


if __name__ == "__main__":
    unittest.main()
