"""Writes fingerprint.h: per plugin kind, a hash of the headers its contract consists of.

usage: fingerprint.py HEADER_DIR OUTPUT COMPILER
       fingerprint.py HEADER_DIR --packages COMPILER

Comments and white space do not count, so rewording a comment breaks no plugin. --packages prints for each kind the
package name that stands for all a server compares: it provides them, and a packaged plugin depends on its own. A server
also loads and provides what is in EARLIER.
"""
import hashlib
import pathlib
import re
import sys

COMMON = ["types.h", "result.h", "disk.h", "host.h", "settings.h", "plugin.h"]
KINDS = {
    "partitioner": ["ring.h", "partitioner.h"],
    "replicator": ["ring.h", "replicator.h"],
    "failure_detector": ["failure_detector.h"],
    "conflict_resolver": ["conflict_resolver.h"],
    "storage_engine": ["storage_engine.h"],
}
# Contracts of earlier releases, by the first that had them. Modules built for them can still be called: since then the
# headers have only got capabilities, which an older module does not claim, ReadFile::read_now() at the end, methods at the
# end of StorageEngine (kernel/host/plugins/earlier_engine.h) and of Meter, new names for types and values, and
# Change::past at the end, which an older resolver does not read, and Member::machine in what was padding. Remove them when anything else changes that a
# module and a server share.
EARLIER = {
    "0_2": {
        "partitioner": "99fe70eef503ebd1",
        "replicator": "d839ac147de12b84",
        "failure_detector": "cdfec23af612b535",
        "conflict_resolver": "203f646eda9e9692",
        "storage_engine": "45ff7c5f84953b1a",
    },
    "0_4": {
        "partitioner": "49e370dc8749f38b",
        "replicator": "d839ac147de12b84",
        "failure_detector": "cdfec23af612b535",
        "conflict_resolver": "203f646eda9e9692",
        "storage_engine": "bc12fdeca3f35eb3",
    },
    "0_6": {
        "partitioner": "b29f92f45a4aa7a9",
        "replicator": "170616fd8a9d06cb",
        "failure_detector": "5ed3dd5067f1b977",
        "conflict_resolver": "ff0f329b3ecd8208",
        "storage_engine": "3377ecbeb0da6228",
    },
}


def essence(text: str) -> str:
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    text = re.sub(r"//[^\n]*", "", text)
    return re.sub(r"\s+", " ", text).strip()


def fingerprints(directory: pathlib.Path) -> dict[str, str]:
    out = {}
    for kind, headers in KINDS.items():
        digest = hashlib.sha256()
        for header in COMMON + headers:
            digest.update(essence((directory / header).read_text()).encode())
        out[kind] = digest.hexdigest()[:16]
    return out


def main() -> None:
    directory, output, compiler = pathlib.Path(sys.argv[1]), sys.argv[2], sys.argv[3]
    if output == "--packages":
        words = "".join(compiler.split()[:2])
        for kind, digest in fingerprints(directory).items():
            print(kind, f"ashlar-{kind.replace('_', '-')}-{digest}-{words}")
            said = {digest}
            for release, contracts in EARLIER.items():
                if contracts[kind] not in said:
                    print(f"{kind}_{release}", f"ashlar-{kind.replace('_', '-')}-{contracts[kind]}-{words}")
                said.add(contracts[kind])
        return
    lines = ["// Made by interfaces/fingerprint.py.", "#pragma once", "namespace ashlar::fingerprint {"]
    for kind, digest in fingerprints(directory).items():
        lines.append(f'inline constexpr const char* {kind} = "{digest}";')
        for release, contracts in EARLIER.items():
            lines.append(f'inline constexpr const char* {kind}_{release} = "{contracts[kind]}";')
    lines.append(f'inline constexpr const char* compiler = "{compiler}";')
    lines.append("}  // namespace ashlar::fingerprint")
    pathlib.Path(output).write_text("\n".join(lines) + "\n")


main()
