"""Which nodes answer, which rest after a failure, and under which addresses they are reached."""
from __future__ import annotations

import logging
import threading
from typing import Callable, Dict, List, Optional, Sequence, Set

from ._ring import Ring, readable

REST, REST_MAX = 1.0, 30.0  # seconds after a failure
FAR, FAR_MAX = 30.0, 600.0  # after the silence of an address that has never answered: behind published ports none does
GLANCE = 0.1                # seconds for a connection to such an address once one was silent: at first, and longer at each new try
PATIENCE = 0.25             # seconds that a try has at least
NEVER = float("inf")

log = logging.getLogger("ashlar")
log.addHandler(logging.NullHandler())  # the program decides what is shown


class Rest:
    """Of a node that failed. It is asked last until `until`. Then one call tries it, while others go on without it."""

    __slots__ = ("until", "pause", "tried")

    def __init__(self) -> None:
        self.until, self.pause, self.tried = 0.0, 0.0, True


class Nodes:
    def __init__(self, seeds: Sequence[str], timeout: float, clock: Callable[[], float]) -> None:
        self.named = self.seeds = list(seeds)  # as the program has them, and as they are asked
        self.timeout, self.clock, self.lock = timeout, clock, threading.Lock()
        self.ring = Ring(seeds)
        self.again = NEVER  # when to ask for the ring though its epoch is the same
        self.known: Set[str] = set()  # addresses that have answered
        self.far = False  # one that never did was silent: perhaps none is within reach but those that are known
        self.resting: Dict[str, Rest] = {}
        self.told: Dict[str, float] = {}  # a node whose failure was logged: nothing more is until then
        self.said: Set[str] = set()  # those of which the log says that they fail
        self.silent: Dict[str, float] = {}  # a node that has answered nothing since a call there ended too soon to tell
        self.names: Dict[str, str] = {}  # an address that was found under a name: certificates are for that
        self.looked = -NEVER
        self.rests: Callable[[str], None] = lambda node: None  # told of a node that has failed

    # Names.

    def is_name(self, node: str) -> bool:
        """Whether the program named it, and it may stand for several nodes."""
        return node in self.named and node not in self.names and node not in self.ring.nodes

    def found(self, name: str, addresses: List[str]) -> bool:
        """What the system says of a name. True: each of several addresses is a node of its own from now on."""
        if len(addresses) < 2:
            return False
        with self.lock:
            self.names.update({one: name for one in addresses if one not in self.named})
            at = self.seeds.index(name) if name in self.seeds else len(self.seeds)
            self.seeds = list(dict.fromkeys(self.seeds[:at] + addresses + self.seeds[at + 1:]))
            self.looked, self.ring = self.clock(), self.ring.with_seeds(self.seeds)
        return True

    def look_again(self) -> None:
        """Nobody answers: perhaps the names have other addresses now."""
        if self.seeds is not self.named and self.clock() > self.looked + REST:
            with self.lock:
                self.seeds = self.named
                self.ring = self.ring.with_seeds(self.seeds)

    # Failures.

    def walk(self, key: Optional[bytes], serial: bool) -> List[str]:
        """Whom to ask for a key, one after the other."""
        walk = self.ring.walk(key, serial)
        return self.well_first(walk) if self.resting else walk

    def well_first(self, walk: List[str]) -> List[str]:
        well: List[str] = []
        others: List[str] = []
        now = self.clock()
        for node in walk:
            rest = self.resting.get(node)
            (others if rest and (well or not self.try_again(rest, now)) else well).append(node)
        return well + others

    def try_again(self, rest: Rest, now: float) -> bool:
        """For one call after each pause."""
        if now < rest.until:
            return False
        with self.lock:
            if now < rest.until:
                return False
            rest.until, rest.tried = now + max(self.timeout / 4, PATIENCE) + PATIENCE, True
            return True

    def is_resting(self, node: str) -> bool:
        """Whether others should be asked in its place, and there are some."""
        return node in self.resting and any(one not in self.resting for one in (*self.ring.nodes, *self.ring.seeds))

    def failed(self, node: str, why: str, silent: bool = False) -> None:
        now = self.clock()
        with self.lock:
            rest = self.resting.setdefault(node, Rest())
            if now < rest.until and not rest.tried:
                return  # calls that were under way at the same time
            least, most = REST, REST_MAX
            if silent and node not in self.known:
                self.far, least, most = True, FAR, FAR_MAX
            rest.pause = min(max(2 * rest.pause, least), most)
            rest.until, rest.tried = now + rest.pause, False
        if node in self.ring.nodes:
            self.again = 0.0  # perhaps it has another address: the next node that answers knows
        self.rests(node)
        if now >= self.told.get(node, 0.0):
            self.told[node] = now + 60
            self.said.add(node)
            # One of several addresses of a name is often none: localhost may be ::1, too.
            log.log(logging.INFO if node in self.names and node not in self.known else logging.WARNING, "node %s is failing: %s", node, why)

    def opening(self, node: str) -> float:
        """Seconds that a call waits for a connection. It goes on without the call."""
        if not self.far or not self.known or node in self.known:
            return NEVER
        rest = self.resting.get(node)
        return GLANCE * max(rest.pause / FAR if rest else 1.0, 1.0)

    def unanswered(self, node: str) -> None:
        """A call there ended before the node was late. Where all are so short, nobody else finds out that it hangs."""
        now = self.clock()
        if now - self.silent.setdefault(node, now) >= PATIENCE:
            self.failed(node, "timed out waiting for a response", silent=True)

    def answered(self, node: str) -> None:
        self.silent.pop(node, None)
        if self.resting.pop(node, None) and node in self.said:
            self.said.discard(node)
            log.info("node %s is responding again", node)


__all__ = ["NEVER", "PATIENCE", "Nodes", "log", "readable"]
