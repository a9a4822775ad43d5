"""Reads ASHLAR_TLS_BUNDLE: the CA certificates, the client's certificate and its key as PEM text in any order, or the base64 of that text.

No message quotes the variable's content.
"""
from __future__ import annotations

import base64
import contextlib
import os
import re
import ssl
import tempfile
from typing import IO, Iterator, List, Tuple

from .errors import Rejected

VARIABLE = "ASHLAR_TLS_BUNDLE"
BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----", re.DOTALL)
BLOCKS_MAX = 256
DESCRIPTORS = "/proc/self/fd"


def invalid(why: str) -> Rejected:
    return Rejected(f"{VARIABLE} {why}. Set it to the output of `ashlar cert client NAME --bundle`")


def without_spaces(text: str) -> str:
    return re.sub(r"\s|\\+[nr]", "", text)


def blocks_of(value: str) -> List[Tuple[str, str]]:
    """Returns the label and the normalised PEM text of each block. Quotes, a byte order mark and the form of the line breaks do not
    matter."""
    if "-----BEGIN " not in value:
        try:
            value = base64.b64decode(without_spaces(value).strip("\ufeff'\"\\=") + "==").decode("utf-8")
        except ValueError:
            value = ""
    count = value.count("-----BEGIN ")
    if not count:
        raise invalid("is neither PEM text nor the base64 encoding of PEM text")
    if count > BLOCKS_MAX:
        raise invalid(f"has {count} PEM blocks, and the limit is {BLOCKS_MAX}")
    blocks = []
    for label, body in BLOCK.findall(value):
        if "ENCRYPTED" in label or "Proc-Type:" in body:
            raise invalid("has an encrypted private key, which is not supported")
        body = without_spaces(body)
        if re.fullmatch(r"[A-Za-z0-9+/]+=*", body):
            lines = [body[at:at + 64] for at in range(0, len(body), 64)]
            blocks.append((label, "\n".join([f"-----BEGIN {label}-----", *lines, f"-----END {label}-----\n"])))
    if len(blocks) != count:
        raise invalid("has a PEM block that is incomplete or damaged")
    return blocks


def nameless_file() -> IO[bytes]:
    try:
        return open(os.memfd_create("ashlar-bundle"), "wb")
    except (AttributeError, OSError):  # Some builds of Python lack the call, and some sandboxes forbid it.
        return tempfile.TemporaryFile()


@contextlib.contextmanager
def as_file(text: str) -> Iterator[str]:
    """Yields the path of a temporary file with this text, because the ssl module reads keys only from files. On Linux the file has no
    directory entry; elsewhere only its owner can read it, and it is deleted after use."""
    if os.path.isdir(DESCRIPTORS):
        with nameless_file() as nameless:
            nameless.write(text.encode())
            nameless.flush()
            yield f"{DESCRIPTORS}/{nameless.fileno()}"
        return
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "bundle.pem")
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        yield path


def load_bundle(context: ssl.SSLContext, value: str) -> None:
    """Loads a bundle into the context. The certificate that matches the private key is the client's own. All others are trusted as CAs, and
    are sent as the client's certificate chain."""
    blocks = list(dict.fromkeys(blocks_of(value)))
    keys = [text for label, text in blocks if label.endswith("PRIVATE KEY")]
    certificates = [text for label, text in blocks if label == "CERTIFICATE"]
    if len(keys) != 1:
        raise invalid(f"must have one private key, but has {len(keys)}")
    for own in certificates:
        others = [one for one in certificates if one != own]
        try:
            with as_file("".join([own, *others, *keys])) as path:
                # Check that this certificate matches the key. Use a throwaway context, because a failed load can leave the certificate
                # behind.
                ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(path)
                if not others:
                    raise invalid("has no CA certificate")
                context.load_verify_locations(cadata="".join(others))
                context.load_cert_chain(path)
            return
        except ssl.SSLError as why:
            if why.reason not in ("KEY_VALUES_MISMATCH", "KEY_TYPE_MISMATCH", "NO_CERTIFICATE_ASSIGNED"):
                raise invalid("has a certificate or a private key that cannot be read") from None
        except OSError as why:
            raise Rejected(f"{VARIABLE} cannot be loaded, because no temporary file can be created: {why}") from None
    raise invalid("has no certificate that matches its private key")
