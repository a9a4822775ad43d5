"""Tests the first line and the exit code of `ashlar status`, while all nodes are up and while some are down."""

import re
import socket
import threading

from cluster import WholeCluster
from harness import PATIENCE_S, Cli, wait_until


class HealthSummary(WholeCluster):
    def setUp(self):
        super().setUp()
        self.cli = Cli(self.cluster.daemons[0])

    def status(self):
        return self.cli.json("status")

    def test_the_error_for_connecting_to_a_peer_port_differs_from_that_for_an_unreachable_port(self):
        node = self.cluster.layout["nodes"][0]
        for road in ("peers", "background"):
            for words, setting in ((["get", "k", "-e", node[road]], "listen.clients"), (["table", "list", "--admin", node[road]], "listen.admin")):
                with self.subTest(words):
                    said = wait_until("a node that runs, and ends the connection", lambda words=words, road=road: self.told(
                        words, node[road] + " accepts connections but does not speak"))
                    self.assertIn(setting, said)

    def test_a_node_that_dies_during_a_request_is_not_taken_for_a_peer_port(self):
        def die(port):
            """A process that is being killed loses its connections first, and its port a moment later."""
            for is_last in (False, True):
                with port.accept()[0] as connection:
                    connection.recv(4096)
                    if is_last:
                        port.close()

        with socket.create_server(("127.0.0.1", 0)) as port:
            port.settimeout(PATIENCE_S)
            node = threading.Thread(target=die, args=(port,))
            node.start()
            said = self.told(["table", "create", "t", "--admin", "127.0.0.1:%d" % port.getsockname()[1]], "127.0.0.1")
            node.join()
        self.assertNotIn("peer port", said)

    def told(self, words, sentence):
        """Returns the command's standard error if it contains the sentence."""
        done = self.cli(*words)
        self.assertEqual(done.returncode, 3)
        said = done.stderr.decode()
        return said if sentence in said else None

    def stands(self, code, health, sentence, *warning):
        """Returns whether one run of `ashlar status` has this exit code, health and verdict, and warnings with these words."""
        found, status = self.status()
        return (found, status["health"]) == (code, health) and sentence in status["verdict"] and all(
            any(word in one for one in status["warnings"]) for word in warning)

    def test_status_reports_which_nodes_are_down_and_which_levels_are_unavailable(self):
        wait_until("all are well", lambda: self.status()[1]["health"] == "good")
        wait_until("the first line to say so", lambda: self.cli("status").stdout.startswith(b"Healthy: "))
        self.cluster.kill(2)
        wait_until("it to be in doubt", lambda: self.status()[1]["health"] == "warning")
        # Only requests at the level `all` fail, so the exit code is still 0.
        wait_until("it to be missed", lambda: self.stands(0, "warning", "all are failing", "n3 is down"))
        wait_until("the first line to warn", lambda: self.cli("status").stdout.startswith(b"Warning: "))
        wait_until("a line about it", lambda: re.search(r"warning node .* is down", self.cluster.daemons[0].log()))
        self.cluster.kill(1)
        wait_until("two to be missed", lambda: self.stands(1, "refusing", "requests to default are failing"))

        def is_said():
            said = self.cli("status")
            return said.returncode == 1 and said.stdout.startswith(b"Unhealthy: ") and b"are failing" in said.stdout.splitlines()[0]
        wait_until("the first line to say so", is_said)
