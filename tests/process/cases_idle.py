"""An idle node must rarely wake up, because a machine may run dozens of nodes."""

import pathlib
import re
import time

from harness import OneNode


class Idle(OneNode):
    def sleeps(self):
        """Returns how often the event loop has gone to sleep so far."""
        status = pathlib.Path("/proc/%d/status" % self.daemon.process.pid).read_text()
        return int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", status, re.M).group(1))

    def test_the_event_loop_of_an_idle_node_wakes_only_for_its_timers(self):
        def is_quiet():
            before, began = self.sleeps(), time.monotonic()
            time.sleep(2)
            return self.sleeps() - before < 25 * (time.monotonic() - began)

        # Measure up to three times, because the first interval may overlap with startup. More attempts would let a faulty node pass by
        # chance, because a busy machine lowers the count.
        self.assertTrue(any(is_quiet() for _ in range(3)), "the loop woke up more than 25 times a second")
