"""Minimal root file systems of the distribution, in which the packages are installed as on a new machine.

debootstrap creates one in build-packages/root. Each test gets an overlay of it, in a mount namespace that ends with the process.
Short runs use an overlay of the host's own system, which already has the libraries. No systemd runs in these roots, so dpkg
starts nothing, and Root.launch() runs the unit file's command as the user that it names.
"""

import contextlib
import ctypes
import glob
import os
import re
import shutil
import subprocess

from harness import PATIENCE_S, READY, ROOT, clean_environment, wait_until

PACKAGES = os.path.join(ROOT, "build-packages")
RELEASED_VERSION = "0.15.0"  # The last release with the package ashlar-libs, which an upgrade must replace.
RELEASED = os.path.join(PACKAGES, "released-" + RELEASED_VERSION)
LATEST_VERSION = "0.16.0"
LATEST = os.path.join(PACKAGES, "released-" + LATEST_VERSION)
BASE = os.path.join(PACKAGES, "root")
NEWER = os.path.join(PACKAGES, "root-debian-13")
LOWEST = "/" if os.environ.get("ASHLAR_PACKAGES") == "short" else BASE
CLONE_NEWNS = 0x20000

_libc = ctypes.CDLL(None, use_errno=True)


def run(*words, **more):
    """Runs a command and returns its output. A failure raises an error that includes the output."""
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          **{"env": clean_environment(), **more})
    if done.returncode != 0:
        raise AssertionError("%s ended with %d:\n%s" % (" ".join(words), done.returncode, done.stdout))
    return done.stdout


def debs(directory=PACKAGES, *names):
    """Returns the files of these packages, or of all packages except debug symbols if none is named."""
    found = [path for path in sorted(glob.glob(os.path.join(directory, "*.deb"))) if "-dbgsym_" not in path]
    return [path for path in found if not names or os.path.basename(path).split("_")[0] in names]


def rpms(directory, *names):
    """Returns the files of these RPM packages, in the same order."""
    return [glob.glob("%s/%s-[0-9]*.%s.rpm" % (directory, name, os.uname().machine))[0] for name in names]


def field(deb, name):
    return run("dpkg-deb", "--field", deb, name).strip()


def needed(packages):
    """Returns the dependencies of these packages, without libc and Ashlar's own packages."""
    words = ", ".join(field(deb, "Depends") for deb in packages).split(", ")
    names = {re.split(r"[ (|:]", word)[0] for word in words if word}
    return sorted(name for name in names if name != "libc6" and not name.startswith("ashlar"))


def make_base(packages, base=BASE, release=None):
    """Creates a minimal root of this or another release, with the libraries that the packages need. It is kept for the next run."""
    made = os.path.join(base, "needed")
    wanted = needed(packages)
    if os.path.exists(made) and open(made).read().split() == wanted:
        return
    for old in (base, *glob.glob(layer("*"))):
        shutil.rmtree(old, ignore_errors=True)
    sources = run("apt-get", "indextargets", "--format", "$(CODENAME) $(SITE)").split("\n")
    with open("/etc/os-release") as facts:
        codename = re.search(r"VERSION_CODENAME=(\w+)", facts.read()).group(1)
    mirror = next(line.split()[1] for line in sources if line.startswith(codename + " "))
    components = "main,universe" if "Origin: Ubuntu" in run("apt-get", "indextargets") else "main"
    run("debootstrap", "--variant=minbase", "--components=" + components, release or codename, base, mirror)
    add(base, wanted)
    with open(made, "w") as out:
        out.write(" ".join(wanted))


def add(root, packages):
    """Installs packages from the distribution's mirror."""
    shutil.copy("/etc/resolv.conf", root + "/etc/resolv.conf")
    for words in (["update"], ["install", "--yes", "--no-install-recommends", "-o", "Dpkg::Use-Pty=false", *packages], ["clean"]):
        run("chroot", root, "apt-get", *words, env=plain_environment())


def plain_environment():
    return clean_environment(DEBIAN_FRONTEND="noninteractive", LC_ALL="C", PATH="/usr/sbin:/usr/bin:/sbin:/bin")


def make_layer(name, *packages, base=BASE):
    """Creates an overlay with more packages on top of the minimal root, for the tests that ask for it by name."""
    upper = layer(name)
    if os.path.exists(upper):
        return
    shutil.rmtree(upper + ".part", ignore_errors=True)
    for directory in (upper + ".part", upper + ".work", upper + ".root"):
        os.makedirs(directory, exist_ok=True)
    options = "lowerdir=%s,upperdir=%s.part,workdir=%s.work" % (base, upper, upper)
    run("mount", "-t", "overlay", "overlay", "-o", options, upper + ".root")
    try:
        add(upper + ".root", packages)
    finally:
        run("umount", upper + ".root")
    os.rename(upper + ".part", upper)


def layer(name):
    return os.path.join(PACKAGES, "layer-" + name)


def triplet():
    """Returns the distribution's name for this architecture, which the default compiler need not share."""
    return run("dpkg-architecture", "--query", "DEB_HOST_MULTIARCH").strip()


def pack_debs(name, version, out):
    """Packages a release that tools/released has configured, with that release's own packaging files. Returns its source tree and build."""
    build, tree, source = os.path.join(ROOT, "build-released-" + name), out + "/tree", out + "/ashlar-" + version
    shutil.rmtree(out, ignore_errors=True)
    run("meson", "configure", build, "-Drocksdb=disabled")
    run("ninja", "-C", build, "demo", "packaging/client/libashlar-client.a")
    shutil.copytree(os.path.join(ROOT, "build-released-sources", name), tree, symlinks=True)
    for words in ["init"], ["add", "."], ["-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--message", "Release"]:
        run("git", "-C", tree, *words)
    run(tree + "/packaging/layout.py", source, version, build)
    # Leave out the packages for plugin authors, because that build has neither the test suites nor the simulator.
    with open(source + "/debian/rules", "a") as rules:
        rules.write("\noverride_dh_missing:\n")
    # dpkg-shlibdeps must find the distribution's libstdc++, even if a newer compiler has put its own first.
    run("dpkg-buildpackage", "--build=binary", "--no-sign", "--no-check-builddeps", cwd=source,
        env={**os.environ, "ASHLAR_BUILD": build, "ASHLAR_COMPRESSION": "0", "DEB_BUILD_OPTIONS": "noautodbgsym",
             "DH_OPTIONS": "-pashlar -pashlar-server", "LD_LIBRARY_PATH": "/usr/lib/" + triplet()})
    return source, build


def pack_latest():
    if not os.path.exists(LATEST):
        pack_debs("latest", LATEST_VERSION, LATEST + ".part")
        os.rename(LATEST + ".part", LATEST)


def pack_released():
    """Creates the .deb and .rpm packages of the older release."""
    if os.path.exists(RELEASED):
        return
    out = RELEASED + ".part"
    source, build = pack_debs(RELEASED_VERSION, RELEASED_VERSION, out)
    with open(source + "/ashlar.spec") as spec, open(out + "/ashlar.spec", "w") as fewer:
        fewer.write(re.sub(r"%files devel\n.*?\n\n|%debug_package\n", "", spec.read(), flags=re.S))
    run("sed", "-i", 's, "$root"/usr/libexec/ashlar/[*],,', source + "/packaging/rpm/own_libraries")
    run("tar", "--create", "--gzip", "--directory", out, "--exclude=debian", "--file", source + ".tar.gz", os.path.basename(source))
    macros = {"_topdir": out + "/rpm", "_sourcedir": out, "_rpmdir": out, "_build_name_fmt": "%%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm",
              "ashlar_build": build, "ashlar_triplet": triplet(), "_unpackaged_files_terminate_build": "0",
              "_binary_payload": "w1.gzdio"}
    run("rpmbuild", "-bb", *(word for macro in macros.items() for word in ("--define", " ".join(macro))), out + "/ashlar.spec")
    os.rename(out, RELEASED)


def main():
    """Prepares the roots in advance, because the tests run where no mirror is reachable."""
    pack_released()
    pack_latest()
    make_base(debs(PACKAGES, "ashlar", "ashlar-server"))
    if glob.glob(PACKAGES + "/ashlar-*-linux-*.tar.gz"):
        make_base(debs(PACKAGES, "ashlar", "ashlar-server"), NEWER, "trixie")
        make_layer("newer-author", "g++", "meson", *needed(debs(PACKAGES, "ashlar-dev", "libashlar-client-dev")), base=NEWER)
    make_layer("released", *needed(debs(RELEASED)))
    make_layer("systemd", "systemd", "dbus", "rpm", *needed(debs(RELEASED)))
    make_layer("rocksdb", *needed(debs(PACKAGES, "ashlar-storage-engine-rocksdb")))
    make_layer("curl", "curl")
    make_layer("author", "build-essential", "meson", "debhelper", *needed(debs(PACKAGES, "ashlar-dev")))
    make_layer("application", "g++", "cmake", "ninja-build", *needed(debs(PACKAGES, "libashlar-client-dev")))


def enter_own_mounts():
    """Enters a mount namespace, so that later mounts are private to this process and disappear with it."""
    if _libc.unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    run("mount", "--make-rprivate", "/")


class Root:
    def __init__(self, workspace, name="root", over=None, base=None):
        """Creates a root file system on top of `base`, or else of LOWEST. `over` names an additional layer of packages from make_layer()."""
        self.name = name
        self.path = workspace.file(name)
        self.process = None
        workspace.daemons.append(self)  # Register this root first, so that it is unmounted before the workspace is deleted.
        changes = self.path + ".changes"  # This directory is a tmpfs, because an overlay's upper directory must not lie within its lower one.
        os.mkdir(self.path)
        os.mkdir(changes)
        run("mount", "-t", "tmpfs", "tmpfs", changes)
        os.mkdir(changes + "/upper")
        os.mkdir(changes + "/work")
        run("mount", "-t", "overlay", "overlay", "-o", "lowerdir=%s%s,upperdir=%s/upper,workdir=%s/work" % (
            layer(over) + ":" if over else "", base or LOWEST, changes, changes), self.path)
        run("mount", "-t", "proc", "proc", self.path + "/proc")
        run("mount", "-t", "tmpfs", "tmpfs", self.path + "/dev")
        for name in ("null", "zero", "full", "random", "urandom"):
            run("cp", "--archive", "/dev/" + name, self.path + "/dev")
        # Disable man-db's automatic update, or every installation would index all man pages of the host.
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.file("/var/lib/man-db/auto-update"))

    def file(self, path):
        return self.path + path

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.file(path)), exist_ok=True)
        with open(self.file(path), "w") as out:
            out.write(text)

    def read(self, path):
        with open(self.file(path)) as text:
            return text.read()

    def run(self, *words):
        return run("chroot", self.path, *words, env=plain_environment())

    def install(self, packages):
        """Installs packages, and allows downgrades. An edited configuration file is kept, which is dpkg's default."""
        for deb in packages:
            shutil.copy(deb, self.path + "/root")
        return self.run("apt-get", "install", "--yes", "--quiet", "--allow-downgrades", "--no-install-recommends",
                        "-o", "Dpkg::Options::=--force-confold", "-o", "Dpkg::Use-Pty=false", *("/root/" + os.path.basename(deb) for deb in packages))

    def launch(self):
        unit = self.read("/lib/systemd/system/ashlard.service")
        user = re.search(r"^User=(.*)", unit, re.M).group(1)
        program = re.search(r"^ExecStart=(.*)", unit, re.M).group(1).split()
        with open(self.file("/root/log"), "ab") as log:
            log.truncate(0)
            self.process = subprocess.Popen(["chroot", "--userspec=%s:%s" % (user, user), self.path, *program], stdout=log,
                                            stderr=log, stdin=subprocess.DEVNULL, env=clean_environment(), start_new_session=True)

    def log(self):
        with open(self.file("/root/log"), errors="replace") as text:
            return text.read()

    def start(self):
        self.launch()
        return self.wait_ready()

    def wait_ready(self):
        wait_until("%s to serve or end" % self.name, lambda: READY.search(self.log()) or self.process.poll() is not None)
        if self.process.poll() is not None:
            raise AssertionError("ashlard ended with %s instead of serving:\n%s" % (self.process.returncode, self.log()))
        return self

    def stop(self):
        self.process.terminate()
        code = self.process.wait(timeout=PATIENCE_S)
        self.process = None
        return code

    def kill(self):
        """Kills the node and unmounts the root file system. The workspace calls this after a test."""
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        for place in ("/dev", "/proc", "", ".changes"):
            subprocess.run(["umount", "--lazy", self.path + place], capture_output=True)


if __name__ == "__main__":
    main()
