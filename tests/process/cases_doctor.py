"""Tests what `ashlar doctor` reports about a machine, before and while a node runs there."""

import json
import os
import re
import resource
import socket
import subprocess
import tempfile
import time
import unittest

from certificates import Authority
from cluster import QUICK, Cluster
from harness import ASHLAR, ASHLARD, Cli, Workspace, wait_until
from machine import Machine, reason_against
from network import Network, ip


class Doctor(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def checks(self, daemon):
        """Runs `ashlar doctor` and returns its checks by name. Asserts that the exit code shows whether any check failed."""
        code, said = Cli(endpoints="127.0.0.1:1").json("doctor", "--config", daemon.config, "--ashlard", ASHLARD)
        self.assertEqual(code, 0 if all(check["good"] for check in said["checks"]) else 1)
        return {check["name"]: check for check in said["checks"]}

    def test_a_port_in_use_is_reported_with_its_process(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            port = taken.getsockname()[1]
            daemon = self.workspace.daemon(listen__clients="127.0.0.1:%d" % port)
            daemon.write_config()
            found = self.checks(daemon)["port %d" % port]
            self.assertFalse(found["good"])
            self.assertIn("already in use by process %d (" % os.getpid(), found["measured"])
            self.assertIn("listen.clients", found["remedy"])
        self.assertTrue(self.checks(daemon)["port %d" % port]["good"])

    def test_a_listen_address_that_this_machine_does_not_have_is_reported(self):
        daemon = self.workspace.daemon(listen__clients="192.0.2.1:7311", listen__insecure_without_tls="yes-i-know")
        daemon.write_config()
        self.assertIn("does not have that address", self.checks(daemon)["port 7311"]["measured"])

    def test_ports_that_the_running_node_uses_are_not_reported_as_conflicts(self):
        daemon = self.workspace.daemon()
        daemon.write_config()
        with socket.create_server(("127.0.0.1", 0)) as free:
            daemon.settings["listen.clients"] = "127.0.0.1:%d" % free.getsockname()[1]
        daemon.start()

        def names():  # Ignore the temporary files that the node creates while it rewrites its metadata.
            return set(os.listdir(daemon.data)) - {"ledger.new", "watermark.new"}
        before = names()
        found = self.checks(daemon)
        self.assertIn("in use by the node", found["port %d" % daemon.client_port]["measured"])
        self.assertRegex(found["syncs"]["measured"], r"^median \d+ us, slowest \d+ us, over \d+ syncs in " + daemon.data)
        self.assertEqual(names(), before)

    def test_doctor_reports_an_expiring_certificate_and_connects_with_the_nodes_certificate(self):
        authority = Authority(self.workspace.file("keys"))
        with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
            ports = ["127.0.0.1:%d" % free.getsockname()[1] for free in (one, other)]
        daemon = self.workspace.daemon(security__mode="required", security__bundle=authority.bundle(),
                                       listen__clients=ports[0], listen__admin=ports[1]).start()
        found = self.checks(daemon)
        self.assertRegex(found["security"]["measured"], "must use TLS with a certificate; the node's certificate expires in 36[45] days")
        self.assertTrue(found["security"]["good"])
        self.assertIn("in use by the node", found["port %d" % daemon.client_port]["measured"])
        soon = time.time() + 5.5 * 24 * 3600
        authority.bundle(ends=time.strftime("%Y%m%d%H%M%SZ", time.gmtime(soon)))
        found = self.checks(daemon)["security"]
        self.assertIn("expires in 5 days", found["measured"])
        self.assertIn("ashlar cert node node1", found["remedy"])

    def test_a_low_limit_of_open_files_is_reported(self):
        daemon = self.workspace.daemon()
        before = resource.getrlimit(resource.RLIMIT_NOFILE)
        daemon.command = ["sh", "-c", 'ulimit -n 500; exec "$@"', "sh", *daemon.command]
        daemon.start()
        self.assertEqual(resource.getrlimit(resource.RLIMIT_NOFILE), before)
        found = self.checks(daemon)["descriptors"]
        self.assertFalse(found["good"])
        self.assertRegex(found["measured"], r"^500 open files allowed, 16\d\d\d needed$")

    def test_settings_that_exceed_the_memory_or_the_disk_are_reported(self):
        daemon = self.workspace.daemon(limits__buffer_bytes="64 GiB", limits__scan_bytes="64 GiB", storage_engine__lsm__index_cache_bytes="1 GiB",
                                       storage_engine__lsm__block_cache_bytes="1024 GiB", storage_engine__lsm__disk_reserve_bytes="1024 GiB")
        daemon.write_config()
        found = self.checks(daemon)
        # The scans count 3.5 times, and the pools at their defaults add less than 1 GiB.
        self.assertRegex(found["memory"]["measured"], r"the node is configured to use up to 134[45]\d{3} MiB")
        self.assertEqual((found["memory"]["good"], found["disk space"]["harm"]), (False, "The node refuses writes."))

    def test_the_memory_check_uses_the_nodes_own_share(self):
        daemon = self.workspace.daemon(node__memory_bytes="256 MiB", limits__buffer_bytes="512 MiB")
        daemon.write_config()
        found = self.checks(daemon)["memory"]
        self.assertFalse(found["good"])
        self.assertIn("node.memory_bytes is 256 MiB", found["measured"])

    def test_a_data_directory_in_memory_is_reported(self):
        with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
            daemon = self.workspace.daemon(node__data_directory=os.path.join(memory, "later", "data"))
            daemon.write_config()
            found = self.checks(daemon)
        self.assertIn("a reboot loses all data", found["file system"]["harm"])
        self.assertEqual(os.path.exists(memory), False)

    def test_a_missing_parent_directory_is_reported_with_the_command_that_creates_it(self):
        daemon = self.workspace.daemon(node__data_directory=self.workspace.file("no/such/place"))
        daemon.write_config()
        found = self.checks(daemon)["data directory"]
        self.assertIn("%s does not exist" % self.workspace.file("no/such"), found["measured"])
        subprocess.run(found["remedy"].replace("sudo ", ""), shell=True, check=True)
        self.assertTrue(self.checks(daemon)["data directory"]["good"])
        daemon.start()

    def test_the_memory_check_uses_the_limit_of_the_container(self):
        daemon = self.workspace.daemon()
        daemon.write_config()
        # This wrapper makes ashlard report the memory limit of a container.
        inside = self.workspace.file("ashlard", """#!/bin/sh
            %s "$@" | sed 's/"memory_limit": {[^}]*}/"memory_limit": {"bytes": 536870912, "is_of_cgroup": true}/'
            """.lstrip() % ASHLARD)
        os.chmod(inside, 0o755)
        said = Cli(endpoints="127.0.0.1:1").json("doctor", "--config", daemon.config, "--ashlard", inside)[1]["checks"]
        found = next(check for check in said if check["name"] == "memory")
        self.assertFalse(found["good"])
        self.assertIn("this container is limited to 512 MiB", found["measured"])

    def test_the_clock_check_accepts_synchronisation_that_only_chrony_reports(self):
        daemon = self.workspace.daemon()
        daemon.write_config()
        programs = self.workspace.file("programs")
        os.makedirs(programs)
        with open(os.path.join(programs, "chronyc"), "w") as chronyc:
            chronyc.write("#!/bin/sh\n[ \"$*\" = '-c tracking' ] && echo '%s'\n" % (
                "C0A80001,192.168.0.1,3,1766382000.123,-0.000250000,0.000010,0.000020,1.2,0.0,0.1,0.004000000,0.001000000,64.0,Normal"))
        os.chmod(chronyc.name, 0o755)
        cli = Cli(endpoints="127.0.0.1:1")
        said = cli.json("doctor", "--config", daemon.config, "--ashlard", ASHLARD, PATH=programs + ":" + os.environ["PATH"])[1]["checks"]
        found = next(check for check in said if check["name"] == "clock")
        self.assertTrue(found["good"], found)
        if "chrony" in found["measured"]:
            self.assertEqual(found["measured"], "synchronised by chrony, at most 3 ms off")

    def test_an_invalid_configuration_is_the_first_finding(self):
        daemon = self.workspace.daemon(limits__conections=5)
        daemon.write_config()
        found = self.checks(daemon)
        self.assertIn("did you mean limits.connections?", found["configuration"]["measured"])
        self.assertIn("clock", found)
        done = Cli(endpoints="127.0.0.1:1")("doctor", "--config", daemon.config, "--ashlard", ASHLARD)
        self.assertEqual(done.returncode, 1)
        self.assertIn("To fix: correct the reported errors", done.stdout.decode())


class SystemdService(unittest.TestCase):
    """Tests problems that stop the systemd service although root could start the node, and that the suggested remedies work."""
    long = True

    @classmethod
    def setUpClass(cls):
        reason = reason_against()
        if reason:
            raise unittest.SkipTest(reason)
        cls.machine = Machine()
        cls.addClassCleanup(cls.machine.close)
        cls.machine.install()
        cls.machine("systemd-sysusers")

    def setUp(self):
        self.machine("rm", "-rf", "/etc/systemd/system/ashlard.service.d", "/var/lib/ashlar", "/data", "/home/data")
        self.place("/var/lib/ashlar")

    def tearDown(self):
        self.machine("systemctl", "stop", "ashlard")
        self.machine("systemctl", "reset-failed", "ashlard")

    def place(self, data):
        self.machine.write("/etc/ashlar/ashlar.yaml", "node:\n  data_directory: %s\n" % data)

    def checks(self):
        return {check["name"]: check for check in json.loads(self.machine("ashlar", "doctor", "--json").stdout)["checks"]}

    def apply_remedy(self, check):
        """Applies a remedy, which is either a command or lines for `systemctl edit`."""
        remedy = check["remedy"]
        edit = "run sudo systemctl edit ashlard, add the lines [Service], "
        if remedy.startswith(edit):
            lines = remedy[len(edit):].split(", then ")[0].replace(" and ", "\n")
            self.machine.write("/etc/systemd/system/ashlard.service.d/override.conf", "[Service]\n" + lines + "\n")
            self.machine("systemctl", "daemon-reload")
        else:
            self.assertEqual(self.machine("sh", "-c", remedy.replace("sudo ", "")).returncode, 0, remedy)

    def starts(self):
        return self.machine("systemctl", "restart", "ashlard").returncode == 0

    def test_the_state_of_the_service_is_reported_and_a_failed_service_is_the_first_finding(self):
        self.assertIn("stopped", self.checks()["service"]["measured"])
        self.assertTrue(self.starts())
        found = self.checks()
        self.assertIn("running; serving", found["service"]["measured"])
        # These checks depend on the test machine, whose file system is in memory, and so may fail.
        of_this_machine = {"clock", "file system"}
        self.assertEqual({name for name, check in found.items() if not check["good"]} - of_this_machine, set())
        self.machine.write("/etc/ashlar/ashlar.yaml", "listen:\n  clients: 127.0.0.1:7312\n")
        self.assertFalse(self.starts())
        found = self.checks()
        self.assertEqual(next(iter(found)), "service")
        self.assertIn("failed: cannot start: ", found["service"]["measured"])
        self.assertIn("7312", found["service"]["measured"])

    def test_the_suggested_remedies_give_the_service_access_to_the_data_directory(self):
        for data in ("/data/ashlar", "/home/data/ashlar"):
            with self.subTest(data):
                self.place(data)
                self.assertFalse(self.starts())
                remedies = 0
                while not self.checks()["data directory"]["good"]:
                    self.apply_remedy(self.checks()["data directory"])
                    remedies += 1
                    self.assertLess(remedies, 4)
                self.assertGreater(remedies, 0)
                self.assertTrue(self.starts(), self.machine("systemctl", "status", "--full", "ashlard").stdout)

    def test_a_missing_volume_is_reported_instead_of_the_missing_directory(self):
        self.place("/data/ashlar")
        self.addCleanup(self.machine.write, "/etc/fstab", "")
        self.machine.write("/etc/fstab", "/dev/sdb /data ext4 noauto 0 0\n")
        found = self.checks()["data directory"]
        self.assertIn("at /data, which is not mounted", found["measured"])
        self.assertRegex(found["remedy"], "^mount it")
        self.assertRegex(self.machine("ashlard", "--check-config").stderr, "warning: .*at /data, which is not mounted")

    def test_a_subdirectory_is_recommended_if_the_data_directory_holds_other_files(self):
        self.place("/data")
        self.machine("mkdir", "-p", "/data/ledger")
        self.apply_remedy(self.checks()["data directory"])
        self.assertRegex(self.checks()["data directory"]["remedy"], "set node.data_directory to /data/ashlar.* -m 700 /data/ashlar$")

    def test_a_port_that_only_root_may_open_is_reported(self):
        self.machine.write("/etc/ashlar/ashlar.yaml", "listen:\n  clients: 127.0.0.1:311\n")
        self.assertFalse(self.starts())
        self.assertIn("Give this node a higher port", self.checks()["service"]["measured"])
        found = self.checks()["port 311"]
        self.assertIn("only root can open", found["measured"])
        self.assertEqual(found["remedy"], "set listen.clients to port 1024 or higher")

    def test_without_options_the_cli_finds_a_local_node_that_does_not_listen_on_loopback(self):
        self.machine("ip", "address", "add", "10.9.9.8/32", "dev", "lo")
        for ports in ((7311, 7312), (17311, 17312)):
            self.machine.write("/etc/ashlar/ashlar.yaml", "listen:\n  clients: 10.9.9.8:%d\n  admin: 10.9.9.8:%d\n"
                               "  insecure_without_tls: yes-i-know\n" % ports)
            self.assertTrue(self.starts())
            self.assertEqual(self.machine("ashlar", "put", "k", "v").stderr, "")
            self.assertEqual(self.machine("ashlar", "get", "k").stdout, "v")
            self.assertIn("all consistency levels are available", self.machine("ashlar", "status").stdout)
            named = self.machine("ashlar", "--admin", "127.0.0.1:7312", "status")
            self.assertIn("127.0.0.1:7312 (Connection refused)", named.stderr, "what was named is not replaced")

    def test_the_startup_error_of_the_node_also_lists_the_remedy(self):
        for data in ("/data/ashlar", "/home/data/ashlar"):
            with self.subTest(data):
                self.machine("rm", "-rf", "/etc/systemd/system/ashlard.service.d")
                self.machine("systemctl", "daemon-reload")
                self.place(data)
                self.assertFalse(self.starts())
                said = self.machine("systemctl", "show", "--value", "--property=StatusText", "ashlard").stdout
                first, second = re.search(r"To let the node use it: \(1\) sudo (.*) \(2\) run sudo systemctl edit ashlard "
                                          r"and add the lines \[Service\] and (.*)", said).groups()
                self.assertEqual(self.machine("sh", "-c", first).returncode, 0)
                self.machine.write("/etc/systemd/system/ashlard.service.d/override.conf", "[Service]\n%s\n" % second.replace(" and ", "\n"))
                self.machine("systemctl", "daemon-reload")
                self.assertTrue(self.starts(), self.machine("systemctl", "status", "--full", "ashlard").stdout)

    def test_files_owned_by_root_are_reported_and_the_next_start_corrects_their_owner(self):
        self.assertTrue(self.starts())
        self.machine("systemctl", "stop", "ashlard")
        self.machine("chown", "root:", "/var/lib/ashlar/ledger")
        self.assertIn("ashlar cannot access /var/lib/ashlar/ledger", self.checks()["data directory"]["measured"])
        self.assertTrue(self.starts())

    def test_a_configuration_that_only_root_can_read_is_reported(self):
        self.machine("chmod", "600", "/etc/ashlar/ashlar.yaml")
        self.addCleanup(self.machine, "chmod", "644", "/etc/ashlar/ashlar.yaml")
        self.assertFalse(self.starts())
        self.assertIn("/etc/ashlar/ashlar.yaml", self.checks()["configuration"]["measured"])


# Checks that may fail on any machine that runs the tests, for example because its disk is shared and slow.
OF_THIS_MACHINE = {"clock", "syncs", "disk space", "file system", "memory", "swap", "descriptors"}


class Firewall(unittest.TestCase):
    """Two nodes run in separate network namespaces, and `ashlar doctor` reports whether each can reach the other."""

    def setUp(self):
        self.network = Network(2)
        self.addCleanup(self.network.close)
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        self.cluster = Cluster(self.workspace, 2, network=self.network, **QUICK)

    def checks(self, number):
        done = subprocess.run(["ip", "netns", "exec", self.network.namespaces[number], ASHLAR, "doctor", "--json", "--ashlard", ASHLARD,
                               "--config", self.cluster.daemons[number].config], capture_output=True, text=True, timeout=60)
        return {check["name"]: check for check in json.loads(done.stdout)["checks"]}

    def test_a_seed_behind_a_firewall_is_reported(self):
        seed = "seed %s:7314" % self.network.addresses[0]
        wait_until("an answer of its machine", lambda: "no node is listening" in self.checks(1)[seed]["measured"])
        self.network.cut([1], [0])
        self.assertEqual(self.checks(1)[seed]["measured"], "unreachable: Connection timed out")

    def test_a_one_way_firewall_is_reported_on_both_sides(self):
        self.cluster.start()
        self.cluster.wait_settled()

        def faults():
            return {name for name, check in self.checks(1).items() if not check["good"]}
        wait_until("nothing against the way to others", lambda: faults() <= OF_THIS_MACHINE)
        ip("-n", self.network.router, "rule", "add", "iif", "to0", "to", self.network.addresses[1], "ipproto", "tcp", "dport", "7313-7314",
           "blackhole")
        deaf = wait_until("the first to tell", lambda: self.checks(0).get("way to %s:7314" % self.network.addresses[1]))
        self.assertIn("on %s to this machine" % self.network.addresses[1], deaf["remedy"])
        wait_until("the second to tell", lambda: "open this machine's node-to-node ports" in self.checks(1)["other nodes"]["remedy"])
