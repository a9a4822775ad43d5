#!/usr/bin/env python3
"""Checks that each case of the suite detects the bug that it is meant for, by running it on a copy of the Python library with that bug.

    tests/clients/broken.py [--tap] [CASE...]

Every case needs an entry in FAULTS: a list of patches `(file, old text, new text)`, with ASYNC if the bug is in the asyncio client.
"""
from __future__ import annotations

import concurrent.futures
import pathlib
import shutil
import sys
import tempfile

import run as suite
from trial import TOO_BUSY, run

CASES = suite.all_cases()
LIBRARY = pathlib.Path(__file__).resolve().parents[2] / "clients/python"
ASYNC = ("", "", "")
Patch = tuple[str, str, str]

ANY_NUMBER = ("_codec.py", ' or _whole(data[named:named + 4], "big") != number', "")
IGNORES_REASONS = ("_codec.py", 'bad.get(api.STORE_ERROR_REASON, b"")', 'b""')
IGNORES_A_REFUSED_HELLO = ("_rules.py", "raise Lost(codec.refusal(bad)[1], False, failure=bad)", "return")
KEPT_AFTER_A_FAULT = ("_sockets.py", "            if connection and used:\n                connection.close()\n", "            if connection and used:\n                peer.idle.append(connection)\n")
NOT_AWAITED = ("_connection.py", "        codec.answer(self.read(time.monotonic() + 1)[4:], self.owed)\n", "")
NOT_LOOKED_AT = ("_connection.py", "        if not ready(self.plug, False, 0):\n            return False\n", "")
ANY_NUMBER_OF_CONNECTIONS = ("_sockets.py", "if len(peer.all) < self.most:", "if True:")
RETRIES_AT_OLDER_NODES = ("_rules.py", "if relies_on_id and ", "if False and ")
NEEDS_ITS_READ = ("_calls.py", "            if self.core.closed:\n                raise\n", "            raise\n")
NOT_DROPPED = ("_sockets.py", "                peer.drop_idle()\n                raise Lost(sentence(why), True)", "                raise Lost(sentence(why), True)")
FAULTS: dict[str, list[Patch]] = {
    "refused-hello-closes-the-connection": [IGNORES_A_REFUSED_HELLO],
    "refused-hello-closes-an-additional-connection": [IGNORES_A_REFUSED_HELLO],
    "fields-of-a-newer-node": [("_codec.py", "if kind in (BYTE, DOUBLE, I16):", "if kind == BYTE:")],
    "damaged-answers": [("_codec.py", 'raise BadFrame("malformed response") from None', "raise")],
    "answer-to-another-call": [ANY_NUMBER],
    "late-answer-is-dropped": [ANY_NUMBER, NOT_AWAITED, NOT_LOOKED_AT],
    "missing-key-has-no-value": [("_entry.py", "return bool(self._versions)", "return True")],
    "siblings-are-an-error-of-their-own": [("_calls.py", "            raise SiblingsError(entry)", "            return self.load(found[0][VALUE])")],
    "equal-siblings-are-one-value": [("_entry.py", "if len(versions) > 1:", "if False:")],
    "answers-in-pieces": [("_connection.py", 'if len(data) < 4 or len(data) != 4 + int.from_bytes(data[:4], "big"):', "if not data:")],
    "random-faults-never-mix-up-responses": [ANY_NUMBER],
    "call-unknown-to-the-node-is-rejected": [("_codec.py", "if data[3] == 3:", 'if data[3] == 3:\n        raise BadFrame("unknown method")\n    if False:')],
    "siblings-are-merged": [("_calls.py", "self.merge([self.load(version[VALUE]) for version in found])", "self.load(found[0][VALUE])")],
    "merge-fails": [("_calls.py", "            merged: V = self.merge(", "            import contextlib\n            with contextlib.suppress(Exception):\n                return self.merge("),
                    ("_calls.py", "            return merged\n", "            return self.load(found[0][VALUE])\n")],
    "values-that-merge": [("_calls.py", "if other or len(found) > 1:", "if False:")],
    "scan-survives-empty-and-lost-pages": [("_lists.py", "self.ended = not self.place or", "self.ended = not self.place or not found or")],
    "slow-answers-on-a-shared-connection": [ASYNC, ("_streams.py", "max(self.heard, sent) + silence", "sent + silence")],
    "fork": [("_sockets.py", "os.register_at_fork(after_in_child=_in_child)", "pass")],
    "program-exits-without-closing-the-store": [("_sockets.py", "        POOLS.add(self)", "        threading.Thread(target=time.sleep, args=(60,)).start()")],
    "closed": [("_sockets.py", "one.plug.shutdown(socket.SHUT_RDWR)", "pass")],
    "closing-the-store-ends-waiting-calls": [("_sockets.py", "self.closed.wait(step)", "time.sleep(step)")],
    "two-event-loops": [ASYNC, ("_streams.py", "here = self.loops.get(loop) or await self.begin(loop)\n        peer", "here = await self.begin(loop)\n        peer")],
    "events-and-logs-contain-no-keys-or-values": [("_rules.py", "self.failure(why, code,", "self.failure(why + str(key), code,")],
    "nobody-answers": [("_calls.py", "self.core.clock() + self._timeout", "self.core.clock() + 5 * self._timeout")],
    "hung-process-takes-connections": [("_connection.py", "        greeted(*codec.answer(self.read(until)[4:], 0))\n", "")],
    "rejected-call-is-not-retried": [("_rules.py", "(UNAVAILABLE, TIMED_OUT, OVERLOADED), (", "(UNAVAILABLE, TIMED_OUT, OVERLOADED, 1), (")],
    "retry-waits-for-the-requested-pause": [("_rules.py", "(bad.get(api.STORE_ERROR_RETRY_AFTER_MS) or 0) / 1000", "0")],
    "unreachable-node-is-passed-over-without-a-budget": [("_rules.py", " or unreached and turn % len(walk) > 0", "")],
    "retries-have-a-budget": [("_rules.py", "        self.budget -= 1\n", "")],
    "error-names-the-refusal-before-a-silent-attempt": [("_rules.py", "Unavailable(why, code, tries, reason)", "Unavailable(why, code, tries[-1:], reason)")],
    "retries-back-off": [("_rules.py", "code, left - wait, request, key)", "code, 0, request, key)")],
    "newer-epoch-renews-the-ring-once": [("_rules.py", "        if not self.turn(\"learning\", began + span + TAIL):\n            return\n", "")],
    "many-calls-at-once": [ANY_NUMBER, ("_sockets.py", "                connection = peer.idle.pop()\n", "                connection = peer.idle[-1]\n")],
    "deadline-goes-to-the-node": [("_rules.py", "int(max(span - TAIL, 0.8 * span) * 1000) or 1", "60000")],
    "one-node-is-slow": [("_nodes.py", "rest.until, rest.tried = now + rest.pause, False", "rest.until, rest.tried = 0.0, False")],
    "short-calls-detect-a-hung-node": [("_nodes.py", "if now - self.silent.setdefault(node, now) >= PATIENCE:", "if False:")],
    "rare-short-calls-detect-a-hung-node": [("_nodes.py", "if now - self.silent.setdefault(node, now) >= PATIENCE:", "if False:")],
    "rare-cancelled-calls-detect-a-hung-node": [ASYNC, ("_nodes.py", "if now - self.silent.setdefault(node, now) >= PATIENCE:", "if False:")],
    "short-timeout-does-not-affect-other-calls": [ASYNC, ("_streams.py", "request.number, request.whole, request.end", "request.number, request.span, request.end")],
    "cancelled": [ANY_NUMBER, KEPT_AFTER_A_FAULT],
    "no-connection-free": [ANY_NUMBER_OF_CONNECTIONS],
    "node-is-stopping": [("_rules.py", "(IO, CORRUPT, CLOSED)", "(IO, CORRUPT)")],
    "idle-connections-were-closed": [NOT_DROPPED, ("_sockets.py", "if request.began > connection.until or ", "if ")],
    "idle-connection-is-checked-before-a-write": [("_sockets.py", " and not connection.broken()", "")],
    "connections-are-kept": [("_sockets.py", "            peer.idle.append(connection)\n            if peer.queue", "            connection.close()\n            if peer.queue")],
    "connection-limit-is-respected": [ANY_NUMBER_OF_CONNECTIONS],
    "first-address-is-dead": [("_connection.py", "except UnicodeError as why:", "except ZeroDivisionError as why:")],
    "tokens": [("_token.py", "if size > 128:", "if size > 129:")],
    "ordered-partitioner-routes-by-the-key-prefix": [("_ring.py", "ljust", "rjust")],
    "asks-the-owner": [("_ring.py", "bisect.bisect_right(self._firsts, place) - 1", "0")],
    "addresses-moved": [("_nodes.py", "            self.again = 0.0", "            pass")],
    "node-has-left": [("_sockets.py", "                peer.left = True\n", "")],
    "unknown-partitioner": [("_ring.py", "text(answer.get(api.RING_RESPONSE_TOKEN_FUNCTION))", "answer[api.RING_RESPONSE_TOKEN_FUNCTION].decode()")],
    "reported-token-function-decides": [("_ring.py", "text(answer.get(api.RING_RESPONSE_TOKEN_FUNCTION))", '"xxh3"')],
    "own-data-centre-first": [("_ring.py", "near if len(near) < len(self.nodes) else set()", "set()")],
    "node-without-a-ring": [("_rules.py", "if not good.get(api.HELLO_RESPONSE_EPOCH):", "if False:")],
    "put-reads-first": [("_calls.py", "(WRITE, text(PUT.context, entry._context))", "(WRITE, flag(api.PUT_REQUEST_OVERWRITE, True))")],
    "put-fetches-no-value": [("_calls.py", "limits, WITHOUT_VALUES", "limits")],
    "lost-write-is-retried-under-last-write-wins": [("_rules.py", "if relies_on_id and ", "if self.latest_wins.get(table) or relies_on_id and ")],
    "latest-write-wins": [("_rules.py", "self.latest_wins.get(table, True)", "table not in self.latest_wins")],
    "latest-write-wins-in-a-batch": [("_batches.py", "yield from calls.ready(keys[0][0], limits)", "pass")],
    "increment-gives-the-sum": [("_calls.py", "        except AshlarError as why:\n            cause", "        except ZeroDivisionError as why:\n            cause")],
    "lost-write-is-retried-unchanged": [("_rules.py", "self.level, left, self.rid,", 'self.level, left, self.rid[:7] + __import__("os").urandom(16) if self.rid else b"",')],
    "write-with-unknown-outcome": [("_rules.py", "        if landed:\n", "        if False:\n")],
    "crdt-operation-is-retried-at-the-same-node": [("_rules.py", "request.landed if request.landed and request.kind == OPERATION else walk", "walk")],
    "operations-as-bytes": [("_values.py", "-argument * 2 - 1", "-argument * 2")],
    "unroutable-crdt-operation-is-not-retried": [("_rules.py", "if request.landed and request.kind == OPERATION and (key", "if False and (key")],
    "first-operations-wait-for-the-ring": [("_rules.py", "yield from self.first_ring(limits, request.kind == OPERATION)", "yield from self.first_ring(limits, False)")],
    "ring-within-the-deadline": [("_rules.py", "max(min(self.timeout / 4, end - began), 0.05)", "self.timeout / 4")],
    "increments-count-once": [("_rules.py", "request.landed if request.landed and request.kind == OPERATION else walk", "walk")],
    "save-keeps-the-expiry": [("_entry.py", "time.time()), 1), end) if end", "time.time()), 1), 0) if end")],
    "save-of-an-expiring-value-keeps-a-short-ttl": [("_calls.py", "if ttl is not None or not entry._end() or why.reason not in RESENT_WITH_TTL:", "if True:")],
    "time-to-live-begins-with-the-write": [("_calls.py", "replaces, encoded_ttl))", "replaces))")],
    "value-changed-during-a-put": [("_calls.py", "text(PUT.value, data)", "text(PUT.value, self.dump(value))")],
    "any-is-for-writes": [("_calls.py", "good = yield from self.core.call(request, key, reading(limits))", "good = yield from self.core.call(request, key, limits)")],
    "write-cancelled-while-the-ring-is-fetched": [("_rules.py", 'else b"", 0, kind)', 'else b"", 0)')],
    "saved-twice": [("_entry.py", "self._context, self._versions = context,", "_, self._versions = context,")],
    "new-value-gets-the-ttl-of-the-table": [("_entry.py", "None if not ends or None in ends else 0", "0 if not ends or None in ends else 0")],
    "value-set-during-a-save": [("_entry.py", "self._context, self._versions = context,", "self._value, self._context, self._versions = self._calls.load(data), context,")],
    "key-that-seems-missing-is-removed": [("_calls.py", "if not found.exists and not skips_missing:", "if False:")],
    "refused-remove-of-a-missing-key-is-no-error": [("_calls.py", "if not is_write_refused(why):", "if True:")],
    "removed-entry-has-no-value": [("_calls.py", "entry._versions, entry._value, entry._context = [], NOT_YET,", "entry._versions, entry._context = [],")],
    "entry-of-another-table": [("_calls.py", " or entry._calls.table != self.table:", ":")],
    "entry-of-another-store": [("_calls.py", "entry._calls.core is not self.core or ", "")],
    "wrong-type": [("_values.py", "return _only(bytes), bytes", "return lambda value: str(value).encode(), bytes")],
    "too-large": [("_rules.py", "return rejection(tries[-1][1], code, tries[:-1], reason)", 'return Rejected("refused", code)')],
    "condition-after-a-lost-answer": [("_calls.py", "elif request.landed and not self.serial:", "elif False:")],
    "batch-in-parts": [("_batches.py", "left[at:at + calls.core.batch_max]", "left[at:]")],
    "batch-with-a-failed-part": [("_batches.py", "if not failed and (len(part) == len(items) or refused and not found):", "if True:")],
    "batch-whose-retry-fails": [("_batches.py", "for place in part if not isinstance(failed.get(place), OutcomeUnknown)}", "for place in part}")],
    "batch-of-large-values": [("_batches.py", "if progress or at < len(items):", "if at < len(items):")],
    "batch-of-very-many-keys": [("_batches.py", "failed.update({place: why if refused else Unavailable(\"not sent\") for place in left[at:] if place not in failed})", "pass")],
    "cancelled-batch-reports-what-was-written": [("_rules.py", "if request and request.kind and why", "if False and request and why")],
    "batch-whose-reading-fails": [("_batches.py", "for place, why in unread.items()}", "for place, why in {}.items()}")],
    "batch-with-a-failed-item": [("_batches.py", "left += again", "left += part")],
    "update-starts-from-the-current-value": [("_calls.py", "        entry = yield from self.read(key_bytes(key), limits)\n        value",
                                              "        entry = Entry(self, key_bytes(key), [], b\"\")\n        value")],
    "frames-as-written": [("_rules.py", "self.level, left, self.rid, self.trace", "left, self.level, self.rid, self.trace")],
    "each-address-of-a-name-is-a-node": [("_nodes.py", "        if len(addresses) < 2:", "        if True:")],
    "program-exits-although-an-address-refused-connections": [("_nodes.py", "            self.looked, self.ring = self.clock(),",
                                                               "            threading.Thread(target=__import__('time').sleep, args=(60,)).start()\n            self.looked, self.ring = self.clock(),")],
    "node-is-reached-although-one-of-its-addresses-is-dead": [("_connection.py", "end = min(until, self.since + PATIENCE) if self.left else until", "end = until")],
    "ring-that-lacks-an-address": [("_rules.py", "        if self.ring.whole and self.ring.epoch:", "        if True:")],
    "ring-without-any-address": [("_ring.py", "    return bool(host) and port.isdecimal()", "    return True or port.isdecimal()")],
    "unreachable-advertised-addresses-are-avoided": [("_nodes.py", "self.far, least, most = True, FAR, FAR_MAX", "pass")],
    "only-the-first-unreachable-address-costs-a-full-attempt": [("_nodes.py", "if not self.far or node in self.known:", "if True:")],
    "address-map-replaces-advertised-addresses": [("_rules.py", "Ring(self.seeds, answer, self.centre, self.reached)", "Ring(self.seeds, answer, self.centre)")],
    "connecting-takes-longer-than-a-call": [("_sockets.py", "peer.parked.append(made)", "made.close()")],
    "connection-is-reused-after-a-late-response": [("_sockets.py", "if span < 0.9 * request.whole:", "if False:")],
    "many-calls-wait-their-turn": [ASYNC, ("_streams.py", "        if waits:", "        if waits and time.monotonic() > request.began + request.span:\n"
                                           "            raise Lost(\"no place\", False)\n        if waits:")],
    "started-puts-finish-before-new-ones-begin": [ASYNC, ("_streams.py", "(request.end, next(self.core.numbers), place)", "(0.0, next(self.core.numbers), place)"),
                                                  ("_streams.py", "            connection.load -= 1\n            self.give_place(peer)\n",
                                                   "            connection.load -= 1\n            self.give_place(peer)\n            await asyncio.sleep(0)\n")],
    "only-one-call-probes-a-hung-node": [("_nodes.py", "            rest.until, rest.tried = now + max(", "            rest.tried = bool(now + max("), ("_nodes.py", "+ PATIENCE, True\n", "+ PATIENCE)\n")],
    "cancelled-calls-leak-no-connection": [("_sockets.py", "            if connection and used:\n                connection.close()\n", ""),
                                           ("_sockets.py", "    release_frames(why)\n", "    pass\n")],
    "nothing-is-sent-too-late": [ASYNC, ("_streams.py", "self.waiting.pop(number, None) if now >= end else None", "None"),
                                 ("_streams.py", "for frame, _, end in unsent if now < end", "for frame, _, end in unsent")],
    "update-without-merge-uses-the-latest-sibling": [("_calls.py", "self.resolved_value(entry, latest=True)", "self.resolved_value(entry)")],
    "latest-of-siblings": [("_entry.py", "return max(self._versions,", "return min(self._versions,")],
    "default-applies-only-to-a-missing-key": [("_entry.py", "return self.value if self.exists else default", "return self.value or default")],
    "ping": [("_rules.py", "        yield from self.call(Try(b\"hello\", \"\", HELLO, 0), None, limits)\n", "        if not limits:\n            yield 0.0\n")],
    "remove-many-counts-and-reports-failed-keys": [("_batches.py", "            failed[key] = why\n        except AshlarError as why:", "            raise\n        except AshlarError as why:")],
    "keys-without-values": [("_lists.py", "flag(api.SCAN_REQUEST_KEYS_ONLY, True) if self.keys_only else b\"\"", "b\"\"")],
    "node-that-is-behind-is-passed-over": [("_rules.py", "self.is_behind(bad)", "False")],
    "missing-table-is-rejected-promptly": [("_rules.py", " and all(node != one for one, _ in tries)", "")],
    "watch-passes-over-a-node-that-is-behind": [("_waits.py", "        self.behind.clear()\n", "")],
    "feed-passes-over-a-node-that-is-behind": [("_waits.py", " and node not in self.behind:", " and self.failures < 9:")],
    "lock-waiter-passes-over-a-node-that-is-behind": [("_waits.py", "core.is_behind(bad)", "False")],
    "lost-remove-is-not-retried-where-it-could-delete-a-later-write": [("_rules.py", "REMOVES_SINCE = 13", "REMOVES_SINCE = 12")],
    "create-table-uses-the-admin-port": [("_rules.py", "self.new_tables.get(request.table, 0.0) > now", "not self")],
    "around-hook-sees-each-call-once": [("_around.py", "hook.enter_context(around(call))", "hook.enter_context(around(call)), hook.enter_context(around(call))")],
    "missing-permission-has-its-own-error": [("errors.py", "(NotAuthorized if code == NOT_AUTHORIZED else Rejected)", "Rejected")],
    "missing-permission-stops-a-batch": [("_batches.py", "refused = isinstance(why, NotAuthorized)", "refused = False")],
    "denied-hello-does-not-blame-the-node": [("_rules.py", "if lost.busy or code == NOT_AUTHORIZED:", "if lost.busy:")],
    "denial-after-a-lost-response-leaves-the-outcome-unknown": [("_rules.py", "        if landed:\n", "        if landed and code != NOT_AUTHORIZED:\n")],
    "write-only-client-overwrites": [("_calls.py", "        except NotAuthorized:\n", "        except ZeroDivisionError:\n")],
    "overwrite-is-not-retried": [RETRIES_AT_OLDER_NODES],
    "put-reads-first-once-both-permissions-are-granted": [("_rules.py", "self.unread.pop(request.table, None)", "pass")],
    "rate-limited-call-retries-at-the-same-node": [("_rules.py", "if not limited or left < stay:", "if True:")],
    "node-that-stays-overloaded-is-left": [("_rules.py", "if not limited or left < stay:", "if not limited:")],
    "rate-limit-does-not-use-the-retry-budget": [("_rules.py", "is_free = limited or ", "is_free = ")],
    "processes-have-different-random-seeds": [("_ring.py", "REMEMBERED = 10_000", "random.seed(1)\nREMEMBERED = 10_000")],
    "revoked-connection-is-replaced": [ASYNC, ("_streams.py", "call.set_exception(Revoked(bad))", "call.set_exception(Revoked(bad))\n                break")],
    "watch-outlives-a-revoked-connection": [("_sockets.py", "if answer[1] and Revoked.matches(answer[1]):", "if False:")],
    "certificates-are-renewed": [("_connect.py", "if made and made[0] == now:", "if made:")],
    "intermediate-ca-is-trusted": [("_connect.py", "(context.verify_flags | PARTIAL_CHAIN)", "context.verify_flags")],
    "keys-are-routed-by-their-key-group": [("_ring.py", "key.partition(separator)", "key.rpartition(separator)")],
    "key-that-begins-with-the-separator": [("_ring.py", "separator and key.partition(separator)[0] or key", "key.partition(separator)[0] if separator else key")],
    "scans-and-batches-are-routed-by-their-key-group": [("_ring.py", "groups.pop() if len(groups) == 1 else None", "None")],
    "ranges-select-their-keys": [("_lists.py", "text(api.SCAN_REQUEST_TO_KEY, keys.below) if keys.below else b\"\"", "b\"\"")],
    "scan-stops-at-its-limit": [("_lists.py", "i32(api.SCAN_REQUEST_LIMIT, asked)", "i32(api.SCAN_REQUEST_LIMIT, 0)")],
    "pages-are-full-and-can-be-resumed": [("_lists.py", "i32(api.SCAN_REQUEST_LIMIT, asked)", "i32(api.SCAN_REQUEST_LIMIT, 0)")],
    "remove-all-uses-the-contexts-of-the-scan": [("_lists.py", "calls.remove_read(entry, calls.limits(cursor.timeout, cursor.quorum))", "calls.remove(entry.key_bytes, None, None)")],
    "create-table-with-key-groups": [("_admin.py", "    if group_by:", "    if False:")],
    "touch-is-one-call": [("_calls.py", "ttl_fields(seconds, api.GET_REQUEST_TOUCH_S, api.GET_REQUEST_TOUCH_MS)", "b\"\"")],
    "missed-touch-is-not-a-write": [("_calls.py", "        if len(entry._versions) > 1:", "        yield from self.write(entry, self.encoded(entry), touch, limits)\n        if False:")],
    "node-that-is-too-old-gets-no-request": [("_rules.py", "OLDEST_API = 11", "OLDEST_API = 10")],
    "part-of-a-crdt-is-not-passed-for-the-whole": [("_codec.py", "achieved.get(api.ACHIEVED_OWNERS) == 0", "False")],
    "request-ids-begin-with-the-time": [("_rules.py", "time.time_ns() // 10**6", "time.time_ns() // 10**9")],
    "create-has-one-winner": [("_calls.py", "limits, only_serial=True)", "limits)")],
    "create-needs-a-serial-table": [("_calls.py", '        yield from self.only_serial("create", entry.key_bytes, limits)\n', "")],
    "retry-gets-the-result-of-the-first-attempt": [("_calls.py", "elif request.landed and not self.serial:", "elif request.landed:")],
    "unapplied-attempt-is-retried-with-a-new-id": [("_rules.py", "if request.settle and not request.landed:", "if request.settle:")],
    "update-reads-again-after-a-conflict": [("_calls.py", "if self.serial:  # A plain put", "if False:  # A plain put")],
    "update-that-always-conflicts-times-out": [("_calls.py", 'or use a longer timeout", CONFLICT)', 'or use a longer timeout")')],
    "updates-of-one-store-take-turns": [("_contention.py", "if len(queue.turns) == 1:", "if True:")],
    "stalled-update-holds-up-no-other": [("_contention.py", "STALL = 0.25", "STALL = 60")],
    "updates-count-once": [("_rules.py", "if request.settle and not request.landed:", "if request.settle:")],
    "entry-that-is-out-of-date": [("_calls.py", "if self.serial:  # A plain put", "if self.serial and entry.exists:  # A plain put")],
    "conflict-after-a-lost-remove": [("_calls.py", "if not (request.landed and (yield", "if not (False and (yield")],
    "rejected-request-id-does-not-shorten-the-ttl": [("_calls.py", "entry._remaining_ttl()[0] if self.serial else 1", "1")],
    "put-in-a-serial-table-has-no-condition": [("_calls.py", "return None if self.serial else entry", "return entry")],
    "batch-items-keep-an-unknown-outcome": [("_batches.py", "bool(request.landed) or ", "")],
    "unknown-outcome-is-settled": [("_calls.py", "bool(good.get(api.SETTLE_RESPONSE_STORED))", "True")],
    "cancelled-write-can-be-settled": [("_rules.py", "unknown._settle = request.settle", "del unknown")],
    "leader-is-asked-first": [("_ring.py", "not (serial and self._near)", "True")],
    "increment-frames-as-written": [("_increment.py", 'b"" if low is None else', 'b"" if not low else')],
    "increment-is-one-call": [("_calls.py", "        if not self.serial:\n            yield from self.read_context", "        if True:\n            yield from self.read_context")],
    "increment-that-is-refused": [("_increment.py", "        error.value = value\n", "")],
    "increment-with-wrong-arguments": [("_increment.py", " and low > high:", " and False:")],
    "increment-needs-a-serial-table": [("_increment.py", '    yield from calls.only_serial("increment", raw, limits)\n', "")],
    "increment-whose-answer-is-lost": [("_increment.py", "WRITE, new_id(),", "0, new_id(),")],
    "increments-of-a-serial-table-count-once": [("_rules.py", "if request.settle and not request.landed:", "if request.settle:")],
    "increment-is-settled-with-its-result": [("_calls.py", "        if error:\n", "        if False:\n")],
    "increment-goes-to-the-leader": [("_ring.py", "not (serial and self._near)", "True")],
    "lock-is-created-renewed-and-removed": [("_locks.py", "self.token = entry._versions[0][WRITTEN]", "self.token = 1")],
    "lock-is-waited-for": [("_locks.py", "if not entry.exists or self.is_mine(entry):", "if True:")],
    "lock-whose-answer-is-lost": [("_locks.py", "except (Unavailable, OutcomeUnknown) as why:", "except Unavailable as why:")],
    "lock-outlives-renewals-that-fail": [("_locks.py", "if self.is_mine(entry):  # The key", "if False:  # The key")],
    "lock-is-released-during-a-renewal": [("_locks.py", "RELEASES = 3", "RELEASES = 1")],
    "lock-that-another-has-taken": [("_locks.py", "entry.exists and entry._versions[0][VALUE] == self.holder", "entry.exists")],
    "lock-that-cannot-be-renewed": [("_locks.py", "if not (held and removed):", "if not removed:")],
    "failing-hooks-change-no-result": [("_rules.py", 'self.hook_failed("on_call")', "raise")],
    "call-cancelled-before-it-starts": [ASYNC, ("_locks.py", "asyncio.shield(in_background(self._release()))", "self._release()"),
                                        ("_locks.py", "        self._keeper.cancel()\n", "        self._keeper.cancel()\n        await asyncio.sleep(0)\n")],
    "lock-acquired-after-cancellation-is-released": [("_locks.py", "    run(lease.abandon())", "    pass")],
    "write-reads-again-after-too-many-siblings": [("_calls.py", "why.reason in CROWDED", "False")],
    "error-reports-the-reason-of-the-node": [IGNORES_REASONS],
    "reason-of-an-older-node-is-derived": [("errors.py", "phrase in message", "False")],
    "batch-items-report-their-reasons": [("_batches.py", 'item.get(batch.reason, b"")', 'b""')],
    "reason-decides-whether-a-key-is-crowded": [("_calls.py", "why.reason in CROWDED", '" siblings" in str(why)')],
    "reason-decides-whether-a-value-has-expired": [("_calls.py", "why.reason not in RESENT_WITH_TTL", "why.code != INVALID_REQUEST")],
    "reason-decides-whether-a-certificate-is-revoked": [IGNORES_REASONS],
    "forgotten-retry-has-an-unknown-outcome": [("_rules.py", "or self.landed and self.rid", "or self.landed and self.settle")],
    "increment-asks-to-add-its-ttl": [("_increment.py", "flag(api.INCREMENT_REQUEST_ADDS_TTL, True)", 'b""')],
    "latest-value-keeps-its-own-expiry": [("_entry.py", 'self._calls.merge == "latest"', "False")],
    "node-decides-whether-a-table-may-have-a-ttl": [("_admin.py", "if resolver not in RELEASED_WITHOUT_EXPIRY", "if True")],
    "lock-that-cannot-be-removed": [("_locks.py", "            removed = True\n", "")],
    "lock-that-is-taken-again-and-again-is-left-free-at-times": [("_lock_streaks.py", "STREAK = 0.5", "STREAK = 500")],
    "lock-is-handed-over-without-polling": [("_locks.py", "min(left, until_expiry([entry]))", "min(left, 0.1)")],
    "lock-waiter-wakes-when-the-lease-expires": [("_locks.py", "min(left, until_expiry([entry]))", "left")],
    "wait-frames-as-written": [("_feed.py", "SHARE, share[0])", "SHARE, share[0] - 1)")],
    "watch-yields-each-state-that-differs": [("_watches.py", "self.must_read, self.expires_at = False, 0.0", "self.must_read, self.expires_at = True, 0.0")],
    "watch-sees-expiry": [("_watches.py", "clock() + until_expiry(entries)", "clock() + 3")],
    "watch-of-a-group": [("_watches.py", " or states.get(key) != before.get(key)]", " or states != before]")],
    "watch-of-a-serial-group": [("_watches.py", "if self.calls.serial else entries", "if False else entries")],
    "watch-survives-failures": [("_watches.py", "self.waiter.polls.warn(why)", "raise")],
    "watch-ends-with-a-permanent-error": [("_waits.py", "except Unavailable as why:", "except (Rejected, Unavailable) as why:")],
    "waits-have-connections-of-their-own": [("_channels.py", " and not is_long_poll:\n            return self.pool", ":\n            return self.pool")],
    "waits-end-promptly": [("_subscriptions.py", "self._closed = True\n        self._channel.close()", "self._closed = True")],
    "feed-positions-are-safe-to-resume-from": [("_feed.py", 'Change("change", before,', 'Change("change", position,')],
    "feed-ends-when-it-has-caught-up": [("_feed.py", "WAIT if self.follow and self.position", "WAIT if self.position")],
    "feed-from-now-gets-its-position-at-once": [("_feed.py", "WAIT if self.follow and self.position", "WAIT if self.follow")],
    "feed-survives-failures": [("_feed.py", "        if page is None:\n", "        if page is None:\n            self.position = None\n")],
    "feed-leaves-nodes-that-cannot-catch-up": [("_feed.py", "            self.polls.move_on()\n", "")],
    "feed-stays-in-its-data-centre": [("_feed.py", "stays_local=self.level != QUORUM", "stays_local=False")],
    "feed-waits-longer-than-the-timeout": [("_rules.py", "max(span - self.wait, PATIENCE)", "span")],
    "feed-over-a-slow-connection": [ASYNC, ("_channels.py", " for one in peer.connections if not one.ready):", " for one in list(peer.connections)):")],
    "feed-ends-with-a-permanent-error": [("_waits.py", "except Unavailable as why:", "except (Rejected, Unavailable) as why:")],
    "write-overwrites-when-its-read-is-unavailable": [("_rules.py", "if is_optional and code", "if False and code")],
    "write-overwrites-when-its-read-fails-otherwise": [NEEDS_ITS_READ],
    "write-is-not-sent-when-its-read-is-rejected": [("_calls.py", "        except Unavailable as why:\n", "        except AshlarError as why:\n")],
    "silent-read-leaves-time-for-the-write": [("_calls.py", "(self.core.clock() + limits.end) / 2", "limits.end")],
    "read-before-a-write-moves-on-from-a-broken-connection": [("_rules.py", "if is_optional and code in NO_QUORUM and not unanswered:", "if is_optional:")],
    "failed-read-is-not-remembered": [("_calls.py", "            if self.core.closed:\n", "            self.core.unread[self.table] = math.inf\n            if self.core.closed:\n")],
    "batch-overwrites-only-the-keys-that-it-cannot-read": [("_batches.py", "read.get(place, overwrite)", "overwrite")],
    "ring-reveals-a-serial-table-when-a-read-does-not": [("_batches.py", "found = None if calls.serial else", "found = None if False else")],
    "lost-overwrite-is-retried-with-its-request-id": [("_batches.py", "request.repeated = any(", "request.repeated = not any(")],
    "lost-overwrite-is-not-retried-at-older-nodes": [RETRIES_AT_OLDER_NODES],
    "crdt-operation-needs-no-read": [("_calls.py", "        good = yield from self.core.call(request, raw, limits)\n",
                                      "        yield from self.learn_kind(raw, limits)\n        good = yield from self.core.call(request, raw, limits)\n")],
    "remove-all-needs-no-read-of-a-key": [NEEDS_ITS_READ],
    "update-never-overwrites": [("_calls.py", "        entry = yield from self.read(key_bytes(key), limits)\n        value",
                                 "        entry = (yield from self.to_replace(key_bytes(key), limits)) or Entry(self, key_bytes(key), [], b\"\")\n        value")],
    "increment-without-a-sum-says-that-it-was-stored": [("_calls.py", "the increment was stored and must not be repeated", "the increment may or may not count")],
    "remove-is-sent-after-a-degraded-read-finds-nothing": [("_calls.py", " or found.degraded and not found.exists", "")],
    "degraded-entry-says-so": [("_calls.py", "if flagged is not None or not achieved:", "if True:")],
    "hello-declines-the-newest-value": [("_rules.py", "OMIT_NEWEST_VALUE, True", "OMIT_NEWEST_VALUE, False")],
    "owners-only-is-sent-with-every-request-of-a-call": [("_values.py", 'level("one", owners_only)', 'level("one")')],
    "watch-reads-only-from-replicas": [("_watches.py", "quorum._replace(owners_only=True)", "quorum")],
    "failed-batch-item-moves-on-to-an-untried-node": [("_batches.py", "request.tried.add(request.node)", "pass")],
    "batch-leaves-its-data-centre-last": [("_batches.py", "if is_overdue or any(", "if True or any(")],
    "unknown-data-centre-is-rejected": [("_rules.py", "self.is_centre_unseen = bool(centre)", "self.is_centre_unseen = False")],
    "data-centre-that-was-removed-is-not-rejected": [("_rules.py", "            self.is_centre_unseen = False\n", "            return False\n")],
    "data-centre-is-not-rejected-without-a-ring": [("_rules.py", "return bool(centres) and self.is_centre_unseen", "return self.is_centre_unseen")],
    "fifth-address-is-reached": [("_ring.py", "random.sample(self.seeds, len(self.seeds))", "self.seeds"), ("_nodes.py", "2 * share / max(", "4 * share / max(")],
    "write-avoids-the-node-at-which-its-read-ran-out": [("_rules.py", " and not (is_optional and took >= PATIENCE)", "")],
}


def missed(name: str) -> str:
    """Runs a case against a copy of the library that has the case's bug. Returns an empty string if the case fails as it should, and
    otherwise the problem."""
    if name not in FAULTS:
        return "no fault is made for this case"
    patches = FAULTS[name]
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder, "python")
        shutil.copytree(LIBRARY, copy, ignore=shutil.ignore_patterns("__pycache__"))
        for file, old, new in patches:
            if file:
                text = (copy / "ashlar" / file).read_text()
                if text.count(old) != 1:
                    return f"{file} has {text.count(old)} times {old!r}"
                (copy / "ashlar" / file).write_text(text.replace(old, new))
        program = "program_aio.py" if ASYNC in patches else "program.py"
        # The short timeout keeps the run quick when the bug makes a call fail only at its deadline.
        word, why, _ = run([sys.executable, "-B", str(copy / "tests" / program)], CASES[name], timeout_ms=2000)
        if why == TOO_BUSY:
            return why
        return "" if word == "failed" else f"the case {word}: it does not see the fault {patches[-1][2].strip()!r}"


def main() -> int:
    tap, wanted = "--tap" in sys.argv, [word for word in sys.argv[1:] if word != "--tap"] or list(CASES)
    if tap:
        print(f"1..{len(wanted)}")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        said = pool.map(missed, wanted)
        wrong = skipped = 0
        for at, (name, why) in enumerate(zip(wanted, said), 1):
            if why == TOO_BUSY:
                skipped += 1
                print(f"ok {at} {name} # SKIP {why}", flush=True)
                continue
            wrong += bool(why)
            if tap or why:
                print(f"{'not ok' if why else 'ok'} {at} {name}" + (f"\n#   {why}" if why else ""), flush=True)
    print(f"# {len(wanted) - wrong - skipped} faults are found, {wrong} are not")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
