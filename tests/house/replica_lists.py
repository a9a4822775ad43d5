#!/usr/bin/env python3
"""Checks that the kernel gets preference lists only through ring::ReplicaPlacer, which puts replicas on different machines. Code
that called the replicator directly would disagree with the rest of the node about the replicas of a key.

    replica_lists.py ROOT
"""
import pathlib
import re
import sys

# Files that may call the replicator. machines.cc implements ReplicaPlacer, ring_simulation.cc models clusters without machines, and
# serialised_replicator.h only forwards calls.
EXCUSED = {"kernel/core/ring/machines.cc", "server/planning/ring_simulation.cc", "kernel/host/plugins/serialised_replicator.h"}

root = pathlib.Path(sys.argv[1])
found = [f"{path.relative_to(root)}:{number}: use ring::ReplicaPlacer instead"
         for top in ("kernel", "server") for path in sorted((root / top).rglob("*.[ch]*"))
         if path.suffix in (".cc", ".h") and str(path.relative_to(root)) not in EXCUSED
         for number, line in enumerate(path.read_text().splitlines(), 1) if re.search(r"(?i)replicator\w*(\(.*\))?(\.|->)walk\(", line)]
print("\n".join(found))
sys.exit(1 if found else 0)
