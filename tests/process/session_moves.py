"""What sessions must do when their ID changes. cases_sessions.py combines these tests with the applications of session_apps.py."""

import concurrent.futures
import secrets
from unittest import mock


def before_the_marker(work):
    """Runs `work` once, in a thread of its own, when a request has read its session and is about to end the ID."""
    from ashlar._sessions import Sessions
    mark_ended, pending = Sessions.mark_ended, [work]

    def delayed(*arguments):
        if pending:
            with concurrent.futures.ThreadPoolExecutor(1) as thread:
                thread.submit(pending.pop()).result()
        return mark_ended(*arguments)
    return mock.patch.object(Sessions, "mark_ended", delayed)


class KeptAtLogin:
    """For frameworks in which a session keeps its keys when it gets a new ID."""

    def test_a_login_keeps_what_other_requests_have_changed_meanwhile(self):
        ann = self.visitor(add="name")
        self.request(ann, add="message")
        self.request(ann, add="street")
        other = self.client(ann)

        def meanwhile():
            self.request(other, add="cart", remove="message")
            self.request(other, add="name", value="Ann")
        self.request(ann, login=True, add="user", remove="street", wait=meanwhile)
        self.assertEqual((self.request(ann), self.request(other)), ({"name": "Ann", "cart": "x", "user": "x"}, {}))

    def test_a_login_that_is_sent_twice_keeps_the_session(self):
        for first in "cart", "user":
            ann = self.visitor(add=first)
            old, other = self.client(ann), self.client(ann)

            def meanwhile():
                self.request(other, add="street")
                self.request(other, login=True, add="user")
            self.request(ann, login=True, add="user", wait=meanwhile)
            self.assertEqual([self.request(one) for one in (ann, other, old)], [{first: "x", "street": "x", "user": "x"}] * 2 + [{}])

    def test_a_slow_renewal_learns_nothing_of_another_login(self):
        ann = self.visitor(add="cart")
        slow = self.client(ann)
        self.request(slow, login=True, wait=lambda: self.request(ann, login=True, add="user"))
        self.assertEqual((self.request(slow), self.request(ann)), ({"cart": "x"}, {"cart": "x", "user": "x"}))

    def test_a_renewal_does_not_bring_back_a_session_that_was_logged_out(self):
        for steps in [{"end": True}], [{"login": True}, {"end": True}], [{"remove": "user"}]:
            ann = self.visitor(add="user")
            slow = self.client(ann)
            self.request(slow, login=True, wait=lambda: [self.request(ann, **step) for step in steps])
            self.assertEqual((self.request(slow), self.request(ann)), ({}, {}), steps)

    def test_a_logout_ends_a_session_that_was_renewed_meanwhile(self):
        ann = self.visitor(add="user")
        self.request(self.client(ann), end=True, wait=lambda: self.request(ann, login=True))
        self.assertEqual(self.request(ann), {})

    def test_what_happens_during_a_renewal_is_not_lost(self):
        renew, end = {"login": True}, {"end": True}
        for slow, quick, left in (renew, {"add": "cart"}, {"user": "x", "cart": "x"}), (renew, end, {}), (end, renew, {}):
            ann = self.visitor(add="user")
            other = self.client(ann)
            with before_the_marker(lambda: self.request(other, **quick)):
                self.request(ann, **slow)
            self.assertEqual((self.request(ann), self.request(other)), (left, {}))


class OwnCookie:
    """For the adapters that choose the session ID themselves."""

    def test_what_is_stored_after_a_logout_gets_a_new_id(self):
        ann = self.visitor(add="user")
        copy = self.client(ann)
        self.request(self.client(ann), add="cart", wait=lambda: self.request(ann, end=True, then="message"))
        self.assertEqual((self.request(ann), self.request(copy)), ({"message": "x"}, {}))

    def test_a_slow_request_does_not_carry_an_ended_session_to_a_new_id(self):
        ann = self.visitor(add="user")
        slow = self.client(ann)
        self.request(slow, login=True, add="cart", wait=lambda: self.request(ann, end=True))
        self.assertEqual(self.request(slow), {"cart": "x"})

    def test_removing_the_last_key_keeps_a_concurrent_change(self):
        for slow, quick in ({"remove": "message"}, {"add": "cart"}), ({"add": "cart"}, {"remove": "message"}):
            ann = self.visitor(add="message")
            self.request(ann, **slow, wait=lambda: self.request(ann, **quick))
            self.assertEqual(self.request(ann), {"cart": "x"})

    def test_a_session_that_was_emptied_gets_a_new_id(self):
        ann = self.visitor(add="user")
        copy = self.client(ann)
        self.request(ann, remove="user")
        self.request(ann, add="user")
        self.assertEqual((self.request(ann), self.request(copy)), ({"user": "x"}, {}))

    def test_a_slow_change_follows_an_emptied_session_but_the_old_cookie_does_not(self):
        ann = self.visitor(add="user", value="ann")
        slow = self.client(ann)

        def meanwhile():
            self.request(ann, remove="user")
            self.request(ann, add="message")
            self.request(ann, remove="message")
            self.request(ann, add="user", value="bob")
        self.request(slow, add="cart", wait=meanwhile)
        self.assertEqual((slow["set"], self.request(slow), self.request(ann)), ("", {}, {"user": "bob", "cart": "x"}))

    def test_a_slow_change_neither_replaces_nor_joins_a_later_login(self):
        for key, login in ("user", False), ("cart", True):
            ann = self.visitor(add="user", value="ann")
            self.request(self.client(ann), add=key, wait=lambda: [self.request(ann, remove="user"), self.request(ann, login=login, add="user", value="bob")])
            self.assertEqual(self.request(ann), {"user": "bob"})

    def test_two_requests_write_to_an_emptied_session(self):
        ann = self.visitor(add="message")
        self.request(ann, remove="message")
        self.request(ann, add="cart", wait=lambda: self.request(self.client(ann), add="theme"))
        self.assertEqual(self.request(ann), {"cart": "x", "theme": "x"})

    def test_a_key_that_is_removed_during_a_login_stays_removed(self):
        ann = self.visitor(add="user")
        self.request(self.client(ann), remove="user", wait=lambda: self.request(ann, login=True, add="cart"))
        self.assertEqual(self.request(ann), {"cart": "x"})

    def test_a_login_that_cannot_be_stored_leaves_the_session(self):
        import ashlar
        ann = self.visitor(add="cart")
        self.assertRaises(ashlar.Rejected, self.request, ann, login=True, add="token", value=secrets.token_hex(15_000))
        self.assertEqual(self.request(ann), {"cart": "x"})

    def test_an_id_from_the_browser_is_not_adopted(self):
        for name in ("chosen", "k" * 20_000):
            ann = {"cookie": "session=" + name}
            self.request(ann, add="name")
            self.assertNotEqual(self.name_of(ann), name)
