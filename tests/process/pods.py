"""Runs the containers of the Helm chart without a container engine.

A container is a process in network, mount, host name and process namespaces of its own, its volumes are directories, and a hosts file is the
cluster's DNS. The programs are those of the build, or of `tools/released 0.15.0` for an image of 0.15.0. The image's entrypoint is left out.
"""

import contextlib
import http.client
import os
import pathlib
import shutil
import signal
import ssl
import subprocess
import unittest

import chart
from harness import BUILD, PATIENCE_S, ROOT, SLOWEST_ANSWER, Workspace, clean_environment, command_again, command_of, daemon_of, plugin_directory
from network import Network, inside

SETTINGS = {"limits.request_timeout": SLOWEST_ANSWER, "partitioner.equal_partitions.partitions": 64}
HOSTS_BYTES = 4096
RELEASED_BUILD = os.path.join(ROOT, "build-released-0.15.0")


class Container:
    def __init__(self, machines, number, pod, spec, words, variables):
        self.machines, self.number, self.pod, self.spec, self.words, self.variables = machines, number, pod, spec, words, variables
        command = [chart.expand(word, variables) for word in spec.get("command", ["entrypoint", "ashlard"]) + spec.get("args", [])]
        self.has_started = "startupProbe" not in spec
        self.command = [word for word in command if word != "entrypoint"]

    def launch(self):
        """Starts the container's own command."""
        return self.begin(self.pod, *self.command)

    def begin(self, name, *command):
        """Starts a command in the container, and returns a daemon whose log has its output."""
        daemon = self.machines.workspace.daemon(name)
        daemon.command, daemon.environment = [*self.words, *command], self.variables
        # Open the log in append mode, because the stop hook opens it a second time and must not overwrite it.
        daemon.command = ["sh", "-c", 'exec "$@" >>"$0" 2>&1', daemon.log_file, *daemon.command]
        daemon.terminate = lambda: terminate(daemon)
        return daemon.launch()

    def run(self, *command):
        return command_again(lambda: subprocess.run([*self.words, *command], capture_output=True, timeout=4 * PATIENCE_S,
                                                    env=clean_environment(**self.variables)))

    def is_ready(self):
        """Returns whether the readiness probe succeeds. As in Kubernetes, the startup probe must have succeeded once before."""
        self.has_started = self.has_started or self.probe("startupProbe")
        return self.has_started and self.probe("readinessProbe")

    def probe(self, name):
        """Runs a probe and returns whether it succeeded. Like the kubelet, it presents no certificate and does not verify the node's."""
        if "exec" in self.spec[name]:
            return self.run(*self.spec[name]["exec"]["command"]).returncode == 0
        wanted = self.spec[name]["httpGet"]
        port, = [port["containerPort"] for port in self.spec["ports"] if port["name"] == wanted["port"]]
        address = self.machines.addresses[self.number]
        connection = (http.client.HTTPSConnection(address, port, timeout=PATIENCE_S, context=ssl._create_unverified_context())
                      if wanted["scheme"] == "HTTPS" else http.client.HTTPConnection(address, port, timeout=PATIENCE_S))
        try:
            with inside(self.machines.network.namespaces[self.number]):
                connection.request("GET", wanted["path"])
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


def send_signal(daemon, number):
    """Sends the signal to the container's first process, which is the child of unshare."""
    pid = daemon.process.pid
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for child in pathlib.Path("/proc/%d/task/%d/children" % (pid, pid)).read_text().split():
            os.kill(int(child), number)


def terminate(daemon):
    """Stops the container as the kubelet does, and returns its exit code."""
    send_signal(daemon, signal.SIGTERM)
    code = daemon.process.wait(PATIENCE_S)
    daemon.check_reports()
    return code


class Machines:
    """A network namespace for each simulated machine, and the volumes and hosts file that their containers share. Call close()
    afterwards."""

    def __init__(self, count):
        if "overlay" not in pathlib.Path("/proc/filesystems").read_text():
            raise unittest.SkipTest("the pods need the overlay file system")
        self.network = Network(count)
        self.addresses = self.network.addresses
        self.workspace = Workspace()
        self.everywhere = {}  # Variables that Kubernetes gives every container.
        self.sources = {}  # The directory with the files of each secret, ConfigMap and claim.
        os.makedirs(self.workspace.file("record"))
        os.makedirs(self.workspace.file("etc/ashlar"))
        shutil.copy(os.path.join(ROOT, "packaging", "container", "ashlar.yaml"), self.workspace.file("etc/ashlar"))
        for name, text in ("nsswitch.conf", "hosts: files\n"), ("host.conf", "multi on\n"), ("hosts", ""):
            self.workspace.file("etc/" + name, text)

    def close(self):
        try:
            self.workspace.close()
        finally:
            self.network.close()

    def publish(self, hosts):
        """Writes the hosts file from pairs of an address and its names. The file is overwritten in place, so that a reader never
        finds it empty."""
        text = "127.0.0.1 localhost kubernetes.default.svc\n" + "".join("%s %s\n" % (address, " ".join(names)) for address, names in hosts)
        with open(self.workspace.file("etc/hosts"), "r+") as out:
            out.write(text.ljust(HOSTS_BYTES, "\n"))

    def record(self, data):
        """Updates the files of the release's ConfigMap in all pods."""
        for name, text in data.items():
            os.replace(self.workspace.file("record.next", text), self.workspace.file("record/" + name))
        for name in set(os.listdir(self.workspace.file("record"))) - set(data):
            os.remove(self.workspace.file("record/" + name))

    def forget(self, pod):
        """Empties the scratch volume, which lasts only as long as its pod."""
        shutil.rmtree(self.workspace.file(pod + ".chart"), ignore_errors=True)

    def give_account(self, pod, volume, token, authority):
        """Fills a pod's volume with the credentials for the API server."""
        directory = self.workspace.file("%s.%s" % (pod, volume))
        os.makedirs(directory, exist_ok=True)
        shutil.copyfile(authority, directory + "/ca.crt")
        self.workspace.file(directory + "/token", token)

    def mount(self, volume, directory):
        if "configMap" in volume:
            return self.workspace.file("record")
        if "persistentVolumeClaim" in volume:
            return self.sources[volume["persistentVolumeClaim"]["claimName"]]
        if os.path.exists(directory):
            return directory
        os.mkdir(directory)
        for source in volume["projected"]["sources"] if "projected" in volume else [volume] if "secret" in volume else []:
            named = source.get("secret") or source["configMap"]
            source_name = named.get("secretName") or named["name"]
            if named.get("optional") and source_name not in self.sources:
                continue
            files = self.sources[source_name]
            for item in named.get("items") or [{"key": name, "path": name} for name in os.listdir(files)]:
                target = pathlib.Path(directory, item["path"])
                target.parent.mkdir(exist_ok=True)
                shutil.copyfile(os.path.join(files, item["key"]), target)
                # In Kubernetes root owns the file and the pod reads it through its group. Here the pod runs as the owner.
                assert (volume.get("projected") or named)["defaultMode"] == 0o440
                target.chmod(0o400)
        return directory

    def container(self, number, pod, spec, container, variables):
        """Returns one container of a pod, with the given environment, on the machine with this number."""
        volumes = {volume["name"]: volume for volume in spec.get("volumes", [])}
        places = {mount["mountPath"]: self.mount(volumes.get(mount["name"], {}), self.workspace.file("%s.%s" % (pod, mount["name"])))
                  for mount in container["volumeMounts"]}
        variables = {"ASHLAR_NODE_DATA_DIRECTORY": "/var/lib/ashlar", **variables} if "/var/lib/ashlar" in places else dict(variables)
        for name, value in variables.items():
            for path, directory in places.items():
                if value.startswith(path):
                    variables[name] = directory + value[len(path):]
        build = RELEASED_BUILD if container.get("image", "").endswith(":0.15.0") else BUILD
        variables.update(self.everywhere, ASHLAR_PLUGINS_DIRECTORY=plugin_directory(build), ASHLAR_TIMEOUT=SLOWEST_ANSWER,
                         PATH=os.pathsep.join([os.path.dirname(command_of(build)), os.path.dirname(daemon_of(build)), os.environ["PATH"]]))
        words = ["ip", "netns", "exec", self.network.namespaces[number], "unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc",
                 "sh", "-c", 'mount -t overlay -o "lowerdir=$0:/etc" etc /etc && hostname %s && exec "$@"' % pod, self.workspace.file("etc")]
        return Container(self, number, pod, container, words, variables)
