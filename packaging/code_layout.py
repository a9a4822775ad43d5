#!/usr/bin/env python3
"""Reorders the code of ashlard and its busiest plugins by a profile, so that the hot paths stay in the CPU's caches.

    packaging/code_layout.py BUILD [--command ASHLAR]

This is the last step of `tools/setup release`. LLVM's BOLT (the package bolt-N) makes instrumented copies, which serve `ashlar bench` in
playgrounds on loopback. BOLT then moves the frequently run code together. The results replace the files in BUILD once they have passed a
check. Without BOLT, or on a CPU other than x86-64, the script says so and changes nothing. Decision 79 has the reasons.

It uses the oldest installed BOLT from version 16 on, or the one in the directory ASHLAR_BOLT.
"""
import argparse
import contextlib
import os
import pathlib
import platform
import re
import shlex
import shutil
import struct
import subprocess
import sys
import tempfile
import time
from typing import Iterator, Union

TESTED_BOLT = 16
DAEMON = "server/main/ashlard"
HOT = (DAEMON, "plugins/storage_engine_lsm.so", "plugins/conflict_resolver_dotted_version_vector.so")
MIX = ("--mix", "read=50,update=30,insert=10,modify=10")
# The options of each playground, and of its benchmark runs. With four nodes, no node is a replica of every key, so the profile also
# includes forwarded writes.
TRAINING = (
    (("--nodes", "3"), (("-c", "3"), ("-c", "32"), ("-c", "16", "--sync", "always"))),
    (("--nodes", "1"), (("-c", "1"), ("-c", "32"), ("-c", "16", "--sync", "always"))),
    (("--nodes", "4", "--secure"), (("-c", "16"),)),
)
# Identical functions are not folded, because a backtrace would then name the wrong one.
LAYOUT = ("-reorder-blocks=ext-tsp", "-reorder-functions=hfsort+", "-split-functions", "-split-all-cold", "-split-eh",
          "-update-debug-sections", "-use-gnu-stack", "-no-huge-pages")
# A dummy note section. Its unusual alignment makes the linker give it a program header of its own, which forbid_code_on_stack() reuses.
SPARE_NOTE = '.section .note.ashlar,"a",@note\n.balign 8\n.long 4,0,1\n.asciz "Ash"\n.section .note.GNU-stack,"",@progbits\n'
PT_NOTE, PT_GNU_STACK, READ_WRITE = 4, 0x6474E551, 6
PROGRAM_HEADER = struct.Struct("<IIQQQQQQ")
Word = Union[str, pathlib.Path]


class Failed(Exception):
    pass


def run(*words: Word, cwd: Union[pathlib.Path, None] = None, given: str = "") -> str:
    ran = subprocess.run(words, cwd=cwd, input=given, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise Failed(f"`{shlex.join(map(str, words))[:300]}` exited with {ran.returncode}:\n{(ran.stdout + ran.stderr)[-2000:]}")
    return ran.stdout


def find_bolt(libraries: pathlib.Path = pathlib.Path("/usr/lib")) -> Union[pathlib.Path, None]:
    """Returns the directory with BOLT's programs. Debian and Ubuntu have one for each version of LLVM; other systems have them on the PATH."""
    if "ASHLAR_BOLT" in os.environ:
        places = [pathlib.Path(os.environ["ASHLAR_BOLT"])]
    else:
        versions = sorted(int(one.name[5:]) for one in libraries.glob("llvm-*") if one.name[5:].isdigit())
        places = [libraries / f"llvm-{version}/bin" for version in versions if version >= TESTED_BOLT]
        places += map(pathlib.Path, os.get_exec_path())
    return next((place for place in places if (place / "llvm-bolt").exists() and (place / "merge-fdata").exists()), None)


def is_tested(bolt: pathlib.Path) -> bool:
    said = subprocess.run([bolt / "llvm-bolt", "--version"], capture_output=True, text=True, check=False).stdout
    return re.search(rf"LLVM version {TESTED_BOLT}\.", said) is not None


def is_laid_out(file: pathlib.Path) -> bool:
    return ".note.bolt_info" in run("readelf", "--section-headers", "--wide", file)


def tree_of(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Creates a directory tree with a copy of all plugins and a place for the daemon."""
    (folder / DAEMON).parent.mkdir(parents=True)
    (folder / "plugins").mkdir()
    for module in build.glob("plugins/*.so"):
        shutil.copy(module, folder / "plugins")
    return folder


def link_again(build: pathlib.Path, name: str, out: pathlib.Path, note: pathlib.Path) -> None:
    """Repeats the build's link command, adding the relocations that BOLT needs to move functions."""
    words = shlex.split(run("ninja", "-C", build, "-t", "commands", "-s", name))
    words[words.index("-o") + 1] = str(out)
    run(*words, "-Wl,--emit-relocs", note, cwd=build)


def forbid_code_on_stack(file: pathlib.Path) -> None:
    """Makes the stack non-executable again, by writing a PT_GNU_STACK program header over the header of the spare note section.
    BOLT has reused the original PT_GNU_STACK header for its new code. If BOLT added a header instead, strip would break the file."""
    with open(file, "r+b") as elf:
        head = elf.read(64)
        (first,), (count,) = struct.unpack_from("<Q", head, 32), struct.unpack_from("<H", head, 56)
        for at in range(first, first + count * PROGRAM_HEADER.size, PROGRAM_HEADER.size):
            elf.seek(at)
            kind, *_, alignment = PROGRAM_HEADER.unpack(elf.read(PROGRAM_HEADER.size))
            if kind == PT_NOTE and alignment == 8:
                elf.seek(at)
                elf.write(PROGRAM_HEADER.pack(PT_GNU_STACK, READ_WRITE, 0, 0, 0, 0, 0, 16))
                return
    raise Failed(f"{file.name} has no spare program header among its {count}")


def sources_of(file: pathlib.Path) -> dict[str, tuple[int, str]]:
    """Maps each function with a unique name to its address and to the source file that the debug symbols give for that address."""
    found: dict[str, list[int]] = {}
    for line in run("nm", "--defined-only", file).splitlines():
        address, kind, name = line.split(maxsplit=2)
        if kind in "tT" and name.startswith("_ZN6ashlar") and "." not in name:
            found.setdefault(name, []).append(int(address, 16))
    single = {name: places[0] for name, places in found.items() if len(places) == 1}
    lines = run("addr2line", "-e", file, given="".join(f"{address:x}\n" for address in single.values())).splitlines()
    return {name: (address, line.rpartition(":")[0]) for (name, address), line in zip(single.items(), lines)}


def check_debug_symbols(before: pathlib.Path, after: pathlib.Path) -> None:
    old, new = sources_of(before), sources_of(after)
    moved = [name for name in old if name in new and new[name][0] != old[name][0]]
    # A few mismatches are normal, because a function may begin with an inlined instruction that BOLT has reordered.
    wrong = [name for name in moved if new[name][1] != old[name][1]]
    if not moved or len(wrong) > len(moved) // 10:
        raise Failed(f"of {len(moved)} functions that were moved in {after.name}, the debug symbols name another source for {len(wrong)}. "
                     "BOLT 16 can update DWARF 4, not 5: compile with -gdwarf-4")


@contextlib.contextmanager
def playground(command: pathlib.Path, tree: pathlib.Path, options: tuple[str, ...]) -> Iterator[pathlib.Path]:
    """Runs a playground and yields its environment file. Memtables and caches are small, so that the profile includes flushes and disk
    reads."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=tree))
    log = folder / "told"
    settings = (f"plugins.directory={tree / 'plugins'}", "sync.mode=interval", "storage_engine.lsm.memtable_bytes=8MiB",
                "storage_engine.lsm.block_cache_bytes=1MiB")
    with open(log, "w", encoding="utf-8") as told:
        nodes = subprocess.Popen([command, "playground", "--json", "--keep", folder / "nodes", "--ashlard", tree / DAEMON, *options,
                                  *(word for setting in settings for word in ("--set", setting))],
                                 stdin=subprocess.DEVNULL, stdout=told, stderr=subprocess.STDOUT)
    try:
        until = time.monotonic() + 120
        while not log.read_text().endswith("}\n"):
            if nodes.poll() is not None or time.monotonic() > until:
                raise Failed(f"a playground did not start:\n{log.read_text()[-2000:]}")
            time.sleep(0.1)
        yield folder / "nodes/env"
    finally:
        nodes.terminate()  # The nodes write their profiles when they exit.
        nodes.wait()
    shutil.rmtree(folder)


def serve_load(command: pathlib.Path, environment: pathlib.Path, options: tuple[str, ...]) -> None:
    """Runs a short benchmark, which fails if it reads a wrong value."""
    run("sh", "-c", '. "$0" && exec "$@"', environment, command, "bench", *MIX, "--keys", "3000", "--spread", "uniform", "--for", "2s", *options)


def serve_other_tables(command: pathlib.Path, environment: pathlib.Path) -> None:
    """Exercises key group scans and serial tables, because BOLT treats code that is missing from the profile as cold, like error
    handling."""
    run("sh", "-ec", """. "$0"
        "$1" table create seats --resolver serial
        "$1" table create carts --group-by /
        for n in $(seq 20); do "$1" put -t carts ann/$n value; done
        for n in $(seq 300); do "$1" scan -t carts --prefix ann/ --limit 20; done""", environment, command)
    serve_load(command, environment, ("-t", "seats", "--conditional"))


def lay_out(bolt: pathlib.Path, build: pathlib.Path, command: pathlib.Path, work: pathlib.Path) -> None:
    linked, counting, done = (tree_of(build, work / name) for name in ("linked", "counting", "done"))
    run("as", "-o", work / "note.o", given=SPARE_NOTE)
    for name in HOT:
        link_again(build, name, linked / name, work / "note.o")
        run(bolt / "llvm-bolt", linked / name, "-instrument", "-o", counting / name,
            f"--instrumentation-file={work / pathlib.Path(name).name}", "--instrumentation-file-append-pid")
        (counting / name).chmod(0o755)  # ashlard refuses a plugin that other users can write to.
    for nodes, loads in TRAINING:
        with playground(command, counting, nodes) as environment:
            for load in loads:
                serve_load(command, environment, load)
    with playground(command, counting, ("--nodes", "3")) as environment:
        serve_other_tables(command, environment)
    for name in HOT:
        counts = sorted(work.glob(f"{pathlib.Path(name).name}.*.fdata"))
        if not counts:
            raise Failed(f"no node has written a profile for {name}")
        (work / "profile").write_text(run(bolt / "merge-fdata", *counts))
        run(bolt / "llvm-bolt", linked / name, "-o", done / name, f"-data={work / 'profile'}", *LAYOUT)
        (done / name).chmod(0o755)
        forbid_code_on_stack(done / name)
        check_debug_symbols(linked / name, done / name)
    # Test the files after stripping them, as the packages do.
    stripped = tree_of(build, work / "stripped")
    for name in HOT:
        run("strip", "--strip-unneeded", "-o", stripped / name, done / name)
    with playground(command, stripped, ("--nodes", "3")) as environment:
        serve_load(command, environment, ())
    for name in HOT:
        os.replace(done / name, build / name)


def main() -> int:
    words = argparse.ArgumentParser(description="Lays out the code of a release build by a profile.")
    words.add_argument("build", type=pathlib.Path)
    words.add_argument("--command", type=pathlib.Path, help="the ashlar command that generates the load (default: that of the build)")
    given = words.parse_args()
    build = given.build.resolve()
    bolt = find_bolt()
    if platform.machine() != "x86_64" or bolt is None:
        print("The code stays as it was linked and uses a little more CPU time. "
              f"Optimising its layout requires x86-64 and llvm-bolt {TESTED_BOLT} or later.")
        return 0
    for name in [name for name in os.environ if name.startswith("ASHLAR")]:
        del os.environ[name]  # The benchmark must not reach a real cluster that these variables name.
    try:
        if not all(is_laid_out(build / name) for name in HOT):
            print("optimising the code layout with a profile (about two minutes)", flush=True)
            with tempfile.TemporaryDirectory(prefix="layout-", dir=build) as work:
                lay_out(bolt, build, (given.command or build / "clients/cli/ashlar").resolve(), pathlib.Path(work))
    except (Failed, OSError) as why:
        print(f"packaging/code_layout.py: {why}\nThe programs still work as they were linked. To skip this step, pass --no-layout to tools/setup.",
              file=sys.stderr)
        # The layout is only an optimisation, so a version of BOLT that behaves differently must not fail the build.
        return 1 if is_tested(bolt) else 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
