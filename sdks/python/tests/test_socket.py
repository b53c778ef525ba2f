"""The transport over a Unix socket, without an agent."""

import asyncio
import random
import socket
import tracemalloc
import unittest

from myelin import _frames as f
from myelin._link import Link
from myelin._socket import SocketTransport


class End(f.FrameProtocol):
    def __init__(self, end, **options):
        super().__init__()
        self.payloads = []
        self.events = []
        self.lost = asyncio.get_running_loop().create_future()
        self.transport = SocketTransport(end, self, **options)

    def send(self, payload):
        self.transport.write(f.head(f.MESSAGE, payload_bytes=len(payload)))
        self.transport.write(payload)

    def frame_received(self, op, id, number, peer, type, options, payload, size):
        self.payloads.append(payload)

    def pause_writing(self):
        self.events.append("pause")

    def resume_writing(self):
        self.events.append("resume")

    def connection_lost(self, exc):
        self.lost.set_result(exc)


@unittest.skipUnless(hasattr(socket, "AF_UNIX"), "there are no Unix sockets")
class Sockets(unittest.IsolatedAsyncioTestCase):
    def pair(self, **options):
        ours, theirs = socket.socketpair()
        ends = End(ours, **options), End(theirs)
        for end in ends:
            self.addCleanup(end.transport.abort)
        return ends

    async def test_everything_arrives_in_order_before_the_end(self):
        near, far = self.pair()
        rng = random.Random(7)
        sent = [rng.randbytes(rng.choice([1, 90, 20_000, 70_000, 1 << 20])) for _ in range(60)]
        for payload in sent:
            near.send(payload)
        near.transport.close()
        self.assertIsNone(await far.lost)
        self.assertTrue(far.payloads == sent)
        self.assertEqual(near.events, ["pause", "resume"])

    async def test_bytes_that_wait_are_not_copied(self):
        near, _ = self.pair()
        payload = bytes(8 << 20)
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        near.send(payload)
        self.assertGreater(near.transport.get_write_buffer_size(), 1 << 20)
        self.assertLess(tracemalloc.get_traced_memory()[1], 1 << 16)

    async def test_a_bytearray_may_change_after_it_was_written(self):
        near, far = self.pair()
        payload = bytearray(8 << 20)
        near.send(payload)
        payload[:] = b"changed"
        near.transport.close()
        await far.lost
        self.assertTrue(far.payloads == [bytes(8 << 20)])

    async def test_a_side_that_lingers_reads_until_the_other_has_ended(self):
        near, far = self.pair(lingers=True)
        near.transport.close()
        far.send(b"last")
        await near.lost
        self.assertEqual(near.payloads, [b"last"])

    async def test_the_last_words_of_a_side_that_has_gone_are_read(self):
        near, far = self.pair()
        far.send(b"why")
        far.transport.abort()
        near.send(b"unheard")
        await near.lost
        self.assertEqual(near.payloads, [b"why"])

    async def test_a_single_call_leaves_at_once_and_a_burst_together(self):
        writes = []

        class Recording(asyncio.WriteTransport):
            def write(self, data):
                writes.append(len(data) // f.HEAD.size)

        link = Link()
        link.connection_made(Recording())
        link.greeted(1 << 20)
        calls = [asyncio.ensure_future(link.call(f.REQUEST)) for _ in range(10)]
        while sum(writes) < len(calls):
            await asyncio.sleep(0)
        self.assertEqual(writes, [1, 1, 8])
        for call in calls:
            call.cancel()


if __name__ == "__main__":
    unittest.main()
