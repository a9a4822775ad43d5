"""Imports that are interrupted, lose their node or read real-world files. No record is lost, duplicated or misread."""

import fcntl
import gzip
import itertools
import json
import os
import signal
import subprocess
import threading
import time
import unittest

from client import *  # noqa: F403
from cluster import QUICK, WholeCluster
from harness import ASHLAR, PATIENCE_S, SLOWEST_ANSWER, Cli, OneNode, Workspace, wait_until
from places import SlowLine
from stub_server import StubNode, hang, refuse, store_all


def lines(count):
    return "".join('{"key":"k%06d","value":"value of %d"}\n' % (i, i) for i in range(count))


class Resuming(unittest.TestCase):
    """Tests resuming an interrupted import. A progress file applies to only one input file, one cluster and one table."""

    count = 3000

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.daemon = cls.workspace.daemon().start()
        cls.other = cls.workspace.daemon("other", node__name="node1").start()

    def keys(self, daemon, table):
        done = Cli(daemon)("scan", "-t", table, "--limit", "0", "--keys-only")
        return len(done.stdout.splitlines())

    def interrupted(self, table, cli, form="json"):
        """Interrupts an import with Ctrl-C after part of the file is stored, and returns the file's path. A throttled connection
        keeps the import from finishing first."""
        pipe = self.workspace.file("input-" + table)
        text = lines(self.count) if form == "json" else "key,value\n" + "".join("k%d,tea\n" % number for number in range(self.count))
        with open(pipe, "w") as out:
            out.write(text)
        state = pipe + ".ashlar-import"
        with SlowLine(self.daemon.client_port, 3000) as line:
            process = subprocess.Popen([ASHLAR, "import", pipe, "--format", form, "-t", table, "--batch", "1", "--json"],
                                       stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                       env={**cli.environment, "ASHLAR_ENDPOINTS": line.endpoint, "ASHLAR_TIMEOUT": SLOWEST_ANSWER})
            wait_until("a note", lambda: os.path.exists(state) or process.poll() is not None)
            process.send_signal(signal.SIGINT)
            out, said = process.communicate()
        self.assertEqual(process.returncode, 130, said)
        self.assertGreater(json.loads(out)["stored"], 0)
        return pipe

    def test_an_import_starts_from_the_beginning_with_an_option_that_changes_what_is_stored(self):
        cli = Cli(self.daemon)
        cli("table", "create", "options")
        for options in [], ["--strict"], ["--ttl", "1h"], ["--record-bytes-max", "1k"]:
            with self.subTest(options):
                code, report = cli.json("import", self.interrupted("options", cli, "csv"), "--format", "csv", "-t", "options", *options)
                self.assertEqual((code, report["stored"], report["records_of_earlier_runs"] > 0), (0, self.count, not options))

    def test_an_import_starts_from_the_beginning_if_its_table_was_recreated(self):
        for table, cli in (("anew", Cli(self.daemon)), ("anew-blind", Cli(endpoints=self.daemon.endpoint))):
            with self.subTest(table):
                operator = Cli(self.daemon)
                operator("table", "create", table)
                file = self.interrupted(table, cli)
                _, report = cli.json("import", file, "--format", "json", "-t", table)
                self.assertGreater(report["records_of_earlier_runs"], 0, "the same table goes on")
                file = self.interrupted(table, cli)
                operator("table", "drop", table, "--yes")
                operator("table", "create", table)
                code, report = cli.json("import", file, "--format", "json", "-t", table)
                self.assertEqual((code, report["stored"], report["records_of_earlier_runs"]), (0, self.count, 0))
                self.assertEqual(self.keys(self.daemon, table), self.count)

    def test_an_import_into_another_cluster_ignores_the_progress_file_and_stores_every_record(self):
        file = self.interrupted("default", Cli(self.daemon))
        code, report = Cli(self.other).json("import", file, "--format", "json")
        self.assertEqual((code, report["stored"]), (0, self.count))
        self.assertEqual(self.keys(self.other, "default"), self.count)

    def test_an_import_that_waits_for_input_exits_with_130_on_ctrl_c(self):
        for begun in (b"", b'{"key":"half'):
            process = subprocess.Popen([ASHLAR, "import", "-", "--format", "json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       stderr=subprocess.PIPE, env=Cli(self.daemon).environment)
            process.stdin.write(begun)
            process.stdin.flush()
            wait_until("it to wait", lambda: "SigCgt" in open("/proc/%d/status" % process.pid).read() and self.sleeps(process.pid))
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(PATIENCE_S), 130)
            for stream in (process.stdin, process.stdout, process.stderr):
                stream.close()

    @staticmethod
    def sleeps(pid):
        with open("/proc/%d/status" % pid) as status:
            text = status.read()
        caught = int(text.split("SigCgt:")[1].split()[0], 16)
        return caught >> (signal.SIGINT - 1) & 1 and "\nState:\tS" in text

    def test_the_state_option_refuses_to_overwrite_a_file_that_is_not_a_progress_file(self):
        file = self.workspace.file("few.jsonl", lines(3))
        letter = self.workspace.file("letter", "dear reader")
        done = Cli(self.daemon)("import", file, "--state", letter)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"not a progress file", done.stderr)
        with open(letter) as still:
            self.assertEqual(still.read(), "dear reader")
        self.assertEqual(Cli(self.daemon)("import", file, "--state", "/dev/null").returncode, 0)
        self.assertTrue(os.path.exists("/dev/null"))


class Failover(unittest.TestCase):
    def test_the_records_sent_to_a_lost_node_go_to_the_next_endpoint(self):
        """The first node fails in three ways: it drops the connection, stops responding, or refuses requests because it is shutting
        down."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        file = workspace.file("in.jsonl", lines(1000))

        def ring(_):
            return RingResponse(status=1, epoch=1, partitioner="stub", members=[], claims=[])

        for ending in (lambda _: None, hang, refuse(constants.ERROR_CLOSED, "this node is stopping")):
            taken, turn = {}, [0]

            def take(request):
                for item in request.items:
                    taken.setdefault(item.key, []).append(request.options.request_id)
                return store_all(request)

            def dying(request):
                turn[0] += 1
                return take(request) if turn[0] < 4 else ending(request)

            with StubNode(multi_put=dying, ring=ring) as first, StubNode(multi_put=take, ring=ring) as second:
                # List the second node five times to allow retries: the import tries each listed endpoint only once, and a stub may respond
                # late.
                endpoints = ",".join([first.endpoint] + 5 * [second.endpoint])
                code, report = Cli(endpoints=endpoints).json("import", file, "--timeout", "2s")
            self.assertEqual((code, report["stored"], report["complete"]), (0, 1000, True))
            self.assertEqual(len(taken), 1000)
            for ids in taken.values():
                self.assertEqual(len(set(ids)), 1, "sent again under the same id")
                self.assertEqual(len(ids[0]), 16)


class SlowNetwork(OneNode):
    def test_an_import_finishes_although_a_full_batch_would_time_out(self):
        """At 0.4 Mbit/s, a full batch would take twice as long as the client waits for a response (5 s plus 2 s)."""
        file = self.workspace.file("slow.jsonl", "".join('{"key":"k%d","value":"%s"}\n' % (i, "x" * 8000) for i in range(100)))
        with SlowLine(self.daemon.client_port, 50_000) as line:
            code, report = Cli(endpoints=line.endpoint, admin=self.daemon.admin_endpoint).json("import", file, "--timeout", "5s")
        self.assertEqual((code, report["stored"], report["complete"]), (0, 100, True))
        self.assertEqual(len(self.cli("scan", "--limit", "0", "--keys-only").stdout.splitlines()), 100)


class LosingANode(WholeCluster):
    name = "losing"
    settings = QUICK

    def test_an_import_survives_the_loss_of_a_node_without_losing_records_or_creating_siblings(self):
        with self.cluster.operator(0) as operator:
            operator.create_table(admin.CreateTableRequest(name="merging", resolver="crdt"))
        self.cluster.wait_table("merging")
        count = 4000
        plain = self.workspace.file("plain.jsonl", lines(count))
        merging = self.workspace.file("merging.jsonl", "".join(
            '{"key":"s%d","value":"[\\"%d\\"]","kind":"set"}\n' % (i, i) for i in range(count)))
        for table, file, end in (("default", plain, self.cluster.kill), ("merging", merging, self.cluster.kill),
                                 ("default", plain, self.cluster.terminate)):
            with self.subTest(table, end=end.__name__):
                self.cluster.heal()
                acked = self.workspace.file("acked-" + table + end.__name__)
                endpoints = ",".join(daemon.endpoint for daemon in self.cluster.daemons)
                cli = Cli(endpoints=endpoints, admin=self.cluster.daemons[1].admin_endpoint)
                process = subprocess.Popen([ASHLAR, "import", file, "-t", table, "--acked", acked, "--batch", "16", "--no-resume", "--json"],
                                           stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=cli.environment)
                wait_until("some records", lambda: os.path.exists(acked) and os.path.getsize(acked) > 3000 or process.poll() is not None)
                end(0)
                out, err = process.communicate()
                self.assertEqual(process.returncode, 0, err)
                self.assertEqual(json.loads(out)["stored"], count)
                self.cluster.heal()
                exported = Cli(self.cluster.daemons[0])("export", "-t", table, "--level", "all", "--timeout", SLOWEST_ANSWER)
                self.assertEqual(exported.returncode, 0, exported.stderr)
                entries = [json.loads(line) for line in exported.stdout.splitlines()]
                self.assertEqual(len(entries), count)
                self.assertEqual([entry for entry in entries if "siblings" in entry], [])


class Files(OneNode):
    def stored(self, name, text, *words):
        """Imports the text into a new table. Returns the finished process and the contents of the table."""
        table = name.split(".")[0].lower()
        done = self.cli("import", self.workspace.file(name, text), "-t", table, "--create-table", *words)
        export = self.cli("export", "-t", table).stdout.splitlines()
        return done, {entry["key"]: entry["value"] for entry in map(json.loads, export) if "key" in entry}

    def test_a_truncated_array_and_input_after_a_gzip_member_fail_the_import(self):
        array = json.dumps([{"key": "k%d" % number, "value": "v"} for number in range(1000)], indent=1)
        for name, text, cause in (("half.json", array[:len(array) // 2], b"no closing bracket"),
                                  ("appended.jsonl.gz", gzip.compress(lines(5).encode()) + lines(5).encode(), b"damaged or truncated")):
            with self.subTest(name):
                done, _ = self.stored(name, text)
                self.assertEqual(done.returncode, 1)
                self.assertIn(cause, done.stderr)

    def test_a_short_row_and_an_empty_file_fail_only_a_strict_import(self):
        for name, text in ("short.csv", "id,a,b\n1,x,y\n2,x,y\n3,x"), ("blank.json", "\n"):
            with self.subTest(name):
                self.assertEqual([self.stored(name, text, *strict)[0].returncode for strict in ([], ["--strict"])], [0, 1])
        self.assertEqual(self.stored("none.json", "[]", "--strict")[0].returncode, 0)
        self.assertEqual(self.cli("import", "-", "--format", "json", "--strict").returncode, 0)

    def test_the_sep_line_of_a_joined_file_is_not_a_record(self):
        done, there = self.stored("joined.csv", "".join("\ufeffsep=;\r\nkey;value\r\n%s;1\r\n" % key for key in "ab").encode(), "--strict")
        self.assertEqual((done.returncode, there), (0, {"a": "1", "b": "1"}))

    def test_keys_that_appear_more_than_once_are_reported(self):
        done, there = self.stored("cities.csv", "country,city\nFR,Paris\nFR,Lyon\nFR,Nice\nDE,Bonn\nDE,Ulm\nIT,Rome\n")
        self.assertEqual(done.returncode, 0)
        self.assertIn(b"first column was used as the key: country", done.stdout)
        self.assertIn(b"2 keys appeared more than once: the last record for each key was kept, replacing 3 earlier records", done.stdout)
        self.assertEqual({key: json.loads(value)["city"] for key, value in there.items()}, {"FR": "Nice", "DE": "Ulm", "IT": "Rome"})

    def exported(self, table):
        return {entry["key"]: entry for entry in map(json.loads, self.cli("export", "-t", table).stdout.splitlines()) if "key" in entry}

    def dynamodb_export(self, name, *files):
        """Writes an export with these lists of items as its data files, and returns its directory."""
        directory = self.workspace.file(name)
        os.makedirs(directory + "/data")
        with open(directory + "/manifest-files.json", "w") as manifest:
            for number, items in enumerate(files):
                print(json.dumps({"itemCount": len(items), "dataFileS3Key": "AWSDynamoDB/1/data/%d.json.gz" % number}), file=manifest)
                with open("%s/data/%d.json.gz" % (directory, number), "wb") as out:
                    out.write(gzip.compress("\n".join(json.dumps({"Item": item}) for item in items).encode()) if items else b"")
        return directory

    def test_a_dynamodb_export_is_stored_as_plain_json_under_compound_keys(self):
        soon, digits = int(time.time()) + 9000, "1234567890" * 3 + ".5"
        nested = {"L": [{"M": {"b": {"B": "/w=="}, "set": {"NS": ["1", "2E+3"]}}}, {"NULL": True}, {"BOOL": False}, {"SS": ["é"]}]}
        expired = [{"pk": {"S": "old"}, "sk": {"N": str(i)}, "ttl": {"N": str(soon - 90_000)}} for i in range(20)]
        ignored = {"N": "1500000000"}, {"N": "9999999999"}, {"S": str(soon)}, {"N": str(soon * 1000)}, {"N": str(2 ** 63 - 1)}
        directory = self.dynamodb_export("orders", [{"pk": {"S": "ann"}, "sk": {"N": digits}, "ttl": {"N": str(soon)}}], [], expired,
                                         [{"pk": {"S": "ann"}, "sk": {"N": "2"}, "x": nested}],
                                         [{"pk": {"S": "kept"}, "sk": {"N": str(i)}, "ttl": ttl} for i, ttl in enumerate(ignored)])
        self.cli("table", "create", "orders", "--group-by", "/")
        done = self.cli("import", "--key-field", "pk", "--key-field", "sk", directory, "-t", "orders", "--expires-field", "ttl")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        there = self.exported("orders")
        self.assertEqual([there.pop("kept/%d" % i)["expires"] for i in range(5)], ["never"] * 5)
        self.assertIn(b"5 records will never expire", done.stdout)
        self.assertEqual({key: (entry["value"], entry.get("expires_us")) for key, entry in there.items()}, {
            "ann/" + digits: ('{"pk":"ann","sk":%s,"ttl":%d}' % (digits, soon), soon * 1_000_000),
            "ann/2": ('{"pk":"ann","sk":2,"x":[{"b":"/w==","set":[1,2E+3]},null,false,["é"]]}', None)})

    def test_a_file_that_would_be_misread_stores_nothing_and_the_message_names_the_cause(self):
        item = {"pk": {"S": "a/b"}, "sk": {"S": "c"}, "ttl": {"N": str(int(time.time()) + 60)}}
        whole, partial = self.dynamodb_export("whole", [item]), self.dynamodb_export("partial", [item], [item])
        os.remove(partial + "/data/1.json.gz")
        emptied, twice = self.dynamodb_export("emptied", [item], [item]), self.dynamodb_export("twice", [item, {**item, "sk": {"S": "d"}}])
        os.truncate(emptied + "/data/1.json.gz", 0)
        quoted = self.workspace.file("quoted.csv", 'id,text\n1,"a, \\"b\\" c"\n2,d\n')
        change = self.workspace.file("change.json", json.dumps({"Metadata": {}, "Keys": item, "NewImage": item}))
        incremental = self.dynamodb_export("incremental")
        os.rmdir(incremental + "/data")
        self.workspace.file("incremental/manifest-files.json", '{"itemCount":1,"dataFileS3Key":"backups/AWSDynamoDB/data/a.json.gz"}')
        summarised = self.dynamodb_export("summarised", [item])
        self.workspace.file("summarised/manifest-summary.json", '{"exportType":"INCREMENTAL_EXPORT"}')
        ion = self.workspace.file("part.ion.gz", gzip.compress(b'$ion_1_0 {Item:{pk:"a"}}\n'))
        milliseconds = self.workspace.file("milliseconds.json", json.dumps({"pk": "a", "ms": int(time.time() * 1000)}))
        self.cli("table", "create", "misread", "--group-by", "/")
        for words, cause in (([whole], "--key-field"), ([partial, "--key-field", "pk"], "incomplete"), ([quoted], "--escape backslash"),
                             ([whole, "--key-field", "pk", "--ttl-field", "ttl"], "--expires-field ttl"), ([change, "--key-field", "pk"], "incremental"),
                             ([emptied, "--key-field", "pk"], "1.json.gz has 0 items"), ([twice, "--key-field", "pk"], "sort key"),
                             ([milliseconds, "--key-field", "pk", "--expires-field", "ms"], "milliseconds"),
                             ([incremental], "incremental DynamoDB export"), ([summarised], "incremental DynamoDB export"),
                             ([ion], "Amazon Ion"), ([ion, "--format", "json"], "Amazon Ion"),
                             ([whole + "/manifest-files.json"], "the manifest of a DynamoDB export"),
                             ([whole, "--key-field", "pk", "--key-field", "sk"], "group separator")):
            with self.subTest(cause):
                done = self.cli("import", "-t", "misread", *words)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause.encode(), done.stdout + done.stderr)
                self.assertEqual(self.exported("misread"), {})

    def test_the_import_of_a_dynamodb_export_fails_if_any_item_is_left_behind(self):
        directory = self.dynamodb_export("large", [{"pk": {"S": "a"}}, {"pk": {"S": "b"}, "text": {"S": "x" * 20_000}}])
        done = self.cli("import", directory, "-t", "large", "--create-table", "--key-field", "pk")
        self.assertEqual((done.returncode, list(self.exported("large"))), (1, ["a"]))

    def test_lines_can_end_with_a_carriage_return_although_a_cell_contains_a_line_feed(self):
        self.assertEqual(self.stored("mac.csv", 'key,value\ra,"two\nlines"\rb,2\r')[1], {"a": "two\nlines", "b": "2"})

    def test_a_quoted_cell_keeps_its_carriage_returns_although_they_also_end_the_lines(self):
        cells = {"k%d" % i: ("a\rb", "a\r\nb", "\n\r\r", "a\r")[i % 4] + "x" * (i % 90) for i in range(3000)}
        text = "key,value\r" + "".join('%s,"%s"\r' % cell for cell in cells.items())
        self.assertEqual(self.stored("returns.csv", text, "--strict")[1], cells)

    def test_a_converted_character_may_lie_across_the_end_of_any_sample(self):
        for encoding, options in ("utf-16", []), ("cp1252", ["--encoding", "windows-1252"]):
            for shift in range(3):
                with self.subTest(encoding=encoding, shift=shift):
                    cells = {"k" * (1 + shift): "€" * 3000, **{"k%d" % i: "€" * 3000 for i in range(10)}}
                    text = "key,value\r\n" + "".join("%s,%s\r\n" % cell for cell in cells.items())
                    self.assertEqual(self.stored("%s_%d.csv" % (encoding[:2], shift), text.encode(encoding), *options)[1], cells)

    def test_the_delimiter_and_the_header_are_found_in_a_file_with_escapes(self):
        text = 'My report\n\nkey;value\na;"say \\"hi\\""\nb;"5\\" disk"\n'
        self.assertEqual(self.stored("titled_escapes.csv", text, "--escape", "backslash")[1], {"a": 'say "hi"', "b": '5" disk'})

    def test_the_first_line_end_outside_quotes_decides_whether_a_carriage_return_ends_a_line(self):
        for i, text in enumerate(("key,value\ra,1\rb,2\r\n", "key,value\ra,1\nb,2\n", 'key,value,"x\ny"\ra,1,\rb,2,\r')):
            with self.subTest(text):
                self.assertEqual(self.stored("mixed%d.csv" % i, text, "--strict")[1], {"a": "1", "b": "2"})

    def test_a_backslash_before_a_quote_in_an_unquoted_field_is_stored(self):
        document = json.dumps({"a": 'say "hi"'})
        self.assertEqual(self.stored("documents.tsv", "key\tvalue\n1\t%s\n" % document)[1], {"1": document})

    def test_a_csv_file_with_escapes_and_a_compound_key_keeps_every_row(self):
        file = self.workspace.file("posts.csv", 'user,at,text\r\nann,1,"a, \\"b\\""\r\nann,2,\\"c:\\\\d\r\nbob,1,\r\n')
        words = ("import", file, "-t", "posts", "--key-column", "user", "--key-column", "at", "--value-column", "text", "--escape", "backslash")
        self.assertIn(b"--group-by", self.cli(*words, "--create-table").stderr)
        self.cli("table", "create", "posts", "--group-by", ":")
        self.assertEqual(self.cli(*words).returncode, 0)
        self.assertEqual({key: entry["value"] for key, entry in self.exported("posts").items()}, {"ann:1": 'a, "b"', "ann:2": '"c:\\d', "bob:1": ""})

    def test_every_version_in_a_debian_package_index_gets_its_own_key(self):
        index = "".join("Package: tea\nArchitecture: all\nVersion: %s\n\n" % version for version in ("1.0", "1.1", "2:0~rc1"))
        _, there = self.stored("packages", gzip.compress(index.encode()))
        self.assertEqual({key: value.split("Version: ")[1].strip() for key, value in there.items()},
                         {"tea:all": "1.0", "tea:all=1.1": "1.1", "tea:all=2:0~rc1": "2:0~rc1"})

    def test_an_import_that_stores_nothing_fails_and_suggests_an_option(self):
        done, there = self.stored("objects.json", '[{"id":1,"name":"a"}]')
        self.assertEqual((done.returncode, there), (1, {}))
        self.assertIn(b"--key-field (line 1: id, name)", done.stdout)
        self.assertIn(b"nothing was stored", done.stderr)
        done = self.cli("import", self.workspace.file("latin.csv", "id,name\n1,café\n2,tea\n".encode("latin-1")))
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"--encoding windows-1252", done.stderr)
        done, there = self.stored("latin.csv", "id,name\n1,café\n".encode("latin-1"), "--encoding", "latin1")
        self.assertEqual((done.returncode, there), (0, {"1": '{"id":"1","name":"café"}'}))
        done, there = self.stored("some.csv", "id,name\n1,tea\n2\n")
        self.assertEqual((done.returncode, len(there)), (0, 1))
        self.assertIn(b"1 of 2 records were refused", done.stderr)

    def import_piped(self, text, *words):
        """Imports from a pipe that is filled before the command starts, because the import treats input with pauses as a slow
        stream."""
        reading, writing = os.pipe()
        with open(reading, "rb") as pipe:
            with open(writing, "wb", buffering=0) as into:
                fcntl.fcntl(into, fcntl.F_SETPIPE_SZ, 1 << 20)
                self.assertEqual(into.write(text), len(text))
            return subprocess.run([ASHLAR, "import", "-", *words], stdin=pipe, capture_output=True, env=self.cli.environment)

    def test_text_that_is_not_utf_8_is_detected_in_a_pipe_before_anything_is_stored(self):
        """As with a file, nothing is stored, and the error says which option to use. This holds unless the piped input is slow or very
        long, in which case the import starts storing before it has checked everything."""
        last = "last,Zürich\n".encode("latin-1")
        for name, head, row, end in (("csv", b"id,name\n", b"%d,tea\n", last),
                                     ("json", b"", b'{"key":"%d","value":"tea"}\n', b'{"key":"last","value":"Z\xfcrich"}\n')):
            for rows in (1, 9000):
                table = "%s%d" % (name, rows)
                self.assertEqual(self.cli("table", "create", table).returncode, 0)
                text = head + b"".join(row % i for i in range(rows))
                done = self.import_piped(text + end, "--format", name, "-t", table)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn(b"line %d is not UTF-8. Specify the file's encoding, for example --encoding windows-1252" % (
                    rows + 1 + len(head.splitlines())), done.stderr)
                self.assertEqual(self.cli("scan", "-t", table).stdout, b"")
                done = self.import_piped(text + end, "--format", name, "-t", table, "--encoding", "latin1")
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn("Zürich", self.cli("get", "last", "-t", table).stdout.decode())

    def test_invalid_utf_8_in_a_slow_stream_ends_the_import_and_keeps_the_records_already_stored(self):
        with subprocess.Popen([ASHLAR, "import", "-", "--format", "json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, env=self.cli.environment) as process:
            process.stdin.write(b'{"key":"early","value":"tea"}\n' * 300)
            process.stdin.flush()
            wait_until("the first record to be stored", lambda: self.cli("get", "early").returncode == 0)
            said = process.communicate(b'{"key":"late","value":"Z\xfcrich"}\n{"key":"later","value":"cup"}\n', timeout=PATIENCE_S)[1]
        self.assertEqual(process.returncode, 1)
        self.assertRegex(said.decode(), r"at line 301: the input is not UTF-8. Specify its encoding, for example --encoding windows-1252")
        self.assertEqual([self.cli("get", key).returncode for key in ("late", "later")], [5, 5])

    def test_ttls_in_the_input_are_imported_only_with_the_ttl_field_option(self):
        text = '{"key":"s","ttl":3600,"value":"x"}\n{"key":"t","ttl":-1,"value":"y"}\n'
        done, there = self.stored("sessions.json", text)
        self.assertEqual(there, {"s": "x", "t": "y"})
        self.assertIn(b"the member ttl was ignored: use --ttl-field ttl", done.stdout)
        done, there = self.stored("sessions.json", text, "--ttl-field", "ttl", "--no-resume")
        self.assertNotIn(b"was ignored", done.stdout)
        entries = {entry["key"]: entry for entry in map(json.loads, self.cli("export", "-t", "sessions").stdout.splitlines())}
        self.assertAlmostEqual(entries["s"]["expires_us"] / 1e6, time.time() + 3600, delta=600)
        self.assertEqual(entries["t"]["expires"], "never")

    def test_a_very_long_ttl_is_applied_or_means_never(self):
        ttls = {"round": 1_000_000_000, "odd": 1_234_567_890, "near": 2_000_000_000, "beyond": 99_999_999_999}
        text = "".join(json.dumps({"key": key, "value": "x", "ttl": ttl}) + "\n" for key, ttl in ttls.items())
        code, report = self.cli.json("import", self.workspace.file("long.json", text), "-t", "long", "--create-table", "--ttl-field", "ttl")
        self.assertEqual((code, report["stored"], report["expiries_ignored"]), (0, 4, 1))
        entries = self.exported("long")
        self.assertEqual(entries.pop("beyond")["expires"], "never")
        for key, entry in entries.items():
            self.assertAlmostEqual(entry["expires_us"] / 1e6, time.time() + ttls[key], delta=600)

    def test_the_report_lists_the_short_rows_that_were_completed_and_strict_refuses_them(self):
        path = self.workspace.file("short.csv", "id,name,note\n1,Ann,paid\n2,Bob\n3,Eve\n4,Joe,due\n5,Sue\n")
        code, report = self.cli.json("import", path, "-t", "short", "--create-table")
        self.assertEqual((code, report["stored"], report["short_rows"]), (0, 5, {"count": 3, "lines": [3, 4, 6]}))
        self.assertEqual(self.cli("get", "2", "-t", "short").stdout, b'{"id":"2","name":"Bob","note":""}')
        self.assertIn(b"3 rows have fewer fields than the header, on lines 3-4, 6", self.cli("import", path, "-t", "short").stdout)
        code, report = self.cli.json("import", path, "-t", "short", "--strict")
        # The two whole rows lie next to short ones, of which they could be parts.
        refused = sorted(one["lines"] for one in report["refused"]["reasons"])
        self.assertEqual((code, report["stored"], report["short_rows"]["count"], refused), (1, 0, 0, [[2, 5], [3, 4, 6]]))

    def test_allow_short_rows_stores_those_that_would_be_taken_for_damaged(self):
        path = self.workspace.file("sparse.csv", "id,name,note\n" + "".join("%d,Ann%s\n" % (row, ",paid" if row % 150 else "") for row in range(400)))
        code, report = self.cli.json("import", path, "-t", "sparse", "--create-table")
        self.assertEqual((code, report["stored"]), (0, 397))
        self.assertIn("--allow-short-rows", report["refused"]["reasons"][0]["example"])
        code, report = self.cli.json("import", path, "-t", "sparse", "--allow-short-rows", "--strict")
        self.assertEqual((code, report["stored"], report["short_rows"]["lines"]), (0, 400, [2, 152, 302]))

    def test_the_report_lists_the_rows_that_a_line_break_may_have_cut_and_strict_refuses_them(self):
        path = self.workspace.file("cut.csv", 'id,note\n1,first line\nsecond line\n"2",whole\n3,"quoted"\nTotal\n')
        code, report = self.cli.json("import", path, "-t", "cut", "--create-table", "--strict")
        self.assertEqual((code, report["stored"], sorted(line for one in report["refused"]["reasons"] for line in one["lines"])), (1, 2, [2, 3, 6]))
        self.assertEqual(set(self.exported("cut")), {"2", "3"})
        code, report = self.cli.json("import", path, "-t", "cut")
        self.assertEqual((code, report["stored"], report["possibly_cut_rows"]), (0, 3, {"count": 1, "lines": [2]}))
        self.assertIn(b"1 row may be incomplete, on line 2", self.cli("import", path, "-t", "cut").stdout)

    def test_the_report_lists_the_line_of_every_refused_record_and_their_number_decides_the_exit_code(self):
        forms = {"csv": ("id,text\n", "k%d,tea", 'k%d,"a, \\"b\\""'), "json": ("\n", '     {"id":"k%d"}', '{"id":"k%d","text":"a"b"}')}
        for (form, (head, good, bad)), (damaged, strict, exit_code) in itertools.product(
                forms.items(), (([10], [], 0), ([10], ["--strict"], 1), (range(0, 1000, 100), [], 0), (range(0, 990, 90), [], 1))):
            with self.subTest(form, damaged=damaged, strict=strict):
                text = head + "".join((bad if i in damaged else good) % i + "\n" for i in range(1000))
                words = ("import", self.workspace.file("damaged." + form, text), "-t", "damaged", "--create-table", "--key-field", "id", *strict)
                code, report = self.cli.json(*words)
                self.assertEqual((code, report["records"], report["stored"]), (exit_code, 1000, 1000 - len(damaged)))
                self.assertEqual([reason["lines"] for reason in report["refused"]["reasons"]], [[i + 2 for i in damaged]])
        self.assertIn(b"on lines 2, 92, 182, ", self.cli(*words).stdout)

    def test_a_negative_number_is_accepted_as_a_value_and_not_as_an_option(self):
        self.assertEqual(self.cli("put", "temperature", "-5", "--json").returncode, 0)
        self.assertEqual(self.cli("get", "temperature").stdout.strip(), b"-5")

    def test_the_list_of_stored_keys_cannot_overwrite_the_input_file(self):
        file = self.workspace.file("own.csv", "id,name\n1,tea\n")
        self.assertEqual(self.cli("import", file, "--acked", file).returncode, 2)
        with open(file) as kept:
            self.assertEqual(kept.read(), "id,name\n1,tea\n")

    def test_memory_does_not_grow_with_the_size_of_a_record(self):
        """The file contains one record of 400 MB, compressed."""
        pipe = self.workspace.file("large.json.gz")
        with gzip.open(pipe, "wb", compresslevel=1) as out:
            out.write(b'{"key":"')
            for _ in range(400):
                out.write(b"x" * 1_000_000)
            out.write(b'","value":"1"}\n{"key":"ok","value":"1"}\n')
        process = subprocess.Popen([ASHLAR, "import", pipe, "--json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=self.cli.environment)
        most = [0]

        def watch():
            while process.poll() is None:
                try:
                    with open("/proc/%d/status" % process.pid) as status:
                        most[0] = max(most[0], int(status.read().split("VmHWM:")[1].split()[0]))
                except (IndexError, OSError):
                    return

        watcher = threading.Thread(target=watch)
        watcher.start()
        out, _ = process.communicate()
        watcher.join()
        report = json.loads(out)
        self.assertEqual((report["stored"], report["refused"]["count"]), (1, 1))
        self.assertLess(most[0], 200 * 1024, "kB")
