#!/usr/bin/env python3
"""Describes the system that a build directory was built for.

    packaging/portable/target.py BUILD is_portable | triplet | sysroot      prints one of these facts
"""
import json
import pathlib
import sys
from typing import NamedTuple


class Target(NamedTuple):
    is_portable: bool
    triplet: str  # such as x86_64-linux-gnu
    sysroot: str  # the directory that holds the target's /usr


def target_of(build: pathlib.Path) -> Target:
    return Target(**json.loads((build / "packaging/portable/target.json").read_text()))


if __name__ == "__main__":
    print(getattr(target_of(pathlib.Path(sys.argv[1])), sys.argv[2]))
