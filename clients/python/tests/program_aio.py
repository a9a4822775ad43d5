"""The shared suite's test program for the asyncio client. tests/clients/README.md describes its commands and replies."""
import asyncio
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import ashlar  # noqa: E402
import ashlar.aio  # noqa: E402
from common import Own, arguments, entry_answer, error_answer, key_of, listed, pair, log_lines, whole_calls, merged_answer, options, changing, raw, said, changed, field_changed  # noqa: E402
from common import cancelled_answer, increment_of, item_answer, lock_of, settled, subscribed, unknown  # noqa: E402

kept = {}
locks = {}
subscriptions = {}
started = []
events = []
given_up = []  # Keeps the exceptions and their frames alive, as an application might.


async def do(c):
    global store
    what = c["do"]
    if what == "connect":
        if "connections" in c:
            return {"skipped": "many calls share a connection"}
        store = ashlar.aio.connect(c["nodes"], **options(c, events.append))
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
            kept[key] = await table.get(key, touch=c.get("touch_s"), **how)
        except ashlar.SiblingsError as error:
            kept[key] = error.entry
            raise
        return entry_answer(kept[key], c)
    if what == "put":
        return await table.put(key, changing(store.made, c, asyncio.get_running_loop().call_later), **ttl, **how)
    if what in ("save", "save_if_unchanged"):
        if "value" in c:
            kept[key].value = raw(store.made, c["value"])
        return await getattr(table, what)(kept[key], **ttl, **how)
    if what == "update":
        def change(value):
            if c.get("raise"):
                raise Own("no change today")
            return (value or raw(store.made, "")) + raw(store.made, c["add"])
        await table.update(key, change, **ttl, **how)
        return None
    if what == "remove":
        return await table.remove(kept[key] if c.get("entry") else key, **how)
    if what == "create":
        kept[key] = await table.create(key, raw(store.made, c["value"]), **ttl, **how)
        return None
    if what == "settle":
        return settled(await unknown[0].settle(**how))
    if what == "increment":
        return str(await table.increment(key, **increment_of(c), **ttl, **how))
    if what == "lock":
        lock = locks[c.get("name")] = await table.lock(**lock_of(c), **how)
        return lock.token
    if what == "fenced":
        try:
            async with table.lock(**lock_of(c)) as lock:
                lines, plug = await asyncio.open_connection("127.0.0.1", c["port"])
                plug.write(b"%d\n" % lock.token)
                plug.write(b"%d\n" % (int(await lines.readline()) + 1))
                verdict = (await lines.readline()).decode().strip()
                plug.close()
        except ashlar.LockLost:
            return [verdict, True]
        return [verdict, False]
    if what == "held":
        return locks[c.get("name")].held
    if what == "lost":
        return await locks[c.get("name")].lost.wait()
    if what == "release":
        return await locks[c.get("name")].release()
    if what == "get_many":
        return [entry_answer(one) for one in await table.get_many([key_of({"key": one}) for one in c["keys"]], **how)]
    if what == "put_many":
        return await table.put_many([(key_of({"key": one}), raw(store.made, value)) for one, value in c["items"]], **ttl, **how)
    if what == "scan":
        return [pair(one) async for one in table.scan(**listed(c), **how)]
    if what == "page":
        page = await table.page(**listed(c), **how)
        return {"entries": [pair(one) for one in page], "next": page.next}
    if what in ("count", "remove_all"):
        return await getattr(table, what)(**listed(c), **how)
    if what == "ping":
        return await store.ping(**how)
    if what == "create_table":
        return await store.create_table(c["name"], resolver=c.get("resolver", ""), group_by=c.get("group_by", ""), admin=c["admin"], **ttl, **how)
    if what == "remove_many":
        return await table.remove_many([key_of({"key": one}) for one in c["keys"]], **how)
    if what == "keys":
        return [one async for one in table.keys(**listed(c), **how)]
    if what == "operate":
        if c["type"] != "map":
            return await changed(getattr(table, c["type"])(key), c["steps"], how)
        async with table.map(key).together(**how) as fields:
            for verb, argument, *path in c["steps"]:
                await field_changed(fields, verb, argument, path)
        return None
    if what == "merged":
        return merged_answer(await getattr(table, c["type"])(key).value(**how))
    if what == "many":
        return await asyncio.gather(*map(answer, c["calls"]))
    if what in ("watch", "watch_group", "changes"):
        subscriptions[c.get("name")] = subscribed(table, c, how)
        return None
    if what == "next":
        items = []
        async for one in subscriptions[c.get("name")]:
            items.append(item_answer(one))
            if len(items) == c.get("count", 1):
                break
        return items
    if what == "stop":
        return await subscriptions[c.get("name")].close()
    if what == "start":
        started[:] = [asyncio.ensure_future(answer(one)) for one in c["calls"]]
        return None
    if what == "finish":
        return await asyncio.gather(*started)
    if what == "events":
        return [{**one._asdict(), "try": one.attempt} for one in events]
    if what == "calls":
        return whole_calls
    if what == "log":
        return list(log_lines)
    if what == "close":
        return await store.close()
    if what == "loops":
        async def gets(one):
            return [said((await table.get(one)).value) for _ in range(200)]
        return await asyncio.gather(*(asyncio.to_thread(asyncio.run, gets(one)) for one in c["keys"]))
    if what == "fork":
        return {"skipped": "an event loop does not survive a fork"}
    raise ValueError(f"unknown command {what}")


async def answer(c):
    await asyncio.sleep(c.get("after_ms", 0) / 1000)
    call = asyncio.ensure_future(do(c))
    if "given_up" in c:
        if c["do"] == "release":
            await asyncio.sleep(0)
        call.cancel()
    if "busy_ms" in c:
        await asyncio.sleep(0)
        time.sleep(c["busy_ms"] / 1000)
    if "cancel_ms" in c:
        asyncio.get_running_loop().call_later(c["cancel_ms"] / 1000, call.cancel)
    try:
        found = await call
        return found if isinstance(found, dict) and "skipped" in found else {"ok": found}
    except asyncio.CancelledError as why:
        given_up.append(why)
        return cancelled_answer(why)
    except (ashlar.AshlarError, Own) as failure:
        return error_answer(failure)


async def main():
    while line := await asyncio.get_running_loop().run_in_executor(None, sys.stdin.readline):
        print(json.dumps(await answer(json.loads(line))), flush=True)


if sys.argv[1:] == ["uvloop"]:
    import uvloop
    asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())
asyncio.run(main())
