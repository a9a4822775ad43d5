"""Tests that wording.py finds each way in which release 0.15.0 matched a message, and that reasons.py finds lists that disagree."""
import json
import pathlib
import tempfile
import unittest

import reasons
import wording

SHELL_FUNCTIONS = r'''contains() {
    case $1 in *"$2"*) return 0 ;; esac
    return 1
}
in_status() { printf '%s\n' "$status" | sed -n "s|.*$1.*|\\1|p"; }
'''
CONSTANTS = 'UNKNOWN_CALL = "the node runs an older release"\nclass Revoked:\n    TEXT = b" been revoked"\n'

RELEASED_MATCHES = {
    "clients/cli/a.cc": [
        'if (what.find("limits.") == std::string_view::npos) return;',
        'if (why.sentence.find("the key holds ") != std::string::npos) return true;',
        'if (why.reason == "no key") return;',
        '''if (printed.error.find("'--node'") != std::string::npos) return;''',
        'if (!why.sentence.starts_with("at the ")) return;',
        'return member.trouble == "is down";',
        'return reason.find(member.name + " " + member.trouble) != std::string::npos;',
        'return error.detail.find(" been revoked") != std::string::npos;',
        'return out.error().detail.starts_with("the private key does not match");'],
    "kernel/core/a.cc": ['constexpr View mark = " more lines in the audit log)"; bool is_abridged = change.what.ends_with(mark);'],
    "server/planning/a.cc": ['if (refused.starts_with("node " + name + " (")) return;'],
    "clients/go/a.go": ['return strings.Contains(bad.detail, " been revoked")', 'return strings.Contains(known.Error(), " siblings")'],
    "clients/java/A.java": ['return reason.contains(" siblings");', 'return rejection.getMessage().contains("limits.siblings_refuse");',
                            'return !failure.getMessage().contains("the store was closed");'],
    "clients/node/a.js": ["const isCrowded = (code, message) => message.includes(' siblings')", "const is = ({ why }) => why.includes(' been revoked')"],
    "clients/python/a.py": ['x = " siblings" in str(why)', 'x = " siblings" not in str(why)', "x = why.args[0].startswith(UNKNOWN_CALL)",
                            "x = Revoked.TEXT in frame", 'x = cls.TEXT in failure.get(api.STORE_ERROR_DETAIL, b"")'],
    "packaging/helm/a.sh": [
        'has_left() { contains "$1" "has been removed from the cluster"; }',
        '! contains "$outcome" --allow || refuse',
        '! contains "$answer" "Waiting will not help" || stop "$answer"',
        r'''used=$(in_status 'replicator is [^"]* on this node and \([a-z0-9_]*\) [^ ]* on the other')''',
        r"rack=$(in_status ', rack \([^ ]*\): to replace it')"],
}
OTHER_MATCHES = {
    "plugins/a.cc": ['return std::strstr(failure.what(), "full");', 'const std::regex pattern("disk is full");', "return error.detail.find(phrase) == 0;",
                     'return made.error()\n    .detail.contains(\n    "full");'],
    "server/console/a.js": ["if (/revoked/.test(error.message)) return", "if (answer.problem === 'down') return", "switch (x) { case 'it is down': }",
                            "if (error?.message.toLowerCase().match(/full/)) return"],
    "clients/go/a.go": ['return err.Error() == "closed"', "var pattern = regexp.MustCompile(`too many \\w+`)"],
    "clients/java/A.java": ['return "closed".equals(failure.getMessage());'],
    "clients/python/a.py": ['x = re.search("full", str(error))', "x = any(one in why.detail for one in PHRASES)"],
    "tools/a": ['ashlar status | grep -q "is down"', '[[ $out == *"is down"* ]]', "[[ $out =~ is\\ down ]]", 'case $out in *"is down"*) exit ;; esac',
                '    *"is down"*) exit ;;', "ashlar status | sed -n 's/.* is down for //p'", "ashlar status | awk '/is down/ { print $1 }'",
                'rest=${out#*"is down"}'],
}
ACCEPTED = {
    "clients/cli/a.cc": ['// why.detail.find("been revoked")', 'return fail("use detail.find(\\"a b\\") instead");', 'return why.reason == "revoked";',
                         "return failure.sentence.find('\\n');", 'return version.what == "value";', "return message.index() == 1'000;",
                         'return path.starts_with("/dev/") ? "a device" : "no device";'],
    "clients/python/a.py": ['"""Unlike "two words" in message, this is prose."""', 'x = why.reason in ("too_many_siblings", "revoked")',
                            "x = [one for one in message]"],
    "clients/node/a.js": ["if (/^[\\w']+$/.test(name)) throw new Error('not a name')"],
    "clients/python/tests/a.py": ['assert " siblings" in str(why)'],
    "packaging/helm/a.sh": ['# contains "$x" "two words"', '''contains "$(ask "$peer" cluster status --json)" '"state":"forming"' || say "it is down"''',
                            'answer="it is not safe"', '[ "$state" = down ] || say "it is up (for now)"'],
}
FALLBACKS = {
    "clients/cpp/a.cc": 'std::string reason_of_older_node(const StoreError& error) {\n    if (error.detail.find("disk full")) return "x";\n}\n',
    "clients/go/a.go": 'func reasonOfOlderNode(detail string) bool {\n\treturn strings.Contains(detail, "disk full")\n}\n',
    "clients/java/A.java": '    private static String reasonOfOlderNode(String detail) {\n        return detail.contains("disk full") ? "x" : "";\n    }\n',
    "clients/node/a.js": "function reasonOfOlderNode(detail) {\n  return detail.includes('disk full')\n}\n",
    "clients/python/a.py": 'def reason_of_older_node(detail: str) -> bool:\n\n    return "disk full" in detail\n',
    "packaging/helm/a.sh": 'reason_of_older_node() {\n    contains "$1" "it is"\n}\n',
}


def problems(files: dict[str, str], exceptions: tuple[tuple[str, str, str], ...] = ()) -> list[str]:
    with tempfile.TemporaryDirectory() as root:
        for name, text in {"packaging/helm/common.sh": SHELL_FUNCTIONS, "clients/python/constants.py": CONSTANTS, **files}.items():
            pathlib.Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(root, name).write_text(text + "\n", encoding="utf-8")
        return list(wording.problems(pathlib.Path(root), exceptions))


class Wording(unittest.TestCase):
    def assert_counts(self, samples: dict[str, list[str]], count: int) -> None:
        for name, lines in samples.items():
            for line in lines:
                with self.subTest(line):
                    self.assertEqual([one.partition(":")[0] for one in problems({name: line})], [name] * count)

    def test_each_kind_of_match_in_the_release_is_found(self) -> None:
        self.assert_counts(RELEASED_MATCHES, 1)

    def test_other_ways_to_match_a_message_are_found(self) -> None:
        self.assert_counts(OTHER_MATCHES, 1)

    def test_comments_fixed_words_and_tests_are_accepted(self) -> None:
        self.assert_counts(ACCEPTED, 0)

    def test_each_library_may_have_one_function_for_older_nodes(self) -> None:
        self.assertEqual(problems(FALLBACKS), [])
        for name, text in FALLBACKS.items():
            with self.subTest(name):
                problem, = problems({name: text, name.replace(".", "2."): text})
                self.assertIn("only one function", problem)

    def test_a_match_after_that_function_or_beside_a_call_of_it_is_found(self) -> None:
        for name, text in FALLBACKS.items():
            with self.subTest(name):
                indent = " " * (len(text) - len(text.lstrip()))
                self.assertEqual(len(problems({name: text + indent + RELEASED_MATCHES.get(name, RELEASED_MATCHES["clients/cli/a.cc"])[1]})), 1)
        self.assertEqual(len(problems({"clients/cpp/a.cc": 'if (reason_of_older_node(error) == "x") {\n    error.detail.find("disk full");\n}'})), 1)

    def test_an_exception_covers_one_line_and_must_be_needed(self) -> None:
        exception = (("plugins/a.cc", '".sst"', "A reason."),)
        excused, other = 'error.detail.find(".sst");\n', 'error.detail.find(".log");\n'
        self.assertEqual([one.split(":")[1] for one in problems({"plugins/a.cc": excused + other}, exception)], ["2"])
        self.assertIn("no longer needed", problems({}, exception)[0])


class Reasons(unittest.TestCase):
    thrift = 'const string REASON_REVOKED = "revoked"\nconst string REASON_READ_ONLY = "read_only"\n'
    header = ("enum class Reason : std::uint8_t {\n    unknown,  ///< A comment, with a comma.\n    general,\n    revoked,\n    read_only,\n};\n"
              'constexpr std::array<View, 4> names{"", "", "revoked", "read_only"};\n')

    def problems(self, thrift: str = thrift, header: str = header, listed: tuple[str, ...] = ("revoked", "read_only")) -> str:
        description = {"components": {"schemas": {"Error": {"properties": {"reason": {"description": f"One of these: {', '.join(listed)}. More may follow."}}}}}}
        return "\n".join(reasons.problems(thrift, header, json.dumps(description)))

    def test_lists_that_agree_pass(self) -> None:
        self.assertEqual(self.problems(), "")

    def test_a_reason_that_one_file_lacks_is_found(self) -> None:
        self.assertRegex(self.problems(thrift=self.thrift.splitlines()[0]), r"reason.h: the reason read_only is not in .*\n.*openapi.json: the reason read_only")
        self.assertRegex(self.problems(header=self.header.replace("    read_only,\n", "").replace(', "read_only"', "")), "reason.h: the reason read_only of")
        self.assertRegex(self.problems(listed=("revoked",)), "openapi.json: the reason read_only of")

    def test_a_wrong_name_is_found(self) -> None:
        self.assertIn("in the same order", self.problems(header=self.header.replace('"revoked", "read_only"', '"read_only", "revoked"')))
        self.assertIn('REASON_BANNED must be "banned"', self.problems(thrift=self.thrift.replace("REASON_REVOKED", "REASON_BANNED")))


if __name__ == "__main__":
    unittest.main()
