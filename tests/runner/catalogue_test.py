"""Tests how tools/test turns names into tests and build targets, with the real tests of the build directory given as its argument."""
import contextlib
import io
import os
import pathlib
import sys
import unittest
import unittest.mock

from catalogue import ROOT, Catalogue, UnknownName, declared_targets
from main import classes_of, has_time_for, main, out_of_turn, quick_set, read_list, whole_tests, with_substitute

os.environ.pop("ASHLAR_LEFT_OUT", None)
CATALOGUE = Catalogue(pathlib.Path(sys.argv.pop(1)).resolve(), lambda targets: None)


def listed(*options: str) -> set[str]:
    """Returns the tests and process cases that tools/test --list prints with these options."""
    # A real Run would wait for the lock of the run that started this test.
    with unittest.mock.patch("main.Run"), unittest.mock.patch("main.BUILD", CATALOGUE.build), unittest.mock.patch.dict(os.environ):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            assert main([*options, "--list"]) == 0
    return {line.strip() for line in output.getvalue().splitlines() if not line.startswith("extended check")}


class Names(unittest.TestCase):
    def test_a_suite_selects_all_cases_of_its_tests(self) -> None:
        selection = CATALOGUE.select(["contract"])
        self.assertIn("contract engine", selection)
        self.assertNotIn("unit kernel", selection)
        self.assertEqual(set(selection.values()), {None})

    def test_a_file_selects_only_its_cases_and_builds_only_its_program(self) -> None:
        for names, directory in (["tests/unit/node/watermark_test.cc"], ROOT), (["watermark_test.cc"], ROOT / "tests/unit/node"):
            selection = CATALOGUE.select(names, directory)
            self.assertEqual(CATALOGUE.targets(selection), ["tests/unit/kernel_test"])
            self.assertEqual({pattern.split(".")[0] for pattern in selection["unit kernel"] or () if "*" not in pattern}, {"Watermarks"})

    def test_a_directory_selects_the_cases_of_several_programs(self) -> None:
        selection = CATALOGUE.select(["tests/unit/request"])
        self.assertTrue(selection["unit kernel"] and selection["unit features"])
        self.assertEqual(CATALOGUE.select(["tests/unit/kit"]), {"unit kit": None})

    def test_the_path_of_a_script_selects_the_test_that_runs_it(self) -> None:
        self.assertEqual(CATALOGUE.select(["tests/house/links.py"]), {"house links": None})

    def test_a_class_name_does_not_select_other_classes_that_begin_with_it(self) -> None:
        cases = CATALOGUE.select(["cases_restarts.UnderLoad"])["process"] or ()
        self.assertEqual({case.rpartition(".")[0] for case in cases}, {"cases_restarts.UnderLoad"})

    def test_a_process_test_builds_extra_targets_only_if_it_needs_them(self) -> None:
        for name, targets in ("cases_calls", []), ("tests/process/cases_libraries_feed.py", ["daemons"]), ("cases_prefix", ["package"]):
            self.assertEqual(declared_targets(CATALOGUE.select([name])["process"] or set()), targets)

    def test_cases_that_appear_during_the_build_are_selected(self) -> None:
        complete = CATALOGUE.select(["cases_memory"])
        CATALOGUE.process_cases.remove("cases_memory.Memory.test_python")
        built: list[str] = []
        self.assertEqual(CATALOGUE.select_after_building(["cases_memory"], ROOT, built.extend), complete)
        self.assertEqual(built, ["daemons"])

    def test_a_client_case_runs_with_every_library(self) -> None:
        case = CATALOGUE.client_cases[0]
        self.assertEqual(CATALOGUE.select([case]), dict.fromkeys(["python", "python asyncio", "go", "node", "java", "cpp"], {case}))

    def test_selecting_a_whole_test_overrides_a_selection_of_its_cases(self) -> None:
        for names in ["Watermarks", "unit kernel"], ["unit kernel", "Watermarks"]:
            self.assertEqual(CATALOGUE.select(names), {"unit kernel": None})

    def test_a_parameterised_case_is_found_by_the_name_under_which_it_is_reported(self) -> None:
        for name in "Engines/EngineCrash.AtEveryCall/lsm", "Engines/EngineCrash AtEveryCall/lsm":
            self.assertLessEqual({"*/EngineCrash.AtEveryCall/*", "EngineCrash.AtEveryCall/*"}, CATALOGUE.select([name])["contract engine"] or set())

    def test_a_file_in_a_test_library_selects_the_program_in_the_same_directory(self) -> None:
        self.assertTrue(CATALOGUE.select(["tests/unit/plugins/conflict_resolver/allocations_test.cc"])["unit resolvers"])

    def test_a_test_of_an_extended_check_cannot_be_selected(self) -> None:
        for name in "tests/process/cases_rocksdb.py", "cases_mixed", "packages":
            with self.subTest(name), self.assertRaisesRegex(UnknownName, "extended check"):
                CATALOGUE.select([name])

    def test_an_unknown_name_is_an_error_with_advice(self) -> None:
        for name, advice in ("Watermark", "did you mean 'Watermarks'"), ("tsan", "tools/check tsan"), ("README.md", "no suite"), ("", "no suite"):
            with self.subTest(name), self.assertRaisesRegex(UnknownName, advice):
                CATALOGUE.select([name])

    def test_ci_runs_every_test_of_the_quick_set(self) -> None:
        self.assertLess(CATALOGUE.select(quick_set()[0]).keys(), CATALOGUE.regular().keys())


class Turns(unittest.TestCase):
    def test_each_slow_test_exists_and_runs_once_in_three_commits(self) -> None:
        for name in read_list("slowest.txt"):
            self.assertIn(name, classes_of(CATALOGUE.process_cases).union(CATALOGUE.regular()))
            self.assertEqual(sum(name not in out_of_turn(commits) for commits in (7, 8, 9)), 1, name)

    def test_only_the_classes_that_are_out_of_turn_are_left_out(self) -> None:
        with unittest.mock.patch.dict(os.environ, ASHLAR_LEFT_OUT="sim days,cases_samples.Samples"):
            remaining = Catalogue(CATALOGUE.build, CATALOGUE.make).process_cases
        self.assertEqual(classes_of(CATALOGUE.process_cases) - classes_of(remaining), {"cases_samples.Samples"})

    def test_the_two_runs_of_ci_have_no_test_in_common_and_miss_only_those_that_are_out_of_turn(self) -> None:
        slow = read_list("slowest.txt")[0]
        with unittest.mock.patch("main.out_of_turn", return_value=[slow]):
            first, second, everything = listed(), listed("--check"), listed("--all")
        self.assertEqual(first & second, {"process"})
        self.assertEqual(everything - first - second, {slow})

    def test_a_test_or_class_of_which_only_some_cases_are_selected_is_not_whole(self) -> None:
        case = min(CATALOGUE.select(["cases_calls.Binary"])["process"] or ())
        selection = CATALOGUE.select(["Watermarks", "unit kit", case, "cases_cli.Verbs"])
        self.assertEqual(whole_tests(CATALOGUE, selection), ["unit kit", "cases_cli.Verbs"])

    def test_an_extended_check_starts_unless_it_might_exceed_a_given_limit(self) -> None:
        for allowed, expected in (None, True), (4800, True), (4000, False), (0, False):
            self.assertEqual(has_time_for(10, 3000, allowed), expected)

    def test_a_shorter_check_is_added_only_if_no_chosen_check_fits(self) -> None:
        due = [("tsan", 12), ("mixed", 10), ("large", 9), ("twin", 3), ("fuzz", 3)]
        for minutes_left, added in (12, []), (10, []), (5, [("twin", 3)]), (2, []):
            self.assertEqual(with_substitute(due[:2], due, lambda minutes, left=minutes_left: minutes <= left), due[:2] + added)

    def test_a_malformed_limit_is_refused_before_anything_runs(self) -> None:
        with unittest.mock.patch.dict(os.environ, ASHLAR_SECONDS_ALLOWED="80m"), contextlib.redirect_stderr(io.StringIO()) as errors:
            with unittest.mock.patch("main.Run", side_effect=AssertionError("a run was started")):
                self.assertEqual(main(["--check"]), 2)
        self.assertIn("80m", errors.getvalue())

    def test_a_full_run_ignores_inherited_filters(self) -> None:
        with unittest.mock.patch.dict(os.environ, ASHLAR_LEFT_OUT="cases_samples.Samples", ASHLAR_SIM_HALF="1"):
            # A real Run would wait for the lock of the run that started this test.
            with unittest.mock.patch("main.Run"), unittest.mock.patch("main.BUILD", CATALOGUE.build), contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertEqual(main(["--full", "--list"]), 0)
            self.assertNotIn("ASHLAR_SIM_HALF", os.environ)
        self.assertIn("cases_samples.Samples.", output.getvalue())
        self.assertIn("extended check arm64\n", output.getvalue())


if __name__ == "__main__":
    unittest.main()
