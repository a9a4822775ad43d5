"""Key groups and scans.

These cases cover routing by partition key, range scans and paging.
"""
from __future__ import annotations

from typing import Any

import scripted_node
from cases_routing import TOKENS, token_key
from scripted_node import Arrival, Node, Step, answer, error, value
from trial import Trial, case, expect

DAYS = [f"ann/{day:02}" for day in range(1, 21)]
WEEK: dict[str, Any] = {"from_key": "ann/05", "to_key": "ann/12"}
RANGES: list[tuple[dict[str, Any], list[str]]] = [
    ({"prefix": "ann/", **WEEK}, DAYS[4:11]), (WEEK, DAYS[4:11]), ({**WEEK, "reverse": True}, DAYS[10:3:-1]), ({**WEEK, "limit": 4}, DAYS[4:8]),
    ({**WEEK, "limit": 2, "reverse": True}, DAYS[10:8:-1]), ({"from_key": "ann/20"}, ["ann/20", "bob/05"]), ({"to_key": "ann/02"}, ["ann", "ann/01"]),
    ({"from_key": "ann/12", "to_key": "ann/05"}, [])]
SIZE, GROUP = next((size, token_key(size)) for size in range(5, 241) if "/" not in token_key(size) and "\0" not in token_key(size))


def owned_by_the_last(t: Trial, tables: list[dict[str, Any]]) -> None:
    """Builds a ring in which the last node owns a single token, that of the key group GROUP. A request that always goes to that node must
    therefore have been routed by the key group."""
    token = TOKENS[SIZE - 1]
    for node in t.nodes:
        node.ring = {**scripted_node.ring([one.address for one in t.nodes], [(0, 0), (token, len(t.nodes) - 1), (token + 1, 0)]), "tables": tables}
    t.ask("get", key="warm")


def at_the_owner(t: Trial, call: str, do: str, **fields: Any) -> bool:
    """Whether a command is always sent to the last node. It is repeated often enough that a random choice would hit another node."""
    before = [len(node.calls(call)) for node in t.nodes]
    for _ in range(12):
        t.ask(do, **fields)
    return [len(node.calls(call)) > was for node, was in zip(t.nodes, before)] == [False] * (len(t.nodes) - 1) + [True]


def lists(keys: list[str], most: int = 3) -> Step:
    """Serves scans of `keys`, with at most `most` in a page and every second page empty."""
    def step(arrival: Arrival) -> None:
        asked = {name: one.decode("latin-1") if isinstance(one, bytes) else one for name, one in arrival.request.items()}
        found = sorted((key for key in keys if key.startswith(asked.get("prefix", ""))), reverse=asked.get("reverse", False))
        found = [key for key in found if asked.get("from_key", "") <= key < asked.get("to_key", "\xff")]
        page = asked.get("page", "\xff0")
        at = int(page[1:])
        end = at + min(asked["limit"] or most, most) if page[0] == "\xff" else at
        entries = [{"key": key, "values": [] if asked.get("keys_only") else [value(key.upper())], "context": "of " + key} for key in found[at:end]]
        answer(entries=entries, page=("\xfe" if end > at else "\xff") + str(end) if end < len(found) else None)(arrival)
    return step


@case(nodes=3)
def keys_are_routed_by_their_key_group(t: Trial) -> None:
    owned_by_the_last(t, [{"name": "carts", "group_by": "/"}, {"name": "zeros", "group_by": "\0"}])
    for table, key in (("carts", GROUP + "/a/b"), ("carts", GROUP + "/"), ("carts", GROUP), ("carts", GROUP + "/" + "x" * 300), ("zeros", GROUP + "\0a")):
        expect(at_the_owner(t, "get", "get", table=table, key=key), f"a key of {len(key)} bytes in {table} is not asked of the owner of its group")
    for table, key in (("t", GROUP + "/a"), ("zeros", GROUP + "/a"), ("carts", "/" + GROUP)):
        expect(not at_the_owner(t, "get", "get", table=table, key=key), f"a key in {table} is placed by a group that it does not have")
    expect(at_the_owner(t, "put", "operate", table="carts", key=GROUP + "/n", type="counter", steps=[["increment", 1]]), "an increment goes elsewhere")


@case(nodes=3)
def key_that_begins_with_the_separator(t: Trial) -> None:
    """A key that begins with the separator is its own partition key, rather than a member of a group with an empty name."""
    owned_by_the_last(t, [{"name": "t", "group_by": GROUP[0]}])
    expect(at_the_owner(t, "get", "get", key=GROUP), "it is not asked of its own owner")


@case(nodes=3)
def scans_and_batches_are_routed_by_their_key_group(t: Trial) -> None:
    """The table is created while the program is running, so the library must learn its separator from a newer ring."""
    owned_by_the_last(t, [])
    for node in t.nodes:
        node.epoch, node.ring = 2, {**node.ring, "tables": [{"name": "t", "group_by": "/"}]}
    t.ask("get", key="warm")
    keys = [GROUP + "/a", GROUP + "/b", GROUP]
    expect(at_the_owner(t, "scan", "scan", prefix=GROUP + "/"), "a list goes elsewhere")
    expect(at_the_owner(t, "scan", "count", from_key=keys[0], to_key=keys[1]), "a range within the group goes elsewhere")
    expect(at_the_owner(t, "multi_get", "get_many", keys=keys), "a batch of reads goes elsewhere")
    expect(at_the_owner(t, "multi_put", "put_many", items=[[key, "tea"] for key in keys]), "a batch of writes goes elsewhere")


@case(values="text")
def ranges_select_their_keys(t: Trial) -> None:
    t.nodes[0].does(scan=[lists(["ann", *DAYS, "bob/05"])])
    for asked, wanted in RANGES:
        found = t.ask("scan", **asked)
        expect(found == [[key, key.upper()] for key in wanted], f"{asked} gives {found}")
        expect(t.ask("keys", **asked) == wanted, f"{asked} gives other keys than entries")
    expect(t.ask("count", **WEEK) == 7 and t.ask("count", prefix="ann/") == 20, "another count")
    expect(t.calls("scan")[-1].request.get("keys_only"), "the values came for a count")


@case(values="text")
def scan_stops_at_its_limit(t: Trial) -> None:
    t.nodes[0].does(scan=[lists(DAYS, most=1000)])
    expect(t.ask("keys", prefix="ann/", limit=5, reverse=True) == DAYS[:-6:-1], "other keys")
    expect([one.request["limit"] for one in t.calls("scan")] == [5], "more was asked for than is wanted")
    t.ask("keys", prefix="ann/", limit=-1, fails="rejected")


@case(values="text")
def pages_are_full_and_can_be_resumed(t: Trial) -> None:
    """Pages have the requested size whatever the node's page size is, and the token for the next page is URL-safe."""
    for reverse in (True, False):
        t.nodes[0].does(scan=[lists(DAYS, 3 if reverse else 1000)])
        pages: list[list[str]] = []
        after: dict[str, str] = {}
        while len(pages) < 10:
            page = t.ask("page", prefix="ann/", from_key="ann/03", limit=7, reverse=reverse, **after)
            pages.append([key for key, _ in page["entries"]])
            if page["next"] is None:
                break
            expect(page["next"].replace("-", "").replace("_", "").isalnum(), f"{page['next']!r} is not fit for a URL")
            after = {"after": page["next"]}
        wanted = DAYS[:1:-1] if reverse else DAYS[2:]
        expect(pages == [wanted[:7], wanted[7:14], wanted[14:]], f"the pages are {pages}")
    before = len(t.calls("scan"))
    t.ask("page", prefix="ann/", limit=7, after="no page!", fails="rejected")
    expect(len(t.calls("scan")) == before, "what is no page was sent")


@case()
def remove_all_uses_the_contexts_of_the_scan(t: Trial) -> None:
    """remove_all scans, and removes each key with the causal context from the scan, so that concurrent writes survive."""
    t.nodes[0].does(scan=[lists(DAYS)], remove=[answer(), answer(found=False), answer()])
    expect(t.ask("remove_all", prefix="ann/", from_key="ann/05", to_key="ann/10") == 4, "not the number of those that were there")
    removed = [(one.request["key"].decode(), one.request.get("context", b"").decode()) for one in t.calls("remove")]
    expect(removed == [(key, "of " + key) for key in DAYS[4:9]], f"removed {removed}")
    t.ask("remove_all", prefix="", fails="rejected")
    expect(len(t.calls("remove")) == 5, "without a prefix the whole table was removed")
    t.nodes[0].does(remove=[answer(), answer(), error("NO_SPACE")])
    said = t.ask("remove_all", prefix="ann/", fails="unavailable")["detail"]
    expect("2 keys were removed" in said, f"the error does not say how far it came: {said}")


@case()
def create_table_with_key_groups(t: Trial) -> None:
    admin = Node()
    expect(t.ask("create_table", name="carts", group_by="/", ttl_s=60, admin=admin.address) is True, "the table is not new")
    asked = admin.calls("set_table")[0].request
    admin.close()
    expect((asked["name"], asked["create"]) == (b"carts", True), f"it asked for {asked}")
    expect({one["name"]: one["text"] for one in asked["settings"]} == {b"group-by": b"/", b"ttl": b"60s"}, f"it asked for {asked}")
