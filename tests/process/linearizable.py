"""Checks whether the history of the calls on one key is linearizable.

Each call must take effect at one moment between its start and its response (Herlihy and Wing, "Linearizability", 1990), and the
fencing tokens must rise in that order. The search is that of Wing and Gong, with memoisation of visited states (Lowe, "Testing
for linearizability", 2017). No value is written twice, so a value identifies its write. None means that the key is absent.
"""

import dataclasses
import math

READ = "read"
WRITE = "write"
WRITE_IF = "write_if"  # A compare-and-set that succeeded because it found `expected`.
REFUSED = "refused"  # A compare-and-set that found another value.


@dataclasses.dataclass(frozen=True)
class Call:
    kind: str
    begin: float
    end: float = math.inf  # Infinite for a write with an unknown outcome, which may take effect at any later time or never.
    value: bytes | None = None
    expected: bytes | None = None
    token: int | None = None  # The written_us of `value`, if the response has it.

    def fits(self, there):
        if self.kind == READ:
            return there == self.value
        return self.kind == WRITE or (there == self.expected) == (self.kind == WRITE_IF)


def why_wrong(calls):
    """Returns None if the calls are linearizable, and otherwise a description of the violation."""
    written = {call.value for call in calls if call.kind in (WRITE, WRITE_IF)}
    tokens = {}
    for call in calls:
        if call.kind == READ and call.value is not None and call.value not in written:
            return "%s shows what nobody wrote, or what was said not to be written" % (call,)
        if call.token is not None and tokens.setdefault(call.value, call.token) != call.token:
            return "%s: another answer gave that value the token %d" % (call, tokens[call.value])
    return Search(calls, tokens).why_wrong()


class Search:
    """A depth-first search for a valid order of the calls.

    A state is a tuple of: the number of answered calls that have begun, those of them that have not taken effect yet, the key's
    value, the highest fencing token, and the writes with unknown outcomes that have taken effect.
    """

    def __init__(self, calls, tokens):
        self.answered = sorted((call for call in calls if call.end != math.inf), key=lambda call: call.begin)
        self.unknown = [call for call in calls if call.end == math.inf]
        self.tokens = tokens
        self.seen = {}

    def why_wrong(self):
        furthest = self.advanced(0, (), None, 0, frozenset())
        left = [furthest]
        while left:
            state = left.pop()
            begun, waiting = state[:2]
            if not waiting:
                return None
            if begun - len(waiting) > furthest[0] - len(furthest[1]):
                furthest = state
            left += reversed([one for one in self.after(*state) if self.is_new(one)])
        begun, waiting, there, token, _ = furthest
        return "no order goes beyond %d of %d answers. Then %r is there, the highest token is %d, and none of these leads on:\n%s\nBefore them:\n%s" % (
            begun - len(waiting), len(self.answered), there, token, "\n".join(str(self.answered[at]) for at in waiting),
            "\n".join(str(self.answered[at]) for at in range(max(0, waiting[0] - 8), begun) if at not in waiting))

    def first_end(self, waiting):
        return min((self.answered[at].end for at in waiting), default=math.inf)

    def advanced(self, begun, waiting, there, token, taken):
        """Extends `waiting` by every call that could take effect next, and returns the new search state. A call that changes nothing, such as a
        read, takes effect as soon as it matches the key's value, because delaying it never helps."""
        while begun < len(self.answered) and self.answered[begun].begin <= self.first_end(waiting := self.without_idle(waiting, there)):
            waiting += (begun,)
            begun += 1
        return begun, self.without_idle(waiting, there), there, token, taken

    def without_idle(self, waiting, there):
        return tuple(at for at in waiting if self.answered[at].kind in (WRITE, WRITE_IF) or not self.answered[at].fits(there))

    def after(self, begun, waiting, there, token, taken):
        """Yields each search state that results from applying one more write. Answered writes are tried before those with unknown outcomes."""
        steps = [(self.answered[at], tuple(other for other in waiting if other != at), taken) for at in waiting]
        first_end = self.first_end(waiting)
        steps += [(call, waiting, taken | {at}) for at, call in enumerate(self.unknown) if at not in taken and call.begin <= first_end]
        for call, rest, now_taken in steps:
            own = self.tokens.get(call.value)
            if call.kind in (WRITE, WRITE_IF) and call.fits(there) and (own is None or own > token):
                yield self.advanced(begun, rest, call.value, own or token, now_taken)

    def is_new(self, state):
        """Records a search state, and returns whether it still has to be explored. It does not if an earlier state was the same, except that it
        had applied only a subset of the writes with unknown outcomes. Such writes are optional, so the earlier state already allowed every order
        that this one allows."""
        others = self.seen.setdefault(state[:-1], [])
        if any(taken <= state[-1] for taken in others):
            return False
        others.append(state[-1])
        return True
