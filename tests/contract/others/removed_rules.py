"""Removes each safety rule of bulk loads from the lsm engine in turn, and checks that the contract suite then fails.

usage: removed_rules.py ASHLAR_PLUGIN_TEST BUILD

flawed_engine.cc breaks the rules that a wrapper can break, and this script reaches those inside the engine. It compiles one copy of the
sources, in which an environment variable selects the rule that is removed.
"""
from __future__ import annotations

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

from suites import SMALL

ENGINE = pathlib.Path(__file__).resolve().parents[3] / "plugins/storage_engine/lsm"
# By rule: a file, an expression in it, and what takes the place of that expression.
RULES = {
    "the file's name is synced": ("bulk_load.cc", 'context_.disk.sync_directory("")', "Result<void>()"),
    "the reserve stays free": ("bulk_load.cc", "context_.tuning.disk_reserve_bytes", "0"),
    "entries are sorted": ("bulk_load.cc", "before(builder->last_key(), key)", "true"),
    "a retirement cancels a load": ("lsm.cc", "maintenance_->cancel_loads(retirement.table, retirement.tokens)", "void()"),
    "a discarded block cancels a load": ("lsm.cc", "maintenance_->cancel_loads(h.table, h.tokens)", "void()"),
    "a commit in progress is cancelled": ("maintenance_load.cc", "load_.error.has_value()", "false"),
    "an abandoned file is removed": ("maintenance_load.cc", "load.file.path.empty()", "true"),
    "the oldest write is 0": ("maintenance_load.cc", "facts.oldest = 0", "facts.oldest = facts.through"),
    "a file has a sequence of its own": ("maintenance_load.cc", "facts.through = state_.skip_sequence()", "facts.through = state_.applied"),
    "a commit takes a sequence": ("maintenance_load.cc", "next.loaded_at = state_.skip_sequence()", "next.loaded_at = state_.applied"),
    "reads ignore earlier marks": ("lookup.cc", "version.loaded_at", "0"),
    "writes inherit no earlier mark": ("memtable_inserter.cc", "held->is_whole(loaded_at)", "held->is_whole(0)"),
    "a running compaction keeps its place": ("compaction.cc", "begins_before_end && ends_after_beginning", "false"),
    "a retracted file leaves the manifest": ("maintenance.cc", "edit.removed.push_back(file->facts().number)", "void()"),
    "a replayed drop keeps later range tombstones": ("state.cc", "h.file == 0 && h.sequence <= sequence", "true"),
    "a start on a full disk skips used sequences": ("recovery.cc", "out_.state->applied < highest", "false"),
    "a load gets a turn": ("maintenance.cc", "keeps_turn_for_load()", "false"),
    "a load that stops asking loses its turn": ("maintenance_load.cc", "load->turns_kept -= 1", "0"),
}
SWITCH = """#include <cstdlib>
#include <string_view>
static bool is_removed(std::string_view rule) { return rule == std::getenv("REMOVED_RULE"); }
"""


def build_module(build: str, directory: pathlib.Path) -> pathlib.Path:
    sources = directory / "lsm"
    shutil.copytree(ENGINE, sources)
    for rule, (name, code, without) in RULES.items():
        text = (sources / name).read_text()
        if text.count(code) != 1:
            sys.exit(f"{name} must contain `{code}` exactly once: update the rule that {rule}")
        (sources / name).write_text(text.replace(code, f'(is_removed("{rule}") ? ({without}) : ({code}))'))
    (directory / "all.cc").write_text(SWITCH + "".join(f'#include "{path}"\n' for path in sorted(sources.glob("*.cc"))))
    with open(f"{build}/compile_commands.json") as file:
        command = next(one["command"] for one in json.load(file) if "storage_engine_lsm.so" in one["output"])
    words = [word for word in shlex.split(command) if word != "ccache"]
    flags = [word for word in words if word.startswith(("-I", "-D", "-std", "-fvis")) and not word.endswith("/lsm")]
    module = directory / "storage_engine_lsm.so"
    archives = [str(path) for path in pathlib.Path(build).glob("libchecksum-*.a")]
    subprocess.run([words[0], *flags, "-w", "-fPIC", "-shared", "-o", module, directory / "all.cc", *archives, "-llz4"], cwd=build, check=True)
    module.chmod(0o755)
    return module


def passes(program: str, module: pathlib.Path, rule: str) -> bool:
    options = [*SMALL.replace("disk_reserve_bytes=0", "disk_reserve_bytes=1MiB").split(), "--gtest_filter=*EngineLoad*", "--gtest_fail_fast"]
    done = subprocess.run([program, module, *options], capture_output=True, text=True, env={**os.environ, "REMOVED_RULE": rule})
    started = [line.split()[-1] for line in done.stdout.splitlines() if line.startswith("[ RUN ")]
    failed = [line.split()[3].rstrip(",") for line in done.stdout.splitlines() if line.startswith("[  FAILED  ] Engines")]
    if not started:
        sys.exit(done.stdout + done.stderr)
    print(f"{rule or 'nothing is removed'}: {(failed or started[-1:])[0] + ' fails' if done.returncode else 'the suite passes'}", flush=True)
    return done.returncode == 0


def main() -> int:
    program, build = (os.path.abspath(word) for word in sys.argv[1:])
    with tempfile.TemporaryDirectory() as directory:
        module = build_module(build, pathlib.Path(directory))
        wrong = sum(passes(program, module, rule) != (rule == "") for rule in ["", *RULES])
    print(f"{len(RULES)} rules, {wrong} wrong verdicts")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
