"""The installed unit under a real systemd, which runs on a test machine of its own (machine.py)."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

from certificates import Authority, read
from harness import BUILD, ROOT, SLOWEST_ANSWER, command_again, manual_section, wait_until
from machine import Machine, reason_against

CONFIG = "/etc/ashlar/ashlar.yaml"


class Service(unittest.TestCase):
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
        cls.installed = cls.machine("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")

    def setUp(self):
        self.configure("")
        self.drop_in("")

    def tearDown(self):
        self.machine("systemctl", "stop", "ashlard")
        self.machine("systemctl", "reset-failed", "ashlard")

    def configure(self, text):
        self.machine.write(CONFIG, text)

    def drop_in(self, text):
        self.machine.write("/etc/systemd/system/ashlard.service.d/test.conf", "[Service]\n" + text)
        self.machine("systemctl", "daemon-reload")

    def start(self):
        done = self.machine("systemctl", "start", "ashlard")
        self.assertEqual(done.returncode, 0, self.service_status())

    def ashlar(self, *words):
        """Runs the CLI with a long timeout, because the machine may be busy."""
        return command_again(lambda: self.machine("env", "ASHLAR_TIMEOUT=" + SLOWEST_ANSWER, "ashlar", *words))

    def service_status(self):
        return self.machine("systemctl", "status", "--lines=50", "--full", "ashlard").stdout

    def fact(self, name):
        return self.machine("systemctl", "show", "--value", "--property", name, "ashlard").stdout.strip()

    def journal(self, *matches):
        """Returns the journal so far. A line arrives there a moment after the event that it reports."""
        return self.machine("journalctl", "--unit", "ashlard", "--output", "cat", *matches).stdout

    def wait_journal(self, word, *matches):
        wait_until("the journal to say: " + word, lambda: re.search(word, self.journal(*matches)))

    def serves(self):
        self.assertEqual(self.ashlar("put", "k", "v").returncode, 0)
        self.assertEqual(self.ashlar("get", "k").stdout, "v")

    def test_meson_install_provides_what_the_service_needs(self):
        self.assertEqual((self.installed.returncode, self.installed.stderr), (0, "Creating group 'ashlar' with GID %s.\n"
                         "Creating user 'ashlar' (Ashlar) with UID %s and GID %s.\n" % tuple(
                             self.machine("id", word, "ashlar").stdout.strip() for word in ("-g", "-u", "-g"))))
        self.machine("rm", CONFIG)
        again = self.machine("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")
        self.assertEqual(again.returncode, 0, again.stderr)
        self.start()
        shown = self.ashlar("config", "show", "node.data_directory").stdout
        self.assertRegex(shown, r"/var/lib/ashlar +" + CONFIG, "it reads what was written")

    def test_installed_service_serves_as_an_unprivileged_user_and_reports_its_health(self):
        self.start()
        self.serves()
        process = "/proc/%s/" % self.fact("MainPID")
        with open(self.machine.path(process + "status"), encoding="ascii") as status:
            facts = dict(line.rstrip("\n").split(":\t", 1) for line in status if ":\t" in line)
        self.assertNotEqual(facts["Uid"].split()[0], "0")
        self.assertEqual((int(facts["CapBnd"], 16), facts["NoNewPrivs"], facts["Seccomp"]), (0, "1", "2"))
        namespaces = self.machine("readlink", "/proc/1/ns/user", process + "ns/user").stdout.split()
        self.assertEqual(namespaces, namespaces[:1] * 2, "hardened systems disable user namespaces")
        wait_until("its health", lambda: "serving: all consistency levels are available" in self.fact("StatusText"))
        self.assertEqual(self.machine("stat", "-c", "%U %a", "/var/lib/ashlar").stdout, "ashlar 700\n")

    def test_the_journal_entries_have_priorities_and_structured_fields(self):
        self.start()
        self.assertEqual(self.ashlar("table", "create", "orders").returncode, 0)
        self.wait_journal(r"^table 'orders' created, id \d+\n$", "ASHLAR_TABLE=orders", "ASHLAR_NODE=machine")
        self.wait_journal("serving after", "PRIORITY=6", "ASHLAR_CLUSTER=ashlar")
        self.assertEqual(self.ashlar("table", "drop", "orders", "--yes").returncode, 0)

    def test_a_node_that_hangs_is_restarted_by_the_watchdog(self):
        self.drop_in("WatchdogSec=10s\nTimeoutAbortSec=1s\nRestartSec=100ms\n")
        self.start()
        before = self.fact("MainPID")
        self.machine("kill", "-STOP", before)
        wait_until("the restart", lambda: self.fact("NRestarts") == "1" and self.fact("ActiveState") == "active")
        self.assertNotEqual(self.fact("MainPID"), before)
        self.wait_journal("Watchdog timeout")
        self.serves()

    def test_a_reload_applies_the_configuration_or_reports_the_error(self):
        self.start()
        self.configure("limits:\n  idle_timeout: 9 min\n")
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.service_status())
        self.assertRegex(self.ashlar("config", "show", "limits.idle_timeout").stdout, r"9 min +" + CONFIG)
        self.configure("limits:\n  idle_timeuot: 8 min\n")
        self.assertNotEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0)
        mistake = CONFIG + ":2: unknown setting limits.idle_timeuot (did you mean limits.idle_timeout?)"
        wait_until("its line in the status", lambda: mistake in self.service_status())
        self.machine("kill", "-HUP", self.fact("MainPID"))
        wait_until("its word", lambda: "a restart would fail: " + mistake in self.fact("StatusText"))
        self.serves()

    def secured(self, bundle):
        self.configure("node: {name: machine}\nsecurity: {mode: required, bundle: %s}\n" % bundle)

    def client_with_keys(self):
        """Creates a CA and this node's certificate in /root/keys, and returns the CLI options of the admin client."""
        self.machine("rm", "-rf", "/root/keys")
        for words in ("init",), ("node", "machine", "--address", "127.0.0.1"):
            made = self.ashlar("cert", *words, "--dir", "/root/keys")
            self.assertEqual(made.returncode, 0, made.stderr)
        return "--tls-dir", "/root/keys/client-admin"

    def test_a_private_key_that_other_users_can_read_is_refused(self):
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.machine("install", "-o", "ashlar", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.service_status())
        checked = self.machine("ashlard", "--check-config")
        self.assertEqual((checked.returncode, checked.stdout), (0, "ok\n"), "root checks it: " + checked.stderr)
        self.machine("chmod", "644", own)
        self.assertNotEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, "others can read it now")
        wait_until("what to do in the status", lambda: "`chmod 0600 %s`" % own in self.service_status())
        self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_certificate_files_installed_by_root_become_owned_by_the_service_user(self):
        """At a start and at a reload, systemd makes the service user the owner of the certificate file. A file outside /etc/ashlar keeps its
        owner, because other programs may share it."""
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.addCleanup(self.machine, "rm", "-f", own)
        self.machine("install", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.service_status())
        self.machine("install", "-m", "600", "/root/keys/node-machine.pem", own)
        self.assertEqual(self.machine("stat", "-c", "%U", own).stdout, "root\n")
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.service_status())
        self.assertEqual(self.machine("stat", "-c", "%U", own).stdout, "ashlar\n")
        self.machine("systemctl", "stop", "ashlard")
        self.secured("/root/keys/node-machine.pem")
        self.machine("systemctl", "start", "ashlard")
        self.assertEqual(self.machine("stat", "-c", "%U", "/root/keys/node-machine.pem").stdout, "root\n")

    def test_installed_service_may_run_as_another_user(self):
        """The test changes the service's user, as `systemctl edit ashlard` would, and then changes it back. The node must keep its data."""
        self.assertEqual(self.machine("useradd", "--system", "--user-group", "dba").returncode, 0)
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.addCleanup(self.machine, "rm", "-f", own)
        self.machine("install", "-o", "ashlar", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.service_status())
        for lines, user in ("User=dba\n", "dba"), ("User=dba\nGroup=dba\n", "dba"), ("", "ashlar"):
            with self.subTest(lines):
                self.machine("systemctl", "stop", "ashlard")
                self.drop_in(lines)
                self.start()
                self.assertEqual(self.machine("stat", "-c", "%U", "/proc/" + self.fact("MainPID"), "/var/lib/ashlar/ledger", own).stdout,
                                 (user + "\n") * 3)
                self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_the_certificate_file_may_be_a_systemd_credential(self):
        client = self.client_with_keys()
        credential = "LoadCredential=node.pem:/root/keys/node-machine.pem"
        tried = self.machine("systemd-run", "--wait", "--pipe", "--property=User=ashlar", "--property=" + credential,
                             "sh", "-c", "cat $CREDENTIALS_DIRECTORY/node.pem")
        if "PRIVATE KEY" not in tried.stdout:
            self.skipTest("systemd gives credentials to no user but root on this machine")
        self.drop_in(credential)
        self.secured("node.pem")
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.service_status())
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.service_status())
        self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_the_local_cli_and_the_health_check_work_with_an_expired_server_certificate_of_another_ca(self):
        """The node's certificate has expired and is valid only for servers. The local CLI and the health check must still work, because a failed
        health check causes a restart, which would not fix the certificate."""
        with tempfile.TemporaryDirectory() as folder:
            own = Authority(folder + "/own")
            key, certificate = own.issue("machine", "node", "serverAuth", begins="20200101000000Z", ends="20210101000000Z")
            for name, path in ("tls.key", key), ("tls.crt", certificate), ("ca.crt", own.certificate):
                self.machine.write("/etc/ashlar/" + name, read(path))
        self.machine("chown", "ashlar", "/etc/ashlar/tls.key")
        self.machine("chmod", "600", "/etc/ashlar/tls.key")
        self.configure("node: {name: machine}\nsecurity: {mode: required, certificate: /etc/ashlar/tls.crt, key: /etc/ashlar/tls.key, "
                       "authority: /etc/ashlar/ca.crt}\n")
        self.start()
        self.serves()
        for name in "healthy", "reachable":
            shutil.copy(os.path.join(ROOT, "packaging", "container", name), self.machine.path("/root"))
        self.assertEqual(self.machine("env", "LOOPBACK_ONLY=yes", "/root/healthy").returncode, 0, self.service_status())
        self.assertIn("no client outside this container", self.machine("/root/healthy").stdout)

    def test_the_unit_is_valid(self):
        done = self.machine("systemd-analyze", "verify", "--man=no", "/usr/local/lib/systemd/system/ashlard.service")
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_all_nodes_of_a_machine_share_a_memory_limit_and_obey_the_reload_command_of_the_manual(self):
        self.addCleanup(self.machine, "rm", "-rf", "/etc/ashlar/nodes", "/var/lib/ashlar")
        self.addCleanup(self.machine, "systemctl", "disable", "--now", "ashlar.target", "ashlard@2")
        self.machine("rm", "-rf", "/var/lib/ashlar")
        self.assertEqual(self.machine("ashlar", "machine", "setup", "--nodes", "2").returncode, 0)
        self.assertEqual(self.machine("systemctl", "start", "ashlard", "ashlard@2").returncode, 0, self.service_status())
        groups = self.machine("systemctl", "show", "--value", "--property=ControlGroup", "ashlard", "ashlard@2").stdout.split()
        self.assertEqual(len(groups), 2)
        shared, = {os.path.basename(os.path.dirname(group)) for group in groups}
        limit = int(self.machine("systemctl", "show", "--value", "--property=MemoryMax", shared).stdout)
        self.assertAlmostEqual(limit / (os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")), 0.9, places=2)

        reload = re.search(r" {4}sudo (systemctl reload .*)", manual_section("operations", "Change settings"))[1]
        log = re.search(r"(journalctl -u \S+) -p warning", manual_section("operations", "Manage the service"))[1]
        self.assertEqual(self.machine("sh", "-c", reload).returncode, 0, self.service_status())
        for node in "machine", "machine-n2":
            wait_until("the reload of " + node, lambda: "was reloaded" in self.machine("sh", "-c", "%s ASHLAR_NODE=%s" % (log, node)).stdout)

    def test_installed_service_starts_after_the_clock_is_synchronised(self):
        self.assertLess({"time-set.target", "time-sync.target"}, set(self.fact("After").split()))

    def test_a_reload_works_if_the_kill_program_is_not_installed(self):
        self.start()
        self.configure("limits:\n  idle_timeout: 8 min\n")
        # Hide /usr/bin/kill. It belongs to the package procps, which may not be installed.
        self.assertEqual(self.machine("mount", "--bind", "/dev/null", "/usr/bin/kill").returncode, 0)
        try:
            self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.service_status())
        finally:
            self.machine("umount", "/usr/bin/kill")
        self.assertIn("8 min", self.ashlar("config", "show", "limits.idle_timeout").stdout)

    def lay(self, script):
        """Removes the default data directory, and runs a shell script that sets up other directories or links. They are removed after the
        test."""
        self.addCleanup(self.machine, "sh", "-c", "rm -rf /var/lib/ashlar /data /home/*")
        done = self.machine("sh", "-ec", "rm -rf /var/lib/ashlar; mkdir -p -m 755 /data; mkdir -p -m 700 /home/me; " + script)
        self.assertEqual(done.returncode, 0, done.stderr)

    def keeps_its_data_in(self, directory):
        self.start()
        self.serves()
        self.assertEqual(self.machine("stat", "-c", "%U", directory + "/ledger").stdout, "ashlar\n")

    def test_the_data_directory_may_be_a_link(self):
        self.lay("mkdir /data/ashlar; ln -s /data/ashlar /var/lib/ashlar")
        self.refused("sudo install -d -o ashlar -g ashlar -m 700 /data/ashlar")
        self.machine("install", "-d", "-o", "ashlar", "/data/ashlar")
        self.keeps_its_data_in("/data/ashlar")

    def test_a_link_to_a_missing_data_directory_is_reported(self):
        self.lay("ln -s /data/ashlar /var/lib/ashlar")
        self.refused("the data directory /var/lib/ashlar is a dangling symbolic link")

    def test_data_files_with_the_wrong_owner_become_owned_by_the_service_user(self):
        self.start()
        self.serves()
        self.assertEqual(self.ashlar("table", "create", "followed", "--changes", "1h").returncode, 0)
        self.assertEqual(self.ashlar("put", "k", "v", "--table", "followed").returncode, 0)
        self.machine("systemctl", "stop", "ashlard")
        self.machine("chown", "-R", "root:root", "/var/lib/ashlar")
        self.assertEqual(self.machine("ashlard", "--give-to", "ashlar").returncode, 0)
        self.assertEqual(self.machine("find", "/var/lib/ashlar", "!", "-user", "ashlar").stdout, "", "node_file_names.h lists every file")
        self.start()
        self.assertEqual(self.ashlar("get", "k").stdout, "v")

    def test_a_directory_without_the_data_of_a_node_is_left_alone_and_the_message_says_what_to_do(self):
        self.lay("mkdir /data/empty /data/postgres; touch /data/postgres/file")
        for directory, advised in ("/data", "/data/ashlar"), ("/data/empty", "/data/empty"), ("/data/missing", "/data/missing"):
            self.configure("node: {data_directory: %s}\n" % directory)
            self.drop_in("ReadWritePaths=-%s\n" % directory)
            self.refused("volume that is not mounted", "sudo install -d -o ashlar -g ashlar -m 700 " + advised)
        self.assertEqual(self.machine("find", "/data", "-user", "ashlar", "-o", "-name", "missing").stdout, "")

    def test_the_files_of_others_in_the_data_directory_keep_their_owner(self):
        self.lay("mkdir -p -m 700 /var/lib/ashlar/lost+found /var/lib/ashlar/backups; touch /var/lib/ashlar/backups/manifest")
        self.keeps_its_data_in("/var/lib/ashlar")
        self.assertEqual(len(self.machine("find", "/var/lib/ashlar", "-user", "root").stdout.split()), 3)
        self.assertIn("ashlar can access", self.ashlar("doctor", "--json").stdout)

    def test_the_service_waits_for_a_late_volume_even_if_the_node_may_write_to_the_mount_point(self):
        self.addCleanup(self.machine.write, "/etc/fstab", "")
        self.machine.write("/etc/fstab", "/data/volume /data/late none bind,nofail 0 0\n")
        for script, directory in (("true", "/data/late"), ("ln -s /data/late /var/lib/ashlar", "/var/lib/ashlar"),
                                  ("install -d -o ashlar /var/lib/ashlar; ln -s /data/late /var/lib/ashlar/engine", "/var/lib/ashlar")):
            with self.subTest(script):
                self.lay("rm -rf /data/*; install -d -o ashlar /data/late /data/volume; " + script)
                self.configure("node: {data_directory: %s}\n" % directory)
                self.drop_in("ReadWritePaths=/data/late\n")
                waits = self.journal().count("waiting, because")
                self.machine("systemctl", "start", "--no-block", "ashlard")
                wait_until("the service to wait", lambda: self.journal().count("waiting, because /data/late belongs") > waits)
                self.assertEqual(self.machine("mount", "/data/late").returncode, 0)
                self.start()
                self.serves()
                self.machine("sh", "-c", "systemctl stop ashlard; umount /data/late")
                self.assertEqual(self.machine("ls", "/data/late").stdout, "")
                self.assertNotEqual(self.machine("ls", "/data/volume").stdout, "")

    def test_a_node_without_the_service_refuses_to_start_without_its_volume(self):
        self.addCleanup(self.machine.write, "/etc/fstab", "")
        self.machine.write("/etc/fstab", "/dev/sdb /data ext4 nofail 0 0\n")
        self.lay("true")
        done = self.machine("ashlard", "--set", "node.data_directory=/data/ashlar")
        self.assertEqual((done.returncode, self.machine("ls", "/data").stdout), (75, ""))
        self.assertRegex(done.stdout + done.stderr, "at /data, which is not mounted.* set node.check_fstab to false")
        give = "ashlard", "--set", "node.data_directory=/data/ashlar", "--give-to", "ashlar"
        self.assertEqual(self.machine(*give).returncode, 1, "only the service waits")
        self.machine("install", "-d", "-o", "ashlar", "/data/ashlar")
        self.configure("node: {data_directory: /data/ashlar, check_fstab: false}\n")
        self.drop_in("ReadWritePaths=/data/ashlar\n")
        self.keeps_its_data_in("/data/ashlar")

    def test_a_reload_does_not_wait_for_a_future_volume(self):
        self.steps("/data/ashlar")
        self.configure("node: {data_directory: /data/ashlar}\n")
        self.start()
        self.addCleanup(self.machine.write, "/etc/fstab", "")
        self.machine.write("/etc/fstab", "/dev/sdb /data ext4 noauto 0 0\n")
        self.assertEqual(self.machine("timeout", "30", "systemctl", "reload", "ashlard").returncode, 0, self.service_status())

    def test_a_node_below_a_new_default_directory_keeps_its_audit_file_when_its_user_changes(self):
        self.lay("true")
        self.configure("node: {data_directory: /var/lib/ashlar/data}\nsecurity: {audit_file: /var/lib/ashlar/data/audit.log}\n")
        self.keeps_its_data_in("/var/lib/ashlar/data")
        self.assertEqual(self.ashlar("table", "create", "audited").returncode, 0)
        self.machine("systemctl", "stop", "ashlard")
        self.drop_in("User=daemon\n")
        self.start()
        self.assertEqual(self.machine("stat", "-c", "%U", "/var/lib/ashlar/data/audit.log").stdout, "daemon\n")
        self.assertEqual(self.ashlar("get", "k").stdout, "v")

    def test_machine_setup_creates_the_directory_of_a_node_on_another_disk(self):
        self.lay("true")
        self.addCleanup(self.machine, "rm", "-rf", "/etc/ashlar/nodes", "/etc/systemd/system/ashlard@.service.d")
        self.addCleanup(self.machine, "systemctl", "disable", "--now", "ashlar.target", "ashlard@2")
        self.machine.write("/etc/systemd/system/ashlard@.service.d/test.conf", "[Service]\nReadWritePaths=/data\n")
        setup = "ashlar", "machine", "setup", "--nodes", "2"
        self.machine.write("/etc/fstab", "/dev/sdb /data ext4 noauto 0 0\n")
        done = self.machine(*setup, "--directory", "/data")
        self.machine.write("/etc/fstab", "")
        self.assertIn("at /data, which is not mounted", done.stderr)
        self.assertEqual(self.machine("ls", "/data").stdout, "")
        for words in ["--directory", "/data"], []:  # The second run follows the replacement of the disk.
            self.assertEqual(self.machine(*setup, *words).returncode, 0)
            self.assertEqual(self.machine("systemctl", "start", "ashlard@2").returncode, 0)
            self.assertEqual(self.machine("stat", "-c", "%U", "/data", "/data/node-2/ledger").stdout, "root\nashlar\n")
            self.machine("sh", "-c", "systemctl stop ashlard@2; rm -r /data/node-2")

    def steps(self, directory):
        """Follows the manual's steps for using this data directory: runs the command that creates it, and adds the lines to the unit."""
        section = manual_section("operations", "Use another data directory")
        command = re.search(r"^ +sudo (install .*) /data/ashlar$", section, re.M).group(1)
        lines = next(line for line in section.splitlines() if directory + "`" in line)
        self.lay("%s %s" % (command, directory))
        self.drop_in("\n".join(re.findall(r"`(\w+=\S+)`", lines)) + "\n")

    def test_the_data_may_be_moved_with_the_two_steps_of_the_manual(self):
        for directory in ("/data/ashlar", "/home/me/ashlar"):
            with self.subTest(directory):
                self.steps(directory)
                self.configure("node:\n  data_directory: %s\n" % directory)
                self.keeps_its_data_in(directory)
                self.machine("systemctl", "stop", "ashlard")

    def test_the_engine_directory_may_be_a_link_to_a_directory_prepared_as_in_the_manual(self):
        self.steps("/data/ashlar")
        self.machine("install", "-d", "-o", "ashlar", "-g", "ashlar", "-m", "700", "/var/lib/ashlar")
        self.machine("ln", "-s", "/data/ashlar", "/var/lib/ashlar/engine")
        self.start()
        self.serves()
        self.assertNotEqual(self.machine("ls", "/data/ashlar").stdout, "")

    def test_a_stop_of_the_service_shuts_the_node_down_cleanly(self):
        self.start()
        self.serves()
        self.assertEqual(self.machine("systemctl", "stop", "ashlard").returncode, 0)
        self.assertEqual((self.fact("Result"), self.fact("ExecMainStatus")), ("success", "0"))
        self.start()
        self.wait_journal("the last shutdown was clean", "--lines=20")

    def refused(self, *words):
        """Asserts that the service stays down after one attempt, and that its status says why."""
        self.assertNotEqual(self.machine("systemctl", "start", "ashlard").returncode, 0)
        self.assertEqual((self.fact("ActiveState"), self.fact("NRestarts")), ("failed", "0"))
        status = next(line for line in self.service_status().splitlines() if "Status: " in line)
        for word in words:
            self.assertIn(word, status)
            wait_until("its line in the journal", lambda word=word: word in self.journal("PRIORITY=3", "--lines=5"))

    def test_an_unknown_setting_is_reported_and_stops_the_start(self):
        self.configure("limits:\n  no_such_thing: 3\n")
        self.refused(CONFIG + ":2: unknown setting limits.no_such_thing")

    def test_a_port_that_is_already_in_use_is_reported(self):
        self.machine("systemd-run", "--unit=taker", "python3", "-m", "http.server", "--bind", "127.0.0.1", "7311")
        self.addCleanup(self.machine, "systemctl", "stop", "taker")
        wait_until("the other server", lambda: ":7311" in self.machine("ss", "--listening", "--tcp", "--numeric").stdout)
        self.refused("127.0.0.1:7311")

    def test_a_start_that_fails_for_a_transient_reason_is_retried(self):
        self.drop_in("RestartSec=100ms\n")
        self.configure("listen:\n  clients: 10.9.9.9:7311\n  insecure_without_tls: yes-i-know\n")
        self.machine("systemctl", "start", "--no-block", "ashlard")
        wait_until("its word", lambda: "cannot start yet, will retry: " in self.fact("StatusText"))
        self.assertIn("10.9.9.9:7311", self.fact("StatusText"))
        self.assertEqual(self.fact("ActiveState"), "activating")
        self.machine("ip", "address", "add", "10.9.9.9/32", "dev", "lo")
        self.addCleanup(self.machine, "ip", "address", "delete", "10.9.9.9/32", "dev", "lo")
        self.machine("kill", "-ALRM", self.fact("MainPID"))  # Ends the pause before the next attempt.
        wait_until("the next try", lambda: self.fact("ActiveState") == "active")

    def test_two_nodes_find_each_other_by_host_name(self):
        """The unit's sandbox must allow what ZeroMQ and DNS need."""
        second = self.machine("systemctl", "cat", "ashlard").stdout.replace("/var/lib/ashlar", "/var/lib/second")
        self.machine.write("/etc/systemd/system/second.service", second)
        self.machine.write("/etc/systemd/system/second.service.d/test.conf", "[Service]\nEnvironment=ASHLAR_NODE_NAME=second "
                           "ASHLAR_NODE_DATA_DIRECTORY=/var/lib/second ASHLAR_LISTEN_CLIENTS=127.0.0.1:7321 ASHLAR_LISTEN_ADMIN=127.0.0.1:7322 "
                           "ASHLAR_LISTEN_PEERS=127.0.0.1:7323 ASHLAR_LISTEN_BACKGROUND=127.0.0.1:7324\n")
        self.machine("rm", "-r", "/var/lib/ashlar")
        self.machine("install", "-d", "-o", "ashlar", "/var/lib/second")
        self.addCleanup(self.machine, "rm", "-r", "/var/lib/ashlar", "/var/lib/second")
        self.configure("cluster:\n  initial_size: 2\n  seeds: seed.test:7314\n")
        self.addCleanup(self.machine, "systemctl", "stop", "second")
        self.start()
        self.assertEqual(self.machine("systemctl", "start", "second").returncode, 0)
        wait_until("the ring", lambda: self.ashlar("put", "k", "v", "--level", "all").returncode == 0)
        self.assertEqual(self.ashlar("--endpoints", "127.0.0.1:7321", "get", "k").stdout, "v")
        self.wait_journal("node 'second'")


class Unit(unittest.TestCase):
    @unittest.skipIf(shutil.which("systemd-analyze") is None, "needs systemd")
    def test_the_unit_has_a_low_exposure_score_in_systemd_analyze(self):
        unit = os.path.join(BUILD, "packaging", "systemd", "ashlard.service")
        most = 14  # The highest exposure score that passes is 1.4, and --threshold takes it in tenths.
        done = subprocess.run(["systemd-analyze", "security", "--offline=yes", "--no-pager", "--threshold=%d" % most, unit],
                              text=True, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("Overall exposure level", done.stdout)
