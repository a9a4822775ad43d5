#!/usr/bin/env python3
"""Same seed, same trace, whoever compiled the simulator and how: runs the same seeds with two builds of it."""
import os
import re
import subprocess
import sys

# One of the builds has no optimisation: seeds of clusters take it seconds, and some, as the first one, a minute.
RECIPES = [["--engine", "lsm", "--seeds", "6"],
           ["--engine", "lsm", "--resolver", "last_write_wins", "--nodes", "any", "--partitioner", "any", "--seed", "2", "--seeds", "3"],
           ["--engine", "lsm", "--resolver", "crdt", "--nodes", "any", "--partitioner", "any", "--seed", "2", "--seeds", "3"],
           ["--engine", "lsm", "--nodes", "any", "--partitioner", "any", "--seed", "2", "--seeds", "5"]]


def traces(program, recipe):
    whole = {name: value for name, value in os.environ.items() if name != "ASHLAR_SIM_HALF"}  # The recipes are short already.
    ran = subprocess.run([program, "--jobs", "2", *recipe], capture_output=True, text=True, check=False, env=whole)
    found = re.search(r"traces ([0-9a-f]{16})", ran.stdout)
    if ran.returncode != 0 or not found:
        sys.exit(f"{program} {' '.join(recipe)} ended with {ran.returncode}:\n{ran.stdout}{ran.stderr}")
    return found.group(1)


here, there = sys.argv[1:]
differ = [recipe for recipe in RECIPES if traces(here, recipe) != traces(there, recipe)]
for recipe in differ:
    print("the traces differ:", *recipe)
sys.exit(1 if differ else 0)
