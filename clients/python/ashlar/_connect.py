"""Interprets the arguments of connect(), and the environment variables that supply their defaults."""
from __future__ import annotations

import os
import ssl
from typing import Any, Callable, List, Mapping, Optional, Sequence, Tuple, Union

from ._bundle import VARIABLE, load_bundle
from ._memory import ADDRESS, place_of
from ._nodes import log
from ._rules import Core, Event
from .errors import Rejected

PORT = 7311
PARTIAL_CHAIN = ssl.VerifyFlags(0x80000)  # Allows an intermediate CA as the trust anchor. Python has a name for this flag only since 3.10.
Nodes = Union[str, Sequence[str], None]
Tls = Union[ssl.SSLContext, str, "os.PathLike[str]", None]


def addresses_of(nodes: Nodes, usual: int = PORT) -> List[str]:
    """Normalises each address to host:port, with `usual` as the default port."""
    if not nodes:
        nodes = os.environ.get("ASHLAR_ENDPOINTS") or f"127.0.0.1:{PORT}"
    found = []
    for one in (nodes.split(",") if isinstance(nodes, str) else nodes):
        one = one.strip()
        bare = one.endswith("]") if one.startswith("[") else ":" not in one
        host, _, port = (f"{one}:{usual}" if bare else one).rpartition(":")
        if not host or not port.isdigit() or not 0 < int(port) < 65536 or ":" in host and not host.startswith("["):
            raise Rejected(f"{one!r} is not a valid node address: use host, host:port or [IPv6 address]:port, separated by commas")
        found.append(f"{host}:{port}")
    return list(dict.fromkeys(found))


def lenient(context: ssl.SSLContext) -> ssl.SSLContext:
    """Turns off the strict checks of Python 3.13, which reject CAs that the nodes and the CLI accept."""
    context.verify_flags = (context.verify_flags | PARTIAL_CHAIN) & ~ssl.VERIFY_X509_STRICT
    return context


class Keys:
    """The TLS certificates in a directory. They are reloaded when the files change, because they may be renewed while the program runs."""

    # The file names that `ashlar cert client` writes, and those that cert-manager writes.
    FILES = (("authority.crt", "client.crt", "client.key"), ("ca.crt", "tls.crt", "tls.key"))

    def __init__(self, folder: str) -> None:
        self.folder = folder
        self.made: Optional[Tuple[Any, ssl.SSLContext]] = None
        try:
            self.context()
        except OSError as why:
            raise Rejected(f"cannot load the TLS certificates in {folder}: {why}. Create such a directory with `ashlar cert client NAME`") from why

    def files(self) -> List[str]:
        both = [[os.path.join(self.folder, name) for name in names] for names in self.FILES]
        return next((names for names in both if os.path.exists(names[0])), both[0])

    def context(self) -> ssl.SSLContext:
        """Returns the SSL context for a new connection."""
        names = self.files()
        made = self.made
        try:
            now = [(one.st_ino, one.st_mtime_ns, one.st_size) for one in map(os.stat, names)]
            if made and made[0] == now:
                return made[1]
            context = lenient(ssl.create_default_context(cafile=names[0]))
            context.load_cert_chain(*names[1:])
        except OSError as why:
            if not made:
                raise
            log.warning("the certificates in %s cannot be read, so the previous ones remain in use: %s", self.folder, why)
            return made[1]
        self.made = now, context
        return context


def context(tls: Tls) -> Callable[[], Optional[ssl.SSLContext]]:
    """Turns the `tls` option into a function that returns the SSL context for each new connection, or None for plaintext."""
    if not tls and (bundle := os.environ.get(VARIABLE, "").strip()):
        tls = lenient(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
        load_bundle(tls, bundle)
    given = tls or os.environ.get("ASHLAR_TLS_DIR") or os.environ.get("ASHLAR_KEYS") or None
    if isinstance(given, (str, os.PathLike)):
        return Keys(os.fspath(given)).context
    made = given
    return lambda: made


def core(nodes: Nodes, timeout: float, datacentre: str, on_call: Optional[Callable[[Event], Any]],
         trace: Optional[Callable[[], Optional[str]]], addresses: Optional[Mapping[str, str]] = None) -> Core:
    place = place_of(nodes or os.environ.get("ASHLAR_ENDPOINTS"))
    out = Core([ADDRESS] if place else addresses_of(nodes), timeout, datacentre, on_call, trace, addresses)
    if place:
        out.answer, out.mapped = place.answer, True
        out.entry_limits[ADDRESS] = place.entry_bytes
    return out
