#!/usr/bin/python3
"""Writes frames.json, which has the exact bytes of each call as Thrift's generated code encodes it.

    tests/clients/frames.py [--check] [build/interfaces/thrift]

Every library must send the same requests and decode the responses. --check writes nothing, and fails if the file is out of date. After a
change to ashlar.thrift, add each new request field to a sample below, or to UNUSED with the reason. Then regenerate the file, and fix the
libraries until they pass `frames-as-written`. The script needs Debian's python3-thrift and the directory of the generated code.
"""
from __future__ import annotations

import importlib
import json
import pathlib
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
words = [word for word in sys.argv[1:] if word != "--check"]
sys.path.insert(0, words[0] if words else str(HERE.parents[1] / "build/interfaces/thrift"))

# These modules have no type annotations.
Ashlar: Any = importlib.import_module("ashlar_thrift.Ashlar")
t: Any = importlib.import_module("ashlar_thrift.ttypes")
API_VERSION: int = importlib.import_module("ashlar_thrift.constants").API_VERSION
TBinaryProtocol: Any = importlib.import_module("thrift.protocol.TBinaryProtocol").TBinaryProtocol
TMemoryBuffer: Any = importlib.import_module("thrift.transport.TTransport").TMemoryBuffer
thrift: Any = importlib.import_module("thrift.Thrift")
TMessageType, TType = thrift.TMessageType, thrift.TType

ID, CONTEXT, END = bytes(16), b"what was read", 4_102_444_800_000_000
UNUSED = {
    "ScanRequest.page": "sent for the second page: the case scan-survives-empty-and-lost-pages",
    "ScanRequest.purpose": "for the command, whose exports and removals by prefix are audited",
    "Consistency.strict": "for nodes before 0.3.0",
    "GetRequest.knows_value": "for clients that read GetResponse.value",
    "RequestOptions.sync": "a setting of the node",
    "PutRequest.overwrite": "sent only if the read before a put fails: the case write-overwrites-when-its-read-is-unavailable",
    "PutRequest.written_us": "for imports",
    "PutItem.overwrite": "as in PutRequest",
    "PutItem.written_us": "as in PutRequest",
    "PutItem.expires_us": "put_many has one time to live for all",
    **{name: "sent only for a fraction of a second: tests/process/cases_python_library.py"
       for name in ("GetRequest.touch_ms", "PutRequest.ttl_ms", "PutItem.ttl_ms", "PutIfRequest.ttl_ms", "IncrementRequest.ttl_ms")},
    "RequestOptions.repeated": "sent with a repeat: the case retry-gets-the-result-of-the-first-attempt",
    **{"RequestOptions." + name: "sent only by `ashlar table mirror`" for name in ("follower", "mirror_term", "mirror_until_us", "mirror_protects")},
    "RequestOptions.copied_until_us": "for imports, restores and mirrors",
    "RequestOptions.merged_value": "sent by the session stores alone: tests/process/cases_sessions_parts.py",
    "PutIfRequest.only_serial": "sent to serial tables alone: the case create-has-one-winner",
    **{"SettleRequest." + name: "sent after a lost answer: the case unknown-outcome-is-settled" for name in ("table", "key", "request_id", "options")},
    "IncrementRequest.only_existing": "sent by the Python library's cache backends alone: tests/process/cases_caches.py",
    "ExistsRequest.table": "get says whether there is a value",
    "ExistsRequest.key": "as above",
    "ExistsRequest.options": "as above",
}


def options(write: bool = False, **more: Any) -> Any:
    """Returns the request options of a sample. The timeout and the request ID differ for each attempt, so they are zeros here, and the
    suite zeroes them in a library's request before comparing."""
    return t.RequestOptions(timeout_ms=0, request_id=ID if write else None, traceparent="00-trace-01", **more)


def get_request(*fields: Any, **more: Any) -> Any:
    return t.GetRequest(*fields, knows_value=None, **more)


def level(number: int, replicas: int | None = None, owners_only: bool | None = None) -> dict[str, Any]:
    return {"consistency": t.Consistency(level=number, replicas=replicas, owners_only=owners_only)}


WRITTEN: dict[str, Any] = {"table": "t", "key": b"cup", "value": b"tea"}
ENTRY = {"key": "cup", "exists": True, "value": "tea", "written_ms": 1700000000000, "expires_ms": END // 1000}
INCREMENT = bytes.fromhex("cd63726474010100010a")

# Each sample has a command, the call and the request that it must produce, and the expected reply (... if that is not checked).
SAMPLES: list[tuple[dict[str, Any], str, Any, Any]] = [
    ({"do": "get", "key": "cup"}, "get", get_request("t", b"cup", options()),
     {"exists": True, "value": "tea", "written_ms": 1700000000000, "expires_ms": END // 1000, "degraded": True}),
    ({"do": "get", "key": "cup", "consistency": "quorum"}, "get", get_request("t", b"cup", options(**level(5))), ...),
    ({"do": "get", "key": "cup", "consistency": 2}, "get", get_request("t", b"cup", options(**level(1, 2))), ...),
    ({"do": "get", "key": "cup", "consistency": "quorum", "owners_only": True}, "get", get_request("t", b"cup", options(**level(5, owners_only=True))), ...),
    ({"do": "save", "key": "cup", "value": "tea"}, "put",
     t.PutRequest(**WRITTEN, context=CONTEXT, ttl_s=0, options=options(True), expires_us=END), None),
    ({"do": "put", "key": "cup", "value": "tea"}, "put", t.PutRequest(**WRITTEN, context=CONTEXT, options=options(True)), None),
    ({"do": "put", "key": "cup", "value": "tea"}, "get", get_request("t", b"cup", options(), without_values=True), None),
    ({"do": "put", "key": "cup", "value": "tea", "ttl_s": 60, "consistency": "all"}, "put",
     t.PutRequest(**WRITTEN, context=CONTEXT, ttl_s=60, options=options(True, **level(6))), None),
    ({"do": "operate", "key": "cup", "type": "counter", "steps": [["increment", 5]]}, "put",
     t.PutRequest("t", b"cup", INCREMENT, ttl_s=0, options=options(True), operation=True), 7),
    ({"do": "remove", "key": "cup"}, "remove", t.RemoveRequest("t", b"cup", CONTEXT, options(True)), True),
    ({"do": "get", "key": "cup"}, "get", get_request("t", b"cup", options()), ...),
    ({"do": "save_if_unchanged", "key": "cup", "value": "tea", "ttl_s": 60}, "put_if",
     t.PutIfRequest(**WRITTEN, expected=CONTEXT, ttl_s=60, options=options(True)), True),
    ({"do": "get", "key": "cup"}, "get", get_request("t", b"cup", options()), ...),
    ({"do": "save_if_unchanged", "key": "cup", "value": "tea"}, "put_if",
     t.PutIfRequest(**WRITTEN, expected=CONTEXT, ttl_s=0, options=options(True), expires_us=END), True),
    ({"do": "get_many", "keys": ["cup"]}, "multi_get", t.MultiGetRequest("t", [b"cup"], options()), ...),
    ({"do": "put_many", "items": [["cup", "tea"]], "ttl_s": 60}, "multi_put",
     t.MultiPutRequest("t", [t.PutItem(b"cup", b"tea", CONTEXT, ttl_s=60)], options(True)), None),
    ({"do": "scan", "prefix": "cu"}, "scan", t.ScanRequest("t", limit=0, prefix=b"cu", options=options()), [["cup", "tea"]]),
    ({"do": "keys", "prefix": "cu"}, "scan", t.ScanRequest("t", limit=0, prefix=b"cu", keys_only=True, options=options()), ["cup"]),
    ({"do": "scan", "prefix": "cu", "from_key": "cub", "to_key": "cut", "reverse": True, "limit": 5}, "scan",
     t.ScanRequest("t", limit=5, prefix=b"cu", reverse=True, options=options(), from_key=b"cub", to_key=b"cut"), [["cup", "tea"]]),
    ({"do": "get", "key": "cup", "touch_s": 60}, "get", get_request("t", b"cup", options(), touch_s=60), ...),
    # The case increment-frames-as-written uses these samples, because they need a serial table.
    ({"do": "increment", "key": "cup", "by": "1"}, "increment", t.IncrementRequest("t", b"cup", 1, options=options(True)), "7"),
    ({"do": "increment", "key": "cup", "by": "-2", "min": "0", "max": str(2**63 - 1), "ttl_s": 60}, "increment",
     t.IncrementRequest("t", b"cup", -2, min=0, max=2**63 - 1, ttl_s=60, options=options(True), adds_ttl=True), "7"),
    # Samples for the case wait-frames-as-written. It zeroes wait_ms and compares a watch's second request, which has a mark.
    ({"do": "watch", "key": "cup"}, "wait_for_write", t.WaitRequest("t", b"cup", mark=b"mark"), [ENTRY]),
    ({"do": "watch_group", "prefix": "cu"}, "wait_for_write", t.WaitRequest("t", b"cu", group=True, mark=b"mark"), [[ENTRY]]),
    ({"do": "changes", "from_now": True}, "changes", t.ChangesRequest("t", from_now=True, options=options()), ...),
    ({"do": "changes", "since": "before", "share": [3, 8], "consistency": "local_quorum"}, "changes",
     t.ChangesRequest("t", b"before", share=3, shares=8, options=options(**level(8))),
     [{"kind": "snapshot_begin", "position": "before"}, {"kind": "change", "key": "cup", "entry": ENTRY, "position": "before"},
      {"kind": "snapshot_end", "position": "position"}]),
    # A library sends `hello` and `ring` on its own initiative. Before comparing, the suite replaces the library's name in `hello` with
    # "client". It triggers `ring` by raising the node's epoch.
    ({"do": "get", "key": "cup"}, "hello", t.HelloRequest("client", API_VERSION, omit_newest_value=True), ...),
    ({"do": "get", "key": "cup"}, "ring", t.RingRequest(epoch=1, addresses=7), ...),
]
# The values of response fields by name. Every other field, including future ones, gets a default value of its type.
ANSWERS: dict[str, Any] = {"status": 1, "outcome": 1, "value": b"tea", "key": b"cup", "context": CONTEXT, "epoch": 1, "expires_us": END, "kind": "plain",
                           "written_us": 1_700_000_000_000_000, "error_code": None, "detail": None, "retry_safe": None, "retry_after_ms": None,
                           "may_have_landed": None, "reason": None, "page": None, "mark": b"mark", "position": b"position",
                           "stored": True, "found": True, "group_by": b"/", "serial": False, "api_version": API_VERSION,
                           # The suite substitutes the node's real port.
                           "address": "127.0.0.1:00000", "partitioner": "equal_partitions", "token_function": "xxh3", "first": "0" * 16, "owner": 0}


def specs(struct: Any) -> list[Any]:
    return [one for one in getattr(struct, "thrift_spec", ()) if one]


def filled(kind: int, name: str, more: Any) -> Any:
    if name in ANSWERS and (name, kind) != ("value", TType.I64):
        return ANSWERS[name]
    if kind == TType.STRUCT:
        made = more[0]()
        for spec in specs(more[0]):
            setattr(made, spec[2], filled(spec[1], spec[2], spec[3]))
        return made
    if kind == TType.LIST:
        return [filled(more[0], name, more[1])]
    return {TType.BOOL: True, TType.STRING: name}.get(kind, 7)


def framed(call: str, kind: int, struct: Any) -> str:
    buffer = TMemoryBuffer()
    out = TBinaryProtocol(buffer)
    out.writeMessageBegin(call, kind, 0)
    struct.write(out)
    out.writeMessageEnd()
    data = buffer.getvalue()
    return str((len(data).to_bytes(4, "big") + data).hex())


def fields_set(value: Any, found: set[str]) -> None:
    """Adds the names of all fields that are set in a request to `found`."""
    for one in value if isinstance(value, list) else [value]:
        for spec in specs(one):
            if getattr(one, spec[2]) is not None:
                found.add(f"{type(one).__name__}.{spec[2]}")
                fields_set(getattr(one, spec[2]), found)


def fields_of(struct: Any, found: set[str]) -> None:
    for spec in specs(struct):
        found.add(f"{struct.__name__}.{spec[2]}")
        inner = spec[3][1] if spec[1] == TType.LIST else spec[3]
        if inner and isinstance(inner[0], type):
            fields_of(inner[0], found)


def main() -> int:
    known, there = set(UNUSED), set[str]()
    for _, _, request, _ in SAMPLES:
        fields_set(request, known)
    calls = [name[:-5] for name in dir(Ashlar) if name.endswith("_args")]
    for call in calls:
        fields_of(getattr(Ashlar, call + "_args").thrift_spec[1][3][0], there)
    if there - known or known - there:
        print(f"frames.py does not know {sorted(there - known)}" if there - known else f"not in the contract: {sorted(known - there)}")
        return 1
    out = []
    for command, call, request, says in SAMPLES:
        spec = getattr(Ashlar, call + "_result").thrift_spec[0]
        answer = getattr(Ashlar, call + "_result")(success=filled(TType.STRUCT, "", spec[3]))
        sample = {"do": command, "call": call, "request": framed(call, TMessageType.CALL, getattr(Ashlar, call + "_args")(request)),
                  "answer": framed(call, TMessageType.REPLY, answer)}
        out.append(sample if says is ... else {**sample, "says": says})
    text = "[\n" + ",\n".join(json.dumps(one) for one in out) + "\n]\n"
    file = HERE / "frames.json"
    if "--check" in sys.argv:
        if file.read_text() != text:
            print("frames.json is not what ashlar.thrift makes of it now: run tests/clients/frames.py, then mend the libraries")
            return 1
        return 0
    file.write_text(text)
    return 0


sys.exit(main())
