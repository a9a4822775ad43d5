"""The web console in a browser, on three real nodes: its pages, its forms and its protection against cross-site requests."""

import json
import os
import time
import unittest
import urllib.error
import urllib.request

from browser import ENTER, RIGHT, Browser, is_installed
from cases_playground import Playing
from cases_groups import create, fill, listed
from client import PutRequest
from cluster import WholeCluster
from harness import PATIENCE_S, Cli, Workspace, wait_until

PAGES = ["overview", "nodes", "tables", "slow", "keys", "changes", "rights", "nodes/n1"]
# If this is set, screenshots of the pages are saved in that directory for review.
SHOTS = os.environ.get("ASHLAR_SHOTS")


def ask(port, path, body=None, **headers):
    """Sends an HTTP request without a browser, and returns the status and the body."""
    sent = {name.replace("_", "-"): value for name, value in headers.items()}
    request = urllib.request.Request("http://127.0.0.1:%d%s" % (port, path), body, sent)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.read().decode()


class Console(WholeCluster):
    def setUp(self):
        super().setUp()
        self.port = self.cluster.daemons[0].http_port
        self.cli = Cli(self.cluster.daemons[0])

    def api(self, route, body=None, **headers):
        """Calls the console's API. Like the page, it retries after the statuses 429 (rate limited) and 503 (not served in time)."""
        if body is not None:
            headers.setdefault("Content_Type", "application/json")
        end = time.monotonic() + PATIENCE_S
        while True:
            status, text = ask(self.port, "/api/v1/" + route, None if body is None else json.dumps(body).encode(), **headers)
            if status not in (429, 503) or time.monotonic() > end:
                return status, json.loads(text)
            time.sleep(0.1)

    def ticket(self):
        return self.cli.json("console")[1]["link"].split("=")[1]

    def healthy_overview(self):
        """Waits for an overview that reports good health, and returns it. Callers must not fetch it again, because on a busy
        machine a node may become suspect at any moment."""
        def healthy():
            status, seen = self.api("overview")
            self.assertEqual(status, 200, seen)
            return seen["health"] == "good" and seen
        return wait_until("a cluster without a fault", healthy)


class Routes(Console):
    def test_cluster_statistics_can_be_read_without_a_login_ticket(self):
        seen = self.healthy_overview()
        self.assertEqual((seen["cluster"], seen["node"]), ("play", "n1"))
        self.assertEqual(seen["may_lose"]["nodes"], 1)
        self.assertEqual(seen["login"]["rights"], ["status"])
        status, ring = self.api("ring")
        rows = [dict(zip(ring["columns"], row)) for row in ring["rows"]]
        self.assertEqual([row["name"] for row in rows], ["n1", "n2", "n3"])
        self.assertEqual({row["held_ppm"] for row in rows}, {1_000_000})
        self.assertEqual(self.api("tables")[0], 200)
        self.assertEqual(self.api("nodes?find=n2")[1]["total"], 1)
        self.assertEqual(self.api("nothing")[0], 404)
        self.assertEqual(ask(self.port, "/metrics")[0], 200)

    def test_key_lookups_and_ring_changes_need_a_login_ticket(self):
        with self.cluster.store(0) as store:
            store.put(PutRequest(table="default", key=b"cup", value=b"tea", overwrite=True))
        wanted = {"table": "default", "key": "cup"}
        status, refused = self.api("key", wanted)
        self.assertEqual(status, 403)
        self.assertIn("ashlar console", refused["error"])
        self.assertEqual(self.api("key", wanted, Authorization="Bearer " + 32 * "0")[0], 403)
        lets_in = {"Authorization": "Bearer " + self.ticket()}

        def found(sought):
            """Returns whether a lookup finds the value on three replicas. A lookup times out after two seconds, so callers retry it."""
            status, told = self.api("key", sought, **lets_in)
            return status == 200 and (told["owners"], [one.get("value") for one in told["versions"]]) == (3, ["tea"])
        wait_until("the value", lambda: found(wanted))
        wait_until("the value of a key in hex", lambda: found({"table": "default", "key": "637570", "hex": True}))
        self.assertEqual(self.api("key", {"table": "nowhere", "key": "cup"}, **lets_in)[0], 404)
        self.assertEqual(self.api("key", {"table": "default", "key": "xyz", "hex": True}, **lets_in)[0], 400)
        self.assertEqual(self.api("overview", **lets_in)[1]["login"]["rights"], ["status", "read", "admin"])
        plan = {"action": "plan", "leave": ["n3"]}
        for order in (plan, {"action": "pause"}):
            self.assertEqual(self.api("change", order)[0], 403)
        status, refused = self.api("change", plan, **lets_in)
        self.assertEqual(status, 400, refused)
        self.assertIn("few-nodes", refused["error"])

    def test_other_web_sites_can_neither_read_nor_change_the_cluster(self):
        lets_in = {"Authorization": "Bearer " + self.ticket()}
        for headers, status in (({"Host": "evil.example"}, 403), ({"Sec_Fetch_Site": "cross-site"}, 403)):
            self.assertEqual(self.api("overview", **headers, **lets_in)[0], status)
        order = {"action": "pause"}
        self.assertEqual(self.api("change", order, Origin="http://evil.example", **lets_in)[0], 403)
        self.assertEqual(self.api("change", order, Content_Type="text/plain", **lets_in)[0], 415)
        self.assertEqual(ask(self.port, "/", Host="evil.example")[0], 403)

    def test_a_flood_of_requests_is_throttled_and_monitoring_keeps_working(self):
        answers = [ask(self.port, "/api/v1/nodes?find=%d" % i)[0] for i in range(300)]
        self.assertEqual(set(answers) - {200, 429}, set())
        self.assertEqual(ask(self.port, "/ready")[0], 200)
        self.assertEqual(self.api("change", {"a": {"b": {"c": {"d": {"e": 1}}}}})[0], 400)
        wait_until("answers again", lambda: self.api("nodes")[0] == 200)


@unittest.skipUnless(is_installed(), "chromium-driver is not installed")
class Browsed(Console):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        super().setUp()
        self.site = "http://127.0.0.1:%d/" % self.port
        self.browser.requests()
        self.addCleanup(self.nothing_odd)

    def nothing_odd(self):
        """Asserts that the browser logged no errors except 4xx responses, and sent no request to another host."""
        errors = [line for line in self.browser.errors() if "status of 4" not in line]
        self.assertEqual(errors, [])
        strangers = [url for url in self.browser.requests() if not url.startswith((self.site, "about:", "data:", "chrome"))]
        self.assertEqual(strangers, [])

    def paste_ticket(self):
        """Pastes a login ticket from `ashlar console` into the URL of the open page, and waits until the page has stored it."""
        ticket = self.ticket()
        self.browser.run("location.hash = 'ticket=%s'" % ticket)
        self.browser.wait("sessionStorage.getItem('ticket') === '%s'" % ticket)
        self.browser.until("The cluster is healthy", "h1")

    def looked_up(self, wanted, css="main", again=None):
        """Waits for `wanted` in the result of a key lookup. A lookup shows only the replicas that respond within two seconds, so
        it is repeated if one was late."""
        def is_shown():
            is_over = "Querying the replicas" not in self.browser.text()
            if wanted in self.browser.text(css):
                return True
            if is_over:
                again() if again else self.browser.click("form button")
            return False
        self.browser.expect("%r in %s" % (wanted, css), is_shown)


class Browsing(Browsed):
    long = True

    def test_the_health_summary_comes_first_and_links_to_a_dead_node(self):
        browser = self.browser
        browser.open(self.site)
        browser.until("The cluster is healthy", "h1")
        browser.until("Any 1 node")
        self.cluster.kill(1)
        browser.until("n2 is down", ".warnings")
        browser.until("Available, with ", "h1")
        browser.until("No further node")
        browser.wait("document.title.startsWith('!')")
        browser.click(".warnings a[href='#/nodes/n2']")
        browser.until("n2 down", "h1")
        browser.until("No live node can reach this node")
        browser.until("sudo systemctl start ashlard")

    def test_all_navigation_works_with_the_keyboard(self):
        browser = self.browser
        browser.open(self.site)
        browser.until("The cluster is healthy", "h1")
        browser.press("gn")
        browser.until("Nodes", "h1")
        browser.press("/")
        browser.press("n3")
        browser.wait("document.querySelectorAll('tbody tr').length === 1")
        self.assertEqual(browser.run("return document.activeElement.value"), "n3", "a refresh takes no focus")
        browser.click("nav a[href='#/nodes']")
        browser.wait("document.querySelectorAll('tbody tr').length === 3")
        browser.wait("document.querySelector('input[type=search]').value === ''")
        browser.press("go")
        browser.until("The cluster is healthy", "h1")
        browser.run("document.querySelector('.ring').focus()")
        browser.press([RIGHT])
        browser.until("n1", ".ring .middle")
        browser.press([ENTER])
        browser.until("n1", "h1")

    def test_a_table_is_listed_and_a_key_with_siblings_is_explained(self):
        browser = self.browser
        name = "console"
        self.assertEqual(self.cli("table", "create", name).returncode, 0)
        self.cluster.wait_table(name)
        markup = "<b>7</b>"
        with self.cluster.store(0) as store:
            for value in (b"<script>alert(1)</script>", b"two cups"):
                store.put(PutRequest(table=name, key=markup.encode(), value=value))
        browser.open(self.site + "#/tables")
        browser.until(name, "tbody")
        self.paste_ticket()
        self.assertNotIn("ticket", browser.run("return location.href"))
        browser.open(self.site + "#/keys?table=" + name)
        browser.until("Look up")
        browser.type("input[name=key]", markup + ENTER)
        self.looked_up("2 siblings")
        self.looked_up("<script>alert(1)</script>", ".versions")
        self.looked_up("two cups", ".versions")
        browser.until(markup, "h2.key")
        self.assertNotIn("7", browser.run("return decodeURIComponent(location.hash)"), "keys stay out of addresses")
        self.assertEqual(self.cli("remove", markup, "-t", name).returncode, 0)
        browser.click("form button")
        self.looked_up("The key was removed", ".lead")

    def test_a_key_group_can_be_listed_counted_and_removed(self):
        create(self.cluster, "carts", "--group-by", "/")
        with self.cluster.store(0) as store:
            fill(store, "carts", ["bob/1", *("ann/%03d" % number for number in range(70))])
        self.assertEqual(self.api("list", {"table": "carts"})[0], 403)
        self.assertEqual(self.api("remove", {"table": "carts", "hex": "626f622f31"}, Authorization="Bearer " + self.ticket())[0], 400)
        browser = self.browser

        def click(text):
            button = "[...document.querySelectorAll('#list button')].find(one => one.textContent.startsWith(%s))" % json.dumps(text)
            browser.wait(button)
            browser.run(button + ".click()")
        browser.open(self.site)
        self.paste_ticket()
        browser.open(self.site + "#/keys?table=carts")
        browser.until("List keys")
        browser.type("input[name=prefix]", "ann/" + ENTER)
        browser.wait("document.querySelectorAll('#list tbody tr').length === 50")
        click("Show more")
        browser.until("ann/069", "#list")
        click("ann/069")
        self.looked_up("One value", again=lambda: click("ann/069"))
        click("Count")
        browser.until("70 keys.", "#list")
        click("Remove all")
        click("Permanently remove 70 keys")
        browser.until("Removed 70 keys.", "#list")
        self.assertEqual(listed(self.cli, "carts"), ["bob/1"])

    def test_displayed_data_is_marked_as_stale_while_the_node_does_not_respond(self):
        browser = self.browser
        browser.open(self.site)
        browser.until("The cluster is healthy", "h1")
        self.cluster.pause(0)
        browser.until("No response from n1", "#lost")
        browser.until("Status unknown since", "h1")
        self.cluster.resume(0)
        browser.until("The cluster is healthy", "h1")

    def test_charts_can_draw_a_single_data_point(self):
        browser = self.browser
        browser.open(self.site)
        browser.run("""
            Promise.all([import('/js/wall.js'), import('/js/chart.js')]).then(([{wall}, {chart}]) => {
              const line = {name: 'gets', kind: 'first', values: [7]};
              window.drawn = JSON.stringify([
                wall({have: [3], load: [1], step_s: 1}),
                chart({title: 'Requests', lines: [line], faults: [1], step: 1, figure: String, about: ''}),
              ]);
            })""")
        browser.wait("window.drawn")
        drawn = browser.run("return window.drawn")
        self.assertIn("M0.0 ", drawn)
        self.assertNotIn("NaN", drawn)

    def test_every_page_fits_desktop_and_phone_screens_and_tolerates_malformed_urls(self):
        browser = self.browser
        for width, phone in ((1400, False), (390, True)):
            browser.size(width, 900, phone)
            for is_dark in (False, True):
                browser.dark(is_dark)
                for page in PAGES:
                    with self.subTest(page=page, width=width):
                        browser.open(self.site + "#/" + page)
                        self.assertLessEqual(browser.needed_width(), width)
                        self.assertTrue(browser.run("return ['header', 'nav', 'main', 'main h1'].every("
                                                    "css => document.querySelectorAll(css).length === 1)"))
                        if SHOTS:
                            browser.shot(os.path.join(SHOTS, "%s-%d-%s.png" % (page.replace("/", "-"), width, "dark" if is_dark else "light")))
        browser.size(1280, 900)
        browser.dark(False)
        for page, heading in (("constructor", "The cluster is healthy"), ("nodes/%zz", "%zz"), ("nodes/%3Ci%3E", "<i>"),
                              ("nodes?sort=toString&limit=-1", "Nodes"), ("playground", "Playground")):
            browser.open(self.site + "#/" + page)
            browser.until(heading, "h1")
        browser.until("is not part of a playground")
        browser.wait("!document.body.classList.contains('old')")  # The error does not mark the whole page as stale.

    def drawn(self, page, answers, item="", state=None):
        """Renders a page from these API responses and returns its text."""
        self.browser.run("""
            window.drawn = null;
            Promise.all([import('/js/dom.js'), import('/js/pages/%s.js')]).then(([{patch}, pages]) => {
              const into = document.createElement('div');
              const view = {params: {}, state: %s, item: %s, may: () => true};
              const page = pages[%s], answers = %s;
              for (const one of page.asks(view)) answers[one] ??= answers.asked;
              patch(into, {draw: page.draw}.draw(answers, view).flat(Infinity).filter(Boolean));
              window.drawn = into.textContent;
            })""" % (page, json.dumps(state or {}), json.dumps(item), json.dumps(page), json.dumps(answers)))
        self.browser.wait("window.drawn")
        return self.browser.run("return window.drawn")

    def test_the_text_of_the_pages_matches_the_api_responses(self):
        self.browser.open(self.site)
        overview = self.healthy_overview()

        def node(**differs):
            answer = self.api("nodes?name=n3")[1]
            answer["rows"] = [[differs.get(name, value) for name, value in zip(answer["columns"], answer["rows"][0])]]
            answer["counts"] = {"all": 5, "trouble": 1, "joining": 0, "down": int(differs["state"] == "down")}
            return self.drawn("nodes", {"overview": overview, "asked": answer}, "n3")

        dead = node(state="down", accused_by=["n2"], accused_by_count=1)
        self.assertNotIn("Only n2", dead)
        self.assertIn("This node is not responding to n1 and n2.", dead)
        self.assertIn("No live node can reach this node", node(state="down", accused_by=["n2", "n4", "n5"], accused_by_count=3))
        self.assertIn("This node is not responding to n2. No other node reports this", node(state="alive", accused_by=["n2"], accused_by_count=1))
        self.assertNotIn("Reachability", node(state="alive", accused_by=[], accused_by_count=0))

        tables = self.api("tables")[1]
        for never, says in ((0, "All replicas were verified in sync in the last 60 s"), (7, "The replicas of 1 table have not all been compared")):
            tables["rows"] = [[{"never_proven": never, "convergence_age_ms": 5000}.get(name, value)
                               for name, value in zip(tables["columns"], tables["rows"][0])]]
            with self.subTest(never=never):
                text = self.drawn("tables", {"overview": overview, "asked": tables})
                self.assertIn(says, text)
                self.assertEqual("All replicas" in text, never == 0)

        ring = self.api("ring")[1]
        text = self.drawn("overview", {"overview": {**overview, "never_proven": 7, "partitions": 9}, "ring": ring})
        self.assertIn("Tolerates the loss ofAny 1 node", text)
        self.assertIn("Not all yet2 of 9 partitions", text)
        advice = [{"datacentre": "", "state": "blocked", "text": "n3 is down. Start it"}]
        move = {"plan": "7", "partitions": 9, "partitions_moving": 2, "partitions_joint": 0, "paused": False, "waits_for": "n3 is down",
                "filling": []}
        text = self.drawn("changes", {"overview": {**overview, "move": move}, "change": {"waiting": [], "advice": advice, "members": []}})
        self.assertEqual((text.count("n3 is down"), text.count("N3")), (2, 0), text)

        may = {"nodes": 1, "racks": 0}
        plan = {"plan": "7", "moved_bytes": 5, "seconds": 3, "survives_before": may, "survives_during": may, "survives_after": may,
                "warnings": [], "columns": ["name"], "rows": [["n1"]]}
        members = [{"name": "n1", "state": "alive"}, {"name": "n2", "state": "down"}]
        text = self.drawn("changes", {"overview": overview, "change": {"waiting": ["n4"], "advice": [], "members": members}},
                          state={"plan": plan, "planned": {"action": "join", "node": "n4"}})
        self.assertIn("n2 is already down", text)

    def test_the_form_for_a_ring_change_defaults_to_join_only_while_a_node_is_waiting(self):
        self.browser.open(self.site)
        self.browser.run("""
            Promise.all([import('/js/dom.js'), import('/js/pages/changes.js')]).then(([{patch}, {changes}]) => {
              const into = document.createElement('div'), view = {state: {}, may: () => true};
              window.offered = [[], ['n4'], []].map(waiting => {
                const change = {waiting, advice: [], members: [{name: 'n1', state: 'alive'}]};
                patch(into, changes.draw({overview: {move: null}, change}, view).flat(Infinity).filter(Boolean));
                return [...into.querySelectorAll('select')].map(select => select.value).join(' ');
              });
            })""")
        self.browser.wait("window.offered")
        self.assertEqual(self.browser.run("return window.offered"), ["leave n1", "join n4", "leave n1"])

    def test_three_siblings_are_all_shown(self):
        browser = self.browser
        with self.cluster.store(0) as store:
            for value in (b"tea", b"milk", b"honey"):
                store.put(PutRequest(table="default", key=b"three", value=value))
        browser.open(self.site)
        self.paste_ticket()
        browser.open(self.site + "#/keys?table=default")
        browser.until("Look up")
        browser.type("input[name=key]", "three" + ENTER)
        self.looked_up("3 siblings")
        browser.until("Ashlar keeps all 3 so that no write is lost")

    def test_names_that_contain_html_are_shown_as_text(self):
        browser = self.browser
        browser.open(self.site)
        browser.run("""
            const ask = window.fetch;
            window.fetch = async (...asked) => {
              const answer = await ask(...asked), text = await answer.text();
              return new Response(text.replaceAll('"n2"', '"<i>n2</i>"').replaceAll('"default"', '"<i>default</i>"'), answer);
            }""")
        for page, name in (("overview", "n2"), ("nodes", "n2"), ("tables", "default"), ("keys", "default"), ("changes", "n2")):
            with self.subTest(page):
                browser.run("location.hash = '#/%s'" % page)
                browser.wait("document.querySelector('main').textContent.includes('<i>%s</i>')" % name)
                self.assertEqual(browser.run("return document.querySelectorAll('i').length"), 0)

    def test_a_row_keeps_its_focus_when_other_rows_are_removed(self):
        browser = self.browser
        browser.open(self.site)
        browser.run("""
            import('/js/dom.js').then(({h, patch}) => {
              const list = document.body.appendChild(document.createElement('p'));
              const draw = names => patch(list, names.map(name => h('button', {key: name}, name)));
              draw(['a', 'b', 'c']);
              list.children[1].focus();
              draw(['b', 'c', 'd']);
              window.focused = document.activeElement.textContent;
            })""")
        browser.wait("window.focused")
        self.assertEqual(browser.run("return window.focused"), "b")


class RingChanges(Browsed):
    def test_a_node_is_added_after_a_preview_of_the_plan(self):
        browser = self.browser
        newcomer = self.cluster.newcomer("n4", cluster__join="manual")
        self.addCleanup(newcomer.kill)
        newcomer.launch()
        browser.open(self.site + "#ticket=" + self.ticket())
        browser.until("The cluster is healthy", "h1")
        browser.open(self.site + "#/changes")
        browser.until("n4 is waiting to join")
        # Select "join" explicitly. Otherwise the form would switch to "leave" whenever a poll does not list n4 as waiting.
        browser.run("const action = document.querySelector('select[name=action]'); action.value = 'join'; action.onchange({target: action})")
        browser.click("form button.main")
        browser.until("The cluster stays available")
        # Make the next POST fail without a response. The page must report the failure and allow another attempt.
        browser.run("""
            const ask = window.fetch;
            window.fetch = (url, asked) => {
              if (asked?.method !== 'POST') return ask(url, asked);
              window.fetch = ask;
              return new Promise((_, lost) => { window.loseOrder = () => lost(new TypeError('Failed to fetch')) });
            }""")
        browser.click(".begin button.main")
        browser.until("Starting", ".outcome")
        browser.wait("Boolean(window.loseOrder)")
        browser.run("window.loseOrder()")
        browser.until("Failed: the node cannot be reached", ".outcome")
        browser.click(".begin button.main")
        browser.until("n4 ", ".outcome")
        browser.until("Done: n4 has joined.", ".outcome")
        wait_until("n4 to be a member", lambda: any(node.name == "n4" and node.member for node in self.cluster.status(0).nodes))
        browser.open(self.site)
        browser.until("4", ".ring .middle")


@unittest.skipUnless(is_installed(), "chromium-driver is not installed")
class PlaygroundPage(unittest.TestCase):
    """Tests `ashlar playground --open` as a first-time user experiences it."""

    long = True

    def visit(self, *words):
        """Starts a playground and opens its link. Returns the playground, the browser and the link."""
        # The browser starts first because it can be slow, and the playground's load would change the cluster meanwhile.
        browser = Browser()
        self.addCleanup(browser.close)
        workspace = self.enterContext(Workspace())
        playing = self.enterContext(Playing(workspace, "--open", "--json", *words))
        playing.document()
        link = playing.document()["console"]
        browser.open(link)
        return playing, browser, link

    def test_the_playground_grows_and_shrinks_with_its_load(self):
        _, browser, _ = self.visit("--waiting", "1", "--scale", "auto")
        # The playground varies its load automatically until the user moves the slider.
        browser.until("3 nodes serving", "h1", 4 * PATIENCE_S)
        for load, nodes, why in (("max", "4 nodes serving", "adding n4"), ("min", "3 nodes serving", "removing n4")):
            browser.run("const load = document.querySelector('#load'); load.value = load.%s; load.oninput({target: load})" % load)
            # The page shows only the last lines of the playground's log, so check the log before waiting for the heading.
            browser.until(why, ".log", 4 * PATIENCE_S)
            browser.until(nodes, "h1", 4 * PATIENCE_S)
        browser.until("0 writes", ".facts")

    def test_killing_a_node_from_the_playground_page_loses_no_write(self):
        playing, browser, link = self.visit("--waiting", "0")
        browser.until("3 nodes serving", "h1")
        browser.wait("Number(document.querySelector('.facts b').innerText.replaceAll(',', '')) > 100")
        for width in (390, 320):
            browser.size(width, 800, True)
            self.assertLessEqual(browser.needed_width(), width)
            ends = browser.run("return [...document.querySelectorAll('nav a')].map(tab => tab.getBoundingClientRect().right)")
            self.assertEqual((len(ends), max(ends) <= width - 3), (8, True), ends)
        browser.size(1280, 900)
        browser.until("% of the capacity of 3 nodes", ".wall")
        # A click must show a message even if the playground never responds. Click and read in one script, because the message disappears
        # after ten seconds.
        said = browser.run("""
            const ask = window.fetch;
            window.fetch = (url, asked) => (asked?.method === 'POST' ? new Promise(() => {}) : ask(url, asked));
            document.querySelector('.orders button:last-child').click();
            window.fetch = ask;
            return document.querySelector('.lead').innerText""")
        self.assertIn("Killing n", said)
        # Click the node twice, so that the second click comes before the response to the first.
        browser.run("for (let i = 0; i < 2; ++i) document.querySelector('#stone-n2').dispatchEvent(new MouseEvent('click', {detail: 1}))")
        browser.until("n2 is down. The other nodes keep serving requests")
        browser.until("2 nodes serving", "h1")
        browser.until("Start n2", ".orders")
        if SHOTS:
            browser.size(1100, 760)
            browser.wait("document.querySelectorAll('.log li').length > 0")
            browser.shot(os.path.join(SHOTS, "playground.png"))
        browser.until("0 writes", ".facts")
        browser.click(".orders button:last-child")
        browser.until("n2 was restarted")
        browser.until("3 nodes serving", "h1")
        browser.open(link.replace("playground", "keys"))
        browser.until("Look up")
        self.assertEqual(browser.errors(), [])
        code, out, words = playing.end()
        self.assertEqual(code, 0, out + words)


del Console, Browsed  # These base classes have no tests of their own.
