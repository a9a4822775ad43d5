"""Tests of what sessions must do when their ID changes, as it does at a login. cases_sessions.py combines them with the
applications of session_apps.py."""

import concurrent.futures
import secrets
from unittest import mock


def before_the_marker(work):
    """Returns a patch that runs `work` once, in another thread, just before a request marks its old session ID as ended."""
    from ashlar._sessions import Sessions
    mark_ended, pending = Sessions.mark_ended, [work]

    def delayed(*arguments):
        if pending:
            with concurrent.futures.ThreadPoolExecutor(1) as thread:
                thread.submit(pending.pop()).result()
        return mark_ended(*arguments)
    return mock.patch.object(Sessions, "mark_ended", delayed)


class KeptAtLogin:
    """Cases for frameworks in which a session keeps its keys when it gets a new ID."""

    def test_a_large_write_during_a_large_login_is_kept(self):
        ann, values = self.visitor(add="user"), {name: secrets.token_urlsafe(6000) for name in ("token", "cart")}
        other = self.client(ann)
        with before_the_marker(lambda: self.request(other, add="cart", value=values["cart"])):
            self.request(ann, login=True, add="token", value=values["token"])
        self.assertEqual(self.request(ann), {**values, "user": "x"})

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

    def test_a_slow_login_does_not_get_the_keys_that_a_concurrent_login_has_stored(self):
        ann = self.visitor(add="cart")
        slow = self.client(ann)
        self.request(slow, login=True, wait=lambda: self.request(ann, login=True, add="user"))
        self.assertEqual((self.request(slow), self.request(ann)), ({"cart": "x"}, {"cart": "x", "user": "x"}))

    def test_a_change_of_the_session_id_does_not_revive_a_session_that_was_logged_out(self):
        for steps in [{"end": True}], [{"login": True}, {"end": True}], [{"remove": "user"}]:
            ann = self.visitor(add="user")
            slow = self.client(ann)
            self.request(slow, login=True, wait=lambda: [self.request(ann, **step) for step in steps])
            self.assertEqual((self.request(slow), self.request(ann)), ({}, {}), steps)

    def test_a_logout_ends_a_session_that_got_a_new_id_meanwhile(self):
        ann = self.visitor(add="user")
        self.request(self.client(ann), end=True, wait=lambda: self.request(ann, login=True))
        self.assertEqual(self.request(ann), {})

    def test_writes_and_logouts_that_race_with_a_change_of_the_session_id_are_not_lost(self):
        renew, end = {"login": True}, {"end": True}
        for slow, quick, left in (renew, {"add": "cart"}, {"user": "x", "cart": "x"}), (renew, end, {}), (end, renew, {}):
            ann = self.visitor(add="user")
            other = self.client(ann)
            with before_the_marker(lambda: self.request(other, **quick)):
                self.request(ann, **slow)
            self.assertEqual((self.request(ann), self.request(other)), (left, {}))


class OwnCookie:
    """Cases for the adapters that choose the session ID themselves."""

    def test_data_stored_after_a_logout_goes_into_a_new_session(self):
        ann = self.visitor(add="user")
        copy = self.client(ann)
        self.request(self.client(ann), add="cart", wait=lambda: self.request(ann, end=True, then="message"))
        self.assertEqual((self.request(ann), self.request(copy)), ({"message": "x"}, {}))

    def test_a_login_that_overlaps_a_logout_does_not_copy_the_ended_session(self):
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

    def test_a_slow_write_follows_an_emptied_session_to_its_new_id_but_the_old_cookie_stays_invalid(self):
        ann = self.visitor(add="user", value="ann")
        slow = self.client(ann)

        def meanwhile():
            self.request(ann, remove="user")
            self.request(ann, add="message")
            self.request(ann, remove="message")
            self.request(ann, add="user", value="bob")
        self.request(slow, add="cart", wait=meanwhile)
        self.assertEqual((slow["set"], self.request(slow), self.request(ann)), ("", {}, {"user": "bob", "cart": "x"}))

    def test_a_slow_write_that_began_before_a_logout_does_not_affect_a_later_login(self):
        for key, login in ("user", False), ("cart", True):
            ann = self.visitor(add="user", value="ann")
            self.request(self.client(ann), add=key, wait=lambda: [self.request(ann, remove="user"), self.request(ann, login=login, add="user", value="bob")])
            self.assertEqual(self.request(ann), {"user": "bob"})

    def test_two_concurrent_writes_to_an_emptied_session_are_both_kept(self):
        ann = self.visitor(add="message")
        self.request(ann, remove="message")
        self.request(ann, add="cart", wait=lambda: self.request(self.client(ann), add="theme"))
        self.assertEqual(self.request(ann), {"cart": "x", "theme": "x"})

    def test_a_key_that_is_removed_during_a_login_stays_removed(self):
        ann = self.visitor(add="user")
        self.request(self.client(ann), remove="user", wait=lambda: self.request(ann, login=True, add="cart"))
        self.assertEqual(self.request(ann), {"cart": "x"})

    def test_a_login_that_cannot_be_stored_leaves_the_old_session_intact(self):
        import ashlar
        ann = self.visitor(add="cart")
        self.assertRaises(ashlar.Rejected, self.request, ann, login=True, add="token", value=secrets.token_hex(15_000))
        self.assertEqual(self.request(ann), {"cart": "x"})

    def test_an_unknown_session_id_from_the_browser_is_not_adopted(self):
        for name in ("chosen", "k" * 20_000):
            ann = {"cookie": "session=" + name}
            self.request(ann, add="name")
            self.assertNotEqual(self.name_of(ann), name)
