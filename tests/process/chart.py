"""Renders the Helm chart with the real helm, and derives from the result what Kubernetes would give a container."""

import os
import re
import shutil
import subprocess
import unittest

import yaml

from harness import PATIENCE_S, ROOT

CHART = os.path.join(ROOT, "packaging", "helm", "ashlar")
RELEASED = {"0.12.0": "73a422bf", "0.15.0": "0906df07", "0.16.0": "b1125b2d"}
HELM = shutil.which("helm") or shutil.which("helm", path=os.path.join(ROOT, "build-helm", "bin"))


def helm(*words, values=None):
    if not HELM:
        raise unittest.SkipTest("helm is not installed: run tools/setup helm")
    # No command used here contacts a Kubernetes cluster, and the empty configuration makes sure of that.
    return subprocess.run([HELM, *words, "--values", "-"], input=yaml.safe_dump(values or {}), capture_output=True, text=True,
                          timeout=PATIENCE_S, env={**os.environ, "KUBECONFIG": os.devnull})


def render(release="ashlar", namespace="shop", path=CHART, **values):
    """Runs `helm template`, and returns the Kubernetes objects by their kind. The service for clients has the key "ClientService", the job
    that runs after an upgrade has the key "CheckJob", and the keys of the autoscaler's objects begin with "Autoscaler"."""
    done = helm("template", release, path, "--namespace", namespace, values=values)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    prefixes = {"client": "Client", "check": "Check", "autoscaler": "Autoscaler"}
    return {prefixes.get(one["metadata"]["name"].rpartition("-")[2], "") + one["kind"]: one for one in yaml.safe_load_all(done.stdout) if one}


def released(directory, version):
    """Unpacks the chart of an earlier release from the history, and returns its path."""
    packed = subprocess.run(["git", "-C", ROOT, "archive", RELEASED[version] + ":packaging/helm"], capture_output=True)
    if packed.returncode != 0:
        raise unittest.SkipTest("the chart of %s is not in this clone: run git fetch --unshallow" % version)
    subprocess.run(["tar", "-x", "-C", directory], input=packed.stdout, check=True)
    return os.path.join(directory, "ashlar")


def with_aliases(parent, *aliases):
    """Turns the workspace `parent` into a chart that has Ashlar's chart as a dependency under each alias."""
    shutil.copytree(CHART, parent.file("charts/ashlar"))
    parent.file("Chart.yaml", yaml.safe_dump({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [
        {"name": "ashlar", "version": "*", "alias": alias} for alias in aliases]}))


def pod_names(objects):
    nodes = objects["StatefulSet"]
    return ["%s-%d" % (nodes["metadata"]["name"], number) for number in range(nodes["spec"]["replicas"])]


def host_names(objects, pod, namespace="shop"):
    return [pod, "%s.%s.%s.svc" % (pod, objects["StatefulSet"]["spec"]["serviceName"], namespace)]


def expand(text, variables):
    """Expands $(NAME) as Kubernetes does in a container's variables, command and arguments, but not in its hooks."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


def environment(objects, container, pod, fields=None):
    """Returns a container's environment. `fields` has the values of the pod's fields other than its name."""
    out = {}
    for source in container.get("envFrom", []):
        assert source["configMapRef"]["name"] == objects["ConfigMap"]["metadata"]["name"]
        out.update(objects["ConfigMap"]["data"])
    for variable in container["env"]:
        if "configMapKeyRef" in variable.get("valueFrom", {}):
            source = variable["valueFrom"]["configMapKeyRef"]
            assert source["name"] == objects["ConfigMap"]["metadata"]["name"]
            if source["key"] in objects["ConfigMap"]["data"]:
                out[variable["name"]] = objects["ConfigMap"]["data"][source["key"]]
        elif "valueFrom" in variable:
            out[variable["name"]] = {"metadata.name": pod, **(fields or {})}[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            out[variable["name"]] = expand(variable.get("value", ""), out)
    return out
