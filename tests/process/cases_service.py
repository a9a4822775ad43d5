"""The service as systemd runs it: a machine with a systemd of its own, and the unit as it is installed."""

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
        self.assertEqual(done.returncode, 0, self.told())

    def ashlar(self, *words):
        """The command, on a machine that may be busy."""
        return command_again(lambda: self.machine("env", "ASHLAR_TIMEOUT=" + SLOWEST_ANSWER, "ashlar", *words))

    def told(self):
        return self.machine("systemctl", "status", "--lines=50", "--full", "ashlard").stdout

    def fact(self, name):
        return self.machine("systemctl", "show", "--value", "--property", name, "ashlard").stdout.strip()

    def journal(self, *matches):
        """What has got there: a line comes a moment after what it tells of."""
        return self.machine("journalctl", "--unit", "ashlard", "--output", "cat", *matches).stdout

    def wait_journal(self, word, *matches):
        wait_until("the journal to say: " + word, lambda: re.search(word, self.journal(*matches)))

    def serves(self):
        self.assertEqual(self.ashlar("put", "k", "v").returncode, 0)
        self.assertEqual(self.ashlar("get", "k").stdout, "v")

    def test_meson_install_brings_what_the_service_needs(self):
        self.assertEqual((self.installed.returncode, self.installed.stderr), (0, "Creating group 'ashlar' with GID %s.\n"
                         "Creating user 'ashlar' (Ashlar) with UID %s and GID %s.\n" % tuple(
                             self.machine("id", word, "ashlar").stdout.strip() for word in ("-g", "-u", "-g"))))
        self.machine("rm", CONFIG)
        again = self.machine("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")
        self.assertEqual(again.returncode, 0, again.stderr)
        self.start()
        shown = self.ashlar("config", "show", "node.data_directory").stdout
        self.assertRegex(shown, r"/var/lib/ashlar +" + CONFIG, "it reads what was written")

    def test_it_serves_as_its_own_user_and_says_so(self):
        self.start()
        self.serves()
        process = "/proc/%s/" % self.fact("MainPID")
        with open(self.machine.path(process + "status"), encoding="ascii") as status:
            facts = dict(line.rstrip("\n").split(":\t", 1) for line in status if ":\t" in line)
        self.assertNotEqual(facts["Uid"].split()[0], "0")
        self.assertEqual((int(facts["CapBnd"], 16), facts["NoNewPrivs"], facts["Seccomp"]), (0, "1", "2"))
        wait_until("its health", lambda: "serving: all consistency levels are available" in self.fact("StatusText"))
        self.assertEqual(self.machine("stat", "-c", "%U %a", "/var/lib/ashlar").stdout, "ashlar 700\n")

    def test_the_journal_has_levels_and_fields(self):
        self.start()
        self.assertEqual(self.ashlar("table", "create", "orders").returncode, 0)
        self.wait_journal(r"^table 'orders' created, id \d+\n$", "ASHLAR_TABLE=orders", "ASHLAR_NODE=machine")
        self.wait_journal("serving after", "PRIORITY=6", "ASHLAR_CLUSTER=ashlar")
        self.assertEqual(self.ashlar("table", "drop", "orders", "--yes").returncode, 0)

    def test_a_node_that_is_stuck_is_started_again(self):
        self.drop_in("WatchdogSec=10s\nTimeoutAbortSec=1s\nRestartSec=100ms\n")
        self.start()
        before = self.fact("MainPID")
        self.machine("kill", "-STOP", before)
        wait_until("the restart", lambda: self.fact("NRestarts") == "1" and self.fact("ActiveState") == "active")
        self.assertNotEqual(self.fact("MainPID"), before)
        self.wait_journal("Watchdog timeout")
        self.serves()

    def test_a_reload_applies_or_fails_in_a_sentence(self):
        self.start()
        self.configure("limits:\n  idle_timeout: 9 min\n")
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.told())
        self.assertRegex(self.ashlar("config", "show", "limits.idle_timeout").stdout, r"9 min +" + CONFIG)
        self.configure("limits:\n  idle_timeuot: 8 min\n")
        self.assertNotEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0)
        mistake = CONFIG + ":2: unknown setting limits.idle_timeuot (did you mean limits.idle_timeout?)"
        wait_until("its line in the status", lambda: mistake in self.told())
        self.machine("kill", "-HUP", self.fact("MainPID"))
        wait_until("its word", lambda: "a restart would fail: " + mistake in self.fact("StatusText"))
        self.serves()

    def secured(self, bundle):
        self.configure("node: {name: machine}\nsecurity: {mode: required, bundle: %s}\n" % bundle)

    def client_with_keys(self):
        """Makes an authority and the keys of this node in /root/keys."""
        self.machine("rm", "-rf", "/root/keys")
        for words in ("init",), ("node", "machine", "--address", "127.0.0.1"):
            made = self.ashlar("cert", *words, "--dir", "/root/keys")
            self.assertEqual(made.returncode, 0, made.stderr)
        return "--tls-dir", "/root/keys/client-admin"

    def test_its_keys_are_a_file_that_others_cannot_read(self):
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.machine("install", "-o", "ashlar", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.told())
        checked = self.machine("ashlard", "--check-config")
        self.assertEqual((checked.returncode, checked.stdout), (0, "ok\n"), "root checks it: " + checked.stderr)
        self.machine("chmod", "644", own)
        self.assertNotEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, "others can read it now")
        wait_until("what to do in the status", lambda: "`chmod 0600 %s`" % own in self.told())
        self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_keys_that_root_has_put_there_are_given_to_the_node(self):
        """At the start, and at a reload; what others may share stays theirs."""
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.addCleanup(self.machine, "rm", "-f", own)
        self.machine("install", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.told())
        self.machine("install", "-m", "600", "/root/keys/node-machine.pem", own)
        self.assertEqual(self.machine("stat", "-c", "%U", own).stdout, "root\n")
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.told())
        self.assertEqual(self.machine("stat", "-c", "%U", own).stdout, "ashlar\n")
        self.machine("systemctl", "stop", "ashlard")
        self.secured("/root/keys/node-machine.pem")
        self.machine("systemctl", "start", "ashlard")
        self.assertEqual(self.machine("stat", "-c", "%U", "/root/keys/node-machine.pem").stdout, "root\n")

    def test_it_may_run_as_another_user(self):
        """As `systemctl edit ashlard` says it, with the data that it had before, and back."""
        self.assertEqual(self.machine("useradd", "--system", "--user-group", "dba").returncode, 0)
        client, own = self.client_with_keys(), "/etc/ashlar/node.pem"
        self.addCleanup(self.machine, "rm", "-f", own)
        self.machine("install", "-o", "ashlar", "-m", "600", "/root/keys/node-machine.pem", own)
        self.secured(own)
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.told())
        for lines, user in ("User=dba\n", "dba"), ("User=dba\nGroup=dba\n", "dba"), ("", "ashlar"):
            with self.subTest(lines):
                self.machine("systemctl", "stop", "ashlard")
                self.drop_in(lines)
                self.start()
                self.assertEqual(self.machine("stat", "-c", "%U", "/proc/" + self.fact("MainPID"), "/var/lib/ashlar/ledger", own).stdout,
                                 (user + "\n") * 3)
                self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_its_keys_may_be_a_credential_of_root(self):
        client = self.client_with_keys()
        credential = "LoadCredential=node.pem:/root/keys/node-machine.pem"
        tried = self.machine("systemd-run", "--wait", "--pipe", "--property=User=ashlar", "--property=" + credential,
                             "sh", "-c", "cat $CREDENTIALS_DIRECTORY/node.pem")
        if "PRIVATE KEY" not in tried.stdout:
            self.skipTest("systemd gives credentials to no user but root on this machine")
        self.drop_in(credential)
        self.secured("node.pem")
        self.start()
        self.assertEqual(self.ashlar(*client, "put", "k", "v").returncode, 0, self.told())
        self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.told())
        self.assertEqual(self.ashlar(*client, "get", "k").stdout, "v")

    def test_its_own_command_and_the_health_check_take_the_files_of_another_authority(self):
        """Also when its certificate is for servers alone, and has ended: to start the node again would not mend that."""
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
        self.assertEqual(self.machine("env", "LOOPBACK_ONLY=yes", "/root/healthy").returncode, 0, self.told())
        self.assertIn("no client outside this container", self.machine("/root/healthy").stdout)

    def test_the_unit_is_valid(self):
        done = self.machine("systemd-analyze", "verify", "--man=no", "/usr/local/lib/systemd/system/ashlard.service")
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_all_nodes_of_a_machine_share_one_memory_limit_and_the_commands_of_the_manual(self):
        self.addCleanup(self.machine, "rm", "-rf", "/etc/ashlar/nodes", "/var/lib/ashlar")
        self.addCleanup(self.machine, "systemctl", "disable", "--now", "ashlar.target", "ashlard@2")
        self.machine("rm", "-rf", "/var/lib/ashlar")
        self.assertEqual(self.machine("ashlar", "machine", "setup", "--nodes", "2").returncode, 0)
        self.assertEqual(self.machine("systemctl", "start", "ashlard", "ashlard@2").returncode, 0, self.told())
        groups = self.machine("systemctl", "show", "--value", "--property=ControlGroup", "ashlard", "ashlard@2").stdout.split()
        self.assertEqual(len(groups), 2)
        shared, = {os.path.basename(os.path.dirname(group)) for group in groups}
        limit = int(self.machine("systemctl", "show", "--value", "--property=MemoryMax", shared).stdout)
        self.assertAlmostEqual(limit / (os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")), 0.9, places=2)

        reload = re.search(r" {4}sudo (systemctl reload .*)", manual_section("operations", "Change settings"))[1]
        log = re.search(r"(journalctl -u \S+) -p warning", manual_section("operations", "Manage the service"))[1]
        self.assertEqual(self.machine("sh", "-c", reload).returncode, 0, self.told())
        for node in "machine", "machine-n2":
            wait_until("the reload of " + node, lambda: "was reloaded" in self.machine("sh", "-c", "%s ASHLAR_NODE=%s" % (log, node)).stdout)

    def test_it_waits_for_the_clock(self):
        self.assertLess({"time-set.target", "time-sync.target"}, set(self.fact("After").split()))

    def test_a_reload_needs_no_package_for_it(self):
        self.start()
        self.configure("limits:\n  idle_timeout: 8 min\n")
        self.assertEqual(self.machine("mount", "--bind", "/dev/null", "/usr/bin/kill").returncode, 0)  # of procps
        try:
            self.assertEqual(self.machine("systemctl", "reload", "ashlard").returncode, 0, self.told())
        finally:
            self.machine("umount", "/usr/bin/kill")
        self.assertIn("8 min", self.ashlar("config", "show", "limits.idle_timeout").stdout)

    def lay(self, script):
        """Another order of directories, for this test alone."""
        self.addCleanup(self.machine, "sh", "-c", "rm -rf /var/lib/ashlar /data /home/*")
        done = self.machine("sh", "-ec", "rm -rf /var/lib/ashlar; mkdir -p -m 755 /data; mkdir -p -m 700 /home/me; " + script)
        self.assertEqual(done.returncode, 0, done.stderr)

    def keeps_its_data_in(self, directory):
        self.start()
        self.serves()
        self.assertEqual(self.machine("stat", "-c", "%U", directory + "/ledger").stdout, "ashlar\n")

    def test_the_data_directory_may_be_a_link(self):
        self.lay("mkdir /data/ashlar; ln -s /data/ashlar /var/lib/ashlar")
        self.keeps_its_data_in("/data/ashlar")

    def test_a_link_that_leads_nowhere_is_named(self):
        self.lay("ln -s /data/ashlar /var/lib/ashlar")
        self.refused("the data directory /var/lib/ashlar is a dangling symbolic link")

    def test_what_somebody_else_has_put_there_is_given_to_the_node(self):
        self.start()
        self.serves()
        self.machine("systemctl", "stop", "ashlard")
        self.machine("chown", "-R", "root:root", "/var/lib/ashlar")
        self.start()
        self.assertEqual(self.ashlar("get", "k").stdout, "v")

    def steps(self, directory):
        """Those of the manual for this directory: the command, and the lines for the unit."""
        section = manual_section("operations", "Use another data directory")
        command = re.search(r"^ +sudo (install .*) /data/ashlar$", section, re.M).group(1)
        lines = next(line for line in section.splitlines() if directory + "`" in line)
        self.lay("%s %s" % (command, directory))
        self.drop_in("\n".join(re.findall(r"`(\w+=\S+)`", lines)) + "\n")

    def test_the_data_may_be_elsewhere_by_two_steps(self):
        for directory in ("/data/ashlar", "/home/me/ashlar"):
            with self.subTest(directory):
                self.steps(directory)
                self.configure("node:\n  data_directory: %s\n" % directory)
                self.keeps_its_data_in(directory)
                self.machine("systemctl", "stop", "ashlard")

    def test_the_engine_may_be_a_link_by_the_same_steps(self):
        self.steps("/data/ashlar")
        self.machine("install", "-d", "-o", "ashlar", "-g", "ashlar", "-m", "700", "/var/lib/ashlar")
        self.machine("ln", "-s", "/data/ashlar", "/var/lib/ashlar/engine")
        self.start()
        self.serves()
        self.assertNotEqual(self.machine("ls", "/data/ashlar").stdout, "")

    def test_a_stop_is_clean(self):
        self.start()
        self.serves()
        self.assertEqual(self.machine("systemctl", "stop", "ashlard").returncode, 0)
        self.assertEqual((self.fact("Result"), self.fact("ExecMainStatus")), ("success", "0"))
        self.start()
        self.wait_journal("the last shutdown was clean", "--lines=20")

    def refused(self, *words):
        """Stays down after one try, and its status says why."""
        self.assertNotEqual(self.machine("systemctl", "start", "ashlard").returncode, 0)
        self.assertEqual((self.fact("ActiveState"), self.fact("NRestarts")), ("failed", "0"))
        status = next(line for line in self.told().splitlines() if "Status: " in line)
        for word in words:
            self.assertIn(word, status)
            wait_until("its line in the journal", lambda word=word: word in self.journal("PRIORITY=3", "--lines=5"))

    def test_an_old_setting_is_named_and_nothing_is_changed(self):
        self.configure("limits:\n  no_such_thing: 3\n")
        self.refused(CONFIG + ":2: unknown setting limits.no_such_thing")

    def test_a_taken_port_is_named(self):
        self.machine("systemd-run", "--unit=taker", "python3", "-m", "http.server", "--bind", "127.0.0.1", "7311")
        self.addCleanup(self.machine, "systemctl", "stop", "taker")
        wait_until("the other server", lambda: ":7311" in self.machine("ss", "--listening", "--tcp", "--numeric").stdout)
        self.refused("127.0.0.1:7311")

    def test_what_passes_is_tried_again(self):
        self.drop_in("RestartSec=100ms\n")
        self.configure("listen:\n  clients: 10.9.9.9:7311\n  insecure_without_tls: yes-i-know\n")
        self.machine("systemctl", "start", "--no-block", "ashlard")
        wait_until("its word", lambda: "cannot start yet, will retry: " in self.fact("StatusText"))
        self.assertIn("10.9.9.9:7311", self.fact("StatusText"))
        self.assertEqual(self.fact("ActiveState"), "activating")
        self.machine("ip", "address", "add", "10.9.9.9/32", "dev", "lo")
        self.addCleanup(self.machine, "ip", "address", "delete", "10.9.9.9/32", "dev", "lo")
        self.machine("kill", "-ALRM", self.fact("MainPID"))  # ends its pause before the next try
        wait_until("the next try", lambda: self.fact("ActiveState") == "active")

    def test_two_nodes_find_each_other_by_name(self):
        """What they need of the system for ZeroMQ and DNS the unit allows."""
        second = self.machine("systemctl", "cat", "ashlard").stdout.replace("/var/lib/ashlar", "/var/lib/second")
        self.machine.write("/etc/systemd/system/second.service", second)
        self.machine.write("/etc/systemd/system/second.service.d/test.conf", "[Service]\nEnvironment=ASHLAR_NODE_NAME=second "
                           "ASHLAR_NODE_DATA_DIRECTORY=/var/lib/second ASHLAR_LISTEN_CLIENTS=127.0.0.1:7321 ASHLAR_LISTEN_ADMIN=127.0.0.1:7322 "
                           "ASHLAR_LISTEN_PEERS=127.0.0.1:7323 ASHLAR_LISTEN_BACKGROUND=127.0.0.1:7324\n")
        self.machine("rm", "-r", "/var/lib/ashlar")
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
    def test_it_is_hardened(self):
        unit = os.path.join(BUILD, "packaging", "systemd", "ashlard.service")
        most = 14  # tenths
        done = subprocess.run(["systemd-analyze", "security", "--offline=yes", "--no-pager", "--threshold=%d" % most, unit],
                              text=True, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("Overall exposure level", done.stdout)
