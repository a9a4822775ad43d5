"""A root file system with nothing but the libraries of the oldest supported systems, and a TLS playground that runs in any root.

glibc 2.34, the run-time libraries of GCC 11 and OpenSSL 3.0.0 come from conda-forge, through `tools/setup oldest`. libsystemd and the
libraries that it needs are this machine's.
"""

import glob
import os
import re
import shutil
import subprocess

from harness import PATIENCE_S, ROOT, clean_environment, wait_until
from roots import Root, run

RUNTIME = os.path.join(ROOT, "build-oldest", "runtime")
COMPILER = os.path.join(ROOT, "build-oldest", "compiler", "bin", "x86_64-conda-linux-gnu-g++")
NOBODY = 65534


def reason_against():
    if not os.path.exists(RUNTIME) or not os.path.exists(COMPILER):
        return "needs glibc 2.34 and GCC 11, which tools/setup oldest installs with micromamba on x86-64"
    return None


def oldest_root(workspace):
    base = workspace.file("oldest")
    for directory in ("usr/lib64", "proc", "dev", "etc", "tmp"):
        os.makedirs(os.path.join(base, directory))
    os.chmod(base + "/tmp", 0o1777)
    os.symlink("usr/lib64", base + "/lib64")
    systemd = run("gcc", "-print-file-name=libsystemd.so.0").strip()
    glibc, = glob.glob(RUNTIME + "/*/sysroot/lib64")
    # Later files replace earlier ones, so nothing of this machine's glibc remains.
    for path in (systemd, *re.findall(r"=> (/\S+)", run("ldd", systemd)),
                 *(glibc + "/" + name for name in ("ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6", "libpthread.so.0", "libdl.so.2", "librt.so.1")),
                 *(RUNTIME + "/lib/" + name for name in ("libstdc++.so.6", "libgcc_s.so.1", "libssl.so.3", "libcrypto.so.3"))):
        shutil.copy(path, base + "/usr/lib64")
    assert "version 2.34" in run("chroot", base, "/lib64/libc.so.6")
    assert max(map(int, re.findall(r"GLIBCXX_3\.4\.(\d+)", run("readelf", "--version-info", base + "/lib64/libstdc++.so.6")))) == 29
    return Root(workspace, base=base)


class Playground:
    """Three nodes that require TLS, run by an unprivileged user in a root file system that need not have a shell."""

    def __init__(self, case, root, ashlar, *options):
        self.root, self.ashlar = root, ashlar
        self.user = ["chroot", "--userspec=%d:%d" % (NOBODY, NOBODY), root.path]
        with open(root.file("/tmp/said"), "w") as said:
            self.process = subprocess.Popen([*self.user, ashlar, "playground", "--json", "--secure", "--keep", "/tmp/nodes", *options],
                                            stdin=subprocess.DEVNULL, stdout=said, stderr=said, env=clean_environment())
        case.addCleanup(self.stop)
        wait_until("the playground to start or end", lambda: root.read("/tmp/said").endswith("}\n") or self.process.poll() is not None)
        case.assertIsNone(self.process.poll(), root.read("/tmp/said"))
        self.environment = clean_environment(**dict(re.findall(r"(ASHLAR_\w+)='?([^'\s]+)", root.read("/tmp/nodes/env"))))
        case.assertIn("ASHLAR_TLS_DIR", self.environment)
        case.assertEqual(self.environment["ASHLAR_ENDPOINTS"].count(","), 2)

    def run(self, *words):
        return run(*self.user, *words, env=self.environment)

    def put_and_get(self):
        """Writes to all three replicas, and returns what they then answer."""
        self.run(self.ashlar, "put", "greeting", "good morning", "--level", "all", "--timeout", "30s")
        return self.run(self.ashlar, "get", "greeting", "--level", "all", "--timeout", "30s")

    def stop(self):
        if self.process.poll() is None:
            self.process.terminate()
        return self.process.wait(timeout=PATIENCE_S)
