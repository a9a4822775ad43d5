"""Renders the Helm chart with the real helm, and derives from the result what Kubernetes would give a container."""

import os
import re
import shutil
import subprocess
import unittest

import yaml

from harness import PATIENCE_S, ROOT

CHART = os.path.join(ROOT, "packaging", "helm", "ashlar")
HELM = shutil.which("helm") or shutil.which("helm", path=os.path.join(ROOT, "build-helm", "bin"))


def helm(*words, values=None):
    if not HELM:
        raise unittest.SkipTest("helm is not installed: run tools/setup helm")
    # No command used here contacts a Kubernetes cluster, and the empty configuration makes sure of that.
    return subprocess.run([HELM, *words, "--values", "-"], input=yaml.safe_dump(values or {}), capture_output=True, text=True,
                          timeout=PATIENCE_S, env={**os.environ, "KUBECONFIG": os.devnull})


def render(release="ashlar", namespace="shop", **values):
    """The objects of a release, by kind."""
    done = helm("template", release, CHART, "--namespace", namespace, values=values)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return {one["kind"]: one for one in yaml.safe_load_all(done.stdout) if one}


def pod_names(objects):
    nodes = objects["StatefulSet"]
    return ["%s-%d" % (nodes["metadata"]["name"], number) for number in range(nodes["spec"]["replicas"])]


def host_names(objects, pod, namespace="shop"):
    return [pod, "%s.%s.%s.svc" % (pod, objects["StatefulSet"]["spec"]["serviceName"], namespace)]


def environment(objects, container, pod):
    out = {}
    for source in container.get("envFrom", []):
        assert source["configMapRef"]["name"] == objects["ConfigMap"]["metadata"]["name"]
        out.update(objects["ConfigMap"]["data"])
    for variable in container["env"]:
        if "valueFrom" in variable:
            assert variable["valueFrom"] == {"fieldRef": {"fieldPath": "metadata.name"}}
            out[variable["name"]] = pod
        else:
            out[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda found: out[found[1]], variable["value"])
    return out
