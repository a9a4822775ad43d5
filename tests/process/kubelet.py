"""Stands in for the scheduler, the kubelets and the DNS server of a Kubernetes cluster.

It runs the commands, readiness probes and stop hooks of the pods that the real controllers create, and reports their state to the API server.
Pod N runs on machine N, which is in the zone N mod 3. The last machine has the control plane, and the one before it runs jobs.
"""

import datetime
import json
import os
import shutil
import threading
import traceback

import chart
from control_plane import PORT

PODS = "/api/v1/namespaces/shop/pods/"
ZONE = "topology.kubernetes.io/zone"
PERIOD_S = 0.5


class Kubelet:
    def __init__(self, machines, api):
        self.machines, self.api = machines, api
        self.is_broken = lambda pod: False  # Selects the pods whose container is killed and kept from starting.
        self.is_pending = lambda pod: False  # Selects the pods that are not scheduled and get no address.
        self.running = {}  # The containers of the nodes, by pod name.
        self.hooks = {}  # The latest stop hook of each pod.
        self.jobs = []
        self.stops = []  # For each stopped node, its name and whether a quorum write succeeded afterwards.
        self.errors = []
        self.pods = {}  # The pods as the API server last listed them, by UID.
        self.closed = threading.Event()
        self.threads = []
        for number in range(len(machines.addresses) - 2):
            api.call("POST", "/api/v1/nodes", {"metadata": {"name": "machine-%d" % number, "labels": {ZONE: "zone-%d" % (number % 3)}}})
        self.spawn(self.watch)

    def close(self):
        self.closed.set()
        for thread in self.threads:
            thread.join()
        assert not self.errors, "\n".join(self.errors)

    def spawn(self, work, *arguments):
        def guarded():
            try:
                work(*arguments)
            except Exception:
                self.errors.append(traceback.format_exc())

        self.threads.append(threading.Thread(target=guarded))
        self.threads[-1].start()

    def endpoints(self):
        """Returns the service, the pod and the address of each ready endpoint."""
        return [(one["metadata"]["labels"]["kubernetes.io/service-name"], endpoint["targetRef"]["name"], endpoint["addresses"][0])
                for one in self.api.get("endpointslices", "apis/discovery.k8s.io/v1")["items"]
                for endpoint in one["endpoints"] or [] if endpoint["conditions"]["ready"]]

    def watch(self):
        while not self.closed.wait(PERIOD_S):
            self.machines.publish([(address, [service + ".shop.svc"] + ["%s.ashlar.shop.svc" % pod] * (service == "ashlar"))
                                   for service, pod, address in self.endpoints()])
            known, self.pods = self.pods, {pod["metadata"]["uid"]: pod for pod in self.api.get("pods")["items"]}
            self.machines.record((self.api.get("configmaps/ashlar") or {}).get("data", {}))
            for uid in self.pods.keys() - known.keys():
                pod = self.pods[uid]
                self.spawn(self.run_job if pod["spec"]["restartPolicy"] == "Never" else self.run_node, pod)

    def container(self, number, pod, spec, **more):
        name = pod["metadata"]["name"]
        fields = {"spec.nodeName": pod["spec"].get("nodeName"), "metadata.labels['%s']" % ZONE: pod["metadata"]["labels"].get(ZONE, "")}
        variables = chart.environment({"ConfigMap": self.api.get("configmaps/ashlar")}, spec, name, fields)
        return self.machines.container(number, name, pod["spec"], spec, {**variables, **more})

    def report(self, pod, **status):
        self.api.call("PATCH", PODS + pod["metadata"]["name"] + "/status", {"status": status})

    def run_job(self, pod):
        job = self.container(-2, pod, pod["spec"]["containers"][0]).launch()
        self.jobs.append(job)
        while job.alive() and pod["metadata"]["uid"] in self.pods and not self.closed.wait(PERIOD_S):
            pass
        job.kill()
        self.report(pod, phase="Succeeded" if job.process.returncode == 0 else "Failed")

    def initialise(self, pod):
        """Runs a pod's init containers. They run in the control plane's namespace, because the API server listens only on loopback."""
        for spec in pod["spec"].get("initContainers", []):
            account = self.machines.workspace.file(pod["metadata"]["name"] + ".account")
            os.makedirs(account, exist_ok=True)
            shutil.copyfile(self.api.certificate, account + "/ca.crt")
            issued = self.api.call("POST", "/api/v1/namespaces/shop/serviceaccounts/%s/token" % pod["spec"]["serviceAccountName"], {"spec": {}})
            self.machines.workspace.file(account + "/token", json.loads(issued)["status"]["token"])
            container = self.container(-1, pod, spec, KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(PORT))
            done = container.run(*container.command)
            assert done.returncode == 0, done.stderr

    def run_node(self, pod):
        name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        number = int(name.rpartition("-")[2])
        address = self.machines.addresses[number]
        claim = self.api.get("persistentvolumeclaims/data-" + name)
        while not claim or "deletionTimestamp" in claim["metadata"] or self.is_pending(pod):
            if self.closed.wait(PERIOD_S) or uid not in self.pods:
                return
            claim = self.api.get("persistentvolumeclaims/data-" + name)
        self.machines.sources[claim["metadata"]["name"]] = self.machines.workspace.file(claim["metadata"]["uid"])
        os.makedirs(self.machines.sources[claim["metadata"]["name"]], exist_ok=True)
        # Bind the pod to its machine, and put the zone label on the binding. The API server of Kubernetes 1.34 copies a binding's labels to the
        # pod, but does not add the zone label by itself.
        self.api.call("POST", PODS + name + "/binding", {"metadata": {"name": name, "labels": {ZONE: "zone-%d" % (number % 3)}},
                                                         "target": {"kind": "Node", "name": "machine-%d" % number}})
        pod = self.api.get("pods/" + name)
        self.machines.forget(name)
        self.initialise(pod)
        node = was_ready = None
        while "deletionTimestamp" not in self.pods[uid]["metadata"]:
            if node and (self.is_broken(pod) or not node.alive()):
                node = node.kill()
                del self.running[name]
            elif not node and not self.is_broken(pod):
                self.running[name] = self.container(number, pod, pod["spec"]["containers"][0])
                node = self.running[name].launch()
            is_ready = bool(node) and self.running[name].is_ready()
            if is_ready != was_ready:
                was_ready, now = is_ready, datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
                self.report(pod, phase="Running", podIP=address, podIPs=[{"ip": address}],
                            conditions=[{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}])
            if self.closed.wait(PERIOD_S):
                return
        if not node or self.stop_node(name, node):
            self.api.call("DELETE", PODS + name, {"gracePeriodSeconds": 0})

    def stop_node(self, name, node):
        container = self.running[name]
        if "lifecycle" in container.spec:
            hook = self.hooks[name] = container.begin(name + "-hook", *container.spec["lifecycle"]["preStop"]["exec"]["command"])
            while hook.alive() and node.alive():
                if self.closed.wait(PERIOD_S / 10):
                    return False
            hook.kill()
        del self.running[name]
        # A node that never passed its startup probe may exit with an error.
        assert node.terminate() == 0 or not container.has_started, node.log()
        others = list(self.running.values())
        self.stops.append((name, any(other.run("ashlar", "put", "stopped", name).returncode == 0 for other in others)))
        return True
