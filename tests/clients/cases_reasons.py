"""The reasons of errors.

A library decides by an error's reason, and never by its message. Only if a node before API version 12 sends no reason does the library
derive one, from the code and from the messages of the released nodes.
"""
from __future__ import annotations

import time
from typing import Any

from contract import CONSTANTS
from scripted_node import Arrival, Step, answer, cut, error, in_turn, value
from trial import Trial, case, expect

REWORDED = "a message that no release has ever sent"
# The code and the message with which the nodes of 0.11.0 and 0.15.0 report each condition.
RELEASED = {
    "revoked": ("NOT_AUTHORIZED", "this certificate of 'web' has been revoked: use the new files from `ashlar cert renew web`"),
    "too_many_siblings": ("INVALID_REQUEST", "the key has 100 siblings, and the limit is 100 (limits.siblings_refuse): read it"),
    "siblings_too_large": ("INVALID_REQUEST", "the key has 9 siblings totalling 9000000 bytes, over the limit of 8388608"),
    "blind_put": ("INVALID_REQUEST", "table 't' does not allow blind puts, which would leave existing values as siblings: pass the context"),
    "entry_too_large": ("INVALID_REQUEST", "the key (1 bytes) and the value (10240 bytes) total 10241 bytes, over the limit of 10240 (limits.entry_bytes)"),
    "already_expired": ("INVALID_REQUEST", "expires_us is 7, in microseconds since 1970; that is in the past: this node's clock shows 8"),
    "quorum_required": ("INVALID_REQUEST", "table 't' is a serial table, so every request needs a majority of the replicas: omit the consistency level"),
    "request_id_too_old": ("INVALID_REQUEST", "the timestamp in the request_id is older than the key's request history, so nothing was written: "
                                              "retry with a new ID"),
}


def failed_item(key: str, code: str, detail: str, reason: str | None, landed: bool = False) -> dict[str, Any]:
    return {"status": 2, "key": key, "error_code": CONSTANTS["ERROR_" + code], "detail": detail, "retry_safe": not landed, "reason": reason,
            "may_have_landed": landed or None}


def variants(reason: str) -> list[tuple[Step, bool]]:
    """Returns errors that resemble a condition, each with whether the library must treat it as that condition."""
    code, message = RELEASED[reason]
    return [(error(code, REWORDED, reason=reason), True), (error(code, message), True),
            (error(code, message, reason="permission_denied" if code == "NOT_AUTHORIZED" else "read_only"), False),
            (error(code, message, reason="of_a_later_release"), False)]


@case()
def error_reports_the_reason_of_the_node(t: Trial) -> None:
    for reason in "read_only", "invalid_request", "of_a_later_release":
        t.nodes[0].does(put=[error("INVALID_REQUEST", RELEASED["entry_too_large"][1], reason=reason)])
        said = t.ask("put", key="a", value="new", fails="rejected")
        expect(said.get("reason") == reason, f"for the reason {reason} it gives {said}")
    t.nodes[0].does(put=[error("NO_SPACE", reason="quota_exceeded")])
    said = t.ask("put", key="a", value="new", fails="unavailable")
    expect(said.get("reason") == "quota_exceeded", f"at the quota it gives {said}")


@case()
def reason_of_an_older_node_is_derived(t: Trial) -> None:
    others = {"invalid_request": ("INVALID_REQUEST", REWORDED), "not_authorized": ("NOT_AUTHORIZED", REWORDED),
              "unsupported": ("UNSUPPORTED", RELEASED["too_many_siblings"][1])}
    for reason, (code, message) in {**RELEASED, **others}.items():
        t.nodes[0].does(get=[error(code, message)])
        said = t.ask("get", key="a", fails="rejected")
        expect(said.get("reason") == reason, f"instead of the reason {reason} it gives {said}")


@case()
def batch_items_report_their_reasons(t: Trial) -> None:
    items = [failed_item("a", "INVALID_REQUEST", RELEASED["too_many_siblings"][1], "read_only"),
             failed_item("b", *RELEASED["entry_too_large"], None), {"status": 1, "key": "c", "context": "stored"}]
    wanted = {"a": "read_only", "b": "entry_too_large"}
    t.nodes[0].does(multi_put=[answer(items=items)])
    said = t.ask("put_many", items=[[key, "new"] for key in "abc"], fails="rejected")
    expect(said.get("reasons") == wanted and said.get("reason") in wanted.values(), f"put_many gives {said}")
    expect(len(t.calls("multi_put")) == 1, "a rejected item was sent again")
    t.nodes[0].does(multi_get=[answer(items=items)])
    said = t.ask("get_many", keys=list("abc"), fails="rejected")
    expect(said.get("reasons") == wanted, f"get_many gives {said}")


@case()
def reason_decides_whether_a_key_is_crowded(t: Trial) -> None:
    for reason in "too_many_siblings", "siblings_too_large":
        for refusal, is_meant in variants(reason):
            t.nodes[0].does(put=[refusal, answer()])
            t.ask("put", key="a", value="new", fails=None if is_meant else "rejected")
        t.nodes[0].does(multi_put=[answer(items=[failed_item("a", "INVALID_REQUEST", REWORDED, reason)]), answer()])
        t.ask("put_many", items=[["a", "new"]])


@case()
def reason_decides_whether_a_value_has_expired(t: Trial) -> None:
    """Only an expiry time in the past makes the library save the value with a shorter TTL."""
    t.nodes[0].does(get=[answer(values=[value("tea", expires_us=int(time.time() + 3600) * 10**6)])])
    for refusal, is_meant in [*variants("already_expired"), (error(*RELEASED["entry_too_large"]), False)]:
        t.nodes[0].does(put=[refusal, answer()])
        t.ask("get", key="a")
        t.ask("save", key="a", value="new", fails=None if is_meant else "rejected")


@case()
def reason_decides_whether_a_certificate_is_revoked(t: Trial) -> None:
    for refusal, is_meant in variants("revoked"):
        t.nodes[0].does(get=[answer()])
        t.ask("get", key="a")
        t.nodes[0].does(get=[refusal, answer()])
        t.ask("get", key="a", fails=None if is_meant else "rejected")
        expect(not is_meant or len({one.connection for one in t.calls("get")[-2:]}) == 2, "the revoked connection was used again")


@case(nodes=2)
def forgotten_retry_has_an_unknown_outcome(t: Trial) -> None:
    """In every table, a retry is marked as such, on a connection whose `hello` has stated the API version. If the node cannot tell whether
    the first attempt was applied, the library must not send the write a third time, not even under a new ID."""
    def refuse_items(arrival: Arrival) -> Any:
        return answer(items=[failed_item("a", "INVALID_REQUEST", REWORDED, "outcome_unknown", landed=True)])(arrival)
    unknown = error("INVALID_REQUEST", RELEASED["too_many_siblings"][1], landed=True, reason="outcome_unknown")
    slow_item = answer(items=[failed_item("a", "TIMED_OUT", REWORDED, "timed_out", landed=True)])
    writes: list[tuple[str, str, dict[str, Any], Step, Step]] = [
        ("put", "put", {"key": "a", "value": "new"}, cut, unknown),
        ("save", "put", {"key": "a", "value": "new"}, error("TIMED_OUT", landed=True, reason="timed_out"), unknown),
        ("save_if_unchanged", "put_if", {"key": "a", "value": "new"}, cut, unknown),
        ("remove", "remove", {"key": "a"}, cut, unknown),
        ("put_many", "multi_put", {"items": [["a", "new"]]}, cut, refuse_items),
        ("put_many", "multi_put", {"items": [["a", "new"]]}, slow_item, refuse_items)]
    for command, call, fields, first, second in writes:
        steps, before = in_turn(first, second, answer()), len(t.calls(call))
        for node in t.nodes:
            node.does(get=[answer(values=[value("tea", expires_us=int(time.time() + 3600) * 10**6)])], **{call: [steps]})
        t.ask("get", key="a")
        said = t.ask(command, **fields, fails="outcome_unknown")
        expect(said.get("reason") == "outcome_unknown", f"{command} gives {said}")
        sent = [one.request["options"] for one in t.calls(call)[before:]]
        expect([bool(one.get("repeated")) for one in sent] == [False, True] and sent[0]["request_id"] == sent[1]["request_id"], f"{command} sent {sent}")
    for node in t.nodes:
        for opening in {one.connection: one for one in reversed(node.seen)}.values():
            expect(opening.request.get("api_version") == CONSTANTS["API_VERSION"], f"a connection began with {opening.call} {opening.request}")
