"""The linearizability checker (linearizable.py) accepts correct histories and rejects incorrect ones."""

import dataclasses
import itertools
import math
import random
import unittest

from linearizable import READ, REFUSED, WRITE, WRITE_IF, Call, why_wrong

A, B, C = b"a", b"b", b"c"
NEVER = math.inf

RIGHT = {
    "one of two wins": [Call(WRITE_IF, 1, 4, A), Call(REFUSED, 2, 3), Call(READ, 5, 6, A)],
    "who began later came first": [Call(WRITE, 1, 4, A, token=8), Call(WRITE, 2, 3, B, token=7), Call(READ, 5, 6, A, token=8)],
    "a write without an answer lands late": [Call(WRITE, 1, NEVER, A), Call(READ, 2, 3), Call(READ, 4, 5, A)],
    "a write without an answer never lands": [Call(WRITE, 1, NEVER, A), Call(WRITE_IF, 2, 3, B)],
    "a write that nobody read explains a refusal": [Call(WRITE, 1, NEVER, A), Call(REFUSED, 2, 3)],
    "made again after a removal": [Call(WRITE_IF, 1, 2, A), Call(WRITE_IF, 3, 4, None, A), Call(WRITE_IF, 5, 6, B)],
}
WRONG = {
    "two winners": [Call(WRITE_IF, 1, 4, A), Call(WRITE_IF, 2, 3, B)],
    "no winner": [Call(REFUSED, 1, 4), Call(REFUSED, 2, 3)],
    "a lost write": [Call(WRITE, 1, 2, A), Call(READ, 3, 4)],
    "an old value": [Call(WRITE, 1, 2, A), Call(WRITE, 3, 4, B), Call(READ, 5, 6, A)],
    "reads that go back": [Call(WRITE, 1, NEVER, A), Call(READ, 2, 3, A), Call(READ, 4, 5)],
    "a write made twice": [Call(WRITE, 1, NEVER, A), Call(READ, 2, 3, A), Call(WRITE, 4, 5, B), Call(READ, 6, 7, A)],
    "a removed value comes back": [Call(WRITE, 1, 2, A), Call(WRITE, 3, 4, None), Call(READ, 5, 6, A)],
    "a refused value is there": [Call(WRITE, 1, 2, A), Call(REFUSED, 3, 4, B), Call(READ, 5, 6, B)],
    "a value before its write": [Call(READ, 1, 2, A), Call(WRITE, 3, NEVER, A)],
    "a token that falls": [Call(WRITE, 1, 2, A, token=8), Call(WRITE, 3, 4, B, token=7)],
    "a token that stays": [Call(WRITE_IF, 1, 4, A, token=8), Call(WRITE_IF, 2, 3, B, A, token=8)],
    "a token that falls over a removal": [Call(WRITE, 1, 2, A, token=8), Call(WRITE, 3, 4, None), Call(WRITE, 5, 6, B), Call(READ, 7, 8, B, token=7)],
    "two tokens of one value": [Call(WRITE, 1, 2, A, token=7), Call(READ, 3, 4, A, token=8)],
}


def history(chance, count, overlap, unknown_share):
    """Returns a random history of a correct store, in which call `n` takes effect at time n."""
    out, values = [], [None]
    for now in range(1, count + 1):
        begin, end = now - chance.uniform(0, overlap), now + chance.uniform(0, overlap)
        kind, expected = chance.choice((READ, WRITE, WRITE_IF)), chance.choice(values[-2:])
        value = None if chance.random() < 0.2 else b"%d" % now
        if kind == READ:
            out.append(Call(READ, begin, end, values[-1], token=values[-1] and int(values[-1])))
        elif kind == WRITE_IF and expected != values[-1]:
            out.append(Call(REFUSED, begin, end, expected=expected))
        elif chance.random() < unknown_share:
            out.append(Call(kind, begin, NEVER, value, expected))
            values += [value] * chance.randrange(2)
        else:
            out.append(Call(kind, begin, end, value, expected, value and now))
            values.append(value)
    return out


def has_order_by_trying_all(calls):
    tokens = {call.value: call.token for call in calls if call.token}
    for order in itertools.permutations(calls):
        if any(later.end < earlier.begin for earlier, later in itertools.combinations(order, 2)):
            continue
        there, highest = None, 0
        for at, call in enumerate(order):
            if all(rest.end == NEVER for rest in order[at:]):
                return True
            if not call.fits(there):
                break
            if call.kind in (WRITE, WRITE_IF):
                if tokens.get(call.value, math.inf) <= highest:
                    break
                there, highest = call.value, tokens.get(call.value, highest)
        else:
            return True
    return False


class LinearizabilityChecker(unittest.TestCase):
    def test_correct_histories_are_accepted(self):
        for name, calls in RIGHT.items():
            self.assertIsNone(why_wrong(calls), name)

    def test_incorrect_histories_are_rejected(self):
        for name, calls in WRONG.items():
            self.assertIsNotNone(why_wrong(calls), name)

    def test_the_checker_agrees_with_brute_force_on_short_histories(self):
        chance, verdicts = random.Random(1), []
        for _ in range(300):
            calls = history(chance, 6, 1.5, 0.3)
            at, by = chance.randrange(6), chance.uniform(-6, 6)
            calls[at] = dataclasses.replace(calls[at], begin=calls[at].begin + by, end=calls[at].end + by)
            verdicts.append(has_order_by_trying_all(calls))
            self.assertEqual(why_wrong(calls) is None, verdicts[-1], calls)
        self.assertGreater(min(verdicts.count(True), verdicts.count(False)), 30)

    def test_the_checker_finds_one_stale_read_at_the_end_of_a_long_history(self):
        calls = history(random.Random(2), 1000, 4, 0.02)
        self.assertIsNone(why_wrong(calls))
        old = next(call for call in calls[900:] if call.kind == READ and call.value)
        self.assertIn(repr(old.value), why_wrong([*calls, dataclasses.replace(old, begin=2000, end=2001)]))


if __name__ == "__main__":
    unittest.main()
