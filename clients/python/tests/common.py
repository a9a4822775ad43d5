"""Parses commands and formats replies for both test programs, program.py and program_aio.py."""
import contextlib
import json
import logging

import ashlar


class Own(Exception):
    """Raised by the test program's own callbacks."""


log_lines = []


class Keep(logging.Handler):
    def emit(self, record):
        log_lines.append(record.getMessage())


logging.getLogger("ashlar").addHandler(Keep())
logging.getLogger("ashlar").setLevel(logging.DEBUG)


whole_calls = []
unknown = []  # the most recent OutcomeUnknown, for the command `settle`


@contextlib.contextmanager
def around(call):
    whole_calls.append([call.name, call.table, True])
    yield
    whole_calls[-1][2] = False


def fail(*_):
    raise Own("this hook fails")


@contextlib.contextmanager
def failing_around(call):
    if call.name == "release":
        fail()
    try:
        yield
    finally:
        fail()


def options(c, on_call):
    out = {name: c[name] for name in ("consistency", "datacentre", "connections", "addresses", "tls") if name in c}
    out.update({"around": failing_around, "on_call": fail, "trace": fail} if c.get("hooks") == "fail" else {"around": around, "on_call": on_call})
    return {"timeout": c["timeout_ms"] / 1000, "trace": lambda: c.get("trace"), **out}


def arguments(made):
    def join(values):
        return (b"+" if isinstance(values[0], bytes) else "+").join(sorted(values))

    def fail(values):
        raise Own("no merge today")
    return {"values": json if made["values"] == "json" else made["values"], "merge": {"join": join, "fail": fail, "latest": "latest", None: None}[made["merge"]]}


def key_of(c):
    return c.get("key", "").encode("latin-1")


def listed(c):
    """Returns the range and paging arguments of a command that scans."""
    out = {name: c[name].encode("latin-1") for name in ("prefix", "from_key", "to_key") if name in c}
    return {**out, **{name: c[name] for name in ("reverse", "limit", "after") if name in c}}


def lock_of(c):
    return {"key": key_of(c), "ttl": c["ttl_s"], **({"wait": c["wait_ms"] / 1000} if "wait_ms" in c else {})}


def increment_of(c):
    """Returns the arguments of an increment. They are sent as strings, so that no JSON parser rounds them."""
    return {name: int(c[name]) for name in ("by", "min", "max") if name in c}


def settled(made):
    """Returns the reply to `settle`: the result of an increment that was applied, and otherwise whether the write was applied."""
    return str(unknown[0].value) if made and unknown[0].value is not None else made


def pair(entry):
    return [entry.key_bytes.decode("latin-1"), said(entry.value)]


def raw(made, value):
    """Converts a command's value to the type that the table expects."""
    return value.encode("latin-1") if made["values"] is None and isinstance(value, str) else value


def changing(made, c, later):
    """Returns the value for a put. If the command has `then` and the table stores JSON, the value is a list that is mutated while the call
    is in progress."""
    if "then" not in c or made["values"] != "json":
        return raw(made, c["value"])
    value = [c["value"]]
    later(0.1, lambda: value.__setitem__(0, c["then"]))
    return value


def said(value):
    return value.decode("latin-1") if isinstance(value, bytes) else value


def entry_answer(entry, c=None):
    out = {"exists": entry.exists, "value": said(entry.value), "degraded": entry.degraded}
    if c and "default" in c:
        out["or"] = said(entry.value_or(c["default"]))
    for name in ("written", "expires"):
        if getattr(entry, name):
            out[name + "_ms"] = int(getattr(entry, name).timestamp() * 1000)
    return out


def subscribed(table, c, how):
    if c["do"] == "changes":
        since = {"since": c["since"].encode("latin-1")} if "since" in c else {}
        return table.changes(**since, **{name: c[name] for name in ("share", "from_now", "follow") if name in c}, **how)
    return table.watch(key_of(c), **how) if c["do"] == "watch" else table.watch_group(c["prefix"].encode("latin-1"), **how)


def item_answer(item):
    """Formats an item of a watch or a change feed."""
    if isinstance(item, list):
        return [item_answer(one) for one in item]
    if isinstance(item, ashlar.Change):
        change = {"key": said(item.key_bytes), "entry": item.entry and item_answer(item.entry)} if item.kind == "change" else {}
        return {"kind": item.kind, "position": said(item.position), **change}
    try:
        return {"key": said(item.key_bytes), **entry_answer(item)}
    except ashlar.SiblingsError:
        return {"key": said(item.key_bytes), "exists": True, "siblings": sorted(map(said, item.siblings))}


def merged_answer(value):
    if isinstance(value, dict):
        return {name: merged_answer(one) for name, one in value.items()}
    return sorted(value) if isinstance(value, set) else said(value)


def data(argument):
    return argument.encode("latin-1") if isinstance(argument, str) else argument


def changed(merging, steps, how):
    """Applies the steps, which must all have the same verb, to a CRDT in one call."""
    return getattr(merging, {"increment": "add"}.get(steps[0][0], steps[0][0]))(*[data(argument) for _, argument in steps], **how)


def field_changed(fields, verb, argument, path):
    for name in path[:-1]:
        fields = fields.map(name)
    if verb == "clear":
        return fields.clear(path[-1])
    kind = {"increment": "counter", "assign": "register"}.get(verb, "set")
    return changed(getattr(fields, kind)(path[-1]), [[verb, argument]], {})


def error_answer(failure):
    names = {ashlar.OutOfBounds: "out_of_bounds", ashlar.Overflow: "overflow", ashlar.NotANumber: "not_a_number",
             ashlar.KeyTaken: "key_taken", ashlar.LockLost: "lock_lost", ashlar.Rejected: "rejected", ashlar.Unavailable: "unavailable",
             ashlar.OutcomeUnknown: "outcome_unknown", ashlar.SiblingsError: "siblings", Own: "own"}
    if isinstance(failure, ashlar.OutcomeUnknown):
        unknown[:] = [failure]
    name = next(name for kind, name in names.items() if isinstance(failure, kind))
    out = {"error": name, "detail": str(failure), "code": getattr(failure, "code", 0), "reason": getattr(failure, "reason", "")}
    if isinstance(failure, ashlar.NotAuthorized):
        out["not_authorized"] = True
    if isinstance(failure, ashlar.OutOfBounds):
        out["value"] = str(failure.value)
    if isinstance(failure, ashlar.SiblingsError):
        out["values"] = [said(one) for one in failure.values]
    if getattr(failure, "failed", None):
        out["failed"] = list(failure.failed)
        out["reasons"] = {key: one.reason for key, one in failure.failed.items()}
    return out


def cancelled_answer(why):
    if isinstance(why.__cause__, ashlar.OutcomeUnknown):
        unknown[:] = [why.__cause__]
    return {"error": "cancelled", "detail": str(why.__cause__ or "")}
