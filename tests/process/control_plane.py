"""The real etcd, API server, controller manager and scheduler of Kubernetes, in a network namespace that has no way out."""

import http.client
import json
import os
import secrets
import shutil
import ssl
import subprocess
import unittest

import yaml

import chart
from harness import PATIENCE_S, ROOT, wait_until
from network import inside

PORT = 6443
CONTROLLERS = ("statefulset,deployment,replicaset,job,endpointslice,garbagecollector,disruption,serviceaccount,persistentvolume-binder,pvc-protection,"
               "namespace,resourcequota")


def find_programs():
    if os.environ.get("ASHLAR_KUBERNETES") != "1":
        raise unittest.SkipTest("the tests with Kubernetes run only with ASHLAR_KUBERNETES=1")
    path = os.pathsep.join([os.path.join(ROOT, "build-kubernetes", "bin"), os.environ["PATH"]])
    found = {name: shutil.which(name, path=path) for name in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "prometheus")}
    found["helm"] = chart.HELM
    missing = [name for name, program in found.items() if not program]
    if missing:
        raise unittest.SkipTest("%s not installed: run tools/setup kubernetes" % ", ".join(missing))
    return found


class ControlPlane:
    """Starts the control plane on the last of the machines. Its processes end when the workspace is closed."""

    def __init__(self, programs, machines):
        workspace = machines.workspace
        self.programs, self.workspace, self.namespace, self.address = programs, workspace, machines.network.namespaces[-1], machines.addresses[-1]
        self.token = secrets.token_hex()
        self.certificate = workspace.file("api/apiserver.crt")
        self.config = workspace.file("kubeconfig", yaml.safe_dump({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": "https://%s:%d" % (self.address, PORT), "certificate-authority": self.certificate}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": "shop"}}]}))
        os.chmod(self.config, 0o600)
        key = workspace.file("accounts.key")
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        self.begin("etcd", "--data-dir", workspace.file("etcd"), "--unsafe-no-fsync")
        self.begin("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=" + self.address, "--advertise-address=" + self.address,
                   "--secure-port=%d" % PORT, "--endpoint-reconciler-type=none", "--cert-dir=" + workspace.file("api"),
                   "--token-auth-file=" + workspace.file("tokens", "%s,admin,1,system:masters\n" % self.token), "--authorization-mode=RBAC",
                   "--service-account-issuer=test", "--service-account-key-file=" + key, "--service-account-signing-key-file=" + key,
                   "--service-cluster-ip-range=10.78.0.0/24", "--disable-admission-plugins=TaintNodesByCondition")
        wait_until("the API server", self.is_ready)
        self.begin("kube-controller-manager", "--kubeconfig=" + self.config, "--cloud-provider=", "--secure-port=0", "--leader-elect=false",
                   "--controllers=" + CONTROLLERS, "--pvclaimbinder-sync-period=2s")
        self.begin("kube-scheduler", "--kubeconfig=" + self.config, "--secure-port=0", "--leader-elect=false")
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        wait_until("the controllers", lambda: self.get("serviceaccounts/default"))

    def begin(self, program, *words):
        """Starts one of the programs in the control plane's network namespace, with only the test's kubeconfig."""
        daemon = self.workspace.daemon("%s-%d" % (program, len(self.workspace.daemons)))
        daemon.command = ["ip", "netns", "exec", self.namespace, "env", "-i", "HOME=" + self.workspace.path, "KUBECONFIG=" + self.config,
                          self.programs[program], *words]
        return daemon.launch()

    def run(self, program, *words):
        """Runs one of the programs to its end, and returns its exit code and output."""
        daemon = self.begin(program, *words)
        return daemon.process.wait(5 * PATIENCE_S), daemon.log()

    def is_ready(self):
        try:
            return self.call("GET", "/readyz") is not None
        except (OSError, AssertionError):
            return False

    def call(self, method, path, body=None):
        """Sends a request to the API server. Returns the text of the response, or None if the object does not exist."""
        connection = http.client.HTTPSConnection(self.address, PORT, timeout=PATIENCE_S, context=ssl._create_unverified_context())
        try:
            with inside(self.namespace):
                connection.request(method, path, body and json.dumps(body), {
                    "Authorization": "Bearer " + self.token, "Content-Type": "application/" + ("merge-patch+json" if method == "PATCH" else "json")})
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        if response.status == 404:
            return None
        assert response.status < 300, "%s %s: %s" % (method, path, text)
        return text

    def get(self, path, group="api/v1"):
        """Returns an object or a list from the namespace `shop`."""
        return json.loads(self.call("GET", "/%s/namespaces/shop/%s" % (group, path)) or "null")
