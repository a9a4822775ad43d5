"""`ashlar machine setup` writes configurations that run, and preserves existing ones."""

import json
import os
import pathlib
import random
import re
import socket
import subprocess
import unittest

from client import *  # noqa: F403
from cluster import QUICK
from harness import ASHLAR, ASHLARD, BUILD, PATIENCE_S, ROOT, SLOWEST_ANSWER, Cli, Daemon, Workspace, manual_section, plugin_directory, wait_until
from machine import Machine, reason_against
from traffic import ALL, lost, make_sure, value_of


class NodeOfMachine(Daemon):
    def __init__(self, box, number):
        super().__init__(box.workspace, "%s-%d" % (box.name, number), {"limits.request_timeout": SLOWEST_ANSWER})
        self.host = box.host
        self.command = [ASHLARD, "--config", str(box.config), "--node", str(number)]
        box.workspace.daemons.append(self)

    def write_config(self):
        """Does nothing, because `ashlar machine setup` has written the configuration."""


class Box:
    """A simulated machine: a directory like /etc/ashlar and a loopback address of its own."""

    def __init__(self, workspace, name, **settings):
        self.workspace, self.name = workspace, name
        self.host = "127.%d.%d.%d" % tuple(random.randrange(1, 255) for _ in range(3))
        self.folder = pathlib.Path(workspace.file(name))
        self.folder.mkdir()
        self.config = self.folder / "ashlar.yaml"
        self.settings = {"node.name": name, "node.data_directory": str(self.folder / "data"), "plugins.directory": plugin_directory(),
                         "limits.request_timeout": SLOWEST_ANSWER, "partitioner.equal_partitions.partitions": "32",
                         **{"listen." + road: "%s:%d" % (self.host, 9311 + i)
                            for i, road in enumerate(("clients", "admin", "peers", "background", "http"))}}
        self.configure(**settings)
        self.ashlar = Cli(endpoints=self.host + ":9311", admin=self.host + ":9312")
        self.ashlar.environment["ASHLAR_TIMEOUT"] = SLOWEST_ANSWER

    def configure(self, **settings):
        self.settings.update({name.replace("__", "."): value for name, value in settings.items()})
        self.config.write_text("".join("%s: %s\n" % (name, json.dumps(value)) for name, value in self.settings.items()))

    def machine(self, *words):
        done = self.ashlar("machine", *words, "--config", str(self.config))
        return done.returncode, (done.stdout + done.stderr).decode()

    def setup(self, *words):
        code, said = self.machine("setup", "--json", *words)
        assert code == 0, said
        return json.loads(said)

    def files(self):
        return {path.name: path.read_text() for path in self.folder.glob("nodes/*")}

    def setting(self, number, name):
        said = subprocess.run([ASHLARD, "--config", self.config, "--node", str(number), "--config-json"], capture_output=True,
                              check=True, timeout=PATIENCE_S)
        return json.loads(said.stdout)["settings"][name]["value"]

    def start(self, *numbers):
        return [daemon.wait_ready() for daemon in [NodeOfMachine(self, number).launch() for number in numbers]]

    def members(self, *keys):
        status = self.ashlar.json(*keys, "status")[1]
        return sorted((node["name"], node.get("machine")) for node in status.get("nodes", []) if node["member"] and node["state"] != "down")


class Setup(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def refuses(self, box, words, *arguments):
        before = box.files()
        code, said = box.machine("setup", *arguments)
        self.assertNotEqual(code, 0, said)
        self.assertIn(words, said)
        self.assertEqual(box.files(), before)

    def test_setting_up_a_new_machine_forms_a_ring_and_a_second_run_changes_nothing(self):
        box = Box(self.workspace, "box", storage_engine__lsm__block_cache_bytes="96 MiB")
        box.configure(listen__api=box.host + ":9316")
        self.assertEqual(len(box.setup("--nodes", "3", "--dry-run")["nodes"]), 3)
        self.assertEqual(box.files(), {})
        told = box.setup("--nodes", "3")
        self.assertEqual([(node["name"], node["clients"], node["data_directory"], node["state"]) for node in told["nodes"]],
                         [("box", box.host + ":9311", str(box.folder / "data"), "new"),
                          ("box-n2", box.host + ":9321", str(box.folder / "data/node-2"), "new"),
                          ("box-n3", box.host + ":9331", str(box.folder / "data/node-3"), "new")])
        self.assertEqual([box.setting(number, "storage_engine.lsm.block_cache_bytes") for number in (0, 1, 3)], ["96 MiB", "32 MiB", "32 MiB"])
        self.assertEqual(box.setting(3, "listen.api"), box.host + ":9336")
        self.assertEqual(box.machine("status")[0], 1)
        daemons = box.start(3, 2, 1)
        wait_until("a ring of three", lambda: box.members() == [("box", "box"), ("box-n2", "box"), ("box-n3", "box")])
        code, said = box.machine("status", "--json")
        self.assertEqual((code, [node["process"] for node in json.loads(said)["nodes"]]), (0, [one.process.pid for one in daemons[::-1]]))
        checks = json.loads(box.ashlar("doctor", "--json", "--config", str(box.config), "--node", "2").stdout)["checks"]
        self.assertIn(("machine", True, "box: 3 of 3 nodes are up"), [(one["name"], one["good"], one["measured"]) for one in checks])

        written = box.files()
        for words in ["--nodes", "3"], ["--nodes", "auto"] if os.cpu_count() < 14 else ["--nodes", "3"]:
            self.assertEqual(box.setup(*words)["next"], ["Nothing changed."])
        self.assertEqual(box.files(), written)
        self.refuses(box, "node 3 (box-n3) has data in", "--nodes", "2")

        with open(box.folder / "nodes/2.yaml", "a", encoding="utf-8") as own:
            own.write("log:\n  level: debug\n")
        self.assertIn("ashlar cluster plan --join machine:box", box.setup("--nodes", "4")["next"][-1])
        self.assertEqual([box.setting(2, "log.level"), box.setting(2, "cluster.join"), box.setting(4, "cluster.join")], ["debug", "no", "manual"])
        self.assertEqual(box.setup("--nodes", "3")["removed"], [4])

    def test_an_existing_node_keeps_its_data_and_the_added_nodes_wait_for_a_join_plan(self):
        box = Box(self.workspace, "box", node__name="")
        first, = box.start(1)
        keys = [b"key %d" % number for number in range(50)]
        with Store(first.client_port, host=box.host) as store:
            for key in keys:
                make_sure(store.put, PutRequest(table="default", key=key, value=value_of(key)))
        told = box.setup("--nodes", "2", "--name", "big")
        self.assertEqual([(node["name"], node["state"]) for node in told["nodes"]], [(socket.gethostname(), "changed"), ("big-n2", "new")])
        self.assertEqual(first.terminate(), 0)
        second = box.start(1, 2)[1]
        wait_until("the machine to wait", lambda: box.ashlar.json("cluster", "status")[1]["waiting"] == ["machine:big"])
        code, plan = box.ashlar.json("cluster", "plan", "--join", "machine:big")
        self.assertEqual(code, 0, plan)
        self.assertIn("its 2 replicas on only 1 machine", plan["warnings"][0])
        self.assertEqual(box.ashlar("cluster", "commit", plan["plan"]).returncode, 0)
        wait_until("the end of the move", lambda: not box.ashlar.json("cluster", "status")[1]["plan"])
        self.assertEqual([warning for warning in box.ashlar.json("status")[1]["warnings"] if "machine" in warning], [])
        with Store(second.client_port, host=box.host) as store:
            self.assertEqual(lost(store, keys, ALL), [])

    def test_the_steps_of_the_manual_replace_the_first_node_without_touching_the_others(self):
        box = Box(self.workspace, "box", cluster__replace_dead_node_after="1s", **QUICK)
        self.assertIn("leave its node-* directories in place", box.machine("setup", "--nodes", "3")[1])
        first = box.start(1, 2, 3)[0]
        wait_until("a ring of three", lambda: len(box.members()) == 3)
        before = box.ashlar.json("status")[1]["node"]
        self.assertEqual(first.terminate(), 0)
        for step in re.findall(r"^ +sudo ((?!systemctl).*)$", manual_section("troubleshooting", "Replace a dead node"), re.MULTILINE):
            subprocess.run(step.replace("/var/lib/ashlar", str(box.folder / "data")), shell=True, check=True)
        self.assertEqual(sorted(os.listdir(box.folder / "data")), ["node-2", "node-3"])
        box.start(1)
        wait_until("the new node in the ring", lambda: len(box.members()) == 3)
        self.assertNotEqual(box.ashlar.json("status")[1]["node"], before)

    def test_the_initial_size_of_a_ring_on_several_machines_counts_nodes_not_machines(self):
        boxes = [Box(self.workspace, name, cluster__initial_size=2) for name in ("a", "b")]
        for box in boxes:
            box.configure(cluster__seeds=boxes[0].host + ":9314")
        self.assertIn("once 4 nodes are up", boxes[0].setup("--nodes", "2")["next"][-1])
        self.refuses(boxes[0], "this machine alone has 2", "--nodes", "2", "--initial-size", "1")
        for box, nodes in zip(boxes, (2, 1)):
            box.setup("--nodes", str(nodes), "--initial-size", "3")
            box.start(*range(1, nodes + 1))
        wait_until("a ring of both", lambda: boxes[1].members() == [("a", "a"), ("a-n2", "a"), ("b", "b")])

    def test_each_node_gets_a_certificate_in_its_own_name(self):
        folder = self.workspace.file("keys")
        subprocess.run([ASHLAR, "cert", "init", "--dir", folder], check=True, capture_output=True, timeout=PATIENCE_S)
        box = Box(self.workspace, "box", security__mode="required", security__bundle=self.workspace.file("box/node.pem"))
        self.refuses(box, "`ashlar cert node box-n2 --address %s`" % box.host, "--nodes", "2")
        box.setup("--nodes", "2", "--from", folder)
        self.assertEqual((box.folder / "nodes/node-box-n2.pem").stat().st_mode & 0o777, 0o600)
        self.assertEqual(box.setup("--nodes", "2")["next"], ["Nothing changed."])
        box.start(1, 2)
        wait_until("a ring with TLS", lambda: len(box.members("--tls-dir", folder + "/client-admin")) == 2)

    def test_an_impossible_setup_is_refused_and_leaves_no_files(self):
        box = Box(self.workspace, "box")
        self.refuses(box, "must be auto or a number", "--nodes", "0")
        self.refuses(box, "is used in file names", "--name", "../box")
        with socket.create_server((box.host, 9322)):
            self.refuses(box, "another process is listening there", "--nodes", "2")
        (box.folder / "disk").mkdir()
        (box.folder / "disk/node-2").write_text("a file")
        self.refuses(box, "is a file, not a directory. No configuration was changed", "--nodes", "2", "--directory", str(box.folder / "disk"))
        box.configure(listen__http=box.host + ":65530")
        self.refuses(box, "for listen.http", "--nodes", "2")
        self.assertIn("this machine has no node 2", NodeOfMachine(box, 2).refuses()[1])

    def test_a_node_is_pinned_to_its_configured_cores_and_fits_its_caches_to_its_memory(self):
        core = max(os.sched_getaffinity(0))
        daemon = self.workspace.daemon(node__cores="%d,1023" % core, node__memory_bytes="256 MiB").start()
        for task in os.listdir("/proc/%d/task" % daemon.process.pid):
            self.assertEqual(os.sched_getaffinity(int(task)), {core})
        self.assertIn("may use only 1 of those 2", daemon.log())
        self.assertIn(b"to fit 256 MiB of memory", Cli(daemon)("config", "show").stdout)
        self.assertIn("is not a list of CPU numbers", self.workspace.daemon("other", node__cores="3-1").refuses()[1])


class Units(unittest.TestCase):
    long = True

    def setUp(self):
        if reason_against():
            self.skipTest(reason_against())
        self.machine = Machine()
        self.addCleanup(self.machine.close)
        self.machine.install()
        for name in ("ashlar.yaml", "systemd/install_service"):
            self.machine.write("/root/packaging/" + name, pathlib.Path(ROOT, "packaging", name).read_text())
        self.ok("env", "MESON_INSTALL_PREFIX=/usr/local", "sh", "/root/packaging/systemd/install_service")

    def ok(self, *command):
        done = self.machine(*command)
        self.assertEqual(done.returncode, 0, (command, done.stdout, done.stderr, self.machine("systemctl", "status", "ashlard*").stdout))
        return done.stdout

    def processes(self):
        return [int(self.ok("systemctl", "show", "--value", "--property=MainPID", unit)) for unit in ("ashlard", "ashlard@2", "ashlard@3")]

    def test_one_systemd_target_starts_all_nodes_and_an_upgrade_restarts_only_the_running_ones(self):
        self.ok("systemctl", "start", "ashlard")
        alone = self.processes()
        self.assertIn("sudo systemctl restart ashlar.target", self.ok("ashlar", "machine", "setup", "--nodes", "3"))
        self.assertEqual(self.processes(), alone, "it starts nothing")
        self.assertEqual(self.ok("systemctl", "is-enabled", "ashlar.target", "ashlard@2", "ashlard@3"), "enabled\n" * 3)
        self.ok("systemctl", "restart", "ashlar.target")
        wait_until("the machine to wait", lambda: "--join machine:machine" in self.machine("ashlar", "cluster", "status").stdout)
        self.assertFalse(set(self.processes()) & {0, *alone})
        self.ok("systemctl", "reload", "ashlard@2")

        self.ok("systemctl", "stop", "ashlard@3")
        before = self.processes()
        self.machine.write("/root/postinst", pathlib.Path(ROOT, "packaging/debian/ashlar-server.postinst").read_text())
        # Replace deb-systemd-invoke, because Debian's version obeys the host's /usr/sbin/policy-rc.d, which forbids starting
        # services in containers.
        self.machine.write("/usr/local/sbin/deb-systemd-invoke", '#!/bin/sh\nexec systemctl "$@"\n')
        self.ok("chmod", "+x", "/usr/local/sbin/deb-systemd-invoke")
        self.ok("sh", "/root/postinst", "configure", "0.6.0")
        after = self.processes()
        self.assertEqual([(now != 0, now != then) for then, now in zip(before, after)], [(True, True), (True, True), (False, False)])

        self.ok("ashlar", "machine", "setup", "--nodes", "2")
        self.assertEqual(self.machine("systemctl", "is-enabled", "ashlard@3").stdout, "disabled\n")
        self.ok("systemctl", "stop", "ashlar.target")
        wait_until("all to stop", lambda: self.processes() == [0, 0, 0])

    def test_the_units_of_additional_nodes_have_the_same_sandbox_as_the_first(self):
        first, further = (pathlib.Path(BUILD, "packaging/systemd", name).read_text().splitlines() for name in ("ashlard.service", "ashlard@.service"))
        self.assertEqual({line.split("=")[0] for line in set(further) - set(first) if not line.startswith("#")},
                         {"Description", "ExecStartPre", "ExecStart", "ExecReload", "WantedBy"})
        self.assertEqual(self.machine("systemd-analyze", "verify", "--man=no", "ashlard@2.service", "ashlar.target").stderr, "")
