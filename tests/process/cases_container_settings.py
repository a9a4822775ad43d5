"""Tests the container's entrypoint and health check with real nodes, but without building an image.

The scripts run on a test machine with its own network (machine.py), where an address other than loopback stands for a published
port.
"""

import pathlib
import re
import unittest

import yaml

from harness import ROOT, SLOWEST_ANSWER, command_again, wait_until
from machine import Machine, reason_against

OUTSIDE = "10.9.9.9"
CONFIG = "/etc/ashlar/ashlar.yaml"
DROP_IN = "/etc/ashlar/conf.d/mine.yaml"
PORTS = {7311, 7312, 7315}


def source(name):
    return pathlib.Path(ROOT, name).read_text(encoding="utf-8")


class Addresses(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        if reason_against():
            raise unittest.SkipTest(reason_against())
        cls.machine = Machine()
        cls.addClassCleanup(cls.machine.close)
        cls.machine.install()
        cls.machine("systemd-sysusers")
        cls.machine("ip", "address", "add", OUTSIDE + "/32", "dev", "lo")
        for name in re.search(r"^COPY (.*) /usr/local/bin/$", source("packaging/container/Containerfile"), re.M)[1].split():
            cls.machine.write("/usr/local/bin/" + name, source("packaging/container/" + name))
            cls.machine("chmod", "755", "/usr/local/bin/" + name)

    def start(self, files, *environment):
        """Runs the entrypoint as a container would, with `files` in place of mounted files, and waits until the node is ready."""
        self.stop()
        self.addCleanup(self.stop)
        for name, text in {CONFIG: source("packaging/container/ashlar.yaml"), **files}.items():
            self.machine.write(name, text)
        self.environment = ["env", "ASHLAR_TIMEOUT=" + SLOWEST_ANSWER, *environment]
        self.machine("systemd-run", "--unit=container", "--collect", "--property=StandardOutput=truncate:/root/log", *self.environment, "entrypoint")
        wait_until("the node to serve or end", lambda: "ready: " in self.log() or self.machine("systemctl", "is-active", "container").returncode)
        self.assertIn("ready: ", self.log())

    def stop(self):
        self.machine("systemctl", "stop", "container")
        self.machine("rm", "-rf", "/var/lib/ashlar", "/etc/ashlar", "/root/log")

    def log(self):
        return self.machine("cat", "/root/log").stdout

    def run_in(self, *command):
        """Runs a command as `docker exec` and the health check do, without the variables that the entrypoint has set."""
        return command_again(lambda: self.machine(*self.environment, *command))

    def open_ports(self):
        return {port for port in PORTS if self.machine("bash", "-c", ": </dev/tcp/%s/%d" % (OUTSIDE, port)).returncode == 0}

    def wait_healthy(self):
        wait_until("a healthy container", lambda: self.run_in("healthy").returncode == 0)

    def test_a_new_or_empty_data_directory_is_given_to_the_node(self):
        self.addCleanup(self.machine, "rm", "-rf", "/volume")
        self.machine("mkdir", "-p", "/volume/empty/lost+found", "/volume/two/engine/lost+found")
        self.machine.write("/volume/kept/.gitkeep", "")
        self.addCleanup(self.machine.write, "/etc/fstab", "")
        self.machine.write("/etc/fstab", "/dev/sdb /volume ext4 noauto 0 0\n")  # It describes the machine that the image was made from.
        for directory in "/volume/empty", "/volume/new/data", "/volume/kept", "/volume/two":
            self.start({}, "ASHLAR_NODE_DATA_DIRECTORY=" + directory)
            self.assertEqual(self.machine("stat", "-c", "%U", "/volume", directory + "/ledger").stdout, "root\nashlar\n")

    def test_the_example_configurations_leave_the_ports_of_the_image_reachable(self):
        for example in sorted(pathlib.Path(ROOT, "configs").glob("*.yaml")):
            for place in CONFIG, DROP_IN:
                with self.subTest(example=example.name, place=place):
                    self.start({place: example.read_text(encoding="utf-8")})
                    self.assertEqual(self.open_ports(), PORTS)
                    self.wait_healthy()
                    self.assertEqual(self.run_in("ashlar", "--endpoints", OUTSIDE + ":7311", "put", "k", "v").returncode, 0)
                    shown = self.run_in("ashlar", "config", "show", "listen").stdout
                    for name, value in yaml.safe_load(source("packaging/container/ashlar.yaml"))["listen"].items():
                        self.assertRegex(shown, r"listen\.%s +%s " % (name, re.escape(value)))

    def test_the_annotated_example_configuration_lets_the_caches_scale_with_the_memory(self):
        self.start({CONFIG: source("configs/ashlar.yaml")}, "ASHLAR_NODE_MEMORY_BYTES=256MiB")
        self.assertRegex(self.run_in("ashlar", "config", "show").stdout, r"memtable_bytes +6 ?MiB ")
        self.assertNotIn("the settings may use", self.log())

    def test_a_port_that_is_configured_for_loopback_is_not_exposed(self):
        for listen, ports in (("{admin: '127.0.0.1:7312'}", {7311, 7315}), ("{clients: '0.0.0.0:7311', insecure_without_tls: yes-i-know}", {7311})):
            with self.subTest(listen):
                self.start({CONFIG: "listen: %s\n" % listen})
                self.assertEqual(self.open_ports(), ports)
                self.wait_healthy()

    def test_a_node_that_listens_only_on_loopback_is_unhealthy_and_says_why(self):
        for files, environment, reason in (({DROP_IN: "listen: {clients: '127.0.0.1:7311'}\n"}, [], "127.0.0.1:7311 (from %s:1)" % DROP_IN),
                                           ({}, ["ASHLAR_LISTEN_CLIENTS=[::1]:7311"], "[::1]:7311 (from environment ASHLAR_LISTEN_CLIENTS)"),
                                           ({CONFIG: "listen: {insecure_without_tls: 'no'}\n"}, [], "127.0.0.1:7311 (from default)")):
            with self.subTest(reason):
                self.start(files, *environment)
                self.assertNotIn(7311, self.open_ports())
                self.assertIn(reason, self.log())
                checked = self.run_in("healthy")
                self.assertEqual(checked.returncode, 1)
                self.assertIn(reason, checked.stdout)

    def test_loopback_only_nodes_are_healthy_if_the_environment_allows_it(self):
        self.start({CONFIG: source("configs/ashlar.yaml")}, "LOOPBACK_ONLY=yes")
        self.assertEqual(self.open_ports(), set())
        self.wait_healthy()
        self.assertNotIn("no client outside", self.log())
