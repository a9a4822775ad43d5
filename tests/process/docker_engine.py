"""Runs the `dockerd` on the PATH for one class of cases, with its own network, storage and socket.

It creates no bridge and no firewall rules, and does not affect a Docker engine that already runs on this machine. It needs root.
"""

import glob
import json
import os
import shutil
import subprocess

from harness import PATIENCE_S, clean_environment, wait_until

# Gives dockerd its own /run and /opt. It keeps sockets in /run, where it would also find the machine's containerd, and creates a
# directory in /opt.
BEGIN = 'mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /opt && ip link set lo up && exec dockerd "$@"'


def reason_against():
    """Returns why Docker cannot be started here, or None if it is worth trying."""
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
            settings["deprecated-key-path"] = workspace.file("docker.key")  # By default, this version writes a key to /etc/docker.
        with open(self.log_file, "wb") as log:
            self.process = subprocess.Popen(
                ["unshare", "--net", "--mount", "sh", "-c", BEGIN, "sh", "--config-file", workspace.file("docker.json", json.dumps(settings))],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=clean_environment())
        workspace.daemons.append(self)

    def starts(self):
        """Waits for dockerd to start. Returns False if it exits, for example because the kernel does not allow it."""
        wait_until("dockerd to serve or end", lambda: "API listen on" in self.log() or self.process.poll() is not None)
        return self.process.poll() is None

    def log(self):
        with open(self.log_file, errors="replace") as text:
            return text.read()

    def run(self, *words):
        """Runs a program that uses this engine."""
        return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=self.environment, timeout=PATIENCE_S * 5)

    def kill(self):
        """The workspace calls this to stop the engine. SIGKILL would leave its containers running."""
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(PATIENCE_S)
        for empty in glob.glob("/sys/fs/cgroup/**/" + self.group, recursive=True):
            if os.path.isdir(empty):  # Some directories appear under several names, and may be gone already.
                os.rmdir(empty)
