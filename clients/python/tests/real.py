"""Tests the library against the real node in ASHLAR_ENDPOINTS. The process test cases_libraries.PythonOnANode runs this script."""
import asyncio
import datetime
import time

import ashlar
import ashlar.aio

store = ashlar.connect(timeout=30)
texts = store.table("playground", values="text")
raw = store.table("playground")


def refused(call, word):
    try:
        call()
    except ashlar.Rejected as why:
        assert word in str(why), why
    else:
        raise AssertionError(f"not refused: {word}")


def two_write_at_once(key, values):
    entries = [texts.get(key) for _ in values]
    for entry, value in zip(entries, values):
        entry.value = value
        texts.save(entry)


# Without `merge`, siblings raise an error whose entry can be used to resolve them.
two_write_at_once("cup", ["tea", "milk"])
try:
    texts.get("cup")
    raise AssertionError("no error for siblings")
except ashlar.SiblingsError as error:
    assert sorted(error.values) == ["milk", "tea"]
    error.entry.value = "tea with milk"
    texts.save(error.entry)
assert texts["cup"] == "tea with milk"
two_write_at_once("pot", ["b", "a"])
merging = store.table("playground", "text", merge=lambda values: "+".join(sorted(values)))
assert merging["pot"] == "a+b" and merging.update("pot", lambda value: value + "!").value == "a+b!" and texts["pot"] == "a+b!"

# Only the first of two conditional writes succeeds, and a save keeps the value's expiry time.
first, second = texts.get("new"), texts.get("new")
first.value = second.value = "mine"
assert texts.save_if_unchanged(first) and not texts.save_if_unchanged(second)
texts.put("short", "tea", ttl=datetime.timedelta(seconds=60))
entry = texts.get("short")
entry.value = "milk"
texts.save(entry)
assert texts.get("short").expires == entry.expires and texts["short"] == "milk"
texts.put("shorter", "tea", ttl=datetime.timedelta(seconds=1))
time.sleep(1.2)
assert "shorter" not in texts
entry = texts.get("shorter")
while not entry.exists:  # On a busy machine, the value may expire before it is read.
    texts.put("shorter", "tea", ttl=datetime.timedelta(seconds=3))
    entry = texts.get("shorter")
time.sleep(3.2)
texts.save(entry)  # The value has expired by now, so the save must give it one more second rather than no expiry.
time.sleep(1.2)
assert "shorter" not in texts

# Keys and values may be arbitrary bytes.
for key in ("ä€", b"\xff\0\1", "k" * 241):
    raw.put(key, b"")
    assert raw.get(key).exists and raw[key] == b""
found = {entry.key: entry.key_bytes for entry in raw.scan(b"\xff")}
assert list(found.values()) == [b"\xff\0\1"] and all(raw.get(key).exists for key in found)
raw.put_many({f"large-{at}": bytes(100_000) for at in range(100)})
assert sum(len(entry.value) for entry in raw.get_many([f"large-{at}" for at in range(100)])) == 10_000_000
assert raw.remove("ä€") and not raw.remove("ä€")


async def cancelled_waits_lose_nothing(nodes, name):
    table = ashlar.aio.connect(nodes, timeout=30).table(name, values="text")
    async with table.watch("watched") as states:
        for at in range(20):
            await table.put("watched", str(at))
            waiting = asyncio.ensure_future(states.__anext__())
            await asyncio.sleep(at % 10 * 0.002)
            waiting.cancel()
            await asyncio.wait([waiting])
            entry = await states.__anext__() if waiting.cancelled() else waiting.result()
            assert entry.value == str(at), (entry.value, at)


asyncio.run(cancelled_waits_lose_nothing(None, "playground"))
asyncio.run(cancelled_waits_lose_nothing("memory://", "default"))

refused(lambda: raw.put("cup", "tea"), "values=")
refused(lambda: raw.get("cup", consistency="most"), "quorum")
refused(lambda: raw.get("cup", timeout=61), "at most 60")
refused(lambda: store.table("none").get("cup"), "ashlar table create")
refused(lambda: raw.counter("cup").add(1), "stores plain values")
refused(lambda: store.table("hits").counter("cup").add(0.5), "64-bit integer")
store.close()
refused(lambda: raw.get("cup"), "closed")
