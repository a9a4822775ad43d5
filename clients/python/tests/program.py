"""The shared suite's test program for the blocking client. tests/clients/README.md describes its commands and replies."""
import itertools
import json
import os
import pathlib
import signal
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import ashlar  # noqa: E402
from common import Own, arguments, entry_answer, error_answer, key_of, listed, pair, log_lines, whole_calls, merged_answer, options, changing, raw, changed, field_changed  # noqa: E402
from common import cancelled_answer, increment_of, item_answer, lock_of, settled, subscribed, unknown  # noqa: E402

kept = {}
locks = {}
subscriptions = {}
started = []
events = []
given_up = []  # Keeps the exceptions and their frames alive, as an application might.


class GivenUp(BaseException):
    """Raised by the signal handler, which is how a blocking call is cancelled."""


def do(c):
    global store
    what = c["do"]
    if what == "connect":
        store = ashlar.connect(c["nodes"], **options(c, events.append))
        store.made = {name: c.get(name) for name in ("values", "merge")}
        return None
    table = store.table(c.get("table", "t"), **arguments(store.made))
    how = {name: c[name] for name in ("consistency", "owners_only") if name in c}
    if "timeout_ms" in c:
        how["timeout"] = c["timeout_ms"] / 1000
    ttl = {"ttl": c["ttl_s"]} if "ttl_s" in c else {}
    key = key_of(c)
    if what == "get":
        try:
            kept[key] = table.get(key, touch=c.get("touch_s"), **how)
        except ashlar.SiblingsError as error:
            kept[key] = error.entry
            raise
        return entry_answer(kept[key], c)
    if what == "put":
        value = changing(store.made, c, lambda seconds, work: threading.Timer(seconds, work).start())
        return table.put(key, value, **ttl, **how)
    if what in ("save", "save_if_unchanged"):
        if "value" in c:
            kept[key].value = raw(store.made, c["value"])
        return getattr(table, what)(kept[key], **ttl, **how)
    if what == "update":
        def change(value):
            if c.get("raise"):
                raise Own("no change today")
            return (value or raw(store.made, "")) + raw(store.made, c["add"])
        table.update(key, change, **ttl, **how)
        return None
    if what == "remove":
        return table.remove(kept[key] if c.get("entry") else key, **how)
    if what == "create":
        kept[key] = table.create(key, raw(store.made, c["value"]), **ttl, **how)
        return None
    if what == "settle":
        return settled(unknown[0].settle(**how))
    if what == "increment":
        return str(table.increment(key, **increment_of(c), **ttl, **how))
    if what == "lock":
        lock = locks[c.get("name")] = table.lock(**lock_of(c), **how)
        return lock.token
    if what == "fenced":
        try:
            with table.lock(**lock_of(c)) as lock, socket.create_connection(("127.0.0.1", c["port"])) as plug, plug.makefile() as lines:
                plug.sendall(b"%d\n" % lock.token)
                plug.sendall(b"%d\n" % (int(lines.readline()) + 1))
                verdict = lines.readline().strip()
        except ashlar.LockLost:
            return [verdict, True]
        return [verdict, False]
    if what == "held":
        return locks[c.get("name")].held
    if what == "lost":
        return locks[c.get("name")].lost.wait()
    if what == "release":
        return locks[c.get("name")].release()
    if what == "get_many":
        return [entry_answer(one) for one in table.get_many([key_of({"key": one}) for one in c["keys"]], **how)]
    if what == "put_many":
        return table.put_many([(key_of({"key": one}), raw(store.made, value)) for one, value in c["items"]], **ttl, **how)
    if what == "scan":
        return [pair(one) for one in table.scan(**listed(c), **how)]
    if what == "page":
        page = table.page(**listed(c), **how)
        return {"entries": [pair(one) for one in page], "next": page.next}
    if what in ("count", "remove_all"):
        return getattr(table, what)(**listed(c), **how)
    if what == "ping":
        return store.ping(**how)
    if what == "create_table":
        return store.create_table(c["name"], resolver=c.get("resolver", ""), group_by=c.get("group_by", ""), admin=c["admin"], **ttl, **how)
    if what == "remove_many":
        return table.remove_many([key_of({"key": one}) for one in c["keys"]], **how)
    if what == "keys":
        return [one for one in table.keys(**listed(c), **how)]
    if what == "operate":
        if c["type"] != "map":
            return changed(getattr(table, c["type"])(key), c["steps"], how)
        with table.map(key).together(**how) as fields:
            for verb, argument, *path in c["steps"]:
                field_changed(fields, verb, argument, path)
        return None
    if what == "merged":
        return merged_answer(getattr(table, c["type"])(key).value(**how))
    if what == "many":
        with ThreadPoolExecutor(64) as threads:
            return list(threads.map(answer, c["calls"]))
    if what in ("watch", "watch_group", "changes"):
        subscriptions[c.get("name")] = subscribed(table, c, how)
        return None
    if what == "next":
        return [item_answer(one) for one in itertools.islice(subscriptions[c.get("name")], c.get("count", 1))]
    if what == "stop":
        return subscriptions[c.get("name")].close()
    if what == "start":
        started[:] = [ThreadPoolExecutor(1).submit(answer, one) for one in c["calls"]]
        return None
    if what == "finish":
        return [one.result() for one in started]
    if what == "events":
        return [{**one._asdict(), "try": one.attempt} for one in events]
    if what == "calls":
        return whole_calls
    if what == "log":
        return list(log_lines)
    if what == "close":
        return store.close()
    if what == "fork":
        there, here = os.pipe()
        child = os.fork()
        if not child:
            os.write(here, json.dumps(answer({**c, "do": "get"})).encode())
            os._exit(0)
        mine = answer({**c, "do": "get"})
        os.waitpid(child, 0)
        return [json.loads(os.read(there, 65536)), mine]
    raise ValueError(f"unknown command {what}")


def answer(c):
    time.sleep(c.get("after_ms", 0) / 1000)
    if c["do"] == "loops":
        return {"skipped": "it has no event loop"}
    cancelled = "cancel_ms" in c and threading.current_thread() is threading.main_thread()
    if "cancel_ms" in c and not cancelled:
        return {"skipped": "only the main thread of a Python program can be interrupted"}
    if "given_up" in c:
        return {"skipped": "a call that blocks cannot be cancelled before it starts"}
    if "busy_ms" in c:
        return {"skipped": "a call that blocks has its thread for itself"}
    try:
        try:
            if cancelled:
                signal.setitimer(signal.ITIMER_REAL, c["cancel_ms"] / 1000)
            return {"ok": do(c)}
        except (ashlar.AshlarError, Own) as failure:
            return error_answer(failure)
        finally:
            if cancelled:
                signal.setitimer(signal.ITIMER_REAL, 0)
    except GivenUp as why:
        given_up.append(why)
        return cancelled_answer(why)


def give_up(*_):
    raise GivenUp


signal.signal(signal.SIGALRM, give_up)
for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
