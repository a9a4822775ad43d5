#!/usr/bin/env python3
"""Checks that each stage of a request uses only its own member of StageStates, and that the rules for writes stay pure.

    stage_state.py ROOT
"""
import pathlib
import re
import sys

REQUEST = "kernel/core/request/"
# For each member, the places that may use it. Admission copies a request's arguments for the serial tables.
OWNERS = {
    "reading": (REQUEST + "coordinator/read/",),
    "planning": (REQUEST + "coordinator/plan/",),
    "writing": (REQUEST + "coordinator/write/",),
    "forwarding": (REQUEST + "coordinator/forward/",),
    "scanning": (REQUEST + "scan/coordinator/",),
    "touching": (REQUEST + "touch/",),
    "serial": ("kernel/features/serial/", REQUEST + "coordinator/admit/"),
}
USE = re.compile(r"\b(?:op|page|whole)(?:\.|->)(" + "|".join(OWNERS) + r")\b")
OTHER_STAGE = re.compile(r'#include "request/coordinator/(?!rules/)')

root = pathlib.Path(sys.argv[1])
problems: list[str] = []
used: set[str] = set()
for path in sorted(path for top in ("kernel", "server") for path in (root / top).rglob("*") if path.suffix in (".cc", ".h")):
    name = str(path.relative_to(root))
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        for member in USE.findall(line):
            used.add(member)
            if not name.startswith(OWNERS[member]):
                problems.append(f"{name}:{number}: `{member}` belongs to {OWNERS[member][0]}")
        if name.startswith(REQUEST + "coordinator/rules/") and OTHER_STAGE.match(line):
            problems.append(f"{name}:{number}: a rule sees only the facts that it is given")
problems += [f"tests/house/stage_state.py: nothing uses `{member}`" for member in sorted(set(OWNERS) - used)]
print("\n".join(problems))
sys.exit(1 if problems else 0)
