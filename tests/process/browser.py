"""Debian's Chromium as a person uses it: by clicks and keys, through chromium-driver and the WebDriver protocol (w3.org)."""

import base64
import json
import shutil
import subprocess
import time
import urllib.error
import urllib.request

from harness import PATIENCE_S

ENTER, RIGHT = "\ue007", "\ue014"

# Of an element that the page draws anew, or moves, at that moment: a person tries again.
MOVED = ("stale element reference", "no such element", "element click intercepted", "element not interactable")


def is_installed():
    return shutil.which("chromedriver") is not None


class Browser:
    """`inside`: words before the command, such as those that enter a network namespace."""

    def __init__(self, width=1280, height=900, phone=False, inside=()):
        self.driver = subprocess.Popen([*inside, "chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                       text=True)
        port = next(line.rstrip(". \n").split()[-1] for line in self.driver.stdout if "successfully on port" in line)
        self.at = "http://127.0.0.1:" + port
        options = {"args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-background-networking",
                            "--window-size=%d,%d" % (width, height)]}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
        self.at += "/session/" + self.call("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        self.size(width, height, phone)

    def call(self, method, path, body=None):
        data = json.dumps(body or {}).encode() if method == "POST" else None
        request = urllib.request.Request(self.at + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=120) as answer:
            return json.load(answer)["value"]

    def chrome(self, command, **given):
        return self.call("POST", "/goog/cdp/execute", {"cmd": command, "params": given})

    def size(self, width, height, phone=False):
        self.chrome("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=phone)

    def dark(self, is_dark):
        features = [{"name": "prefers-color-scheme", "value": "dark" if is_dark else "light"}]
        self.chrome("Emulation.setEmulatedMedia", features=features)

    def run(self, script):
        return self.call("POST", "/execute/sync", {"script": script, "args": []})

    def find(self, css):
        return next(iter(self.call("POST", "/element", {"using": "css selector", "value": css}).values()))

    def act(self, css, what, body=None):
        """Where nothing came of it, since the element was not there to be had, again."""
        end = time.monotonic() + PATIENCE_S
        while True:
            try:
                return self.call("POST", "/element/%s/%s" % (self.find(css), what), body)
            except urllib.error.HTTPError as refused:
                why = json.load(refused)["value"]
                if why["error"] not in MOVED or time.monotonic() > end:
                    raise AssertionError("%s %s: %s" % (what, css, why["message"])) from refused
            time.sleep(.1)

    def click(self, css):
        self.act(css, "click")

    def type(self, css, text):
        self.act(css, "value", {"text": text})

    def press(self, keys):
        steps = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("POST", "/actions", {"actions": [{"type": "key", "id": "keys", "actions": steps}]})

    def open(self, url):
        # Else a URL that differs behind # only is not loaded again.
        self.call("POST", "/url", {"url": "about:blank"})
        self.call("POST", "/url", {"url": url})
        self.wait("document.querySelector('main h1')")

    def text(self, css="main"):
        return self.run("const found = document.querySelector(%s); return found?.innerText ?? found?.textContent ?? ''" % json.dumps(css))

    def until(self, wanted, css="main", patience_s=PATIENCE_S):
        end = time.monotonic() + patience_s
        while wanted not in self.text(css):
            if time.monotonic() > end:
                raise AssertionError("no %r in %s: %r" % (wanted, css, self.text(css)[:500]))
            time.sleep(.1)

    def wait(self, script):
        end = time.monotonic() + PATIENCE_S
        while not self.run("return Boolean(%s)" % script):
            if time.monotonic() > end:
                raise AssertionError("never true: %s\nthe browser logged: %s" % (script, self.errors()))
            time.sleep(.1)

    def needed_width(self):
        """Of the page: what main cuts off counts, too."""
        return self.run("""
            const main = document.querySelector('main');
            main.style.overflowX = 'visible';
            const width = document.documentElement.scrollWidth;
            main.style.overflowX = '';
            return width""")

    def errors(self):
        """What its console has complained of since the last call."""
        return [line["message"] for line in self.call("POST", "/se/log", {"type": "browser"}) if line["level"] == "SEVERE"]

    def requests(self):
        """The addresses that its pages have asked for since the last call."""
        out = []
        for line in self.call("POST", "/se/log", {"type": "performance"}):
            message = json.loads(line["message"])["message"]
            if message["method"] == "Network.requestWillBeSent":
                out.append(message["params"]["request"]["url"])
        return out

    def shot(self, path):
        with open(path, "wb") as out:
            out.write(base64.b64decode(self.chrome("Page.captureScreenshot", format="png")["data"]))

    def close(self):
        try:
            self.call("DELETE", "")
        finally:
            self.driver.terminate()
            self.driver.communicate(timeout=PATIENCE_S)
