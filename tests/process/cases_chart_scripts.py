"""The Helm chart's shell functions, with a scripted `ashlar` of this release and of 0.15.0. These cases need neither helm nor nodes."""

import json
import os
import subprocess
import unittest

from harness import ROOT, Workspace

SCRIPTS = os.path.join(ROOT, "packaging", "helm", "ashlar", "scripts")
NEVER = "ashlar: it is not safe to stop ashlar-1:\n  table t would have no quorum\nWaiting will not help. Stop fewer nodes"


def node_line(name, **more):
    """The fields are deliberately not in the order in which the CLI prints them."""
    fields = {"rack": "a", "hints_stored": 0, "epoch": 4, "member": "true", "state": "alive", "name": name, **more}
    return "node " + " ".join("%s=%s" % pair for pair in fields.items())


def older_status(problem="", hints=0):
    """The members of `ashlar status --json` in 0.15.0 that the chart reads, in their order."""
    nodes = [{"node": "0a", "name": "ashlar-%d" % number, "state": "alive", "rack": "a", "epoch": 4, "hints_stored": hints, "hints_pending": 0,
              "hints_kept": hints, "hints_owed": 0, "member": not problem} for number in (0, 1)]
    return json.dumps({"state": "serving", "verdict": "fine", "epoch": 4, "uptime_s": 9, "nodes": nodes, "problem": problem}, separators=(",", ":"))


class Scripts(unittest.TestCase):
    def run_script(self, text, status="", check="", is_older=False):
        """Runs `text` after common.sh. `status` and `check` are what `ashlar status` and a failing `safe-to-stop` print."""
        with open(os.path.join(SCRIPTS, "common.sh"), encoding="utf-8") as common, Workspace() as workspace:
            os.chmod(workspace.file("ashlar", '#!/bin/sh\ncase "$*" in *--porcelain) [ -z "$OLDER" ] || exit 2 ;; esac\n'
                                              'case "$*" in *status*) echo "$STATUS" ;; *) echo "$CHECK"; exit 1 ;; esac\n'), 0o755)
            variables = {"PATH": workspace.path + os.pathsep + os.environ["PATH"], "DOMAIN": "ashlar.shop", "POD": "ashlar-1", "STATUS": status,
                         "CHECK": check, "OLDER": "yes" if is_older else ""}
            done = subprocess.run(["sh", "-c", common.read() + text], env=variables, capture_output=True, text=True, check=False)
        self.assertEqual(done.stderr, "")
        return done.stdout.strip()

    def decision(self, **more):
        """Runs the function `check` of the stop hook once."""
        with open(os.path.join(SCRIPTS, "stop.sh"), encoding="utf-8") as hook:
            text = hook.read()
        function = text[text.index("check() {"):text.index("\n}\n", text.index("check() {")) + 3]
        return self.run_script('stop() { echo stop; exit; }\n%s\nstatus=$(status_of); check; echo "$verdict $in_memory"' % function, **more)

    def test_the_stop_hook_goes_by_the_fixed_words_and_not_by_the_message(self):
        self.assertEqual(self.decision(check="verdict never\nonly_in_memory false\nashlar: reworded"), "stop")
        self.assertEqual(self.decision(check="verdict wait\nonly_in_memory true\nashlar: reworded"), "wait true")
        self.assertEqual(self.decision(check="verdict wait\nonly_in_memory false\n" + NEVER + " only in memory"), "wait false")
        self.assertEqual(self.decision(check="error unreachable\n" + NEVER), "")

    def test_the_stop_hook_understands_an_older_cli(self):
        self.assertEqual(self.decision(check=NEVER, is_older=True), "stop")
        self.assertEqual(self.decision(check=NEVER.replace("Waiting", "Waiting alone"), is_older=True), "wait")
        self.assertEqual(self.decision(check="ashlar: it is not safe to stop ashlar-1:\n  held only in memory", is_older=True), "wait true")
        self.assertEqual(self.decision(check="ashlar: cannot reach any node", is_older=True), "")

    def test_a_node_that_has_left_stops_only_if_it_is_known_to_store_no_hints(self):
        for line, expected in (node_line("ashlar-1"), "stop"), (node_line("ashlar-1", hints_stored=3), "wait"), (node_line("ashlar-0"), "wait"):
            self.assertEqual(self.decision(status="standing removed\n" + line), expected)
        for hints, expected in (0, "stop"), (3, "wait"):
            self.assertEqual(self.decision(status=older_status("this node has been removed from the cluster", hints), is_older=True), expected)

    def test_the_status_of_both_releases_is_read_alike(self):
        text = 's=$(status_of); echo $(field "$s" standing) $(field "$s" epoch) $(field "$s" uptime_s) $(nodes_where "$s" "member && ordinal" rack)'
        current = "\n".join(["uptime_s 9", "epoch 4", "standing joined", node_line("ashlar-0"), node_line("ashlar-1")])
        self.assertEqual([self.run_script(text, current), self.run_script(text, older_status(), is_older=True)], ["joined 4 9 a"] * 2)

    def test_the_replicator_of_an_older_peer_is_taken_from_its_rejection(self):
        problem = "problem rejected: replicator is datacentre_aware 1 on this node and simple 1 on the other"
        self.assertEqual(self.run_script('field "$(reason_of_older_node "$(status_of)")" other_replicator', problem), "simple")
