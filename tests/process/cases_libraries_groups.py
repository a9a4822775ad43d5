"""The client libraries on real nodes: key groups, and gets that extend a TTL."""

import time

import libraries
from cases_libraries import programs


class Groups(libraries.EachLibrary):
    nodes = 4  # With four nodes, no node is a replica of every key.
    tables = {"t": "--group-by /"}

    def filled(self, program, group, count):
        keys = ["%s/%04d" % (group, at) for at in range(count)]
        program.ask("put_many", items=[[key, key[-4:]] for key in keys + [group, group + "2/other"]])
        return keys

    def test_listing_paging_and_removing_affect_only_the_keys_of_one_group(self):
        def check(name, program):
            ask, prefix = program.ask, name + "/"
            keys = self.filled(program, name, 60)
            self.assertEqual(ask("scan", prefix=prefix), [[key, key[-4:]] for key in keys])
            self.assertEqual(ask("keys", prefix=prefix, reverse=True, limit=3), keys[:-4:-1])
            self.assertEqual(ask("keys", from_key=keys[8], to_key=keys[31], reverse=True), keys[30:7:-1])
            for reverse in (False, True):
                pages, page = [], {"next": ""}
                while page["next"] is not None and len(pages) < 5:
                    page = ask("page", prefix=prefix, from_key=keys[5], limit=20, reverse=reverse, after=page["next"])
                    pages.append([key for key, _ in page["entries"]])
                wanted = sorted(keys[5:], reverse=reverse)
                self.assertEqual(pages, [wanted[:20], wanted[20:40], wanted[40:]])
            self.assertEqual([ask("remove_all", prefix=prefix, to_key=keys[10]), ask("count", prefix=prefix)], [10, 50])
            self.assertEqual([ask("remove_all", prefix=prefix), ask("count", prefix=prefix)], [50, 0])
            self.assertEqual([one["exists"] for one in ask("get_many", keys=[name, name + "2/other"])], [True, True])
        self.each(check)

    def test_all_requests_for_a_key_group_go_to_its_first_replica(self):
        groups = ["owner-%d" % at for at in range(6)]
        addresses = {daemon.name: daemon.endpoint for daemon in self.cluster.daemons}
        owners = [addresses[self.cli.json("key", "explain", "-t", "t", group + "/a")[1]["replicas"][0]["name"]] for group in groups]

        def check(_name, program):
            program.ask("get", key="warm")
            for group, owner in zip(groups, owners):
                before = len(program.ask("events"))
                program.ask("put_many", items=[[group + "/a", "1"], [group + "/b", "2"]])
                program.ask("get", key=group + "/b")
                program.ask("scan", prefix=group + "/")
                events = program.ask("events")[before:]
                if not any(one["try"] > 1 for one in events):  # Skip the check after a retry, which goes to another node.
                    self.assertEqual({one["node"] for one in events}, {owner})
        self.each(check)

    def test_a_scan_of_a_key_group_continues_when_a_node_is_killed(self):
        keys = self.filled(self.connected(next(programs())[1]), "killed", 30)
        begun = [(program, program.ask("page", prefix="killed/", limit=10)) for program in map(self.connected, dict(programs()).values())]
        asked = begun[0][0].ask("events")[-1]["node"]
        self.cluster.kill([daemon.endpoint for daemon in self.cluster.daemons].index(asked))
        for program, first in begun:
            rest = program.ask("page", prefix="killed/", limit=100, after=first["next"])
            self.assertEqual([key for key, _ in first["entries"] + rest["entries"]], keys)

    def test_a_touch_creates_no_version_so_a_removal_based_on_an_earlier_read_still_succeeds(self):
        def check(name, program):
            key, other = "touch/" + name, self.connected(program.command)
            program.ask("put", key=key, value="tea", ttl_s=600)
            before = other.ask("get", key=key)
            began = time.time()
            touched = program.ask("get", key=key, touch_s=3600)
            self.assertEqual((touched["value"], touched["written_ms"]), ("tea", before["written_ms"]))
            self.assertGreater(touched["expires_ms"] / 1000, began + 4499)
            self.assertEqual(program.ask("get", key=key, touch_s=3600), touched)
            other.ask("remove", key=key, entry=True)
            self.assertFalse(program.ask("get", key=key, touch_s=3600)["exists"])
        self.each(check)

    def test_a_program_can_create_a_table_with_key_groups(self):
        def check(name, program):
            table = {"table": "made-" + name}
            for new in (True, False):
                self.assertIs(program.ask("create_table", name=table["table"], group_by="0x00", ttl_s=3600, admin=self.cluster.daemons[0].admin_endpoint), new)
            keys = ["ann\0%02d" % at for at in range(20)]
            self.cluster.wait_table(table["table"])
            program.ask("put_many", items=[[key, "tea"] for key in keys], **table)
            self.assertEqual(program.ask("keys", prefix="ann\0", **table), keys)
            self.assertIn("expires_ms", program.ask("get", key=keys[0], **table))
        self.each(check)

    def test_the_libraries_of_the_last_release_can_use_a_table_with_key_groups(self):
        """The old libraries do not route by key group, so their requests may reach a node that is not a replica and has to forward them."""
        def check(name, old):
            keys = self.filled(old, "released-" + name, 20)
            old.ask("update", key=keys[0], add="!")
            self.assertTrue(old.ask("remove", key=keys[1]))
            wanted = [[keys[0], "0000!"]] + [[key, key[-4:]] for key in keys[2:]]
            self.assertEqual([one.ask("scan", prefix="released-%s/" % name) for one in (old, new)], [wanted, wanted])
        new = self.connected(next(programs())[1])
        self.each(check, libraries.released_programs(self.workspace))
