"""Implements create_table(), the only call of the library that goes to a node's admin port."""
from __future__ import annotations

import os
import socket
import ssl
import time
from typing import Callable, Iterator, List, Optional, Sequence, Tuple, Union

from . import _api as api, _codec as codec
from ._calls import Calls, checked
from ._connect import addresses_of
from ._connection import OPENING, Answer, addresses_of as look_up, host_and_port, sentence, written
from ._rules import ELSEWHERE, LATER, Core, Steps
from ._values import Ttl, table_ttl, ttl_seconds
from .errors import CONFLICT, OutcomeUnknown, Rejected, Unavailable, rejection

PORT = 7312
PAUSE = 0.1
SHARES = 3  # The timeout is divided among at most this many nodes, so that a node that hangs leaves time to try the others.
HEARD = 10.0  # seconds within which every node is expected to learn of a new table
# The bundled resolvers whose values never expire. Releases before 0.9.0 have created such tables with a TTL, which is now refused.
RELEASED_WITHOUT_EXPIRY = frozenset({"crdt"})


def ports_of(core: Core, admin: Union[str, Sequence[str], None]) -> List[str]:
    """Returns the admin addresses: those in `admin`, or else in ASHLAR_ADMIN, or else the default admin port on each seed node."""
    given = admin or os.environ.get("ASHLAR_ADMIN")
    if given:
        return addresses_of(given, PORT)
    return list(dict.fromkeys(f"{one.rpartition(':')[0]}:{PORT}" for one in core.named))


def each_address(ports: List[str]) -> Iterator[Tuple[str, str]]:
    """Resolves host names, which may stand for several nodes. Yields each address with the host name that its certificate must have."""
    for node in ports:
        try:
            addresses = list(dict.fromkeys(map(written, look_up(node))))
        except OSError:  # The attempt to connect will report the error.
            addresses = []
        for address in addresses if len(addresses) > 1 else [node]:
            yield address, host_and_port(node)[0]


def ask(node: str, host: str, tls: Optional[ssl.SSLContext], frame: bytes, until: float) -> Answer:
    with socket.create_connection(host_and_port(node), max(min(until - time.monotonic(), OPENING), 0.001)) as plain:
        plug = tls.wrap_socket(plain, server_hostname=host) if tls else plain
        with plug:
            plug.settimeout(max(until - time.monotonic(), 0.001))
            try:
                plug.sendall(frame)
                data = b""
                while len(data) < 4 or len(data) < 4 + int.from_bytes(data[:4], "big"):
                    more = plug.recv(65536)
                    if not more or len(data) > 1 << 20:
                        raise codec.BadFrame("the response was incomplete")
                    data += more
                return codec.answer(data[4:], 1)
            except (OSError, codec.BadFrame) as why:
                return None, codec.failure(0, sentence(why).encode(), False)


def request(name: str, resolver: str, replicas: int, ttl: Optional[Ttl], group_by: str) -> Tuple[bytes, List[bytes], int]:
    """Returns the name of the Thrift call, its encoded fields, and the ID of its timeout field. Only set_table supports key groups."""
    if group_by:
        settings = {"group-by": group_by, "resolver": resolver, "replicas": str(replicas or ""), "ttl": f"{table_ttl(ttl)}s" if ttl else ""}
        facts = [codec.text(api.FACT_NAME, one.encode()) + codec.text(api.FACT_TEXT, said.encode()) + b"\0" for one, said in settings.items() if said]
        return b"set_table", [codec.text(api.SET_TABLE_REQUEST_NAME, name.encode()), codec.listed(api.SET_TABLE_REQUEST_SETTINGS, codec.STRUCT, facts),
                              codec.flag(api.SET_TABLE_REQUEST_CREATE, True)], api.SET_TABLE_REQUEST_TIMEOUT_MS
    fields = [codec.text(api.CREATE_TABLE_REQUEST_NAME, name.encode()), codec.i32(api.CREATE_TABLE_REQUEST_REPLICAS, replicas)]
    if resolver:
        fields.append(codec.text(api.CREATE_TABLE_REQUEST_RESOLVER, resolver.encode()))
    if ttl is not None:
        fields.append(codec.i64(api.CREATE_TABLE_REQUEST_TTL_S, table_ttl(ttl)))
    return b"create_table", fields, api.CREATE_TABLE_REQUEST_TIMEOUT_MS


def may_create(core: Core, name: str, resolver: str, ttl: Optional[Ttl], timeout: float) -> Steps[bool]:
    """Returns whether to send the request to a node. That is not the case for a CRDT table with a TTL that exists already, so that an
    application that calls create_table() at every start keeps working."""
    if resolver not in RELEASED_WITHOUT_EXPIRY or not ttl or not ttl_seconds(ttl):
        return True
    calls: Calls[bytes] = Calls(core, name, None, None, timeout, None)
    try:
        yield from calls.read_context(b"-", calls.limits(None, None))
    except Rejected:
        return True
    return False


def create_table(core: Core, tls: Callable[[], Optional[ssl.SSLContext]], name: str, resolver: str, replicas: int, ttl: Optional[Ttl],
                 admin: Union[str, Sequence[str], None], timeout: float, group_by: str) -> bool:
    until, landed = time.monotonic() + checked(timeout), False
    ports = ports_of(core, admin)
    tries: List[Tuple[str, str]] = []
    call, fields, timeout_at = request(name, resolver, replicas, ttl, group_by)
    while True:
        nodes = [(ports[0], "")] if core.answer else list(each_address(ports))
        for node, host in nodes:
            # Limit each attempt, so that a node that hangs leaves time for the others.
            end = min(until, time.monotonic() + timeout / min(len(nodes), SHARES))
            left = int((end - time.monotonic()) * 1000)
            if left <= 0:
                raise OutcomeUnknown("the request timed out, and the table may or may not have been created", 0, tries) if landed else Unavailable(
                    "the table was not created before the timeout: check that admin= or ASHLAR_ADMIN lists the nodes' admin addresses", 0, tries)
            frame = codec.frame(call, 1, *fields, codec.i32(timeout_at, left))
            try:
                good, bad = core.answer(frame) if core.answer else ask(node, host, tls(), frame, end)
            except OSError as failure:
                good, bad = None, codec.failure(0, sentence(failure).encode(), True)
            code, said, unsure, reason = codec.refusal(bad) if bad else (0, "", False, "")
            if good or code == CONFLICT:
                core.new_tables[name] = time.monotonic() + HEARD
                return bool(good) or landed
            tries.append((node, said))
            if code and code not in LATER and code not in ELSEWHERE:
                raise rejection(tries[-1][1], code, tries[:-1], reason)
            landed = landed or unsure
        time.sleep(PAUSE)
