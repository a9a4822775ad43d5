"""The Helm chart: what it renders, and real nodes that run with the rendered settings, probes, hooks and backup job.

No container engine is used. Each pod is a process in network, mount and host name namespaces of its own, and its volumes are directories.
"""

import http.client
import os
import pathlib
import shutil
import ssl
import subprocess
import unittest

import chart
from certificates import Authority, read
from harness import ASHLAR, ASHLARD, PATIENCE_S, ROOT, SLOWEST_ANSWER, Cli, Workspace, clean_environment, command_again, plugin_directory, wait_until
from network import Network, inside

BACKUP = {"enabled": True, "claimName": "backups", "tlsSecretName": "client"}


class Rendering(unittest.TestCase):
    def test_the_chart_passes_lint(self):
        for values in ({}, {"tls": {"secretName": "nodes"}, "backup": BACKUP}, {"tls": {"caConfigMap": "ca"}, "antiAffinity": {"mode": "preferred"}}):
            done = chart.helm("lint", "--strict", chart.CHART, values=values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_service_the_budget_and_the_anti_affinity_select_the_nodes_but_not_the_backup_job(self):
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

    def test_a_setting_restarts_the_pods_but_a_new_replica_does_not(self):
        def template(**values):
            return chart.render(**values)["StatefulSet"]["spec"]["template"]
        self.assertEqual(template(), template(replicas=5))
        self.assertNotEqual(template(), template(settings={"log.level": "debug"}))

    def test_settings_may_be_dotted_or_nested(self):
        settings = {"log.level": "debug", "limits": {"hint_bytes": 2000000000}, "cluster.seeds": ["a:1", "b:2"]}
        data = chart.render(settings=settings)["ConfigMap"]["data"]
        self.assertEqual([data["ASHLAR_" + name] for name in ("LOG_LEVEL", "LIMITS_HINT_BYTES", "CLUSTER_SEEDS")], ["debug", "2000000000", "a:1,b:2"])

    def test_mistakes_in_the_values_are_named(self):
        for values, words in (({"replicas": 0}, "replicas"), ({"tsl": {}}, "tsl"), ({"tls": {"secretName": "a", "caConfigMap": "b"}}, "not both"),
                              ({"backup": {"enabled": True}}, "backup.claimName"),
                              ({"backup": {"enabled": True, "claimName": "b"}, "tls": {"secretName": "a"}}, "backup.tlsSecretName")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, words):
                chart.render(**values)


class Pods(unittest.TestCase):
    long = True

    def setUp(self):
        self.network = Network(4)
        if "overlay" not in pathlib.Path("/proc/filesystems").read_text():
            self.skipTest("the pods need the overlay file system")
        self.addCleanup(self.network.close)
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        os.makedirs(self.workspace.file("etc/ashlar"))
        shutil.copy(os.path.join(ROOT, "packaging", "container", "ashlar.yaml"), self.workspace.file("etc/ashlar"))
        self.sources = {}  # the directory with the files of each secret, ConfigMap and claim

    def install(self, **values):
        settings = {"limits.request_timeout": SLOWEST_ANSWER, "partitioner.equal_partitions.partitions": 64}
        self.objects = chart.render(settings=settings, **values)
        self.spec = self.objects["StatefulSet"]["spec"]["template"]["spec"]
        self.container, = self.spec["containers"]
        self.names = chart.pod_names(self.objects)
        self.workspace.file("etc/hosts", "127.0.0.1 localhost\n" + "".join(
            "%s %s\n" % (address, " ".join(chart.host_names(self.objects, "ashlar-%d" % number)))
            for number, address in enumerate(self.network.addresses)))

    def mount(self, volume, directory):
        if "persistentVolumeClaim" in volume:
            return self.sources[volume["persistentVolumeClaim"]["claimName"]]
        if not os.path.exists(directory):
            os.mkdir(directory)
            for source in volume["projected"]["sources"] if "projected" in volume else [volume] if "secret" in volume else []:
                named = source.get("secret") or source["configMap"]
                files = self.sources[named.get("secretName") or named["name"]]
                for item in named.get("items") or [{"key": name, "path": name} for name in os.listdir(files)]:
                    target = pathlib.Path(directory, item["path"])
                    target.parent.mkdir(exist_ok=True)
                    shutil.copyfile(os.path.join(files, item["key"]), target)
                    # In Kubernetes root owns the file and the pod reads it through its group. Here the pod runs as the owner.
                    self.assertEqual((volume.get("projected") or named)["defaultMode"], 0o440)
                    target.chmod(0o400)
        return directory

    def enter(self, number, pod, spec):
        """The words and the environment with which a program runs in a pod."""
        container, = spec["containers"]
        environment = {"ASHLAR_NODE_DATA_DIRECTORY": "/var/lib/ashlar"} if spec is self.spec else {}
        environment.update(chart.environment(self.objects, container, pod))
        volumes = {volume["name"]: volume for volume in spec.get("volumes", [])}
        places = {mount["mountPath"]: self.mount(volumes.get(mount["name"], {}), self.workspace.file("%s.%s" % (pod, mount["name"])))
                  for mount in container["volumeMounts"]}
        for name, value in environment.items():
            for path, directory in places.items():
                if value.startswith(path):
                    environment[name] = directory + value[len(path):]
        environment.update(ASHLAR_PLUGINS_DIRECTORY=plugin_directory(), ASHLAR_TIMEOUT=SLOWEST_ANSWER,
                           PATH=os.pathsep.join([os.path.dirname(ASHLAR), os.path.dirname(ASHLARD), os.environ["PATH"]]))
        return ["ip", "netns", "exec", self.network.namespaces[number], "unshare", "--mount", "--uts", "sh", "-c",
                'mount -t overlay -o "lowerdir=$0:/etc" etc /etc && hostname %s && exec "$@"' % pod, self.workspace.file("etc")], environment

    def launch(self, number):
        daemon = self.workspace.daemon(self.names[number])
        words, daemon.environment = self.enter(number, self.names[number], self.spec)
        daemon.command = [*words, ASHLARD]
        return daemon.launch()

    def run_in(self, number, *command, pod=None, spec=None):
        words, environment = self.enter(number, pod or self.names[number], spec or self.spec)
        return command_again(lambda: subprocess.run([*words, *command], capture_output=True, timeout=4 * PATIENCE_S, env=clean_environment(**environment)))

    def ok(self, number, *command, **more):
        done = self.run_in(number, *command, **more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.decode()

    def probe(self, number, name):
        """Like the kubelet, this presents no certificate and does not verify the node's."""
        wanted = self.container[name]["httpGet"]
        port, = [port["containerPort"] for port in self.container["ports"] if port["name"] == wanted["port"]]
        address = self.network.addresses[number]
        connection = (http.client.HTTPSConnection(address, port, timeout=PATIENCE_S, context=ssl._create_unverified_context())
                      if wanted["scheme"] == "HTTPS" else http.client.HTTPConnection(address, port, timeout=PATIENCE_S))
        try:
            with inside(self.network.namespaces[number]):
                connection.request("GET", wanted["path"])
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    def start(self):
        daemons = [self.launch(number) for number in range(len(self.names))]
        for number, daemon in enumerate(daemons):
            daemon.wait_ready()
            wait_until("%s to be ready" % daemon.name, lambda: self.probe(number, "readinessProbe"))
            self.assertTrue(self.probe(number, "livenessProbe"))
        return daemons

    def roll(self, daemons):
        """Replaces the pods as the StatefulSet controller does, and writes a key while each one is gone."""
        for number in reversed(range(len(daemons))):
            self.ok(number, *self.container["lifecycle"]["preStop"]["exec"]["command"])
            self.assertEqual(daemons[number].terminate(), 0)
            self.ok((number + 1) % 3, "ashlar", "put", "key%d" % number, "value")
            daemons[number] = self.launch(number).wait_ready()
            wait_until("the new pod to be ready", lambda: self.probe(number, "readinessProbe"))
            self.assertEqual(self.ok(number, "ashlar", "get", "key%d" % number, "--level", "one"), "value")

    def test_a_cluster_forms_is_rolled_and_grows(self):
        self.install()
        self.roll(self.start())
        self.install(replicas=4)
        self.launch(3).wait_ready()
        wait_until("a plan", lambda: self.run_in(0, "ashlar", "cluster", "plan", "--join", "ashlar-3").returncode == 0)

    def test_a_single_pod_serves_and_can_be_joined(self):
        self.install(replicas=1)
        first, = self.start()
        self.ok(0, "ashlar", "put", "key", "value")
        self.install(replicas=2)
        self.launch(1).wait_ready()
        self.assertEqual(first.terminate(), 0)
        self.launch(0).wait_ready()
        wait_until("a plan", lambda: self.run_in(0, "ashlar", "cluster", "plan", "--join", "ashlar-1", "--allow", "few-nodes").returncode == 0)
        self.assertEqual(self.ok(0, "ashlar", "get", "key"), "value")

    def test_with_tls_from_a_secret_the_hook_and_the_backup_job_work(self):
        self.install(tls={"secretName": "nodes"}, backup=BACKUP)
        keys = self.workspace.file("keys")
        commands = [["init"], ["client", "backup"]] + [["node", pod, "--address", chart.host_names(self.objects, pod)[1]] for pod in self.names]
        for words in commands:
            self.assertEqual(Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", keys).returncode, 0)
        self.sources = {"nodes": self.workspace.file("nodes"), "client": keys + "/client-backup", "backups": self.workspace.file("backups")}
        os.mkdir(self.sources["backups"])
        shutil.copytree(keys, self.sources["nodes"], ignore=lambda _, names: [name for name in names if not name.startswith("node-")])
        self.start()
        self.ok(0, "ashlar", "put", "key", "value", "--level", "all")
        self.ok(1, *self.container["lifecycle"]["preStop"]["exec"]["command"])
        job = self.objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        self.ok(3, *job["containers"][0]["command"], *job["containers"][0]["args"], pod="backup", spec=job)
        self.assertEqual(self.ok(3, "ashlar", "backup", "get", "key", pod="backup", spec=job), "value")

    def test_with_cert_manager_only_the_ca_of_the_cluster_is_trusted(self):
        self.install(tls={"caConfigMap": "ca"})
        root = Authority(self.workspace.file("root"))
        own, other = Authority(self.workspace.file("own"), issuer=root), Authority(self.workspace.file("other"), "payroll", issuer=root)

        def secret(name, issuer, *subject):
            """As cert-manager fills it: the certificate with its chain, and the root as ca.crt."""
            key, certificate = issuer.issue(*subject)
            os.mkdir(self.workspace.file(name))
            for file, text in ("tls.key", read(key)), ("tls.crt", read(certificate) + read(issuer.certificate)), ("ca.crt", read(root.certificate)):
                os.chmod(self.workspace.file(name + "/" + file, text), 0o600)
            return self.workspace.file(name)

        self.sources = {"ca": self.workspace.file("ca")}
        os.mkdir(self.sources["ca"])
        shutil.copyfile(own.certificate, self.sources["ca"] + "/ca.crt")
        for pod in self.names:
            names = "DNS:localhost,IP:127.0.0.1,DNS:" + chart.host_names(self.objects, pod)[1]
            self.sources[pod + "-tls"] = secret(pod + "-tls", own, pod, "node", "serverAuth,clientAuth", names)
        self.start()
        self.ok(2, *self.container["lifecycle"]["preStop"]["exec"]["command"])
        self.ok(0, "ashlar", "--tls-dir", secret("shop", own, "shop"), "put", "key", "value")
        refused = self.run_in(0, "ashlar", "--tls-dir", secret("payroll", other, "payroll"), "get", "key")
        self.assertEqual((refused.returncode != 0, refused.stdout), (True, b""))
        self.assertIn(b"certificate", refused.stderr)
