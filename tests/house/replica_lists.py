#!/usr/bin/env python3
"""The kernel asks a replicator for a preference list only through ring::place_replicas, which keeps machines apart: with a list
from elsewhere one part of a node would take other nodes for the owners of a key than the rest.

    replica_lists.py ROOT
"""
import pathlib
import re
import sys

# The second describes clusters without machines, and wraps the replicator itself. The third only passes calls on.
EXCUSED = {"kernel/core/ring/machines.cc", "server/planning/ring_simulation.cc", "kernel/host/plugins/serialised_replicator.h"}

root = pathlib.Path(sys.argv[1])
found = [f"{path.relative_to(root)}:{number}: call ring::place_replicas instead"
         for top in ("kernel", "server") for path in sorted((root / top).rglob("*.[ch]*"))
         if path.suffix in (".cc", ".h") and str(path.relative_to(root)) not in EXCUSED
         for number, line in enumerate(path.read_text().splitlines(), 1) if re.search(r"(?i)replicator\w*(\(.*\))?(\.|->)walk\(", line)]
print("\n".join(found))
sys.exit(1 if found else 0)
