"""A build backend for pip (PEP 517 and PEP 660). It does not use setuptools, so installing the library downloads nothing."""
from __future__ import annotations

import base64
import hashlib
import io
import pathlib
import re
import tarfile
import zipfile
from typing import Any, Dict, Iterator, Optional, Tuple

HERE = pathlib.Path(__file__).resolve().parent
NAME = "ashlar_client"  # `ashlar` on PyPI is an unrelated project.
VERSION, = re.findall(r'^VERSION = "(.+)"$', (HERE / "ashlar/_version.py").read_text(encoding="utf-8"), re.MULTILINE)
INFO = f"{NAME}-{VERSION}.dist-info"
METADATA = f"""\
Metadata-Version: 2.1
Name: {NAME.replace("_", "-")}
Version: {VERSION}
Summary: Client for Ashlar, a distributed key-value store
License: Apache-2.0
Requires-Python: >=3.9
Description-Content-Type: text/markdown

"""
WHEEL = "Wheel-Version: 1.0\nGenerator: ashlar\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
Settings = Optional[Dict[str, Any]]


def metadata() -> bytes:
    return METADATA.encode() + (HERE / "README.md").read_bytes()


def information() -> Iterator[Tuple[str, bytes]]:
    yield INFO + "/METADATA", metadata()
    yield INFO + "/WHEEL", WHEEL.encode()
    yield INFO + "/LICENSE", (HERE / "LICENSE").read_bytes()


def sources() -> Iterator[Tuple[str, bytes]]:
    for path in sorted((HERE / "ashlar").iterdir()):
        if path.suffix == ".py" or path.name == "py.typed":
            yield f"ashlar/{path.name}", path.read_bytes()


def write(folder: str, files: Iterator[Tuple[str, bytes]]) -> str:
    name = f"{NAME}-{VERSION}-py3-none-any.whl"
    record = ""
    with zipfile.ZipFile(pathlib.Path(folder, name), "w", zipfile.ZIP_DEFLATED) as wheel:
        def add(path: str, data: bytes) -> None:
            one = zipfile.ZipInfo(path)  # The default timestamp is fixed, which makes the wheel reproducible.
            one.external_attr, one.compress_type = 0o100644 << 16, zipfile.ZIP_DEFLATED
            wheel.writestr(one, data)
        for path, data in (*files, *information()):
            add(path, data)
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            record += f"{path},sha256={digest},{len(data)}\n"
        add(INFO + "/RECORD", f"{record}{INFO}/RECORD,,\n".encode())
    return name


def build_wheel(wheel_directory: str, config_settings: Settings = None, metadata_directory: Optional[str] = None) -> str:
    return write(wheel_directory, sources())


def build_editable(wheel_directory: str, config_settings: Settings = None, metadata_directory: Optional[str] = None) -> str:
    return write(wheel_directory, iter([(NAME + ".pth", f"{HERE}\n".encode())]))


def build_sdist(sdist_directory: str, config_settings: Settings = None) -> str:
    base = f"{NAME}-{VERSION}"
    with tarfile.open(pathlib.Path(sdist_directory, base + ".tar.gz"), "w:gz") as out:
        for path, data in (*sources(), ("PKG-INFO", metadata()),
                           *((name, (HERE / name).read_bytes()) for name in ("LICENSE", "README.md", "backend.py", "pyproject.toml"))):
            one = tarfile.TarInfo(f"{base}/{path}")
            one.size = len(data)
            out.addfile(one, io.BytesIO(data))
    return base + ".tar.gz"
