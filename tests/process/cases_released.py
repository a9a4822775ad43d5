"""The current programs still serve the data that earlier releases wrote. tests/released holds their data directories."""

import glob
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import time
import unittest

from cases_backup import command_for
from client import *  # noqa: F403
from cluster import Cluster, Member
from harness import ASHLARD, BUILD, PATIENCE_S, ROOT, SANITIZER, Cli, Workspace, plugin_directory, wait_until
from lsm_files import MIGRATED, start_migrating
from monitoring import metrics

DATA = os.path.join(ROOT, "tests", "released")
RELEASED = os.path.join(DATA, "a5d4dc3")
INTERFACES = os.path.join(ROOT, "interfaces")
IDL = os.path.join(INTERFACES, "thrift")


def unpack(name, workspace, released=RELEASED):
    with tarfile.open(os.path.join(released, name + ".tar.xz")) as archive:
        archive.extractall(workspace.path)


def lines_of(text):
    """Returns the entries of an export by key."""
    entries = [json.loads(line) for line in text.splitlines()]
    out = {(entry.get("key"), entry.get("key_base64")): entry for entry in entries}
    assert len(out) == len(entries), "a key comes twice"
    return out


def expected_tables(pattern):
    """Reads the files named like PREFIX.TABLE.jsonl, and returns the entries of each table that have not expired since."""
    now_us = time.time() * 1e6
    out = {}
    for path in glob.glob(pattern):
        with open(path, encoding="utf-8") as text:
            out[path.split(".")[-2]] = {key: entry for key, entry in lines_of(text.read()).items()
                                        if entry.get("expires_us", now_us + 1) > now_us}
    return out


def holds(now, then):
    """Returns whether `now` contains everything in `then`. Fields may have been added, and siblings may be in another order."""
    if isinstance(then, dict):
        return isinstance(now, dict) and all(name in now and holds(now[name], part) for name, part in then.items())
    if isinstance(then, list):
        return len(now) == len(then) and all(any(holds(one, part) for one in now) for part in then)
    return now == then


def shape(value):
    """Returns the field names and types of a JSON response, in the format of commands.jsonl."""
    if isinstance(value, dict):
        return {name: shape(part) for name, part in value.items()}
    if isinstance(value, list):
        return [shape(part) for part in value[:1]]
    return {str: "text", bool: "truth", int: "number", float: "number", type(None): "nothing"}[type(value)]


class Released(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def whole(self, daemon, tables, *options):
        for table, then in tables.items():
            done = Cli(daemon)("export", "-t", table, *options)
            self.assertEqual(done.returncode, 0, done.stderr)
            now = lines_of(done.stdout.decode())
            self.assertEqual(now.keys() ^ then.keys(), set(), "of table " + table)
            changed = [(now[key], entry) for key, entry in then.items() if not holds(now[key], entry)]
            self.assertEqual(changed[:3], [], "%d entries of table %s" % (len(changed), table))

    def restores(self, commit, table_count):
        """Restores the release's backup into a new node, and returns that node."""
        shutil.rmtree(self.workspace.file("backup"), ignore_errors=True)
        unpack("backup", self.workspace, os.path.join(DATA, commit))
        folder = self.workspace.file("backup")
        tables = expected_tables(folder + "/expected.*.jsonl")
        self.assertEqual(len(tables), table_count)
        for value in tables["carts"][("pair", None)]["siblings"]:
            del value["dot"]  # A restored value gets a new dot.
        daemon = self.workspace.daemon(commit).start()
        cli, environment = Cli(daemon), {"ASHLAR_PLUGINS_DIRECTORY": plugin_directory()}
        for words in (["verify"], ["restore"]):
            done = cli("backup", *words, "--from", folder, **environment)
            self.assertEqual(done.returncode, 0, (done.stdout, done.stderr))
        self.assertIn(b"Every key was read back and matches the backup.", done.stdout)
        self.whole(daemon, tables)
        return daemon


class FirstReleasedData(Released):
    """Tests the data that release 0.1.0 wrote."""

    commit = "a5d4dc3"
    node_tables = 6
    playground_tables = 2

    def check_node(self, daemon, prefix, tables):
        """A hook with which a subclass checks its release's new features on a single node. `prefix` begins the names of the files with the
        expected data."""

    def check_playground(self, cluster, tables):
        """A hook with which a subclass checks its release's new features on the three-node playground."""

    def unpack(self, name):
        unpack(name, self.workspace, os.path.join(DATA, self.commit))

    def start(self, *daemons):
        """Starts nodes with the lsm engine on the release's directories."""
        start_migrating(self, *daemons)

    def one_node(self, name, **settings):
        self.unpack("one-node")
        folder = self.workspace.file("one-node")
        tables = expected_tables("%s/%s.*.jsonl" % (folder, name))
        self.assertEqual(len(tables), self.node_tables)
        daemon = self.workspace.daemon(name, node__name="solo", cluster__name="kept",
                                       node__data_directory=os.path.join(folder, name), **settings)
        daemon.data = daemon.settings["node.data_directory"]
        if name == "rocksdb":
            daemon.start()
        else:
            self.start(daemon)
        self.whole(daemon, tables)
        self.assertEqual(daemon.terminate(), 0)
        self.assertNotIn(MIGRATED, daemon.start().log())
        self.whole(daemon, tables)
        # A new write must be able to supersede the siblings that the old release wrote.
        with Store(daemon.client_port) as store:
            for table in ("t_dotted_version_vector", "t_vector_clock"):
                read = store.get(GetRequest(table=table, key=b"siblings"))
                self.assertEqual(len(read.values), 3)
                store.put(PutRequest(table=table, key=b"siblings", value=b"one of three", context=read.context))
                self.assertEqual([version.value for version in store.get(GetRequest(table=table, key=b"siblings")).values],
                                 [b"one of three"])
        self.check_node(daemon, os.path.join(folder, name), tables)

    def test_the_data_of_a_stopped_node_is_served(self):
        self.one_node("clean")

    def test_the_data_of_a_killed_node_is_served(self):
        self.one_node("killed")

    def playground(self, archive, name):
        """Unpacks the directory of a playground to the place where a Cluster named "playground" looks for it."""
        self.unpack(archive)
        folder = self.workspace.file("playground")
        os.rename(self.workspace.file(name), folder)
        for path in (folder + "/playground.json", *glob.glob(folder + "/*/ashlar.yaml")):
            with open(path, "r+", encoding="utf-8") as layout:
                moved = layout.read().replace("/tmp/" + name, folder)
                layout.seek(0)
                layout.write(moved)
                layout.truncate()
        return folder

    def test_a_cluster_that_is_upgraded_all_at_once_offers_everything_although_a_member_stays_down(self):
        """The nodes know the third member only from their disks, with the protocol of the old release or with none."""
        folder = self.playground("three-nodes", "ashlar-kept")
        cluster = Cluster(self.workspace, 3, "playground")
        self.start(*cluster.daemons[:2])
        wait_until("the two nodes to meet", lambda: all(cluster.standing(at, 1 - at).state == "alive" for at in (0, 1)))
        self.whole(cluster.daemons[0], expected_tables(folder + "/expected.*.jsonl"))
        cli = Cli(cluster.daemons[0])
        for words in ("table create counts --resolver serial --changes 1h", "token create newcomer", "cluster plan --partitions 2048",
                      "put session ann --ttl 1h", "get session --touch 10h"):
            done = cli(*words.split())
            self.assertEqual(done.returncode, 0, (words, done.stderr))
        with Store(cluster.daemons[0].client_port) as store:
            self.assertEqual(store.increment(IncrementRequest(table="counts", key=b"hits", amount=7)).value, 7)
            session, = store.get(GetRequest(table="default", key=b"session")).values
            self.assertGreater(session.expires_us, (time.time() + 9 * 3600) * 1e6)

    def test_hints_stored_by_the_old_release_are_delivered_to_the_node_that_was_killed(self):
        folder = self.playground("three-nodes", "ashlar-kept")
        tables = expected_tables(folder + "/expected.*.jsonl")
        self.assertEqual(len(tables), self.playground_tables)

        cluster = Cluster(self.workspace, 3, "playground")
        self.start(*cluster.daemons[:2])
        wait_until("the hints of before", lambda: cluster.hints_owed_by(0, 1) > 0)
        self.start(cluster.daemons[2])
        cluster.wait_settled()
        for daemon in cluster.daemons:
            self.whole(daemon, tables)
        # Restart node 3 alone, to show that the hints have given it all the data.
        for number in (0, 1, 2):
            self.assertEqual(cluster.terminate(number), 0)
        cluster.daemons[2].start()
        wait_until("an answer of node 3 alone", lambda: Cli(cluster.daemons[2])("scan", "-t", "sums", "--level", "one").returncode == 0)
        # Skip the serial table, which needs a majority at every consistency level.
        self.whole(cluster.daemons[2], {name: entries for name, entries in tables.items() if name != "seats"}, "--level", "one")
        cluster.heal()
        for daemon in cluster.daemons:
            self.whole(daemon, tables)
        self.check_playground(cluster, tables)


class SecondReleasedData(FirstReleasedData):
    """Tests the data that release 0.2.0 wrote. That release introduced rebalancing."""

    commit = "db5f110"
    playground_tables = 4

    def test_a_cluster_that_was_killed_during_a_join_finishes_it(self):
        folder = self.playground("moving", "ashlar-moving")
        tables = expected_tables(folder + "/expected.*.jsonl")
        self.assertEqual(len(tables["carts"]), 3000)
        cluster = Cluster(self.workspace, 3, "playground")
        joining = Member(self.workspace, {
            "name": "n4", "directory": folder + "/n4", "config": folder + "/n4/ashlar.yaml", "log": folder + "/n4/ashlard.log",
            "clients": "127.0.0.1:17860", "command": [ASHLARD, "--config", folder + "/n4/ashlar.yaml"]})
        joining.run_by(BUILD)
        self.workspace.daemons.append(joining)
        cluster.daemons.append(joining)
        self.start(*cluster.daemons)
        ashlar = Cli(cluster.daemons[0])

        def status():
            return ashlar("cluster", "status").stdout

        cluster.wait_settled()
        wait_until("the move of before", lambda: b"768 partitions left to move" in status())
        self.assertIn(b"paused", status())
        for daemon in cluster.daemons:
            self.whole(daemon, tables)
        resumed = ashlar("cluster", "resume")
        self.assertEqual(resumed.returncode, 0, resumed.stderr)
        wait_until("the end of the move", lambda: b"no rebalancing in progress" in status(), 4 * PATIENCE_S)
        for daemon in cluster.daemons:
            self.whole(daemon, tables)
        with Store(joining.client_port) as store:
            ring = store.ring(RingRequest())
        owned = [claim for claim in ring.claims if ring.members[claim.owner].address == joining.endpoint]
        self.assertEqual((len(owned), len(ring.claims)), (256, 1024))


class ThirdReleasedData(FirstReleasedData):
    """Tests the data that release 0.6.0 wrote. tests/released has no single-node directory for this release."""

    commit = "6073c339"
    playground_tables = 4
    test_the_data_of_a_stopped_node_is_served = test_the_data_of_a_killed_node_is_served = None

    def test_a_backup_without_a_cluster_id_is_matched_by_cluster_name_and_nodes(self):
        self.playground("three-nodes", "ashlar-kept")
        self.unpack("backup")
        place = self.workspace.file("backup")
        (older,) = [name.split(".")[0] for name in os.listdir(place) if name.endswith(".backup")]
        cluster = Cluster(self.workspace, 3, "playground")
        for daemon in cluster.daemons:
            daemon.start()
        cluster.wait_settled()
        namesake = Cli(self.workspace.daemon("other", cluster__name="playground").start())
        this = command_for(cluster)

        def backup(cli, verb, *words):
            done = cli("backup", verb, *words, ASHLAR_PLUGINS_DIRECTORY=plugin_directory())
            self.assertEqual(done.returncode, 0, (done.stdout, done.stderr))
            return done.stdout.decode()

        def of_this(cli):
            listed = json.loads(backup(cli, "list", "--from", place, "--json"))["backups"]
            return [one["backup"] for one in listed if one["of_this_cluster"]]
        self.assertEqual((of_this(this), of_this(namesake)), ([older], []))
        restored = backup(this, "restore", "--from", place, "--dry-run", "--overwrite").splitlines()[0]
        self.assertRegex(restored, "backup %s of cluster playground, 2 nodes, matched by name" % older)
        keep = ["prune", "--from", place, "--keep-last", "1"]
        backup(namesake, "create", "--to", place)
        self.assertIn("1 backup of other clusters was not touched", backup(namesake, *keep))
        newer = json.loads(backup(this, "create", "--to", place, "--json"))["backup"]
        pruned = backup(this, *keep).splitlines()
        self.assertRegex(pruned[0], "1 backup without a cluster ID was matched by cluster name")
        self.assertIn("deleted backup " + older, pruned)
        self.assertEqual(of_this(this), [newer])


class ReleasedBackups(Released):
    def test_a_backup_taken_with_a_node_down_restores_into_another_cluster(self):
        for commit in ("db5f110", "6073c339"):
            with self.subTest(commit):
                self.restores(commit, 4)


class NewerData(unittest.TestCase):
    def test_a_file_in_a_newer_format_is_refused_and_the_error_names_the_required_version(self):
        """The test writes the format number 990000, which stands for release 99.0.0, into each kind of file of a migrated directory."""
        with Workspace() as workspace:
            unpack("one-node", workspace)
            migrated = workspace.daemon(node__name="solo", cluster__name="kept", node__data_directory=workspace.file("one-node/clean"))
            self.assertEqual(migrated.start().terminate(), 0)
            for name, place in (("ledger", 8), ("engine/current", 8), ("engine/manifest-*", 8), ("engine/log-*", 8), ("engine/table-*", -12)):
                with self.subTest(name):
                    data = workspace.file("newer")
                    shutil.copytree(workspace.file("one-node/clean"), data)
                    path = sorted(glob.glob(os.path.join(data, name)))[-1]
                    with open(path, "r+b") as file:
                        content = bytearray(file.read())
                        content[place:place + 4] = (990000).to_bytes(4, "little")
                        content[place - 1] ^= 1 if place < 0 else 0  # In an SSTable's footer, a newer format would also have another checksum.
                        file.seek(0)
                        file.write(content)
                    daemon = workspace.daemon("newer", node__name="solo", cluster__name="kept", node__data_directory=data)
                    code, said = daemon.refuses()
                    self.assertEqual(code, 1)
                    self.assertRegex(said, r"has format 990000, but this version supports only formats up to \d+: "
                                           "use Ashlar 99.0.0 or later")
                    shutil.rmtree(data)


@unittest.skipIf(SANITIZER != "none", "what is written for Ashlar is judged by the release build")
class ReleasedInterfaces(unittest.TestCase):
    """Tests that configurations, scripts, clients and plugins that were written for earlier releases still work."""

    long = True  # run.py starts long classes first.

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def test_a_released_configuration_with_every_setting_still_starts_a_node(self):
        daemon = self.workspace.daemon()
        apart = {name: daemon.settings[name] for name in ("node.data_directory", "listen.clients", "listen.admin", "plugins.directory")}
        apart["listen.http"] = "127.0.0.1:0"  # Another node may be using the default port.
        daemon.command = [ASHLARD, "--config", os.path.join(RELEASED, "ashlar.yaml")]
        daemon.start(*("--set=%s=%s" % setting for setting in apart.items()))
        warnings = [line for line in daemon.log().split("ready: ")[0].splitlines() if re.search("(?i)warn|unknown|does not match any setting", line)]
        self.assertEqual([line for line in warnings if "; the old name still works" not in line], [])
        self.assertEqual(len(warnings), 10, "one for each setting that was renamed")

    def released_lines(self, name):
        """Yields (release, CLI, line) for each line of the file `name` of every release. Each release gets a new node."""
        for path in sorted(glob.glob(os.path.join(DATA, "*", name))):
            release = os.path.basename(os.path.dirname(path))
            cli = Cli(self.workspace.daemon(release).start())
            with open(path, encoding="utf-8") as lines:
                yield from ((release, cli, json.loads(line)) for line in lines)

    def test_released_command_lines_keep_their_exit_codes_and_json_fields(self):
        for release, cli, line in self.released_lines("commands.jsonl"):
            with self.subTest(line["run"], release=release):
                done = cli(*line["run"].split(), "--json", stdin=b"v")
                self.assertEqual(done.returncode, line["exit"], done.stderr)
                if "answer" in line:
                    now = shape(json.loads(done.stdout.splitlines()[0]))
                    self.assertTrue(holds(now, line["answer"]), "%s\nis not all of\n%s" % (now, line["answer"]))
                self.assertEqual(set(line.get("names", ())) - set(re.findall(r"--[a-z-]+", done.stdout.decode())), set())

    def test_released_command_lines_print_the_same_output(self):
        for release, cli, line in self.released_lines("answers.jsonl"):
            with self.subTest(line["run"], release=release):
                done = cli(*line["run"].split(), stdin=b"v")
                self.assertEqual(done.returncode, line["exit"], done.stderr)
                if "says" in line:
                    self.assertEqual(done.stdout.decode(), line["says"])

    def test_the_thrift_api_is_backward_compatible(self):
        """Anything that `thrift --audit` reports would break a client generated from the released API."""
        for name in ("ashlar.thrift", "ashlar_admin.thrift"):
            done = subprocess.run(["thrift", "--audit", os.path.join(RELEASED, name), os.path.join(IDL, name)],
                                  capture_output=True, text=True, timeout=PATIENCE_S)
            found = [line for line in (done.stdout + done.stderr).splitlines() if line and "Constant API_VERSION has" not in line]
            self.assertEqual((found, done.returncode), ([], 0))

    def build_released_plugins(self, interfaces, *flags):
        """Compiles the plugins of tests/released against these headers, and returns a directory with them and the bundled ones."""
        plugins = self.workspace.file("plugins")
        shutil.copytree(plugin_directory(), plugins)
        script = self.workspace.file("one_symbol.map", "{ global: ashlar_plugin; local: *; };")
        for release, module in (("a5d4dc3", "partitioner_first_byte.so"), ("db5f110", "storage_engine_notebook.so")):
            done = subprocess.run(
                ["g++", "-std=c++20", "-fPIC", "-shared", "-fvisibility=hidden", "-Wl,--version-script=" + script, "-I", interfaces,
                 *flags, os.path.join(DATA, release, "plugin.cc"), "-o", os.path.join(plugins, module)],
                capture_output=True, text=True, timeout=10 * PATIENCE_S)
            self.assertEqual(done.returncode, 0, done.stderr)
        return plugins

    def serve_with(self, plugins):
        daemon = self.workspace.daemon(plugins__directory=plugins, partitioner__use="first_byte", partitioner__first_byte__pieces=8,
                                       storage_engine__use="notebook", listen__http="127.0.0.1:0").start()
        self.assertIn("cuts keys by their first byte", daemon.log())
        self.assertIn("77 log records replayed (7700 bytes)", daemon.log())  # The test plugin reports these made-up figures in its statistics.
        with Store(daemon.client_port) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea"))
            self.assertEqual(store.get(GetRequest(table="default", key=b"cup")).values[0].value, b"tea")
            ring = store.ring(RingRequest())
            self.assertEqual((ring.partitioner, len(ring.claims)), ("first_byte", 8))
        self.assertIn(("ashlar_storage_damaged_files", ""), metrics(daemon))

    def test_released_plugins_compile_against_the_current_headers_and_work(self):
        self.serve_with(self.build_released_plugins(INTERFACES))

    def test_plugins_built_for_0_2_0_are_loaded(self):
        self.serve_with(self.build_released_plugins(self.headers_of("db5f110")))

    def test_plugins_built_for_0_4_0_are_loaded(self):
        self.serve_with(self.build_released_plugins(self.headers_of("f2ee9161")))

    def test_plugins_built_for_0_6_0_are_loaded(self):
        self.serve_with(self.build_released_plugins(self.headers_of("6073c339")))

    def test_plugins_built_for_0_8_0_are_loaded(self):
        self.serve_with(self.build_released_plugins(self.headers_of("bcba4cb4")))

    def test_a_plugin_built_with_another_cpp_abi_is_refused_with_its_file_name(self):
        plugins = self.build_released_plugins(self.headers_of("bcba4cb4"), "-D_GLIBCXX_USE_CXX11_ABI=0")
        daemon = self.workspace.daemon(plugins__directory=plugins, storage_engine__use="notebook")
        daemon.launch()
        self.assertGreater(daemon.process.wait(PATIENCE_S), 0)
        self.assertIn("storage_engine_notebook.so was rejected: C++ ABI: the module has libstdc++ with _GLIBCXX_USE_CXX11_ABI=0", daemon.log())

    def headers_of(self, commit):
        history = subprocess.run(["git", "-C", ROOT, "archive", commit, "interfaces"], capture_output=True)
        if history.returncode != 0:
            self.skipTest(f"commit {commit} is not in this clone: git fetch --unshallow")
        with tarfile.open(fileobj=io.BytesIO(history.stdout)) as archive:
            archive.extractall(self.workspace.path)
        then = self.workspace.file("interfaces")
        subprocess.run([sys.executable, then + "/fingerprint.py", then + "/ashlar", then + "/ashlar/fingerprint.h", "gcc 12 libstdc++"],
                       check=True, timeout=PATIENCE_S)
        return then
