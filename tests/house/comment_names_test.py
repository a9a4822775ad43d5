"""Tests that comment_names.py reports names that do not exist, and nothing else."""
import pathlib
import tempfile
import unittest

from comment_names import EXCUSED, digest, misses

OLD = "// See gone.h.\n"
FILES = {
    EXCUSED: f"# A list.\nunchanged.h {digest(OLD)}\nchanged.h {digest(OLD)}\n",
    "unchanged.h": OLD,
    "changed.h": OLD + "int more;\n",
    "base/cup.h": "class Cup { void fill(); };\n",
    "pot.cc": '// base/cup.h, Cup::fill, fill(), std::move\nauto pour = "// text.h";\n/* pot/cup.h,\n Cup::pour, spill() */\n',
    "tool.py": '"""Calls boil()."""\nname = "# text.py"  # tool.py, kettle.py\n',
}


class CommentNames(unittest.TestCase):
    def test_unknown_names_are_reported_with_their_lines(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            for name, text in FILES.items():
                path = pathlib.Path(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
            found = list(misses(pathlib.Path(folder)))
        wanted = [("changed.h:1", "gone.h"), ("pot.cc:3", "pot/cup.h"), ("pot.cc:4", "Cup::pour"), ("pot.cc:4", "spill"),
                  ("tool.py:1", "boil"), ("tool.py:2", "kettle.py")]
        self.assertEqual(found, [f"{where}: a comment names {name}, which does not exist" for where, name in wanted])


if __name__ == "__main__":
    unittest.main()
