"""Blocking twins of asyncio objects, without an agent."""

import asyncio
import contextlib
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from myelin import AgentGone
from myelin._threads import Threads, waiting
from myelin._twin import Bridge, Twin, blocking

PATIENCE = 30


class Shelf:
    label = "books"

    def __init__(self):
        self.events = []
        self.reached = threading.Event()
        self.left = threading.Event()

    async def add(self, a, b=0):
        return a + b

    async def shelves(self):
        return [Shelf(), Shelf()]

    async def forever(self):
        self.reached.set()
        try:
            await asyncio.Event().wait()
        finally:
            self.left.set()

    async def interrupt(self):
        # The caller has begun to wait by then.
        await asyncio.sleep(0.05)
        signal.pthread_kill(threading.get_ident(), signal.SIGINT)
        await asyncio.sleep(PATIENCE)
        self.events.append("slept")

    async def count(self):
        try:
            for number in range(3):
                yield number
        finally:
            self.reached.set()

    @contextlib.asynccontextmanager
    async def held(self):
        try:
            yield "key"
        finally:
            self.events.append("released")

    async def apply(self, function):
        return await function(self)

    async def take(self, function, count):
        async with contextlib.aclosing(function()) as parts:
            return [await anext(parts) for _ in range(count)]


class BlockingShelf(Twin[Shelf], of=Shelf):
    add = blocking(Shelf.add)


class Twins(unittest.TestCase):
    def setUp(self):
        self.bridge = Bridge()
        self.bridge.start()
        self.addCleanup(self.bridge.stop)
        self.inner = Shelf()
        self.shelf = self.bridge.twin(self.inner)

    def test_methods_block_and_their_results_are_twins(self):
        self.assertEqual((self.shelf.add(1, b=2), self.shelf.label), (3, "books"))
        self.assertEqual([shelf.add(1) for shelf in self.shelf.shelves()], [1, 1])

    def test_leaving_a_loop_closes_its_generator(self):
        for _ in self.shelf.count():
            break
        self.assertTrue(self.inner.reached.wait(PATIENCE))
        self.assertEqual(list(self.shelf.count()), [0, 1, 2])

    def test_a_context_manager_is_left_on_an_interrupt(self):
        with self.assertRaises(KeyboardInterrupt), self.shelf.held() as key:
            raise KeyboardInterrupt
        self.assertEqual((key, self.inner.events, self.shelf.add(1)), ("key", ["released"], 1))

    def test_an_interrupt_ends_a_call_that_is_just_being_handed_over(self):
        hand_over = asyncio.run_coroutine_threadsafe

        def interrupted(*args):
            hand_over(*args)
            self.inner.reached.wait(PATIENCE)
            raise KeyboardInterrupt

        with mock.patch("asyncio.run_coroutine_threadsafe", interrupted):
            self.assertRaises(KeyboardInterrupt, self.shelf.forever)
        self.assertTrue(self.inner.left.wait(PATIENCE))

    @unittest.skipUnless(hasattr(signal, "pthread_kill"), "signals cannot be sent to a thread")
    def test_an_interrupt_that_another_thread_receives_ends_the_call(self):
        self.addCleanup(
            signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler)
        )
        self.assertRaises(KeyboardInterrupt, self.shelf.interrupt)
        self.assertEqual(self.inner.events, [])

    def test_callbacks_of_both_kinds_may_call_back(self):
        async def inner(shelf):
            return shelf.add(2)

        async def outer(shelf):
            return shelf.apply(inner)

        self.assertEqual(self.shelf.apply(lambda shelf: shelf.apply(lambda same: same.add(1))), 1)
        self.assertEqual(self.shelf.apply(outer), 2)

    def test_a_callback_that_exits_is_an_error(self):
        def leave(_):
            raise SystemExit

        async def leave_later(_):
            raise SystemExit

        for function in (leave, leave_later, lambda _: next(iter(()))):
            with self.assertRaisesRegex(RuntimeError, "the handler raised"):
                self.shelf.apply(function)

    def test_a_generator_makes_only_what_is_asked_for_and_is_closed(self):
        made, closed = [], threading.Semaphore(0)

        def plain():
            try:
                while True:
                    made.append(threading.get_ident())
                    yield self.shelf.add(len(made))
            finally:
                closed.release()

        async def asynchronous():
            with contextlib.closing(plain()) as parts:
                for part in parts:
                    yield part

        for function in (plain, asynchronous):
            made.clear()
            self.assertEqual(self.shelf.take(function, 3), [1, 2, 3])
            self.assertTrue(closed.acquire(timeout=PATIENCE))
            self.assertEqual((len(made), len(set(made))), (3, 1))

    def test_a_call_does_not_outlive_the_loop(self):
        with ThreadPoolExecutor() as pool:
            call = pool.submit(self.shelf.forever)
            self.inner.reached.wait(PATIENCE)
            self.bridge.stop()
            self.assertIsInstance(call.exception(PATIENCE), AgentGone)
        self.assertRaises(AgentGone, self.shelf.add, 1)
        self.bridge.start()
        self.assertEqual(self.shelf.add(1), 1)


class Order(unittest.TestCase):
    def test_a_job_that_waits_lets_others_pass_but_no_serial_one(self):
        threads, events = Threads(1), []
        self.addCleanup(threads.close)
        passed, done = threading.Event(), threading.Event()

        def first():
            with waiting():
                passed.wait(PATIENCE)
            events.append("first")

        threads.submit(first, serial=True)
        threads.submit(lambda: (events.append("second"), done.set()), serial=True)
        threads.submit(lambda: (passed.set(), events.append("request")))
        self.assertTrue(done.wait(PATIENCE))
        self.assertEqual(events, ["request", "first", "second"])


if __name__ == "__main__":
    unittest.main()
