"""Tests how the CLI handles what users type: empty values, numbers, mistyped commands, synonyms and Ctrl-C."""

import contextlib
import fcntl
import json
import os
import pty
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import termios
import unittest

from client import RingResponse
from cluster import WholeCluster
from harness import ASHLAR, PATIENCE_S, ROOT, Cli, OneNode, Workspace, clean_environment, command_again, wait_until
from stub_server import StubNode, hang

ID = "00112233445566778899aabbccddeeff"


class WithCrdtTable(OneNode):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cli("table", "create", "sums", "--resolver", "crdt")

    def ok(self, *arguments, **more):
        done = self.cli(*arguments, **more)
        self.assertEqual(done.returncode, 0, (arguments, done.stderr))
        return done.stdout

    def assert_usage_error(self, *arguments, saying=()):
        done = self.cli(*arguments)
        self.assertEqual(done.returncode, 2, (arguments, done))
        self.assertTrue(done.stderr.startswith(b"ashlar: "), done.stderr)
        for word in saying:
            self.assertIn(word, done.stderr.decode(), arguments)


class ClosedDescriptors(WithCrdtTable):
    """Runs the CLI with closed standard streams, as in `ashlar get KEY >&-`. Their descriptor numbers must not be reused for a
    connection or a file."""

    def shell(self, line):
        return command_again(lambda: subprocess.run(["/bin/sh", "-c", line, ASHLAR], env=self.cli.environment, capture_output=True,
                                                    timeout=PATIENCE_S, check=False))

    def test_output_to_a_closed_descriptor_is_a_failure(self):
        self.ok("put", "closed-1", "text")
        for verb in ("get closed-1", "scan", "export"):
            with self.subTest(verb):
                done = self.shell(f'"$0" {verb} >&-')
                self.assertEqual(done.returncode, 1, done)
                self.assertIn(b"cannot write to standard output", done.stderr)

    def test_messages_for_closed_streams_never_end_up_in_another_file(self):
        records, stored = self.workspace.file("closed.jsonl"), self.workspace.file("closed.acked")
        with open(records, "w", encoding="utf-8") as out:
            out.write('{"key":"","value":"no key"}\n{"key":"closed-2","value":"text"}\n')
        done = self.shell(f'"$0" import "{records}" --acked "{stored}" <&- >&- 2>&-')
        self.assertIn(done.returncode, (0, 1), done)
        with open(stored, encoding="utf-8") as text:
            self.assertEqual(text.read(), "closed-2\n")
        self.assertEqual(self.ok("get", "closed-2"), b"text")


class EmptyValues(WithCrdtTable):
    def test_an_option_with_an_empty_value_does_not_consume_the_next_argument(self):
        self.ok("put", "empty-1", "kept")
        backup = self.workspace.file("backup")
        self.ok("export", "--prefix=", "--output", backup)
        with open(backup, encoding="utf-8") as text:
            self.assertIn("empty-1", text.read())
        self.assertIn(b'"key":"empty-1"', self.ok("scan", "--prefix=", "--json", "--limit", "0"))
        self.ok("put", "empty-2", "--value=", "--json")
        self.assertEqual(self.ok("get", "empty-2"), b"")
        self.ok("update", "set", "-t", "sums", "--add=", "--add", "x")
        self.assertEqual(len(json.loads(self.ok("get", "set", "-t", "sums"))), 2)

    def test_an_empty_value_is_refused_for_options_that_need_a_value(self):
        for words in (["get", "k", "--table="], ["put", "k", "v", "--ttl="], ["put", "k", "v", "--ttl", ""], ["repair", "--table="],
                      ["get", "k", "--level="], ["scan", "--limit="], ["export", "--output="], ["get", "k", "--timeout="],
                      ["put", "k", "v", "--context="], ["remove", "k", "--context", ""], ["update", "k", "--add", "x", "--context="],
                      ["get", "k", "-t", ""], ["playground", "--keep=", "--prepare"], ["import", "--state=", "file"]):
            with self.subTest(words):
                self.assert_usage_error(*words, saying=["empty value"])

    def test_no_option_of_any_command_takes_the_json_flag_as_its_value(self):
        verbs = [[verb] for verb in ("get put update remove exists scan import export key status ring repair verify job table config playground").split()]
        verbs += [["key", "explain"], ["table", "create"], ["config", "check"]]
        for verb in verbs:
            shown = self.ok(*verb, "--help").decode()
            for option in re.findall(r"^  (?:-\w,)?(--[a-z-]+) [A-Z]+", shown, re.M):
                with self.subTest(verb=verb, option=option):
                    # No command does any work here, because its arguments are missing or its endpoints do not exist.
                    done = self.cli(*verb, option + "=", "--json", "-e", "127.0.0.1:1", "--admin", "127.0.0.1:1", "--prepare" if verb == ["playground"] else "--hex")
                    self.assertIn(done.returncode, (2, 3), done.stderr)
                    self.assertEqual(json.loads(done.stdout)["error"]["exit"], done.returncode)

    def test_an_empty_name_matches_no_table_or_plugin(self):
        self.assert_usage_error("table", "describe", "")
        self.assertEqual(self.cli("table", "drop", "", "--yes").returncode, 5)
        self.assertEqual(self.cli("plugin", "info", "").returncode, 5)

    def test_an_empty_context_never_means_an_unconditional_overwrite(self):
        self.ok("put", "lock", "mine", "--if-context=")
        for empty in (["--if-context="], ["--if-context", ""]):
            self.assertEqual(self.cli("put", "lock", "theirs", *empty).returncode, 6)
        self.assert_usage_error("put", "lock", "theirs", "--context", "")
        self.assert_usage_error("remove", "lock", "--context=")
        self.assertEqual(self.ok("get", "lock"), b"mine")

    def test_the_value_option_accepts_a_value_that_begins_with_a_dash(self):
        for value in ("-", "-5", "--json"):
            self.ok("put", "dash", "--value", value)
            self.assertEqual(self.ok("get", "dash"), value.encode())
            self.ok("put", "dash", "--value=" + value)
            self.assertEqual(self.ok("get", "dash"), value.encode())
        self.ok("put", "dash", "-5")
        self.assertEqual(self.ok("get", "dash"), b"-5")
        self.assert_usage_error("put", "dash", saying=["--value"])


class Numbers(WithCrdtTable):
    def test_numbers_with_a_leading_zero_are_decimal_not_octal(self):
        self.ok("update", "sum", "-t", "sums", "--increment", "010")
        self.ok("update", "sum", "-t", "sums", "--increment", "-3")
        self.assertEqual(self.ok("get", "sum", "-t", "sums").strip(), b"7")

    def test_out_of_range_and_malformed_numbers_are_refused(self):
        too_large = str(2**63)
        for words in (["update", "k", "--increment"], ["scan", "--limit"], ["get", "k", "--sibling"], ["get", "k", "--replicas"],
                      ["import", "f", "--batch"], ["import", "f", "--header-line"], ["import", "f", "--record-bytes-max"],
                      ["job", "watch"], ["job", "cancel"], ["playground", "--nodes"], ["playground", "--dcs"],
                      ["table", "create", "t", "--replicas"], ["put", "k", "v", "--ttl"], ["get", "k", "--timeout"], ["get", "k", "--level"]):
            for bad in (too_large, "0x10", "1e3", "ten"):
                with self.subTest(words=words, bad=bad):
                    self.assert_usage_error(*words, bad, saying=[bad])
        for words in (["scan", "--limit=-1"], ["get", "k", "--sibling=0"], ["playground", "--nodes=0"], ["import", "f", "--batch=-1"]):
            self.assert_usage_error(*words)

    def test_times_and_sizes_accept_units_in_every_command(self):
        self.ok("put", "ttl", "v", "--ttl", "1h30m", "--timeout", "1m30s")
        code, read = self.cli.json("get", "ttl")
        version = read["values"][0]
        self.assertEqual(round((version["expires_us"] - version["written_us"]) / 1e6), 5400)
        code, table = self.cli.json("table", "create", "hours", "--ttl", "1h30m")
        self.assertEqual((code, table["ttl_s"]), (0, 5400))
        self.assertIn(b" 1h30m ", self.ok("table", "describe", "hours"))
        file = self.workspace.file("records.jsonl", json.dumps({"key": "long", "value": "x" * 3000}) + "\n")
        for size, refused in (("2k", 1), ("4k", 0)):
            code, report = self.cli.json("import", file, "--record-bytes-max", size, "--no-resume")
            self.assertEqual((code, report["refused"]["count"]), (refused, refused), report)


class ConflictingOptions(WithCrdtTable):
    def test_a_put_with_two_values_or_two_conditions_is_refused(self):
        for words in ([], ["v", "--file", "name"], ["v", "-x"], ["v", "--value", "-"]):
            self.assert_usage_error("put", "k", *words, saying=["one value"])
        for words in (["--blind", "--if-absent"], ["--context", "AAAA", "--if-context="]):
            self.assert_usage_error("put", "k", "v", *words, saying=["mutually exclusive"])

    def test_the_bounds_of_a_token_range_are_optional_but_must_have_16_hex_digits(self):
        token = "00000000000000ff"
        for good in (token + "..0FFFFFFFFFFFFFFF", token + "..", ".." + token):
            self.ok("verify", "--range", good)
        for bad in ("ff..", "..ff", token, token + "-" + token, "x..y", "00000000000000fg..", token + "..." + token):
            self.assert_usage_error("verify", "--range", bad, saying=["16 hex digits"])

    def test_options_that_conflict_or_have_invalid_values_are_refused(self):
        self.assert_usage_error("cluster", "simulate", "--today", "--nodes", "3", saying=["--today", "--nodes"])
        self.assert_usage_error("cluster", "simulate", "--today", saying=["--join 3"])
        self.assert_usage_error("cluster", "simulate", "--lose", "all", saying=["rack"])
        self.assert_usage_error("backup", "restore", "--from", "here", "--overwrite", "--keep-existing", saying=["--overwrite"])
        self.assert_usage_error("cluster", "autoscale", "--max-nodes", "3", "--min-nodes", "4", saying=["--min-nodes"])
        self.assert_usage_error("cluster", "advice", "--scale-up-after", "25h", saying=["at most 24 hours"])


class ManualPage(unittest.TestCase):
    def below(self, *verb):
        """Yields the command and all of its subcommands, each with its options."""
        shown = subprocess.run([ASHLAR, *verb, "--help"], capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout
        yield verb, re.findall(r"^  (?:-\w,)?(--[a-z-]+)", shown, re.M)
        for word in re.findall(r"^  ([a-z]+) ", "".join(re.findall(r"^\w.*commands:\n((?:  .*\n)+)", shown, re.M)), re.M):
            yield from self.below(*verb, word)

    def test_the_man_page_lists_every_command_and_option(self):
        with open(os.path.join(ROOT, "packaging", "man", "ashlar.1"), encoding="utf-8") as page:
            text = re.sub(r"\\f.", "", page.read()).replace("\\-", "-")
        verbs = dict(self.below())
        self.assertIn("--keep-daily", verbs["backup", "prune"])
        named = set(re.findall(r"--[a-z-]+", text))
        missing = [" ".join(verb) for verb in verbs if " ".join(verb) not in text]
        missing += [" ".join((*verb, option)) for verb, options in verbs.items() for option in options if option not in named]
        self.assertEqual(missing, [])


class CommandNames(WithCrdtTable):
    def test_the_commands_and_options_of_other_stores_lead_to_their_equivalents(self):
        for typed, instead in {"node add n4": "cluster plan --join", "cluster join n4": "cluster plan --join", "decommission": "cluster plan --leave",
                               "node remove n4": "cluster plan --leave", "node list": "ashlar status", "truncate t": "table drop",
                               "table truncate t": "table drop", "keys": "scan --keys-only", "keys *": "scan --keys-only", "expire k 60": "--ttl",
                               "get k --consistency one": "did you mean --level?", "get k --host db1": "did you mean --endpoints?",
                               "backup create --to s3://bucket/shop": "--to-command", "backup list --from gs://bucket": "--list-command"}.items():
            with self.subTest(typed):
                self.assert_usage_error(*typed.split(), saying=[instead])

    def test_a_local_backup_directory_may_have_a_colon_in_its_name(self):
        for place in "store:shop", "./old:shop", "2027-01-04T22:00:00+00:00", "shop-2027-01-04T22:00:00+00:00":
            with self.subTest(place), contextlib.chdir(self.workspace.file("")):
                done = self.cli("backup", "create", "--to", place)
                self.assertEqual((done.returncode, b"--to-command" in done.stderr), (0, place == "store:shop"), done.stderr)
                self.assertTrue(os.listdir(place))

    def test_a_consistency_level_may_be_written_in_any_case(self):
        for line in "put level 1 --level QUORUM", "get level --level One", "table create levels --read ONE --write ALL", "cluster simulate --nodes 3 --level ALL":
            self.assertEqual(self.cli(*line.split()).returncode, 0, line)
        described = self.cli.json("table", "describe", "levels")[1]
        self.assertEqual((described["read"], described["write"]), ("one", "all"))

    def test_a_word_that_is_not_a_command_gets_a_suggestion(self):
        for typed, meant in (("gte", "ashlar get"), ("remo", "ashlar remove"), ("stats", "ashlar status"), ("tabel", "ashlar table")):
            self.assert_usage_error(typed, "k", saying=['"%s"' % typed, "did you mean " + meant + "?"])
        self.assert_usage_error("frobnicate", saying=['"frobnicate"', "scan"])
        self.assert_usage_error("delte", "k", saying=["did you mean ashlar remove?"])
        self.assert_usage_error("get", "k", "-t", "a", "--table", "b", saying=["--table", "twice"])
        self.assert_usage_error("get", saying=["key", "ashlar get --help"])
        self.assert_usage_error("table", "craete", "t", saying=["did you mean ashlar table create?"])
        self.assert_usage_error("get", "k", "--tabel", "x", saying=["--tabel", "did you mean --table?"])
        for typed, instead in (("incr", "--increment"), ("keys", "scan --keys-only"), ("ping", "ashlar status")):
            self.assert_usage_error(typed, "k", saying=[instead])
        self.assert_usage_error("put", "greeting", "good", "morning", saying=['"morning"', "quoted"])
        self.assert_usage_error("scan", "user:", saying=['"user:"', "ashlar scan --help"])
        self.assert_usage_error("help", "frobnicate", saying=['"frobnicate"'])
        self.assert_usage_error("table", saying=["create", "drop"])
        self.assert_usage_error(saying=["get, put"])

    def test_help_and_version_also_work_as_commands(self):
        for words, same in ((["help"], ["--help"]), (["help", "get"], ["get", "--help"]), (["help", "table", "create"], ["table", "create", "--help"]),
                            (["table", "help"], ["table", "--help"]), (["help", "set"], ["put", "--help"]), (["version"], ["--version"])):
            self.assertEqual(self.ok(*words), self.ok(*same))
        self.ok("put", "help", "a key")
        self.assertEqual(self.ok("get", "help"), b"a key")

    def test_the_command_names_of_other_stores_are_synonyms(self):
        self.ok("set", "alias", "1")
        self.assertIn(b"alias\t1\n", self.ok("ls", "--prefix", "alias"))
        self.assertEqual(self.ok("list", "--prefix", "alias"), self.ok("scan", "--prefix", "alias"))
        self.assertEqual(self.ok("GET", "alias"), b"1")
        for word in ("del", "delete", "rm", "DEL"):
            self.ok("set", "alias", "1")
            self.ok(word, "alias")
            self.assertEqual(self.cli("get", "alias").returncode, 5)
        self.assertNotIn(b"delete", self.ok("--help"), "one name for each is shown")
        self.ok("table", "create", "passing")
        self.assertIn(b"passing", self.ok("table", "ls"))
        self.ok("table", "rm", "passing", "--yes")

    def test_a_usage_error_is_reported_as_json_with_the_json_flag(self):
        for words in (["nosuch"], [], ["get"], ["get", "k", "--level", "most"], ["scan", "--limit", "-1"], ["get", "k", "--table="], ["get", "k", "--nosuch"],
                      ["get", "k", "-e", "a:b:c"]):
            with self.subTest(words):
                code, answer = self.cli.json(*words)
                self.assertEqual((code, answer["schema"], answer["error"]["exit"]), (2, 1, 2))
                self.assertTrue(answer["error"]["detail"])

    def test_several_playground_settings_may_follow_one_set_option(self):
        folder = self.workspace.file("prepared")
        self.ok("playground", "--prepare", "--keep", folder, "--nodes", "1", "--set", "sync.mode=interval", "limits.entry_bytes=4 KiB")
        with open(folder + "/n1/ashlar.yaml", encoding="utf-8") as config:
            self.assertIn("4 KiB", config.read())


class Writes(WithCrdtTable):
    def test_a_write_retried_with_its_request_id_is_applied_once(self):
        for _ in range(2):
            self.ok("update", "hits", "-t", "sums", "--increment", "5", "--request-id", ID)
            self.ok("put", "once", "v", "--blind", "--request-id", ID)
        self.assertEqual(self.ok("get", "hits", "-t", "sums").strip(), b"5")
        self.assertEqual(self.ok("get", "once"), b"v", "no sibling of itself")
        self.assertEqual(self.cli("remove", "once", "--request-id", ID).returncode, 1, "another write of the key")
        self.assert_usage_error("put", "once", "v", "--request-id", "12", saying=["16 bytes"])

    def test_an_update_with_an_unknown_outcome_prints_the_request_id_for_a_retry(self):
        with StubNode(put=hang, remove=hang, put_if=hang, ring=lambda _: RingResponse(status=1)) as node:
            def sent(*words):
                """Runs a command against the hanging node with ever longer timeouts, because on a busy machine the CLI may not even
                connect within a short one."""
                for timeout in ("100ms", "1s", "10s"):
                    done = Cli(endpoints=node.endpoint)(*words, "--timeout", timeout)
                    if b"cannot reach any node" not in done.stdout + done.stderr:
                        break
                return done

            done = sent("update", "k", "--increment", "1")
            self.assertEqual(done.returncode, 3)
            wait_until("the request", lambda: node.calls[-1:] and node.calls[-1][0] != "hello")
            self.assertIn("--request-id " + node.calls[-1][1].options.request_id.hex(), done.stderr.decode())
            for words in (["put", "k", "v"], ["remove", "k"], ["put", "k", "v", "--if-absent"]):
                done = sent(*words, "--json", "--request-id", ID)
                self.assertEqual((done.returncode, json.loads(done.stdout)["error"]["request_id"]), (3, ID))


class Ports(WithCrdtTable):
    def test_blanks_around_endpoints_are_ignored(self):
        self.assertEqual(self.cli("exists", "k", ASHLAR_ENDPOINTS=" 127.0.0.1:1, %s " % self.daemon.endpoint).returncode, 5)

    def test_confusing_the_client_and_admin_ports_is_explained(self):
        done = self.cli("get", "k", "-e", self.daemon.admin_endpoint)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"admin port", done.stderr)
        self.assertIn(b"--admin", done.stderr)
        done = self.cli("status", "--admin", self.daemon.endpoint)
        self.assertIn(b"client port of a node", done.stderr)
        self.assertNotIn(b"older", done.stderr)


class NodeDown(WholeCluster):
    settings = {"repair__convergence_target": "400 d"}  # Keeps background anti-entropy from starting.

    def test_verify_reports_a_node_that_is_down_as_not_compared(self):
        self.cluster.kill(2)
        wait_until("n3 to be down", lambda: self.cluster.standing(0, 2).state == "down")
        done = Cli(self.cluster.daemons[0])("verify")
        self.assertEqual(done.returncode, 4, done.stderr)
        self.assertRegex(done.stdout.decode(), "n1 +n3 +down, not compared")


class Terminals(unittest.TestCase):
    def on_terminal(self, columns, *arguments, **environment):
        """Runs the CLI with a terminal of this width as its standard error, and returns what it wrote there."""
        mine, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
        process = subprocess.Popen([ASHLAR, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=theirs,
                                   env={**self.environment, "TERM": "xterm", **environment})
        os.close(theirs)
        out = b""
        try:
            while piece := os.read(mine, 65536):
                out += piece
        except OSError:
            pass  # Linux reports a closed pseudo-terminal as an error.
        os.close(mine)
        self.assertEqual(process.wait(), 0, out)
        return out.decode()

    def test_the_progress_line_fits_the_terminal_and_uses_no_escape_codes(self):
        with Workspace() as workspace:
            daemon = workspace.daemon().start()
            self.environment = Cli(daemon).environment
            file = workspace.file("many.jsonl", "".join('{"key": "%d", "value": "v"}\n' % i for i in range(50_000)))
            for columns, environment in ((30, {}), (30, {"TERM": "dumb"}), (200, {"NO_COLOR": "1"})):
                shown = self.on_terminal(columns, "import", file, "--no-resume", **environment)
                self.assertIn("[", shown, "there was progress to show")
                self.assertNotIn("\x1b", shown)
                progress = [part for part in shown.split("\r") if part.startswith("[")]
                self.assertLess(max(map(len, progress)), columns)


class CtrlC(unittest.TestCase):
    # The timeouts are so long that only the signal can end these commands.
    environment = clean_environment(ASHLAR_TIMEOUT="%ds" % PATIENCE_S)

    def ends_with_130(self, words, ready):
        with self.subTest(words):
            process = subprocess.Popen([ASHLAR, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                       env=self.environment)
            wait_until("it to be at work", lambda: ready(process.pid))
            process.send_signal(signal.SIGINT)
            _, words = process.communicate(timeout=PATIENCE_S)
            self.assertEqual(process.returncode, 130, words)

    def signals(self, pid, mask):
        """Returns whether SIGINT is in the given signal mask of /proc/PID/status."""
        with open("/proc/%d/status" % pid, encoding="utf-8") as status:
            found = next(int(line.split()[1], 16) for line in status if line.startswith(mask))
        return found >> (signal.SIGINT - 1) & 1

    def test_ctrl_c_ends_data_commands_with_exit_code_130(self):
        for words in (["get", "k"], ["put", "k", "v"], ["remove", "k"], ["scan"], ["export"], ["update", "k", "--increment", "1"]):
            # Each command has a node of its own, so that a late call of the previous command cannot pass for its first.
            with StubNode(get=hang, put=hang, remove=hang, scan=hang, ring=hang) as node:
                self.ends_with_130([*words, "-e", node.endpoint, "--admin", "127.0.0.1:1"], lambda _: node.calls)

    def test_ctrl_c_ends_commands_that_wait_for_a_node_or_for_input_with_exit_code_130(self):
        with socket.create_server(("127.0.0.1", 0)) as mute:
            admin = "127.0.0.1:%d" % mute.getsockname()[1]
            for words in ("status", "ring", "table list", "plugin list", "config show", "key explain k", "repair", "verify", "scrub", "job list", "put k -"):
                self.ends_with_130([*words.split(), "--admin", admin], lambda pid: self.signals(pid, "SigCgt"))

    def test_ctrl_c_also_ends_a_shell_loop(self):
        """If the program exited with 130 instead of dying from the signal, bash would continue with the next iteration."""
        with StubNode(get=hang) as node:
            loop = "for key in 1 2 3; do '%s' get $key -e %s; echo $?; done" % (ASHLAR, node.endpoint)
            process, terminal = pty.fork()
            if process == 0:
                signal.signal(signal.SIGINT, signal.SIG_DFL)  # A background run of the tests ignores SIGINT, and bash would inherit that.
                os.execvpe("bash", ["bash", "-c", loop], self.environment)
            wait_until("the first get", lambda: len(node.calls) > 1)
            os.write(terminal, b"\x03")
            _, status = os.waitpid(process, 0)
            os.close(terminal)
            self.assertEqual(os.waitstatus_to_exitcode(status), -signal.SIGINT)
            self.assertEqual([name for name, _ in node.calls], ["hello", "get"])

    def test_ctrl_c_ends_a_playground_that_is_still_starting_with_exit_code_130(self):
        with Workspace() as workspace:
            idle = workspace.file("idle", "#!/bin/sh\nexec sleep 60\n")
            os.chmod(idle, 0o755)
            self.ends_with_130(["playground", "--nodes", "1", "--ashlard", idle], lambda pid: self.signals(pid, "SigBlk"))


class Completion(WithCrdtTable):
    def complete(self, line):
        """Returns the completions at the end of the line, which is split into words as readline does."""
        words = re.findall(r"[:=]+|[^\s:=]+", line) + ([""] if line.endswith(" ") else [])
        script = 'source "$1"; COMP_LINE=$2 COMP_POINT=${#2}; shift 2; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _ashlar; printf "%s\\n" "${COMPREPLY[@]}"'
        done = subprocess.run(["bash", "-c", script, "bash", os.path.join(ROOT, "packaging", "completion", "ashlar.bash"), line, *words],
                              capture_output=True, text=True, timeout=PATIENCE_S,
                              env={**self.cli.environment, "PATH": os.path.dirname(ASHLAR) + ":" + os.environ["PATH"]})
        self.assertEqual(done.stderr, "")
        return done.stdout.split()

    @unittest.skipUnless(shutil.which("fish"), "fish is not installed")
    def test_fish_completes_commands_and_options_with_their_descriptions(self):
        script = "source '%s/packaging/completion/ashlar.fish'; complete -C $argv[1]" % ROOT
        for line, found in (("ashlar ge", "get\tPrint"), ("ashlar put --level=qu", "--level=quorum"),
                            ("ashlar put --if-a", "--if-absent\tWrite only")):
            done = subprocess.run(["fish", "--no-config", "-c", script, line], capture_output=True, text=True, timeout=PATIENCE_S,
                                  env={**self.cli.environment, "PATH": os.path.dirname(ASHLAR) + ":" + os.environ["PATH"]})
            self.assertTrue(done.stdout.startswith(found), done)

    def test_bash_completion_adds_a_slash_to_a_directory_but_not_to_a_command_of_the_same_name(self):
        os.makedirs(self.workspace.file("here/backup"))
        self.types("bash --norc --noprofile", "source '%s/packaging/completion/ashlar.bash'; cd '%s'" % (ROOT, self.workspace.file("here")),
                   ("ashlar back", "ashlar backup "), ("ashlar import back", "ashlar import backup/"))

    @unittest.skipUnless(shutil.which("zsh"), "zsh is not installed")
    def test_zsh_completes_commands_options_and_values(self):
        self.types("zsh -f", "fpath=('%s/packaging/completion' $fpath); autoload -U compinit; compinit -u -D" % ROOT,
                   ("ashlar ge", "ashlar get "), ("ashlar put --level=quo", "--level=quorum "), ("ashlar put --if-a", "--if-absent "))

    def types(self, shell, begin, *lines):
        """Types the beginning of each line into a shell, and checks what the tab key completes it to."""
        process, terminal = pty.fork()
        if process == 0:
            os.environ.update(TERM="dumb", PATH=os.path.dirname(ASHLAR) + ":" + os.environ["PATH"])
            os.execvp(shell.split()[0], shell.split())
        said = b""

        def shows(text):
            nonlocal said
            if select.select([terminal], [], [], 0)[0]:
                said += os.read(terminal, 65536)
            return text in said

        os.write(terminal, begin.encode() + b"; PS1=rea; PS1+=dy\n")
        wait_until("a prompt", lambda: shows(b"ready"))
        for line, whole in lines:
            os.write(terminal, line.encode() + b"\t")
            wait_until(whole, lambda whole=whole: shows(whole.encode()))
            os.write(terminal, b"\x15")
        os.write(terminal, b"exit\n")
        os.waitpid(process, 0)
        os.close(terminal)

    def test_completion_still_works_after_an_endpoint_with_colons(self):
        for options in ("", "-e 127.0.0.1:7311 ", "--endpoints=127.0.0.1:7311 ", "-e [::1]:7311,a:1 --admin 127.0.0.1:7312 ", "--json "):
            with self.subTest(options):
                self.assertEqual(self.complete("ashlar " + options + "ge"), ["get"])
                self.assertEqual(self.complete("ashlar " + options + "get --str"), ["--strict"])
                self.assertEqual(self.complete("ashlar " + options + "put --level any --if-a"), ["--if-absent"])
        self.assertEqual(self.complete("ashlar -e 127.0.0.1:73"), [])

    def test_a_table_name_is_completed_from_the_given_node(self):
        for line in ("table describe de", "get -t de", "get --table=de", "-e a:1 scan -t de"):
            whole = "%s --admin %s %s" % (ASHLAR, self.daemon.admin_endpoint, line)
            # The node has a second to answer, which may be too short on a busy machine.
            self.assertEqual(wait_until("tables for " + line, lambda whole=whole: self.complete(whole)), ["default"], line)

    def test_completion_offers_every_option_of_every_command(self):
        verbs = self.complete("ashlar ")
        self.assertIn("import", verbs)
        for verb in verbs:
            nouns = {"key": ["explain"], "job": ["list"], "plugin": ["list"], "table": ["create", "drop"], "config": ["check"]}.get(verb, [""])
            for noun in nouns:
                shown = self.ok(*("%s %s --help" % (verb, noun)).split()).decode()
                offered = set(self.complete("ashlar %s %s --" % (verb, noun)))
                named = set(re.findall(r"^  (?:-\w,)?(--[a-z-]+)", shown.partition("\nOptions:\n")[2].partition("\n\n")[0], re.M))
                self.assertEqual(named - offered, set(), verb + " " + noun)
                self.assertTrue(named)
