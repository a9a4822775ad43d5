"""The packaged nightly backup is disabled by default, and one command enables it."""

import json
import os
import unittest

from harness import ROOT, wait_until
from machine import Machine, reason_against

UNITS = "/usr/local/lib/systemd/system/ashlar-backup."
PLACE = "/var/lib/ashlar-backup"


class NightlyBackup(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        reason = reason_against()
        if reason:
            raise unittest.SkipTest(reason)
        cls.machine = Machine()
        cls.addClassCleanup(cls.machine.close)
        cls.machine.install()
        for name in ("ashlar.yaml", "systemd/install_service"):
            with open(os.path.join(ROOT, "packaging", name), encoding="utf-8") as text:
                cls.machine.write("/root/packaging/" + name, text.read())
        cls.machine("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")

    def tearDown(self):
        self.machine("systemctl", "disable", "--now", "ashlar-backup.timer")
        self.machine("systemctl", "reset-failed", "ashlar-backup")

    def ok(self, *words):
        done = self.machine(*words)
        self.assertEqual(done.returncode, 0, (words, done.stdout, done.stderr, self.journal()))
        return done.stdout

    def journal(self):
        return self.machine("journalctl", "--unit", "ashlar-backup", "--output", "cat").stdout

    def backups(self):
        return [one["backup"] for one in json.loads(self.ok("ashlar", "backup", "list", "--from", PLACE, "--json"))["backups"]]

    def test_the_backup_units_are_valid_and_the_timer_is_disabled_by_default(self):
        done = self.machine("systemd-analyze", "verify", "--man=no", UNITS + "service", UNITS + "timer")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertEqual(self.machine("systemctl", "is-enabled", "ashlar-backup.timer").stdout, "disabled\n")

    def serve(self):
        self.ok("systemctl", "start", "ashlard")
        wait_until("the node to serve", lambda: self.machine("ashlar", "put", "k", "v").returncode == 0)

    def edit(self, lines):
        """Adds these lines to the unit, as `systemctl edit ashlar-backup` would."""
        self.machine.write("/etc/systemd/system/ashlar-backup.service.d/override.conf", "[Service]\n" + lines)
        self.ok("systemctl", "daemon-reload")

    def test_the_backup_unit_accepts_storage_commands_instead_of_a_directory(self):
        self.serve()
        self.ok("mkdir", "-p", "/srv/store")
        at = '"/srv/store/$ASHLAR_BACKUP_FILE"'
        commands = {"TO": "cat > " + at, "FROM": "cat " + at, "DELETE": "rm " + at,
                    "LIST": r'find /srv/store -type f -printf "%%s;%%f\\n"'}
        self.edit("Environment=ASHLAR_BACKUP_DIRECTORY=\n" + "".join(
            "Environment='ASHLAR_BACKUP_%s_COMMAND=%s'\n" % command for command in commands.items()))
        self.ok("systemctl", "start", "ashlar-backup")
        self.assertEqual(len([name for name in self.ok("ls", "/srv/store").split() if name.endswith(".backup")]), 1)

    def test_the_backup_unit_backs_up_the_local_node_and_prunes_old_backups(self):
        self.serve()
        self.edit('Environment="BACKUP_KEEP=--keep-last 1"\n')
        self.ok("systemctl", "start", "ashlar-backup")
        (first,) = self.backups()
        self.assertEqual(self.ok("ashlar", "backup", "get", "k", "--from", PLACE), "v")
        self.assertEqual(self.ok("stat", "-c", "%a", PLACE), "700\n")
        wait_until("another second", lambda: self.ok("date", "-u", "+%Y%m%d-%H%M%S").strip() > first)
        self.ok("systemctl", "start", "ashlar-backup")
        (second,) = self.backups()
        self.assertGreater(second, first)
        # A failed backup fails the unit, so that monitoring of systemd units notices it.
        self.ok("systemctl", "stop", "ashlard")
        self.assertNotEqual(self.machine("systemctl", "start", "ashlar-backup").returncode, 0)
        self.assertEqual(self.machine("systemctl", "is-failed", "ashlar-backup").stdout, "failed\n")
        self.assertEqual(self.backups(), [second])
        self.ok("systemctl", "enable", "--now", "ashlar-backup.timer")
        self.assertEqual(self.ok("systemctl", "is-active", "ashlar-backup.timer"), "active\n")


if __name__ == "__main__":
    unittest.main()
