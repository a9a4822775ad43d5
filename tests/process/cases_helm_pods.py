"""Real nodes that run with the settings, probes, hooks, jobs and autoscaler of the Helm chart.

No container engine and no part of Kubernetes is used; see pods.py and api_stand_in.py. The cases in cases_kubernetes.py add the real control
plane.
"""

import glob
import json
import os
import shutil
import unittest

import chart
from api_stand_in import CLAIMS, STATEFULSET, ApiStandIn, status
from cases_autoscale import HELD_UPLOAD
from cases_helm import API, AUTOSCALING, BACKUP
from cases_tokens import ApiConnection
from certificates import Authority, read
from harness import PATIENCE_S, Cli, wait_until
from network import inside
from pods import SETTINGS, Machines


class Pods(unittest.TestCase):
    long = True

    def setUp(self):
        self.machines = Machines(5)
        self.addCleanup(self.machines.close)
        self.workspace = self.machines.workspace
        self.sources = self.machines.sources
        self.api = ApiStandIn(self.machines)
        self.addCleanup(self.api.close)

    def install(self, **values):
        self.objects = chart.render(settings=SETTINGS, **values)
        self.spec = self.objects["StatefulSet"]["spec"]["template"]["spec"]
        self.container, = self.spec["containers"]
        self.stop_hook = self.container["lifecycle"]["preStop"]["exec"]["command"]
        self.names = chart.pod_names(self.objects)
        self.api.replicas = self.api.ready = len(self.names)
        self.publish(len(self.names))
        self.machines.record(self.objects["ConfigMap"]["data"])

    def publish(self, count):
        """Makes the host names of the first `count` pods resolvable."""
        self.machines.publish([(address, [*chart.host_names(self.objects, "ashlar-%d" % number), "ashlar.shop.svc", "ashlar-client.shop.svc"])
                               for number, address in enumerate(self.machines.addresses[:count])])

    def enter(self, number, pod=None, spec=None):
        pod, spec = pod or self.names[number], spec or self.spec
        container, = spec["containers"]
        self.api.give_account(pod)
        return self.machines.container(number, pod, spec, container, chart.environment(self.objects, container, pod))

    def launch(self, number):
        """Starts a new pod."""
        self.machines.forget(self.names[number])
        return self.enter(number).launch()

    def run_in(self, number, *command, **more):
        return self.enter(number, **more).run(*command)

    def ok(self, number, *command, **more):
        done = self.run_in(number, *command, **more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.decode()

    def probe(self, number, name):
        return self.enter(number).probe(name)

    def is_ready(self, number):
        return self.enter(number).is_ready()

    def restart(self, number, daemon, reason):
        """Waits until the container exits for `reason`, and starts it again in the same pod."""
        daemon.wait_told("restarting: " + reason)
        self.assertEqual(daemon.process.wait(PATIENCE_S), 0)
        return self.enter(number).launch().wait_ready()

    def shrink(self, **values):
        """Runs the chart's shrink job, which Helm runs before an upgrade or a rollback to these values."""
        spec = chart.render(settings=SETTINGS, **values)["Job"]["spec"]["template"]["spec"]
        job = self.enter(4, "shrink", spec)
        return job.run(*job.command)

    def members(self):
        nodes = json.loads(self.run_in(0, "ashlar", "status", "--json").stdout)["nodes"]
        return sorted(node["name"] for node in nodes if node["member"])

    def grow(self, **values):
        number = len(self.names)
        self.install(replicas=number + 1, **values)
        daemon = self.launch(number).wait_ready()
        wait_until("the new pod to join", lambda: self.is_ready(number) and self.members() == self.names)
        return daemon

    def start(self):
        daemons = [self.launch(number) for number in range(len(self.names))]
        for number, daemon in enumerate(daemons):
            daemon.wait_ready()
            wait_until("%s to be ready" % daemon.name, lambda: self.is_ready(number))
            self.assertTrue(self.probe(number, "livenessProbe"))
        return daemons

    def roll(self, daemons):
        """Replaces the pods as the StatefulSet controller does, and writes a key while each one is gone."""
        for number in reversed(range(len(daemons))):
            self.ok(number, *self.stop_hook)
            self.assertEqual(daemons[number].terminate(), 0)
            self.ok((number + 1) % 3, "ashlar", "put", "key%d" % number, "value")
            daemons[number] = self.launch(number).wait_ready()
            wait_until("the new pod to be ready", lambda: self.is_ready(number))
            self.assertEqual(self.ok(number, "ashlar", "get", "key%d" % number, "--level", "one"), "value")


class Lifecycle(Pods):
    def test_a_cluster_forms_survives_a_rolling_restart_grows_and_shrinks(self):
        self.install()
        self.roll(self.start())
        added = self.grow()

        refused = self.shrink(scaling={"automatic": False})
        self.assertEqual((refused.returncode, self.members()), (1, self.names))
        self.assertIn(b"these nodes hold data: ashlar-3", refused.stdout)
        # Publish the ConfigMap of a three-node release, so that the fourth node looks as if `kubectl scale` had added it.
        self.machines.record(chart.render()["ConfigMap"]["data"])
        refused = self.shrink()
        self.assertEqual((refused.returncode, self.members()), (1, self.names))
        self.assertIn(b"these nodes are members too: ashlar-3", refused.stdout)
        self.install(replicas=4)
        done = self.shrink()
        self.assertEqual((done.returncode, self.members()), (0, self.names[:3]), done.stdout)
        added = self.restart(3, added, "this node has left the cluster")
        added.wait_told("delete the pod so that it joins again")
        self.assertFalse(self.is_ready(3))
        self.assertIn("this node has left the cluster", self.ok(3, *self.stop_hook))
        self.assertEqual(added.terminate(), 0)
        refused = self.shrink(replicas=2)
        self.assertEqual((refused.returncode, self.members()), (1, self.names[:3]))
        self.assertIn(b"only 2 nodes would remain", refused.stdout)

        # The new pod gets the volume of the node that left. It must set the old data aside and join as a new node.
        added = self.restart(3, self.launch(3), "this volume belongs to a node that has left")
        wait_until("the pod to join again", lambda: self.is_ready(3) and self.members() == self.names)
        self.assertEqual(len(glob.glob(self.workspace.file("ashlar-3.data/removed-*[0-9]/ledger"))), 1)
        self.assertEqual([self.ok(3, "ashlar", "get", "key%d" % number) for number in range(3)], ["value"] * 3)


class Waiting(Pods):
    def test_a_terminating_pod_waits_while_another_is_down_unless_the_release_is_uninstalled(self):
        self.install()
        daemons = self.start()
        daemons[0].kill()
        late = self.run_in(2, *self.stop_hook[:-1], "1")
        self.assertEqual(late.returncode, 1)
        self.assertIn(b"rollout.safeStopWaitSeconds has passed", late.stdout)

        hook = self.enter(2).begin("hook", *self.stop_hook)
        hook.wait_told("would have no quorum")
        self.ok(1, "ashlar", "put", "key", "value")
        self.assertTrue(hook.alive())
        daemons[0] = self.launch(0)
        self.assertEqual(hook.process.wait(PATIENCE_S), 0)
        self.assertIn("stopping: it is safe", hook.log())

        # A rollback deletes the pod's permissions too, so a refusal alone does not mean an uninstall.
        daemons[0].kill()
        self.api.scripted["GET", STATEFULSET] = status(403)
        hook = self.enter(2).begin("hook", *self.stop_hook)
        hook.wait_told("The StatefulSet cannot be read")
        self.publish(0)
        self.assertEqual(hook.process.wait(2 * PATIENCE_S), 0)
        self.assertIn("stopping: the release has been uninstalled", hook.log())


class Autoscaler(Pods):
    def autoscaler_spec(self):
        return chart.render(autoscaling={**AUTOSCALING, "targetLoad": 100, "scaleUpAfter": "3s", "scaleDownAfter": "5s", "extraArgs": [
            "--machine-time=1s", "--every", 1]})["AutoscalerDeployment"]["spec"]["template"]["spec"]

    def test_a_backup_delays_a_removal_and_keeps_a_pod_that_has_left(self):
        self.install(replicas=4)
        daemons = self.start()
        began, resume = self.workspace.file("began"), self.workspace.file("resume")
        self.addCleanup(self.workspace.file, "resume", "go")
        backup = self.enter(0).begin("backup", "env", "BEGAN=" + began, "RESUME=" + resume, "ashlar", "backup", "create", "--transfers", "1",
                                     "--admin", "ashlar.shop.svc", "--to-command", HELD_UPLOAD)
        wait_until("the backup to begin", lambda: os.path.exists(began))
        autoscaler = self.enter(4, "autoscaler", self.autoscaler_spec()).launch()
        autoscaler.wait_told("not scaling down while a backup")
        self.assertEqual(self.members(), self.names[:4])
        self.ok(0, "ashlar", "cluster", "commit", json.loads(self.ok(0, "ashlar", "--json", "cluster", "plan", "--leave", "ashlar-3"))["plan"])
        autoscaler.wait_told("keeping ashlar-3")
        daemons[3].wait_told("still connected to its admin port")
        self.assertEqual((self.members(), self.api.replicas), (self.names[:3], 4))
        # The pod is still ready, so its node must still pass requests on.
        self.ok(3, "ashlar", "put", "key", "value")
        self.assertEqual(self.ok(3, "ashlar", "get", "key"), "value")
        self.workspace.file("resume", "go")
        self.assertEqual(backup.process.wait(PATIENCE_S), 0, backup.log())
        self.assertIn("4 nodes", backup.log())
        self.restart(3, daemons[3], "this node has left the cluster")
        wait_until("three pods", lambda: self.api.replicas == 3)

    def test_the_autoscaler_removes_a_pod_and_its_claim_even_if_it_is_killed_between_the_two(self):
        self.install(replicas=4)
        daemons = self.start()
        self.ok(0, "ashlar", "put", "key", "value")
        spec = self.autoscaler_spec()
        self.api.scripted["PATCH", STATEFULSET + "/scale"] = status(500)
        autoscaler = self.enter(4, "autoscaler", spec).launch()
        autoscaler.wait_told("decommissioning ashlar-3")
        self.restart(3, daemons[3], "this node has left the cluster")
        autoscaler.wait_told("lowering the number of pods to 3")
        autoscaler.kill()
        self.assertEqual((self.members(), self.api.replicas), (self.names[:3], 4))
        # As long as the pod exists it may join again, so its claim must not be terminating.
        deletion = "DELETE", CLAIMS + "data-ashlar-3"
        self.assertNotIn(deletion, self.api.requests)

        self.api.scripted = {deletion: status(500)}
        autoscaler = self.enter(4, "autoscaler", spec).launch()
        wait_until("three pods", lambda: self.api.replicas == 3)
        autoscaler.kill()
        daemons[3].kill()
        self.api.scripted, self.api.requests = {}, []
        successor = self.enter(4, "autoscaler", spec)
        successor.begin("successor", *successor.command).wait_told("deleting the claims of ashlar-3")
        self.assertEqual({request for request in self.api.requests if request[0] != "GET"}, {deletion})
        self.assertEqual(self.ok(0, "ashlar", "get", "key", "--level", "all"), "value")


class Outages(Pods):
    def test_the_stop_hook_of_an_isolated_or_dead_node_does_not_wait(self):
        self.install()
        daemons = self.start()
        self.machines.network.part([2], [0, 1])
        self.assertIn("stopping: the node is cut off", self.ok(2, *self.stop_hook))
        self.machines.network.heal()
        daemons[2].kill()
        self.assertIn("says that it is safe", self.ok(2, *self.stop_hook))

    def test_a_cluster_that_is_down_can_be_rolled_back(self):
        self.install()
        self.assertEqual(self.shrink().returncode, 0)

    def test_the_shrink_job_does_not_assume_that_pods_that_are_down_hold_no_data(self):
        self.install(replicas=4)
        self.publish(0)
        job = self.enter(4, "shrink", chart.render(settings=SETTINGS)["Job"]["spec"]["template"]["spec"]).launch()
        job.wait_told("it is unknown whether the pods from ashlar-3 on hold data")
        self.machines.record({**self.objects["ConfigMap"]["data"], "revision": "2"})
        self.assertEqual(job.process.wait(PATIENCE_S), 1)
        self.assertIn("the release has changed since this job began", job.log())


class Starts(Pods):
    def test_a_pod_added_to_a_single_node_release_joins_instead_of_forming_its_own_ring(self):
        self.install(replicas=1)
        self.start()
        self.names.append("ashlar-1")
        self.api.replicas = 2
        self.publish(2)
        self.launch(1)
        wait_until("the new pod to join", lambda: self.members() == self.names)

    def test_scaling_from_one_pod_to_two_does_not_restart_the_first_pod(self):
        self.install(replicas=1)
        self.start()
        self.ok(0, "ashlar", "put", "key", "value")
        self.assertIn("stopping: waiting will not help", self.ok(0, *self.stop_hook))
        self.grow()
        self.assertEqual(self.ok(0, "ashlar", "get", "key"), "value")

    def test_a_pod_with_an_empty_volume_adopts_the_replicator_and_the_rack_of_the_member_that_it_replaces(self):
        self.install()
        daemons = self.start()
        daemons[2].kill()
        shutil.rmtree(self.workspace.file("ashlar-2.data"))
        self.install(extraEnv=[{"name": "ASHLAR_REPLICATOR_USE", "value": "datacentre_aware"}, {"name": "ASHLAR_NODE_RACK", "value": "other"}])
        daemon = self.restart(2, self.launch(2), "the cluster uses the replicator simple")
        self.restart(2, daemon, "the node that this one replaces is in the rack rack1")

    def test_a_token_that_is_created_in_a_pod_works_on_the_api_port(self):
        self.install(replicas=1, **API)
        self.start()
        token = self.ok(0, "ashlar", "token", "create", "web").strip()
        self.ok(0, "ashlar", "put", "key", "value")
        with inside(self.machines.network.namespaces[0]), ApiConnection(7316, self.machines.addresses[0]) as api:
            code, entry = api.get(token, "key")
        self.assertEqual((code, entry["value"]), (200, "value"))

    def test_a_pod_without_a_zone_does_not_start(self):
        self.install(zones={"enabled": True, "source": "podLabel"})
        variables = chart.environment(self.objects, self.container, "ashlar-0", {"metadata.labels['topology.kubernetes.io/zone']": ""})
        self.api.give_account("ashlar-0")
        pod = self.machines.container(0, "ashlar-0", self.spec, self.container, variables)
        done = pod.run(*pod.command)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"cannot start without a zone", done.stderr)


class Tls(Pods):
    def test_the_stop_hook_the_jobs_and_a_join_work_with_tls_certificates_from_a_secret(self):
        self.install(tls={"secretName": "nodes"}, backup=BACKUP)
        keys = self.workspace.file("keys")
        commands = [["init"], ["client", "backup"]] + [["node", pod, "--address", chart.host_names(self.objects, pod)[1]]
                                                       for pod in [*self.names, "ashlar-3"]]
        for words in commands:
            self.assertEqual(Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", keys).returncode, 0)
        self.sources.update(nodes=self.workspace.file("nodes"), client=keys + "/client-backup", backups=self.workspace.file("backups"))
        os.mkdir(self.sources["backups"])
        shutil.copytree(keys, self.sources["nodes"], ignore=lambda _, names: [name for name in names if not name.startswith("node-")])
        self.start()
        self.ok(0, "ashlar", "put", "key", "value", "--level", "all")
        self.ok(1, *self.stop_hook)
        job = self.objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        self.ok(3, *job["containers"][0]["command"], *job["containers"][0]["args"], pod="backup", spec=job)
        self.assertEqual(self.ok(3, "ashlar", "backup", "get", "key", pod="backup", spec=job), "value")
        self.grow(tls={"secretName": "nodes"})
        done = self.shrink(tls={"secretName": "nodes"})
        self.assertEqual((done.returncode, self.members()), (0, self.names[:3]), done.stdout)

    def test_the_shrink_job_passes_before_a_first_sync_has_created_the_certificates_but_not_if_pods_exist(self):
        for tls in {"secretName": "nodes"}, {"caConfigMap": "ca"}:
            with self.subTest(tls):
                self.install(tls=tls, replicas=4)
                spec = chart.render(tls=tls)["Job"]["spec"]["template"]["spec"]
                job = self.enter(4, "shrink-" + next(iter(tls)), spec)
                waiting = job.begin("job-" + next(iter(tls)), *job.command)
                waiting.wait_told("it is unknown whether the pods from ashlar-3 on hold data")
                waiting.kill()
                self.machines.publish([])
                self.machines.record({})
                done = job.run(*job.command)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_with_cert_manager_only_the_ca_of_the_cluster_is_trusted(self):
        self.install(tls={"caConfigMap": "ca"})
        root = Authority(self.workspace.file("root"))
        own, other = Authority(self.workspace.file("own"), issuer=root), Authority(self.workspace.file("other"), "payroll", issuer=root)

        def secret(name, issuer, *subject):
            """Creates a secret as cert-manager does: the certificate with its chain, and the root as ca.crt."""
            key, certificate = issuer.issue(*subject)
            os.mkdir(self.workspace.file(name))
            for file, text in ("tls.key", read(key)), ("tls.crt", read(certificate) + read(issuer.certificate)), ("ca.crt", read(root.certificate)):
                os.chmod(self.workspace.file(name + "/" + file, text), 0o600)
            return self.workspace.file(name)

        self.sources["ca"] = self.workspace.file("ca")
        os.mkdir(self.sources["ca"])
        shutil.copyfile(own.certificate, self.sources["ca"] + "/ca.crt")
        for pod in self.names:
            names = "DNS:localhost,IP:127.0.0.1,DNS:" + chart.host_names(self.objects, pod)[1]
            self.sources[pod + "-tls"] = secret(pod + "-tls", own, pod, "node", "serverAuth,clientAuth", names)
        self.start()
        self.ok(2, *self.stop_hook)
        self.assertIn(b"these nodes hold data: ashlar-2", self.shrink(replicas=2, tls={"caConfigMap": "ca"}, scaling={"automatic": False}).stdout)
        self.ok(0, "ashlar", "--tls-dir", secret("shop", own, "shop"), "put", "key", "value")
        refused = self.run_in(0, "ashlar", "--tls-dir", secret("payroll", other, "payroll"), "get", "key")
        self.assertEqual((refused.returncode != 0, refused.stdout), (True, b""))
        self.assertIn(b"certificate", refused.stderr)
