"""Tests which changes make a test run again after it has passed."""
import os
import pathlib
import sys
import tempfile
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))

import passed
import turns


def keys_for_seed_halves(key):
    """Returns the distinct keys for all seeds, for the first half and for the second."""
    keys = set()
    for half in "", "1", "2":
        with unittest.mock.patch.dict(os.environ, ASHLAR_SIM_HALF=half):
            keys.add(key())
    return keys - {None}


class SeedHalves(unittest.TestCase):
    def keys_of_program(self, contents):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.enterContext(unittest.mock.patch("passed.ROOT", folder))
        (folder / "program").write_bytes(b"\x7fELF")
        self.enterContext(unittest.mock.patch("passed.program_bytes", return_value=contents))
        return keys_for_seed_halves(lambda: passed.test_key([str(folder / "program")]))

    def test_the_simulator_runs_again_for_the_other_half(self):
        self.assertEqual(len(self.keys_of_program(b"ASHLAR_SIM_HALF")), 3)

    def test_other_programs_do_not_run_again(self):
        self.assertEqual(len(self.keys_of_program(b"")), 1)

    def test_extended_checks_do_not_run_again(self):
        self.assertEqual(len(keys_for_seed_halves(lambda: turns.key("packages"))), 1)


unittest.main()
