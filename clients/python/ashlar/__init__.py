"""The Python client for Ashlar, a distributed key-value store.

    import ashlar
    cups = ashlar.connect("n1,n2,n3").table("cups", values="text")
    cups["ann"] = "tea"
    print(cups["ann"])

`ashlar.aio` has the same calls for asyncio.
"""
from ._entry import Entry
from ._feed import Change
from ._increment import Count
from ._lists import Page
from ._locks import Lock
from ._rules import Event
from ._timing import Call, Timing
from ._version import VERSION as __version__
from .blocking import Counter, Map, Register, Set, Store, Subscription, Table, connect
from .errors import AshlarError, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable

__all__ = ["AshlarError", "Call", "Change", "Count", "Counter", "Entry", "Event", "KeyTaken", "Lock", "LockLost", "Map", "NotANumber", "NotAuthorized",
           "OutOfBounds", "OutcomeUnknown", "Overflow", "Page", "Register", "Rejected", "Set", "SiblingsError", "Store", "Subscription", "Table", "Timing",
           "Unavailable", "__version__", "connect"]
