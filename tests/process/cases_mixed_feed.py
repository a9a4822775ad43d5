"""Watches and change feeds beside a node of 0.8.0, which has neither (cases_mixed.py)."""

from cases_feed import caught_up
from cases_mirror import into
from cases_mixed import NEW, OLD, load_tests  # noqa: F401
from cases_mixed_serial import Beside08
from followers import Background, exported
from harness import Cli, Workspace, wait_until


class Feeds(Beside08):
    old = OLD

    def test_a_watch_works_and_a_feed_waits_for_the_upgrade(self):
        cluster = self.cluster(NEW, NEW, OLD)
        new, old = Cli(cluster.daemons[0]), Cli(cluster.daemons[2])
        self.assertRegex(new("table", "alter", "default", "--changes", "1h").stderr.decode(), "requires version 0.11.0 or later.*n3")
        self.assertIn(b"requires version 0.11.0 or later", old("follow", "default").stderr)
        watches = [Background(self, cli, "watch", "flag") for cli in (new, old)]

        def all_see(line):
            for watch in watches:
                watch.wait_for(line, lambda: watch.lines()[-1:] == [line])
        all_see("absent\tflag")
        self.ok(old, "put", "flag", "mixed", "--level", "all")
        all_see("present\tflag\tmixed")

        self.switch(cluster, 2, NEW)
        self.ok(new, "put", "flag", "upgraded", "--level", "all")
        all_see("present\tflag\tupgraded")
        wait_until("news of the upgrade", lambda: new("table", "alter", "default", "--changes", "1h").returncode == 0)
        self.assertIn({"key": "flag", "value": "upgraded", "expires": "never"}, caught_up(new, "default"))
        self.ok(new, "table", "alter", "default", "--changes", "0")
        self.switch(cluster, 2, OLD)
        self.ok(old, "put", "flag", "downgraded", "--level", "all")
        all_see("present\tflag\tdowngraded")

    def test_the_target_of_a_mirror_may_be_older(self):
        workspace = self.enterContext(Workspace())
        source, older = Cli(workspace.daemon("east").start()), workspace.daemon("west")
        older.run_by(OLD)
        target = Cli(older.start())
        self.ok(source, "table", "create", "t", "--changes", "1h")
        for line in ("put a 1", "put b 2 --ttl 1h", "put a 3 --blind"):
            self.ok(source, *line.split(), "-t", "t")
        words = ("follow", "t", *into(older), "--until-caught-up")
        self.assertIn(b"Create it with `ashlar table create t", source(*words).stderr)
        self.ok(target, "table", "create", "t")
        self.ok(source, *words)
        self.assertEqual(exported(target, "t"), exported(source, "t"))
