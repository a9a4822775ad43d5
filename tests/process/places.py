"""Simulates awkward environments: network shares without file modes or free-space figures, small disks, bind-mounted files and slow links.

Mounts are visible only to this process and its children, and disappear with them.
"""

import ctypes
import functools
import os
import shutil
import socket
import subprocess
import threading
import time
import unittest

from harness import SANITIZER

CLONE_NEWNS = 0x00020000

# A preloaded library that refuses chmod and chown and reports no free space, as CIFS and some FUSE file systems do.
SHARE = """
#define _GNU_SOURCE
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
static int refuse(void) { errno = EPERM; return -1; }
int chmod(const char* p, mode_t m) { return refuse(); }
int fchmod(int f, mode_t m) { return refuse(); }
int fchmodat(int d, const char* p, mode_t m, int g) { return refuse(); }
int chown(const char* p, uid_t u, gid_t g) { return refuse(); }
int fchown(int f, uid_t u, gid_t g) { return refuse(); }
int statvfs(const char* p, struct statvfs* out) { memset(out, 0, sizeof *out); return 0; }
int statvfs64(const char* p, struct statvfs64* out) { memset(out, 0, sizeof *out); return 0; }
"""


def as_on_a_share(workspace):
    """Returns environment variables with which a program sees every directory as a network share (see SHARE)."""
    compiler = shutil.which("cc")
    if compiler is None or SANITIZER != "none":
        raise unittest.SkipTest("a share is played by a library, which needs cc and a build without sanitizers")
    library = workspace.file("share.so")
    subprocess.run([compiler, "-shared", "-fPIC", "-o", library, workspace.file("share.c", SHARE)], check=True)
    return {"LD_PRELOAD": library}


@functools.lru_cache(None)
def own_mounts():
    """Enters a mount namespace, so that later mounts are private to this process."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("mounting needs root")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise unittest.SkipTest("mount namespaces are not allowed here")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


def small_disk(test, path, kib):
    own_mounts()
    os.mkdir(path)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=%dk" % kib, "tmpfs", path], check=True)
    test.addCleanup(subprocess.run, ["umount", path], check=True)
    return path


def resize(path, kib, files=1000):
    subprocess.run(["mount", "-o", "remount,size=%dk,nr_inodes=%d" % (kib, files + 1), path], check=True)


def mount_file(test, source, path):
    own_mounts()
    subprocess.run(["mount", "--bind", source, path], check=True)
    test.addCleanup(subprocess.run, ["umount", path], check=True)


class SlowLine:
    """A proxy for a local port that limits the data from clients to `bytes_per_s`."""

    def __init__(self, port, bytes_per_s):
        self.port, self.pause_s = port, 1 / bytes_per_s
        self.turn = threading.Lock()
        self.listener = socket.socket()
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        self.listener.bind(("127.0.0.1", 0))
        self.listener.listen()
        self.endpoint = "127.0.0.1:%d" % self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return  # The listener was closed.
            node = socket.create_connection(("127.0.0.1", self.port))
            threading.Thread(target=self.pass_on, args=(client, node, self.pause_s), daemon=True).start()
            threading.Thread(target=self.pass_on, args=(node, client, 0), daemon=True).start()

    def pass_on(self, one, other, pause_s):
        try:
            while piece := one.recv(2048):
                if pause_s:
                    with self.turn:
                        time.sleep(len(piece) * pause_s)
                other.sendall(piece)
            other.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass  # The other side has closed the connection.
        one.close()
