"""Reads from /proc what the processes of a store have used: CPU time, file I/O and memory."""

import collections
import contextlib
import os
import pathlib
from typing import NamedTuple

PROC = pathlib.Path("/proc")
CHILDREN = "child processes"


class Usage(NamedTuple):
    cpu_s: float
    thread_cpu_s: dict[str, float]  # by thread name
    read_bytes: int                 # through read and pread, whether or not the page cache had the data
    written_bytes: int
    disk_read_bytes: int            # what the page cache did not have
    resident_bytes: int

    def since(self, before: "Usage") -> "Usage":
        """The counters are differences, and the resident memory is the later value."""
        threads = {name: seconds - before.thread_cpu_s.get(name, 0) for name, seconds in self.thread_cpu_s.items()}
        return Usage(self.cpu_s - before.cpu_s, threads, self.read_bytes - before.read_bytes, self.written_bytes - before.written_bytes,
                     self.disk_read_bytes - before.disk_read_bytes, self.resident_bytes)


def stat_of(process: pathlib.Path) -> dict[int, str]:
    """The fields of /proc/PID/stat behind the name, numbered as in proc(5)."""
    return dict(enumerate((process / "stat").read_text().rpartition(")")[2].split(), 3))


def usage_of(pids: list[int]) -> Usage:
    """Sums over the processes. CPU time includes their children, because Redis forks to rewrite its log."""
    tick_s = 1 / os.sysconf("SC_CLK_TCK")
    threads: dict[str, float] = collections.defaultdict(float)
    io: collections.Counter[str] = collections.Counter()
    own_s, resident_pages = 0.0, 0
    for process in (PROC / str(pid) for pid in pids):
        stat = stat_of(process)
        own_s += (int(stat[14]) + int(stat[15])) * tick_s
        threads[CHILDREN] += (int(stat[16]) + int(stat[17])) * tick_s
        resident_pages += int(stat[24])
        io.update({name: int(count) for name, count in (line.split(": ") for line in (process / "io").read_text().splitlines())})
        for task in (process / "task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                threads[(task / "comm").read_text().strip()] += int((task / "schedstat").read_text().split()[0]) / 1e9
    # A parent's figures include a child only once the child has exited.
    for process in PROC.glob("[0-9]*"):
        with contextlib.suppress(OSError):
            stat = stat_of(process)
            if int(stat[4]) in pids:
                threads[CHILDREN] += (int(stat[14]) + int(stat[15])) * tick_s
    return Usage(own_s + threads[CHILDREN], dict(threads), io["rchar"], io["wchar"], io["read_bytes"], resident_pages * os.sysconf("SC_PAGE_SIZE"))
