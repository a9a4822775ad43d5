"""`ashlar watch` and `ashlar follow` on real nodes. The mirror is in cases_mirror.py."""

import base64
import contextlib
import json
import os
import select
import shutil
import socket
import subprocess

from cases_rights import WithUsers
from client import GetRequest, MultiGetRequest, MultiPutRequest, PutItem, RequestOptions, Store, StoreError, WaitRequest
from cluster import QUICK, WholeCluster
from followers import Background, Churn, cli_of, exported, ok, replayed
from harness import PATIENCE_S, Cli, OneNode, closed_port, wait_until

BEGIN, END = {"snapshot": "begin"}, {"snapshot": "end"}


def fill(cli, table, keys):
    ok(cli, "import", "-", "-t", table, stdin="".join(json.dumps({"key": key, "value": "v"}) + "\n" for key in keys).encode())


def caught_up(cli, *words):
    return [json.loads(line) for line in ok(cli, "follow", *words, "--until-caught-up").splitlines()]


def content(path):
    with open(path, "rb") as file:
        return file.read()


class Watch(OneNode):
    def test_a_key_is_reported_when_it_is_written_removed_or_expires(self):
        watch = Background(self, self.cli, "watch", "flag", "--count", "5")
        for line, words in enumerate((["put", "flag", "on\tair"], ["remove", "flag"], ["put", "flag", "brief", "--ttl", "1h"]), 1):
            watch.wait_lines(line)
            ok(self.cli, *words)
        watch.wait_lines(4)
        ok(self.cli, "put", "other", "x")
        ok(self.cli, "put", "flag", "second", "--blind")
        self.assertEqual(watch.ended(), (0, ""))
        self.assertEqual(watch.lines(), ["absent\tflag", "present\tflag\ton\\tair", "absent\tflag", "present\tflag\tbrief", "present\tflag\tbrief\tsecond"])
        ok(self.cli, "put", "flag", "last", "--ttl", "2s")
        watch = Background(self, self.cli, "watch", "flag", "--json")
        watch.wait_for("the expiry", lambda: [one for one in watch.documents() if not one["found"]])

    def test_a_group_watch_prints_only_changed_keys_and_ends_when_the_table_is_dropped(self):
        ok(self.cli, "table", "create", "orders", "--group-by", "/", "--resolver", "serial")
        fill(self.cli, "orders", ["ann/1", "ann/2", "bob/1"])
        watch = Background(self, self.cli, "watch", "ann/", "--prefix", "-t", "orders")
        watch.wait_lines(2)
        ok(self.cli, "remove", "ann/1", "-t", "orders")
        watch.wait_lines(3)
        self.assertIn(b"group", self.cli("watch", "an", "--prefix", "-t", "orders").stderr)
        ok(self.cli, "table", "drop", "orders", "--yes")
        self.assertEqual(watch.ended()[0], 5)
        self.assertEqual(watch.lines(), ["present\tann/1\tv", "present\tann/2\tv", "absent\tann/1"])

    def test_a_watch_exits_when_its_output_pipe_closes_or_no_node_is_reachable(self):
        done = subprocess.run(["sh", "-c", '"$0" watch idle | head -1', self.cli.program], env=self.cli.environment, capture_output=True, timeout=PATIENCE_S)
        self.assertEqual((done.stdout, done.stderr), (b"absent\tidle\n", b""))
        self.assertEqual(self.cli("watch", "idle", "-e", "127.0.0.1:%d" % closed_port()).returncode, 3)


class Follow(OneNode):
    def table(self, name, keys=()):
        ok(self.cli, "table", "create", name, "--changes", "1h")
        if keys:
            fill(self.cli, name, keys)
        return self.workspace.file(name + ".position")

    def test_a_snapshot_comes_first_and_later_runs_print_only_changes(self):
        position = self.table("carts", ["ann", "bob"])
        first = caught_up(self.cli, "carts", "--position", position)
        self.assertEqual((first[0], first.count(END), replayed(first)), (BEGIN, 1, exported(self.cli, "carts")))
        self.assertEqual(caught_up(self.cli, "carts", "--position", position), [])
        ok(self.cli, "remove", "ann", "-t", "carts")
        self.assertEqual(caught_up(self.cli, "carts", "--position", position), [{"key": "ann", "removed": True}])
        late = self.workspace.file("late")
        self.assertEqual(caught_up(self.cli, "carts", "--position", late, "--from-now"), [])
        ok(self.cli, "put", "eve", "tea", "-t", "carts")
        self.assertEqual(caught_up(self.cli, "carts", "--position", late, "--from-now"), [{"key": "eve", "value": "tea", "expires": "never"}])

    def test_a_follower_exits_when_the_feed_is_disabled_and_catches_up_once_it_is_enabled_again(self):
        position = self.workspace.file("switched.position")
        ok(self.cli, "table", "create", "switched")
        fill(self.cli, "switched", ["a", "b"])
        self.assertIn(b"ashlar table alter switched --changes 24h", self.cli("follow", "switched").stderr)
        ok(self.cli, "table", "alter", "switched", "--changes", "24h")
        self.assertIn("changes 1d", ok(self.cli, "table", "describe", "switched"))
        follower = Background(self, self.cli, "follow", "switched", "--position", position)
        follower.wait_for("the snapshot's end", lambda: END in follower.documents())
        ok(self.cli, "table", "alter", "switched", "--changes", "0")
        code, errors = follower.ended()
        self.assertEqual(code, 1)
        self.assertIn("has no change feed", errors)
        ok(self.cli, "remove", "a", "-t", "switched")
        ok(self.cli, "table", "alter", "switched", "--changes", "1h")
        self.assertEqual(list(replayed(follower.documents() + caught_up(self.cli, "switched", "--position", position))), ["b"])

    def test_a_bad_position_file_is_an_error_and_is_left_alone(self):
        position, other = self.table("bad", ["a"]), self.table("other")
        caught_up(self.cli, "bad", "--position", position)
        caught_up(self.cli, "other", "--position", other)
        good = content(position)
        flipped = bytearray(base64.b64decode(good))
        flipped[len(flipped) // 2] ^= 1
        for text in (b"", b"\n", good[:20], good[:21], good + good, bytes(len(good)), base64.b64encode(flipped), content(other), b"A" * 2_000_000):
            self.workspace.file("bad.position", text)
            done = self.cli("follow", "bad", "--position", position, "--until-caught-up", "--from-now")
            self.assertIn(done.returncode, (1, 6), text[:50])
            self.assertIn(b"cannot resume from the position file", done.stderr)
            self.assertEqual((done.stdout, content(position)), (b"", text))
        os.symlink(self.workspace.file("missing"), self.workspace.file("link"))
        for path in (self.workspace.path, self.workspace.file("link"), self.workspace.file("missing/position")):
            done = self.cli("follow", "bad", "--position", path, "--until-caught-up")
            self.assertEqual((done.returncode, done.stdout), (1, b""), path)

    def test_the_position_does_not_advance_past_lines_that_were_not_delivered(self):
        position = self.table("lost")
        caught_up(self.cli, "lost", "--position", position)
        before = content(position)
        fill(self.cli, "lost", ["a", "b"])
        words = [self.cli.program, "follow", "lost", "--position", position, "--until-caught-up"]
        with open("/dev/full", "wb") as full:
            done = subprocess.run(words, stdout=full, stderr=subprocess.PIPE, env=self.cli.environment, timeout=PATIENCE_S)
        self.assertEqual((done.returncode, content(position)), (1, before))
        self.assertIn(b"No space left", done.stderr)
        # The lines fit into the pipe, but its reader goes away after one byte.
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=self.cli.environment, bufsize=0) as follower:
            follower.stdout.read(1)
            follower.stdout.close()
            self.assertIn(b"closed the pipe", follower.stderr.read())
        self.assertEqual((follower.returncode, content(position)), (1, before))
        self.assertEqual(set(replayed(caught_up(self.cli, "lost", "--position", position))), {"a", "b"})

    def test_the_position_does_not_advance_past_lines_that_are_unread_in_a_socket(self):
        position = self.table("socket")
        caught_up(self.cli, "socket", "--position", position)
        before = content(position)
        fill(self.cli, "socket", ["a", "b"])
        words = [self.cli.program, "follow", "socket", "--position", position, "--until-caught-up"]
        for reads_all in False, True:
            ours, theirs = socket.socketpair()
            with subprocess.Popen(words, stdout=theirs, stderr=subprocess.DEVNULL, env=self.cli.environment) as follower, ours:
                theirs.close()
                ours.settimeout(PATIENCE_S)
                taken = ours.makefile("rb").read() if reads_all else ours.recv(1)
            self.assertEqual((follower.returncode, content(position) == before), (0, False) if reads_all else (1, True))
        self.assertEqual(set(replayed(map(json.loads, taken.splitlines()))), {"a", "b"})

    def test_a_signal_ends_a_follower_whose_reader_has_stalled(self):
        position = self.table("stalled", ["%d%s" % (number, "k" * 1000) for number in range(200)])
        # Nobody reads the pipe. Without a position file, the follower blocks once the pipe is full. With one, it already blocks waiting for
        # its first line to be read.
        for options in ([], ["--position", position]):
            reader, writer = os.pipe()
            with open(reader), open(writer, "w"):
                follower = subprocess.Popen([self.cli.program, "follow", "stalled", *options], stdout=writer, stderr=writer,
                                            env=self.cli.environment)
                self.addCleanup(follower.kill)
                wait_until("the first line", lambda: select.select([reader], [], [], 0)[0])
                wait_until("a full pipe", lambda: options or not select.select([], [writer], [], 0)[1])
                follower.terminate()
                self.assertEqual(follower.wait(PATIENCE_S), 143)
        self.assertEqual(len([line for line in caught_up(self.cli, "stalled", "--position", position) if "key" in line]), 200)

    def test_an_incomplete_last_line_of_the_output_file_is_terminated_before_more_are_appended(self):
        self.table("torn")
        path = self.workspace.file("torn.jsonl", b'{"key":"a","val')
        for _ in range(2):
            with open(path, "ab") as out:
                subprocess.run([self.cli.program, "follow", "torn", "--until-caught-up"], stdout=out, env=self.cli.environment, check=True,
                               timeout=PATIENCE_S)
        self.assertEqual(content(path), b'{"key":"a","val\n' + 2 * b'{"snapshot":"begin"}\n{"snapshot":"end"}\n')

    def test_a_position_file_is_locked_while_in_use_and_is_invalid_after_the_table_is_recreated(self):
        position = self.table("twice", ["a"])
        follower = Background(self, self.cli, "follow", "twice", "--position", position)
        follower.wait_for("a position", lambda: os.path.exists(position))
        os.symlink(position, position + "-link")
        self.assertIn(b"in use by another follower", self.cli("follow", "twice", "--position", position + "-link").stderr)
        ok(self.cli, "table", "drop", "twice", "--yes")
        self.assertEqual(follower.ended()[0], 5)
        self.table("twice")
        done = self.cli("follow", "twice", "--position", position)
        self.assertEqual((done.returncode, done.stdout), (6, b""))

    def test_followers_that_share_a_feed_cover_all_keys_and_can_split_their_parts_without_a_new_snapshot(self):
        def keys_of(share, name):
            lines = caught_up(self.cli, "shared", "--share", share, "--position", self.workspace.file(name))
            return list(replayed(lines)), BEGIN in lines
        keys = sorted("key-%d" % number for number in range(200))
        self.table("shared", keys)
        (first, _), (second, _) = keys_of("1/2", "1-2"), keys_of("2/2", "2-2")
        self.assertEqual(sorted(first + second), keys)
        fill(self.cli, "shared", keys)
        for name in ("3-4", "4-4"):
            shutil.copy(self.workspace.file("2-2"), self.workspace.file(name))
        (third, third_began), (fourth, fourth_began) = keys_of("3/4", "3-4"), keys_of("4/4", "4-4")
        self.assertEqual((sorted(third + fourth), third_began, fourth_began), (sorted(second), False, False))
        self.assertTrue(third and fourth)
        self.assertEqual(self.cli("follow", "shared", "--share", "1/2", "--position", self.workspace.file("2-2")).returncode, 6)
        self.assertEqual(self.cli("follow", "shared", "--share", "3/2").returncode, 2)


class Restarts(OneNode):
    def test_a_clean_restart_keeps_the_change_log_and_a_crash_causes_a_snapshot(self):
        position, lines = self.workspace.file("position"), []
        ok(self.cli, "table", "create", "t", "--changes", "1h")
        fill(self.cli, "t", ["a", "b", "c"])
        lines += caught_up(self.cli, "t", "--position", position)
        for key, stop, snapshots in ("a", self.daemon.terminate, 1), ("b", self.daemon.kill, 2):
            ok(Cli(self.daemon), "remove", key, "-t", "t")
            stop()
            cli = Cli(self.daemon.start())
            lines += caught_up(cli, "t", "--position", position)
            self.assertEqual((lines.count(BEGIN), replayed(lines)), (snapshots, exported(cli, "t")))

    def test_a_position_saved_before_the_node_was_rolled_back_is_refused(self):
        position, copy = self.workspace.file("rolled-back"), self.workspace.file("copy")
        daemon = self.workspace.daemon("rolled").start()
        daemon.terminate()
        shutil.copytree(daemon.data, copy)
        cli = Cli(daemon.start())
        ok(cli, "table", "create", "later", "--changes", "1h")
        caught_up(cli, "later", "--position", position)
        daemon.terminate()
        shutil.rmtree(daemon.data)
        shutil.copytree(copy, daemon.data)
        done = Cli(daemon.start())("follow", "later", "--position", position)
        self.assertEqual((done.returncode, done.stdout), (6, b""))
        self.assertIn(b"restored from an earlier copy", done.stderr)

    def test_a_position_of_another_cluster_is_refused(self):
        position, other = self.workspace.file("foreign"), Cli(self.workspace.daemon("other").start())
        for cli in Cli(self.daemon), other:
            ok(cli, "table", "alter", "default", "--changes", "1h")
        caught_up(other, "default", "--position", position)
        done = Cli(self.daemon)("follow", "default", "--position", position)
        self.assertEqual((done.returncode, done.stdout), (6, b""))
        self.assertIn(b"another cluster", done.stderr)


class Limits(OneNode):
    def test_watchers_cannot_use_up_all_connections_and_refusals_name_the_limit(self):
        daemon = self.workspace.daemon("small", limits__connections=12, limits__handshake_timeout="1 h").start()

        def waits(store):
            return store.wait_for_write(WaitRequest(table="default", key=b"k", wait_ms=1))

        def connected():
            """Returns a new connection if the node serves it, and otherwise None. Closed connections may still count against the
            limit for a moment."""
            store = self.enterContext(Store(daemon.client_port))
            with contextlib.suppress(Exception):
                store.get(GetRequest(table="default", key=b"k"))
                return store
        for _ in range(10):
            waits(wait_until("a connection", connected))
        with wait_until("a connection", connected) as store, self.assertRaises(StoreError) as refused:
            store.send_wait_for_write(WaitRequest(table="default", key=b"k", wait_ms=1))
            store.recv_wait_for_write()
        self.assertIn("10 watchers and followers are already waiting, and the rest of limits.connections", refused.exception.detail)
        for _ in range(2):
            wait_until("room for another client", connected)
        wait_until("a refusal that names the limit", lambda: b"limit of 12 connections (limits.connections)" in Cli(daemon)("get", "k").stderr)


class Permissions(WithUsers):
    def test_revoking_the_read_permission_ends_running_watches_and_followers(self):
        cli = Cli(self.one_node("web"))
        for line in ("table create t --changes 1h", "table grant t admin read,write", "table grant t web read", "table alter t --restricted --force"):
            self.does("admin", line)
        as_web = ("--tls-dir", self.workspace.file("keys/client-web"))
        waiting = [Background(self, cli, *as_web, "watch", "a", "-t", "t"), Background(self, cli, *as_web, "follow", "t")]
        for command, lines in zip(waiting, (1, 2)):
            command.wait_lines(lines)
        self.does("admin", "table revoke t web read")
        self.does("admin", "put a secret -t t")
        for command in waiting:
            code, errors = command.ended()
            self.assertEqual(code, 1)
            self.assertIn("'web' may not read 't'", errors)
            self.assertNotIn("secret", "".join(command.lines()))


class Failures(WholeCluster):
    settings = {"partitioner__equal_partitions__partitions": "64", **QUICK}

    def test_each_node_and_the_follower_can_be_killed_in_turn_without_losing_a_change(self):
        cli, position = cli_of(*self.cluster.daemons), self.workspace.file("position")
        ok(cli, "table", "create", "t", "--changes", "1h")
        self.cluster.wait_table("t")
        churn, watch = Churn(self, self.cluster.daemons, "t"), Background(self, cli, "watch", "last", "-t", "t")
        followers = [Background(self, cli, "follow", "t", "--position", position)]
        followers[0].wait_for("a position", lambda: os.path.exists(position))
        watch.wait_lines(1)
        for number in range(3):
            churn.wait_writes()
            self.cluster.kill(number)
            churn.wait_writes()
            self.assertIsNone(followers[-1].process.poll(), followers[-1].errors())
            followers[-1].kill()
            self.cluster.heal()
            followers.append(Background(self, cli, "follow", "t", "--position", position))
        churn.stop()
        ok(cli, "put", "last", "word", "-t", "t")
        watch.wait_for("the last write", lambda: watch.lines()[-1] == "present\tlast\tword")
        wait_until("the follower to hold the table", lambda: replayed(line for one in followers for line in one.documents()) == exported(cli, "t"))
        self.assertEqual(followers[-1].stop()[0], 143)

    def test_the_feed_of_a_serial_table_delivers_no_uncommitted_write(self):
        cli, keys = cli_of(self.cluster.daemons[0]), ["seat-%d" % number for number in range(24)]
        ok(cli, "table", "create", "seats", "--resolver", "serial", "--changes", "1h")
        self.cluster.wait_table("seats")
        position = self.workspace.file("seats.position")
        caught_up(cli, "seats", "--position", position)
        fill(cli, "seats", keys)
        self.cluster.pause(1)
        self.cluster.pause(2)
        # These writes fail for lack of a majority. The first node still stores those whose keys it leads, so its change log has uncommitted
        # writes.
        items = [PutItem(key=key.encode(), value=b"doubtful", overwrite=True) for key in keys]
        with self.cluster.store(0) as store, contextlib.suppress(StoreError):
            written = store.multi_put(MultiPutRequest(table="seats", items=items, options=RequestOptions(timeout_ms=500)))
            self.assertTrue(all(item.error_code for item in written.items))
        follower = Background(self, cli, "follow", "seats", "--position", position, "--timeout", "5s")
        follower.wait_for("a failed read", lambda: "retrying" in follower.errors())
        self.assertEqual(follower.lines(), [])
        self.cluster.heal()

        def is_current():
            with self.cluster.store(0) as store:
                found = store.multi_get(MultiGetRequest(table="seats", keys=[key.encode() for key in keys])).items
            held = replayed(follower.documents())
            return [[one.value.decode() for one in item.values or []] for item in found] == [[held.get(key, {}).get("value")] for key in keys]
        follower.wait_for("what reads return", is_current)
