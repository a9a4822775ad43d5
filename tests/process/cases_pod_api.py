"""The CLI's client for the API server of Kubernetes, against a stand-in. These cases need neither helm nor nodes."""

import contextlib
import socket
import unittest

from api_stand_in import STATEFULSET, ApiStandIn, status
from certificates import Authority
from harness import wait_until
from network import inside
from pods import Machines

RELEASE = ["--statefulset", "ashlar", "--namespace", "shop"]
NODE = "GET", "/api/v1/nodes/machine-0"
SHRINK_JOB = "GET", "/apis/batch/v1/namespaces/shop/jobs/ashlar-shrink"


class ApiClient(unittest.TestCase):
    def setUp(self):
        self.machines = Machines(2)
        self.addCleanup(self.machines.close)
        self.machines.publish([])
        self.serve()

    def serve(self, names=None, issuer=None):
        self.api = ApiStandIn(self.machines, names, issuer)
        self.addCleanup(self.api.close)
        self.api.give_account("ashlar-0")
        self.api.scripted[NODE] = 200, {"kind": "Node", "metadata": {"labels": {"topology.kubernetes.io/zone": "north"}}}

    def container(self, machine="machine-0"):
        mounts = [{"name": "ashlar-account", "mountPath": "/account"}, {"name": "chart", "mountPath": "/chart"}]
        return self.machines.container(0, "ashlar-0", {}, {"volumeMounts": mounts},
                                       {"POD": "ashlar-0", "ACCOUNT": "/account", "SCRATCH": "/chart", "RECORD": "/chart", "MACHINE": machine})

    def print_rack(self, **more):
        return self.container(**more).run("ashlar", "pod", "run", *RELEASE, "--zone-from", "node", "--", "printenv", "ASHLAR_NODE_RACK")

    def assert_fails(self, words, **more):
        done = self.print_rack(**more)
        self.assertEqual((done.returncode, done.stdout), (1, b""))
        self.assertIn(words, done.stderr.decode())

    def test_a_pod_reads_its_zone_once(self):
        self.assertEqual([self.print_rack().stdout for _ in range(2)], [b"north\n"] * 2)
        self.assertEqual(self.api.requests, [NODE])

    def test_the_token_is_sent_only_to_a_server_with_the_right_certificate(self):
        self.machines.give_account("ashlar-0", "ashlar-account", self.api.token, Authority(self.machines.workspace.file("other")).certificate)
        self.assert_fails("certificate verify failed")
        self.assertEqual(self.api.requests, [])
        self.serve("DNS:elsewhere")
        self.assert_fails("certificate verify failed")
        self.assertEqual(self.api.requests, [])

    def test_the_ca_may_be_an_intermediate_one_and_its_siblings_are_not_trusted(self):
        root = Authority(self.machines.workspace.file("root"))
        self.serve(issuer=root)
        sibling = Authority(self.machines.workspace.file("sibling"), "sibling", root)
        self.machines.give_account("ashlar-0", "ashlar-account", self.api.token, sibling.certificate)
        self.assert_fails("certificate verify failed")
        self.api.give_account("ashlar-0")
        self.assertEqual((self.print_rack().stdout, self.api.server_names), (b"north\n", [None, None]))

    def test_a_host_name_is_sent_in_the_handshake(self):
        self.serve("DNS:api.shop.test")
        self.machines.publish([(self.machines.addresses[-1], ["api.shop.test"])])
        self.machines.everywhere["KUBERNETES_SERVICE_HOST"] = "api.shop.test"
        self.assertEqual((self.print_rack().stdout, self.api.server_names), (b"north\n", ["api.shop.test"]))

    def test_a_bad_response_is_an_error(self):
        for answer, words in ((status(403, "nodes are forbidden"), "nodes are forbidden"), ((200, b"<html>"), "not the expected object"),
                              ((200, {"kind": "Pod"}), "not the expected object"), ((200, b"[" * 100_000), "not the expected object"),
                              ((200, b" " * (5 << 20)), "body limit exceeded"), ((200, {"kind": "Node", "metadata": 1}), "there is no label")):
            with self.subTest(words):
                self.api.scripted[NODE] = answer
                self.assert_fails(words)

    def test_bad_surroundings_are_reported_without_a_request(self):
        self.assert_fails("is not the name of a Kubernetes node", machine="a/b")
        self.machines.give_account("ashlar-0", "ashlar-account", "two words", self.api.authority.certificate)
        self.assert_fails("cannot read a service account token")
        self.machines.everywhere = {"KUBERNETES_SERVICE_HOST": ""}
        self.assert_fails("run this command in a pod")
        self.assertEqual(self.api.requests, [])

    def test_a_server_that_never_responds_does_not_block_the_command(self):
        with inside(self.machines.network.namespaces[-1]), contextlib.closing(socket.create_server((self.machines.addresses[-1], 0))) as silent:
            self.machines.everywhere["KUBERNETES_SERVICE_PORT"] = str(silent.getsockname()[1])
            self.assert_fails("timed out")

    def test_the_autoscaler_picks_up_a_renewed_token_and_stands_aside_for_an_upgrade(self):
        self.api.replicas, self.api.token = 1, "second-token"
        self.api.scripted[SHRINK_JOB] = 200, {"kind": "Job", "status": {"active": 1}}
        autoscaler = self.container().begin("autoscaler", "ashlar", "cluster", "autoscale", *RELEASE, "--min-nodes=3", "--max-nodes=6", "--every=1")
        autoscaler.wait_told("status 401")
        self.api.give_account("ashlar-0")
        autoscaler.wait_told("waiting for an upgrade")
        self.assertNotIn(("PATCH", STATEFULSET + "/scale"), self.api.requests)
        self.api.scripted[SHRINK_JOB] = 200, {"kind": "Job", "status": {"conditions": [{"type": "Failed", "status": "True"}]}}
        wait_until("the minimum", lambda: self.api.replicas == 3)
        self.assertEqual(autoscaler.terminate(), 0)
