"""What monitoring sees of a node: its pages over HTTP, and Debian's Prometheus with the alert rules of the package."""

import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import unittest
import urllib.parse

from harness import PATIENCE_S, ROOT, wait_until

RULES = os.path.join(ROOT, "packaging", "monitoring", "ashlar-rules.yaml")
DASHBOARD = os.path.join(ROOT, "packaging", "monitoring", "ashlar-dashboard.json")
SAMPLE = re.compile(r'^([a-z_]+)(?:\{(.*)\})? (\S+)$')


def ask(port, path, method="GET", host="127.0.0.1", tls=None):
    """Status, headers and text of a page. `tls`: an ssl.SSLContext."""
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
    """All values by metric and labels, as in the page."""
    out = {}
    for line in page.splitlines():
        if line and not line.startswith("#"):
            name, labels, value = SAMPLE.match(line).groups()
            out[name, labels or ""] = float(value)
    return out


def metrics(daemon):
    return samples_of(ask(daemon.http_port, "/metrics", host=daemon.host)[2])


def need_prometheus():
    if shutil.which("prometheus") is None or shutil.which("promtool") is None:
        raise unittest.SkipTest("Debian's package prometheus is not installed: tools/setup monitoring installs it")


def hurried(rules):
    """The same rules, which judge the last seconds instead of minutes and hours, and fire at once."""
    return re.sub(r"\[\d+[mhd]\]", "[5s]", re.sub(r"for: \d+[mh]", "for: 0s", rules))


def of_dashboard():
    """The expressions of all panels by their titles, with a choice made for each variable."""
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
    """Reads these nodes twice a second."""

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
        """What it answers; nothing as long as it starts."""
        if self.process.poll() is not None:
            with open(self.log, encoding="utf-8") as log:
                raise AssertionError("prometheus ended:\n" + log.read())
        try:
            status, _, text = ask(self.port, "/api/v1/" + path)
        except OSError:
            return None
        return json.loads(text)["data"] if status == 200 else None

    def value(self, expression):
        """Of the first series; None: there is none."""
        found = self.api("query?query=" + urllib.parse.quote(expression))
        return float(found["result"][0]["value"][1]) if found and found["result"] else None

    def firing(self):
        """Alerts by name, each with its annotations; nothing as long as it starts."""
        found = self.api("alerts")
        return None if found is None else {
            alert["labels"]["alertname"]: alert["annotations"] for alert in found["alerts"] if alert["state"] == "firing"}

    def wait_firing(self, *names, patience_s=PATIENCE_S):
        """Until each of them has fired. One may be over before the next begins."""
        fired = set()

        def missing():
            fired.update(self.firing() or ())
            return sorted(set(names) - fired)

        try:
            wait_until("alerts", lambda: not missing(), patience_s)
        except AssertionError:
            raise AssertionError("%s do not fire, only %s" % (missing(), sorted(fired)))
