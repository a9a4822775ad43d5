"""Node addresses.

These cases cover host names with several addresses, unreachable advertised addresses, and rings with missing addresses.
"""
import contextlib
import socket
import time
from collections.abc import Iterator
from typing import Any

import scripted_node
from scripted_node import Node, answer
from trial import Trial, attempts, case, dead_address, expect

TWO = "127.0.0.1 localhost\n127.0.0.1 ashlar.test\n127.0.0.2 ashlar.test\n"


def silent_address() -> tuple[socket.socket, str]:
    """Returns a socket that accepts connections but never responds, and its address."""
    kept = socket.create_server(("127.0.0.1", 0), backlog=1024)
    return kept, f"127.0.0.1:{kept.getsockname()[1]}"


@contextlib.contextmanager
def full(host: str, port: int) -> Iterator[None]:
    """Makes connection attempts to this address hang, by filling its listen backlog."""
    with socket.create_server((host, port), backlog=0), contextlib.ExitStack() as waiting:
        for _ in range(4):
            one = waiting.enter_context(socket.socket())
            one.setblocking(False)
            one.connect_ex((host, port))
        yield


def connect(t: Trial, node: str) -> None:
    t.options["nodes"] = [node]
    t.ask("connect", **t.options)


def tries_at(t: Trial, addresses: list[str]) -> int:
    return sum(one["node"] in addresses for one in t.ask("events"))


def has_failed(event: dict[str, Any]) -> bool:
    """Whether an event reports a failed attempt. A successful attempt has no error code, except in Python, where it has the code 0."""
    return bool(event.get("error", event.get("code")) != (0 if "seconds" in event else None))


@case(may_skip=True, hosts=TWO, timeout_ms=8000)
def each_address_of_a_name_is_a_node(t: Trial) -> None:
    """The host name resolves to several nodes, like a headless service in Kubernetes, and one of them hangs. The case runs twice, so that
    the address that hangs comes first in one of the runs."""
    port = int(t.nodes[0].address.rpartition(":")[2])
    t.nodes[0].close()
    for well, hangs in (("127.0.0.1", "127.0.0.2"), ("127.0.0.2", "127.0.0.1")):
        node = Node(well, port)
        with socket.create_server((hangs, port), backlog=1024):
            connect(t, f"ashlar.test:{port}")
            for _ in range(4):
                t.ask("get", key="a")
        node.close()


@case(may_skip=True, hosts=TWO)
def program_exits_although_an_address_refused_connections(t: Trial) -> None:
    port = int(t.nodes[0].address.rpartition(":")[2])
    connect(t, f"ashlar.test:{port}")
    t.ask("get", key="a")


@case(may_skip=True, hosts=TWO, timeout_ms=8000)
def node_is_reached_although_one_of_its_addresses_is_dead(t: Trial) -> None:
    """The ring lists the node by a host name with two addresses, of which one is unreachable."""
    for well, off in (("127.0.0.1", "127.0.0.2"), ("127.0.0.2", "127.0.0.1")):
        node = Node(well)
        port = int(node.address.rpartition(":")[2])
        t.nodes[0].ring = node.ring = scripted_node.ring([f"ashlar.test:{port}"])
        with full(off, port):
            for _ in attempts(1, stall_s=0.5):  # Each attempt reconnects, because a store avoids a node for a long time after a late response.
                connect(t, t.nodes[0].address)
                said = [t.told({"do": "get", "key": "a"}) for _ in range(4)]
                if node.calls("get") and all("ok" in one for one in said):
                    break
        expect(all("ok" in one for one in said), f"not all calls succeeded: {said}")
        expect(node.calls("get"), f"it never came to the node at {well}, since {off} was tried first")
        node.close()


@case(nodes=2)
def ring_that_lacks_an_address(t: Trial) -> None:
    """A node reports no address for a member that it has not heard from since it started. The library refetches the ring until it is
    complete."""
    first, second = (node.address for node in t.nodes)
    claims = [(0, 1), (1 << 63, 0)]
    for strange in ("", "nowhere", "127.0.0.1:", "127.0.0.1:0x50", "127.0.0.1:70000"):
        for node in t.nodes:
            node.ring = scripted_node.ring([first, strange], claims)
        connect(t, first)
        for at in range(8):
            t.ask("get", key=f"key-{at}")
            t.ask("operate", key=f"key-{at}", type="counter", steps=[["increment", 1]])
    for node in t.nodes:
        node.ring = scripted_node.ring([first, second], claims)
    for _ in range(200):
        t.ask("get", key="warm")
        t.ask("get", key="key-1")
        if t.nodes[1].calls("get"):
            return
        time.sleep(0.05)
    expect(False, "the ring was not asked for again, and a node is missing")


@case(nodes=2)
def ring_without_any_address(t: Trial) -> None:
    """While the ring has no addresses, the seeds serve all calls."""
    for node in t.nodes:
        node.ring = scripted_node.ring(["", ""], [(0, 0), (1 << 63, 1)])
    for at in range(10):
        t.ask("put", key=f"key-{at}", value="new")


@case(timeout_ms=4000)
def unreachable_advertised_addresses_are_avoided(t: Trial) -> None:
    """Behind published ports or a load balancer, the advertised addresses are unreachable. The library must not keep trying them."""
    kept, silent = zip(*(silent_address() for _ in range(3)))
    t.nodes[0].ring = scripted_node.ring(list(silent), [(at << 62, at) for at in range(3)])
    said, end = [], time.monotonic() + 12
    while time.monotonic() < end:
        said += [t.told({"do": "get", "key": f"key-{at}"}) for at in range(4)]
        time.sleep(0.1)
    # On a busy machine, the only reachable node may respond late. The library may then try the other addresses, so those attempts are not
    # counted.
    tries, is_late, was_late = 0, False, False
    for one in t.ask("events"):
        if one["node"] in silent:
            tries += not is_late
        else:
            is_late = has_failed(one)
            was_late = was_late or is_late
    failed = [one for one in said if "ok" not in one]
    expect(not failed or was_late and len(failed) < len(said), f"{len(failed)} of {len(said)} calls failed: {failed[:1]}")
    expect(tries <= 4, f"in 12 s three addresses that have never answered were tried {tries} times")
    for one in kept:
        one.close()


@case(timeout_ms=16000)
def only_the_first_unreachable_address_costs_a_full_attempt(t: Trial) -> None:
    """The first unreachable address uses up a quarter of the call's timeout. The library must give up much sooner on the second and third,
    which have never responded either."""
    kept, silent = zip(*(silent_address() for _ in range(3)))
    t.nodes[0].ring = scripted_node.ring(list(silent), [(at << 62, at) for at in range(3)])
    for _ in attempts(1, stall_s=0.25):
        began = time.monotonic()
        for at in range(12):
            t.ask("get", key=f"key-{at}")
        if (took := time.monotonic() - began) < 8:
            break
        t.ask("connect", **t.options)
    expect(took < 8, f"the first calls took {took:.0f} s, and 4 s are enough to find out that the nodes' own addresses lead nowhere")
    for one in kept:
        one.close()


@case()
def address_map_replaces_advertised_addresses(t: Trial) -> None:
    kept, dead = dead_address()
    t.nodes[0].ring = scripted_node.ring([dead])
    t.ask("connect", **t.options, addresses={dead: t.nodes[0].address})
    t.nodes[0].does(get=[answer()])
    for _ in range(5):
        t.ask("get", key="a")
    expect(not tries_at(t, [dead]), "it asked the address that the map replaces")
    kept.close()
