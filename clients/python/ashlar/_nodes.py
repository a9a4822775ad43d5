"""Tracks the addresses of the nodes and which of them have failed. A failed node "rests": it is tried last until a pause has passed."""
from __future__ import annotations

import logging
import threading
from typing import Callable, Dict, List, Optional, Sequence, Set

from ._ring import Ring, readable

REST, REST_MAX = 1.0, 30.0  # the first and the longest pause after a failure, in seconds
# The shortest and longest backoff, in seconds, after a timeout at an address that has never responded. Such an address may never be
# reachable, as when the nodes run in containers and advertise their internal addresses.
FAR, FAR_MAX = 30.0, 600.0
# The connection timeout, in seconds, for an address that has never responded. It applies once another such address has timed out, which
# suggests that all of them are unreachable. It grows with each failure.
FAR_OPENING = 0.1
PATIENCE = 0.25             # the shortest timeout of an attempt, in seconds
NEVER = float("inf")

log = logging.getLogger("ashlar")
log.addHandler(logging.NullHandler())  # The application decides what is logged.


class Rest:
    """The backoff state of a failed node. The node is tried last until `until`. Then one call probes it, while the others still avoid it."""

    __slots__ = ("until", "pause", "tried")

    def __init__(self) -> None:
        self.until, self.pause, self.tried = 0.0, 0.0, True


class Nodes:
    def __init__(self, seeds: Sequence[str], timeout: float, clock: Callable[[], float]) -> None:
        # `named` keeps the addresses as they were given, while `seeds` has host names expanded into their addresses.
        self.named = self.seeds = list(seeds)
        self.timeout, self.clock, self.lock = timeout, clock, threading.Lock()
        self.ring = Ring(seeds)
        self.again = NEVER  # when to fetch the ring again even if its epoch has not changed
        self.known: Set[str] = set()  # the addresses that have ever responded
        # Set after a timeout at an address that has never responded. The client may be outside the cluster's network, and able to reach
        # only the `known` addresses.
        self.far = False
        self.resting: Dict[str, Rest] = {}
        self.quiet_until: Dict[str, float] = {}  # for each node, the time until which further failures are not logged
        self.logged_as_failing: Set[str] = set()  # the nodes that were logged as failing and have not recovered
        # For each node, when a call first timed out there; any response removes the entry. This detects a hang even if each call's timeout
        # is too short to do so.
        self.silent: Dict[str, float] = {}
        self.names: Dict[str, str] = {}  # the host name that each address was resolved from, which its certificate must match
        self.looked = -NEVER
        self.rests: Callable[[str], None] = lambda node: None  # called with each node that fails

    # Host names.

    def is_name(self, node: str) -> bool:
        """Whether this is a seed, as the application gave it, that may resolve to several nodes."""
        return node in self.named and node not in self.names and node not in self.ring.nodes

    def found(self, name: str, addresses: List[str]) -> bool:
        """Records the addresses of a host name. Returns True if there are several, which then replace the name as separate seeds."""
        if len(addresses) < 2:
            return False
        with self.lock:
            self.names.update({one: name for one in addresses if one not in self.named})
            at = self.seeds.index(name) if name in self.seeds else len(self.seeds)
            self.seeds = list(dict.fromkeys(self.seeds[:at] + addresses + self.seeds[at + 1:]))
            self.looked, self.ring = self.clock(), self.ring.with_seeds(self.seeds)
        return True

    def look_again(self) -> None:
        """Restores the original seeds when no node responds, so that their host names are resolved again."""
        if self.seeds is not self.named and self.clock() > self.looked + REST:
            with self.lock:
                self.seeds = self.named
                self.ring = self.ring.with_seeds(self.seeds)

    # Failures.

    def walk(self, key: Optional[bytes], serial: bool, tried: Optional[Set[str]] = None) -> List[str]:
        """Returns the nodes to try for a key, in order. Those in `tried` come last. If that is all of them, it is emptied for a new round."""
        walk = self.ring.walk(key, serial)
        if tried and tried.issuperset(walk):
            tried.clear()
        walk = self.well_first(walk) if self.resting else walk
        return sorted(walk, key=tried.__contains__) if tried else walk

    def well_first(self, walk: List[str]) -> List[str]:
        well: List[str] = []
        others: List[str] = []
        now = self.clock()
        for node in walk:
            rest = self.resting.get(node)
            (others if rest and (well or not self.try_again(rest, now)) else well).append(node)
        return well + others

    def try_again(self, rest: Rest, now: float) -> bool:
        """Returns True for only one call after each backoff. That call probes whether the failed node has recovered."""
        if now < rest.until:
            return False
        with self.lock:
            if now < rest.until:
                return False
            rest.until, rest.tried = now + max(self.timeout / 4, PATIENCE) + PATIENCE, True
            return True

    def postpone_probes(self) -> None:
        """Keeps the next request from probing a failed node, because its call has already used up much of its time."""
        with self.lock:
            for rest in self.resting.values():
                rest.until = max(rest.until, self.clock() + PATIENCE)

    def is_resting(self, node: str) -> bool:
        """Whether the node has failed and some other node has not."""
        return node in self.resting and any(one not in self.resting for one in (*self.ring.nodes, *self.ring.seeds))

    def failed(self, node: str, why: str, silent: bool = False) -> None:
        now = self.clock()
        with self.lock:
            rest = self.resting.setdefault(node, Rest())
            if now < rest.until and not rest.tried:
                return  # Calls that were in flight together count as one failure.
            least, most = REST, REST_MAX
            if silent and node not in self.known:
                self.far, least, most = True, FAR, FAR_MAX
            rest.pause = min(max(2 * rest.pause, least), most)
            rest.until, rest.tried = now + rest.pause, False
        if node in self.ring.nodes:
            self.again = 0.0  # The node may have a new address, so fetch the ring from the next node that responds.
        self.rests(node)
        if now >= self.quiet_until.get(node, 0.0):
            self.quiet_until[node] = now + 60
            self.logged_as_failing.add(node)
            # It is normal for one of a name's addresses to have no node, as when localhost also resolves to ::1, so that is not a warning.
            log.log(logging.INFO if node in self.names and node not in self.known else logging.WARNING, "node %s is failing: %s", node, why)

    def opening(self, node: str, share: float = NEVER) -> float:
        """Returns how many seconds a call waits for a connection to the node, if an attempt has `share` seconds. The connection attempt
        continues after the call has moved on."""
        if not self.far or node in self.known:
            return NEVER
        if not self.known:  # One seed has been silent. The others divide the time of two attempts, so that one call can try them all.
            return max(2 * share / max(len(self.seeds) - 1, 1), FAR_OPENING)
        rest = self.resting.get(node)
        return FAR_OPENING * max(rest.pause / FAR if rest else 1.0, 1.0)

    def unanswered(self, node: str) -> None:
        """Records a call whose timeout was too short to show that the node hangs. If the node stays silent through a series of such calls,
        it counts as failed. Otherwise an application with only short timeouts would never detect a hang."""
        now = self.clock()
        if now - self.silent.setdefault(node, now) >= PATIENCE:
            self.failed(node, "timed out waiting for a response", silent=True)

    def answered(self, node: str) -> None:
        self.silent.pop(node, None)
        if self.resting.pop(node, None) and node in self.logged_as_failing:
            self.logged_as_failing.discard(node)
            log.info("node %s is responding again", node)


__all__ = ["NEVER", "PATIENCE", "Nodes", "log", "readable"]
