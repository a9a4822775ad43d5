"""What the manual tells people to type does what it says, and the settings that it names exist."""

import glob
import json
import os
import re
import subprocess
import textwrap
import unittest

from cases_playground import Playing
from harness import (ASHLAR, ASHLARD, PATIENCE_S, ROOT, SANITIZER, SLOWEST_ANSWER, Workspace, clean_environment, command_again,
                     manual_section, plugin_directory, wait_until)

README = os.path.join(ROOT, "README.md")
PAGES = [README, *sorted(glob.glob(os.path.join(ROOT, "docs", "*.md")) + glob.glob(os.path.join(ROOT, "docs", "internals", "*.md")))]


@unittest.skipIf(SANITIZER != "none", "what the manual says is judged by the release build")
class Readme(unittest.TestCase):
    def test_the_first_put_and_get_by_the_command_and_from_python(self):
        with open(README, encoding="utf-8") as text:
            section = text.read().split("## A first put and get")[1].split("\n## ")[0]
        commands = re.findall(r"^    (ashlar .*)$", section, re.MULTILINE)
        self.assertGreaterEqual(len(commands), 3)
        kept = re.search(r"^    build/clients/cli/ashlar playground --keep (\S+)$", section, re.MULTILINE).group(1)
        self.assertIn("    . %s/env\n" % kept, section)
        program = re.search("```python\n(.*?)```", section, re.DOTALL).group(1)
        printed = re.findall(r"^print\(.*\)  # (.*)$", program, re.MULTILINE)
        self.assertEqual(len(printed), 1)
        workspace = Workspace()
        self.addCleanup(workspace.close)
        program = program.replace("connect(", "connect(timeout=30, ")  # the usual 2 s may be too short on a busy machine
        # In a loop, as whoever tries it out does: more often than a key may have siblings.
        file = workspace.file("first.py", "for _ in range(120):\n" + re.sub("^", "    ", program, flags=re.MULTILINE))
        directory = workspace.file("playground")
        with Playing(workspace, "--json", "--keep", directory) as playing:
            playing.document()
            environment = directory + "/env"

            def run(command):
                return command_again(lambda: subprocess.run(
                    ["sh", "-ec", '. "$0"; ' + command, environment, file], capture_output=True, text=True, timeout=2 * PATIENCE_S,
                    env=clean_environment(PYTHONPATH=os.path.join(ROOT, "clients", "python"), ASHLAR_TIMEOUT=SLOWEST_ANSWER)))

            done = run("\n".join(commands))
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertIn("good morning", done.stdout)
            done = run('/usr/bin/python3 "$1"')
            self.assertEqual((done.returncode, done.stderr, done.stdout.splitlines()), (0, "", printed * 120))


@unittest.skipIf(SANITIZER != "none", "what the manual says is judged by the release build")
class Configurations(unittest.TestCase):
    def ashlard(self, *words):
        return subprocess.run([ASHLARD, "--plugins", plugin_directory(), *words], capture_output=True, text=True, timeout=PATIENCE_S,
                              env=clean_environment(ASHLAR_NODE_DATA_DIRECTORY=self.workspace.file("data")))

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def test_those_of_the_manual_are_taken_without_a_warning(self):
        examples = []
        for page in PAGES:
            with open(page, encoding="utf-8") as text:
                examples += re.findall(r"^ *```yaml\n(.*?)^ *```", text.read(), re.DOTALL | re.MULTILINE)
        self.assertGreaterEqual(len(examples), 3)
        for example in examples:
            if "apiVersion" in example or "volumeMounts" in example:
                continue  # for Kubernetes: cases_container runs the first
            with self.subTest(example):
                text = textwrap.dedent(example).replace("/etc/ashlar/node.pem", self.keys_for(example))
                done = self.ashlard("--check-config", self.workspace.file("example.yaml", text))
                self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "ok\n", ""))

    def keys_for(self, example):
        """The file of a node of this name and cluster."""
        names = dict(re.findall(r"(cluster|node):\n +name: ([\w-]+)", example))
        folder, node = self.workspace.file("keys-of-" + names.get("cluster", "ashlar")), names.get("node", "any")
        if not os.path.exists(folder):
            subprocess.run([ASHLAR, "keys", "init", "--cluster", names.get("cluster", "ashlar"), "--dir", folder], check=True, capture_output=True)
        if not os.path.exists(folder + "/node-%s.pem" % node):
            subprocess.run([ASHLAR, "keys", "node", node, "--dir", folder], check=True, capture_output=True)
        return folder + "/node-%s.pem" % node

    def test_every_setting_that_a_page_names_exists(self):
        settings = set(re.findall(r"^  ([a-z_]+\.[a-z0-9_.]+)$", self.ashlard("--explain").stdout, re.MULTILINE))
        sections = {setting.split(".")[0] for setting in settings}
        self.assertLess({"cluster", "storage_engine"}, sections)
        for page in PAGES:
            with open(page, encoding="utf-8") as text:
                named = set(re.findall(r"`([a-z_]+\.[a-z0-9_.]+)[`:]", text.read()))
            unknown = {name for name in named if name.split(".")[0] in sections} - settings
            self.assertEqual(unknown, set(), page)

    def test_the_table_of_table_settings_has_the_options_of_the_command(self):
        said = subprocess.run([ASHLAR, "table", "create", "--help"], capture_output=True, text=True, check=True).stdout
        options = re.findall(r"^  (--[a-z-]+)", said, re.MULTILINE)
        self.assertIn("--replicas", options)
        with open(os.path.join(ROOT, "docs", "operations.md"), encoding="utf-8") as text:
            section = text.read().split("## Change a table")[1].split("\n## ")[0]
        self.assertEqual(re.findall(r"^\| `(--[a-z-]+)` \|", section, re.MULTILINE), options)


@unittest.skipIf(SANITIZER != "none", "what the manual says is judged by the release build")
class FromOneToThree(unittest.TestCase):
    def test_a_node_that_was_alone_gets_two_others(self):
        workspace = Workspace()
        self.addCleanup(workspace.close)
        section = manual_section("install", "From one node to three")
        first, other = (textwrap.dedent(example).replace("10.0.0.", "127.0.0.") for example in re.findall(r"```yaml\n(.*?)```", section, re.DOTALL))
        third = re.sub(r"127\.0\.0\.2|\bn2\b", lambda found: {"n2": "n3"}.get(found.group(), "127.0.0.3"), other)

        keys = workspace.file("keys")

        def start(name, configuration, node=None):
            configuration = configuration.replace("/etc/ashlar/node.pem", "%s/node-%s.pem" % (keys, node or name))
            log = workspace.file(name + ".log")
            with open(log, "wb") as out:
                process = subprocess.Popen([ASHLARD, "--plugins", plugin_directory(), "--config", workspace.file(name + ".yaml", configuration)],
                                           stdout=out, stderr=out, env=clean_environment(ASHLAR_NODE_DATA_DIRECTORY=workspace.file(name)))
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            wait_until(name + " to serve or end", lambda: b"ready: " in open(log, "rb").read() or process.poll() is not None)
            return process

        def ashlar(*words, at="127.0.0.1"):
            done = command_again(lambda: subprocess.run(
                [ASHLAR, *words], capture_output=True, text=True, timeout=PATIENCE_S,
                env=clean_environment(ASHLAR_ADMIN=at + ":7312", ASHLAR_ENDPOINTS=at + ":7311", ASHLAR_TIMEOUT=SLOWEST_ANSWER, **secure)))
            self.assertEqual(done.returncode, 0, (words, done.stdout, done.stderr))
            return done.stdout

        secure = {}
        alone = start("n1", "{}\n")
        ashlar("put", "greeting", "good morning")
        own_name = json.loads(ashlar("status", "--json"))["name"]
        alone.terminate()
        self.assertEqual(alone.wait(), 0)
        for command in re.findall(r"^ +ashlar (keys .*)$", section, re.MULTILINE):
            ashlar(*command.replace("shop-1", own_name).replace("10.0.0.", "127.0.0.").split(), "--dir", keys)
        secure["ASHLAR_KEYS"] = keys + "/client-admin"
        for name, configuration, node in (("n1", first, own_name), ("n2", other, "n2"), ("n3", third, "n3")):
            start(name, configuration, node)
        plan = re.search(r"^ *\$ sudo ashlar (cluster plan .*)$", section, re.MULTILINE).group(1).split()
        wait_until("both to wait", lambda: ashlar("cluster", "status").count("waits to be taken in") == 2)
        ashlar(*re.search(r"^begin with: ashlar (.*)$", ashlar(*plan), re.MULTILINE).group(1).split())
        wait_until("the end of the move", lambda: "nothing moves" in ashlar("cluster", "status"))
        self.assertEqual(ashlar("get", "greeting", "--level", "all", at="127.0.0.3"), "good morning")
