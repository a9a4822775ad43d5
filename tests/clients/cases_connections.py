"""Connection pools.

These cases cover slow connects, calls that queue for a connection, and the connections of cancelled calls.
"""
import time
from typing import Any

from scripted_node import Arrival, answer, error, hang
from trial import Trial, attempts, case, expect


@case()
def connecting_takes_longer_than_a_call(t: Trial) -> None:
    """On a slow link, a connection that one call has begun to open must serve a later call."""
    t.nodes[0].does(hello=[answer(after=0.5)])
    expect(any("ok" in t.told({"do": "get", "key": "a", "timeout_ms": 200}) for _ in range(100)),
           "100 calls of 200 ms failed, since a connection takes 500 ms")


@case()
def connection_is_reused_after_a_late_response(t: Trial) -> None:
    """On a slow link, a connection whose response came too late must be reused, because a new one would take too long."""
    late = answer(after=0.3)
    t.nodes[0].does(hello=[late], ring=[late], get=[late])
    expect(any(all("ok" in t.told({"do": "get", "key": "a", "timeout_ms": 500}) for _ in range(3)) for _ in attempts(20, stall_s=0.04)),
           "calls of 500 ms never succeed three times running, though each answer takes 300 ms")


def expect_closed_and_unused(t: Trial, refused: list[Arrival]) -> None:
    """Checks the connections of the first node on which these calls of `hello` have arrived."""
    deadline = time.monotonic() + 4
    while any(one.is_open() for one in refused) and time.monotonic() < deadline:
        time.sleep(0.01)
    expect(not any(one.is_open() for one in refused), "a connection stayed open after its `hello` was refused")
    connections = {one.connection for one in refused}
    later = [one.call for one in t.nodes[0].seen if one.connection in connections and one not in refused]
    expect(not later, f"{later} were sent on a connection whose `hello` was refused")


@case(nodes=2)
def refused_hello_closes_the_connection(t: Trial) -> None:
    """The node does not know the client's API version on such a connection, so the call must go to another node."""
    t.nodes[0].does(hello=[error("OVERLOADED")])
    t.ask("put", key="a", value="new")
    expect(t.nodes[0].calls("hello"), "the first node was not tried")
    expect_closed_and_unused(t, t.nodes[0].calls("hello"))


@case()
def refused_hello_closes_an_additional_connection(t: Trial) -> None:
    """A library may open a further connection in the background, so that no call is waiting when its `hello` is refused."""
    t.ask("get", key="a")
    accepted = len(t.nodes[0].calls("hello"))
    t.nodes[0].does(hello=[error("OVERLOADED"), answer()], get=[answer(after=0.1)])
    for _ in range(50):
        t.ask("many", calls=[{"do": "get", "key": "a"}] * 2)
        if refused := t.nodes[0].calls("hello")[accepted:][:1]:
            return expect_closed_and_unused(t, refused)
    expect(False, "concurrent calls opened no second connection")


@case(timeout_ms=20000)
def many_calls_wait_their_turn(t: Trial) -> None:
    """So many calls are made at once that some wait in the library's queue for longer than the timeout of one attempt. The library must
    neither mark the node as failed nor retry them."""
    # Libraries that pipeline calls skip this command, because they have no `connections` option. They use two connections anyway.
    t.told({"do": "connect", **t.options, "connections": 2})
    t.ask("get", key="a")
    # Two pipelined connections carry at most 256 calls. The last of the other 384 calls is queued for at least 5.7 s, which is longer than
    # the 5 s that an attempt may take.
    t.nodes[0].does(get=[answer(after=0.03)])
    count, began = 640, time.monotonic()
    failed = [one for one in t.ask("many", calls=[{"do": "get", "key": "a"}] * count) if "ok" not in one]
    is_past_deadline = time.monotonic() - began >= 20  # A busy machine may not get through the queue in time.
    expect(not failed or is_past_deadline, f"{len(failed)} of {count} calls failed while the node was well: {failed[:1]}")
    # The C++ library reports no events, so its list is empty.
    retried = [one for one in t.told({"do": "events"}).get("ok", []) if one["try"] > 1]
    expect(not retried, f"{len(retried)} calls were retried while the node was well: {retried[:1]}")


@case()
def started_puts_finish_before_new_ones_begin(t: Trial) -> None:
    """A put reads before it writes. If all queued puts did their reads first, they would all finish late."""
    # Libraries that pipeline calls skip this command, because they have no `connections` option. They use two connections anyway.
    t.told({"do": "connect", **t.options, "connections": 2})
    t.ask("get", key="a")
    before, count = len(t.nodes[0].seen), 1000
    t.ask("many", calls=[{"do": "put", "key": "a", "value": "new", "timeout_ms": 60_000}] * count)
    calls = [one.call for one in t.nodes[0].seen[before:] if one.call in ("get", "put")]
    read = calls[:[at for at, one in enumerate(calls) if one == "put"][count // 4]].count("get")
    expect(read < count / 2, f"of {count} puts {read} had read before a quarter of them wrote")


@case(nodes=2)
def only_one_call_probes_a_hung_node(t: Trial) -> None:
    """The library avoids a failed node for a while. After that, only one call may try the node again, while the others still avoid it."""
    def read(key: str) -> int:
        """Makes 40 calls at once, and returns how many of them went to the first node."""
        said = t.ask("many", calls=[{"do": "get", "key": key}] * 40)
        expect(all("ok" in one for one in said), "not all were answered by the other node")
        return sum(one.request["key"] == key.encode() for one in t.nodes[0].calls("get"))
    read("before")
    t.nodes[0].does(get=[hang])
    read("hangs")
    for at in range(8):
        time.sleep(0.5)
        if tries := read(f"round {at}"):
            break
    expect(tries <= 1, f"{tries} of 40 calls waited for the node that hangs")
    expect(read("after") <= 1, "the node was taken for healthy although it has not answered")


@case()
def cancelled_calls_leak_no_connection(t: Trial) -> None:
    """The store has only four connections, so later calls would fail if cancelled calls leaked them."""
    options: dict[str, Any] = {**t.options, "connections": 4}
    if "skipped" in t.told({"do": "connect", **options}):
        t.ask("connect", **t.options)  # This library pipelines calls, so it has no `connections` option.
    t.ask("get", key="a")
    for at in range(300):
        said = t.told({"do": "get", "key": "a", "cancel_ms": 1 + at % 3})
        expect("ok" in said or said.get("error") == "cancelled", f"a call that was given up gave {said}")
        # Wait for a response now and then, or on a busy machine abandoned connections would pile up faster than the node accepts them.
        if at % 10 == 9:
            t.ask("get", key="a")
    # On a busy machine, few of the calls above are cancelled while they wait for a response. Slow the node down, so that the next calls
    # certainly are.
    t.nodes[0].does(get=[answer(after=0.2)])
    for _ in range(10):
        t.told({"do": "get", "key": "a", "cancel_ms": 100})
    t.nodes[0].does(get=[answer()])
    for _ in range(5):
        t.ask("get", key="a")


@case(may_skip=True)
def nothing_is_sent_too_late(t: Trial) -> None:
    """The program is busy until after the write's deadline. The write must then not be sent, because its caller no longer expects it."""
    t.ask("get", key="a")
    for write in ("put", "save"):
        said = t.ask(write, key="a", value="new", timeout_ms=300, busy_ms=1500, fails="unavailable")
        expect("before the request could be sent" in said["detail"], f"the error does not say that nothing was sent: {said}")
    time.sleep(0.3)
    expect(not t.calls("put"), "the write was sent after its time")


@case(nodes=2)
def node_that_is_too_old_gets_no_request(t: Trial) -> None:
    """Such a node would silently ignore fields, such as the bounds of a scan or the time of a touch."""
    for node in t.nodes:
        node.does(hello=[answer(api_version=10)])
    said = t.ask("get", key="a", timeout_ms=1000, fails="unavailable")
    expect("0.15.0" in str(said) and not t.calls("get"), f"the error does not name the release that is needed: {said}")
    t.nodes[1].does(hello=[answer(api_version=11)])
    t.ask("connect", **t.options)
    t.ask("get", key="a")
    expect([one.node for one in t.calls("get")] == [t.nodes[1]], "the get did not go to the node of 0.15.0")
