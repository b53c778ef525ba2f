"""One program of the bench "reach", in Python. It reads a command per line and answers with a number.

program.py myelin TOKEN        with an agent of its own, towards one in TypeScript
program.py nats URL            through a NATS server, towards a second process like this one
program.py zeromq              with CURVE, towards a second process like this one
program.py blocking            is the same without asyncio
program.py slim ADDRESS        with MLS, towards a second process like this one
program.py floor COMMAND       writes large messages to the bare program of floor.ts
program.py PRODUCT peer WHERE  is that second process
"""

import asyncio
import json
import os
import socket
import subprocess
import sys
import time

from slim_client import Slim

SMALL = b"x" * 64
KILOBYTE = b"x" * 1024
# The payload of each kind of round trip, and the pause before it in seconds.
TRIPS = {"trip": (SMALL, 0), "trip-1k": (KILOBYTE, 0), "seldom": (KILOBYTE, 0.1)}


class Myelin:
    """Everything awaited that a program awaits, except that sending many waits only for room."""

    async def open(self, token):
        import myelin

        self.agent = await myelin.Agent(name="python")
        self.far = (await self.agent.join(token, roles=["member"]))["agent"]
        self.arrived = 0
        self.done = asyncio.Event()
        await self.agent.handle("flood", self.take)

    def take(self, message):
        self.arrived += 1
        if self.arrived == self.wanted:
            self.done.set()

    async def ask(self, payload):
        return (await self.agent.request(self.far, "echo", payload)).buffer

    async def send(self, count, payload=SMALL):
        for _ in range(count):
            await self.agent.post(self.far, "sink", payload)
        await self.agent.request(self.far, "sunk", str(count))

    async def receive(self, count):
        self.arrived, self.wanted = 0, count
        self.done.clear()
        await self.agent.request(self.far, "flood-me", str(count))
        await self.done.wait()


class Nats:
    """The client's own queue of publications, and a question at the end that shows that all have arrived."""

    async def open(self, url):
        import nats

        self.client = await nats.connect(url, pending_size=1 << 30)
        self.arrived = self.wanted = 0
        self.done = asyncio.Event()

        async def take(message):
            self.arrived += 1
            if self.arrived == self.wanted:
                self.done.set()

        await self.client.subscribe("flood", cb=take, pending_msgs_limit=-1, pending_bytes_limit=-1)

    async def ask(self, payload):
        return (await self.client.request("echo", payload, timeout=60)).data

    async def send(self, count, payload=SMALL):
        for _ in range(count):
            await self.client.publish("sink", payload)
        await self.client.request("sunk", str(count).encode(), timeout=60)

    async def receive(self, count):
        self.arrived, self.wanted = 0, count
        self.done.clear()
        await self.client.publish("flood-me", str(count).encode())
        await self.done.wait()

    async def peer(self, url):
        import nats

        client = await nats.connect(url, pending_size=1 << 30)
        seen = 0
        limits = {"pending_msgs_limit": -1, "pending_bytes_limit": -1}

        async def echo(message):
            await message.respond(message.data)

        async def sink(message):
            nonlocal seen
            seen += 1

        async def sunk(message):
            nonlocal seen
            while seen < int(message.data):
                await asyncio.sleep(0)
            seen = 0
            await message.respond(b"")

        async def flood(message):
            for _ in range(int(message.data)):
                await client.publish("flood", SMALL)

        for subject, handler in (("echo", echo), ("sink", sink), ("sunk", sunk), ("flood-me", flood)):
            await client.subscribe(subject, cb=handler, **limits)
        await client.flush()
        print("ready", flush=True)
        await asyncio.Event().wait()


class Zeromq:
    """Two DEALER sockets with CURVE. A message is one part, whose first byte says what to do. Large ones
    are not copied, and the peer blocks, which is the fastest way of pyzmq."""

    def socket(self, context, secret, public, server=None):
        import zmq

        socket = context.socket(zmq.DEALER)
        socket.set_hwm(0)
        socket.curve_secretkey, socket.curve_publickey = secret, public
        if server is None:
            socket.curve_server = True
        else:
            socket.curve_serverkey = server
        return socket

    def context(self):
        import zmq.asyncio

        return zmq.asyncio.Context.instance()

    async def open(self, where):
        import zmq

        address, server = where.split()
        public, secret = zmq.curve_keypair()
        self.link = self.socket(self.context(), secret, public, server.encode())
        self.link.connect(address)

    async def ask(self, payload):
        await self.link.send(b"e" + payload)
        return await self.link.recv()

    async def send(self, count, payload=SMALL):
        message, copy = b"s" + payload, payload is SMALL
        for _ in range(count):
            await self.link.send(message, copy=copy)
        await self.link.send(b"d")
        await self.link.recv()

    async def receive(self, count):
        await self.link.send(b"f" + str(count).encode())
        for _ in range(count):
            await self.link.recv()

    async def peer(self, _):
        import zmq

        public, secret = zmq.curve_keypair()
        link = self.socket(zmq.Context.instance(), secret, public)
        port = link.bind_to_random_port("tcp://127.0.0.1")
        print(f"tcp://127.0.0.1:{port} {public.decode()}", flush=True)
        is_large = False
        while True:
            message = link.recv(copy=False).buffer if is_large else link.recv()
            is_large = len(message) > 65536
            what = message[:1]
            if what == b"e":
                link.send(message[1:])
            elif what == b"d":
                link.send(b"")
            elif what == b"f":
                for _ in range(int(bytes(message[1:]))):
                    link.send(SMALL)


class BlockingZeromq(Zeromq):
    """The same without asyncio. The program can do nothing else while it waits."""

    def context(self):
        import zmq

        return zmq.Context.instance()

    async def ask(self, payload):
        self.link.send(b"e" + payload)
        return self.link.recv()

    async def send(self, count, payload=SMALL):
        message, copy = b"s" + payload, payload is SMALL
        for _ in range(count):
            self.link.send(message, copy=copy)
        self.link.send(b"d")
        self.link.recv()

    async def receive(self, count):
        self.link.send(b"f" + str(count).encode())
        for _ in range(count):
            self.link.recv()


class Floor:
    """Blocks in one system call for each message."""

    async def open(self, command: str) -> None:
        self.link, theirs = socket.socketpair()
        self.link.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
        self.child = subprocess.Popen(json.loads(command), stdin=theirs, stdout=subprocess.PIPE)
        theirs.close()
        print(int(self.child.stdout.readline()), flush=True)

    async def send(self, count: int, payload: bytes) -> None:
        self.link.sendall(count.to_bytes(4, "big"))
        for _ in range(count):
            self.link.sendall(payload)
        if not self.child.stdout.readline():
            raise RuntimeError("the bare program has ended")


async def measure(product, what, count):
    if what in TRIPS:
        payload, pause = TRIPS[what]
        times = []
        for _ in range(count):
            if pause:
                await asyncio.sleep(pause)
            start = time.perf_counter()
            answer = await product.ask(payload)
            times.append(time.perf_counter() - start)
            if answer != payload:
                raise RuntimeError("an answer is not the payload of its request")
        return sorted(times)[count // 2] * 1000
    payload = os.urandom(1 << 20) if what == "large" else SMALL
    start = time.perf_counter()
    if what == "receive":
        await product.receive(count)
    else:
        await product.send(count, payload)
    seconds = time.perf_counter() - start
    return count * len(payload) / 1e6 / seconds if what == "large" else count / seconds


async def main(name, *words):
    products = {
        "myelin": Myelin,
        "nats": Nats,
        "zeromq": Zeromq,
        "blocking": BlockingZeromq,
        "slim": Slim,
        "floor": Floor,
    }
    product = products[name]()
    if words and words[0] == "peer":
        return await product.peer(" ".join(words[1:]))
    await product.open(" ".join(words))
    print("ready", flush=True)
    loop = asyncio.get_running_loop()
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        what, count = line.split()
        print(json.dumps(await measure(product, what, int(count))), flush=True)
    os._exit(0)


asyncio.run(main(*sys.argv[1:]))
