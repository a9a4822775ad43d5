"""What clients asked of one key and were told, and whether one order explains it.

Each call takes effect at one moment between its begin and its answer (Herlihy and Wing, "Linearizability", 1990), and in that
order the fencing tokens rise. The search is that of Wing and Gong, which remembers where it has been (Lowe, "Testing for
linearizability", 2017). No value is written twice, so a value names its write; None is "nothing is there".
"""

import dataclasses
import math

READ = "read"
WRITE = "write"
WRITE_IF = "write_if"  # made, since `expected` was there
REFUSED = "refused"    # a write_if that found something else


@dataclasses.dataclass(frozen=True)
class Call:
    kind: str
    begin: float
    end: float = math.inf  # of a write whose outcome nobody knows: it takes effect at any later time, or never
    value: bytes | None = None
    expected: bytes | None = None
    token: int | None = None  # written_us of `value`, where the answer has it

    def fits(self, there):
        if self.kind == READ:
            return there == self.value
        return self.kind == WRITE or (there == self.expected) == (self.kind == WRITE_IF)


def why_wrong(calls):
    """None if one order explains all of them; else words that show where none does."""
    written = {call.value for call in calls if call.kind in (WRITE, WRITE_IF)}
    tokens = {}
    for call in calls:
        if call.kind == READ and call.value is not None and call.value not in written:
            return "%s shows what nobody wrote, or what was said not to be written" % (call,)
        if call.token is not None and tokens.setdefault(call.value, call.token) != call.token:
            return "%s: another answer gave that value the token %d" % (call, tokens[call.value])
    return Search(calls, tokens).why_wrong()


class Search:
    """A state is: how many answered calls have begun, which of them wait to take effect, the value, the highest token, and
    which writes of unknown outcome have taken effect."""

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
        """With every call that may come next. What changes nothing and fits now has no better moment, so it is done."""
        while begun < len(self.answered) and self.answered[begun].begin <= self.first_end(waiting := self.without_idle(waiting, there)):
            waiting += (begun,)
            begun += 1
        return begun, self.without_idle(waiting, there), there, token, taken

    def without_idle(self, waiting, there):
        return tuple(at for at in waiting if self.answered[at].kind in (WRITE, WRITE_IF) or not self.answered[at].fits(there))

    def after(self, begun, waiting, there, token, taken):
        """The states that one more write leads to; answered writes first."""
        steps = [(self.answered[at], tuple(other for other in waiting if other != at), taken) for at in waiting]
        first_end = self.first_end(waiting)
        steps += [(call, waiting, taken | {at}) for at, call in enumerate(self.unknown) if at not in taken and call.begin <= first_end]
        for call, rest, now_taken in steps:
            own = self.tokens.get(call.value)
            if call.kind in (WRITE, WRITE_IF) and call.fits(there) and (own is None or own > token):
                yield self.advanced(begun, rest, call.value, own or token, now_taken)

    def is_new(self, state):
        """A search that came here with fewer writes of unknown outcome can do all that this one can: they need never take effect."""
        others = self.seen.setdefault(state[:-1], [])
        if any(taken <= state[-1] for taken in others):
            return False
        others.append(state[-1])
        return True
