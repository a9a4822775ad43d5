"""TLS certificates.

These cases cover certificates that are renewed or revoked while the program runs, and certificates from an intermediate CA.
"""
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import time
from typing import Any

from scripted_node import Arrival, Node, answer, error
from scripted_waits import Watched
from trial import TIMEOUT_MS, Skipped, Trial, case, expect

NODE = "subjectAltName=IP:127.0.0.1\n"
AUTHORITY = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n"
REVOKED = "this certificate of 'web' has been revoked: use the new files from `ashlar cert renew web`"


def issue(folder: pathlib.Path, name: str, by: str = "", extensions: str = "") -> None:
    """Creates NAME.crt and NAME.key, signed by the CA `by` or self-signed."""
    if not shutil.which("openssl"):
        raise Skipped("there is no openssl here, which makes the certificates")
    key, request, certificate, more = (str(folder / (name + end)) for end in (".key", ".csr", ".crt", ".ext"))
    pathlib.Path(more).write_text(extensions or "basicConstraints=CA:FALSE\n")
    signer = ["-CA", str(folder / (by + ".crt")), "-CAkey", str(folder / (by + ".key")), "-CAcreateserial"] if by else ["-signkey", key]
    for words in (["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-keyout", key, "-out", request],
                  ["x509", "-req", "-in", request, "-out", certificate, "-days", "2", "-extfile", more, *signer]):
        subprocess.run(["openssl", *words], check=True, capture_output=True)


def give(folder: pathlib.Path, authority: str, client: str, keys: pathlib.Path) -> None:
    """Installs a client's certificates in `keys`, replacing each file atomically as renewal tools do."""
    keys.mkdir(exist_ok=True)
    for source, name in ((authority + ".crt", "authority.crt"), (client + ".crt", "client.crt"), (client + ".key", "client.key")):
        shutil.copy(folder / source, keys / "new")
        os.replace(keys / "new", keys / name)


def serve(t: Trial, folder: pathlib.Path, name: str, trusts: str) -> None:
    t.nodes[0].tls = tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / (name + ".crt"), folder / (name + ".key"))
    tls.load_verify_locations(folder / (trusts + ".crt"))
    tls.verify_mode = ssl.CERT_REQUIRED


@case(may_skip=True, timeout_ms=4000)
def certificates_are_renewed(t: Trial) -> None:
    """The library must pick up the new files without a restart."""
    folder = pathlib.Path(t.folder)
    for authority in ("old", "new"):
        issue(folder, authority, extensions=AUTHORITY)
        issue(folder, authority + "-node", authority, NODE)
        issue(folder, authority + "-client", authority)
    give(folder, "old", "old-client", folder / "keys")
    serve(t, folder, "old-node", "old")
    t.ask("connect", **t.options, tls=str(folder / "keys"))
    t.ask("get", key="a", timeout_ms=TIMEOUT_MS)
    serve(t, folder, "new-node", "new")
    t.nodes[0].close_connections()
    t.ask("get", key="a", fails="unavailable")
    give(folder, "new", "new-client", folder / "keys")
    for _ in range(100):
        if "ok" in t.told({"do": "get", "key": "a"}):
            return
        time.sleep(0.05)
    expect(False, "the renewed certificates are not used")


def revoke_open_connections(node: Node, applied: list[Arrival]) -> None:
    """Like a real node, refuses the next request on each connection that is open now, and ignores the requests behind it."""
    newest = node.accepted

    def step(arrival: Arrival) -> bool:
        if arrival.connection > newest:
            applied.append(arrival)
            answer()(arrival)
            return True
        time.sleep(0.2)  # This lets a library that pipelines its calls send more of them.
        error("NOT_AUTHORIZED", REVOKED)(arrival)
        arrival.plug.shutdown(socket.SHUT_WR)
        while arrival.plug.recv(65536):
            pass
        return False
    node.does(get=[step], put=[step])


@case()
def revoked_connection_is_replaced(t: Trial) -> None:
    """A connection keeps the certificate with which it was opened, so a call must try a new connection, which may present a renewed one."""
    node = t.nodes[0]
    node.does(hello=[answer(api_version=11)], get=[answer(after=0.1, latest_wins=True)])
    t.ask("many", calls=[{"do": "get", "key": key} for key in "abcdef"])
    for _ in range(2):
        applied: list[Arrival] = []
        revoke_open_connections(node, applied)
        # In a last_write_wins table of a node before 0.16.0, a write is repeated only if it has certainly not been applied.
        replies = t.ask("many", calls=[{"do": "save", "key": key, "value": "new"} for key in "abcdef"])
        expect(all("ok" in one for one in replies), f"calls failed although new connections are accepted: {replies}")
        expect(len(applied) == 6, f"6 writes were applied {len(applied)} times")
    # Unless TLS is required, a node accepts `hello` with a revoked certificate.
    node.does(get=[error("NOT_AUTHORIZED", REVOKED)])
    before, accepted = len(t.calls("get")), node.accepted
    expect(REVOKED in t.ask("get", key="a", fails="rejected")["detail"], "the error lacks the node's message")
    on_new = [one for one in t.calls("get")[before:] if one.connection > accepted]
    expect(len(on_new) == 1, f"the call was tried on {len(on_new)} new connections")


@case()
def watch_outlives_a_revoked_connection(t: Trial) -> None:
    table = Watched(t.nodes)
    table.store("a", "tea")
    t.ask("watch", key="a")
    t.ask("next")
    newest = t.nodes[0].accepted

    def step(arrival: Arrival) -> Any:
        return (error("NOT_AUTHORIZED", REVOKED) if arrival.connection <= newest else table.waits)(arrival)
    t.nodes[0].does(wait_for_write=[step])
    for value in "milk", "sugar":
        table.store("a", value)
        expect(t.ask("next")[0]["value"] == value, f"the watch missed the value {value}")


@case(may_skip=True)
def intermediate_ca_is_trusted(t: Trial) -> None:
    """The client trusts the intermediate CA that signed the node's certificate, and does not have the root certificate."""
    folder = pathlib.Path(t.folder)
    issue(folder, "root", extensions=AUTHORITY)
    issue(folder, "middle", "root", AUTHORITY)
    issue(folder, "node", "middle", NODE)
    issue(folder, "client", "middle")
    give(folder, "middle", "client", folder / "keys")
    serve(t, folder, "node", "root")
    assert t.nodes[0].tls
    t.nodes[0].tls.load_verify_locations(folder / "middle.crt")
    t.ask("connect", **t.options, tls=str(folder / "keys"))
    t.ask("get", key="a")
