"""Runs the image from packaging/container as Docker would: as the first process in its own namespaces, with a read-only root and
a volume.

buildah builds the image and mounts its root. Where no container runtime is allowed, buildah would run a container in the host's
process namespace, so this module starts the containers itself. It needs root.
"""

import glob
import json
import os
import re
import shutil
import subprocess

from harness import PATIENCE_S, ROOT, clean_environment, wait_until

PACKAGES = os.path.join(ROOT, "build-packages")
IMAGE = "ashlar"

# The script that sets up a container. $1 is its root, $2 its volume, $3 its host name and $4 its user, and the rest is the command
# to run.
BEGIN = r"""
set -e
root=$1 volume=$2 name=$3 user=$4
shift 4
mount --make-rprivate /
mount --bind "$root" "$root"
mount --bind "$volume" "$root/var/lib/ashlar"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev" -o mode=755
for one in null zero random urandom; do touch "$root/dev/$one"; mount --bind "/dev/$one" "$root/dev/$one"; done
hostname "$name"
ip link set lo up
mount -o remount,bind,ro "$root"
exec chroot --userspec="$user" "$root" "$@"
"""


def reason_against():
    """Returns why no image can be built here, or None if one can."""
    if os.geteuid() != 0:
        return "needs root"
    if shutil.which("buildah") is None:
        return "needs buildah"
    if not glob.glob(PACKAGES + "/ashlar-server_*.deb"):
        return "needs the packages: tools/package --deb"
    if not os.path.exists(PACKAGES + "/image-base/wanted"):
        return "needs a root for it: packaging/container/base makes one"
    return None


def environment():
    """Returns an environment in which buildah stores its images beside the packages, not among those of this machine."""
    store = os.path.join(PACKAGES, "containers")
    os.makedirs(store, exist_ok=True)
    with open(store + "/storage.conf", "w") as out:
        out.write('[storage]\ndriver = "overlay"\ngraphroot = "%s/store"\nrunroot = "%s/run"\n' % (store, store))
    return clean_environment(CONTAINERS_STORAGE_CONF=store + "/storage.conf", BUILDAH_ISOLATION="chroot", ASHLAR_CONTAINER_TOOL="buildah",
                             PATH="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")


def run(*words):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment())
    if done.returncode != 0:
        raise AssertionError("%s ended with %d:\n%s%s" % (" ".join(words), done.returncode, done.stdout, done.stderr))
    return done.stdout.strip()


def build():
    """Builds the image and returns its configuration, such as the entrypoint and the variables."""
    run(os.path.join(ROOT, "packaging", "container", "build"), "--base", "made")
    run("buildah", "rmi", "--prune")  # Removes the images of earlier runs.
    return json.loads(run("buildah", "inspect", "--type", "image", IMAGE))["Docker"]["config"]


class Container:
    def __init__(self, workspace, image, name="node", volume=None, user="0:0", namespace=None, hosts="", memory_bytes=None, **settings):
        self.image, self.name, self.user, self.namespace = image, name, user, namespace
        # Every container runtime sets this default.
        self.environment = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                            **dict(word.split("=", 1) for word in image.get("Env") or []), **{key: str(value) for key, value in settings.items()}}
        self.volume = volume or workspace.file(name + ".volume")
        os.makedirs(self.volume, exist_ok=True)
        self.process = self.first = None
        workspace.daemons.append(self)
        self.id = run("buildah", "from", IMAGE)
        self.root = run("buildah", "mount", self.id)
        self.write("/etc/hosts", hosts + "127.0.0.1 localhost\n")
        if memory_bytes:
            self.write("/sys/fs/cgroup/memory.max", "%d\n" % memory_bytes)
        self.out = workspace.file("%s.%s.out" % (name, self.id))

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        with open(self.root + path, "w") as out:
            out.write(text)

    def start(self, *command):
        """Starts the container with `command`, or else with the command of the image."""
        apart = ["ip", "netns", "exec", self.namespace] if self.namespace else ["unshare", "--net"]
        with open(self.out, "wb") as out:
            self.process = subprocess.Popen(
                [*apart, "unshare", "--mount", "--pid", "--fork", "--kill-child", "--uts", "--ipc", "env", "-i",
                 *("%s=%s" % pair for pair in self.environment.items()), "/bin/sh", "-c", BEGIN, "sh", self.root, self.volume, self.name, self.user,
                 *self.image["Entrypoint"], *(command or self.image["Cmd"])], stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.PIPE)
        wait_until("the container to begin", self.has_begun)
        return self

    def has_begun(self):
        with open("/proc/%d/task/%d/children" % (self.process.pid, self.process.pid), encoding="ascii") as children:
            self.first = next(iter(children.read().split()), None)
        return self.first is not None or self.process.poll() is not None

    def wait_ready(self):
        wait_until("%s to serve or end" % self.name, lambda: re.search("^ready: ", self.log(), re.M) or self.process.poll() is not None)
        if self.process.poll() is not None:
            raise AssertionError("ended with %s instead of serving:\n%s%s" % (self.process.returncode, self.log(), self.process.stderr.read()))
        return self

    def log(self):
        """Returns the container's standard output."""
        with open(self.out, errors="replace") as text:
            return text.read()

    def __call__(self, *command):
        """Runs a command in the container, like `docker exec`."""
        return subprocess.run(["nsenter", "--target", self.first, "--all", "--root", "--wd", "env", "-i",
                               *("%s=%s" % pair for pair in self.environment.items()), *command],
                              text=True, capture_output=True, timeout=PATIENCE_S, stdin=subprocess.DEVNULL)

    def stop(self):
        """Stops the container like `docker stop`, and returns its exit code and standard error."""
        os.kill(int(self.first), 15)
        code = self.process.wait(timeout=PATIENCE_S)
        said = self.process.stderr.read().decode()
        self.process.stderr.close()
        self.process = None
        return code, said

    def kill(self):
        """Kills and removes the container. The workspace calls this after a test."""
        if self.process and self.process.poll() is None:
            os.kill(int(self.first), 9)
            self.process.wait()
            self.process.stderr.close()
        if self.id:
            run("buildah", "rm", self.id)
            self.id = None
