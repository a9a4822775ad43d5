#!/usr/bin/env python3
"""Checks that no program of the product decides by the wording of a message.

    wording.py ROOT

The check reads the source text, and reports two kinds of search or comparison: those applied to something that is named like a
message, and those whose literal is prose. Each library, which is a directory such as clients/go or kernel/core, may have one function
named reason_of_older_node or reasonOfOlderNode, which recognises the messages of nodes that report no reason.
"""
import collections
import os
import pathlib
import re
import sys
from collections.abc import Iterator

PRODUCT = ("clients", "interfaces", "kernel", "packaging", "plugins", "server", "tools")
OTHER_FOLDERS = {"test", "tests", "node_modules", "target", "__pycache__", "man"}
# Each entry is a file, a part of the line that is excused in it, and the justification.
EXCEPTIONS = (
    ("clients/cli/doctor/machine.cc", "Not synchronised", "This is a value in the CSV output of chronyc."),
    ("clients/cli/doctor/service.cc", "line.starts_with(wanted)", "This is the name of a row in /proc/PID/limits."),
    ("kernel/core/access/audit.cc", "ends_with(abridged_mark)", "The mark is part of a released format of the cluster metadata."),
    ("kernel/host/startup/plugin_set.cc", "error.detail.find(", "The error of a third-party plugin has no field that names the setting."),
    ("plugins/storage_engine/rocksdb/database.cc", '".sst"', "RocksDB names a corrupt file only in its message."),
    ("packaging/code_layout.py", "LLVM version", "BOLT reports its version only in this form."),
    ("tools/fuzz", "Done [0-9]* runs", "The script copies this line of libFuzzer to its report, and decides nothing by it."),
)

FALLBACK = r"_?(?:reason_of_older_node|reasonOfOlderNode)"
DEFINITION = re.compile(rf"\s*(?:{FALLBACK}\s*\(\)\s*[{{(]|(?:export )?const {FALLBACK} =|func (?:\(.*\) )?{FALLBACK}\(|"
                        rf"(?!return\b|else\b|await\b|if\b|elif\b)(?:[\w:<>&*@\[\]]+ +)+(?:\w+::)?{FALLBACK}\((?!.*\);$))")

QUOTED = r'''"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])*\''''
SLASHES = r"(?P<comment>//[^\n]*|/\*.*?\*/)|"
# For each language, a pattern that finds its comments and string literals.
TOKENS = {suffix: re.compile(pattern, re.DOTALL) for suffixes, pattern in {
    ".cc .h": SLASHES + r'R"(?P<mark>\w*)\(.*?\)(?P=mark)"|' + QUOTED,
    ".java": SLASHES + r'""".*?"""|' + QUOTED,
    ".go": SLASHES + r"`[^`]*`|" + QUOTED,
    ".js .mjs": SLASHES + r"`(?:\\.|[^`\\])*`|(?:(?<=[(,=:!&|?])|(?<=[,=:&|?>n] ))/(?![ *])(?:\\.|\[[^\]\n]*\]|[^/\\\n])+/[a-z]*|" + QUOTED,
    ".py": r"(?P<comment>#[^\n]*)|(?:\b[bfr]{1,2})?(?:" + r'""".*?"""|' + r"'''.*?'''|" + QUOTED.replace(r"(?<!\w)", "") + ")",
}.items() for suffix in suffixes.split()}

# The patterns below apply to code in which each string literal has been replaced by its number between two section signs.
LITERAL = r"§\d+§"
ARGUMENTS = r"\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)"
OPERAND = rf"(?<![\w§])(?:{LITERAL}|\w+)(?:{ARGUMENTS}|\[[^\[\]]*\]|(?:\??\.|->|::)\w+)*"
SEARCH = (r"r?find|r?index|[cC]ontains|includes|[sS]tarts_?[wW]ith|[eE]nds_?[wW]ith|(?:lastI|i)ndexOf|compare|equals|equalsIgnoreCase|"
          r"match|matches|matcher|search|fullmatch|test|exec|partition|MatchString")
METHOD = re.compile(rf"(?:\??\.|->)(?:{SEARCH})(?=(?P<right>{ARGUMENTS}))")
FUNCTION = re.compile(rf"\b(?=[bcersPR])(?:(?:strings|bytes)\.(?:Contains|HasPrefix|HasSuffix|Index|Cut|EqualFold)\w*|regexp\.\w+|re\.(?:compile|findall)|"
                      rf"Pattern\.compile|RegExp|regex(?: \w+)?|regex_search|regex_match|strstr|strn?cmp|(?<![.>])(?:contains|starts_with|ends_with))"
                      rf"(?=(?P<right>{ARGUMENTS}))")
COMPARISON = re.compile(rf"(?P<operator>[!=]==?| (?:not )?in )\s*(?=(?P<right>{OPERAND}|{ARGUMENTS}))")
CASE = re.compile(rf"case\s+({LITERAL})")
ASSIGNMENT = re.compile(r"=\s*§(\d+)§\s*(?:;|$)", re.MULTILINE)
ASSIGNED_NAME = re.compile(r"(\w+)(?:\[\]|: \w+)? *$")
MESSAGE = re.compile(r"(?:\b|_)(?:details?|message|sentence|trouble|problem|stderr|getMessage|Detail|Message)(?:\(\))?$|\b(?:Error|what)\(\)$|"
                     r"\b(?:str|String)\((?:why|error|err|e|failure|exception|refusal)\)$|\.error$")
# These names often hold a fixed word, such as a reason, so only a literal with a space shows that they hold a message.
MAYBE_MESSAGE = re.compile(r"(?:\b|_)(?:reasons?|why|refused|refusal|said|answer|output|outcome|error|warning|what)(?:\(\))?$")
CONVERSION = re.compile(r"(?:\.(?:lower|toLowerCase|strip|trim|decode|c_str|toString)\(\))+$")
PROSE = re.compile(r"(?<![\w$-])[A-Za-z]+[,:]? [a-z]{2,}\b")
SENTENCE = re.compile(PROSE.pattern + "[,:]? [a-z]+")


class Source:
    """A source file without its comments and string literals. Its lines keep their numbers."""

    def __init__(self, text: str, suffix: str) -> None:
        self.literals: list[str] = []
        self.code = TOKENS[suffix].sub(self.replace, text)
        self.constants = dict(self.find_constants())

    def replace(self, token: re.Match[str]) -> str:
        breaks = "\n" * token[0].count("\n")
        if token["comment"]:
            return breaks
        self.literals.append(token[0].lstrip("bfrR")[1:-1])
        return f"§{len(self.literals) - 1}§{breaks}"

    def literals_in(self, code: str) -> list[str]:
        return [self.literals[int(number)] for number in re.findall(r"§(\d+)§", code)]

    def find_constants(self) -> Iterator[tuple[str, str]]:
        """Yields the name and the text of each constant that holds prose."""
        for value in ASSIGNMENT.finditer(self.code):
            text = self.literals[int(value[1])]
            if PROSE.search(text) and (name := ASSIGNED_NAME.search(before := self.code[:value.start()].rpartition("\n")[2])):
                if name[1].isupper() or re.search(r"\b(?:const|constexpr|final)\b", before):
                    yield name[1], text

    def matches_wording(self, operands: list[str], is_search: bool, constants: dict[str, str]) -> bool:
        """Judges one search or comparison. The first operand of a search is the text that is searched."""
        operands = [CONVERSION.sub("", one.strip()) for one in operands]
        literals = [text for one in operands for text in self.literals_in(one)]
        if is_search or any(map(MESSAGE.search, operands)):
            literals += [constants[name] for one in operands if (name := re.sub(r".*(?:\.|::)(?=[A-Z])", "", one)) in constants]
        if not literals:
            # A message may also be searched for phrases that come from a variable or a table.
            return is_search and bool(MESSAGE.search(operands[0])) and any(operands[1:])
        if any(map((PROSE if is_search else SENTENCE).search, literals)):
            return True
        has_word = any(re.search("[A-Za-z]{2}", text) for text in literals)
        if has_word and (any(map(MESSAGE.search, operands)) or is_search and operands[0] == "what"):
            return True
        is_phrase = any(" " in text for text in literals) and (has_word or any("+" in one for one in operands))
        return is_phrase and any(map(MAYBE_MESSAGE.search, operands))

    def operand_before(self, end: int) -> str:
        """Returns the chain of names, calls and subscripts that ends at this position."""
        text = self.code[max(end - 200, 0):end].rstrip().replace("->", ".").replace("?.", ".").replace("::", ".")
        begin, depth = len(text), 0
        while begin and (depth or text[begin - 1].isalnum() or text[begin - 1] in "_.§)]"):
            begin -= 1
            depth += (text[begin] in ")]") - (text[begin] in "([")
        return text[begin:]

    def searches(self) -> Iterator[tuple[int, list[str], bool]]:
        """Yields the position and the operands of each search or comparison, and whether it is a search."""
        def split(arguments: str) -> list[str]:
            return re.split(r",(?![^()]*\))", arguments[1:-1])

        for call in METHOD.finditer(self.code):
            yield call.start(), [self.operand_before(call.start()), *split(call["right"])], True
        for call in FUNCTION.finditer(self.code):
            yield call.start(), split(call["right"]), True
        for one in COMPARISON.finditer(self.code):
            is_search = one["operator"].endswith("in ")
            if not is_search or not re.search(r"\bfor [\w, ()]*$", self.code[max(one.start() - 80, 0):one.start()]):
                yield one.start(), [one["right"], self.operand_before(one.start())], is_search
        for one in CASE.finditer(self.code):
            yield one.start(), [one[1]], False

    def offending_lines(self, constants: dict[str, str]) -> set[int]:
        return {self.code.count("\n", 0, at) + 1 for at, operands, is_search in self.searches() if self.matches_wording(operands, is_search, constants)}


def shell_matchers(text: str) -> set[str]:
    """Returns the functions of a script that use one of their arguments as a pattern."""
    functions = re.findall(r"^(\w+)\(\) [{(](.*[})]$|\n(?:[ \t].*\n|\n)*)", text, re.MULTILINE)
    return {name for name, body in functions if re.search(r'(?:\bcase .* in |=~|[=!]= )\*?"?\$[1-9]|\b(?:grep|sed) [^|\n]*["|][^"\n]*\$[1-9]', body)}


def offending_shell_lines(text: str, matchers: set[str]) -> set[int]:
    word = r"""(?:"(?:\$\([^()]*\)|\\.|[^"\\])*"|'[^']*'|\\.|[^\s"';|&<>()\\])+"""
    command = re.compile(rf"(?<![\w$-])({'|'.join(['grep', 'sed', 'awk', 'expr', *matchers])})(?=((?: +{word})+))")
    operator = re.compile(rf"(?:=~|(?<= )[=!]?= |\$\{{\w+(?:##?|%%?)(?=\*?[\w\"']))\s*({word})|(?:^|\bin |;;)\s*((?:{word} *\| *)*{word})\)")
    found = set()
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("#"):
            continue
        patterns = [one[1] or one[2] for one in operator.finditer(line) if one[1] is None or "[" in line or "${" in one[0]]
        for name, arguments in command.findall(line):
            # The other arguments of sed and awk are programs, in which only the regular expressions are patterns.
            patterns += re.findall(r"(?:^|['\"\s;!]s?)([/|])(.*?)(?<!\\)\1", arguments) if name in ("sed", "awk") else [re.sub(r"\$\([^()]*\)", "", arguments)]
            if name in matchers and re.search(r"\s[\"']?--\w", re.sub(r"\$\([^()]*\)", "", arguments)):
                found.add(number)  # The script looks for an option that a message recommends.
        texts = [one[1] if isinstance(one, tuple) else " | ".join(re.findall(word, one)) for one in patterns]
        if any(PROSE.search(one.replace("\\ ", " ")) for one in texts):
            found.add(number)
    return found


def fallback_functions(lines: list[str]) -> list[range]:
    """Returns the line numbers of each function that may match messages. It ends before the next line that is not indented further."""
    def depth(line: str) -> int:
        return len(line) - len(line.lstrip())

    found = []
    for at, line in enumerate(lines):
        if "lder" in line and DEFINITION.match(line):
            ends = (end for end in range(at + 1, len(lines)) if lines[end].strip() and depth(lines[end]) <= depth(line))
            found.append(range(at + 1, next(ends, len(lines)) + 1))
    return found


def product_files(root: pathlib.Path) -> Iterator[tuple[str, str, str]]:
    """Yields the name, the language and the text of each file. A language is a key of TOKENS, or "shell"."""
    for top in PRODUCT:
        for folder, folders, names in os.walk(root / top):
            folders[:] = sorted(set(folders) - OTHER_FOLDERS)
            for path in sorted(pathlib.Path(folder, name) for name in names if not name.endswith(("_test.go", ".md", ".json", ".build"))):
                if path.suffix in TOKENS or top in ("packaging", "tools") or path.suffix == ".sh":
                    text = path.read_text(encoding="utf-8", errors="replace")
                    language = path.suffix if path.suffix in TOKENS else ".py" if re.match(r"#!.*python", text) else "shell"
                    yield str(path.relative_to(root)), language, text


def problems(root: pathlib.Path, exceptions: tuple[tuple[str, str, str], ...] = EXCEPTIONS) -> Iterator[str]:
    libraries = collections.defaultdict(list)
    for name, language, text in product_files(root):
        libraries["/".join(name.split("/")[:2])].append((name, text, None if language == "shell" else Source(text, language)))
    unused = set(exceptions)
    for library, files in libraries.items():
        constants = {name: text for _, _, source in files if source for name, text in source.constants.items() if name.isupper()}
        matchers = {name for _, text, source in files if not source for name in shell_matchers(text)}
        fallbacks = []
        for name, text, source in files:
            lines = text.split("\n")
            allowed = fallback_functions(lines)
            fallbacks += [f"{name}:{one.start}" for one in allowed]
            for number in sorted(source.offending_lines(constants | source.constants) if source else offending_shell_lines(text, matchers)):
                excuses = {one for one in exceptions if one[0] == name and one[1] in lines[number - 1]}
                unused -= excuses
                if not excuses and not any(number in one for one in allowed):
                    yield f"{name}:{number}: decide by a reason or another field, not by the wording of a message: {lines[number - 1].strip()}"
        if len(fallbacks) > 1:
            yield f"{library}: only one function may match the messages of older nodes, but there are several: {', '.join(fallbacks)}"
    for name, part, _ in sorted(unused):
        yield f"tests/house/wording.py: remove the exception for {part} in {name}, which is no longer needed"


if __name__ == "__main__":
    found_problems = list(problems(pathlib.Path(sys.argv[1])))
    print("\n".join(found_problems))
    sys.exit(1 if found_problems else 0)
