#!/usr/bin/env python3
"""Gives each installed plugin private copies of the shared libraries that it needs beyond those of the system.

    packaging/portable/private_libraries.py BUILD ROOT

This is for libraries such as RocksDB, whose static archives cannot be linked into a module. The copies go into private-MODULE, beside the
plugin directory. They get names of their own, because the dynamic linker would otherwise use a library that is already loaded.
"""
import pathlib
import re
import shutil
import struct
import sys

import bundled
from requirements import LIBRARIES, dynamic_entries, output_of, symbols
from target import Target, target_of

WAIT = "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"
VERSION_NEED = struct.Struct("<IHHII")  # Elf64_Vernaux: the hash, the flags, the index, the name and the next entry


def use_older_wait(file: pathlib.Path) -> None:
    """Binds std::condition_variable::wait to its version from before GCC 12, which differs only in being noexcept."""
    if [name for name, version, _ in symbols(file, "--dyn-syms") if version == "GLIBCXX_3.4.30"] != [WAIT]:
        return
    needs = output_of("readelf", "--wide", "--version-info", file).partition(".gnu.version_r")[2]
    section = int(re.findall(r"Offset: (0x\w+)", needs)[0], 16)
    offsets = {name: section + int(offset, 16) for offset, name in re.findall(r"(\w+): +Name: (\S+)", needs)}
    content = bytearray(file.read_bytes())
    older_hash, _, _, older_name, _ = VERSION_NEED.unpack_from(content, offsets["GLIBCXX_3.4.11"])
    _, flags, index, _, following = VERSION_NEED.unpack_from(content, offsets["GLIBCXX_3.4.30"])
    VERSION_NEED.pack_into(content, offsets["GLIBCXX_3.4.30"], older_hash, flags, index, older_name, following)
    file.write_bytes(content)


def make_private(file: pathlib.Path, run_path: str, directory: pathlib.Path, target: Target) -> None:
    """Copies the libraries that a file needs, and theirs in turn, and makes the file refer to the copies."""
    part = directory.name.removeprefix("private-")
    declared = {f"lib{name}" for library in bundled.libraries(part) for name in library.files}
    needed = [name for name in dynamic_entries(file, "NEEDED") if name not in LIBRARIES]
    for name in needed:
        if name.partition(".so")[0] not in declared:
            sys.exit(f"{file.name} needs {name}, so declare that library for {part} in packaging/portable/bundled.txt")
        copy = directory / name.replace("lib", "libashlar-", 1)
        if not copy.exists():
            directory.mkdir(exist_ok=True)
            places = (pathlib.Path(target.sysroot, place, target.triplet, name) for place in ("usr/lib", "lib"))
            shutil.copyfile(next(place for place in places if place.exists()), copy)
            copy.chmod(0o755)
            use_older_wait(copy)
            output_of("patchelf", "--set-soname", copy.name, copy)
            make_private(copy, "$ORIGIN", directory, target)
    if needed:
        output_of("patchelf", *(word for name in needed for word in ("--replace-needed", name, name.replace("lib", "libashlar-", 1))), file)
        output_of("patchelf", "--set-rpath", run_path, file)


def main() -> None:
    build, root = map(pathlib.Path, sys.argv[1:])
    for module in root.glob("usr/lib/*/ashlar/plugins/*.so"):
        directory = module.parent.with_name(f"private-{module.stem}")
        # The absolute path serves a module that is copied or linked into another plugin directory.
        make_private(module, f"$ORIGIN/../{directory.name}:/{directory.relative_to(root)}", directory, target_of(build))


if __name__ == "__main__":
    main()
