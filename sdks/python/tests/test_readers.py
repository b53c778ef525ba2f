"""Mail, groups and retained topics have one reader."""

import contextlib
import tempfile
import time
import unittest
from pathlib import Path

import myelin
from myelin.sync import Agent


class Readers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.ann = cls.enterClassContext(Agent(folder / "ann", name="ann", listen="/ip4/127.0.0.1/tcp/0"))
        cls.bob = cls.enterClassContext(Agent(folder / "bob", name="bob", listen="/ip4/127.0.0.1/tcp/0"))
        cls.bob.join(cls.ann.invite(roles=["member"]), roles=["member"])

    def assert_bounded(self, open):
        """The source has the values "bad" and "good", and gives each message two attempts."""
        seen = []
        for _ in range(3):
            with contextlib.suppress(ValueError):
                for message in open():
                    seen.append((message.value, message.attempts))
                    if message.value == "bad":
                        raise ValueError
                    message.ack()
                    break
        self.assertEqual(seen, [("bad", 0), ("bad", 1), ("good", 0)])

    def test_a_mail_comes_again_and_then_is_a_dead_letter(self):
        for value in ("bad", "good"):
            self.ann.mail("bob", "json", value)
        self.assert_bounded(lambda: self.bob.inbox(attempts_max=2))
        self.assertEqual([letter["reason"] for letter in self.bob.dead_letters.list()], ["handler-failed"])

    def test_a_loop_that_closes_its_agent_does_not_wait_for_itself(self):
        with Agent() as eve, self.assertNoLogs("myelin", "WARNING"):
            eve.join(self.ann.invite(roles=["member"]), roles=["member"])
            self.ann.mail(eve.id, "json", 1)
            for _ in eve.inbox():
                eve.close()

    def group(self, name):
        ours = self.ann.groups.create(name)
        ours.invite("bob")
        while not self.bob.groups.invitations():
            time.sleep(0.05)
        return ours, self.bob.groups.join(name)

    def test_a_message_of_a_group_comes_again_and_then_is_a_dead_letter(self):
        ours, theirs = self.group("bounded")
        ids = [ours.send("json", value) for value in ("bad", "good")]
        self.assert_bounded(lambda: theirs.inbox(attempts_max=2))
        with theirs.inbox(dead_letters=True) as dead:
            self.assertEqual(dead.next(10).id, ids[0])

    def test_a_second_loop_over_a_group_gets_the_rest(self):
        ours, theirs = self.group("twice")
        ids = [ours.send("note", text) for text in ("first", "second")]
        for id in ids:
            with theirs.messages() as reader:
                message = reader.next(10)
                self.assertEqual(message.id, id)
                message.ack()

    def test_a_publication_comes_again_and_then_is_a_dead_letter(self):
        self.ann.topics.retain("orders/*")
        for value in ("bad", "good"):
            self.assertEqual(self.ann.publish("orders/eu", value, type="json"), 0)
        self.assert_bounded(lambda: self.bob.topics.inbox("orders/*", sender="ann", attempts_max=2))
        with self.bob.topics.inbox("orders/*", sender="ann", dead_letters=True) as dead:
            letter = dead.next(10)
            self.assertEqual((letter.topic, letter.cursor, letter.sender), ("orders/eu", 1, self.ann.id))

    def retain(self, topic):
        self.ann.topics.retain(topic)
        for value in ("bad", "good"):
            self.ann.publish(topic, value, type="json")

    def test_a_new_loop_over_the_same_reader_gets_the_failed_message_again(self):
        self.retain("again")
        with self.ann.topics.inbox("again", attempts_max=2) as inbox:
            self.assert_bounded(lambda: inbox)

    def test_next_acknowledges_nothing(self):
        self.retain("next")
        with self.ann.topics.inbox("next") as inbox:
            self.assertEqual(inbox.next(10).value, "bad")
            inbox.next(10).ack()
        with self.ann.topics.inbox("next") as inbox:
            left = inbox.next(10)
            self.assertEqual((left.value, left.attempts), ("bad", 1))

    def test_a_reader_of_a_topic_learns_of_a_gap(self):
        self.ann.topics.retain("small", bytes_max=2000)
        for _ in range(3):
            self.ann.publish("small", b"x" * 900)
        with self.bob.topics.inbox("small", sender="ann", after=0) as inbox:
            self.assertEqual(inbox.next(10).gap, myelin.Gap("dropped", 1))
            self.assertIsNone(inbox.next(10).gap)

    def test_a_topic_that_is_not_retained_raises(self):
        with self.assertRaises(myelin.MyelinError) as raised:
            self.bob.topics.inbox("nothing", sender="ann").next(10)
        self.assertEqual(raised.exception.code, "TOPIC_UNKNOWN")
