"""A node whose wall clock a test can set while it runs."""

import contextlib
import subprocess

# This library adds the size of the file CLOCK_FILE, minus two, in steps to the wall clock. A test can thus set it with one system call.
SHIFTED_CLOCK = """
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec* now) {
    struct stat file;
    int result = syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) && stat(getenv("CLOCK_FILE"), &file) == 0)
        now->tv_sec += (file.st_size - 2) * STEP_S;
    return result;
}
"""


def daemon(workspace, step_s=3600, **settings):
    """Returns a node that has not been started yet, and whose clock follows the workspace's file "clock"."""
    library = workspace.file("clock.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-DSTEP_S=%d" % step_s, "-x", "c", "-o", library, "-"], input=SHIFTED_CLOCK, text=True, check=True)
    node = workspace.daemon("shifted", **settings)
    node.environment.update(LD_PRELOAD=library, CLOCK_FILE=workspace.file("clock"), ASAN_OPTIONS="quarantine_size_mb=16:verify_asan_link_order=0")
    return node


@contextlib.contextmanager
def ahead(workspace, steps):
    """Sets the clock of the workspace's node ahead for a while, by default in steps of an hour."""
    with open(workspace.file("clock"), "ab") as file:
        file.truncate(steps + 2)
        try:
            yield
        finally:
            file.truncate(2)
