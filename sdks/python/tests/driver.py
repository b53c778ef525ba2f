"""Runs the commands of sdks/compliance with this package."""

import asyncio
import base64
import contextlib
import functools
import json
import logging
import sys

from typed_driver import Typed

import myelin
from myelin import MyelinError, _calls


class Driver:
    """One connection, and what was opened on it."""

    def __init__(self):
        self.messages = asyncio.Queue()
        self.released = asyncio.Event()
        self.has_stumbled = False
        self.channels = {}
        self.with_types = None
        self.places = {}

    async def connect(self, path, types, peers):
        self.agent = myelin.Agent(socket=path, only_types=words(types), only_peers=words(peers))
        await self.agent.start()

    async def start(self, flags):
        name = flags.split()[1:]
        self.agent = myelin.Agent(name=name[0] if name else "")
        await self.agent.start()

    async def typed(self, line):
        name, *arguments = line.split(" ")
        self.with_types = self.with_types or Typed(self.agent.methods)
        return await getattr(self.with_types, name.replace("-", "_"))(*arguments)

    async def close(self):
        await self.agent.close()

    async def send(self, peer, type, text):
        await self.agent.send(peer, type, payload(text))

    async def deliver(self, peer, type, text):
        await self.agent.send(peer, type, payload(text), delivery="at-least-once")

    async def burst(self, peer, type, count, text):
        await asyncio.gather(*(self.agent.send(peer, type, payload(text)) for _ in range(int(count))))

    async def mail(self, peer, type, receipt, text):
        found = await self.agent.mail(peer, type, payload(text), receipt=receipt)
        return found and found["level"]

    async def keyed(self, peer, key, receipt, text):
        await self.agent.mail(peer, "note", payload(text), key=key, receipt=receipt)

    async def request(self, peer, type, ms, text):
        return tell(await self.agent.request(peer, type, payload(text), timeout=int(ms) / 1000 or None))

    async def handle(self, type):
        self.channels[type] = await self.agent.handle(type, self.obey)

    async def share(self, type):
        self.channels[type] = await self.agent.handle(type, self.obey, shared=True)

    async def subscribe(self, topic):
        await self.keep(topic, await self.agent.subscribe(topic))

    async def inbox(self, types):
        await self.keep(types, await self.agent.inbox(*words(types) or []))

    async def keep(self, name, reader):
        self.channels[name] = reader

        async def read():
            with contextlib.suppress(myelin.AgentGone):
                async for message in reader:
                    try:
                        await self.obey(message)
                    except myelin.Refused:
                        message.refuse()
                    except ValueError:
                        message.release()

        self.reading = asyncio.ensure_future(read())

    async def reader(self, kind, source, options):
        names = {"from": "sender", "attemptsMax": "attempts_max", "deadLetters": "dead_letters"}
        given = {names.get(name, name): value for name, value in json.loads(options).items()}
        if kind == "group":
            open = next(one for one in await self.agent.groups.list() if one.name == source).inbox
        else:
            open = functools.partial(self.agent.inbox if kind == "mail" else self.agent.topics.inbox, source)
        self.channels[source] = await open(**given)

        async def read():
            while True:
                try:
                    async with self.channels[source] as reader:
                        async for message in reader:
                            await self.take(message)
                    return
                except ValueError:
                    self.channels[source] = await open(**given)
                except MyelinError as error:
                    return error

        self.reading = asyncio.ensure_future(read())

    async def take(self, message):
        text = message.payload.decode()
        gap = f" {message.gap.reason}={message.gap.count}" if message.gap else ""
        origin = "id" if message.id else message.topic
        self.note(origin, f"{text} cursor={message.cursor} attempts={message.attempts}{gap}")
        if text == "refuse":
            message.refuse()
        elif text in ("break", "panic"):
            raise ValueError(text)
        elif text == "later" and not self.has_stumbled:
            self.has_stumbled = True
            message.release(3)
        elif text == "hold":
            await self.released.wait()

    async def ended(self, _):
        if error := await asyncio.wait_for(self.reading, 20):
            raise error

    async def obey(self, message):
        self.note(getattr(message, "topic", None) or message.type, describe(message.payload))
        if message.buffer == b"refuse":
            raise myelin.Refused("not today")
        if message.buffer == b"break" or (message.buffer == b"stumble" and not self.has_stumbled):
            self.has_stumbled = True
            raise ValueError("a secret of the program")
        if message.buffer == b"wait":
            await self.cancellation(message.signal)
        if message.buffer == b"deadline" and 0 < message.time_left <= 10:
            return b"soon"
        if message.buffer == b"slow":
            await asyncio.sleep(1)
        if message.buffer == b"hold":
            await self.released.wait()
        return message.buffer

    async def leave(self, name):
        if name in self.channels:
            await self.agent.remove(self.channels[name])
        else:
            await self.places[name]()

    async def next(self):
        return await asyncio.wait_for(self.messages.get(), 20)

    def note(self, type, text):
        self.messages.put_nowait(f"{type} {text}")

    async def cancellation(self, signal):
        try:
            raise await signal
        finally:
            self.note("cancelled", signal.reason and signal.reason.code)

    async def release(self):
        self.released.set()

    async def publish(self, topic, text):
        return str(await self.agent.publish(topic, payload(text)))

    async def accept(self, type):
        async def echo(stream):
            async for chunk in stream:
                await stream.write(chunk)

        await self.agent.accept(type, echo)

    async def stream(self, peer, type):
        self.open = await self.agent.stream(peer, type)

    async def write(self, text):
        await self.open.write(payload(text))

    async def end(self):
        self.open.finish()

    async def abandon(self) -> None:
        await self.open.__aexit__(OSError, OSError(), None)

    async def read(self):
        return describe(await self.open.read())

    async def call(self, method, parameters="{}"):
        return tell(await self.agent.call(method, **json.loads(parameters or "{}")))

    async def ask(self, peer, type, text):
        self.asked = asyncio.ensure_future(self.agent.request(peer, type, payload(text)))

    async def cancel(self):
        self.asked.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            return tell(await self.asked)

    async def ask_stream(self, peer, type, text):
        self.values = self.agent.request_stream(peer, type, payload(text))

    async def follow(self, method, parameters):
        # Programs use the classes that are built on this.
        self.values = await _calls.follow(self.agent.link, method, json.loads(parameters), lambda one: one)

    async def part(self):
        try:
            return tell(await anext(self.values))
        except StopAsyncIteration:
            return "end"

    async def stop(self):
        await self.values.aclose()

    async def produce(self, type):
        async def spell(message):
            for word in message.payload.decode().split():
                if word == "refuse":
                    raise myelin.Refused("not today")
                if word == "break":
                    raise ValueError("a secret of the program")
                try:
                    while word == "flood":
                        yield payload("*10000")
                finally:
                    if word == "flood":
                        self.note("cancelled", message.signal.reason.code)
                yield payload(word)

        self.channels[type] = await self.agent.handle(type, spell)

    async def anycast(self, topic, type, text):
        return tell(await self.agent.mesh.anycast(topic, type, payload(text)))

    async def serve(self, topic, type):
        self.places[topic] = (await self.agent.mesh.serve(topic, type, self.obey)).aclose

    async def submit(self, queue, options, value):
        self.found = await self.agent.jobs.submit(queue, json.loads(value), **keywords(options))
        return self.found.id

    async def job(self, id, options):
        self.found = await self.agent.jobs.get(id, **keywords(options))
        return self.found.queue

    async def job_parts(self, manner):
        on_rewind = None if manner == "strict" else lambda index: self.note("rewind", index)
        self.values = self.found.parts(on_rewind=on_rewind)

    async def job_result(self):
        return tell(await self.found.result())

    async def job_status(self):
        status = await self.found.status()
        return f"{status.state} {status.attempt}"

    async def job_cancel(self):
        return tell(await self.found.cancel())

    async def work(self, queue, options):
        async def take_steps(job):
            start = job.checkpoint or 0
            for at, step in enumerate(job.input[start:], start):
                if step == "refuse":
                    raise myelin.Refused("not today")
                if step == "break" or (step == "stumble" and job.attempt == 1):
                    raise ValueError("it broke")
                if step == "save":
                    await job.save(at + 1)
                elif step == "wait":
                    self.note(job.queue, "wait")
                    await self.cancellation(job.signal)
                elif step != "stumble":
                    yield step
            job.set_result([job.attempt, start])

        self.worker = await self.agent.jobs.work(queue, take_steps, **keywords(options))
        self.places[queue] = self.worker.aclose

    async def drain(self, ms):
        await self.worker.aclose(int(ms) / 1000)

    async def reconnect(self, path, types, peers):
        self.events = asyncio.Queue()
        log = logging.getLogger("myelin")
        log.setLevel(logging.INFO)
        log.filters = [self.keep_event]
        limits = {"only_types": words(types), "only_peers": words(peers)}
        self.agent = await myelin.Agent(socket=path, reconnect=True, **limits)

    def keep_event(self, record):
        for text, event in {"reconnecting": "lost", "is back": "back", "to restore": "refused"}.items():
            if text in record.getMessage():
                return self.events.put_nowait(event)
        return True

    async def event(self):
        return await self.events.get()


def tell(value):
    if isinstance(value, myelin.Message):
        return f"{value.type} {describe(value.payload)}"
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False, default=tagged)


def tagged(data):
    return {"$bytes": base64.b64encode(data).decode()}


def keywords(options):
    given = json.loads(options)
    if "backoffMs" in given:
        given["backoff"] = given.pop("backoffMs") / 1000
    return given


def words(text):
    return None if text == "-" else text.split(",")


def payload(text):
    if text == "-":
        return b""
    return b"x" * int(text[1:]) if text[:1] == "*" and text[1:].isdigit() else text.encode()


def describe(data):
    if not data:
        return "-"
    return f"*{len(data)}" if len(data) > 100 and data.count(b"x") == len(data) else data.decode()


ARGUMENTS = {"connect": 3, "burst": 4, "mail": 4, "keyed": 4, "request": 4, "send": 3, "deliver": 3}
ARGUMENTS |= dict.fromkeys(("ask", "ask-stream", "anycast", "submit", "reader"), 3)
ARGUMENTS |= dict.fromkeys(("publish", "stream", "call", "follow", "serve", "job", "work"), 2)
ARGUMENTS |= dict.fromkeys(("close", "next", "release", "end", "read", "cancel", "part", "stop"), 0)
ARGUMENTS |= dict.fromkeys(("job-result", "job-status", "job-cancel"), 0)
ARGUMENTS |= {"reconnect": 3, "event": 0}


async def main():
    driver = Driver()
    loop = asyncio.get_running_loop()
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        name, _, rest = line.rstrip("\n").partition(" ")
        count = ARGUMENTS.get(name, 1)
        arguments = rest.split(" ", count - 1) if count > 0 and (rest or name == "start") else []
        if name in ("connect", "reconnect", "start"):
            # Handlers of the connection before can still run.
            driver = Driver()
        try:
            result = await getattr(driver, name.replace("-", "_"))(*arguments)
            print(f"ok {result}" if result else "ok", flush=True)
        except MyelinError as error:
            print("error", error.code, flush=True)


if __name__ == "__main__":
    asyncio.run(main())
