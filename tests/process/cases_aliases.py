"""The old names of commands, options and variables behave like the current names, but are hidden from help and completion."""

import json
import os
import re
import shlex
import subprocess
import unittest

from cases_rights import WithUsers
from harness import ASHLAR, PATIENCE_S, ROOT, Cli, OneNode, wait_until

RENAMED = {
    "errand": "job",
    "keys": "cert",
    "rights": "acl",
    "--ample-for": "--scale-down-after",
    "--anyway": "--force",
    "--keys": "--tls-dir",
    "--least": "--min-nodes",
    "--most": "--max-nodes",
    "--named-only": "--restricted",
    "--no-named-only": "--no-restricted",
    "--no-tables-named-only": "--no-tables-restricted",
    "--requests-a-second": "--rate-limit",
    "--short-for": "--scale-up-after",
    "--tables-named-only": "--tables-restricted",
    "--unnamed": "--ungranted",
    "ASHLAR_KEYS": "ASHLAR_TLS_DIR",
}


def spellings(released):
    """Returns the words of a command line twice: with the old names and with the current ones."""
    words = shlex.split(released)
    current = [RENAMED.get(name, name) + sign + value for name, sign, value in (word.partition("=") for word in words)]
    assert current != words, released
    return words, current


def printed(*words):
    return subprocess.run([ASHLAR, *words], capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout


class Comparing:
    def same(self, released, code=0, before=None, after=None):
        """Asserts that a command line has the same result with the old names as with the current ones, with and without --json.
        `before` and `after` are called around each run. Returns the JSON output."""
        for more in [], ["--json"]:
            results = []
            for words in spellings(released):
                if before:
                    before()
                done = self.cli(*words, *more)
                results.append((done.returncode, done.stdout, done.stderr))
                if after:
                    after()
            self.assertEqual(results[0], results[1], released)
            self.assertEqual(results[0][0], code, (released, results[0]))
        return json.loads(results[0][1])

    def ok(self, line, **more):
        done = self.cli(*shlex.split(line), **more)
        self.assertEqual(done.returncode, 0, (line, done.stderr))
        return done.stdout.decode()


class HiddenAliases(unittest.TestCase):
    def commands(self, *above):
        yield above
        for line in printed("--complete", *above, "").splitlines():
            name = line.partition("\t")[0]
            if re.search(r"^  %s  " % re.escape(name), printed(*above, "--help"), re.M):
                yield from self.commands(*above, name)

    def test_the_aliases_tested_here_are_exactly_those_that_the_cli_defines(self):
        with open(os.path.join(ROOT, "clients", "cli", "arguments", "aliases.h"), encoding="utf-8") as source:
            self.assertEqual(dict(re.findall(r'^    \{"(.+?)", "(.+?)"\},', source.read(), re.M)), RENAMED)

    def test_help_and_completion_have_only_the_current_names(self):
        commands = list(self.commands())
        self.assertIn(("cert", "revoke"), commands)
        named = {command[0] for command in commands if command}
        for command in commands:
            shown = printed(*command, "--help") + printed("--complete", *command, "--")
            words = set(re.findall(r"--[a-z-]+|ASHLAR_\w+|(?<=ashlar )[a-z]+", shown))
            named |= words - ({"--keys"} if command == ("bench",) else set())
        self.assertEqual(named & set(RENAMED), set())
        self.assertEqual(set(RENAMED.values()) - named, set())

    def test_an_old_command_name_has_help_and_completion(self):
        for released in "errand", "keys", "rights":
            self.assertEqual(printed(released, "--help"), printed(RENAMED[released], "--help"))
            self.assertEqual(printed("--complete", released, "--"), printed("--complete", RENAMED[released], "--"))


class WithoutTls(Comparing, OneNode):
    def test_the_errand_command_is_an_alias_of_the_job_command(self):
        self.same("errand list")

    def test_the_requests_a_second_option_is_an_alias_of_the_rate_limit_option(self):
        self.ok("table create limited")
        for option in "--requests-a-second 500", "--requests-a-second=500":
            table = self.same("table alter limited " + option, before=lambda: self.ok("table alter limited --rate-limit 0"))
            self.assertEqual(table["requests_a_second"], 500)
        self.assertIn("rate limit 500", self.ok("table describe limited"))
        self.assertEqual(json.loads(self.ok("table create slow --requests-a-second 7 --json"))["requests_a_second"], 7)
        self.assertIn("--rate-limit many is not", self.same("table alter limited --requests-a-second many", 2)["error"]["detail"])

    def test_giving_an_option_by_its_old_and_its_new_name_is_rejected_as_a_duplicate(self):
        done = self.cli("table", "alter", "default", "--requests-a-second", "1", "--rate-limit", "2")
        self.assertEqual((done.returncode, done.stderr), (2, b"ashlar: --rate-limit was given twice\n"))

    def test_the_old_names_of_the_scaling_options_behave_like_the_new_ones(self):
        for words in spellings("cluster advice --least 5 --short-for 47s --ample-for=1h --machine-time 0s"):
            wait_until("advice by these rules", lambda: re.search(rb"from 1 to 5 nodes: .* advised after 47 s", self.cli(*words).stdout))
        for command in "advice", "autoscale --most 3":
            self.assertIn("at most 24 hours", self.same("cluster %s --short-for 25h" % command, 2)["error"]["detail"])
            self.assertIn("at most 48 hours", self.same("cluster %s --ample-for 49h" % command, 2)["error"]["detail"])
        self.assertIn("must not exceed", self.same("cluster autoscale --most 3 --least 4", 2)["error"]["detail"])

    def test_autoscale_accepts_the_old_option_names(self):
        for words in spellings("cluster autoscale --most 7 --least 2 --short-for 5s --ample-for 1h --dry-run"):
            with subprocess.Popen([ASHLAR, *words], stdout=subprocess.PIPE, env=self.cli.environment) as process:
                first = process.stdout.readline()
                process.terminate()
            self.assertIn(b"started with --max-nodes 7 ", first)

    def test_keys_and_values_that_look_like_an_alias_are_stored_unchanged(self):
        for word in RENAMED:
            self.ok("put -- %s %s" % (word, word))
            self.assertIn("%s\t%s\n" % (word, word), self.ok("scan --prefix=" + word))
            self.ok("put plain --value " + word)
            self.assertEqual(self.ok("get plain"), word)
        self.ok("put keys rights")
        self.assertEqual(self.ok("get keys"), "rights")

    def test_an_alias_is_rejected_by_a_command_that_lacks_the_option(self):
        done = self.cli("get", "k", "--anyway")
        self.assertEqual(done.returncode, 2)
        self.assertIn(b"ashlar get has no option --anyway", done.stderr)


class WithTls(Comparing, WithUsers):
    def setUp(self):
        super().setUp()
        self.one_node("web")
        self.ca = self.workspace.file("keys")
        self.admin, self.web = self.ca + "/client-admin", self.ca + "/client-web"
        self.bare = Cli(self.daemon)
        self.cli = Cli(self.daemon)
        self.cli.environment["ASHLAR_TLS_DIR"] = self.admin

    def test_the_certificate_directory_option_and_variable_have_aliases(self):
        def user(*words, **environment):
            return self.bare.json(*words, **environment)[1]["you"]["user"]

        self.assertNotEqual(self.bare("acl").returncode, 0)
        for line in "--keys %s acl", "acl --keys %s", "acl --keys=%s":
            self.assertEqual(self.same(line % self.web)["you"]["user"], "web")
        self.same("get k --keys " + self.workspace.file("missing"), 2)
        self.assertEqual(self.bare("acl", ASHLAR_KEYS=self.web).stdout, self.bare("acl", ASHLAR_TLS_DIR=self.web).stdout)
        self.assertEqual(user("acl", ASHLAR_KEYS=self.web), "web")
        self.assertEqual(user("acl", ASHLAR_KEYS=self.web, ASHLAR_TLS_DIR=self.admin), "admin")
        self.assertEqual(user("acl", ASHLAR_KEYS=self.web, ASHLAR_TLS_DIR=""), "web")
        self.assertEqual(user("acl", "--tls-dir", self.admin, ASHLAR_KEYS=self.web), "admin")

    def test_the_keys_option_of_bench_is_a_key_count_and_not_an_alias(self):
        done = self.bare("--keys", self.admin, "bench", "--keys", "7", "--workload", "c", "--for", "1s", "--rate", "20", "-c", "1")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.ok("scan -t bench --count").strip(), "7")

    def test_the_keys_command_is_an_alias_of_the_cert_command(self):
        other = self.workspace.file("other")
        self.ok("keys init --dir " + other)
        self.assertTrue(os.path.exists(other + "/authority.key"))
        self.ok("keys client shop --dir " + other)
        self.ok("keys node n1 --dir " + other)
        for words in "client shop --renew", "node n1 --renew", "renew --all":
            self.same("keys %s --dir %s" % (words, other))
        issued = self.same("keys status --admin 127.0.0.1:1 --dir " + other)["issued"]
        self.assertEqual(sorted(one["name"] for one in issued), ["admin", "n1", "shop"])
        revoked = self.same("keys revoke --name web --anyway", before=lambda: self.ok("cluster alter --no-revoked"))
        self.assertEqual(revoked["revoked"], ["name:web"])

    def test_named_only_options_are_aliases_of_the_restricted_options(self):
        self.ok("cluster grant admin admin")
        self.assertEqual(self.same("rights")["cluster"]["administrators"], ["admin"])
        self.assertEqual(self.same("rights --unnamed")["uses"], [])
        cases = [("table alter default", "--%snamed-only", "--%srestricted", lambda acl: acl["tables"]["default"]["named_only"]),
                 ("cluster alter", "--%snamed-only", "--%srestricted", lambda acl: acl["cluster"]["named_only"]),
                 ("cluster alter", "--%stables-named-only", "--%stables-restricted", lambda acl: acl["cluster"]["tables_named_only"])]
        for command, released, current, setting in cases:
            for option, wanted in (released % "", True), (released % "" + "=false", False), (released % "no-", False):
                self.same("%s %s --anyway" % (command, option),
                          before=lambda: self.ok("%s %s --force" % (command, current % ("no-" if wanted else ""))),
                          after=lambda: self.assertEqual(setting(self.cli.json("acl")[1]), wanted, (command, option)))
        self.assertTrue(json.loads(self.ok("table create closed --named-only --json"))["named_only"])

    def test_the_anyway_option_overrides_a_safety_check_like_the_force_option(self):
        self.ok("cluster grant admin admin")
        self.assertEqual(self.bare("put", "k", "v", "--tls-dir", self.web).returncode, 0)
        saved = self.cli.json("acl")[1]
        saved["tables"]["default"]["named_only"] = True
        restricted = self.workspace.file("restricted.json", json.dumps(saved))
        for line in "table alter default --named-only", "cluster alter --tables-named-only", "rights --apply " + restricted:
            for words in spellings(line):
                self.assertEqual(self.cli(*words).returncode, 6, words)
            self.same(line + " --anyway",
                      after=lambda: (self.ok("table alter default --no-restricted"), self.ok("cluster alter --no-tables-restricted")))
        self.ok("cluster alter --restricted --force")
        self.assertEqual(self.cli("cluster", "revoke", "admin", "admin").returncode, 6)
        self.same("cluster revoke admin admin --anyway", before=lambda: self.does("node-node1.pem", "cluster grant admin admin"))
