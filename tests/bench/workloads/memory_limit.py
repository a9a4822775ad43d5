"""Limits the memory of a store, including its share of the page cache, with a cgroup."""

import contextlib
import os
import pathlib
from typing import Iterator

from stores import InvalidRun


@contextlib.contextmanager
def memory_limit(limit_bytes: int, name: str = "ashlar") -> Iterator[list[str]]:
    """Yields a command prefix that starts a program within the limit. The program must have ended when the context does."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, own = line.split(":", 2)
        if controllers not in ("memory", ""):
            continue
        group = pathlib.Path("/sys/fs/cgroup", controllers, own.lstrip("/"), f"ashlar-bench-{os.getpid()}-{name}")
        if not controllers and own != "/":  # In cgroup v2, a group with processes cannot have limited children.
            group = group.parent.parent / group.name
        try:
            group.mkdir()
        except OSError:
            continue
        try:
            limit = group / ("memory.limit_in_bytes" if controllers else "memory.max")
            if limit.exists():
                limit.write_text(str(limit_bytes))
                yield ["sh", "-c", 'echo 0 > "$0" && exec "$@"', str(group / "cgroup.procs")]
                return
        finally:
            group.rmdir()
    raise InvalidRun("cannot create a cgroup with a memory limit: run this benchmark as root")


def files_in(directory: str) -> Iterator[int]:
    """Opens each file that still exists, and yields its descriptor."""
    for path in pathlib.Path(directory).rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError), open(path, "rb") as file:
            yield file.fileno()


def disk_bytes(directory: str) -> int:
    """Counts a file with several names once, because the checkpoint of a backup links to the SSTables."""
    return 512 * sum({status.st_ino: status.st_blocks for status in map(os.fstat, files_in(directory))}.values())


def evict(directory: str) -> None:
    """Drops the files from the page cache, where pages that were read outside the limit would not count against it."""
    for file in files_in(directory):
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
