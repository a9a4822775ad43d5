"""Checks that oldest_python.py finds what Python 3.9 cannot run, and accepts what it can."""
import unittest

from oldest_python import findings

POSTPONED = "from __future__ import annotations\n"


class OldestPython(unittest.TestCase):
    def test_newer_code_is_found(self):
        for source in ("def f(path: Path | Text): pass", "def f() -> list[A | B]: pass", "class A:\n  b: B | None", POSTPONED + "Key = str | bytes",
                       "match a:\n  case 1: pass", "zip(a, b, strict=True)", "@dataclasses.dataclass(slots=True)\nclass A: pass", "import tomllib",
                       "from typing import Self", "itertools.pairwise(a)"):
            with self.subTest(source):
                self.assertEqual(len(findings(source)), 1)

    def test_code_that_is_old_enough_or_never_evaluated_is_accepted(self):
        for source in (POSTPONED + "def f(path: Path | None) -> A | B: pass", "flags = os.O_RDWR | os.O_CREAT", "a: dict[str, int] = b | c",
                       "if TYPE_CHECKING:\n  from typing import Self", "zip(a, b)"):
            with self.subTest(source):
                self.assertEqual(findings(source), [])


if __name__ == "__main__":
    unittest.main()
