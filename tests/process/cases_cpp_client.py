"""The C++ client library on real nodes. cases_libraries.py also runs it while nodes hang, crash and restart."""

import concurrent.futures
import os
import shutil
import subprocess
import sys
import unittest

from client import Operator, PutRequest, Store, admin
from cluster import QUICK, Cluster
from harness import BUILD, PATIENCE_S, ROOT, SANITIZER, Cli, Workspace, clean_environment, command_of, wait_until

sys.path.append(os.path.join(ROOT, "tests", "clients"))
from scripted_node import Node  # noqa: E402
from trial import Program  # noqa: E402

BUILD_TARGET = "daemons"  # tools/test NAME builds the C++ library and its test program first.
PROGRAM = os.path.join(BUILD, "tests", "clients", "client_program_cpp")


class WithProgram(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def connected(self, *daemons, **options):
        program = Program([PROGRAM])
        program.patience = PATIENCE_S
        self.addCleanup(program.stop)
        program.ask("connect", nodes=[daemon.endpoint for daemon in daemons], **{"timeout_ms": 30000, **options})
        return program


class Calls(WithProgram):
    def setUp(self):
        super().setUp()
        self.node = self.workspace.daemon().start()
        with Operator(self.node.admin_port) as operator:
            operator.create_table(admin.CreateTableRequest(name="t"))
            operator.create_table(admin.CreateTableRequest(name="seats", resolver="serial"))
        self.ask = self.connected(self.node).ask

    def test_batches_and_scans_too_large_for_one_request_are_split(self):
        items = [["key-%04d" % at, "\xff\0%d" % at] for at in range(2500)]
        self.ask("put_many", items=items)
        self.assertEqual([one["value"] for one in self.ask("get_many", keys=[key for key, _ in items])], [value for _, value in items])
        self.assertEqual(sorted(self.ask("scan")), items)
        self.assertEqual(len(self.ask("keys", limit=1500)), 1500)
        self.assertEqual(self.ask("count", from_key="key-0100", to_key="key-0200"), 100)
        refused = self.ask("put_many", items=[["fine", "1"], ["large", "x" * 20000]], fails="rejected")
        self.assertEqual((refused["failed"], self.ask("remove_many", keys=["fine", "large"])), (["large"], 1))

    def test_a_touch_extends_the_expiry_and_a_save_preserves_it(self):
        self.ask("put", key="a", value="tea", ttl_s=600)
        short, extended = self.ask("get", key="a")["expires_ms"], self.ask("get", key="a", touch_s=3600)["expires_ms"]
        self.assertGreaterEqual(extended - short, 3000 * 1000)
        self.assertTrue(self.ask("save_if_unchanged", key="a", value="milk"))
        self.assertEqual(self.ask("get", key="a")["expires_ms"], extended)
        self.ask("put", key="a", value="water")
        self.assertFalse(self.ask("save_if_unchanged", key="a", value="late"))

    def test_many_threads_share_a_store_and_a_forked_child_has_its_own_connections(self):
        def at_once(count, **call):
            return self.ask("many", calls=[{"table": "seats", **call}] * count)
        self.assertEqual(sorted(int(one["ok"]) for one in at_once(300, do="increment", key="sold")), list(range(1, 301)))
        self.assertEqual(sum("ok" in one for one in at_once(64, do="create", key="12A", value="ann")), 1)
        self.assertEqual(at_once(16, do="update", key="marks", add="!"), [{"ok": None}] * 16)
        self.assertEqual(self.ask("get", table="seats", key="marks")["value"], "!" * 16)
        self.ask("put", key="a", value="tea")
        self.assertEqual([one["ok"]["value"] for one in self.ask("fork", key="a")], ["tea", "tea"])


class Composition(WithProgram):
    """Tests calls that are nested in callbacks, iterations that are resumed, and stores that are used after a fork."""

    def setUp(self):
        super().setUp()
        self.node = self.workspace.daemon().start()
        with Operator(self.node.admin_port) as operator:
            operator.create_table(admin.CreateTableRequest(name="t"))
            operator.create_table(admin.CreateTableRequest(name="seats", resolver="serial"))
        self.ask = self.connected(self.node, connections=1, merge="read").ask

    def test_update_and_merge_functions_can_use_a_store_with_one_connection(self):
        self.ask("put", table="seats", key="price", value="3")
        updates = [{"do": "update", "table": "seats", "key": "cart-%d" % at, "add_key": "price"} for at in range(8)]
        self.assertEqual(self.ask("many", calls=updates), [{"ok": None}] * 8)
        self.assertEqual(self.ask("get", table="seats", key="cart-7")["value"], "3")
        self.ask("put", key="merged", value="both")
        with Store(self.node.client_port) as store:
            for value in b"tea", b"milk":
                store.put(PutRequest(table="t", key=b"cup", value=value))
        self.assertEqual(self.ask("get", key="cup")["value"], "both")
        self.assertEqual(self.ask("get_many", keys=["cup"])[0]["value"], "both")
        self.assertEqual(self.ask("scan", prefix="cup"), [["cup", "both"]])
        self.ask("update", key="cup", add="!")
        self.assertEqual(self.ask("get", key="cup")["value"], "both!")

    def test_iterating_again_after_a_break_continues_with_the_next_item(self):
        self.ask("put_many", items=[["key-%d" % at, "v"] for at in range(7)])
        for every in 1, 3, 7:
            self.assertEqual(self.ask("keys", break_every=every), self.ask("keys"))
        self.ask("watch", name="w", key="key-0")
        self.assertEqual(self.ask("next", name="w")[0]["value"], "v")
        self.ask("put", key="key-0", value="new")
        self.assertEqual(self.ask("next", name="w")[0]["value"], "new")

    def test_a_daemonised_child_keeps_files_that_reuse_the_descriptors_of_inherited_sockets(self):
        for uses_store in False, True:
            self.ask("put", key="owner", value="parent")
            self.assertEqual(self.ask("daemon", key="owner", uses_store=uses_store), 0)
        self.assertEqual(self.ask("get", key="owner")["value"], "child")

    def test_remove_many_reads_the_keys_in_batches_before_removing_them(self):
        keys = ["key-%d" % at for at in range(150)]
        for table in "t", "seats":
            self.ask("put_many", table=table, items=[[key, "v"] for key in keys[:30]])
            self.assertEqual(self.ask("remove_many", table=table, keys=[keys[0], *keys[:40]]), 30)
            self.assertEqual(self.ask("keys", table=table), [])
        self.ask("put", key=keys[1], value="v")
        invalid = "x" * 20000
        self.assertEqual(self.ask("remove_many", keys=[invalid, *keys], fails="rejected")["failed"], [invalid])
        self.assertEqual(self.ask("keys"), [])

        scripted = Node()  # The scripted node returns a value for every key.
        self.addCleanup(scripted.close)
        self.ask("connect", nodes=[scripted.address], timeout_ms=120_000)
        self.assertEqual(self.ask("remove_many", keys=keys), 150)
        self.assertEqual([len(scripted.calls(call)) for call in ("get", "multi_get", "remove")], [1, 2, 150])

    def test_a_negative_ttl_is_refused(self):
        self.ask("put", key="a", value="tea", ttl_s=-1, fails="rejected")
        self.ask("increment", table="seats", key="a", ttl_s=-1, fails="rejected")

    def test_an_increment_returns_the_remaining_ttl_of_its_key(self):
        self.assertEqual(self.ask("try_increment", table="seats", key="hits"), {"applied": True, "value": 1, "expires_in_ms": None})
        command = Cli(self.node).json
        self.assertNotIn("expires_in_ms", command("update", "hits", "-t", "seats", "--increment", "1")[1])
        allowed, refused = (self.ask("try_increment", table="seats", key="hits", max=3, ttl_s=ttl_s) for ttl_s in (3600, 60))
        code, printed = command("update", "hits", "-t", "seats", "--increment", "1", "--max", "3")
        self.assertEqual((allowed["applied"], allowed["value"], refused["applied"], refused["value"], code), (True, 3, False, 3, 6))
        for reply in allowed, refused, printed:
            self.assertTrue(60_000 < reply["expires_in_ms"] <= 3_600_000, reply)


class Failover(WithProgram):
    def test_increments_are_applied_at_most_once_while_a_node_is_killed(self):
        cluster = Cluster(self.workspace, **QUICK).start()
        with cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="t", resolver="serial"))
        cluster.wait_table("t")
        program, watcher = self.connected(*cluster.daemons, connections=16), self.connected(cluster.daemons[1])
        with concurrent.futures.ThreadPoolExecutor() as threads:
            told = threads.submit(program.ask, "many", calls=[{"do": "increment", "key": "n", "after_ms": 100}] * 1000)
            wait_until("the first increment", lambda: watcher.ask("get", key="n")["exists"])
            cluster.kill(0)
        sums = [int(one["ok"]) for one in told.result() if "ok" in one]
        unknown = sum(one.get("error") == "outcome_unknown" for one in told.result())
        self.assertEqual((len(set(sums)), len(sums) + unknown), (len(sums), 1000))
        self.assertLessEqual(unknown, 16, "only a call in progress can have an unknown outcome")
        self.assertIn(int(program.ask("get", key="n")["value"]), range(len(sums), 1001))


class Tls(WithProgram):
    def test_only_a_client_with_a_trusted_certificate_is_served(self):
        for folder, words in (("keys", ["init"]), ("keys", ["node", "n1"]), ("keys", ["client", "app"]), ("other", ["init"]), ("other", ["client", "app"])):
            subprocess.run([command_of(BUILD), "cert", *words, "--dir", self.workspace.file(folder)], check=True, capture_output=True)
        node = self.workspace.daemon("n1", security__mode="required", security__bundle=self.workspace.file("keys/node-n1.pem")).start()
        ask = self.connected(node, tls=self.workspace.file("keys/client-app")).ask
        ask("put_many", table="default", items=[["key-%d" % at, "x" * 9000] for at in range(500)])
        self.assertEqual([len(value) for _, value in ask("scan", table="default")], [9000] * 500)
        self.assertIn("ashlar cert client", self.connected(node).ask("ping", fails="rejected")["detail"])
        stranger = self.connected(node, tls=self.workspace.file("other/client-app"), timeout_ms=1000)
        wait_until("the reason", lambda: "not a trusted CA in StoreOptions::tls" in stranger.ask("ping", fails="unavailable")["detail"])
        self.assertIn("cannot read", stranger.ask("connect", nodes=[node.endpoint], tls=self.workspace.file("nothing"), fails="rejected")["detail"])


@unittest.skipIf(SANITIZER != "none", "the plain build is what is installed")
class Installed(WithProgram):
    def run_in(self, folder, command, **environment):
        done = subprocess.run(["sh", "-ec", command], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env=clean_environment(**environment), timeout=10 * PATIENCE_S)
        self.assertEqual(done.returncode, 0, "%s\n%s" % (command, done.stdout))
        return done.stdout

    def test_the_example_builds_with_pkg_config_and_with_cmake(self):
        project = shutil.copytree(os.path.join(ROOT, "docs", "examples", "cpp"), self.workspace.file("cart"))
        self.run_in(project, 'meson install -C "$BUILD" --no-rebuild --quiet --tags devel --destdir "$PWD/staged"', BUILD=os.path.abspath(BUILD))
        prefix, = [path for path, folders, _ in os.walk(project) if "include" in folders]
        libraries, = [path for path, folders, _ in os.walk(prefix) if "pkgconfig" in folders]
        self.run_in(project, "g++ -std=c++20 -Wall -Wextra -Werror cart.cc $(pkg-config --cflags --libs ashlar-client) -o cart",
                    PKG_CONFIG_PATH=libraries + "/pkgconfig")
        self.run_in(project, "cmake -B build -G Ninja; cmake --build build", CMAKE_PREFIX_PATH=prefix)
        node = self.workspace.daemon().start()
        for program in ("./cart", "build/cart"):
            self.assertEqual(self.run_in(project, program, ASHLAR_ENDPOINTS=node.endpoint), "ann/cart: tea and milk\n")
        symbols = self.run_in(libraries, "nm --extern-only --defined-only --format=just-symbols libashlar-client.a").split()
        self.assertEqual([name for name in symbols if "6ashlar6client" not in name], [], "these could clash with an application's symbols")
