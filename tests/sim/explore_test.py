#!/usr/bin/env python3
"""Tests that explore.py records a seed that fails, and that its replay fails until the bug is gone.

usage: explore_test.py EXPLORE ASHLAR_SIM
"""
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

EXPLORE, SIMULATOR = sys.argv[1], str(pathlib.Path(sys.argv[2]).resolve())


class Explore(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.list = pathlib.Path(folder.name, "failed_seeds.txt")
        self.list.write_text("# A comment.\n", encoding="utf-8")
        self.buggy = pathlib.Path(folder.name, "buggy-sim")  # This script runs the simulator with an injected bug: syncs do nothing.
        self.buggy.write_text(f'#!/bin/sh\nexec {shlex.quote(SIMULATOR)} --sabotage 1 "$@"\n', encoding="utf-8")
        self.buggy.chmod(0o755)

    def run_with(self, simulator: object, *words: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([EXPLORE, "--sim", str(simulator), "--list", str(self.list), *words], capture_output=True, text=True, check=False)

    def test_failing_seeds_are_recorded_once_and_their_replay_fails_until_the_bug_is_fixed(self) -> None:
        for _ in range(2):
            found = self.run_with(self.buggy, "--first", "1", "--seeds", "8", "single")
            self.assertEqual(found.returncode, 1, found.stdout)
        failed = re.findall(r"^seed (\d+):", found.stdout, re.MULTILINE)
        self.assertTrue(failed)
        self.assertCountEqual(self.list.read_text(encoding="utf-8").splitlines()[1:], [f"--engine lsm --seed {seed}" for seed in failed])
        self.assertEqual(self.run_with(self.buggy, "--replay").returncode, 1)
        self.assertEqual(self.run_with(SIMULATOR, "--replay").returncode, 0)

    def test_two_runs_start_at_different_random_seeds(self) -> None:
        said = [self.run_with(SIMULATOR, "--seeds", "1", "single").stdout.splitlines()[0] for _ in range(2)]
        self.assertRegex(said[0], r"^== single: 1 seeds from \d{10,}$")
        self.assertNotEqual(said[0], said[1])


unittest.main(argv=sys.argv[:1])
