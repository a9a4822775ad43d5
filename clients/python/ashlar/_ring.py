"""Routes keys to nodes, using the client's copy of the ring."""
from __future__ import annotations

import bisect
import copy
import random
from typing import Dict, Iterable, List, Mapping, Optional, Sequence, Tuple

from . import _api as api
from ._codec import Fields
from ._token import token

REMEMBERED = 10_000  # the number of keys whose routes are cached


def readable(address: str) -> bool:
    """Whether the address has the form host:port. A node reports no address for a member that it has not heard from since it started."""
    host, _, port = address.rpartition(":")
    return bool(host) and port.isdecimal() and port.isascii() and 0 < int(port) < 65536


def text(data: object) -> str:
    return data.decode(errors="replace") if isinstance(data, bytes) else ""


def centres_of(answer: Fields) -> List[str]:
    """Returns the names of the data centres in a ring response, sorted."""
    return sorted({text(one.get(api.RING_MEMBER_DATACENTRE)) for one in answer.get(api.RING_RESPONSE_MEMBERS) or []})


class Ring:
    """An immutable snapshot of the ring. Without a node's response, it contains only the seeds.

    Malformed members and token ranges (claims) are skipped. The ring is then not `whole`, and should be fetched again.
    """

    def __init__(self, seeds: Sequence[str], answer: Optional[Fields] = None, centre: str = "", reached: Optional[Mapping[str, str]] = None) -> None:
        answer = answer or {}
        members: List[Fields] = answer.get(api.RING_RESPONSE_MEMBERS) or []
        self.epoch: int = answer.get(api.RING_RESPONSE_EPOCH, 0)
        self.addresses: int = answer.get(api.RING_RESPONSE_ADDRESSES, 0)
        self._function = text(answer.get(api.RING_RESPONSE_TOKEN_FUNCTION))
        advertised = [text(one.get(api.RING_MEMBER_ADDRESS)) for one in members]
        if reached:
            advertised = [reached_at(one, reached) for one in advertised]
        usable = [at for at, one in enumerate(advertised) if readable(one)]
        self.nodes: List[str] = list(dict.fromkeys(advertised[at] for at in usable))
        near = {advertised[at] for at in usable if text(members[at].get(api.RING_MEMBER_DATACENTRE)) == centre}
        self._near = near if len(near) < len(self.nodes) else set()
        # If a member of another data centre has no address in the ring, any seed could be that member.
        self._seeds_are_remote = bool(near) and any(
            not readable(address) and text(one.get(api.RING_MEMBER_DATACENTRE)) != centre for address, one in zip(advertised, members))
        self._firsts: List[int] = []
        self._owners: List[str] = []
        claims: List[Fields] = answer.get(api.RING_RESPONSE_CLAIMS) or []
        for one in claims:
            owner, first = one.get(api.RING_CLAIM_OWNER, 0), text(one.get(api.RING_CLAIM_FIRST))
            try:
                if 0 <= owner < len(advertised) and readable(advertised[owner]):
                    self._firsts.append(int(first, 16))
                    self._owners.append(advertised[owner])
            except ValueError:
                pass
        self.whole = len(self.nodes) == len(members) and len(self._firsts) == len(claims)
        self.routed = bool(self._firsts) and self._function in ("xxh3", "key_prefix")
        if not self._firsts:
            self._owners = self.nodes
        tables = {text(one.get(api.RING_TABLE_NAME)): one for one in answer.get(api.RING_RESPONSE_TABLES) or []}
        self.separators: Dict[str, bytes] = {name: one[api.RING_TABLE_GROUP_BY] for name, one in tables.items() if one.get(api.RING_TABLE_GROUP_BY)}
        self.serial = {name for name, one in tables.items() if one.get(api.RING_TABLE_SERIAL)}
        self.found(seeds)

    def found(self, seeds: Sequence[str]) -> None:
        # Seeds are tried last. They are kept so that the client can find a cluster whose nodes all have new addresses.
        self.seeds = [one for one in seeds if one not in self.nodes]
        self._of_claim: Dict[Tuple[int, bool], List[str]] = {}
        self._of_key: Dict[bytes, List[str]] = {}

    def with_seeds(self, seeds: Sequence[str]) -> Ring:
        other = copy.copy(self)
        other.found(seeds)
        return other

    def group_of(self, table: str, key: bytes) -> bytes:
        """Returns the partition key: the key's group, or the whole key if it has none."""
        separator = self.separators.get(table)
        return separator and key.partition(separator)[0] or key

    def group_of_prefix(self, table: str, prefix: bytes) -> Optional[bytes]:
        """Returns the partition key that all keys with this prefix share, or None if they can be in different partitions."""
        group = self.group_of(table, prefix)
        return group if group != prefix else None

    def group_of_all(self, table: str, keys: Iterable[bytes]) -> Optional[bytes]:
        groups = {self.group_of(table, key) for key in keys} if table in self.separators else set()
        return groups.pop() if len(groups) == 1 else None

    def walk(self, key: Optional[bytes], serial: bool = False) -> List[str]:
        """Returns the nodes in the order in which to try them: the key's replicas first, and the local data centre before the others.
        Without a key, the list starts at a random node. In a `serial` table the first replica is the leader, so it comes first in any data
        centre."""
        near_first = not (serial and self._near)
        if key is not None and near_first:
            known = self._of_key.get(key)
            if known:
                return known
        place = self.place(key) if key is not None else None
        if place is None:
            return self._from(random.randrange(len(self._owners))) if self._owners else random.sample(self.seeds, len(self.seeds))
        if len(self._of_key) >= REMEMBERED:
            self._of_key = {}
        assert key is not None
        found = self._from(bisect.bisect_right(self._firsts, place) - 1, near_first)
        if near_first:
            self._of_key[key] = found
        return found

    def is_remote(self, node: str) -> bool:
        """Whether the ring suggests that the node is in another data centre than the program."""
        return bool(self._near) and node not in self._near if node in self.nodes else self._seeds_are_remote

    def place(self, key: bytes) -> Optional[int]:
        """Returns the key's token, or None if the client cannot compute it."""
        if not self.routed:
            return None
        return int.from_bytes(key[:8].ljust(8, b"\0"), "big") if self._function == "key_prefix" else token(key)

    def _from(self, claim: int, near_first: bool = True) -> List[str]:
        known = self._of_claim.get((claim, near_first))
        if not known:
            members = list(dict.fromkeys(self._owners[claim:] + self._owners[:claim] + self.nodes))
            if self._near and near_first:
                members.sort(key=lambda member: member not in self._near)
            known = self._of_claim[claim, near_first] = members + self.seeds
        return known


def reached_at(address: str, reached: Mapping[str, str]) -> str:
    """Translates an advertised address with the `addresses` option, whose keys are either host:port or a host alone."""
    host, _, port = address.rpartition(":")
    other = reached.get(address) or reached.get(host.strip("[]")) or address
    return other if readable(other) else f"{other}:{port}"
