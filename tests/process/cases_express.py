"""Express applications with a real node: sessions of two applications, changes beside a login, and the rate limiter of docs/recipes.md."""

import http.client
import os
import re
import shutil
import unittest

from client import Operator, admin
from harness import PATIENCE_S, ROOT, Workspace, closed_port, wait_until
from session_apps import MODULES, ExpressApp

# A request with `meanwhile` loads its session, and then has another request change it. The old session is copied as Passport does.
TWO_APPLICATIONS = """
import express from 'express'
import session from 'express-session'
import { connect } from 'ashlar'
import { sessionStore } from 'ashlar/express-session'

const app = express()
for (const name of ['shop', 'admin']) {
  const store = sessionStore(session, { store: connect(undefined, { timeout: 30_000 }) })
  app.use(`/${name}`, session({ store, secret: `of the ${name}`, resave: false, saveUninitialized: false }), async (req, res) => {
    const { add, remove, meanwhile, login } = req.query
    if (meanwhile) await fetch(`http://${req.headers.host}/${name}?${meanwhile}`, { headers: { cookie: req.headers.cookie } }).then(answer => answer.text())
    if (remove) delete req.session[remove]
    const old = req.session
    if (login) await new Promise(resolve => req.session.regenerate(resolve))
    if (login === 'copy') Object.assign(req.session, old)
    if (add) req.session[add] = 'x'
    res.send(Object.keys(req.session).filter(key => key !== 'cookie').sort().join())
  })
}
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
        """The keys of a new visitor's session after these requests."""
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

    def test_a_login_that_starts_afresh_inherits_nothing(self):
        self.assertEqual(self.after("add=message", "meanwhile=add%3Dcart&login=fresh&add=user"), "user")
        self.assertEqual(self.after("add=user", "meanwhile=add%3Dcart&remove=user&login=fresh"), "")

    def test_the_rate_limiter_of_the_manual(self):
        """With a limit of three and a longer window, because the machine may be busy."""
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
