"""Tests what auditors and other users can see on real nodes: audit files, the change history, warnings and table names."""

import json
import os
import re
import shlex
import signal

from cases_rights import WithUsers
from cases_tls_nodes import SETTINGS, SecureCluster
from client import *  # noqa: F403
from harness import wait_until
from monitoring import ask


class WithAuditFiles(WithUsers):
    def audited_cluster(self, *users):
        cluster = SecureCluster(self.workspace, "required", **SETTINGS)
        for daemon in cluster.daemons:
            with open(os.path.join(os.path.dirname(daemon.config), "conf.d", "audit.yaml"), "w", encoding="ascii") as out:
                out.write("security: {audit_file: '%s'}\n" % self.workspace.file(daemon.name + ".audit"))
        self.daemon = cluster.start().daemons[0]
        self.make_keys(*users)
        return cluster

    def text(self, node):
        with open(self.workspace.file(node + ".audit"), encoding="utf-8") as lines:
            return lines.read().rpartition("\n")[0]

    def lines(self, node, kind):
        return [(line["user"], line["text"]) for line in map(json.loads, self.text(node).splitlines()) if line["kind"] == kind]


class ChangeHistory(WithAuditFiles):
    def test_every_node_logs_what_changed_and_which_user_changed_it(self):
        forger = "ann' from 10.0.0.4: drop table 'x\u202e"
        self.audited_cluster(forger)
        for number in range(21):
            self.does("admin", "table create service-%02d --readers service-%02d-app --writers service-%02d-app" % ((number,) * 3))
        self.does("admin", "table create wages --ttl 1h")
        rights = json.loads(self.does("admin", "acl --json"))
        rights["tables"]["wages"]["readers"].append("outsider")
        for _ in range(2):
            self.does(forger, "acl --apply -", stdin=json.dumps(rights).encode())
        who = r"'ann\' from 10.0.0.4: drop table \'x\u202e' from 127.0.0.1"
        what = "alter table 'wages': readers +outsider"
        history = json.loads(self.does("admin", "cluster history --json"))["changes"]
        self.assertEqual([(one["user"], one["what"]) for one in history[-2:]], [("admin", "create table 'wages': ttl 1h"), (forger, what)])
        self.assertIn(who + "  " + what, self.does("admin", "cluster history"))
        for node, place in ("n1", ""), ("n2", " at n1"), ("n3", " at n1"):
            wait_until("the line", lambda: "outsider" in self.text(node))
            self.assertEqual(self.lines(node, "change")[-1], (forger, "changed by %s%s: %s" % (who, place, what)))
            self.assertNotIn("\u202e", self.text(node))
        self.does("admin", "table grant wages %s read" % shlex.quote(forger))
        for line in "acl", "acl --json", "acl --ungranted", "cluster history", "cluster history --json", "cert status":
            self.assertNotIn("\u202e", self.does("admin", line) + self.daemon.log(), line)

    def test_exports_prefix_removals_and_full_scans_are_logged_without_their_keys(self):
        self.one_node("web", security__audit_file=self.workspace.file("node1.audit"))
        self.does("admin", "table create carts --group-by /")
        for granted in False, True:
            user = "admin" if granted else "web"
            for line in ("put -t carts secret/1 v", "scan -t carts --prefix secret/", "scan -t carts", "export -t carts",
                         "export -t carts --prefix secret/", "remove -t carts --prefix secret/"):
                self.does(user, line)
            expected = [(user, "'%s' from 127.0.0.1 %s of table 'carts'" % (user, what)) for what in (
                "scans all keys", "exports all keys", "exports the keys with a prefix", "removes the keys with a prefix")]
            wait_until("the last line", lambda: expected[-1] in self.lines("node1", "scan"))
            self.assertEqual([line for line in self.lines("node1", "scan") if line[0] == user], expected)
            self.does("admin", "table grant carts admin read,write")
        self.assertNotIn("secret", self.text("node1"))


class SecurityWarnings(WithAuditFiles):
    def test_a_security_warning_of_one_node_appears_in_the_status_of_all_nodes(self):
        cluster = self.audited_cluster()
        self.does("admin", "cluster grant admin admin")
        self.does("admin", "cluster alter --restricted")

        def all_say(health, words=""):
            for daemon in cluster.daemons:
                def says():
                    status = json.loads(self.does("admin", "status --json", daemon=daemon))
                    return status["health"] == health and re.search(words, " ".join(status["warnings"]))
                wait_until("%s to say %s %s" % (daemon.name, health, words), says)

        all_say("good")
        for mode, health, words in ("both", "warning", "has security.mode set to both or off"), ("required", "good", ""):
            cluster.choose(1, mode)
            cluster.daemons[1].process.send_signal(signal.SIGHUP)
            all_say(health, words)
        wait_until("the last line", lambda: "security.mode is required (was both)" in self.text("n2"))
        self.assertIn(("", "the configuration was reloaded: security.mode is both (was required)"), self.lines("n2", "config"))
        self.assertIn("n2 has security.mode set to both or off", self.lines("n1", "config")[0][1])

        path = self.workspace.file("n3.audit")
        os.remove(path)
        os.mkdir(path)
        all_say("warning", "cannot be written|n3 cannot write its audit file")
        os.rmdir(path)
        all_say("good")


class TableNames(WithUsers):
    def test_the_ring_response_lists_only_the_tables_that_the_user_may_see(self):
        self.one_node("shop", "stats", "auditor", "nobody")
        for line in ("table create carts --group-by / --readers shop", "table create seats --resolver serial --writers stats",
                     "cluster grant admin admin", "cluster grant auditor status", "cluster alter --restricted --tables-restricted"):
            self.does("admin", line)
        for user, names in ("shop", ["carts"]), ("stats", ["seats"]), ("auditor", ["carts", "seats"]), ("nobody", []):
            with Store(self.daemon.client_port, tls=self.tls(user)) as store:
                self.assertEqual([table.name for table in store.ring(RingRequest()).tables], names, user)

    def test_the_readiness_page_reveals_no_table_names(self):
        cluster = self.three_nodes()
        for line in "table create wages", "cluster grant admin admin", "cluster alter --restricted":
            self.does("admin", line)
        cluster.kill(1)
        cluster.kill(2)
        wait_until("refusals", lambda: "wages are failing" in self.run_as("admin", "status")[1])
        wait_until("not ready", lambda: ask(self.daemon.http_port, "/ready", tls=self.tls("admin"))[0] == 503)
        self.assertNotIn("wages", ask(self.daemon.http_port, "/ready", tls=self.tls("admin"))[2])


class AclFiles(WithUsers):
    def test_acl_apply_accepts_utf_8_and_utf_16_and_reports_the_position_of_errors(self):
        self.one_node()
        good = '{\n  "cluster": {},\n  "tables": {\n    "default": {"readers": ["J\u00f6rg"]}\n  }\n}\n'
        for wrong, words in [(good.replace("]}\n", "]},\n"), "line 4, column 37: JSON does not allow a comma before }"),
                             (good.replace("{},", "{}"), "line 3, column 3: invalid JSON"),
                             (good.replace("{},", "{}, // none"), "line 2, column 18: JSON does not allow comments"),
                             (good[:-2], "line 5, column 4: the JSON ends too early"), (good + "}", "line 7, column 1: invalid JSON"),
                             (good.replace("]}\n", ']},\n    "default": {}\n'), "line 5, column 5: this member occurs twice"),
                             (good.replace('"]', '", null]'), "table default: readers contains null, which is not a valid name"),
                             (good.replace("rg", "rg,ann"), "which is not a valid name")]:
            for ending in "\n", "\r\n":
                self.cannot("admin", "acl --apply -", words, stdin=wrong.replace("\n", ending).encode())
        for encoding in "utf-8-sig", "utf-16":
            self.does("admin", "table alter default --readers other")
            self.does("admin", "acl --apply -", stdin=good.replace("\n", "\r\n").encode(encoding))
            self.assertEqual(json.loads(self.does("admin", "acl --json"))["tables"]["default"]["readers"], ["J\u00f6rg"])
