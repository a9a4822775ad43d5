"""Other operations of stores and tables.

These cases cover siblings without a merge function, defaults, ping, removal of many keys, table creation and the `around` hook.
"""
from __future__ import annotations

from typing import Any

from contract import CONSTANTS
from scripted_node import Node, answer, cut, error, hang, in_turn, value
from trial import TIMEOUT_MS, Trial, case, dead_address, expect

BOTH = [value("new", written_us=1_700_000_000_000_002), value("old", written_us=1_700_000_000_000_001)]


@case(values="text")
def update_without_merge_uses_the_latest_sibling(t: Trial) -> None:
    """Without a merge function, an update continues from the latest sibling, so that the key stays usable. A get still reports both."""
    t.nodes[0].does(get=[answer(values=BOTH, context="of both")])
    t.ask("update", key="a", add="!")
    put, = t.calls("put")
    expect(put.request["value"] == b"new!", f"it wrote {put.request['value']!r}")
    expect(put.request["context"] == b"of both", "the put does not replace both")
    expect(sorted(t.ask("get", key="a", fails="siblings")["values"]) == ["new", "old"], "the error lacks the values")


@case(values="text", merge="latest")
def latest_of_siblings(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=BOTH, context="of both")], scan=[answer(entries=[{"key": "a", "values": BOTH, "context": "of both"}])])
    expect(t.ask("get", key="a")["value"] == "new", "not the latest value")
    expect(t.ask("scan") == [["a", "new"]], "a scan has another value")
    t.ask("save", key="a")
    expect(t.calls("put")[0].request["value"] == b"new", "another value was saved")


@case(values="text")
def default_applies_only_to_a_missing_key(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=[]), answer(values=[""])])
    expect([t.ask("get", key="a", default="none")["or"] for _ in range(2)] == ["none", ""], "another default, or one for an empty value")


@case(timeout_ms=4000)
def ping(t: Trial) -> None:
    t.ask("ping", timeout_ms=TIMEOUT_MS)
    t.nodes[0].does(hello=[hang])
    t.nodes[0].close_connections()
    t.ask("ping", fails="unavailable")


@case()
def remove_many_counts_and_reports_failed_keys(t: Trial) -> None:
    """Each key is removed with the context of its own read."""
    t.nodes[0].does(get=[answer(context="first"), answer(values=[]), answer(context="third")])
    expect(t.ask("remove_many", keys=["a", "b", "c"]) == 2, "not the number of those that were there")
    expect([one.request["context"] for one in t.calls("remove")] == [b"first", b"third"], "other contexts than those of the reads")
    t.nodes[0].does(get=[answer()], remove=[answer(), error("INVALID_REQUEST"), answer()])
    expect(t.ask("remove_many", keys=["a", "b", "c"], fails="rejected")["failed"] == ["b"], "the error does not name the key that failed")
    expect(len(t.calls("remove")) == 5, "the keys behind it were not removed")


@case()
def keys_without_values(t: Trial) -> None:
    t.nodes[0].does(scan=[answer(page="next"), answer(entries=[{"key": "saucer", "values": [], "context": "c"}])])
    expect(t.ask("keys", prefix="") == ["cup", "saucer"], "other keys")
    expect(all(one.request.get("keys_only") for one in t.calls("scan")), "the values came, too")


@case(nodes=2)
def create_table_uses_the_admin_port(t: Trial) -> None:
    """create_table goes to the admin port, without a `hello`. A call to the new table is retried if a node does not know the table yet."""
    kept, dead = dead_address()
    admin = Node()
    names: dict[str, Any] = {"name": "hits", "resolver": "serial", "ttl_s": 60, "admin": f"{dead},{admin.address}"}
    t.nodes[0].does(get=[error("NOT_FOUND")])
    t.nodes[1].does(get=[error("NOT_FOUND"), answer()])
    t.ask("get", key="a", table="hits", fails="rejected")
    expect(t.ask("create_table", **names) is True, "the table is not new")
    request, = admin.calls("create_table")
    expect((request.request["name"], request.request["resolver"], request.request["ttl_s"]) == (b"hits", b"serial", 60), f"it asked for {request.request}")
    t.ask("get", key="a", table="hits")
    t.ask("get", key="a", table="others", fails="rejected")
    admin.does(create_table=[error("CONFLICT")])
    expect(t.ask("create_table", **names) is False, "a table that was there is new")
    admin.does(create_table=[cut, error("CONFLICT")])
    expect(t.ask("create_table", **names) is True, "the answer was lost, and the repeat found the table that this call has made")
    admin.does(create_table=[error("INVALID_REQUEST")])
    t.ask("create_table", **names, fails="rejected")
    admin.does(create_table=[hang])
    t.ask("create_table", **names, timeout_ms=600, fails="outcome_unknown")
    admin.close()
    t.ask("create_table", **names, timeout_ms=600, fails="unavailable")
    kept.close()


@case(nodes=2)
def node_that_is_behind_is_passed_over(t: Trial) -> None:
    """A node with an older epoch than the client has seen may not know a new table yet, so its NOT_FOUND is not final."""
    behind = error("NOT_FOUND", epoch=8)
    for node in t.nodes:
        node.epoch = 9
    commands: list[tuple[str, str, dict[str, Any]]] = [
        ("get", "get", {"key": "a"}), ("put", "get", {"key": "a", "value": "new"}),
        ("put", "put", {"key": "a", "value": "new"}), ("put_many", "multi_put", {"items": [["a", "new"]]})]
    for command, call, fields in commands:
        before, steps = len(t.calls(call)), in_turn(behind, answer())
        for node in t.nodes:
            node.does(**{call: [steps]})
        t.ask(command, **fields)
        asked = [one.node.address for one in t.calls(call)[before:]]
        expect(len(asked) == len(set(asked)) == 2, f"the {call} of a {command} went to {asked}")


@case(nodes=2)
def missing_table_is_rejected_promptly(t: Trial) -> None:
    """NOT_FOUND is final unless the node is behind. If all nodes seem to be, as after the cluster was created anew, one round is enough."""
    current, behind = error("NOT_FOUND", "no table", epoch=9), error("NOT_FOUND", "no table", epoch=8)
    for node in t.nodes:
        node.epoch = 9
    for step, tries in (current, 1), (error("NOT_FOUND", "no table", epoch=0), 1), (in_turn(behind, current), 2), (behind, 3):
        before = len(t.calls("get"))
        for node in t.nodes:
            node.does(get=[step])
        failure = t.ask("get", key="a", fails="rejected")
        expect(failure["code"] == CONSTANTS["ERROR_NOT_FOUND"] and "no table" in failure["detail"], f"the error is {failure}")
        expect(len(t.calls("get")) - before == tries, f"{len(t.calls('get')) - before} tries instead of {tries}")


@case()
def node_decides_whether_a_table_may_have_a_ttl(t: Trial) -> None:
    """The library passes a CRDT table with a TTL on to a node, and reports that node's refusal. If an older release has created
    the table already, the call succeeds without the node being asked."""
    admin = Node()
    names: dict[str, Any] = {"name": "hits", "resolver": "crdt", "ttl_s": 60, "admin": admin.address}
    t.nodes[0].does(get=[error("NOT_FOUND"), answer()])
    admin.does(create_table=[error("INVALID_REQUEST", "the node's reason")])
    expect("the node's reason" in t.ask("create_table", **names, fails="rejected")["detail"], "the error is not that of the node")
    expect(t.ask("create_table", **names) is False, "a table that exists is refused")
    admin.close()


@case()
def around_hook_sees_each_call_once(t: Trial) -> None:
    """The `around` hook sees each call once, however many attempts it takes, with its outcome but without keys or values."""
    t.ask("get", key="secret")
    t.nodes[0].does(get=[error("UNAVAILABLE"), answer()], put=[error("INVALID_REQUEST")])
    t.ask("update", key="secret", add="!", fails="rejected")
    said = [[name.replace("_", "").lower(), table, failed] for name, table, failed in t.ask("calls")]
    expect(said == [["get", "t", False], ["update", "t", True]], f"told {said}")
