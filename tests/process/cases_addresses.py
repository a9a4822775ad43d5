"""Nodes that listen on all interfaces advertise an address that their peers can reach, in IPv4, IPv6 and dual-stack networks.

Each node runs in a network namespace of its own, with a link to each of its networks and host names like those of a container
engine.
"""

import json
import os
import shutil
import subprocess
import unittest

from harness import ASHLAR, ASHLARD, ROOT, Cli, Workspace, clean_environment, command_again, wait_until
from network import PREFIX, ip, leftovers

IMAGE_SETTINGS = os.path.join(ROOT, "packaging", "container", "ashlar.yaml")


class Addresses(unittest.TestCase):
    long = True

    def setUp(self):
        if os.geteuid() != 0 or not shutil.which("ip"):
            raise unittest.SkipTest("network namespaces need root and iproute2")
        for name in leftovers():
            subprocess.run(["ip", "netns", "del", name], capture_output=True)
        self.stem = "%s%d-a" % (PREFIX, os.getpid())
        self.addCleanup(self.remove)
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)  # Stops the nodes before their network is removed.
        ip("netns", "add", self.stem)

    def remove(self):
        for line in ip("netns", "list").splitlines():
            if line.split()[0].startswith(self.stem):
                ip("netns", "del", line.split()[0])

    def net(self, name):
        ip("-n", self.stem, "link", "add", name, "type", "bridge")
        ip("-n", self.stem, "link", "set", name, "up")

    def machines(self, count):
        for number in range(1, count + 1):
            ip("netns", "add", self.stem + str(number))
            ip("-n", self.stem + str(number), "link", "set", "lo", "up")

    def plug(self, number, net, *addresses):
        """Connects a machine to the bridge of a network."""
        machine, device = self.stem + str(number), "to-" + net
        ip("-n", self.stem, "link", "add", "%s%d" % (net, number), "type", "veth", "peer", "name", device, "netns", machine)
        ip("-n", self.stem, "link", "set", "%s%d" % (net, number), "master", net, "up")
        ip("-n", machine, "link", "set", device, "up")
        for address in addresses:
            ip("-n", machine, "addr", "add", address, "dev", device, *(["nodad"] if ":" in address else []))

    def node(self, number, hosts, **settings):
        """Starts a node with the settings of the container image, and with `hosts` as its /etc/hosts."""
        node = self.workspace.daemon("n%d" % number, **{"cluster__seeds": "n1:7314,n2:7314", "cluster__initial_size": "3", **settings})
        for port in "clients", "admin":
            del node.settings["listen." + port]
        known = self.workspace.file("hosts-%d" % number)
        with open(known, "w") as out:
            out.write("127.0.0.1 localhost\n" + "".join("%s %s\n" % pair for pair in hosts))
        node.command = ["ip", "netns", "exec", self.stem + str(number), "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', known,
                        ASHLARD, "--config", IMAGE_SETTINGS, *(word for pair in node.settings.items() for word in ("--set", "%s=%s" % pair))]
        return node.launch()

    def ask(self, number, *words):
        """Runs the CLI on the given machine."""
        return command_again(lambda: subprocess.run(["ip", "netns", "exec", self.stem + str(number), ASHLAR, *words], text=True,
                                                    capture_output=True, env=clean_environment()))

    def assert_ring_forms(self, *advertised):
        wait_until("a ring whose nodes reach each other", lambda: self.ask(1, "put", "k", "v", "--level", "all").returncode == 0)
        addresses = json.loads(self.ask(1, "ring", "--json").stdout)["nodes"]
        self.assertEqual(sorted(one["address"] for one in addresses), ["%s:7311" % address for address in advertised])

    def test_a_node_advertises_its_address_in_the_cluster_network_not_the_client_network(self):
        """n1 has two interfaces, and its first one is in a client network that the other nodes cannot reach."""
        for net in "in", "back":
            self.net(net)
        self.machines(3)
        self.plug(1, "in", "10.77.0.1/24")
        hosts = [("10.77.1.%d" % number, "n%d" % number) for number in (1, 2, 3)]
        for number in 1, 2, 3:
            self.plug(number, "back", "10.77.1.%d/24" % number)
        for number in 1, 2, 3:
            self.node(number, ([("10.77.0.1", "n1")] if number == 1 else []) + hosts)
        self.assert_ring_forms("10.77.1.1", "10.77.1.2", "10.77.1.3")

    def test_a_cluster_forms_with_only_ipv6_addresses(self):
        self.net("back")
        self.machines(3)
        hosts = [("fd77::%d" % number, "n%d" % number) for number in (1, 2, 3)]
        for number in 1, 2, 3:
            self.plug(number, "back", "fd77::%d/64" % number)
            self.node(number, hosts)
        self.assert_ring_forms("[fd77::1]", "[fd77::2]", "[fd77::3]")

    def test_dual_stack_nodes_advertise_the_address_family_that_all_nodes_have(self):
        self.net("back")
        self.machines(3)
        four, six = [[(form % number, "n%d" % number) for number in (1, 2, 3)] for form in ("10.77.1.%d", "fd77::%d")]
        for number in 1, 2, 3:
            self.plug(number, "back", "10.77.1.%d/24" % number, *(["fd77::%d/64" % number] if number != 2 else []))
            self.node(number, [six[0], *four, six[2]])
        self.assert_ring_forms("10.77.1.1", "10.77.1.2", "10.77.1.3")

    def test_status_names_a_node_that_advertises_an_unreachable_address(self):
        keys = self.workspace.file("keys")
        cli = Cli(endpoints="127.0.0.1:1")
        for words in ["init"], *(["node", "n%d" % number] for number in (1, 2, 3)):
            self.assertEqual(cli("cert", *words, "--dir", keys).returncode, 0)
        self.net("back")
        self.machines(3)
        hosts = [("10.77.1.%d" % number, "n%d" % number) for number in (1, 2, 3)]
        wrong = {"listen__advertise_background": "10.77.1.9:7314", "listen__advertise_peers": "10.77.1.9:7313"}
        for number in 1, 2, 3:
            self.plug(number, "back", "10.77.1.%d/24" % number)
        for mode in "off", "required":
            with self.subTest(mode):
                nodes = [self.node(number, hosts, **(wrong if number == 1 else {}), security__mode=mode, node__data_directory=keys + mode + str(number),
                                   **({"security__bundle": "%s/node-n%d.pem" % (keys, number)} if mode == "required" else {})) for number in (1, 2, 3)]
                words = ["--tls-dir", keys + "/client-admin"] if mode == "required" else []
                wait_until("status to name it", lambda words=words: "n1 cannot be reached at 10.77.1.9:7314" in self.ask(2, *words, "status").stdout)
                for node in nodes:
                    node.kill()


if __name__ == "__main__":
    unittest.main()
