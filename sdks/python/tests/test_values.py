"""Text, dataclasses and Pydantic models in requests, mail and jobs."""

import contextlib
import dataclasses
import datetime
import enum
import importlib.util
import os
import unittest
import uuid
from typing import Any
from unittest import mock

import myelin
from myelin import MyelinError, payloads
from myelin._job_values import pack
from myelin.sync import Agent

DAY = datetime.date(2026, 1, 2)


class Level(enum.Enum):
    HIGH = "high"


@dataclasses.dataclass
class Step:
    span: tuple[int, int]
    usage: Any


class Values(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.alice = cls.enterClassContext(Agent(name="alice"))
        cls.bob = cls.enterClassContext(Agent(name="bob", listen="/ip4/127.0.0.1/tcp/0"))
        cls.alice.join(cls.bob.invite(roles=["member"]), roles=["member"])
        cls.inbox = cls.bob.inbox("letter")

    def travels(self, value: Any, form: Any) -> None:
        seen = []

        def answer(message: myelin.Message) -> Any:
            seen.append(message.value)
            return value

        def work(job: Any) -> Any:
            seen.append(job.input)
            yield value
            return value

        name = f"x{uuid.uuid4().hex}"
        self.bob.handle(name, answer)
        reply = self.alice.request("bob", name, value)
        self.alice.mail("bob", "letter", value)
        mail = self.inbox.next(30)
        with contextlib.closing(self.bob.jobs.work(name, work)):
            job = self.bob.jobs.submit(name, value)
            seen += [reply.value, mail.value, *job, job.result()]
        self.assertEqual(seen, [form] * 6)
        if isinstance(value, str):
            self.assertEqual([reply.text, mail.payload], [value, value.encode()])

    def is_refused(self, value: Any, path: str) -> None:
        for type in ("ask", "coordination"):
            with self.assertRaises((TypeError, ValueError)) as raised:
                payloads.encode(type, value)
            self.assertIn(f" at {path}:", str(raised.exception))
        with self.assertRaises(MyelinError) as refused:
            pack("result", value)
        self.assertIn(f" at {path},", refused.exception.message)

    def test_text_stays_text(self) -> None:
        for text in ("Paris", "42", "", "NaN", '"so"', '{"a":1}', "[" * 500_000, "a" + payloads._TEXT_MARK):
            self.travels(text, text)

    def test_encoded_json_is_text_as_a_str_and_a_value_as_bytes(self) -> None:
        order = '{"item": "tea", "count": 3}'
        self.bob.handle("order", lambda message: [message.value])
        with self.assertNoLogs("myelin"):
            self.travels(order, order)
        reply = self.alice.request("bob", "order", order.encode())
        self.assertEqual(reply.value, [{"item": "tea", "count": 3}])

    def test_only_an_exact_json_string_loses_its_quotes(self) -> None:
        self.assertEqual(payloads.text_of("quote", b'"To be"'), "To be")
        self.assertEqual(payloads.text_of("quote", b'"To be"\n'), '"To be"\n')

    def test_the_agent_passes_a_value_on_without_building_it(self) -> None:
        # As objects of JavaScript, it would take 170 MB.
        value: list[Any] = [{}] * 3_000_000
        command = os.environ["MYELIN_COMMAND"].replace(" ", " --max-old-space-size=128 ", 1)
        with mock.patch.dict(os.environ, MYELIN_COMMAND=command), Agent() as agent:
            agent.jobs.work("echo", lambda job: job.input)
            self.assertEqual(len(agent.jobs.submit("echo", value).result(timeout=100)), len(value))

    def test_dataclasses_travel(self) -> None:
        id = uuid.UUID(int=1)
        form = {"span": [1, 2], "usage": ["2026-01-02", "high", str(id)]}
        self.travels({"steps": [Step((1, 2), [DAY, Level.HIGH, id])]}, {"steps": [form]})
        self.is_refused({"steps": [1, Step((1, 2), object())]}, "steps[1].usage")
        circle = Step((1, 2), [])
        circle.usage.append(circle)
        self.is_refused(circle, "usage[0]")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "there is no pydantic")
    def test_pydantic_models_travel(self) -> None:
        import pydantic

        class Trip(pydantic.BaseModel):
            day: datetime.date
            more: Any = None

        self.travels(Trip(day=DAY, more={3}), {"day": "2026-01-02", "more": [3]})
        self.is_refused([Trip(day=DAY, more={"lock": object()})], "[0].more.lock")
