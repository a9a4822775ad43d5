"""Reads the sessions that libraries up to 0.15.0 have divided into siblings, which merge into the whole. The next save makes them one value.

Each part has its name in "part". The head lists those names in "parts", and says in "written" how many of the parts preceded it.
"""
from __future__ import annotations

from ._calls import Calls
from ._entry import VALUE, Entry
from ._rules import Steps
from ._session_records import COMPRESSED, Record
from ._values import STRICT

POLLS, POLL_PAUSE = 20, 0.25  # how often, and at what interval in seconds, a reader looks for missing parts while nothing is being written


def lacks_parts(entry: Entry[Record]) -> bool:
    """Whether the siblings are only a fragment of a session. A head may outlive the parts that preceded it, because a concurrent save
    can replace them, but that save then leaves a whole session beside it."""
    if not any(one[VALUE].startswith(COMPRESSED) for one in entry._versions) or (entry.value or {}).get("ended"):
        return False
    siblings = entry.siblings
    present = {one.get("part") for one in siblings}
    heads = [one for one in siblings if "part" not in one]
    is_pending = any(not present.issuperset(one.get("parts", [])[one.get("written", 0):]) for one in heads)
    return is_pending or not any(present.issuperset(one.get("parts", ())) for one in heads)


def wait_for_parts(calls: Calls[Record], entry: Entry[Record]) -> Steps[Entry[Record]]:
    """Reads the entry again until its session is whole. If the missing parts do not arrive, their save has failed, and the session ends."""
    polls = 0
    while lacks_parts(entry):
        if polls == POLLS:
            entry.value = {"life": (entry.value or {})["life"], "ended": True}
            yield from calls.save(entry, None, None, None)
            break
        yield POLL_PAUSE
        written, entry = entry.written, (yield from calls.get(entry.key, None, None, STRICT))
        polls = polls + 1 if entry.written == written else 0
    return entry
