"""Reads a node's HTTP pages, and runs Debian's Prometheus with the packaged alert rules."""

import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time
import unittest
import urllib.parse

from harness import PATIENCE_S, ROOT, wait_until

RULES = os.path.join(ROOT, "packaging", "monitoring", "ashlar-rules.yaml")
DASHBOARD = os.path.join(ROOT, "packaging", "monitoring", "ashlar-dashboard.json")
SAMPLE = re.compile(r'^([a-z_]+)(?:\{(.*)\})? (\S+)$')
PAGE_CACHE_S = 0.1
page_cached_until = {}


def ask(port, path, method="GET", host="127.0.0.1", tls=None):
    """Returns the status, headers and text of a page. `tls` is an ssl.SSLContext."""
    if tls:
        connection = http.client.HTTPSConnection(host, port, timeout=PATIENCE_S, context=tls)
    else:
        connection = http.client.HTTPConnection(host, port, timeout=PATIENCE_S)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()
    finally:
        connection.close()


def samples_of(page):
    """Returns the values of a metrics page by metric name and labels."""
    out = {}
    for line in page.splitlines():
        if line and not line.startswith("#"):
            name, labels, value = SAMPLE.match(line).groups()
            out[name, labels or ""] = float(value)
    return out


def metrics(daemon):
    """Returns the node's current metrics, after waiting until the page from the previous call has left the node's cache."""
    address = daemon.host, daemon.http_port
    time.sleep(max(page_cached_until.get(address, 0) - time.monotonic(), 0))
    page = ask(daemon.http_port, "/metrics", host=daemon.host)[2]
    page_cached_until[address] = time.monotonic() + PAGE_CACHE_S
    return samples_of(page)


def need_prometheus():
    if shutil.which("prometheus") is None or shutil.which("promtool") is None:
        raise unittest.SkipTest("Debian's package prometheus is not installed: tools/setup monitoring installs it")


def hurried(rules):
    """Returns the rules with windows of five seconds instead of minutes or hours, and without a delay before they fire."""
    return re.sub(r"\[\d+[mhd]\]", "[5s]", re.sub(r"for: \d+[mh]", "for: 0s", rules))


def of_dashboard():
    """Yields the title and expression of every dashboard panel, with values filled in for the variables."""
    with open(DASHBOARD, encoding="utf-8") as text:
        panels = json.load(text)["panels"]
    chosen = (("$__rate_interval", "5s"), ("[5m]", "[5s]"), ("$job", "ashlar"), ("$instance", ".*"))
    for panel in panels:
        for target in panel.get("targets", ()):
            expression = target["expr"]
            for variable, value in chosen:
                expression = expression.replace(variable, value)
            yield panel["title"], expression


class Prometheus:
    """A Prometheus server that scrapes the given nodes twice a second."""

    def __init__(self, workspace, *daemons):
        with open(RULES, encoding="utf-8") as rules:
            workspace.file("rules.yaml", hurried(rules.read()))
        targets = [daemon.host + ":%d" % daemon.http_port for daemon in daemons]
        config = workspace.file("prometheus.yaml", json.dumps({
            "global": {"scrape_interval": "500ms", "scrape_timeout": "500ms", "evaluation_interval": "500ms"},
            "rule_files": ["rules.yaml"],
            "scrape_configs": [{"job_name": "ashlar", "static_configs": [{"targets": targets}]}]}))
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        self.log = workspace.file("prometheus.log")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                ["prometheus", "--config.file=" + config, "--storage.tsdb.path=" + workspace.file("prometheus"),
                 "--web.listen-address=127.0.0.1:%d" % self.port], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def api(self, path):
        """Returns the data of an API response, or None while Prometheus is starting."""
        if self.process.poll() is not None:
            with open(self.log, encoding="utf-8") as log:
                raise AssertionError("prometheus ended:\n" + log.read())
        try:
            status, _, text = ask(self.port, "/api/v1/" + path)
        except OSError:
            return None
        return json.loads(text)["data"] if status == 200 else None

    def value(self, expression):
        """Returns the value of the expression's first series, or None if it has none."""
        found = self.api("query?query=" + urllib.parse.quote(expression))
        return float(found["result"][0]["value"][1]) if found and found["result"] else None

    def firing(self):
        """Returns the annotations of the firing alerts by name, or None while Prometheus is starting."""
        found = self.api("alerts")
        return None if found is None else {
            alert["labels"]["alertname"]: alert["annotations"] for alert in found["alerts"] if alert["state"] == "firing"}

    def wait_firing(self, *names, patience_s=PATIENCE_S):
        """Waits until each of the alerts has fired. They need not fire at the same time."""
        fired = set()

        def missing():
            fired.update(self.firing() or ())
            return sorted(set(names) - fired)

        try:
            wait_until("alerts", lambda: not missing(), patience_s)
        except AssertionError:
            raise AssertionError("%s do not fire, only %s" % (missing(), sorted(fired)))
