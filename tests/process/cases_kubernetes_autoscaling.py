"""Autoscaling and the upgrade from the chart of 0.15.0, under the real control plane of Kubernetes. See cases_kubernetes.py.

The upgrade also needs `tools/released 0.15.0`.
"""

import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import unittest

import cases_kubernetes
import chart
from cases_kubernetes import GRACE_S, IN_TURN, WAIT
from harness import PATIENCE_S, Cli, daemon_of, wait_until
from pods import RELEASED_BUILD, send_signal

# Each request reaches three replicas, so the high rate needs six nodes. The machine's other work must not count as load.
LOW, HIGH = 4, 40
AUTOSCALING = ("autoscaling.enabled=true,autoscaling.maxReplicas=6,autoscaling.targetLoad=100,autoscaling.scaleUpAfter=15s,"
               "autoscaling.scaleDownAfter=20s,autoscaling.extraArgs={--target-requests=14,--machine-time=1s,--every=2}")


class Autoscaled(cases_kubernetes.Release):
    def count(self):
        return self.api.get("statefulsets/ashlar", "apis/apps/v1")["spec"]["replicas"]

    def claims(self):
        return sorted(claim["metadata"]["name"] for claim in self.api.get("persistentvolumeclaims")["items"])

    def told(self):
        return "".join(autoscaler.log() for autoscaler in list(self.kubelet.autoscalers))

    def set_rate(self, rate):
        os.replace(self.machines.workspace.file("rate.next", str(rate)), self.machines.workspace.file("rate"))

    def start_load(self, rate, **variables):
        self.set_rate(rate)
        return self.machines.container(-2, "load", {}, {"volumeMounts": []}, variables).begin(
            "load", sys.executable, os.path.join(os.path.dirname(__file__), "pod_load.py"), self.machines.workspace.file("rate"), "1500")

    def end_load(self, load):
        """Asserts that no request has failed, and returns the number of keys that were written."""
        self.set_rate(0)
        self.assertEqual(load.process.wait(3 * PATIENCE_S), 0, load.log())
        totals = json.loads(load.log().splitlines()[-1])
        self.assertEqual(totals["failures"], [])
        self.assertGreater(totals["written"], 100)
        return totals["written"]

    @contextlib.contextmanager
    def autoscaler_stopped(self):
        autoscaler = self.kubelet.autoscalers[-1]
        send_signal(autoscaler, signal.SIGSTOP)
        try:
            yield
        finally:
            send_signal(autoscaler, signal.SIGCONT)

    def watch_counts(self):
        """Returns a function that lists every number of pods that the StatefulSet has had from now on."""
        watcher = self.api.begin("kubectl", "get", "statefulset/ashlar", "--watch", "--output", r"jsonpath=count {.spec.replicas}{'\n'}")
        watcher.wait_told("count")

        def counts():
            self.assertTrue(watcher.alive(), watcher.log())
            seen = [int(line.split()[1]) for line in watcher.log().splitlines() if line.startswith("count ")]
            return [count for before, count in zip([None] + seen, seen) if count != before]
        return counts

    def assert_untouched(self, count):
        pods = self.api.get("pods?labelSelector=app.kubernetes.io/component=node")["items"]
        self.assertEqual((self.count(), ["deletionTimestamp" in pod["metadata"] for pod in pods]), (count, [False] * count))


class Wave(Autoscaled):
    def create_certificates(self):
        """Creates the nodes' secret, and returns the directory of a client's certificate."""
        keys = self.machines.workspace.file("keys")
        names = "ashlar-%d.ashlar.shop.svc", "ashlar.shop.svc", "ashlar-client.shop.svc"
        for words in [["init"], ["client", "shop"]] + [
                ["node", "ashlar-%d" % number, *("--address=" + name.replace("%d", str(number)) for name in names)] for number in range(6)]:
            self.assertEqual(Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", keys).returncode, 0)
        self.machines.sources["nodes"] = self.machines.workspace.file("nodes")
        os.mkdir(self.machines.sources["nodes"])
        for path in glob.glob(keys + "/node-*.pem"):
            os.link(path, os.path.join(self.machines.sources["nodes"], os.path.basename(path)))
        self.ok("kubectl", "create", "secret", "generic", "nodes", "--from-file=" + self.machines.sources["nodes"])
        return keys + "/client-shop"

    def kill_autoscaler_at_every_step(self):
        """Kills the autoscaler whenever it has logged anything after its first line, so that none takes two steps."""
        while not self.kubelet.closed.wait(0.05):
            for autoscaler in self.kubelet.autoscalers[-1:]:
                if autoscaler.alive() and autoscaler.log().count("\n") > 1:
                    autoscaler.process.kill()

    def test_a_release_of_0_15_is_upgraded_under_load_and_follows_a_wave_while_the_autoscaler_is_killed(self):
        if not os.path.exists(daemon_of(RELEASED_BUILD)):
            raise unittest.SkipTest("0.15.0 is not built: run tools/released 0.15.0")
        client = self.create_certificates()
        self.install("--set", "tls.secretName=nodes,zones.enabled=true", path=chart.released(self.machines.workspace.path, "0.15.0"))
        self.assertIn(b"ashlard 0.15.0", self.ashlar("status").stdout)
        counts = self.watch_counts()
        load = self.start_load(LOW, ASHLAR_TLS_DIR=client)
        self.kubelet.spawn(self.kill_autoscaler_at_every_step)

        self.refused("autoscaling.enabled=true", "has no node-ashlar-6.pem")
        self.upgrade(AUTOSCALING + ",rollout.safeStopWaitSeconds=21600", *WAIT)
        self.assertEqual((self.settle(), counts()), (IN_TURN, [3]))
        self.assertEqual(self.api.get("pods/ashlar-0")["spec"]["terminationGracePeriodSeconds"], GRACE_S)

        self.set_rate(HIGH)
        wait_until("six members", lambda: len(self.racks()) == 6, 3 * PATIENCE_S)
        self.assertEqual((self.settle(), self.racks()), ([], self.zones()))
        self.assertEqual(sorted(self.racks().values()), sorted(["zone-0", "zone-1", "zone-2"] * 2))

        # Neither an upgrade, a rollback to either chart, nor switching the autoscaler off may take the new pods away.
        self.upgrade("service.labels.a=b")
        for revision, words in ("2", "the cluster has grown since that revision"), ("1", "these nodes are members too"):
            self.assertEqual(self.api.run("helm", "rollback", "ashlar", revision)[0], 1)
            self.assertIn(words, self.kubelet.jobs[-1].log())
            self.ok("kubectl", "delete", "secret", "--selector", "owner=helm,name=ashlar,status=pending-rollback")
        self.refused("autoscaling.enabled=false", "ashlar-shrink")
        self.assertIn("these nodes are members too", self.kubelet.jobs[-1].log())
        former = self.machines.workspace.file("former.yaml", self.ok("helm", "get", "values", "ashlar", "--revision=2", "--output=yaml"))
        self.ok("helm", "upgrade", "ashlar", chart.CHART, "--reset-values", "--values", former)
        self.assert_untouched(6)

        self.set_rate(LOW)
        wait_until("three pods and claims", lambda: self.count() == 3 and len(self.claims()) == 3, 4 * PATIENCE_S)
        # A node restarts once it has left, and no stop is recorded if its pod is deleted at that moment.
        self.assertLessEqual(set(self.settle()), {("ashlar-%d" % number, True) for number in (3, 4, 5)})
        self.assertEqual((self.claims(), self.racks()), (["data-ashlar-%d" % number for number in range(3)], self.zones()))
        self.assertEqual(len(set(self.racks().values())), 3)
        self.assertEqual(counts(), sorted(counts()[:counts().index(6)]) + sorted(counts()[counts().index(6):], reverse=True))

        written = self.end_load(load)
        self.assert_no_key_is_lost()
        for step in "raising the number of pods", "decommissioning", "lowering the number of pods":
            self.assertIn(step, self.told())
        print("\n%d keys, %d starts of the autoscaler, pods: %s" % (written, len(self.kubelet.autoscalers), counts()), file=sys.stderr)


class NoRoom(Autoscaled):
    def status(self):
        return self.ashlar("status").stdout.decode()

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.api.get("pods?labelSelector=app.kubernetes.io/component=node")["items"]}

    def wait_for_a_pod_without_room(self):
        wait_until("a pod that cannot be scheduled", lambda: "Unschedulable" in json.dumps(self.pods().get("ashlar-4")), 3 * PATIENCE_S)

    def wait_for_replacement(self, former):
        """Waits until each of these pods has a successor, and all four members are ready."""
        def is_replaced():
            pods = self.pods()
            return self.served() == ["ashlar-%d" % number for number in range(4)] and all(
                name in pods and pods[name]["metadata"]["uid"] != pod["metadata"]["uid"] for name, pod in former.items())
        wait_until("the successors of " + ", ".join(former), is_replaced, 3 * PATIENCE_S)

    def test_a_cluster_that_wants_six_pods_and_has_room_for_four_stays_available_and_grows_once_there_is_room(self):
        self.ok("kubectl", "cordon", "machine-4", "machine-5")
        self.install("--set", AUTOSCALING.replace("--machine-time=1s", "--machine-time=20s"))
        load = self.start_load(HIGH)
        wait_until("the pod that has room", lambda: len(self.served()) == 4, 4 * PATIENCE_S)
        wait_until("the reason", lambda: "cannot grow, because Kubernetes has not scheduled ashlar-4 (0/6 nodes are available" in self.status())
        wait_until("every member to know it", lambda: b"has not scheduled" in self.kubelet.running["ashlar-3"].run("ashlar", "status", "--json").stdout)

        # Each operation begins while a pod is waiting for a machine.
        self.wait_for_a_pod_without_room()
        members = {name: pod for name, pod in self.pods().items() if name in self.racks()}
        self.ok("kubectl", "rollout", "restart", "statefulset/ashlar")
        self.wait_for_replacement(members)
        self.assertIn("withdrawing the pods from ashlar-4 on, because a rollout is in progress", self.told())

        self.wait_for_a_pod_without_room()
        evicted = self.pods()["ashlar-2"]
        self.ok("kubectl", "drain", evicted["spec"]["nodeName"], "--pod-selector=app.kubernetes.io/component=node", "--delete-emptydir-data",
                "--timeout=%ds" % (3 * PATIENCE_S))
        self.ok("kubectl", "uncordon", evicted["spec"]["nodeName"])
        self.wait_for_replacement({"ashlar-2": evicted})

        # The autoscaler is too late, and a taint lets the waiting pod win the member's machine.
        self.wait_for_a_pod_without_room()
        restarted = self.pods()["ashlar-0"]
        machine = restarted["spec"]["nodeName"]
        with self.autoscaler_stopped():
            self.ok("kubectl", "taint", "node", machine, "reserved:NoSchedule")
            self.ok("kubectl", "patch", "pod/ashlar-4", "--type=json", "--patch", json.dumps(
                [{"op": "add", "path": "/spec/tolerations/-", "value": {"key": "reserved", "operator": "Exists"}}]))
            self.ok("kubectl", "delete", "pod", "ashlar-0")
            wait_until("the new pod to run on that machine", lambda: "ashlar-4" in self.kubelet.running)
            self.ok("kubectl", "taint", "node", machine, "reserved-")
        self.wait_for_replacement({"ashlar-0": restarted})
        self.assertEqual(len(self.racks()), 4)

        self.ok("kubectl", "uncordon", "machine-4", "machine-5")
        wait_until("six members", lambda: len(self.served()) == 6, 5 * PATIENCE_S)
        wait_until("the reason to go", lambda: "has not scheduled" not in self.status())
        written = self.end_load(load)
        self.assertTrue(all(has_quorum for _, has_quorum in self.settle()))
        self.assert_no_key_is_lost()
        print("\n%d keys\n%s" % (written, self.told()), file=sys.stderr)


class ExhaustedQuota(Autoscaled):
    def set_quota(self, nodes):
        """Leaves room for this many nodes, the autoscaler and a job."""
        hard = {"requests.cpu": "%d500m" % nodes}
        self.ok("kubectl", "patch", "quota/team", "--patch", json.dumps({"spec": {"hard": hard}}))
        wait_until("the new quota", lambda: self.api.get("resourcequotas/team")["status"].get("hard") == hard)

    def test_the_status_names_the_quota_and_a_member_gets_its_share_back_from_a_new_pod(self):
        self.ok("kubectl", "create", "quota", "team", "--hard=requests.cpu=1")
        self.set_quota(3)
        self.install("--set", AUTOSCALING)
        self.upgrade("replicas=4")
        wait_until("the reason", lambda: b"has not created ashlar-3 (check the namespace's quota" in self.ashlar("status").stdout)

        # A new pod can win the race for the share of a member that restarts. Lowering the quota leads to the same state.
        self.kubelet.is_pending = lambda pod: pod["metadata"]["name"] == "ashlar-3"
        self.set_quota(4)
        wait_until("the new pod", lambda: self.api.get("pods/ashlar-3"), 2 * PATIENCE_S)
        self.set_quota(3)
        with self.autoscaler_stopped():
            self.ok("kubectl", "delete", "pod", "ashlar-0")
            wait_until("the service to drop the pod", lambda: self.served() == ["ashlar-1", "ashlar-2"])
        wait_until("the member", lambda: len(self.served()) == 3)
        self.assertIn("to make room for a member", self.told())
        self.assert_no_key_is_lost()


class NumberOfPods(Autoscaled):
    """These cases start no node, because they concern only what Helm and kubectl do to the StatefulSet."""

    def setUp(self):
        super().setUp()
        self.kubelet.is_pending = lambda pod: True
        self.released = chart.released(self.machines.workspace.path, "0.15.0")

    def manifest(self, path, values):
        done = subprocess.run([chart.HELM, "template", "ashlar", path, "--namespace=shop", "--no-hooks", "--set", values], capture_output=True,
                              check=True, env={"KUBECONFIG": os.devnull})
        return self.machines.workspace.file("manifest.yaml", done.stdout)

    def test_no_way_of_upgrading_a_release_of_0_15_lowers_the_number_of_pods(self):
        # Without server-side apply, Helm 4 patches objects as Helm 3 does.
        for mode in "--server-side=true", "--server-side=false":
            self.ok("helm", "install", "ashlar", self.released, mode, "--set", "replicas=4")
            counts = self.watch_counts()
            self.upgrade("autoscaling.enabled=true", mode)
            self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=5")
            self.upgrade("replicas=3,autoscaling.omitReplicas=true", mode)
            self.ok("helm", "upgrade", "ashlar", chart.CHART, mode, "--set", "autoscaling.enabled=true,autoscaling.maxReplicas=4")
            self.assertEqual((self.count(), counts()), (5, [4, 5]))
            wait_until("the pods", lambda: len(self.api.get("pods?labelSelector=app.kubernetes.io/component=node")["items"]) == 5)
            self.ok("kubectl", "delete", "statefulset/ashlar", "--cascade=orphan")
            # A rolling restart may have deleted the last pod at that moment.
            self.ok("kubectl", "delete", "pod/ashlar-4", "--ignore-not-found")
            self.upgrade("storage.size=200Gi", mode)
            self.assertEqual(self.count(), 5)
            wait_until("the last pod", lambda: len(self.api.get("pods?labelSelector=app.kubernetes.io/component=node")["items"]) == 5)
            self.assert_untouched(5)
            self.ok("helm", "uninstall", "ashlar")
            wait_until("all pods to end", lambda: not self.api.get("pods")["items"])
            self.ok("kubectl", "delete", "pvc", "--all")

        # This is the procedure of the manual's section "Use Argo CD or helm template".
        for mode in "--server-side=true", "--server-side=false":
            self.ok("kubectl", "apply", mode, "--filename", self.manifest(self.released, "replicas=4"))
            counts = self.watch_counts()
            self.ok("kubectl", "apply", mode, "--filename", self.manifest(chart.CHART, "replicas=4"))
            self.ok("kubectl", "annotate", "statefulset/ashlar", "kubectl.kubernetes.io/last-applied-configuration-")
            self.ok("kubectl", "apply", "--server-side", "--field-manager=handover", "--filename", self.machines.workspace.file(
                "handover.json", json.dumps({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "ashlar"}, "spec": {"replicas": 4}})))
            autoscaled = self.manifest(chart.CHART, "autoscaling.enabled=true,autoscaling.omitReplicas=true")
            self.ok("kubectl", "apply", mode, "--filename", autoscaled)
            self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=5")
            self.ok("kubectl", "apply", mode, "--filename", autoscaled)
            self.assertEqual((self.count(), counts()), (5, [4, 5]))
            self.ok("kubectl", "delete", "--filename", autoscaled)


class Mishaps(Autoscaled):
    def test_a_count_that_was_lowered_by_hand_is_restored_but_zero_is_not(self):
        self.install("--set", "replicas=4,autoscaling.enabled=true,autoscaling.extraArgs={--every=2}")
        self.upgrade("replicas=3")
        claims = self.api.get("persistentvolumeclaims")["items"]
        self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=1")
        wait_until("the autoscaler", lambda: "restoring the number of pods from 1 to 4" in self.told())
        self.assertTrue(all(has_quorum for _, has_quorum in self.settle()))
        self.assertEqual(self.api.get("persistentvolumeclaims")["items"], claims)
        self.assert_no_key_is_lost()

        self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=0")
        wait_until("all nodes to stop", lambda: not self.kubelet.running, 3 * PATIENCE_S)
        self.assertEqual((self.count(), len(self.claims())), (0, 4))
        self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=1")
        wait_until("the other pods", lambda: self.count() == 4)
        self.settle()
        self.assert_no_key_is_lost()


class SlowUpgrade(Autoscaled):
    def test_an_upgrade_during_which_the_cluster_grows_is_refused_and_can_be_repeated(self):
        """With client-side patches, as in Helm 3, Kubernetes reports no conflict over the number of pods."""
        self.install("--server-side=false", "--set", "autoscaling.enabled=true")
        counts, go_on = self.watch_counts(), self.machines.workspace.file("go-on")
        slow = shutil.copytree(chart.CHART, self.machines.workspace.file("slow"))
        self.machines.workspace.file("slow/templates/migration.yaml", json.dumps({
            "apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migration", "annotations": {"helm.sh/hook": "pre-upgrade"}},
            "spec": {"template": {"metadata": {"labels": {"app.kubernetes.io/component": "migration"}}, "spec": {
                "restartPolicy": "Never", "automountServiceAccountToken": False, "volumes": [{"name": "work", "emptyDir": {}}], "containers": [{
                    "name": "migration", "image": "migration", "command": ["sh", "-c", "until test -e $FILE; do sleep 1; done"],
                    "env": [{"name": "FILE", "value": go_on}], "volumeMounts": [{"name": "work", "mountPath": "/migration"}]}]}}}}))
        earlier = len(self.kubelet.jobs)
        upgrade = self.api.begin("helm", "upgrade", "ashlar", slow, "--reuse-values")
        wait_until("the slow hook", lambda: len(self.kubelet.jobs) > earlier)
        self.ok("kubectl", "scale", "statefulset/ashlar", "--replicas=4")
        wait_until("the new member", lambda: len(self.racks()) == 4)
        self.machines.workspace.file("go-on", "")
        self.assertEqual(upgrade.process.wait(PATIENCE_S), 1)
        self.assertIn("If this is an upgrade, repeat it", self.kubelet.jobs[-1].log())
        self.ok("helm", "upgrade", "ashlar", slow, "--reuse-values")
        self.ok("helm", "rollback", "ashlar", "3")
        self.upgrade("autoscaling.enabled=false,replicas=4", *WAIT)
        self.assertEqual((self.settle(), counts(), self.api.get("deployments/ashlar-autoscaler", "apis/apps/v1")), ([], [3, 4], None))


class ExpiringMachines(Autoscaled):
    def test_pods_that_are_deleted_together_keep_the_quorum_until_their_successors_arrive(self):
        """Karpenter deletes pods without an eviction if their grace period exceeds that of the machine, which may be a day."""
        self.install()
        self.assertLess(self.api.get("pods/ashlar-0")["spec"]["terminationGracePeriodSeconds"], 24 * 3600)
        machines = ["machine-%d" % number for number in range(6)]
        self.ok("kubectl", "cordon", *machines)
        self.ok("kubectl", "delete", "pods", "--selector", "app.kubernetes.io/component=node", "--wait=false")
        wait_until("the first stop", lambda: self.kubelet.stops)
        # The hook gives up after a minute if it takes the cluster for uninstalled, so the successor must take longer.
        for _ in range(30):
            self.assertEqual((len(self.kubelet.running), self.kubelet.closed.wait(3)), (2, False))
            self.assertEqual(next(iter(self.kubelet.running.values())).run("ashlar", "get", "key0").stdout, b"key0")
        self.ok("kubectl", "uncordon", *machines)
        self.assertCountEqual(self.settle(), IN_TURN)
        self.assert_no_key_is_lost()
