"""Express applications with a real node: sessions of two applications, changes concurrent with a login, and the rate limiter of
docs/recipes.md."""

import http.client
import os
import re
import shutil
import unittest

from client import Operator, admin
from harness import PATIENCE_S, ROOT, Workspace, closed_port, wait_until
from session_apps import MODULES, ExpressApp

# Two Express applications whose query parameters say what to do with the session. Each `meanwhile` parameter is the query of a
# second request, which changes the session after the first request has loaded it. A login copies the old session as Passport does,
# including Passport's habit of modifying its own key in place.
TWO_APPLICATIONS = """
import { randomBytes } from 'node:crypto'
import express from 'express'
import session from 'express-session'
import { connect } from 'ashlar'
import { sessionStore } from 'ashlar/express-session'

const app = express()
for (const name of ['shop', 'admin']) {
  const store = sessionStore(session, { store: connect(undefined, { timeout: 30_000 }) })
  app.use(`/${name}`, session({ store, secret: `of the ${name}`, resave: false, saveUninitialized: false }), async (req, res) => {
    const { add, remove, meanwhile = [], login, logout, passport, large } = req.query
    let { cookie } = req.headers
    for (const query of [meanwhile].flat()) {
      const answer = await fetch(`http://${req.headers.host}/${name}?${query}`, { headers: { cookie } })
      cookie = answer.headers.get('set-cookie')?.split(';')[0] ?? cookie
      await answer.text()
    }
    if (logout) return req.session.destroy(() => res.send(''))
    if (remove) delete req.session[remove]
    if (passport === 'out') await new Promise(resolve => Object.assign(req.session, { passport: {} }).save(resolve))
    for (const how of [login ?? []].flat()) {
      const old = req.session
      await new Promise(resolve => req.session.regenerate(resolve))
      if (how !== 'fresh') Object.assign(req.session, old, how === 'keys' && { cookie: req.session.cookie })
      if (how === 'part') delete req.session.cart
    }
    if (passport === 'in') (req.session.passport ??= {}).user = 'ann'
    if (add) req.session[add] = large ? randomBytes(1 << 16).toString('base64') : 'x'
    if (large) return req.session.save(why => res.send(why?.name))
    res.send(Object.keys(req.session).filter(key => key !== 'cookie').map(key => req.session[key].user ?? key).sort().join())
  })
}
app.use((why, req, res, next) => res.headersSent || next(why))  // A session that is too large fails again when the response ends.
const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port))
"""


@unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, "express-session")),
                     "there is no Express here: tools/setup --packages-only languages npm installs it")
class Express(ExpressApp, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        workspace = Workspace()
        cls.addClassCleanup(workspace.close)
        node = workspace.daemon().start()
        with Operator(node.admin_port) as operator:
            operator.create_table(admin.CreateTableRequest(name="sessions"))
            operator.create_table(admin.CreateTableRequest(name="limits", resolver="serial"))
        cls.start(node.endpoint)
        program = cls.started(TWO_APPLICATIONS)
        cls.addClassCleanup(cls.ended, program)
        cls.port = int(program.stdout.readline())

    def after(self, *requests):
        """Sends these requests as a new visitor, and returns the keys that the session has afterwards."""
        browser = {}
        return [self.ask(browser, "/shop?" + one) for one in (*requests, "")][-1]

    def test_applications_with_different_secrets_share_no_session(self):
        ann = {}
        self.ask(ann, "/shop?add=user")
        for cookie in (ann["cookie"], "connect.sid=" + self.name_of(ann)):
            self.assertEqual(self.ask({"cookie": cookie}, "/admin"), "")
        self.assertEqual(self.ask(ann, "/shop"), "user")

    def test_removing_the_last_key_keeps_a_concurrent_change(self):
        self.assertEqual(self.after("add=message", "meanwhile=add%3Dcart&remove=message"), "cart")
        self.assertEqual(self.after("add=message", "meanwhile=remove%3Dmessage&add=cart"), "cart")

    def test_a_login_that_copies_the_session_keeps_concurrent_changes(self):
        self.assertEqual(self.after("add=message", "meanwhile=add%3Dcart&login=copy&add=user"), "cart,message,user")
        self.assertEqual(self.after("add=message", "add=cart", "meanwhile=remove%3Dcart&login=copy&add=user"), "message,user")
        self.assertEqual(self.after("add=message", "add=name", "meanwhile=add%3Dcart&remove=message&login=copy"), "cart,name")

    def test_a_login_that_does_not_copy_the_old_session_inherits_none_of_its_keys(self):
        self.assertEqual(self.after("add=message", "meanwhile=add%3Dcart&login=fresh&add=user"), "user")
        self.assertEqual(self.after("add=user", "meanwhile=add%3Dcart&remove=user&login=fresh"), "")

    def test_a_login_after_a_logout_keeps_concurrent_changes(self):
        for how in ("copy", "keys"):
            self.assertEqual(self.after("login=copy&passport=in", "login=copy&passport=out", "meanwhile=add%3Dwish&passport=in&login=" + how), "ann,wish")

    def test_an_emptied_session_keeps_keys_that_other_requests_add_concurrently(self):
        self.assertEqual(self.after("add=message", "meanwhile=remove%3Dmessage&meanwhile=add%3Dtheme&add=cart"), "cart,theme")

    def test_copying_the_session_at_login_does_not_revive_a_session_that_ended_concurrently(self):
        for logout in ("logout%3D1", "login%3Dfresh", "login%3Dfresh%26add%3Dother", "login%3Dcopy&meanwhile=logout%3D1"):
            self.assertEqual(self.after("add=user", "meanwhile=%s&login=copy&add=note" % logout), "note", logout)
        self.assertEqual(self.after("add=user", "meanwhile=logout%3D1&login=copy&login=copy&add=note"), "note")

    def test_copying_the_session_at_login_does_not_restore_a_user_who_was_removed_concurrently(self):
        self.assertEqual(self.after("add=user", "add=cart", "meanwhile=remove%3Duser&login=part&add=note"), "note")
        self.assertEqual(self.after("add=cart", "login=copy&passport=in", "meanwhile=login%3Dcopy%26passport%3Dout&login=copy"), "cart")

    def test_a_login_that_is_sent_twice_keeps_the_session(self):
        twice = "meanwhile=login%3Dcopy%26add%3Duser&login=copy&add=user"
        self.assertEqual(self.after("add=cart", twice), "cart,user")
        self.assertEqual(self.after("add=cart", "add=user", twice), "cart,user")
        self.assertEqual(self.after("add=user", twice.replace("copy", "fresh")), "user")

    def test_the_old_session_id_gives_no_access_to_the_session_after_a_login(self):
        self.assertEqual(self.after("add=cart", "meanwhile=login%3Dcopy%26add%3Duser&login=copy"), "cart")

    def test_a_login_that_exceeds_the_size_limit_fails_but_keeps_the_copied_session(self):
        ann = {}
        self.assertEqual([self.ask(ann, "/shop?" + one) for one in ("add=cart", "login=copy&add=user&large=1", "")], ["cart", "Rejected", "cart"])

    def test_the_rate_limiter_of_the_manual_rejects_requests_over_the_limit(self):
        """The test lowers the limit to three and lengthens the window, because the machine may be busy."""
        with open(os.path.join(ROOT, "docs", "recipes.md"), encoding="utf-8") as page:
            recipe, = re.findall(r"```javascript\n(.*?)```", page.read(), re.DOTALL)
        for old, new in (("100", "3"), ("60_000", "3_600_000"), ("connect()", "connect(undefined, { timeout: 30_000 })"), ("?? 3000", ", '127.0.0.1'")):
            self.assertIn(old, recipe)
            recipe = re.sub(r"\b100\b" if old == "100" else re.escape(old), new, recipe)
        port = closed_port()
        self.addCleanup(self.ended, self.started(recipe, PORT=str(port)))

        def get():
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
            self.addCleanup(connection.close)
            try:
                connection.request("GET", "/")
            except ConnectionRefusedError:
                return None
            return connection.getresponse()
        answers = [wait_until("the program", get), get(), get(), get()]
        self.assertEqual([(one.status, "Retry-After" in one.headers) for one in answers], [(200, False)] * 3 + [(429, True)])
        self.assertIn(int(answers[3].headers["Retry-After"]), range(3000, 3601))
