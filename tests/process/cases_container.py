"""Tests the container image that is built from the packages: a single node, and the clusters of compose.yaml and the Helm chart.
Where Docker is installed, it also builds and runs the image.

tools/check and tools/package --test run these tests, and set ASHLAR_PACKAGES for them.
"""

import itertools
import os
import re
import unittest

import yaml

import chart
import container
import docker_engine
from container import Container
from harness import ROOT, Cli, Workspace, command_again, manual_section, wait_until
from http_api import put_and_get_with_curl
from network import Network

MEBIBYTE = 1 << 20


def load_tests(_loader, cases, _pattern):
    """Loads only the tests of the Containerfile unless ASHLAR_PACKAGES is set."""
    if os.environ.get("ASHLAR_PACKAGES", "no") == "no":
        return unittest.defaultTestLoader.loadTestsFromTestCase(Containerfile)
    return cases


class Containerfile(unittest.TestCase):
    def test_the_containerfile_uses_only_the_syntax_of_the_classic_builder(self):
        """Debian 12's Docker lacks BuildKit, so the file must not use flags such as COPY --chmod and RUN --mount, here-documents, a
        syntax directive, or the variables that BuildKit sets."""
        classic = {"ARG": set(), "FROM": set(), "RUN": set(), "COPY": {"--from", "--chown"}, "ADD": {"--chown"}, "ENV": set(),
                   "LABEL": set(), "USER": set(), "WORKDIR": set(), "STOPSIGNAL": set(), "VOLUME": set(), "EXPOSE": set(),
                   "HEALTHCHECK": {"--interval", "--timeout", "--start-period", "--retries"}, "ENTRYPOINT": set(), "CMD": set()}
        with open(os.path.join(ROOT, "packaging", "container", "Containerfile"), encoding="utf-8") as file:
            text = file.read()
        self.assertNotRegex(text, r"(?im)^#\s*syntax\s*=|<<|\$\{?(TARGET|BUILD)(PLATFORM|OS|ARCH|VARIANT)")
        steps = [line.split() for line in text.replace("\\\n", " ").splitlines() if line.strip() and not line.startswith("#")]
        self.assertIn("HEALTHCHECK", [step[0] for step in steps])
        for word, *rest in steps:
            self.assertIn(word, classic)
            flags = {flag.split("=")[0] for flag in itertools.takewhile(lambda one: one.startswith("--"), rest)}
            self.assertLessEqual(flags, classic[word], word)


class Image(unittest.TestCase):
    long = True

    @classmethod
    def setUpClass(cls):
        reason = container.reason_against()
        if reason:
            raise unittest.SkipTest(reason)
        cls.image = container.build()

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def container(self, *words, **more):
        return Container(self.workspace, self.image, *words, **more)

    def ok(self, where, *command):
        done = command_again(lambda: where(*command))
        self.assertEqual((done.returncode, done.stderr), (0, ""), command)
        return done.stdout

    def test_a_container_serves_requests_stops_cleanly_and_keeps_its_data(self):
        node = self.container().start().wait_ready()
        self.assertEqual(self.ok(node, "cat", "/proc/1/comm"), "ashlard\n", "it hears the signals itself")
        self.assertEqual(self.ok(node, "stat", "-c", "%U %u", "/proc/1").split(), ["ashlar", "999"])
        self.ok(node, "ashlar", "put", "greeting", "good morning")
        check = self.image["Healthcheck"]["Test"]
        self.assertEqual(check[0], "CMD")
        self.ok(node, *check[1:])
        self.assertNotEqual(node("env", "ASHLAR_LISTEN_HTTP=127.0.0.1:9", "ASHLAR_ADMIN=127.0.0.1:9", *check[1:]).returncode, 0, "nobody answers there")
        self.assertNotEqual(node("touch", "/file").returncode, 0, "nothing but the volume is written")
        self.assertEqual(node.stop(), (0, ""))
        self.assertIn("serving after", node.log())

        again = self.container("other-name", volume=node.volume).start("--set", "log.level=debug").wait_ready()
        self.assertEqual(self.ok(again, "ashlar", "get", "greeting"), "good morning")
        self.assertIn("the last shutdown was clean", again.log())
        self.assertRegex(self.ok(again, "ashlar", "config", "show", "log.level"), "debug +command line")
        self.assertEqual(again.stop(), (0, ""))

    def test_settings_come_from_the_environment_or_files_and_caches_fit_the_memory_limit(self):
        node = self.container(memory_bytes=256 * MEBIBYTE, ASHLAR_LIMITS_SCAN_BYTES="2 MiB", ASHLAR_SERVICE_HOST="10.0.0.1")
        # The first two lines are commented out, and must not be mistaken for settings.
        node.write("/etc/ashlar/conf.d/mine.yaml", "# advertise: 10.0.0.1:7311\n# memtable_bytes: 64 MiB\nlisten: {http: '[::]:7325'}\n"
                   "storage_engine: {lsm: {block_cache_bytes: 5 MiB}}\n")
        node.start().wait_ready()
        shown = self.ok(node, "ashlar", "config", "show")
        for setting, value in (("scan_bytes", "2 MiB"), ("block_cache_bytes", "5 ?MiB"), ("memtable_bytes", "6 ?MiB +default, lowered")):
            self.assertRegex(shown, r"%s +%s " % (setting, value))
        self.ok(node, *self.image["Healthcheck"]["Test"][1:])
        self.assertEqual(node.stop(), (0, ""))
        self.assertNotIn("of memory, but", node.log(), "the node itself finds that its settings fit")

    def test_with_tls_the_cli_and_the_health_check_use_the_node_certificate(self):
        keys = self.workspace.file("keys")
        for words in (["init"], ["node", "node"]):
            self.assertEqual(Cli(endpoints="127.0.0.1:1")("cert", *words, "--dir", keys).returncode, 0)
        bundle = "/etc/ashlar/node.pem"
        for settings in ({"ASHLAR_SECURITY_MODE": "required", "ASHLAR_SECURITY_BUNDLE": bundle}, {}):
            with self.subTest(settings):
                node = self.container(**settings)
                with open(keys + "/node-node.pem", encoding="ascii") as text:
                    node.write(bundle, text.read())
                os.chmod(node.root + bundle, 0o600)
                os.chown(node.root + bundle, 999, 999)
                if not settings:
                    node.write("/etc/ashlar/conf.d/keys.yaml", "security: {mode: required, bundle: %s}\n" % bundle)
                node.start().wait_ready()
                self.ok(node, "ashlar", "put", "greeting", "good morning")
                self.ok(node, *self.image["Healthcheck"]["Test"][1:])
                self.assertEqual(node.stop(), (0, ""))

    def test_the_variable_from_the_manual_enables_the_http_api_on_an_exposed_port(self):
        address, port = re.search(r"`ASHLAR_LISTEN_API=(\S+:(\d+))`", manual_section("install", "Run in containers")).groups()
        self.assertIn(port + "/tcp", self.image["ExposedPorts"])
        node = self.container(ASHLAR_LISTEN_API=address).start().wait_ready()
        token = command_again(lambda: node("ashlar", "token", "create", "shop")).stdout.strip()
        self.assertEqual(put_and_get_with_curl(node.first, "http://127.0.0.1:" + port, token), "tea")
        self.assertEqual(node.stop(), (0, ""))

    def test_the_image_has_the_licences_and_notices_of_the_bundled_libraries(self):
        node = self.container().start().wait_ready()
        for package in "ashlar", "ashlar-server":
            found = self.ok(node, "find", "/usr/share/doc/" + package, "-type", "f", "-printf", "%P ").split()
            self.assertLessEqual({"copyright", "NOTICE", "licences/README"}, set(found))
            self.assertNotIn("CHANGELOG.md", found, "the base image drops other documentation")

    def test_any_user_can_run_the_image(self):
        node = self.container(user="1234:0")
        os.chmod(node.volume, 0o777)
        node.start().wait_ready()
        self.assertEqual(self.ok(node, "stat", "-c", "%u", "/proc/1", "/var/lib/ashlar/ledger"), "1234\n1234\n")

    def test_the_entrypoint_runs_another_program_if_one_is_given(self):
        other = self.container().start("ashlar", "--version")
        wait_until("its end", lambda: other.process.poll() is not None)
        self.assertEqual(other.process.returncode, 0)
        self.assertRegex(other.log(), r"^ashlar \d")

    def cluster(self, names, user, environment_of):
        """Starts a container for each list of host names, and asserts that the nodes form a ring and find each other again after a
        restart at different addresses."""
        network = Network(len(names))
        self.addCleanup(network.close)
        self.addCleanup(self.workspace.close)  # Stops the nodes before their network is removed.
        for turn in range(2):
            places = [(network.namespaces[at - turn], network.addresses[at - turn]) for at in range(len(names))]
            hosts = "".join("%s %s\n" % (address, " ".join(known)) for known, (_, address) in zip(names, places))
            nodes = [self.container(known[0], user=user, namespace=namespace, hosts=hosts, **environment_of(known[0]))
                     for known, (namespace, _) in zip(names, places)]
            for node in nodes:
                if user != "0:0":
                    os.chown(node.volume, *map(int, user.split(":")))  # Kubernetes does this for fsGroup.
                node.start()
            for node in nodes:
                node.wait_ready()
            if turn == 0:
                wait_until("the ring", lambda: nodes[0]("ashlar", "put", "k", "v", "--level", "all").returncode == 0)
            wait_until("all replicas", lambda: nodes[-1]("ashlar", "get", "k", "--level", "all").stdout == "v")
            self.assertIn(" %s " % names[1][0], self.ok(nodes[0], "ashlar", "status"))
            for node in nodes:
                self.assertEqual(node.stop(), (0, ""))

    def test_the_services_of_the_compose_file_form_a_cluster(self):
        with open(os.path.join(ROOT, "packaging", "container", "compose.yaml"), encoding="utf-8") as text:
            services = yaml.safe_load(text)["services"]
        self.assertEqual([(name, service["hostname"], service["volumes"]) for name, service in services.items()],
                         [(name, name, [name + ":/var/lib/ashlar"]) for name in ("n1", "n2", "n3")])
        self.cluster([[name] for name in services], "0:0", lambda name: services[name]["environment"])

    def test_the_pods_of_the_helm_chart_form_a_cluster(self):
        objects = chart.render()
        spec = objects["StatefulSet"]["spec"]["template"]["spec"]
        user = spec["securityContext"]
        self.cluster([chart.host_names(objects, pod) for pod in chart.pod_names(objects)], "%d:%d" % (user["runAsUser"], user["fsGroup"]),
                     lambda pod: chart.environment(objects, spec["containers"][0], pod))


class Docker(unittest.TestCase):
    long = True

    def setUp(self):
        reason = docker_engine.reason_against() or container.reason_against()
        if reason:
            self.skipTest(reason)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        self.engine = docker_engine.Engine(workspace)
        if not self.engine.starts():
            self.skipTest("dockerd does not run here: " + self.engine.log().splitlines()[-1])

    def ok(self, *words):
        done = command_again(lambda: self.engine.run(*words))
        self.assertEqual(done.returncode, 0, "%s:\n%s%s" % (" ".join(words), done.stdout, done.stderr))
        return done.stdout.strip()

    def inspect(self, what):
        return self.ok("docker", "inspect", "--type", "container", "--format", "{{%s}}" % what, "ashlar")

    def wait_healthy(self):
        wait_until("its health check or its end", lambda: self.inspect(".State.Health.Status") != "starting" or self.inspect(".State.Running") != "true")
        self.assertEqual(self.inspect(".State.Health.Status"), "healthy", self.ok("docker", "logs", "ashlar"))

    def test_docker_builds_the_image_and_runs_it_with_the_commands_of_the_manual(self):
        self.ok(os.path.join(ROOT, "packaging", "container", "build"), "--base", "made")
        run, status = (line.split() for line in re.findall(r"^ +(docker (?:run --detach|exec) .*)", manual_section("install", "Run in containers"), re.M))
        self.ok(*run)
        self.wait_healthy()
        self.assertIn(" n1 ", self.ok(*status))
        self.ok("docker", "exec", "ashlar", "ashlar", "put", "greeting", "good morning")
        self.ok("docker", "stop", "ashlar")
        self.assertEqual(self.inspect(".State.ExitCode"), "0")
        self.ok("docker", "rm", "ashlar")

        self.ok(*run[:-1], "--read-only", "--memory", "256m", "--health-interval", "1s", run[-1])
        self.wait_healthy()
        self.assertEqual(self.ok("docker", "exec", "ashlar", "ashlar", "get", "greeting"), "good morning")
        self.assertIn("the last shutdown was clean", self.ok("docker", "logs", "ashlar"))
        self.assertRegex(self.ok("docker", "exec", "ashlar", "ashlar", "config", "show"), r"memtable_bytes +6 ?MiB ", "it has found Docker's limit")


if __name__ == "__main__":
    unittest.main()
