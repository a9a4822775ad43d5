"""A Docker engine for one class of cases: the `dockerd` of the PATH, with a network, a store and a socket of its own.

It makes no bridge and no rules of the firewall, and an engine that this machine runs does not notice it. It needs root.
"""

import glob
import json
import os
import shutil
import subprocess

from harness import PATIENCE_S, clean_environment, wait_until

# An engine keeps sockets in /run, where it would also find the machine's containerd, and makes a folder in /opt.
BEGIN = 'mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /opt && ip link set lo up && exec dockerd "$@"'


def reason_against():
    """Why no engine can be started here; None: it can be tried."""
    missing = [one for one in ("dockerd", "docker") if not shutil.which(one)]
    return "needs %s: the package docker.io has it" % " and ".join(missing) if missing else None


class Engine:
    name = "dockerd"

    def __init__(self, workspace):
        self.log_file, socket = workspace.file("dockerd.log"), workspace.file("docker.socket")
        self.environment = clean_environment(DOCKER_HOST="unix://" + socket, DOCKER_CONFIG=workspace.file("docker"), ASHLAR_CONTAINER_TOOL="docker")
        self.environment.pop("DOCKER_CONTEXT", None)
        self.group = "ashlar-test-%d" % os.getpid()
        settings = {"hosts": ["unix://" + socket], "data-root": workspace.file("docker.data"), "cgroup-parent": self.group,
                    "exec-opts": ["native.cgroupdriver=cgroupfs"], "bridge": "none", "iptables": False, "ip-forward": False, "ip-masq": False}
        if " version 20." in subprocess.run(["dockerd", "--version"], capture_output=True, text=True).stdout:
            settings["deprecated-key-path"] = workspace.file("docker.key")  # else in /etc/docker
        with open(self.log_file, "wb") as log:
            self.process = subprocess.Popen(
                ["unshare", "--net", "--mount", "sh", "-c", BEGIN, "sh", "--config-file", workspace.file("docker.json", json.dumps(settings))],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=clean_environment())
        workspace.daemons.append(self)

    def starts(self):
        """False where the kernel does not let it."""
        wait_until("dockerd to serve or end", lambda: "API listen on" in self.log() or self.process.poll() is not None)
        return self.process.poll() is None

    def log(self):
        with open(self.log_file, errors="replace") as text:
            return text.read()

    def run(self, *words):
        """A program that talks to this engine."""
        return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=self.environment, timeout=PATIENCE_S * 5)

    def kill(self):
        """For the workspace. Not by SIGKILL, which would leave its containers running."""
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(PATIENCE_S)
        for empty in glob.glob("/sys/fs/cgroup/**/" + self.group, recursive=True):
            if os.path.isdir(empty):  # some are there under several names
                os.rmdir(empty)
