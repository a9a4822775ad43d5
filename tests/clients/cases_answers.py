"""Unusual responses.

These cases cover responses that are split, late, corrupt or meant for another call.
"""
import random

from scripted_node import (Arrival, answer, by_key, cut, echo, error, garbage, half, held, in_pieces, newer, of_another_call, spoiled,
                           together, two_gigabytes, unknown_method, value)
from trial import Trial, case, expect


@case()
def fields_of_a_newer_node(t: Trial) -> None:
    t.nodes[0].does(get=[newer])
    expect(t.ask("get", key="a")["value"] == "tea", "the value is not that of the answer")
    expect(len(t.calls("get")) == 1, "asked again")


@case(nodes=2)
def damaged_answers(t: Trial) -> None:
    for damage in (garbage, half, spoiled, two_gigabytes):
        for node in t.nodes:
            node.does(get=[answer()])
        t.ask("get", key="a")
        t.nodes[0].does(get=[damage, answer()])
        t.nodes[1].does(get=[damage, answer()])
        expect(t.ask("get", key="a")["value"] == "tea", f"{damage.__name__}: the value is not that of the good answer")


@case(nodes=2)
def answer_to_another_call(t: Trial) -> None:
    t.nodes[0].does(get=[of_another_call, answer()])
    t.nodes[1].does(get=[of_another_call, answer()])
    expect(t.ask("get", key="a")["value"] == "tea", "the caller got the answer to another call")


@case()
def late_answer_is_dropped(t: Trial) -> None:
    """A response that arrives after its call has timed out must not be given to the next call. The case has several rounds, because on a
    busy machine a call may time out before it is sent."""
    for _ in range(5):
        t.nodes[0].does(get=[answer()])
        t.ask("get", key="first")
        t.nodes[0].does(get=[by_key({"a": held(b"another", values=["late"]), "another": answer(values=["second"])})])
        t.ask("get", key="a", timeout_ms=300, fails="unavailable")
        expect(t.ask("get", key="another")["value"] == "second", "the call got the late answer to the one before")


@case()
def missing_key_has_no_value(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=[])])
    entry = t.ask("get", key="a")
    expect(entry["exists"] is False and entry["value"] is None, f"it says {entry}")


@case()
def siblings_are_an_error_of_their_own(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=["one", "two"])])
    expect(sorted(t.ask("get", key="a", fails="siblings")["values"]) == ["one", "two"], "the error lacks the values")


@case()
def equal_siblings_are_one_value(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=["one", "one"])])
    expect(t.ask("get", key="a")["value"] == "one", "another value")


@case()
def answers_in_pieces(t: Trial) -> None:
    t.nodes[0].does(get=[in_pieces])
    for _ in range(5):  # Repeat, because a library that is slow to read sees the pieces as one complete response.
        expect(t.ask("get", key="a")["value"] == "tea", "an answer that came in pieces is another value")
    t.nodes[0].does(get=[together])
    keys = [f"key-{at}" for at in range(10)]
    found = [one.get("ok", one) for one in t.ask("many", calls=[{"do": "get", "key": key} for key in keys])]
    expect([one.get("value") for one in found] == keys, f"answers that came together were given to others: {found}")


@case(nodes=3, timeout_ms=30000)
def random_faults_never_mix_up_responses(t: Trial) -> None:
    """Some responses are late, lost, corrupt or meant for another call. On a shared connection, each fault makes many calls retry."""
    chance = random.Random(4711)
    faults = [cut, garbage, half, spoiled, error("UNAVAILABLE"), answer(after=0.3, values=["late"]), *[of_another_call] * 6]

    def wild(arrival: Arrival) -> object:
        return (chance.choice(faults) if chance.random() < 0.03 else echo)(arrival)
    t.ask("get", key="warm")
    for node in t.nodes:
        node.does(get=[wild])
    for part in range(4):
        keys = [f"key-{part}-{at}" for at in range(100)]
        answers = t.ask("many", calls=[{"do": "get", "key": key} for key in keys])
        wrong = [(key, one) for key, one in zip(keys, answers) if one.get("ok", {}).get("value") not in (key, "late")]
        expect(not wrong, f"{len(wrong)} of {len(keys)} calls failed, or got what is not theirs: {wrong[:3]}")


@case()
def call_unknown_to_the_node_is_rejected(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(put_if=[unknown_method])
    t.ask("save_if_unchanged", key="a", value="new", fails="rejected")
    expect(len(t.calls("put_if")) == 1, "asked again for a call that the node does not know")
    t.ask("get", key="a")
    expect(t.nodes[0].ended == 0, "the connection was closed, though the answer was whole")


@case(values="text", merge="join")
def siblings_are_merged(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=["two", "one"], context="of both")])
    expect(t.ask("get", key="a")["value"] == "one+two", "not what `merge` makes of them")
    expect(not t.calls("put"), "reading has written")
    t.ask("save", key="a")
    put, = t.calls("put")
    expect(put.request["value"] == b"one+two" and put.request["context"] == b"of both", "`save` wrote something else")


@case(values="text", merge="fail")
def merge_fails(t: Trial) -> None:
    t.nodes[0].does(get=[answer(values=["two", "one"])])
    t.ask("get", key="a", fails="own")
    t.ask("update", key="a", add="x", fails="own")
    expect(not t.calls("put"), "something was written")


@case()
def values_that_merge(t: Trial) -> None:
    for kind, text, says in (("counter", "42", 42), ("set", '["eggs","milk"]', ["eggs", "milk"]), ("register", "tea", "tea"),
                             ("map", '{"counters":{"n":1},"sets":{"tags":["new"]}}', {"counters": {"n": 1}, "maps": {}, "registers": {}, "sets": {"tags": ["new"]}})):
        t.nodes[0].does(get=[answer(values=[value(text, kind=kind)])])
        expect(t.ask("merged", key="a", type=kind) == says, f"a {kind} that is {text} is read as another value")
    t.ask("merged", key="a", type="counter", fails="rejected")
    t.nodes[0].does(get=[answer(values=[])])
    expect(t.ask("merged", key="a", type="counter") == 0, "a counter that nobody has changed is not 0")


@case(nodes=2)
def scan_survives_empty_and_lost_pages(t: Trial) -> None:
    def entries(*keys: str) -> list[dict[str, object]]:
        return [{"key": key, "values": [value(key)], "context": "c"} for key in keys]
    pages = {b"": answer(entries=entries("a", "b"), page="2"), b"2": answer(entries=[], page="3"), b"3": answer(entries=entries("c"))}
    lost: list[Arrival] = []

    def by_page(arrival: Arrival) -> object:
        if arrival.request.get("page") == b"2" and not lost:
            lost.append(arrival)
            return False
        return pages[arrival.request.get("page", b"")](arrival)
    for node in t.nodes:
        node.does(scan=[by_page])
    expect(t.ask("scan") == [["a", "a"], ["b", "b"], ["c", "c"]], "not each entry once")
    again = [one for one in t.calls("scan") if one.request.get("page") == b"2"]
    expect(len(again) == 2 and again[0].node is not again[1].node, "the page that was lost was not asked for at another node")
