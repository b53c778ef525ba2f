"""A door in the test's own event loop, which answers only what it is told to."""

import asyncio
import json
import socket
import tempfile
import unittest
from collections import namedtuple
from pathlib import Path

import myelin
from myelin import _frames as f
from myelin._socket import SocketTransport

PATIENCE = 30
Frame = namedtuple("Frame", "op id number peer type options payload")


def soon(work):
    return asyncio.wait_for(work, PATIENCE)


class Connection(f.FrameProtocol):
    """Greets, and confirms new channels. Everything else waits in ``frames``."""

    def __init__(self, end, door):
        super().__init__()
        self.door = door
        self.frames = asyncio.Queue()
        self.channels = {}
        self.transport = SocketTransport(end, self)

    def send(self, op, id=0, number=0, type="", options=None, payload=b""):
        self.transport.write(f.head(op, id, number, "peer", type, options, len(payload)) + payload)

    def frame_received(self, op, id, number, peer, type, options, payload, size):
        frame = Frame(op, id, number, peer, type, json.loads(options or b"{}"), bytes(payload))
        if self.door.is_frozen or op not in (f.HELLO, f.LISTEN, f.ACCEPT, f.STREAM):
            self.frames.put_nowait(frame)
        elif op == f.HELLO:
            about = {"agent": "id", "name": "fake", "addresses": [], "windowBytes": 8 << 20}
            self.send(f.ANSWER, id, payload=json.dumps({**about, **self.door.greeting}).encode())
        else:
            self.channels[type] = frame
            self.send(f.ANSWER, id)

    async def next(self):
        return await soon(self.frames.get())


@unittest.skipUnless(hasattr(socket, "AF_UNIX"), "there are no Unix sockets")
class AtDoor(unittest.IsolatedAsyncioTestCase):
    """``agent`` is a program at the door, and ``door`` the other end of its latest connection."""

    async def asyncSetUp(self):
        self.is_frozen = False
        self.greeting = {"extensions": ["requests", "read"]}
        self.connections = []
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "door"
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind(str(self.path))
        listener.listen()
        loop = asyncio.get_running_loop()
        loop.add_reader(listener, self._accept, listener)
        self.addCleanup(loop.remove_reader, listener)
        self.agent = await self.enterAsyncContext(myelin.Agent(socket=self.path))

    def _accept(self, listener):
        self.door = Connection(listener.accept()[0], self)
        self.connections.append(self.door)
        self.addCleanup(self.door.transport.abort)

    async def lose(self):
        closed = self.agent.link.closed
        with self.assertLogs("myelin", "WARNING"):
            self.door.transport.abort()
            await soon(closed)
