"""Routing.

These cases check that a request goes to a replica of its key, and that the library follows changes of the ring.
"""
import pathlib
import time

import scripted_node
from scripted_node import Arrival, Node, answer, cut, echo, hang
from trial import Trial, case, expect


def token_key(size: int) -> str:
    return "".join(chr((7 * at * at + size) % 256) for at in range(size))


TOKENS = [int(line, 16) for line in (pathlib.Path(__file__).parent / "tokens.txt").read_text().splitlines()[1:]]


def nodes_asked(t: Trial, keys: list[str]) -> list[int]:
    """Returns, for each key, the index of the node that receives its request."""
    for node in t.nodes:
        node.does(get=[echo])
    # Only a few calls are made at once, because a call that waits too long in the queue of a busy machine is sent to another node.
    answers = [one for at in range(0, len(keys), 8) for one in t.ask("many", calls=[{"do": "get", "key": key} for key in keys[at:at + 8]])]
    expect([one.get("ok", {}).get("value") for one in answers] == keys, "not every key got its answer")
    at = {one.request["key"].decode("latin-1"): place for place, node in enumerate(t.nodes) for one in node.calls("get")}
    return [at[key] for key in keys]


@case(nodes=2, timeout_ms=30000)
def tokens(t: Trial) -> None:
    """The ring assigns exactly the keys' tokens to the second node, so a token that is off by even 1 is sent to the first node."""
    firsts = {0: 0}
    for token in TOKENS:
        firsts[token + 1] = firsts.get(token + 1, 0)
        firsts[token] = 1
    for node in t.nodes:
        node.ring = scripted_node.ring([one.address for one in t.nodes], sorted(firsts.items()))
    t.ask("get", key="warm")
    keys = [token_key(size) for size in range(1, 241)]
    wrong = [len(key) for key, place in zip(keys, nodes_asked(t, keys)) if place != 1]
    expect(not wrong, f"keys of these lengths have another token: {wrong}")


@case(nodes=3)
def ordered_partitioner_routes_by_the_key_prefix(t: Trial) -> None:
    """With the partitioner `ordered` a key's first eight bytes are its token."""
    claims = [(0, 0), (int.from_bytes(b"ann\0\0\0\0\0", "big"), 1), (int.from_bytes(b"bob-smith"[:8], "big"), 2)]
    for node in t.nodes:
        node.ring = scripted_node.ring([one.address for one in t.nodes], claims, partitioner="ordered")
    t.ask("get", key="warm")
    keys = ["ab", "anm\xff", "ann", "ann-lee", "bob", "bob-smit", "bob-smith-jones", "zoe", "A" * 300, "z" * 300]
    expect(nodes_asked(t, keys) == [0, 0, 1, 1, 1, 2, 2, 2, 0, 2], f"asked {nodes_asked(t, keys)}")


@case(nodes=3)
def reported_token_function_decides(t: Trial) -> None:
    """If the library does not know the cluster's partitioner, it routes keys with the token function that the ring response names."""
    claims = [(0, 0), (ord("h") << 56, 1), (ord("p") << 56, 2)]
    for node in t.nodes:
        node.ring = {**scripted_node.ring([one.address for one in t.nodes], claims, partitioner="custom"), "token_function": "key_prefix"}
    t.ask("get", key="warm")
    asked = nodes_asked(t, [f"{letter}{number}" for number in range(5) for letter in "ahp"])
    expect(asked == [0, 1, 2] * 5, f"asked {asked}")


@case(nodes=3)
def asks_the_owner(t: Trial) -> None:
    claims = [(0, 0), (0x4000 << 48, 1), (0xC000 << 48, 2)]
    for node in t.nodes:
        node.ring = scripted_node.ring([one.address for one in t.nodes], claims)
    t.ask("get", key="warm")
    keys = [token_key(size) for size in range(1, 40)]
    owners = [0 if token < claims[1][0] else 1 if token < claims[2][0] else 2 for token in TOKENS[:39]]
    asked = nodes_asked(t, keys)
    expect(asked == owners, f"of {len(keys)} keys {sum(a != b for a, b in zip(asked, owners))} were asked of a node that does not own them")
    t.ask("get", key="x" * 241)


@case(nodes=2)
def addresses_moved(t: Trial) -> None:
    """The first node comes back under another address, and the library must find it although the epoch has not changed."""
    t.ask("get", key="a")
    moved = Node()
    t.nodes.append(moved)
    t.nodes[0].close()
    for node in t.nodes[1:]:
        node.ring = scripted_node.ring([moved.address, t.nodes[1].address])
    for _ in range(3):
        t.ask("get", key="a")
    expect(moved.calls("get"), "the node is not found under its new address")


@case(nodes=2, timeout_ms=30_000)
def node_has_left(t: Trial) -> None:
    """A call is in progress at the node when the library learns that the node has left the ring. No socket may remain once the node has
    closed its connections."""
    t.options["nodes"] = [t.nodes[1].address]
    t.ask("connect", **t.options)
    t.ask("get", key="a")
    for node in t.nodes:
        node.epoch, node.ring = 9, scripted_node.ring([t.nodes[1].address])
    known = len(t.calls("ring"))

    def after_the_new_ring(arrival: Arrival) -> None:
        """Delays the response until the library has asked for the new ring, but for at most 3 s, because a library that sends all calls
        over this connection cannot ask before it has the response."""
        end = time.monotonic() + 3
        while len(t.calls("ring")) == known and time.monotonic() < end:
            time.sleep(0.01)
        answer(after=1)(arrival)
    t.nodes[0].does(get=[after_the_new_ring, answer()])
    t.ask("many", calls=[{"do": "get", "key": "a"}] + [{"do": "get", "key": "a", "after_ms": 200}] * 3)
    t.ask("get", key="a")
    expect(t.calls("get")[-1].node is t.nodes[1], "the node that has left is still asked")
    t.nodes[0].close()
    for _ in range(200):
        if not half_closed(t.nodes[0]):
            return
        time.sleep(0.05)
    expect(False, f"{half_closed(t.nodes[0])} sockets to the node that has left are kept")


def half_closed(node: Node) -> int:
    """Returns the number of connections that the node has closed but the client has not (CLOSE_WAIT)."""
    port = f":{int(node.address.rpartition(':')[2]):04X}"
    lines = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(line[2].endswith(port) and line[3] == "08" for line in lines)


@case(nodes=2)
def unknown_partitioner(t: Trial) -> None:
    for node in t.nodes:
        node.ring = scripted_node.ring([one.address for one in t.nodes], partitioner="by_the_moon")
    for at in range(5):
        t.ask("get", key=f"key-{at}")


@case(nodes=3, datacentre="near")
def own_data_centre_first(t: Trial) -> None:
    for node in t.nodes:
        node.ring = scripted_node.ring([one.address for one in t.nodes], centres=["far", "near", "near"])
    t.ask("get", key="warm")
    expect(nodes_asked(t, ["a"]) == [1], "the first owner in the own data centre was not asked")
    t.nodes[1].does(get=[cut])
    t.nodes[2].does(get=[cut])
    t.nodes[0].does(get=[answer(values=["from far"])])
    expect(t.ask("get", key="a")["value"] == "from far", "the other data centre was not asked")


@case(nodes=4)
def first_operations_wait_for_the_ring(t: Trial) -> None:
    """A CRDT operation must wait for the ring, because at a node that is not the key's replica, a retry could be applied twice."""
    for node in t.nodes:
        node.does(ring=[answer(after=0.5)])
    t.nodes[3].does(hello=[answer(after=1.5)])  # The calls that chose this node are still connecting when the ring arrives.
    answers = t.ask("many", calls=[{"do": "operate", "key": "n", "type": "counter", "steps": [["increment", 1]]}] * 40)
    expect(all("ok" in one for one in answers), f"not all were taken: {[one for one in answers if 'ok' not in one][:2]}")
    elsewhere = [one for one in t.calls("put") if one.node is not t.nodes[0]]
    expect(not elsewhere, f"{len(elsewhere)} of 40 went to a node that does not own the key")


@case(timeout_ms=32000)
def ring_within_the_deadline(t: Trial) -> None:
    """The call that happens to fetch the ring must still meet its own deadline."""
    t.ask("get", key="a")
    t.nodes[0].epoch = 9
    t.nodes[0].does(ring=[hang, answer()])
    before = len(t.calls("ring"))
    for _ in range(20):  # Repeat until a call gets far enough to fetch the ring.
        began = time.monotonic()
        t.told({"do": "get", "key": "a", "timeout_ms": 500})
        expect(time.monotonic() - began < 7.5, "a call of 0.5 s waited longer for the ring")
        if len(t.calls("ring")) > before:
            return
    expect(False, "nobody has asked for the ring")


@case(nodes=2)
def node_without_a_ring(t: Trial) -> None:
    t.nodes[0].does(hello=[answer(epoch=0)])
    for _ in range(4):
        t.ask("put", key="a", value="new")
    expect(not t.nodes[0].calls("get") and not t.nodes[0].calls("put"), "a node that is in no ring yet was asked")
