"""Tests that the examples in the README and in the pages for application developers print the output that is shown, and that every command
and setting named in the manual exists."""

import glob
import os
import re
import secrets
import signal
import subprocess
import textwrap
import time
import unittest

import manual
from harness import ASHLAR, ASHLARD, PATIENCE_S, ROOT, SANITIZER, Workspace, clean_environment, plugin_directory, wait_until

README = os.path.join(ROOT, "README.md")
PAGES = [README, *sorted(glob.glob(os.path.join(ROOT, "docs", "*.md")) + glob.glob(os.path.join(ROOT, "docs", "internals", "*.md")))]
OTHER_TEXTS = [os.path.join(ROOT, "CONTRIBUTING.md"), *glob.glob(os.path.join(ROOT, "clients", "*", "README.md")),
               *glob.glob(os.path.join(ROOT, "packaging", "**", "*.md"), recursive=True),
               *glob.glob(os.path.join(ROOT, "interfaces", "**", "*.md"), recursive=True)]

release_only = unittest.skipIf(SANITIZER != "none", "what the manual says is judged by the release build")


@release_only
class Tutorials(unittest.TestCase):
    """Runs each tutorial in a new playground, as its reader would."""

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def follow(self, terminal, text, **actions):
        kept = re.search(r"ashlar playground --keep (\S+)", text)[1]
        self.assertIn(". %s/env\n" % kept, text)
        return terminal.follow(text, replace={kept: terminal.kept}, actions={r"\. ": terminal.run, **actions})

    def test_the_first_example_of_the_readme_prints_the_documented_output(self):
        with manual.Playground(self.workspace) as terminal:
            self.assertGreaterEqual(self.follow(terminal, manual.page(README, "A first put and get")), 3)

    def test_the_getting_started_examples_print_the_documented_output(self):
        text = manual.page("docs/getting_started.md")
        with manual.Playground(self.workspace) as terminal:
            def restart(command):
                terminal.run(command)
                wait_until("n3 to be up", lambda: re.search(r" n3 +alive ", terminal.run("ashlar status")[1]))

            ran = self.follow(terminal, text, kill=lambda _: os.kill(terminal.nodes["n3"]["process"], signal.SIGKILL), ashlard=restart)
            self.assertGreaterEqual(ran, 10)
            # Readers rerun the first program many times. Run it more often than a key may have siblings, to show that it does not
            # accumulate them.
            program, = (block.text for block in manual.blocks(text) if block.language == "python")
            terminal.sample("python", "for _ in range(120):\n" + textwrap.indent(re.sub("  # .*", "", program), "    "))

    def test_a_playground_starts_with_the_plugins_chosen_on_the_getting_started_page(self):
        options = re.search(r"ashlar playground (--set .*)", manual.page("docs/getting_started.md", "Choose the plugins"))[1].split()
        with manual.Playground(self.workspace, *options) as terminal:
            for setting, value in (option.split("=") for option in options[1::2]):
                terminal.check("ashlar config show " + setting, "...\n%s %s ...\n" % (setting, value))


@release_only
class Pages(unittest.TestCase):
    """Runs the examples of these pages in one shared playground, since the pages use different tables."""

    @classmethod
    def setUpClass(cls):
        cls.terminal = cls.enterClassContext(manual.Playground(cls.enterClassContext(Workspace())))

    def follow(self, name, at_least, replace=None):
        self.assertGreaterEqual(self.terminal.follow(manual.page(name), replace), at_least)

    def test_consistency_examples_print_what_the_page_shows(self):
        self.follow("docs/consistency.md", 2)

    def test_data_model_examples_print_what_the_page_shows(self):
        self.follow("docs/data_model.md", 16)

    def test_clients_examples_print_what_the_page_shows(self):
        self.follow("docs/clients.md", 1)

    def test_crdt_examples_print_what_the_page_shows(self):
        self.follow("docs/crdt.md", 7)

    def test_change_feed_examples_print_what_the_page_shows(self):
        self.follow("docs/change_feed.md", 7)

    def test_linearizable_tables_examples_print_what_the_page_shows(self):
        # The page runs `ashlar settle` with a request ID that a reader would copy from an error message. Give the page's first
        # write a fresh ID and use that one instead.
        shown = re.search(r"--request-id (\w+)", manual.page("docs/linearizable_tables.md"))[1]
        fresh = "%012x%s%s" % (time.time_ns() // 10**6, b"ms".hex(), secrets.token_hex(8))
        self.follow("docs/linearizable_tables.md", 9, {shown: fresh, "12A ann --if-absent": "12A ann --if-absent --request-id " + fresh})


@release_only
class CommandLines(unittest.TestCase):
    def test_every_command_and_option_that_a_page_names_exists(self):
        count = 0
        for name in PAGES + OTHER_TEXTS:
            with self.subTest(os.path.relpath(name, os.path.dirname(README))):
                self.assertEqual(manual.unknown_names(manual.page(name)), [])
                count += len(list(manual.command_lines(manual.page(name))))
        self.assertGreater(count, 150)

    def test_the_check_reports_unknown_commands_and_options(self):
        text = "Run `ashlar table make x`.\n\n    $ sudo ashlar get x --levle all\n    ashlar --admin n1 status --json | ashlar keys init\n"
        self.assertEqual([miss.split()[0] for miss in manual.unknown_names(text)], ["--levle", "keys", "make"])


class TranscriptComparison(unittest.TestCase):
    def test_the_transcript_check_ignores_addresses_ids_times_and_omitted_lines(self):
        self.assertTrue(manual.matches("n1  10.0.0.1:7311  756265080c7aef40  5 s\n", "n1 127.0.0.1:15708 e0c86bcf0ea67faa 915 ms\n"))
        self.assertTrue(manual.matches("first\n...\nlast: ...\n", "first\nsecond\n\nthird\nlast: anything\n"))

    def test_the_transcript_check_rejects_different_names_lines_and_data_values(self):
        self.assertFalse(manual.matches("n1 alive\n", "n2 alive\n"))
        self.assertFalse(manual.matches("first\n", "first\nsecond\n"))
        self.assertFalse(manual.matches("...\nthird\n...\n", "first\nsecond\n"))
        self.assertFalse(manual.matches("3\n", "4\n", exact_numbers=True))


@release_only
class Configurations(unittest.TestCase):
    def ashlard(self, *words):
        return subprocess.run([ASHLARD, "--plugins", plugin_directory(), *words], capture_output=True, text=True, timeout=PATIENCE_S,
                              env=clean_environment(ASHLAR_NODE_DATA_DIRECTORY=self.workspace.file("data")))

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def test_the_example_configurations_of_the_manual_are_accepted_without_a_warning(self):
        examples = []
        for page in PAGES:
            with open(page, encoding="utf-8") as text:
                examples += re.findall(r"^ *```yaml\n(.*?)^ *```", text.read(), re.DOTALL | re.MULTILINE)
        self.assertGreaterEqual(len(examples), 3)
        for example in examples:
            if "apiVersion" in example or "volumeMounts" in example:
                continue  # This is a Kubernetes manifest, not the configuration of a node.
            with self.subTest(example):
                text = textwrap.dedent(example).replace("/etc/ashlar/node.pem", self.keys_for(example))
                done = self.ashlard("--check-config", self.workspace.file("example.yaml", text))
                self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "ok\n", ""))

    def keys_for(self, example):
        """Returns the path of a certificate bundle for the node and cluster that the example names."""
        names = dict(re.findall(r"(cluster|node):\n +name: ([\w-]+)", example))
        folder, node = self.workspace.file("keys-of-" + names.get("cluster", "ashlar")), names.get("node", "any")
        if not os.path.exists(folder):
            subprocess.run([ASHLAR, "cert", "init", "--cluster", names.get("cluster", "ashlar"), "--dir", folder], check=True, capture_output=True)
        if not os.path.exists(folder + "/node-%s.pem" % node):
            subprocess.run([ASHLAR, "cert", "node", node, "--dir", folder], check=True, capture_output=True)
        return folder + "/node-%s.pem" % node

    def test_every_setting_that_a_page_names_exists(self):
        settings = set(re.findall(r"^  ([a-z_]+\.[a-z0-9_.]+)$", self.ashlard("--explain").stdout, re.MULTILINE))
        sections = {setting.split(".")[0] for setting in settings}
        self.assertLess({"cluster", "storage_engine"}, sections)
        for page in PAGES:
            with open(page, encoding="utf-8") as text:
                named = set(re.findall(r"`([a-z_]+\.[a-z0-9_.]+)[`:]", text.read()))
            unknown = {name for name in named if name.split(".")[0] in sections} - settings
            if page.endswith("kubernetes.md"):
                unknown -= {"storage.size"}  # This is a value of the Helm chart.
            self.assertEqual(unknown, set(), page)
