#!/usr/bin/env python3
"""Writes the files of a folder into a C++ source: embed.py FOLDER SOURCE [DEPENDENCIES]."""

import os
import sys

TYPES = {
    ".html": "text/html; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
}
HEAD = """// Made by embed.py.
#include "server/console/console_file.h"

#include <array>

namespace ashlar::server {
namespace {

"""
TAIL = """
const ConsoleFile* console_file(View path) {
    for (const ConsoleFile& file : files)
        if (file.path == path) return &file;
    return nullptr;
}

}  // namespace ashlar::server
"""
PIECE = 12_000  # Long files are split, because compilers need not accept literals above 64 KiB.


def literal(text: str) -> str:
    """Returns the text as adjacent C++ raw string literals, which the compiler concatenates."""
    pieces = [text[at:at + PIECE] for at in range(0, len(text), PIECE)] or [""]
    return "\n".join('R"___(%s)___"' % piece for piece in pieces)


def main(folder: str, source: str, dependencies: str = "") -> None:
    found = sorted(os.path.join(root, name) for root, _, names in os.walk(folder) for name in names)
    rows = []
    for name in found:
        path = "/" + os.path.relpath(name, folder)
        with open(name, encoding="utf-8") as file:
            text = file.read()
        kind = TYPES[os.path.splitext(name)[1]]
        rows.append('ConsoleFile{"%s", "%s",\n%s}' % ("/" if path == "/index.html" else path, kind, literal(text)))
    with open(source, "w", encoding="utf-8") as out:
        out.write(HEAD + "constexpr std::array files{\n" + ",\n".join(rows) + "};\n\n}  // namespace\n" + TAIL)
    if dependencies:
        with open(dependencies, "w", encoding="utf-8") as out:
            out.write("%s: %s\n" % (source, " ".join(found)))


if __name__ == "__main__":
    main(*sys.argv[1:])
