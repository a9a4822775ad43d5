"""Commands that are given one admin address find the other nodes of the cluster."""

from cluster import WholeCluster
from harness import Cli, wait_until

ALL_NAMES = ["n1", "n2", "n3"]


class Discovery(WholeCluster):
    def setUp(self):
        super().setUp()
        wait_until("all admin addresses", lambda: all(
            node.admin_address for number in range(3) for node in self.cluster.status(number).nodes))

    def names(self, *words, at=0):
        """Runs a command that starts a job, and returns the names of the nodes that ran the job. Retries if a node was too slow to
        respond."""
        def answer():
            code, told = Cli(self.cluster.daemons[at]).json(*words)
            return code == 0 and told
        return sorted(node["name"] for node in wait_until("an answer of all nodes", answer)["nodes"])

    def backup(self, *words):
        return Cli(self.cluster.daemons[1]).json("backup", "create", "--to", self.workspace.file("backups"), *words)

    def test_status_lists_the_admin_address_of_every_node(self):
        _, status = Cli(self.cluster.daemons[0]).json("status")
        self.assertEqual({node["name"]: node["admin_address"] for node in status["nodes"]},
                         {daemon.name: daemon.admin_endpoint for daemon in self.cluster.daemons})

    def test_repair_and_verify_run_on_all_nodes_by_default(self):
        for verb in "repair", "verify":
            self.assertEqual(self.names(verb, at=2), ALL_NAMES)
            self.assertEqual(self.names(verb, "--no-discover", at=2), ["n3"])

    def test_the_scrub_and_job_commands_run_on_all_nodes_only_on_request(self):
        self.assertEqual(self.names("scrub"), ["n1"])
        self.assertEqual(self.names("scrub", "--discover"), ALL_NAMES)
        cli = Cli(self.cluster.daemons[0])
        self.assertEqual({job["name"] for job in cli.json("job", "list")[1]["errands"]}, {"n1"})
        self.assertEqual({job["name"] for job in cli.json("job", "list", "--discover")[1]["errands"]}, set(ALL_NAMES))

    def test_the_suggested_command_for_watching_a_job_reaches_the_discovered_node(self):
        cli = Cli(self.cluster.daemons[0])
        lines = wait_until("jobs on all nodes", lambda: (done := cli("repair", "--no-wait")).returncode == 0 and done).stdout.decode().splitlines()
        words = next(line for line in lines if line.startswith("n3:")).split("(ashlar ")[1].rstrip(")").split()
        self.assertEqual([node["name"] for node in cli.json(*words)[1]["nodes"]], ["n3"])

    def test_a_backup_covers_all_nodes(self):
        code, made = self.backup()
        self.assertEqual((code, made["nodes"], made["missing"]), (0, 3, []))
        code, refused = self.backup("--no-discover")
        self.assertEqual(code, 1)
        self.assertIn("may not be on any other node", refused["error"]["detail"])

    def test_a_backup_reports_a_killed_node_as_missing(self):
        self.cluster.kill(2)
        code, made = self.backup()
        self.assertEqual((code, made["nodes"], made["missing"]), (0, 2, ["n3"]))
