"""The Helm chart: what it renders, and real nodes that run with the rendered settings, probes, hooks and backup job.

No container engine and no part of Kubernetes is used; see pods.py. The cases in cases_kubernetes.py add the real control plane.
"""

import glob
import json
import os
import shutil
import unittest

import yaml

import chart
from cases_tokens import ApiConnection
from certificates import Authority, read
from harness import PATIENCE_S, Cli, Workspace, wait_until
from network import inside
from pods import SETTINGS, Machines

BACKUP = {"enabled": True, "claimName": "backups", "tlsSecretName": "client"}
WEB = [{"podSelector": {"matchLabels": {"app": "web"}}}]
API = {"api": {"enabled": True}, "networkPolicy": {"enabled": True, "api": WEB}}


def node_environment(objects, record=None):
    """Returns the environment variables of the first pod in the rendered chart `objects`. `record` is another rendering of the chart, whose
    ConfigMap the pod then reads instead of its own."""
    return chart.environment(record or objects, objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0], "ashlar-0")


class Rendering(unittest.TestCase):
    def test_the_chart_passes_lint(self):
        for values in ({}, {"tls": {"secretName": "nodes"}, "backup": BACKUP}, {"tls": {"caConfigMap": "ca"}, "antiAffinity": {"mode": "preferred"}},
                       {"zones": {"enabled": True}, "podMonitor": {"enabled": True}, **API}):
            done = chart.helm("lint", "--strict", chart.CHART, values=values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_service_disruption_budget_and_anti_affinity_select_the_nodes_but_not_the_backup_job(self):
        objects = chart.render("shop", backup=BACKUP)
        nodes = objects["StatefulSet"]["spec"]
        labels = nodes["template"]["metadata"]["labels"]
        term, = nodes["template"]["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual([objects["Service"]["spec"]["selector"], objects["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"],
                          term["labelSelector"]["matchLabels"], nodes["selector"]["matchLabels"]], [labels] * 4)
        job = objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]
        self.assertFalse(labels.items() <= job["metadata"]["labels"].items())
        # Without these the first ring never forms: pods would start one at a time, and could not be found until they are ready.
        self.assertEqual((nodes["podManagementPolicy"], objects["Service"]["spec"]["publishNotReadyAddresses"], nodes["serviceName"]),
                         ("Parallel", True, objects["Service"]["metadata"]["name"]))

    def test_the_client_service_and_the_pod_monitor_select_only_the_nodes(self):
        objects = chart.render(podMonitor={"enabled": True})
        labels = objects["StatefulSet"]["spec"]["selector"]["matchLabels"]
        service, monitor = objects["ClientService"]["spec"], objects["PodMonitor"]["spec"]
        self.assertEqual((service["selector"], service.get("publishNotReadyAddresses"), monitor["selector"]["matchLabels"]), (labels, None, labels))
        self.assertIn({"action": "replace", "targetLabel": "job", "replacement": "ashlar"}, monitor["podMetricsEndpoints"][0]["relabelings"])
        self.assertFalse(labels.items() <= objects["Job"]["spec"]["template"]["metadata"]["labels"].items())

    def test_the_api_port_exists_only_if_it_is_enabled(self):
        for enabled in False, True:
            objects = chart.render(api={"enabled": enabled}, networkPolicy={"enabled": True})
            node = objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]
            self.assertEqual([{"name": "api", "port": 7316} in objects["Service"]["spec"]["ports"],
                              {"name": "api", "port": 7316} in objects["ClientService"]["spec"]["ports"],
                              {"name": "api", "containerPort": 7316} in node["ports"],
                              {"ports": [{"port": 7316}]} in objects["NetworkPolicy"]["spec"]["ingress"],
                              "ASHLAR_LISTEN_API" in node_environment(objects)], [enabled] * 5)
        self.assertNotIn("NetworkPolicy", chart.render(api={"enabled": True}))

    def test_the_network_policy_admits_the_nodes_and_jobs_to_all_ports_and_others_only_as_listed(self):
        objects = chart.render(fullnameOverride="store", backup=BACKUP, **API)
        policy, nodes = objects["NetworkPolicy"]["spec"], objects["StatefulSet"]["spec"]
        self.assertEqual(policy["podSelector"], nodes["selector"])
        own, *others = policy["ingress"]
        self.assertNotIn("ports", own)
        for pod in nodes, objects["Job"]["spec"], objects["CronJob"]["spec"]["jobTemplate"]["spec"]:
            labels = pod["template"]["metadata"]["labels"]
            self.assertTrue(any(peer["podSelector"]["matchLabels"].items() <= labels.items() for peer in own["from"]), labels)
        self.assertEqual({rule["ports"][0]["port"]: rule.get("from") for rule in others}, {7311: None, 7312: None, 7315: None, 7316: WEB})

    def test_the_chart_can_be_an_optional_dependency(self):
        self.assertEqual(chart.render(enabled=False, backup=BACKUP, zones={"enabled": True}, podMonitor={"enabled": True}, **API), {})
        with Workspace() as parent:
            shutil.copytree(chart.CHART, parent.file("charts/ashlar"))
            parent.file("Chart.yaml", yaml.safe_dump({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [
                {"name": "ashlar", "version": "*", "condition": "ashlar.enabled"}]}))
            self.assertEqual(chart.render(path=parent.path, ashlar={"enabled": True}), chart.render())
            self.assertEqual(chart.render(path=parent.path, ashlar={"enabled": False}), {})

    def test_common_values_such_as_labels_volumes_and_security_contexts_reach_the_pods(self):
        volume, mount, variable = {"name": "plugins", "emptyDir": {}}, {"name": "plugins", "mountPath": "/plugins"}, {"name": "TZ", "value": "UTC"}
        helper = {"name": "helper", "image": "helper"}
        objects = chart.render(
            fullnameOverride="store", commonLabels={"team": "shop"}, podLabels={"tier": "data", "app.kubernetes.io/name": "other"},
            podAnnotations={"a": "b"}, serviceAccount={"create": True, "annotations": {"role": "c"}}, extraEnv=[variable], extraVolumes=[volume],
            extraVolumeMounts=[mount], initContainers=[helper], sidecars=[helper], podSecurityContext={"runAsUser": 1234, "fsGroup": None},
            securityContext={"readOnlyRootFilesystem": False}, backup={**BACKUP, "serviceAccountName": "uploader", "podLabels": {"d": "e"}})
        self.assertEqual({(one["metadata"]["name"][:5], one["metadata"]["labels"]["team"]) for one in objects.values()}, {("store", "shop")})
        nodes = objects["StatefulSet"]["spec"]
        pod, spec = nodes["template"]["metadata"], nodes["template"]["spec"]
        node, sidecar = spec["containers"]
        self.assertEqual((pod["labels"], pod["annotations"]["a"]), ({**nodes["selector"]["matchLabels"], "team": "shop", "tier": "data"}, "b"))
        self.assertEqual((spec["serviceAccountName"], objects["ServiceAccount"]["metadata"]["annotations"]), ("store", {"role": "c"}))
        self.assertEqual([spec["volumes"][-1], node["volumeMounts"][-1], node["env"][-1], *spec["initContainers"], sidecar],
                         [volume, mount, variable, helper, helper])
        job = objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]
        self.assertEqual((job["spec"]["serviceAccountName"], job["metadata"]["labels"]["d"]), ("uploader", "e"))
        for one in spec, job["spec"], objects["Job"]["spec"]["template"]["spec"]:
            user, container = one["securityContext"], one["containers"][0]["securityContext"]
            self.assertEqual((user["runAsUser"], user.get("fsGroup"), user["runAsNonRoot"]), (1234, None, True))
            self.assertEqual((container["readOnlyRootFilesystem"], container["allowPrivilegeEscalation"]), (False, False))

    def test_an_upgrade_from_the_previous_chart_keeps_the_immutable_fields_and_can_reuse_its_values(self):
        with Workspace() as workspace:
            released = chart.released(workspace.path)
            old, new = chart.render(path=released), chart.render()
            for kind, fields in ("StatefulSet", ["selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"]), ("Service", ["clusterIP"]):
                self.assertEqual(*([one[kind]["metadata"]["name"], *(one[kind]["spec"][field] for field in fields)] for one in (old, new)))
            # Render the new templates with the old default values, as `helm upgrade --reuse-values` does.
            reused = shutil.copytree(chart.CHART, workspace.file("reused"))
            shutil.copy(os.path.join(released, "values.yaml"), reused)
            for values in {}, {"backup": BACKUP, "zones": {"enabled": True}, "podMonitor": {"enabled": True}, "podSecurityContext": {"runAsUser": 5},
                               "scaling": {"automatic": False}, "rollout": {"safeStopWaitSeconds": 7}, **API}:
                self.assertEqual(chart.render(path=reused, **values), chart.render(**values))

    def test_changing_a_setting_restarts_the_pods_but_adding_a_replica_does_not(self):
        def template(**values):
            return chart.render(**values)["StatefulSet"]["spec"]["template"]
        self.assertEqual(template(), template(replicas=5))
        self.assertNotEqual(template(), template(settings={"log.level": "debug"}))

    def test_a_pod_that_restarts_keeps_the_settings_of_its_own_revision(self):
        later = chart.render(settings={"limits.request_timeout": "5 parsecs", "cluster.seeds": "bad", "cluster.initial_size": -1},
                             tls={"secretName": "nodes"}, zones={"enabled": True})
        self.assertEqual(node_environment(chart.render(), later), node_environment(chart.render()))

    def test_each_environment_variable_appears_once_and_dollar_signs_in_settings_stay_literal(self):
        objects = chart.render(settings={"node.name": "a", "log.level": "debug", "log.file": "$(POD)$$"},
                               extraEnv=[{"name": "ASHLAR_LOG_LEVEL", "value": "warn"}])
        variables = node_environment(objects)
        self.assertEqual(len(variables), len(objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]["env"]))
        self.assertEqual([variables["ASHLAR_" + name] for name in ("NODE_NAME", "LOG_LEVEL", "LOG_FILE")], ["ashlar-0", "warn", "$(POD)$$"])

    def test_pods_name_the_default_service_account_explicitly_so_that_an_upgrade_can_switch_back_to_it(self):
        objects = chart.render(backup=BACKUP)
        for pod in objects["StatefulSet"]["spec"]["template"], objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]:
            self.assertEqual((pod["spec"]["serviceAccountName"], pod["spec"]["serviceAccount"]), ("default", "default"))

    def test_two_aliases_of_the_chart_need_different_names_and_select_only_their_own_pods(self):
        with Workspace() as parent:
            chart.with_aliases(parent, "carts", "stock")
            with self.assertRaisesRegex(AssertionError, "give each its own fullnameOverride"):
                chart.render(path=parent.path)
            done = chart.helm("template", "shop", parent.path, values={"stock": {"fullnameOverride": "stock"}})
        selectors = [one["spec"]["selector"]["matchLabels"] for one in yaml.safe_load_all(done.stdout) if one and one["kind"] == "StatefulSet"]
        self.assertCountEqual([labels["app.kubernetes.io/instance"] for labels in selectors], ["shop", "stock.shop"])

    def test_settings_may_be_dotted_or_nested(self):
        settings = {"log.level": "debug", "limits": {"hint_bytes": 2000000000}, "cluster.seeds": ["a:1", "b:2"]}
        data = node_environment(chart.render(settings=settings))
        self.assertEqual([data["ASHLAR_" + name] for name in ("LOG_LEVEL", "LIMITS_HINT_BYTES", "CLUSTER_SEEDS")], ["debug", "2000000000", "a:1,b:2"])

    def test_mistakes_in_the_values_are_reported(self):
        for values, words in (({"replicas": 0}, "replicas"), ({"tsl": {}}, "tsl"), ({"tls": {"secretName": "a", "caConfigMap": "b"}}, "not both"),
                              ({"backup": {"enabled": True}}, "backup.claimName"),
                              ({"backup": {"enabled": True, "claimName": "b"}, "tls": {"secretName": "a"}}, "backup.tlsSecretName"),
                              ({"podMonitor": {"enabled": True}, "tls": {"secretName": "a"}}, "podMonitor.tlsSecretName"),
                              ({"zones": {"enabled": True}, "settings": {"node": {"rack": "a"}}}, "remove node.rack")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, words):
                chart.render(**values)


class Pods(unittest.TestCase):
    long = True

    def setUp(self):
        self.machines = Machines(5)
        self.addCleanup(self.machines.close)
        self.workspace = self.machines.workspace
        self.sources = self.machines.sources

    def install(self, **values):
        self.objects = chart.render(settings=SETTINGS, **values)
        self.spec = self.objects["StatefulSet"]["spec"]["template"]["spec"]
        self.container, = self.spec["containers"]
        self.stop_hook = self.container["lifecycle"]["preStop"]["exec"]["command"]
        self.names = chart.pod_names(self.objects)
        self.publish(len(self.names))
        self.machines.record(self.objects["ConfigMap"]["data"])

    def publish(self, count):
        """Makes the host names of the first `count` pods resolvable."""
        self.machines.publish([(address, [*chart.host_names(self.objects, "ashlar-%d" % number), "ashlar.shop.svc", "ashlar-client.shop.svc"])
                               for number, address in enumerate(self.machines.addresses[:count])])

    def enter(self, number, pod=None, spec=None):
        pod, spec = pod or self.names[number], spec or self.spec
        container, = spec["containers"]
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
        status = json.loads(self.run_in(0, "ashlar", "status", "--json").stdout)
        return sorted(node["name"] for node in status["nodes"] if node["member"])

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

        daemons[0].kill()
        self.publish(0)
        self.assertIn("stopping: the release has been uninstalled", self.ok(2, *self.stop_hook))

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

    def test_a_pod_added_to_a_single_node_release_joins_instead_of_forming_its_own_ring(self):
        self.install(replicas=1)
        self.start()
        self.names.append("ashlar-1")
        self.publish(2)
        self.launch(1)
        wait_until("the new pod to join", lambda: self.members() == self.names)

    def test_scaling_from_one_pod_to_two_does_not_restart_the_first_pod(self):
        self.install(replicas=1)
        self.start()
        self.ok(0, "ashlar", "put", "key", "value")
        self.assertIn("Waiting will not help", self.ok(0, *self.stop_hook))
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
            status, entry = api.get(token, "key")
        self.assertEqual((status, entry["value"]), (200, "value"))

    def test_a_pod_without_a_zone_does_not_start(self):
        self.install(zones={"enabled": True, "source": "podLabel"})
        variables = chart.environment(self.objects, self.container, "ashlar-0", {"metadata.labels['topology.kubernetes.io/zone']": ""})
        pod = self.machines.container(0, "ashlar-0", self.spec, self.container, variables)
        done = pod.run(*pod.command)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"cannot start without a zone", done.stdout)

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
