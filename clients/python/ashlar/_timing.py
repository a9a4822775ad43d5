"""Passes the nodes' report on where a request spent its time to the `around` hook of the call that sent it."""
from __future__ import annotations

import contextvars
from typing import NamedTuple, Optional

from . import _api as api
from ._codec import Fields

# For each batch call, the Thrift field IDs of the response's list of items and of an item's Achieved struct, which contains the timing.
ITEMS = {b"multi_get": (api.MULTI_GET_RESPONSE_ITEMS, api.MULTI_GET_ITEM_ACHIEVED),
         b"multi_put": (api.MULTI_PUT_RESPONSE_ITEMS, api.MULTI_PUT_ITEM_ACHIEVED)}


class Timing(NamedTuple):
    """Where a request spent its time in the cluster. Nodes report this if the request was slow or its trace is sampled."""

    seconds: float  # from the request's arrival at the node until the response
    # The cause of the longest wait: queue, disk, stall, network, silent, ring or unknown. It is empty if no wait exceeded a millisecond.
    cause: str
    node: str       # the name of the node where the request waited, or whose response it waited for
    waited: float   # the length of that wait in seconds


class CallName(NamedTuple):
    name: str   # such as get, put or update; each page of a scan is a separate `scan`
    table: str


class Call(CallName):
    """A whole call with all its attempts, as passed to the `around` hook. It contains no key or value.

    When the call has ended, `timing` describes the slowest of its requests for which a node reported one.
    """

    timing: Optional[Timing] = None


OBSERVED: contextvars.ContextVar[Optional[Call]] = contextvars.ContextVar("ashlar_call", default=None)


def note_timing(call: Call, achieved: Optional[Fields]) -> None:
    if not achieved or api.ACHIEVED_SERVER_US not in achieved:
        return
    seconds = achieved[api.ACHIEVED_SERVER_US] / 1e6
    if call.timing is None or seconds > call.timing.seconds:
        call.timing = Timing(seconds, achieved.get(api.ACHIEVED_WAIT_CAUSE, b"").decode(errors="replace"),
                             achieved.get(api.ACHIEVED_WAIT_NODE, b"").decode(errors="replace"), achieved.get(api.ACHIEVED_WAIT_US, 0) / 1e6)


def note_response(call: Call, name: bytes, good: Fields, place: int) -> None:
    """Records the timing in a response. `place` is the field ID of the response's Achieved struct, which contains the timing."""
    if name not in ITEMS:
        return note_timing(call, good.get(place))
    items, achieved = ITEMS[name]
    for item in good.get(items, ()):
        note_timing(call, item.get(achieved))
