"""Retries and timeouts.

These cases cover backoff, the retry budget, deadlines, and failover from a node that hangs.
"""
import time
from typing import Any

from scripted_node import Node, answer, by_key, echo, error, hang, held, ring, silent
from trial import TIMEOUT_MS, Trial, case, dead_address, expect


@case(nodes=2, timeout_ms=4000)
def nobody_answers(t: Trial) -> None:
    for node in t.nodes:
        node.does(get=[hang])
    began = time.monotonic()
    t.ask("get", key="a", fails="unavailable")
    took = time.monotonic() - began
    expect(2 < took < 12, f"the deadline was 4 s, the error came after {took:.1f} s")


@case(nodes=2, timeout_ms=20000)
def hung_process_takes_connections(t: Trial) -> None:
    t.nodes[0].does(hello=[hang])
    for _ in range(4):
        t.ask("put", key="a", value="new")
    expect(not t.nodes[0].calls("put"), "a write was sent on a connection whose `hello` nobody answered")
    expect(t.nodes[1].calls("put"), "no write arrived")


@case(nodes=2)
def rejected_call_is_not_retried(t: Trial) -> None:
    for node in t.nodes:
        node.does(get=[error("INVALID_REQUEST", "no such luck")])
    expect("no such luck" in t.ask("get", key="a", fails="rejected")["detail"], "the error lacks the node's sentence")
    expect(len(t.calls("get")) == 1, f"{len(t.calls('get'))} tries")


@case()
def retry_waits_for_the_requested_pause(t: Trial) -> None:
    t.nodes[0].does(get=[error("OVERLOADED", after_ms=200), answer()])
    t.ask("get", key="a")
    first, second = t.calls("get")
    expect(second.at - first.at >= 0.19, f"it was told to wait 200 ms and came after {(second.at - first.at) * 1000:.0f}")


@case()
def retries_have_a_budget(t: Trial) -> None:
    t.nodes[0].does(get=[error("UNAVAILABLE")])
    answers = t.ask("many", calls=[{"do": "get", "key": "a"}] * 300)
    expect(all(one.get("error") == "unavailable" for one in answers), "a get ended otherwise than `unavailable`")
    # The budget is 1,000 retries. Calls that check it at the same moment may exceed it a little.
    expect(len(t.calls("get")) <= 1400, f"300 calls made {len(t.calls('get'))} tries")


@case()
def unreachable_node_is_passed_over_without_a_budget(t: Trial) -> None:
    """Calls for an unavailable key exhaust the retry budget. A call for another key must still get past a replica that refuses the
    connection, because its request has not been sent yet."""
    node = t.nodes[0]
    node.does(get=[by_key({"unavailable": error("UNAVAILABLE"), "healthy": answer()})])
    t.ask("many", calls=[{"do": "get", "key": "unavailable"}] * 300)
    kept, dead = dead_address()
    with kept:
        node.ring, node.epoch = ring([dead, node.address]), 9
        for _ in range(3):  # The first response makes the library fetch the ring, in which the dead address comes first.
            t.ask("get", key="healthy")


@case()
def error_names_the_refusal_before_a_silent_attempt(t: Trial) -> None:
    """The timeout often ends the last attempt, and must not hide why the earlier ones failed."""
    def detail() -> str:
        t.nodes[0].does(get=[error("UNAVAILABLE", "too few replicas"), silent])
        return str(t.ask("get", key="a", timeout_ms=1000, fails="unavailable")["detail"])
    expect(any("too few replicas" in detail() for _ in range(10)), "the error leaves out what the node said")


@case()
def retries_back_off(t: Trial) -> None:
    """Retries back off, so a call makes few attempts before its deadline. The case has several rounds, because on a busy machine even a
    library without backoff may make few attempts."""
    t.nodes[0].does(get=[error("UNAVAILABLE")])
    tries = []
    for _ in range(8):
        before = len(t.calls("get"))
        t.ask("get", key="a", timeout_ms=1000, fails="unavailable")
        tries.append(len(t.calls("get")) - before)
    expect(1 < max(tries) < 40, f"calls of a second made {tries} tries")


@case(timeout_ms=40000)
def newer_epoch_renews_the_ring_once(t: Trial) -> None:
    t.ask("get", key="a")
    before = len(t.calls("ring"))
    t.nodes[0].epoch = 9
    t.nodes[0].does(ring=[answer(after=1)])  # The delay lets all other calls see the new epoch while the ring is being fetched.
    t.ask("many", calls=[{"do": "get", "key": "a"}] * 100)
    t.ask("get", key="a")
    expect(len(t.calls("ring")) - before == 1, f"100 calls saw a newer epoch and asked for the ring {len(t.calls('ring')) - before} times")


@case(nodes=2, timeout_ms=30000)
def many_calls_at_once(t: Trial) -> None:
    for node in t.nodes:
        node.does(get=[echo])
    keys = [f"key-{at}" for at in range(1000)]
    answers = t.ask("many", calls=[{"do": "get", "key": key} for key in keys])
    wrong = [(key, one) for key, one in zip(keys, answers) if one.get("ok", {}).get("value") != key]
    expect(not wrong, f"{len(wrong)} calls got another answer than their own: {wrong[:3]}")
    expect(max(node.most for node in t.nodes) <= 64, f"{max(node.most for node in t.nodes)} connections to a node")


@case(timeout_ms=8000)
def deadline_goes_to_the_node(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(get=[hang])
    t.ask("get", key="a", fails="unavailable")
    told = [one.request["options"]["timeout_ms"] for one in t.calls("get")[1:]]
    expect(len(told) > 1 and min(told) > 0, f"tries were told {told} ms")
    # Each attempt hung for at least the timeout that it sent, so these timeouts must add up to no more than the call's timeout.
    expect(sum(told) <= 8000, f"the tries of a call of 8,000 ms were told {told} ms")
    t.nodes[0].does(get=[answer()])
    t.ask("get", key="a")
    before = len(t.calls("get"))
    for _ in range(20):  # A call that is delayed on a busy machine has less time left, so try several times.
        t.told({"do": "get", "key": "a", "timeout_ms": 200})
        most = max((one.request["options"]["timeout_ms"] for one in t.calls("get")[before:]), default=0)
        if most >= 130:
            return
    expect(False, f"of calls of 200 ms the node was told {most}: too short to ask another replica")


@case(nodes=2, timeout_ms=8000)
def one_node_is_slow(t: Trial) -> None:
    t.ask("get", key="a")
    for _ in range(20):
        t.nodes[0].does(get=[hang, answer()])
        began = time.monotonic()
        t.ask("get", key="a")
        before = len(t.nodes[0].calls("get"))
        t.ask("get", key="a")
        if len(t.nodes[0].calls("get")) == before:
            break
        # The second get went to the failed node. That is allowed only after 3 s: the first attempt takes 2 s to time out, and the library
        # must then avoid the node for a second.
        expect(time.monotonic() - began > 3, "the node that failed is not asked last")
    else:
        expect(False, "the node that failed was asked first, 20 times")
    for _ in range(200):
        if len(t.nodes[0].calls("get")) > before:
            return
        time.sleep(0.05)
        t.ask("get", key="a")
    expect(False, "the node that failed once is never asked again")


def leaves_hanging_node(t: Trial, calls: int, pause_s: float, **hasty: int) -> bool:
    """Makes the first node hang, and returns whether one of the calls then turns to the second node.

    The call does not have to succeed there, because a busy machine may need more than its 100 ms for that."""
    t.nodes[0].does(get=[answer()], hello=[answer()])
    t.ask("get", key="a", timeout_ms=TIMEOUT_MS)
    t.nodes[0].does(get=[hang], hello=[hang])
    before = len(t.nodes[1].seen)
    for _ in range(calls):
        t.told({"do": "get", "key": "a", **hasty})
        if len(t.nodes[1].seen) > before:
            return True
        time.sleep(pause_s)
    return False


@case(nodes=2)
def short_calls_detect_a_hung_node(t: Trial) -> None:
    """Each call times out or is cancelled too soon to show that the node hangs, but a series of them must cause a failover."""
    for hasty in ({"timeout_ms": 100}, {"cancel_ms": 100}):
        t.ask("connect", **t.options)
        expect(leaves_hanging_node(t, 80, 0, **hasty), f"80 calls with {hasty} were all made to the node that hangs")


@case(nodes=2)
def rare_short_calls_detect_a_hung_node(t: Trial) -> None:
    """Short calls must cause a failover even if they are so far apart that each one's connection is closed before the next call starts."""
    expect(leaves_hanging_node(t, 20, 0.7, timeout_ms=100), "20 short calls were all made to the node that hangs")


@case(nodes=2, timeout_ms=2000)
def rare_cancelled_calls_detect_a_hung_node(t: Trial) -> None:
    """The calls are cancelled so early, and are so far apart, that none is waiting when the connection attempt to the hung node times out.
    The library must still fail over."""
    expect(leaves_hanging_node(t, 20, 0.7, cancel_ms=100), "20 cancelled calls were all made to the node that hangs")


@case()
def short_timeout_does_not_affect_other_calls(t: Trial) -> None:
    """A call with a short timeout gives up, but the other calls on its connection must not be retried, because the node is only a little
    slow."""
    t.ask("get", key="a")
    calls: list[dict[str, object]] = [{"do": "get", "key": "a", "timeout_ms": 50}] + [{"do": "get", "key": "a", "after_ms": 10}] * 10
    for _ in range(20):
        time.sleep(0.7)
        t.nodes[0].does(get=[answer(after=0.2), answer()])
        before, began = len(t.ask("events")), time.monotonic()
        _, *others = t.ask("many", calls=calls)
        took = time.monotonic() - began
        expect(all("ok" in one for one in others), f"not all others were answered: {others}")
        again = [one for one in t.ask("events")[before:] if one["call"] == "get" and one["try"] > 1]
        if not again:
            return
        # Retries are acceptable only if a busy machine delayed the responses so long that the node seemed to hang.
        expect(took > 0.35, f"{len(again)} of them were sent again")
    expect(False, "some were sent again, 20 times")


@case()
def cancelled(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(get=[by_key({"a": held(b"another", values=["late"]), "another": answer(values=["second"])})])
    began = time.monotonic()
    t.ask("get", key="a", cancel_ms=300, fails="cancelled")
    expect(time.monotonic() - began < 7, "it came back no sooner than the node was late")
    expect(t.ask("get", key="another")["value"] == "second", "the next call got the late answer")


@case(may_skip=True, connections=2)
def no_connection_free(t: Trial) -> None:
    for unit in (0.25, 2):  # The second round gives a busy machine more time for the first two calls.
        node = Node()  # Use a new node, because the store of the first round keeps its connections open.
        t.nodes.append(node)
        options: dict[str, Any] = {**t.options, "nodes": [node.address], "timeout_ms": int(16000 * unit)}
        t.ask("connect", **options)
        # The first two calls are still in their first attempt when the third times out waiting for a connection.
        node.does(get=[answer(after=3 * unit)])
        answers = t.ask("many", calls=[{"do": "get", "key": "a"}] * 2 + [
            {"do": "get", "key": "a", "after_ms": int(1000 * unit), "timeout_ms": int(1200 * unit)}])
        expect(node.most <= 2, f"{node.most} connections at once")
        if all("ok" in one for one in answers[:2]) and "connections" in answers[2].get("detail", ""):
            break
    expect(answers[2].get("error") == "unavailable", f"it is not `unavailable`: {answers}")
    expect("connections" in answers[2]["detail"] and "2" in answers[2]["detail"], f"the error does not name the limit: {answers[2]}")


@case(nodes=2)
def node_is_stopping(t: Trial) -> None:
    t.ask("get", key="a")
    t.nodes[0].does(get=[error("CLOSED")])
    t.ask("get", key="a")
    expect([one.node for one in t.calls("get")[1:]] == t.nodes, "not the first node and then the second")


@case()
def idle_connections_were_closed(t: Trial) -> None:
    t.nodes[0].does(get=[answer(after=0.3)])
    t.ask("many", calls=[{"do": "get", "key": "a"}] * 10)
    t.nodes[0].does(get=[answer()])
    t.nodes[0].close_connections()
    before = len(t.ask("events"))
    t.ask("get", key="a")
    tries = [one for one in t.ask("events")[before:] if one["call"] == "get"]
    expect(len(tries) <= 2, f"{len(tries)} tries: each closed connection cost one")


@case()
def idle_connection_is_checked_before_a_write(t: Trial) -> None:
    """The library must check an idle connection before a write, because in a last_write_wins table a write that is lost with its connection
    cannot be retried at a node before 0.16.0."""
    t.nodes[0].does(hello=[answer(api_version=11)], get=[answer(latest_wins=True)])
    t.ask("get", key="a", timeout_ms=8000)
    t.nodes[0].close_connections()  # This simulates a restart of the node.
    time.sleep(2.5)  # Some libraries check only connections that have been idle for one attempt's timeout, here 2 s.
    t.ask("save", key="a", value="new")


@case()
def connections_are_kept(t: Trial) -> None:
    for _ in range(20):
        t.ask("get", key="a")
    expect(t.nodes[0].accepted <= 2, f"20 calls, one after the other, made {t.nodes[0].accepted} connections")


@case(nodes=2, timeout_ms=30000)
def connection_limit_is_respected(t: Trial) -> None:
    """Any number of calls share the allowed number of connections."""
    # Libraries that pipeline calls skip this command, because they have no `connections` option. They use fewer than 8 anyway.
    t.told({"do": "connect", **t.options, "connections": 8})
    for node in t.nodes:
        node.does(get=[echo])
    keys = [f"key-{at}" for at in range(1000)]
    answers = t.ask("many", calls=[{"do": "get", "key": key} for key in keys])
    expect([one.get("ok", {}).get("value") for one in answers] == keys, "not every call got its answer")
    expect(max(node.most for node in t.nodes) <= 8, f"{max(node.most for node in t.nodes)} connections to a node")


@case()
def first_address_is_dead(t: Trial) -> None:
    kept, dead = dead_address()
    for _ in range(3):  # Repeat, because a library may pick the first address at random.
        t.ask("connect", nodes=[dead, *(f"no..such..name-{at}:7311" for at in range(5)), t.nodes[0].address], timeout_ms=30000)
        expect(t.ask("get", key="a")["value"] == "tea", "another value")
    kept.close()
