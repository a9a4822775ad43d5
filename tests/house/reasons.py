#!/usr/bin/env python3
"""Checks that the Thrift API, the kernel and the description of the HTTP API know the same reasons for errors.

    reasons.py ROOT
"""
import json
import pathlib
import re
import sys
from collections.abc import Iterator

THRIFT = "interfaces/thrift/ashlar.thrift"
HEADER = "kernel/core/wire/reason.h"
OPENAPI = "server/http_api/openapi.json"
# These members of the enum have no name, and never reach a client.
UNNAMED = ("unknown", "general")


def body(pattern: str, text: str) -> str:
    found = re.search(pattern + r"[^{;]*\{(.*?)\}", re.sub(r"//.*", "", text), re.DOTALL)
    return found[1] if found else ""


def documented(description: str) -> list[str]:
    """Returns the reasons that the schema Error lists in prose. An enum would make generated clients reject a later reason."""
    reason = json.loads(description)["components"]["schemas"]["Error"]["properties"].get("reason", {})
    listed = re.search(r": (\w+(?:, \w+)*)\.", reason.get("description", ""))
    return listed[1].split(", ") if listed else []


def problems(thrift: str, header: str, description: str) -> Iterator[str]:
    constants = re.findall(r'^const string REASON_(\w+) = "(.*)"', thrift, re.MULTILINE)
    if not constants:
        yield f"{THRIFT}: there are no REASON_* constants"
    yield from (f'{THRIFT}: REASON_{name} must be "{name.lower()}"' for name, text in constants if text != name.lower())
    members = re.findall(r"(\w+)[^,]*,?", body(r"enum class Reason\b", header))
    names = re.findall(r'"(\w*)"', body(r"\bnames\b", header))
    if names != ["" if member in UNNAMED else member for member in members]:
        yield f"{HEADER}: the names must be those of the enum's members, in the same order"
    wanted = {text for _, text in constants}
    for file, found in (HEADER, set(members) - set(UNNAMED)), (OPENAPI, set(documented(description))):
        yield from (f"{file}: the reason {name} of {THRIFT} is missing" for name in sorted(wanted - found))
        yield from (f"{file}: the reason {name} is not in {THRIFT}" for name in sorted(found - wanted))


if __name__ == "__main__":
    found_problems = list(problems(*(pathlib.Path(sys.argv[1], name).read_text(encoding="utf-8") for name in (THRIFT, HEADER, OPENAPI))))
    print("\n".join(found_problems))
    sys.exit(1 if found_problems else 0)
