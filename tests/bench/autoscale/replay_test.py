#!/usr/bin/env python3
"""Replays generated traces through the real advice and autoscaler. The argument is the program bench-autoscale."""

import json
import math
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

import replay
import survey
import traces

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
DAY = 1440


def waves(days, seed):
    """Returns a daily wave with noise."""
    noise = random.Random(seed)
    return [(1.2 - math.cos(minute / DAY * 2 * math.pi)) * noise.gauss(1000, 40) for minute in range(days * DAY)]


def with_peaks(trace):
    """Adds a peak to each evening, which rises within 45 minutes to three times the highest ordinary load."""
    return [count + 5000 * max(0, min(1, (minute % DAY - 1000) / 45, (1200 - minute % DAY) / 45)) for minute, count in enumerate(trace)]


def run(policy, loads, **model):
    return replay.replay(PROGRAM, policy, loads, replay.Model(**model))


class Policies(unittest.TestCase):
    def test_the_cluster_follows_a_daily_wave_without_moving_data_back_and_forth(self):
        loads = replay.scaled(waves(3, seed=1), replay.Model())
        for data_gb, targets in (60, (1.35, 4, 3)), (600, (1.5, 35, 2)):
            score = run("ashlar", loads, data_gb=data_gb).score
            for found, target in zip(score, targets):
                self.assertLessEqual(found, target, score)
            self.assertLess(score.machine_hours, run("static", loads).score.machine_hours)

    def test_a_steep_peak_overloads_the_cluster_only_briefly(self):
        loads = replay.scaled(with_peaks(waves(3, seed=2)), replay.Model())
        for data_gb, minutes_most in (60, 15), (600, 35):
            self.assertLessEqual(run("ashlar", loads, data_gb=data_gb).score.overloaded_minutes_a_day, minutes_most)

    def test_no_shape_of_traffic_costs_much_more_than_a_static_cluster_or_moves_three_copies_a_day(self):
        for number, shape in enumerate(traces.SHAPES):
            for policy, data_gb, seed in ("ashlar", 60, 100), ("ashlar", 600, 102), ("chart", 60, 105):
                model = replay.Model(data_gb=data_gb, move_mb_s=(30, 60, 100)[number % 3])
                with self.subTest(shape=shape, policy=policy, data_gb=data_gb):
                    found = survey.outcome(PROGRAM, policy, shape, seed, model)
                    self.assertLessEqual(found.cost, survey.COST_MOST)
                    self.assertLessEqual(found.copies_moved_a_day, survey.COPIES_MOST)

    def test_the_chart_follows_a_daily_wave_too(self):
        result = run("chart", replay.scaled(waves(2, seed=5), replay.Model()))
        self.assertEqual(result.score.overloaded_minutes_a_day, 0)
        self.assertLess(result.score.machine_hours, 1.35)

    def test_bursts_that_are_over_before_a_node_can_help_move_no_data(self):
        self.assertEqual(run("ashlar", ([1.5] * 55 + [6] * 5) * 24).score.copies_moved_a_day, 0)

    def test_a_cluster_does_not_shrink_below_what_its_bursts_need(self):
        result = run("ashlar", [7] * 60 + ([1] * 17 + [7] * 3) * 30)
        self.assertEqual((result.nodes[-1], result.score.overloaded_minutes_a_day), (12, 0))

    def test_a_provisioned_volume_overloads_the_cluster_only_until_its_limit_is_known(self):
        loads = replay.scaled(waves(2, seed=3), replay.Model())
        result = run("ashlar", loads, bottleneck="disk")
        self.assertTrue(all(load <= nodes for load, nodes in zip(loads[DAY:], result.nodes[DAY:])))
        self.assertLess(result.score.machine_hours, 1.7)

    def test_with_three_racks_the_size_is_a_multiple_of_three(self):
        self.assertEqual({nodes % 3 for nodes in run("ashlar", replay.scaled(waves(2, seed=4), replay.Model()), racks=3).nodes}, {0})

    def test_a_spike_of_two_minutes_starts_no_machine(self):
        loads = [1.7] * 60 + [9] * 2 + [1.7] * 60
        self.assertEqual(max(run("ashlar", loads).machines), 3)

    def test_machines_that_come_too_late_are_released(self):
        machines = run("ashlar", [1.7] * 60 + [3] * 4 + [1.7] * 240).machines
        self.assertEqual((max(machines), machines[-1]), (4, 3))

    def test_a_static_cluster_has_the_score_that_follows_from_the_trace(self):
        # Half of the day needs 12 nodes and half needs 3, and ten minutes exceed the capacity.
        loads = [7.2] * 710 + [12.5] * 10 + [1] * 720
        ideal = 710 * 12 + 10 * 21 + 720 * 3
        self.assertEqual(run("static", loads).score, (12 * DAY / ideal, 10, 0))


class Command(unittest.TestCase):
    def replay(self, content):
        with tempfile.TemporaryDirectory() as directory:
            trace, picture = pathlib.Path(directory, "trace.csv"), pathlib.Path(directory, "chart.svg")
            trace.write_bytes(content)
            done = subprocess.run([replay.__file__, trace, "--build", PROGRAM.parents[3], "--chart", picture, "--json", "--data-gb", "60"],
                                  capture_output=True, text=True, check=False)
            if done.returncode == 0:
                self.assertEqual(len(xml.etree.ElementTree.parse(picture).findall(".//{*}polyline")), 2)
            return done

    def test_files_from_spreadsheets_give_the_same_result(self):
        plain = "minute,requests\n" + "".join(f"{minute},{100 + minute}\n" for minute in range(120))
        expected = json.loads(self.replay(plain.encode()).stdout)["runs"]
        self.assertEqual([one["policy"] for one in expected], ["ashlar", "chart", "static"])
        for content in (plain.replace("\n", "\r\n").encode("utf-8-sig"), plain.replace(",", ";").encode(), plain.replace(",", "\t").encode("utf-16"),
                        plain.split("\n", 1)[1].encode() + b"\n\n"):
            self.assertEqual(json.loads(self.replay(content).stdout)["runs"], expected)

    def test_a_file_that_is_no_trace_is_refused_with_the_line(self):
        for content, message in (b"0,1\n2,1\n", "line 2"), (b"0,1\n1,many\n", "line 2"), (b"0,nan\n", "line 1"), (b"0,1,200\n", "line 1"), (b"", "15 minutes"):
            done = self.replay(content)
            self.assertEqual(done.returncode, 2, content)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()
