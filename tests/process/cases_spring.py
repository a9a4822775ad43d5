"""The Spring Boot starter: its example application on three nodes, and the JUnit tests in tests/spring on one.

All of them run with Spring Boot 4 and 3.5, except those that kill nodes.
"""

import concurrent.futures
import contextlib
import functools
import itertools
import json
import os
import re
import secrets
import subprocess
import threading
import time
import unittest
import xml.etree.ElementTree as tree
import zipfile

import shifted_clock
import spring_build
from cluster import QUICK, Cluster
from harness import ASHLAR, PATIENCE_S, ROOT, Cli, Workspace, clean_environment, wait_until
from spring_build import BOOT_3, BOOT_4
from spring_shop import Shop, Visitor

LOGGED_IN, LOGGED_OUT = (200, "Hello, ann"), (302, "/login")
EXAMPLE_TABLES = {"sessions": [], "cache": [], "locks": ["--resolver", "serial"]}
OPTIONAL_JARS = re.compile("shedlock|actuator|health|micrometer-(metrics|core|jakarta)|boot-micrometer|security|jdbc|h2-")
RELEASE = "0906df07"  # The last starter that divides large sessions.
MAX_REQUESTS = 2000  # for each thread of a load
# Each of these properties must show in the Set-Cookie header.
COOKIE = {"name=SHOP": "SHOP=", "secure=true": "; Secure", "same-site=strict": "; SameSite=Strict", "max-age=1h": "; Max-Age=3600",
          "domain=shop.example.com": "; Domain=shop.example.com", "path=/cart": "; Path=/cart", "partitioned=true": "; Partitioned",
          "http-only=true": "; HttpOnly"}


def built(build, boot):
    try:
        return build(boot)
    except spring_build.Unavailable as reason:
        raise unittest.SkipTest(str(reason))


def create_tables(daemon, tables):
    for name, options in tables.items():
        done = Cli(daemon)("table", "create", name, *options)
        if done.returncode:
            raise AssertionError(done.stderr.decode())


@contextlib.contextmanager
def repeating(*steps):
    """Calls each function again and again in a thread of its own, with a rising number. An exception in one of them fails the test."""
    stop = threading.Event()

    def repeat(step):
        for number in range(MAX_REQUESTS):
            step(number)
            if stop.wait(0.02):
                return

    with concurrent.futures.ThreadPoolExecutor(len(steps)) as threads:
        results = [threads.submit(repeat, step) for step in steps]
        try:
            yield lambda: [one.result() for one in results if one.done()]
        finally:
            stop.set()
        for result in results:
            result.result()


class Jars(unittest.TestCase):
    def test_both_jars_contain_the_licence(self):
        with zipfile.ZipFile(built(spring_build.example_jar, BOOT_4)) as example:
            jars = [name for name in example.namelist() if os.path.basename(name).startswith("ashlar-")]
            self.assertEqual(len(jars), 2)
            for name in jars:
                self.assertIn(b"Apache License", zipfile.ZipFile(example.open(name)).read("META-INF/LICENSE"))


class ExampleRules:
    """The cases for both releases of Spring Boot. A class provides two instances in `shops`, which may be the same one."""

    long = True

    @classmethod
    def start(cls, boot, nodes, instances):
        jar = built(spring_build.example_jar, boot)
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        cls.cluster = Cluster(workspace, nodes, **QUICK).start()
        create_tables(cls.cluster.daemons[0], EXAMPLE_TABLES)
        for table in EXAMPLE_TABLES:
            cls.cluster.wait_table(table)
        endpoints = ",".join(daemon.endpoint for daemon in cls.cluster.daemons)
        properties = ["management.endpoint.health.show-details=always", "management.endpoints.web.exposure.include=health,metrics",
                      *("server.servlet.session.cookie." + one for one in COOKIE)]
        shops = [Shop(workspace, jar, endpoints, *properties) for _ in range(instances)]
        cls.shops = [shop.wait_ready() for shop in shops] * (2 // instances)

    def setUp(self):
        self.cluster.heal()

    def health(self):
        return json.loads(Visitor().request(self.shops[0], "/actuator/health")[1])["components"]["ashlar"]

    def test_a_login_gets_a_new_id_that_both_instances_accept_until_the_logout(self):
        ann = Visitor()
        ann.read_token(self.shops[0], "/login")
        anonymous = ann.copy()
        ann.log_in(self.shops[1])
        self.assertEqual([ann.request(shop, "/") for shop in self.shops], [LOGGED_IN] * 2)
        self.assertEqual(anonymous.request(self.shops[0], "/"), LOGGED_OUT)
        copy = ann.copy()
        self.assertEqual(ann.request(self.shops[0], "/logout", {}), (302, "/login?logout"))
        self.assertEqual([copy.request(shop, "/") for shop in self.shops], [LOGGED_OUT] * 2)

    def test_the_properties_of_the_session_cookie_apply(self):
        header = Visitor().log_in(self.shops[0]).last_set_cookie
        self.assertEqual([part for part in COOKIE.values() if part not in header], [], header)

    def test_both_instances_return_the_same_cached_result(self):
        ann = Visitor().log_in(self.shops[0])
        first, second, other = (ann.request(shop, "/prices/" + item) for shop, item in zip(self.shops * 2, ["tea", "tea", "milk"]))
        self.assertEqual((first[0], json.loads(first[1])["cents"], json.loads(other[1])["cents"]), (200, 300, 400))
        self.assertEqual(first, second)

    def test_the_cache_has_metrics(self):
        ann = Visitor().log_in(self.shops[0])
        self.assertEqual([ann.request(self.shops[0], "/prices/water")[0] for _ in range(2)], [200] * 2)
        status, body = ann.request(self.shops[0], "/actuator/metrics/cache.gets?tag=cache:prices&tag=result:hit")
        self.assertEqual(status, 200, body)
        self.assertGreaterEqual(json.loads(body)["measurements"][0]["value"], 1)

    def test_the_health_endpoint_names_the_tables_and_the_job_runs(self):
        self.assertEqual(self.health(), {"status": "UP", "details": {"sessionTable": "sessions", "cacheTable": "cache", "lockTable": "locks"}})
        wait_until("a run of the job", lambda: any(shop.reports() for shop in self.shops))


class Boot3Example(ExampleRules, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start(BOOT_3, nodes=1, instances=1)


class Boot4Example(ExampleRules, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start(BOOT_4, nodes=3, instances=2)

    def kill_each_node_in_turn(self, wait_for_progress):
        for number in range(len(self.cluster)):
            wait_for_progress()
            self.cluster.kill(number)
            wait_for_progress()
            self.cluster.heal()

    def test_users_stay_logged_in_and_keep_their_carts_while_each_node_is_killed_in_turn(self):
        users = [Visitor().log_in(shop) for shop in self.shops * 2]
        carts = [{} for _ in users]
        rounds = [0] * len(users)

        def shop_as(index, number):
            writer, reader, item = self.shops[number % 2], self.shops[1 - number % 2], "item%d" % (number % 100)
            self.assertEqual(users[index].request(writer, "/cart/" + item, {"quantity": number})[0], 200)
            carts[index][item] = number
            self.assertEqual(users[index].request(reader, "/cart"), (200, json.dumps(sorted(carts[index]), separators=",:")))
            rounds[index] += 1

        def wait_for_requests():
            goals = [count + 5 for count in rounds]
            wait_until("five more requests of each user", lambda: check() or all(count >= goal for count, goal in zip(rounds, goals)))

        with repeating(*(lambda number, index=index: shop_as(index, number) for index in range(len(users)))) as check:
            self.kill_each_node_in_turn(wait_for_requests)
        self.assertEqual([user.request(shop, "/") for user in users for shop in self.shops], [LOGGED_IN] * 8)

    def test_a_hundred_concurrent_saves_of_a_large_session_lose_nothing_while_a_node_is_killed(self):
        ann, items = Visitor().log_in(self.shops[0]), [secrets.token_hex(1500) for _ in range(12)]

        def add(at, item):
            return ann.copy().request(self.shops[at % 2], "/cart/" + item, {"quantity": 1})[0]

        self.assertEqual([add(0, item) for item in items], [200] * len(items))
        for victim in range(len(self.cluster)):
            added = ["item%d-%d" % (victim, at) for at in range(100)]
            with concurrent.futures.ThreadPoolExecutor(100) as threads:
                saves = [threads.submit(add, at, item) for at, item in enumerate(added)]
                next(concurrent.futures.as_completed(saves))
                self.cluster.kill(victim)
            items += added
            self.assertEqual([save.result() for save in saves], [200] * 100)
            self.assertEqual(json.loads(ann.request(self.shops[victim % 2], "/cart")[1]), sorted(items))
            self.cluster.heal()

    def test_a_logout_is_final_under_concurrent_requests(self):
        for round_number in range(9):
            ann = Visitor().log_in(self.shops[0])
            copy, statuses, logged_out = ann.copy(), [], threading.Event()

            def add_item(shop, number):
                is_late = logged_out.is_set()
                statuses.append(copy.request(shop, "/cart/item%d" % (number % 100), {"quantity": time.monotonic_ns() % 10**9})[0])
                self.assertIn(statuses[-1], [302, 403] if is_late else [200, 302, 403])

            with repeating(*(lambda number, shop=shop: add_item(shop, number) for shop in self.shops * 4)) as check:
                wait_until("concurrent requests", lambda: check() or statuses.count(200) >= 8)
                if round_number % 3 == 0:
                    self.cluster.kill(round_number // 3)
                self.assertEqual(ann.request(self.shops[round_number % 2], "/logout", {}), (302, "/login?logout"))
                logged_out.set()
            self.cluster.heal()
            self.assertEqual([copy.request(shop, "/") for shop in self.shops], [LOGGED_OUT] * 2)

    def test_the_job_never_runs_twice_at_once_while_each_node_is_killed_in_turn(self):
        def wait_for_both_instances():
            counts = [len(shop.reports()) for shop in self.shops]
            wait_until("a run on each instance", lambda: all(len(shop.reports()) > count for shop, count in zip(self.shops, counts)))

        self.kill_each_node_in_turn(wait_for_both_instances)
        runs = sorted(run for shop in self.shops for run in shop.reports())
        self.assertEqual([pair for pair in itertools.pairwise(runs) if pair[1][0] < pair[0][1]], [])


class PartialOutage(unittest.TestCase):
    long = True

    def test_an_application_starts_while_two_of_four_nodes_are_down_and_reports_the_unavailable_keys(self):
        jar = built(spring_build.example_jar, BOOT_4)
        with Workspace() as workspace:
            cluster = Cluster(workspace, 4, **QUICK).start()
            create_tables(cluster.daemons[0], EXAMPLE_TABLES)
            for table in EXAMPLE_TABLES:
                cluster.wait_table(table)
            cluster.kill(0)
            cluster.kill(1)
            shop = Shop(workspace, jar, cluster.daemons[2].endpoint, "management.endpoint.health.show-details=always", timeout="2s").wait_ready()

            def shows_the_outage():
                health = json.loads(Visitor().request(shop, "/actuator/health")[1])["components"]["ashlar"]
                return health["status"] == "UP" and "sessionTableUnavailable" in health["details"]

            wait_until("the status UP with unavailable keys", shows_the_outage)


class StarterRules:
    """The cases that use the classes in tests/spring. All JUnit tests run in one JVM, and each has a case here that reports its result."""

    long = True

    @classmethod
    def start(cls, boot):
        cls.class_path = built(spring_build.tests_class_path, boot).split(":")
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.node = cls.workspace.daemon().start()
        create_tables(cls.node, {**EXAMPLE_TABLES, "cache": ["--ttl", "24h"], "session-index": ["--group-by", "/"],
                                 "latest": ["--resolver", "last_write_wins"], "crdt": ["--resolver", "crdt"],
                                 "clocks": ["--resolver", "vector_clock"]})

    @classmethod
    def start_node_with_shifted_clock(cls):
        node = shifted_clock.daemon(cls.workspace)
        create_tables(node.start(), {"sessions": [], "session-index": [], "cache": []})
        return node

    @classmethod
    def start_nodes_with_different_limits(cls):
        """Returns the addresses of a node with a raised limit for entries, and of one with the default."""
        cluster = Cluster(cls.workspace, 2, **QUICK)
        cluster.daemons[0].environment["ASHLAR_LIMITS_ENTRY_BYTES"] = "65536"
        create_tables(cluster.start().daemons[0], {"sessions": []})
        cluster.wait_table("sessions")
        return ",".join(daemon.endpoint for daemon in cluster.daemons)

    @classmethod
    @functools.cache
    def compile_released_starter(cls):
        """Returns the directory with the classes of its session repository, or None if this clone lacks the commit."""
        archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "clients/java"], capture_output=True, check=False)
        if archive.returncode:
            return None
        subprocess.run(["tar", "-x", "-C", cls.workspace.path], input=archive.stdout, check=True)
        client, starter = (cls.workspace.file("clients/java/%s/src/main/java" % name) for name in ("client", "spring-boot-starter"))
        subprocess.run([spring_build.JAVA[0] + "c", *("-J" + flag for flag in spring_build.JVM_FLAGS), "-proc:none", "-d", cls.workspace.file("released"),
                        "-cp", ":".join(one for one in cls.class_path if "/org/ashlar/" not in one), "-sourcepath", client + ":" + starter,
                        client + "/org/ashlar/client/Ashlar.java", starter + "/org/ashlar/spring/AshlarSessionRepository.java"], check=True)
        return cls.workspace.file("released")

    @classmethod
    def run_java(cls, class_path, *arguments):
        return subprocess.run([*spring_build.JAVA, "-Djava.io.tmpdir=" + cls.workspace.path, "-cp", ":".join(class_path), *arguments],
                              env=clean_environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=5 * PATIENCE_S, check=False)

    @classmethod
    @functools.cache
    def run_junit(cls):
        """Returns JUnit's output, and the result of each test by its class and method."""
        workspace, report = cls.workspace, cls.workspace.file("reports/TEST-junit-jupiter.xml")
        for words in ["init", "--cluster", "ashlar"], ["node", "secure", "--address", "127.0.0.1"], ["client", "web"]:
            subprocess.run([ASHLAR, "cert", *words], cwd=workspace.path, env=clean_environment(), capture_output=True, check=True)
        secure = workspace.daemon("secure", security__mode="required", security__bundle=workspace.file("ashlar-keys/node-secure.pem"),
                                  limits__handshake_timeout="1m").start()
        properties = {"node": cls.node.endpoint, "admin": cls.node.admin_endpoint, "cli": ASHLAR, "tls.node": secure.endpoint,
                      "tls.directory": workspace.file("ashlar-keys/client-web"), "shifted.node": cls.start_node_with_shifted_clock().endpoint,
                      "clock.file": workspace.file("clock"), "released": cls.compile_released_starter(),
                      "unequal.nodes": cls.start_nodes_with_different_limits()}
        try:
            output = cls.run_java(cls.class_path, *("-Dtest.%s=%s" % one for one in properties.items()), "org.junit.platform.console.ConsoleLauncher",
                                  "execute", "--scan-class-path", cls.class_path[0], "--details", "none", "--reports-dir", os.path.dirname(report)).stdout
        except subprocess.TimeoutExpired as timeout:
            return "JUnit did not finish: %r" % timeout.stdout, {}
        cases = tree.parse(report).iter("testcase") if os.path.exists(report) else []
        return output, {(case.get("classname").rpartition(".")[2], case.get("name").rstrip("()")): case for case in cases}

    def check_junit_test(self, name):
        if name[0].startswith("Released") and not self.compile_released_starter():
            self.skipTest("this clone has no commit %s: git fetch --unshallow brings it" % RELEASE)
        output, results = self.run_junit()
        self.assertIn(name, list(results), output[-3000:])
        for problem in results[name]:
            if problem.tag in ("failure", "error", "skipped"):
                self.fail("\n".join(line for line in (problem.text or "skipped").splitlines() if not re.match(r"\s+at (?!org\.ashlar)", line)))

    def run_minimal_application(self, *properties):
        class_path = [one for one in self.class_path if not OPTIONAL_JARS.search(os.path.basename(one))]
        return self.run_java(class_path, "org.ashlar.spring.tests.MinimalApplication", "--server.address=127.0.0.1", "--server.port=0",
                             "--ashlar.timeout=60s", "--ashlar.nodes=" + self.node.endpoint, *("--" + one for one in properties))

    def test_sessions_need_no_other_dependency_and_the_filter_properties_apply(self):
        done = self.run_minimal_application("ashlar.session.table=sessions", "spring.session.servlet.filter-order=-500",
                                            "spring.session.servlet.filter-dispatcher-types=request")
        self.assertIn("AshlarSessionRepository has tea, filter -500 [REQUEST]", done.stdout)
        self.assertEqual(done.returncode, 0)

    def test_a_lock_table_without_shedlock_fails_the_start(self):
        done = self.run_minimal_application("ashlar.lock.table=locks", "spring.main.web-application-type=none")
        self.assertIn("add net.javacrumbs.shedlock:shedlock-spring", done.stdout)
        self.assertEqual(done.returncode, 1)


for source in spring_build.TESTS.rglob("*Test.java"):
    for method in re.findall(r"@Test\s+void (\w+)", source.read_text(encoding="utf-8")):
        setattr(StarterRules, "test_%s_%s" % (source.stem, method), lambda self, name=(source.stem, method): self.check_junit_test(name))


class Boot3Starter(StarterRules, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start(BOOT_3)


class Boot4Starter(StarterRules, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start(BOOT_4)
