"""Drives Debian's Chromium with clicks and key presses, through chromium-driver and the W3C WebDriver protocol."""

import base64
import json
import re
import shutil
import subprocess
import time
import urllib.error
import urllib.request

from harness import PATIENCE_S, wait_until

ENTER, RIGHT = "\ue007", "\ue014"

# The errors for an element that the page is redrawing or moving at that moment. The action is retried after them.
MOVED = ("stale element reference", "no such element", "element click intercepted", "element not interactable")

# The console retries its periodic polls, but not a request that a click started, and a node allows such a request only a few
# seconds. This script is injected into the page and retries those requests, as a user would on a busy machine.
PATIENT_CLICKS = """{
  const ask = window.fetch;
  window.fetch = async (url, asked) => {
    if (asked?.method !== 'POST') return ask(url, asked);
    for (;;) {
      const answer = await ask(url, {...asked, signal: undefined});
      if (answer.status !== 429 && answer.status !== 503) return answer;
      await new Promise(resolve => setTimeout(resolve, 200));
    }
  };
}"""


def is_installed():
    return shutil.which("chromedriver") is not None


class Browser:
    """A headless Chromium. `inside` is a prefix for the driver's command line, for example to enter a network namespace."""

    def __init__(self, width=1280, height=900, phone=False, inside=()):
        self.driver = subprocess.Popen([*inside, "chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                       text=True)
        port = next(line.rstrip(". \n").split()[-1] for line in self.driver.stdout if "successfully on port" in line)
        self.at = "http://127.0.0.1:" + port
        options = {"args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-background-networking",
                            "--disable-component-update", "--window-size=%d,%d" % (width, height)]}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
                  "timeouts": {"script": PATIENCE_S * 1000}}
        self.at += "/session/" + self.call("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        self.chrome("Page.addScriptToEvaluateOnNewDocument", source=PATIENT_CLICKS)
        self.size(width, height, phone)

    def call(self, method, path, body=None):
        data = json.dumps(body or {}).encode() if method == "POST" else None
        request = urllib.request.Request(self.at + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=2 * PATIENCE_S) as answer:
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
        """Performs an action on an element, and retries while the element is missing, moving or covered."""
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
        # The browser would not reload a URL that differs only in its fragment.
        self.call("POST", "/url", {"url": "about:blank"})
        self.call("POST", "/url", {"url": url})
        self.wait("document.querySelector('main h1')")

    def text(self, css="main"):
        return self.run("const found = document.querySelector(%s); return found?.innerText ?? found?.textContent ?? ''" % json.dumps(css))

    def until(self, wanted, css="main", patience_s=PATIENCE_S):
        self.expect("%r in %s" % (wanted, css), lambda: wanted in self.text(css), css, patience_s)

    def wait(self, script):
        self.expect(script, lambda: self.run("return Boolean(%s)" % script))

    def expect(self, what, condition, css="main", patience_s=PATIENCE_S):
        """Waits for the condition. If it never holds, the failure message includes the text of the page and the browser's errors."""
        try:
            wait_until(what, condition, patience_s)
        except AssertionError as vain:
            raise AssertionError("%s\nthe page shows: %r\nthe browser logged: %s" % (vain, self.text(css)[:500], self.errors())) from None

    def needed_width(self):
        """Returns the width that the page needs, including any content that overflows the element `main`."""
        return self.run("""
            const main = document.querySelector('main');
            main.style.overflowX = 'visible';
            const width = document.documentElement.scrollWidth;
            main.style.overflowX = '';
            return width""")

    def errors(self):
        """Returns the console errors since the last call, except for the 429 and 503 responses of a busy node."""
        return [line["message"] for line in self.call("POST", "/se/log", {"type": "browser"})
                if line["level"] == "SEVERE" and not re.search("/api/v1/.* status of (429|503)", line["message"])]

    def requests(self):
        """Returns the URLs that the browser has requested since the last call."""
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
