#!/usr/bin/env python3
"""Checks that the kernel, the server and the storage engines read entries only through the functions of kit/entry_access.h, and that they do not
interpret a resolver's names for its kinds of values. Otherwise the contract in ashlar/conflict_resolver.h would no longer say all that they rely on.

    entry_access.py ROOT
"""
import pathlib
import re
import sys

CHECKED = ("kernel", "server", "plugins/storage_engine")
# Whatever these headers of the kit declare is for resolvers alone, unless it is listed below.
DECODING_HEADERS = ("entry.h", "resolve.h", "serial_entry.h", "single_version.h")
ALLOWED = {"resolver_tag", "tag_of", "actors_in", "has_records", "without_records", "with_expiry", "time_of"}
# These files create bytes in a stored format, and may use the names that match the pattern.
OWNERS = {
    "kernel/features/serial/": r"Serial\w+|\w+_serial|\w*serial_record|serial_head|is_earlier",
    "kernel/core/ledger/agreed.cc": r"SerialEntry",  # It needs only the limit for times.
    "kernel/core/tables/request_records.cc": r"entry_format_with_records|request_records?_\w+",
    "kernel/core/tables/hint_record.cc": r"entry_format",
}
DECLARATION = re.compile(r"^(?:(?:class|struct) (\w+)|inline constexpr (.*)|inline .*?(\w+)\()", re.MULTILINE)
KIND_COMPARED = re.compile(r"\bvalue_kind\s*(?:[!=]=|\.(?:starts_with|ends_with|find|compare)\b)|[!=]=\s*[\w.>()\[\]-]*\bvalue_kind\b")


def decoding_names(root: pathlib.Path) -> set[str]:
    names: set[str] = set()
    for header in DECODING_HEADERS:
        for kind, constants, function in DECLARATION.findall((root / "interfaces/kit" / header).read_text(encoding="utf-8")):
            names.update(re.findall(r"(\w+)(?: =|\{)", constants) if constants else [kind or function])
    return names - ALLOWED


def violations(root: pathlib.Path) -> list[str]:
    forbidden = decoding_names(root)
    found = []
    for path in sorted(path for top in CHECKED for path in (root / top).rglob("*") if path.suffix in (".cc", ".h")):
        name = path.relative_to(root).as_posix()
        owned = "|".join(pattern for owner, pattern in OWNERS.items() if name.startswith(owner))
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            code = line.partition("//")[0]
            found += [f"{name}:{number}: kit::{used} is for resolvers; read entries through kit/entry_access.h"
                      for used in re.findall(r"\bkit::(\w+)", code) if used in forbidden and not re.fullmatch(owned, used)]
            if KIND_COMPARED.search(code):
                found.append(f"{name}:{number}: only the resolver knows what a value_kind means; ask the resolver instead")
    return found


if __name__ == "__main__":
    sys.exit("\n".join(violations(pathlib.Path(sys.argv[1]))) or None)
