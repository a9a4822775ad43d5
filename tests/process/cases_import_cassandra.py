"""Imports what Cassandra's own tools printed for the rows of samples/cassandra/posts.cql, and compares it with those rows."""

import json
import os
import struct
import time
from decimal import Decimal

from harness import OneNode

SAMPLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "samples", "cassandra")
ROWS = 21
TITLES = {"text/1": 'Tea, "black"', "text/2": r"C:\new\temp", "text/3": '\\\\server\\share, "a\\"\\', "text/4": "two\nlines", "text/5": r"two\nlines",
          "text/6": "a\r\nb\tc\0d", "text/7": "  Zürich 🍵 ", "text/8": "", "text/9": None, "path\\/1": r"\\server\share", "path\\/2": r"a\\b",
          'CORP\\ann "A"/1': "null", "ttl/1": "soon"}


class Cassandra(OneNode):
    def imported(self, sample, *words):
        """Returns the exit code, the report and the exported entries by key."""
        table = self._testMethodName[-30:]
        self.cli("table", "create", table, "--group-by", "/")
        code, report = self.cli.json("import", os.path.join(SAMPLES, sample), "-t", table, "--state", "/dev/null",
                                     "--key-field", "user", "--key-field", "n", *words)
        return code, report, {entry["key"]: entry for entry in map(json.loads, self.cli("export", "-t", table).stdout.splitlines())}

    def test_the_json_of_dsbulk_keeps_texts_numbers_and_collections(self):
        code, report, entries = self.imported("dsbulk.json", "--strict")
        self.assertEqual((code, report["stored"], len(entries)), (0, ROWS, ROWS))
        rows = {key: json.loads(entry["value"]) for key, entry in entries.items()}
        self.assertEqual({key: rows[key]["title"] for key in TITLES}, TITLES)
        for n, single, double in ((1, 123456.75, 1767225600123), (2, 0.1, 0.30000000000000004), (3, 3.4028235e38, 1.7976931348623157e308),
                                  (4, 1.4e-45, 4.9e-324)):
            row = rows["number/%d" % n]
            self.assertEqual((struct.pack("f", row["f"]), row["d"]), (struct.pack("f", single), double))
        self.assertEqual((rows["number/5"]["f"], rows["number/5"]["d"]), ("NaN", "-Infinity"))
        exact = json.loads(entries["number/6"]["value"], parse_float=Decimal)
        self.assertEqual((str(exact["price"]), exact["big"]), ("12345678901234567890.123456789010", -123456789012345678901234567890))
        self.assertEqual([rows["collection/1"][name] for name in ("scores", "tags", "notes")],
                         [[1767225600123, 0.30000000000000004], ['a"b', "c\\d", "it's, e"], {"1": "x\ny", "2": r"x\ny"}])
        self.assertEqual([rows["collection/2"][name] for name in ("place", "image", "at")],
                         [{"town": 'a\\"b', "height": 123456.789012345}, "AP8=", "2026-05-01T10:00:00.123Z"])

    def test_a_selected_ttl_is_kept_and_a_null_one_is_ignored(self):
        code, report, entries = self.imported("dsbulk_ttl.json", "--ttl-field", "ttl", "--strict")
        self.assertEqual((code, report["stored"]), (0, ROWS))
        self.assertAlmostEqual(entries.pop("ttl/1")["expires_us"] / 1e6, time.time() + 864000, delta=600)
        self.assertEqual({entry["expires"] for entry in entries.values()}, {"never"})

    def test_the_csv_of_dsbulk_needs_the_escape_option_and_keeps_every_backslash(self):
        code, report, entries = self.imported("dsbulk.csv")
        self.assertEqual(code, 1)
        self.assertIn("--escape backslash", json.dumps(report))
        code, report, entries = self.imported("dsbulk.csv", "--escape", "backslash", "--strict")
        self.assertEqual((code, len(entries)), (0, ROWS))
        self.assertEqual({key: json.loads(entries[key]["value"])["title"] for key in TITLES}, {key: title or "" for key, title in TITLES.items()})

    def test_the_rows_that_cqlsh_has_changed_are_refused(self):
        code, report, entries = self.imported("cqlsh_select_json.txt", "--format", "json")
        unchanged = {key: title for key, title in TITLES.items() if "\\" not in json.dumps([key, title], ensure_ascii=False)}
        self.assertEqual({key: json.loads(entries[key]["value"])["title"] for key in TITLES if key in entries}, unchanged)
        advised = [reason["count"] for reason in report["refused"]["reasons"] if "dsbulk" in reason["reason"]]
        self.assertEqual((code, report["stored"] + sum(advised)), (1, ROWS))
