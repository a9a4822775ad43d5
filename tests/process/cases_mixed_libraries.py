"""The current client libraries with a node of 0.8.0, which supports neither wait_for_write nor change feeds."""

from cases_libraries import Program, programs
from cases_mixed import load_tests  # noqa: F401
from cases_mixed_serial import Beside08
from client import constants
from harness import Cli, Workspace, wait_until


class WithoutLongPolls(Beside08):
    def connected(self, command, node):
        program = Program(command)
        self.addCleanup(program.stop)
        program.ask("connect", nodes=[node.endpoint], timeout_ms=30_000, values="text")
        return program

    def test_with_old_nodes_watches_and_locks_poll_and_a_feed_reports_the_release_that_it_needs(self):
        node = self.enterContext(Workspace()).daemon()
        node.run_by(self.old)
        node.start()
        for line in ("table create t --group-by /", "table create locks --resolver serial"):
            self.ok(Cli(node), *line.split(), ASHLAR_TIMEOUT="30s")
        for name, command in programs():
            with self.subTest(name):
                program, other, key = self.connected(command, node), self.connected(command, node), name + "/a"
                lock = {"table": "locks", "key": name, "ttl_s": 3600}
                token = other.ask("lock", **lock)
                program.ask("start", calls=[{"do": "lock", "wait_ms": 3_600_000, **lock}])
                wait_until("an attempt to wait", lambda: any(one["call"] == "wait_for_write" for one in program.ask("events") or ()))
                other.ask("release")
                self.assertGreater(program.ask("finish")[0]["ok"], token)

                program.ask("watch", key=key, name="key")
                program.ask("watch_group", prefix=key[:-1], name="group")
                self.assertEqual((program.ask("next", name="key")[0]["value"], program.ask("next", name="group")), (None, [[]]))
                other.ask("put", key=key, value="tea")
                self.assertEqual((program.ask("next", name="key")[0]["value"], program.ask("next", name="group")[0][0]["value"]), ("tea", "tea"))

                program.ask("changes")
                said = program.ask("next", fails="rejected")
                self.assertEqual((said["code"], "0.11.0" in said["detail"]), (constants.ERROR_UNSUPPORTED, True), said)
