"""Checks the examples of the manual against the real programs.

Terminal.follow() runs the examples of a page in order, and unknown_names() finds command lines that name a command or an option
which `ashlar --help` does not list. From a shell:

    python3 tests/process/manual.py [--show] PAGE [HEADING...]     runs the page on a playground; --show prints the real output

A transcript is a code block with lines that begin with "$ ". Each command runs in a shell on a terminal, and the lines below it are
compared with what it prints:

- If no output is shown, only the exit code is checked. It must be 0, unless the output shown has a line that begins with "ashlar:"
  or the command ends with the comment "# exit code N".
- "..." stands for any number of lines, or within a line for any text. Blank lines and the width of spaces are ignored.
- Numbers, durations, sizes, times, IDs and addresses may differ. In the output of commands that print data, plain numbers must match.
- Commands that report the state of the cluster are repeated until their output matches.

A sample is a fenced python, js or go block. It must exit with 0, and print the comments that end its printing lines.
The line <!-- not run --> before a block excludes it.
"""

import functools
import json
import os
import pty
import re
import shlex
import shutil
import signal
import subprocess
import sys
import textwrap
import threading
import time
from typing import NamedTuple

from harness import (ASHLAR, ASHLARD, PATIENCE_S, ROOT, SLOWEST_ANSWER, WAS_PAUSED, Workspace, clean_environment, plugin_directory,
                     wait_until)

BLOCK = re.compile(r"(?P<skip>^ *<!-- not run -->\n+)?"
                   r"(?:^ *```(?P<language>\w*)\n(?P<fenced>(?s:.*?))^ *```|(?<=\n\n)(?P<indented>(?:^ {4}.*\n|^\n(?= {4}))+))", re.M)
REPORTS = re.compile(r"ashlar (status|ring|job|key explain|table (list|describe)|cluster (status|advice)|cert status)\b")
PRINTS_DATA = re.compile(r"ashlar (get|scan|update|remove)\b")
# The commands that may run as they are. Any other could change the machine on which the tests run, so a test has to replace it.
HARMLESS = re.compile(r"(\w+=\S* +)*(ashlar|cat|cd|echo|export|grep|head|ls|mkdir|printf|tail|unset|wc)\b|curl [^:]*\$ASHLAR_API_URL/")
OTHER_HOST = re.compile(r""" (-e|--endpoints|--admin)[ =](?!127\.|\$)|ASHLAR_(ENDPOINTS|ADMIN)=(?!127\.|\$)"""
                        r"""|\b(connect|Open)\(\[?["'](?!memory://|127\.|["'])""")
IDENTIFIERS = re.compile(r"\d{4}-\d\d-\d\d[T ][\d:.-]+Z?|\b\d+(\.\d+){3}(:\d+)?|\b[0-9a-f]{16,}\b(:\d+)*"
                         r"|\b(?=[a-f]*\d)[0-9a-f]{8,}\b|(?<![\w/+])(?=[a-z/+]*[A-Z])[A-Za-z0-9+/]{24,}=*")
NUMBERS = re.compile(r"(?<![\w#])\d+([.,]\d+)*( ?(ns|us|µs|ms|s|min|m|h|d|[KMGT]i?B|B|bytes?|(second|minute|hour|day)s?)\b)?")
PRINTED = {"python": r"print\(.*\)  +# (.*)$", "js": r"console\.log\(.*\)  +// (.*)$", "go": r"fmt\.Print\w*\(.*\) +// (.*)$"}
# The libraries' default timeout of two seconds may be too short on a busy machine.
PATIENT = {"python": (".connect()", ".connect(timeout=30)"),
           "js": ("connect()", "connect(undefined, { timeout: 30000 })"),
           "go": ('ashlar.Open("")', 'ashlar.Open("", ashlar.Options{Timeout: 30e9})')}


class Block(NamedTuple):
    language: str  # empty for an indented block
    text: str
    runs: bool


def page(name, *headings):
    """Returns the text of a file of the repository, or only the sections with these headings, in the order given."""
    with open(os.path.join(ROOT, name), encoding="utf-8") as file:
        text = file.read()
    return "".join(section(text, heading) for heading in headings) if headings else text


def section(text, heading):
    # Blank out the code blocks, so that a shell comment is not mistaken for a heading.
    prose = BLOCK.sub(lambda block: re.sub(r"[^\n]", " ", block[0]), text)
    start = re.search(r"^(#+) %s$" % re.escape(heading), prose, re.M)
    if not start:
        raise AssertionError("there is no section %r" % heading)
    end = re.compile(r"^#{1,%d} " % len(start[1]), re.M).search(prose, start.end())
    return text[start.start():end.start() if end else len(text)]


def blocks(text):
    return [Block(found["language"] or "", textwrap.dedent(found["fenced"] or found["indented"] or ""), not found["skip"])
            for found in BLOCK.finditer(text)]


def commands(transcript):
    """Returns each command of a transcript, with the output that is shown below it."""
    return re.findall(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", transcript, re.M)


def normalised(text, exact_numbers):
    text = IDENTIFIERS.sub("#", text)
    if not exact_numbers:
        text = NUMBERS.sub("#", text)
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def matches(shown, printed, exact_numbers=False):
    pattern = "".join(r"(?:.*\n)*?" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
                      for line in normalised(shown, exact_numbers))
    return re.fullmatch(pattern, "".join(line + "\n" for line in normalised(printed, exact_numbers))) is not None


class Terminal:
    """A reader's shell, whose variables and working directory carry over from one command to the next."""

    def __init__(self, workspace, **environment):
        self.workspace = workspace
        self.directory = workspace.file("terminal")
        os.makedirs(self.directory, exist_ok=True)
        path = os.pathsep.join([os.path.dirname(ASHLAR), os.path.dirname(ASHLARD), os.environ["PATH"]])
        self.environment = clean_environment(**{"PATH": path, "NO_COLOR": "1", "ASHLAR_TIMEOUT": SLOWEST_ANSWER,
                                                "PYTHONPATH": os.path.join(ROOT, "clients", "python"), **environment})
        self.show = False  # If set, the real output is printed, and differences are reported without failing.

    def run(self, command):
        """Runs a command on a pseudo-terminal, and returns its exit code and everything that it printed."""
        state = self.workspace.file("terminal.state")
        ours, theirs = pty.openpty()
        script = "set -a; trap 'env -0 >\"$0\"' EXIT\n" + command
        with subprocess.Popen(["bash", "-c", script, state], stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs,
                              cwd=self.directory, env=self.environment, start_new_session=True) as process:
            os.close(theirs)
            watchdog = threading.Timer(2 * PATIENCE_S, os.killpg, (process.pid, signal.SIGKILL))
            watchdog.start()
            printed = b""
            try:
                while chunk := os.read(ours, 65536):
                    printed += chunk
            except OSError:
                pass  # Linux reports the end of a terminal's output as an error
            finally:
                watchdog.cancel()
                os.close(ours)
        with open(state, encoding="utf-8", errors="surrogateescape") as file:
            self.environment = dict(entry.split("=", 1) for entry in file.read().split("\0") if entry)
        self.environment.pop("SHLVL", None)
        self.directory = self.environment["PWD"]
        text = re.sub(r"\x1b\[[\d;?]*[A-Za-z]", "", printed.decode(errors="replace")).replace("\r\n", "\n")
        return process.returncode, re.sub(r".*\r", "", text)  # keeps only the last state of a progress line

    def follow(self, text, replace=None, actions=None):
        """Runs the transcripts and samples of a text in order, and returns how many commands and samples it ran.

        `replace` maps strings of the text, such as paths and addresses, to those of the test. `actions` maps a regular expression
        to a function, which is called with the command instead of running a command that begins with that expression.
        """
        for old, new in (replace or {}).items():
            text = text.replace(old, new)
        count = 0
        for block in blocks(text):
            if block.runs and block.language in PRINTED:
                count += self.sample(block.language, block.text)
            elif block.runs:
                for command, shown in commands(block.text):
                    action = next((act for start, act in (actions or {}).items() if re.match(start, command)), None)
                    if action:
                        action(command)
                    else:
                        self.check(command, shown)
                    count += 1
        return count

    def check(self, command, shown=""):
        command = re.sub(r"^sudo (-u \S+ )?(?=ashlar )", "", command)
        if not HARMLESS.match(command) or re.search(r"\bsudo ", command) or OTHER_HOST.search(command):
            return self.fail("$ %s\nreaches beyond the test: replace it, give it an action, or mark its block <!-- not run -->" % command)
        stated = re.search(r"# exit code (\d+)", command)
        deadline = time.monotonic() + (20 if self.show else PATIENCE_S)
        while True:
            code, printed = self.run(command)
            right_code = code == int(stated[1]) if stated else code == 0 or re.search("^ashlar:", shown, re.M)
            good = right_code and (not shown.strip() or matches(shown, printed, bool(PRINTS_DATA.match(command))))
            if good or time.monotonic() > deadline or not (REPORTS.match(command) or WAS_PAUSED in printed):
                break
            time.sleep(0.2)
        if not good:
            return self.fail("$ %s\nThe manual shows:\n%sThe command exits with %d and prints:\n%s" % (command, shown, code, printed))
        if self.show:
            print("$ %s\n%s" % (command, printed), end="", flush=True)
        if code == 0 and (created := re.match(r"ashlar table create ([\w-]+)", command)):
            self.wait_for_table(created[1])

    def wait_for_table(self, name):
        """Waits until every node knows a new table. A human reader would be too slow to notice this delay."""
        for admin in filter(None, self.environment.get("ASHLAR_ADMIN", "").split(",")):
            wait_until("%s to know the table %s" % (admin, name),
                       lambda admin=admin: self.run("ashlar table describe %s --admin %s" % (name, admin))[0] != 5)

    def sample(self, language, program):
        """Runs one sample program and checks its output. Returns False if its language is not installed."""
        name, command = {"python": ("sample.py", [sys.executable]), "js": ("sample.mjs", ["node"]), "go": ("sample.go", ["go", "run"])}[language]
        if not shutil.which(command[0]):
            return False
        if OTHER_HOST.search(program):
            self.fail("%s\nconnects to another host: replace its address, or mark it <!-- not run -->" % program)
            return False
        directory = self.workspace.file("samples")
        if not os.path.exists(directory):
            os.makedirs(directory + "/node_modules")
            os.symlink(os.path.join(ROOT, "clients", "node"), directory + "/node_modules/ashlar")
            module = re.match(r"module (\S+)", page("clients/go/go.mod"))[1]
            self.workspace.file("samples/go.mod", "module sample\ngo 1.27\nrequire %s v0.0.0\nreplace %s => %s/clients/go\n" % (module, module, ROOT))
        self.workspace.file("samples/" + name, program.replace(*PATIENT[language]))
        done = subprocess.run([*command, name], cwd=directory, env={"HOME": directory, **self.environment, "PWD": directory, "GOPROXY": "off"},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * PATIENCE_S, check=False)
        expected = re.findall(PRINTED[language], program, re.M)
        if done.returncode != 0 or expected and done.stdout.splitlines() != expected:
            self.fail("%s\nexits with %d and prints:\n%s%s" % (program, done.returncode, done.stdout, done.stderr))
        elif self.show:
            print("(%s sample)\n%s" % (language, done.stdout), end="", flush=True)
        return True

    def fail(self, report):
        if not self.show:
            raise AssertionError(report)
        print("DIFFERS: " + report, flush=True)


class Playground(Terminal):
    """A terminal that has sourced the env file of a new playground, which runs until the end of the `with` block."""

    def __init__(self, workspace, *options):
        super().__init__(workspace)
        self.kept = workspace.file("playground")
        self.process = subprocess.Popen(
            [ASHLAR, "playground", "--json", "--keep", self.kept, "--ashlard", ASHLARD, "--set", "plugins.directory=" + plugin_directory(),
             "--set", "limits.request_timeout=" + SLOWEST_ANSWER, *options],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=clean_environment(TMPDIR=workspace.path))
        first_line = self.process.stdout.readline()
        if not first_line:
            raise AssertionError("the playground did not start: " + self.process.communicate()[1])
        self.nodes = {node["name"]: node for node in json.loads(first_line)["nodes"]}
        self.run(". %s/env" % self.kept)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=PATIENCE_S)


@functools.lru_cache(None)
def help_of(*path):
    """Returns whether a command has subcommands, and the options that its help lists. Returns None if there is no such command."""
    text = subprocess.run([ASHLAR, *path, "--help"], capture_output=True, text=True, env=clean_environment(), check=False).stdout
    usage = re.search(r"^Usage: %s(?: (.*))?$" % re.escape(" ".join(["ashlar", *path])), text, re.M)
    if not usage:
        return None
    listed = " ".join(re.findall(r"^ {1,8}(-\S+(?: -\S+)*)", text, re.M))
    return "COMMAND" in (usage[1] or ""), frozenset(re.findall(r"(?<![\w-])--?[A-Za-z][\w-]*", listed))


def command_lines(text):
    """Yields the words after `ashlar` for every command line in the code blocks and code spans of a text."""
    text = re.sub(r"^#+ .*\balias.*\n(?:(?!#).*\n)*", "", text, flags=re.M | re.I)  # drops the section that lists old names
    lines = [line for block in blocks(text) if block.language in ("", "sh", "console") for line in block.text.replace("\\\n", "").splitlines()]
    lines += [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", BLOCK.sub("", text))]
    for line in lines:
        for rest in re.findall(r"(?:^ *|[$|;&(:] +|\$\(|sudo |=\S+ |cli/|bin/)ashlar (?!ashlar)(?=([a-z-].*))", line):
            rest = re.sub(r"""'[^']*'|"[^"]*\"""", "TEXT", rest)
            yield shlex.split(re.split(r"""  | # |[|;&<>()'"`\\]""", rest)[0].replace("[", "").replace("]", ""))


def unknown_name(words):
    """Returns the first word of a command line that is neither a command nor an option of that command, or None."""
    path, options, previous = (), set(help_of()[1]), ""
    for word in words:
        if word == "--":
            break
        if re.match(r"--?[A-Za-z]", word):
            if word.split("=")[0] not in options:
                return word
        elif help_of(*path)[0]:
            if help_of(*path, word):
                path += (word,)
                options |= help_of(*path)[1]
            elif not previous.startswith("-"):
                return word if re.match("[a-z]", word) else None  # any other word is a placeholder, which ends the check
        previous = word
    return None


def unknown_names(text):
    """Returns a description of each command line in the text that names an unknown command or option."""
    return ["%s in `ashlar %s`" % (name, " ".join(words)) for words in command_lines(text) if (name := unknown_name(words))]


def main():
    name, *headings = [word for word in sys.argv[1:] if word != "--show"]
    text = page(name, *headings)
    for miss in unknown_names(text):
        print("UNKNOWN: " + miss)
    with Workspace() as workspace, Playground(workspace) as terminal:
        terminal.show = "--show" in sys.argv
        print("ran %d commands and samples" % terminal.follow(text))


if __name__ == "__main__":
    main()
