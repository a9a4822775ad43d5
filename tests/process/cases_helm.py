"""What the Helm chart renders. The cases in cases_helm_pods.py run the result."""

import os
import shutil
import unittest

import yaml

import chart
from harness import Workspace

BACKUP = {"enabled": True, "claimName": "backups", "tlsSecretName": "client"}
WEB = [{"podSelector": {"matchLabels": {"app": "web"}}}]
AUTOSCALING = {"enabled": True, "omitReplicas": True}
API = {"api": {"enabled": True}, "networkPolicy": {"enabled": True, "api": WEB}}


def node_environment(objects, record=None):
    """Returns the environment variables of the first pod in the rendered chart `objects`. `record` is another rendering of the chart, whose
    ConfigMap the pod then reads instead of its own."""
    return chart.environment(record or objects, objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0], "ashlar-0")


class Rendering(unittest.TestCase):
    def test_the_chart_passes_lint(self):
        for values in ({}, {"tls": {"secretName": "nodes"}, "backup": BACKUP}, {"tls": {"caConfigMap": "ca"}, "antiAffinity": {"mode": "preferred"}},
                       {"zones": {"enabled": True}, "podMonitor": {"enabled": True}, **API}, {"autoscaling": AUTOSCALING, "tls": {"secretName": "nodes"}}):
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

    def test_an_upgrade_from_an_earlier_chart_keeps_the_immutable_fields_and_can_reuse_its_values(self):
        for version in chart.RELEASED:
            with self.subTest(version), Workspace() as workspace:
                released = chart.released(workspace.path, version)
                old, new = chart.render(path=released), chart.render()
                for kind, fields in (("StatefulSet", ["replicas", "selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"]),
                                     ("Service", ["clusterIP"])):
                    self.assertEqual(*([one[kind]["metadata"]["name"], *(one[kind]["spec"][field] for field in fields)] for one in (old, new)))
                # Render the new templates with the old default values, as `helm upgrade --reuse-values` does.
                reused = shutil.copytree(chart.CHART, workspace.file("reused"))
                shutil.copy(os.path.join(released, "values.yaml"), reused)
                for values in {}, {"autoscaling": AUTOSCALING}, {
                        "backup": BACKUP, "zones": {"enabled": True}, "podMonitor": {"enabled": True}, "podSecurityContext": {"runAsUser": 5},
                        "scaling": {"automatic": False}, "rollout": {"safeStopWaitSeconds": 7}, **API}:
                    # A template cannot tell the default of 0.15.0 from the same value set by a user, so it must keep both.
                    kept = {"rollout": {"safeStopWaitSeconds": 2592000}} if version == "0.15.0" else {}
                    self.assertEqual(chart.render(path=reused, **values), chart.render(**{**kept, **values}))

    def test_autoscaling_restarts_no_pod_and_leaves_the_number_of_pods_alone(self):
        fixed, scaled = chart.render(), chart.render(autoscaling=AUTOSCALING)
        self.assertEqual(fixed["StatefulSet"]["spec"], {**scaled["StatefulSet"]["spec"], "replicas": 3})
        self.assertNotIn("replicas", scaled["StatefulSet"]["spec"])
        self.assertEqual(("AutoscalerDeployment" in fixed, "Job" in scaled), (False, False))
        self.assertIn("PodDisruptionBudget", chart.render(replicas=1, autoscaling=AUTOSCALING))

    def test_the_autoscaler_may_delete_only_the_claims_above_the_minimum(self):
        for most, names in (5, [["data-ashlar-3", "data-ashlar-4"]]), (3, []):
            rules = chart.render(autoscaling={**AUTOSCALING, "maxReplicas": most})["AutoscalerRole"]["rules"]
            self.assertEqual([rule["resourceNames"] for rule in rules if "persistentvolumeclaims" in rule["resources"]], names)
            self.assertTrue(all(rule["resourceNames"] for rule in rules))

    def test_with_cert_manager_the_pods_mount_certificates_up_to_the_maximum(self):
        spec = chart.render(autoscaling=AUTOSCALING, tls={"caConfigMap": "ca"})["StatefulSet"]["spec"]["template"]["spec"]
        self.assertEqual(spec["volumes"][-1]["projected"]["sources"][-1]["secret"]["name"], "ashlar-8-tls")

    def test_the_nodes_do_not_start_without_their_certificates(self):
        def volume(**tls):
            return chart.render(tls=tls)["StatefulSet"]["spec"]["template"]["spec"]["volumes"][-1]
        self.assertNotIn("optional", volume(secretName="nodes")["secret"])
        self.assertNotIn("optional", volume(caConfigMap="ca")["projected"]["sources"][0]["configMap"])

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
                              ({"backup": {"enabled": True}}, "backup.claimName"), ({"image": {"tag": "0.15.0"}}, "0.16.0 or later"),
                              ({"autoscaling": {"enabled": True}}, "resets the number to 1"),
                              ({"autoscaling": {"omitReplicas": True}}, "Set replicas to the current number"),
                              ({"autoscaling": AUTOSCALING, "replicas": 10}, "exceeds autoscaling.maxReplicas"),
                              ({"autoscaling": AUTOSCALING, "scaling": {"automatic": False}}, "scaling.automatic=true"),
                              ({"backup": {"enabled": True, "claimName": "b"}, "tls": {"secretName": "a"}}, "backup.tlsSecretName"),
                              ({"podMonitor": {"enabled": True}, "tls": {"secretName": "a"}}, "podMonitor.tlsSecretName"),
                              ({"zones": {"enabled": True}, "settings": {"node": {"rack": "a"}}}, "remove node.rack")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, words):
                chart.render(**values)
