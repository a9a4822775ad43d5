"""The procedures and transcripts of the manual's pages for operators work as written, and the messages that they quote exist."""

import glob
import os
import re
import shutil
import signal
import subprocess
import unittest

import manual
from harness import ASHLARD, ROOT, SANITIZER, Workspace, clean_environment, plugin_directory, wait_until

release_only = unittest.skipIf(SANITIZER != "none", "the manual is checked with the release build")


def on_loopback(text):
    return text.replace("10.0.0.", "127.0.0.")


def typed(text):
    """Returns the `ashlar` and `export` commands that the code blocks of a text show without a prompt. Other commands may need root
    or another machine."""
    return [line for block in manual.blocks(on_loopback(text)) for line in block.text.splitlines() if line.startswith(("ashlar ", "export "))]


def settings_in(text):
    """Returns the only YAML configuration in a text, as a map from each top-level key to its lines."""
    found, = (block.text for block in manual.blocks(on_loopback(text)) if block.language == "yaml")
    return dict(re.findall(r"^(\w+):\n((?: .*\n)+)", found, re.M))


def commit(terminal, plan):
    """Runs a `cluster plan` command and the `cluster commit` command that it prints, and waits until rebalancing has finished."""
    printed = wait_until("an accepted plan", lambda: re.search(r"ashlar cluster commit \w+", terminal.run(plan)[1]))
    terminal.check(printed[0])
    terminal.check("ashlar cluster status", "no rebalancing in progress (epoch 1)\n")


class WithWorkspace(unittest.TestCase):
    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)


@release_only
class Procedures(WithWorkspace):
    """Follows the manual's procedures with its ports, and with a loopback address in place of each machine."""

    def setUp(self):
        super().setUp()
        self.terminal = manual.Terminal(self.workspace)
        self.forming = manual.page("docs/install.md", "Form a three-node cluster")

    def start(self, number, settings):
        name = "machine-%d" % number
        log = self.workspace.file(name + ".log")
        config = self.workspace.file(name + ".yaml", "".join("%s:\n%s" % section for section in settings.items()))
        with open(log, "wb") as out:
            process = subprocess.Popen([ASHLARD, "--plugins", plugin_directory(), "--config", config], stdout=out, stderr=out,
                                       env=clean_environment(ASHLAR_NODE_DATA_DIRECTORY=self.workspace.file(name)))
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until(name + " to serve or exit", lambda: "ready: " in manual.page(log) or process.poll() is not None)
        self.assertIsNone(process.poll(), manual.page(log))
        return process

    def settings(self, number, **sections):
        """Returns the configuration from install.md, adapted to the node shop-NUMBER."""
        settings = settings_in(self.forming)
        settings["node"] = settings["node"].replace("1", str(number))
        settings["listen"] = settings["listen"].replace("127.0.0.1", "127.0.0.%d" % number)
        bundle = "%s/ashlar-keys/node-shop-%d.pem" % (self.terminal.directory, number)
        settings["security"] = settings["security"].replace("/etc/ashlar/node.pem", bundle)
        return {**settings, **sections}

    def type(self, lines, start):
        chosen = [line for line in lines if re.match(start, line)]
        self.assertTrue(chosen, start)
        for line in chosen:
            self.terminal.check(line)

    def test_the_documented_steps_form_a_cluster_add_a_node_and_restore_after_the_loss_of_every_disk(self):
        terminal, backups = self.terminal, {"/backup/shop": self.workspace.file("backups")}
        self.type(typed(self.forming), "ashlar cert")
        nodes = [self.start(number, self.settings(number)) for number in (1, 2, 3)]
        self.type(typed(self.forming), "(?!ashlar cert)")
        terminal.check("ashlar put ann tea --table orders")

        adding = manual.page("docs/scaling.md", "Add nodes")
        certificate, plan, _, _ = typed(adding)
        terminal.check(certificate)
        nodes.append(self.start(4, self.settings(4, **settings_in(adding))))
        commit(terminal, plan)
        terminal.check("export ASHLAR_ADMIN=$ASHLAR_ADMIN,127.0.0.4:7312")

        self.assertEqual(terminal.follow(manual.page("docs/backup.md", "Back up a cluster", "Recover one key", "Restore one table"), backups), 7)
        terminal.check("ashlar get ann --table orders-old", "tea\n")

        for number, node in enumerate(nodes, 1):
            node.kill()
            node.wait()
            shutil.rmtree(self.workspace.file("machine-%d" % number))
        for number in 1, 2, 3:
            self.start(number, self.settings(number))
        self.type(typed(self.forming), "export|ashlar status")
        self.assertEqual(terminal.follow(manual.page("docs/backup.md", "Restore a whole cluster"), backups), 1)
        terminal.check("ashlar get ann --table orders", "tea\n")

    def test_the_documented_steps_grow_a_standalone_node_into_a_cluster_of_three(self):
        terminal = self.terminal
        terminal.check("export ASHLAR_ENDPOINTS=127.0.0.1:7311 ASHLAR_ADMIN=127.0.0.1:7312")
        alone = self.start(1, {"node": "  name: shop-1\n"})  # Use the name that a node has by default on a host called shop-1.
        self.assertEqual(terminal.follow(manual.page("docs/install.md", "Install a node")), 2)
        alone.terminate()
        self.assertEqual(alone.wait(), 0)

        growing = manual.page("docs/install.md", "From one node to three")
        init, plan = re.findall(r"`(ashlar (?:cert init|cluster plan) [^`]*)`", growing)
        terminal.check(init)
        self.type(typed(self.forming), "ashlar cert node")
        for number in 1, 2, 3:
            self.start(number, self.settings(number, **settings_in(growing)))
        self.type(typed(self.forming), "export")
        commit(terminal, plan)
        terminal.check("ashlar get greeting --level all --endpoints 127.0.0.3:7311", "good morning\n")


@release_only
class Transcripts(WithWorkspace):
    def test_the_transcripts_of_the_operator_pages_match_a_running_cluster(self):
        with manual.Playground(self.workspace, "--waiting", "1") as terminal:
            for name, count in ("operations", 1), ("import_export", 15), ("tls", 3):
                self.assertEqual(terminal.follow(manual.page("docs/%s.md" % name)), count, name)
            scaling = manual.page("docs/scaling.md", "How a change works")
            actions = {"ashlar cluster commit": lambda _: commit(terminal, "ashlar cluster plan --join n4")}
            terminal.check("ashlar cluster status", "...\nn4 is waiting to join...\n")
            self.assertEqual(terminal.follow(scaling, actions=actions), 3)

    def test_the_commands_of_the_manual_for_changing_a_table_succeed(self):
        with manual.Playground(self.workspace, "--nodes", "5") as terminal:
            terminal.check("ashlar table create orders")
            lines = typed(manual.page("docs/operations.md", "Change a table"))
            self.assertGreaterEqual(len(lines), 5)
            for line in lines:
                terminal.check(line)

    def test_the_transcripts_of_the_troubleshooting_page_match_the_real_output(self):
        with manual.Playground(self.workspace) as terminal:
            whole = manual.page("docs/troubleshooting.md")
            self.assertEqual(terminal.follow(manual.section(whole, "Repair corrupt blocks")), 1)
            os.kill(terminal.nodes["n3"]["process"], signal.SIGKILL)
            self.assertEqual(terminal.follow(whole.split("\n## ")[0]), 1)

    def test_the_transcripts_of_the_access_control_page_match_the_real_output(self):
        with manual.Playground(self.workspace, "--secure") as terminal:
            os.symlink(os.path.dirname(terminal.environment["ASHLAR_TLS_DIR"]), terminal.directory + "/ashlar-keys")
            sharing = manual.page("docs/access_control.md", "Share a cluster")
            for line in "ashlar cert client stats", *typed(sharing):
                terminal.check(line)
            self.assertEqual(terminal.follow(sharing), 2)


class Quotations(unittest.TestCase):
    def test_every_message_quoted_on_the_troubleshooting_page_exists_in_the_source_code(self):
        files = [name for top in ("kernel", "server", "plugins") for kind in ("*.cc", "*.h")
                 for name in glob.glob(os.path.join(ROOT, top, "**", kind), recursive=True)]
        joined = (re.sub(r'"\s*\n\s*"', "", re.sub(r"(?m)^\s*//.*", "", manual.page(name))) for name in files)
        literals = "\n".join(literal for text in joined for literal in re.findall(r'"((?:[^"\\\n]|\\.)*)"', text))
        tables = manual.page("docs/troubleshooting.md", "Status warnings", "A node does not start")
        quoted = [message for cell in re.findall(r"^\| (`.*?`) \|", tables, re.M) for message in re.findall("`([^`]+)`", cell)]
        self.assertGreaterEqual(len(quoted), 30)
        self.assertEqual([message for message in quoted if not all(part.strip() in literals for part in message.split("..."))], [])

    def test_the_fixed_limits_on_the_reference_page_match_the_source_code(self):
        limits = manual.page("docs/reference.md", "Limits")
        rules = manual.page("kernel/core/ring/table_rules.h")
        for row, constant in ("Tables", "tables_max"), ("Table name", "table_name_max"):
            self.assertIn("| {} | {:,}".format(row, int(re.search(r"\b%s = (\d+)" % constant, rules)[1])) + " ", limits)


if __name__ == "__main__":
    unittest.main()
