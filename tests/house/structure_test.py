"""Checks that layers.py, include_cycles.py and entry_access.py report what they are meant to find."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from entry_access import violations
from include_cycles import cycles, graph_of

HERE = pathlib.Path(__file__).resolve().parent


class Structure(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name: str, *includes: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text("".join(f"#include {include}\n" for include in includes))

    def found(self) -> list[list[str]]:
        return [sorted(cycle) for cycle in cycles(graph_of(self.root))]

    def test_a_cycle_of_directories_is_found_although_no_file_includes_itself(self) -> None:
        self.write("clients/cli/a/one.h", '"b/two.h"')
        self.write("clients/cli/b/two.h", '"../c/three.h"')
        self.write("clients/cli/c/three.h")
        self.write("clients/cli/a/leaf.h")
        self.assertEqual(self.found(), [])
        self.write("clients/cli/c/three.cc", '"leaf.h"')
        self.assertEqual(self.found(), [["clients/cli/a/one.h includes b/two.h", "clients/cli/b/two.h includes ../c/three.h",
                                         "clients/cli/c/three.cc includes leaf.h"]])

    def test_decoding_an_entry_or_comparing_its_kind_is_found_outside_the_resolvers(self) -> None:
        shutil.copytree(HERE.parents[1] / "interfaces/kit", self.root / "interfaces/kit")
        for name, code, is_found in (
                ("kernel/core/a.cc", "kit::EntryWalk walk(entry);", True),
                ("kernel/core/a.cc", "kit::summary_of(kit::without_records(entry), now);  // not kit::EntryWalk", False),
                ("kernel/core/a.cc", 'if (versions.front().value_kind != "counter") return;', True),
                ("server/a.h", 'return "set" == versions[0].value_kind;', True),
                ("server/a.h", "writer.blob(version.value_kind);", False),
                ("plugins/storage_engine/lsm/a.cc", "return kit::tag_of(entry) == kit::serial_head.tag;", True),
                ("plugins/storage_engine/lsm/a.cc", "kit::open_serial(entry);", True),
                ("kernel/features/serial/a.cc", "kit::open_serial(entry);", False),
                ("kernel/features/serial/a.cc", "kit::open_entry(entry);", True),
                ("plugins/conflict_resolver/own/a.cc", "kit::open_entry(entry);", False)):
            with self.subTest(name=name, code=code):
                self.write(name)
                (self.root / name).write_text(code)
                self.assertEqual(len(violations(self.root)), int(is_found))
            (self.root / name).unlink()

    def test_a_directory_and_its_subdirectory_form_a_cycle(self) -> None:
        self.write("kernel/host/top.h", '"host/os/clock.h"')
        self.write("kernel/host/os/clock.h", '"host/top.h"')
        self.assertEqual(len(self.found()), 1)

    def test_an_ambiguous_include_resolves_to_the_nearest_header(self) -> None:
        self.write("server/backup/store.h", '"commands/list.h"')
        self.write("clients/cli/backup/store.h")
        self.write("clients/cli/commands/list.h", '"backup/store.h"')
        self.assertEqual(self.found(), [])

    def test_includes_of_a_higher_layer_or_of_nondeterministic_headers_are_reported(self) -> None:
        for top in ("kernel", "server"):
            shutil.copytree(HERE.parents[1] / top, self.root / top)
        wrong = {"kernel/core/ring/up.h": '"node/node.h"', "kernel/core/node/clock.h": "<chrono>",
                 "kernel/core/node/feature.h": '"features/feed/feed.h"', "kernel/features/feed/clock.h": "<chrono>",
                 "kernel/features/feed/other.h": '"features/serial/votes.h"', "kernel/features/serial/up.h": '"host/os/clocks.h"',
                 "kernel/host/os/up.h": '"server/http/http_server.h"', "kernel/host/os/around.h": '"../../../server/http/http_server.h"',
                 "server/planning/clock.h": '"host/os/clocks.h"', "server/inspect/up.h": '"server/http/http_server.h"'}
        for name, include in wrong.items():
            self.write(name, include)
        ran = subprocess.run([sys.executable, HERE / "layers.py", "includes", self.root], capture_output=True, text=True, check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertEqual({line.split(":")[0] for line in ran.stdout.splitlines()[:-1]}, set(wrong))


if __name__ == "__main__":
    unittest.main()
