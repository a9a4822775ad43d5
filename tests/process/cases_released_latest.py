"""The data of 0.8.0, 0.11.0, 0.15.0 and 0.16.0 keeps its serial tables, key groups, table settings, permissions and tokens (see
cases_released.py)."""

import json
import os
import pathlib
import time

import cases_released
from cases_feed import caught_up
from cases_groups import listed
from cases_rocksdb import MODULE as ROCKSDB
from cases_tokens import id_of, made_up, status_with
from client import *  # noqa: F403
from conversion import plugins_with
from harness import Cli
from lsm_files import FORMAT, MIGRATED, engine_format
from seats import Seats


class DataOf08(cases_released.SecondReleasedData):
    """Tests the data that release 0.8.0 wrote."""

    commit = "bcba4cb4"
    node_tables = 8
    playground_tables = 6

    def check_node(self, daemon, prefix, tables):
        cli = Cli(daemon)
        with open(prefix + ".rights.json", encoding="utf-8") as text:
            rights = json.load(text)
        self.assertEqual((rights["cluster"]["status"], rights["tables"]["t_groups"]["writers"]), (["auditor"], ["shop"]))
        self.same_rights(cli.json("acl")[1], rights)

        described = {table["name"]: table for table in cli.json("table", "list")[1]["tables"]}
        for setting, usual, wanted in (("group_by", "", {"t_groups": "/"}), ("requests_a_second", 0, {"t_groups": 900_000}),
                                       ("read_only", False, {"t_ttl": True})):
            self.assertEqual({name: table[setting] for name, table in described.items() if table[setting] != usual}, wanted)
        refused = cli("put", "-t", "t_ttl", "long", "changed")
        self.assertIn(b"read-only", refused.stderr)
        self.assertEqual(cli("get", "-t", "t_ttl", "long").stdout, b"lived")

        self.check_group(cli, "t_groups", tables, "g0003/", 100)
        with Store(daemon.client_port) as store:
            touched, = store.get(GetRequest(table="t_groups", key=b"ann/session")).values
            self.assertEqual((touched.value, touched.expires_us), (b"in", tables["t_groups"][("ann/session", None)]["expires_us"]))
            longer_s = touched.expires_us // 10**6 - int(time.time()) + 86_400
            again, = store.get(GetRequest(table="t_groups", key=b"ann/session", touch_s=longer_s)).values
            self.assertGreater(again.expires_us, touched.expires_us)
        self.check_serial(Seats(Alone(daemon), "t_serial"), b"seat")

    def check_playground(self, cluster, tables):
        for daemon in cluster.daemons:
            self.check_group(Cli(daemon), "orders", tables, "k0042/", 10)
        # Node 3 was down during the last writes of the old release. Stop node 1, so that every majority includes node 3.
        self.assertEqual(cluster.terminate(0), 0)
        self.check_serial(Seats(cluster, "seats"), b"12A", at=2)

    def same_rights(self, now, then):
        """Asserts that the permissions are the same. The response may have gained fields, but no list of users may differ."""
        for name, part in then.items():
            if isinstance(part, dict):
                self.same_rights(now[name], part)
            else:
                self.assertEqual(now[name], part, name)

    def check_group(self, cli, table, tables, prefix, count):
        wanted = sorted(key for key, _ in tables[table] if key and key.startswith(prefix))
        self.assertEqual(len(wanted), count)
        self.assertEqual(listed(cli, table, "--prefix", prefix), wanted)
        self.assertEqual(listed(cli, table, "--prefix", prefix, "--reverse"), wanted[::-1])

    def check_serial(self, table, key, at=0):
        """Asserts that the key still has its value, and that only one compare-and-set based on the same read succeeds."""
        self.assertFalse(table.put_if(key, b"bob", at=at).stored)
        read = table.get(key, at)
        self.assertEqual([version.value for version in read.values], [b"ann"])
        self.assertEqual([table.put_if(key, value, read.context, at).stored for value in (b"bob", b"cid")], [True, False])
        self.assertEqual(table.values(key, at), [b"bob"])


class DataOf011(DataOf08):
    """Tests the data that release 0.11.0 wrote."""

    commit = "eb5c532a"
    node_tables = 9

    def check_node(self, daemon, prefix, tables):
        super().check_node(daemon, prefix, tables)
        cli = Cli(daemon)
        renamed, = [table for table in cli.json("table", "list")[1]["tables"] if table["name"] == "t_renamed"]
        self.assertTrue(renamed["deletion_protection"])
        self.assertGreater(renamed["quota_bytes"], 0)
        self.assertEqual({line["key"] for line in caught_up(cli, "t_renamed") if "key" in line}, {key for key, _ in tables["t_renamed"]})
        with Store(daemon.client_port) as store:
            self.assertEqual(store.increment(IncrementRequest(table="t_serial", key=b"hits", amount=1)).value, 43)

    def test_the_rocksdb_data_of_a_killed_node_is_served(self):
        self.one_node("rocksdb", storage_engine__use="rocksdb", plugins__directory=plugins_with(self.workspace, ROCKSDB))


class DataOf015(DataOf011):
    """Tests the data that release 0.15.0 wrote."""

    commit = "0906df07"
    node_tables = 14
    token_ids = {"clean": "36c16410985443dc", "killed": "2f87a0648f6de16a", "rocksdb": "254e84bd016e6600"}  # For each directory in one-node.tar.xz.
    token_expires_s = 1830146577  # The token in three-nodes.tar.xz is valid until the end of 2027.

    def check_node(self, daemon, prefix, tables):
        super().check_node(daemon, prefix, tables)
        cli = Cli(daemon)
        # The archive has only the hash of this token, so the test cannot present it.
        token, = cli.json("token", "list")[1]["tokens"]
        self.assertEqual((token["id"], token["user"]), (self.token_ids[os.path.basename(prefix)], "shop"))

        tiny = ["t_tiny%d" % number for number in range(1, 6)]
        self.assertEqual([len(tables[name]) for name in tiny], [1] * 5)
        self.assertEqual({table["name"] for table in cli.json("table", "list")[1]["tables"]}, set(tables))
        self.assertNotEqual(cli("get", "-t", "t_tiny6", "one").returncode, 0)
        # A new table with the name of the dropped one must not inherit its key, nor disturb the tables beside it.
        self.assertEqual(cli("table", "create", "t_tiny6").returncode, 0)
        self.assertEqual(daemon.terminate(), 0)
        daemon.start()
        self.whole(daemon, {"t_tiny6": {}, **{name: tables[name] for name in tiny}})

    def check_playground(self, cluster, tables):
        secret = pathlib.Path(self.workspace.file("playground/token")).read_text(encoding="ascii").strip()
        for daemon in cluster.daemons:
            token, = Cli(daemon).json("token", "list")[1]["tokens"]
            self.assertEqual((token["id"], token["user"]), (id_of(secret), "playground"))
        self.assertEqual(cluster.terminate(2), 0)
        third = cluster.daemons[2].start(ASHLAR_LISTEN_API="127.0.0.1:0")
        cluster.wait_settled()
        self.assertEqual(status_with(secret, third), 200 if time.time() < self.token_expires_s else 401)
        self.assertEqual(status_with(made_up(1), third), 401)
        super().check_playground(cluster, tables)


class DataOf016(DataOf015):
    """Tests the data that release 0.16.0 wrote."""

    commit = "b1125b2d"
    token_ids = {"clean": "f6b699d2a73745bc", "killed": "0805ce28246ec54f", "rocksdb": "ac2697442c3d8119"}
    token_expires_s = 1830601214

    def start(self, *daemons):
        for daemon in daemons:
            self.assertEqual(engine_format(daemon), FORMAT, daemon.name)
            daemon.launch()
        for daemon in daemons:
            self.assertNotIn(MIGRATED, daemon.wait_ready().log())


class BackupOf08(cases_released.Released):
    commit = "bcba4cb4"

    def test_a_restore_keeps_serial_tables_and_key_groups(self):
        daemon = self.restores(self.commit, 6)
        described = {table["name"]: (table["resolver"], table["group_by"]) for table in Cli(daemon).json("table", "list")[1]["tables"]}
        self.assertEqual((described["seats"], described["orders"]), (("serial", ""), ("dotted_version_vector", "/")))
        self.assertEqual(listed(Cli(daemon), "orders", "--prefix", "k0042/"), ["k0042/%d" % number for number in range(10)])
        self.assertFalse(Seats(Alone(daemon), "seats").put_if(b"12A", b"bob").stored)


class BackupOf011(BackupOf08):
    commit = "eb5c532a"


class BackupOf015(BackupOf08):
    commit = "0906df07"


class BackupOf016(BackupOf08):
    commit = "b1125b2d"


class Alone:
    """Wraps a single node, so that the helper seats.Seats can use it like a cluster."""

    def __init__(self, daemon):
        self.daemon = daemon

    def store(self, _number):
        return Store(self.daemon.client_port)
