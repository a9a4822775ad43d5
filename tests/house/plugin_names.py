#!/usr/bin/env python3
"""Checks that no code outside plugins/ compares anything with the name of a bundled plugin. Such code should test a capability, so that
other people's plugins get the same treatment. Choosing a plugin by its name, as a default does, is allowed.

    plugin_names.py ROOT
"""
import pathlib
import re
import sys

SUFFIXES = {".cc", ".h", ".py", ".js", ".go"}
# The client libraries' in-memory stores may compare plugin names, because they imitate the bundled resolvers.
EXCUSED = ("clients/python/ashlar/_memory", "clients/node/lib/memory", "clients/go/memory")

root = pathlib.Path(sys.argv[1])
names = "|".join(sorted(path.name for path in (root / "plugins").glob("*/*") if path.is_dir()))
literal = rf"""["'](?:{names})["']"""
comparison = re.compile(rf"(?:[!=]=|\bcase\b|\bin \()\s*(?:[\w:]+\()?{literal}|{literal}\)?\s*[!=]=")
found = []
for top in ("interfaces", "kernel", "server", "clients"):
    for path in sorted((root / top).rglob("*")):
        name = path.relative_to(root).as_posix()
        if path.suffix not in SUFFIXES or not path.is_file() or name.startswith(EXCUSED) or re.search(r"_test\.|/tests?/|/node_modules/", name):
            continue
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            # A revocation list has entries of the kind "serial", which stands for a certificate's serial number.
            if comparison.search(line) and name != "interfaces/kit/revocation.h":
                found.append(f"{name}:{number}: test a capability instead of a plugin's name (see interfaces/kit/released_plugins.h)")
print("\n".join(found))
sys.exit(1 if found else 0)
