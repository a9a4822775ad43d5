"""Tests that python_imports.py finds a cycle however its imports are written, and accepts a package without a cycle."""
import pathlib
import tempfile
import unittest

from python_imports import find_cycle

ACYCLIC = {
    "__init__.py": "from .pot import Pot\n",
    "pot.py": "import os\nfrom . import cup\nfrom .shelf.tin import Tin\n",
    "cup.py": "",
    "shelf/__init__.py": "",
    "shelf/tin.py": "from .. import cup\n",
}


def cycle_with(changes: dict[str, str]) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        package = pathlib.Path(folder, "tea")
        for name, text in {**ACYCLIC, **changes}.items():
            (package / name).parent.mkdir(parents=True, exist_ok=True)
            (package / name).write_text(text)
        return find_cycle(package)


class PythonImports(unittest.TestCase):
    def test_a_package_without_a_cycle_passes(self) -> None:
        self.assertEqual(cycle_with({}), [])

    def test_a_cycle_is_found_with_every_form_of_import_statement(self) -> None:
        for text in ("from .pot import Pot", "from . import pot", "import tea.pot", "from tea.pot import Pot", "from tea import pot as other",
                     "def fill():\n    from .pot import Pot", "if TYPE_CHECKING:\n    from .pot import Pot"):
            with self.subTest(text):
                self.assertEqual(set(cycle_with({"cup.py": text})), {"tea.cup", "tea.pot"})

    def test_a_cycle_through_the_init_module_is_listed_in_import_order(self) -> None:
        self.assertEqual(cycle_with({"shelf/tin.py": "from .. import Pot"}), ["tea", "tea.pot", "tea.shelf.tin", "tea"])

    def test_a_directory_without_modules_is_an_error(self) -> None:
        with tempfile.TemporaryDirectory() as folder, self.assertRaises(FileNotFoundError):
            find_cycle(pathlib.Path(folder))


if __name__ == "__main__":
    unittest.main()
