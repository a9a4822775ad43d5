"""Encoding of requests.

Each request must match the frame that Thrift's generated code produces. frames.py writes those frames to frames.json.
"""
from __future__ import annotations

import json
import pathlib

import contract
from scripted_node import Arrival, answer, as_written, error
from trial import Trial, case, expect

ALL = json.loads((pathlib.Path(__file__).parent / "frames.json").read_text())
BEFORE = [one for one in ALL if one["call"] in ("hello", "ring")]
INCREMENTS = [one for one in ALL if one["call"] == "increment"]
WAITS = [one for one in ALL if one["call"] in ("wait_for_write", "changes")]
SAMPLES = [one for one in ALL if one not in BEFORE + INCREMENTS + WAITS]


def comparable(arrival: Arrival) -> str:
    """Returns the frame in hex, with zeros in the fields that differ from one attempt to the next."""
    frame, options = arrival.frame, arrival.request.get("options", {})
    at = frame.index(arrival.number, 8)
    frame = frame[:at] + bytes(4) + frame[at + 4:]
    if "timeout_ms" in options:
        frame = frame.replace(b"\x08\0\2" + contract.write("i32", options["timeout_ms"]), b"\x08\0\2" + bytes(4))
    if "request_id" in options:
        frame = frame.replace(options["request_id"], bytes(16))
    if "client" in arrival.request:
        frame = frame.replace(contract.write("string", arrival.request["client"]), contract.write("string", "client"))
    if "expires_us" in arrival.request:  # ttl_s is then the time left until expires_us, which varies.
        field = b"\x0a\0" + (b"\5" if arrival.call == "put_if" else b"\6")
        frame = frame.replace(field + contract.write("i64", arrival.request.get("ttl_s", 0)), field + bytes(8))
    if "wait_ms" in arrival.request:
        field = b"\x08\0" + (b"\6" if arrival.call == "changes" else b"\5")
        frame = frame.replace(field + contract.write("i32", arrival.request["wait_ms"]), field + bytes(4))
    return (len(frame).to_bytes(4, "big") + frame).hex()


@case(trace="00-trace-01")
def frames_as_written(t: Trial) -> None:
    port = t.nodes[0].address.rpartition(":")[2].zfill(5).encode()
    for sample in BEFORE:
        t.nodes[0].does(**{sample["call"]: [as_written(bytes.fromhex(sample["answer"]).replace(b":00000", b":" + port))]})
    for sample in SAMPLES:
        for other in SAMPLES:  # Script every call, because a put is preceded by a get.
            t.nodes[0].does(**{other["call"]: [as_written(bytes.fromhex(other["answer"]))]})
        said = t.ask(**sample["do"])
        sent = comparable(t.calls(sample["call"])[-1])
        expect(sent == sample["request"], f"{sample['do']} is written as\n    {sent} and not\n    {sample['request']}")
        expect("says" not in sample or said == sample["says"], f"{sample['do']} gives {said} and not {sample.get('says')}")
    t.nodes[0].epoch = 9
    t.nodes[0].does(get=[answer()])
    t.ask("get", key="cup")
    for sample in BEFORE:
        sent = comparable(t.calls(sample["call"])[-1])
        expect(sent == sample["request"], f"{sample['call']} is written as\n    {sent} and not\n    {sample['request']}")


@case(trace="00-trace-01")
def increment_frames_as_written(t: Trial) -> None:
    for sample in INCREMENTS:
        t.nodes[0].does(get=[answer(serial=True)], increment=[as_written(bytes.fromhex(sample["answer"]))])
        said = t.ask(**sample["do"])
        sent = comparable(t.calls("increment")[-1])
        expect(sent == sample["request"], f"{sample['do']} is written as\n    {sent} and not\n    {sample['request']}")
        expect(said == sample["says"], f"{sample['do']} gives {said} and not {sample['says']}")


@case(trace="00-trace-01")
def wait_frames_as_written(t: Trial) -> None:
    t.nodes[0].does(**{one["call"]: [as_written(bytes.fromhex(one["answer"]))] for one in SAMPLES if one["call"] in ("get", "scan")})
    for sample in WAITS:
        call = sample["call"]
        before = len(t.calls(call))
        t.nodes[0].does(**{call: [as_written(bytes.fromhex(sample["answer"])), error("NOT_FOUND")]})
        t.ask(**sample["do"])
        said = t.ask("next", count=3 if call == "changes" else 1)
        t.ask("next", fails="rejected")
        sent = comparable(t.calls(call)[before + (call == "wait_for_write")])
        expect(sent == sample["request"], f"{sample['do']} is written as\n    {sent} and not\n    {sample['request']}")
        expect(said == sample.get("says", said), f"{sample['do']} gives {said} and not {sample.get('says')}")
