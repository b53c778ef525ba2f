"""Twenty tasks at once in one context, with the official SDK for Python.

With the address of a server it is the client, and prints the answers as JSON. Without one it is a
server that prints its address, and answers when all twenty have come.
"""

import asyncio
import json
import socket
import sys

import httpx
import uvicorn
from a2a.client.client import ClientConfig
from a2a.client.client_factory import ClientFactory
from a2a.helpers.proto_helpers import new_task_from_user_message, new_text_message
from a2a.server.agent_execution import AgentExecutor, RequestContext
from a2a.server.events import EventQueue
from a2a.server.request_handlers import DefaultRequestHandler
from a2a.server.routes import create_agent_card_routes, create_jsonrpc_routes
from a2a.server.tasks import InMemoryTaskStore, TaskUpdater
from a2a.types import a2a_pb2 as a2a
from starlette.applications import Starlette

COUNT = 20


async def ask_all(url: str) -> None:
    config = ClientConfig(httpx_client=httpx.AsyncClient(timeout=None, trust_env=False))
    client = await ClientFactory(config).create_from_url(url)

    async def ask(number: int) -> str:
        message = new_text_message(str(number), role=a2a.Role.ROLE_USER)
        message.context_id = "crowd"
        events = [one async for one in client.send_message(a2a.SendMessageRequest(message=message))]
        return "".join(part.text for one in events for part in one.artifact_update.artifact.parts)

    print(json.dumps(await asyncio.gather(*map(ask, range(COUNT)))))


class Crowd(AgentExecutor):
    def __init__(self) -> None:
        self.everyone = asyncio.Barrier(COUNT)

    async def execute(self, context: RequestContext, event_queue: EventQueue) -> None:
        task = new_task_from_user_message(context.message)
        await event_queue.enqueue_event(task)
        text = context.get_user_input()
        if text != "hello":
            await self.everyone.wait()
        updater = TaskUpdater(event_queue, task.id, task.context_id)
        await updater.add_artifact([a2a.Part(text=task.context_id)], artifact_id="a")
        await updater.add_artifact([a2a.Part(text=f" {text}")], artifact_id="a", append=True)
        await updater.complete()

    async def cancel(self, context: RequestContext, event_queue: EventQueue) -> None:
        raise NotImplementedError


async def serve() -> None:
    listener = socket.create_server(("127.0.0.1", 0))
    url = f"http://127.0.0.1:{listener.getsockname()[1]}/"
    way = a2a.AgentInterface(url=url, protocol_binding="JSONRPC", protocol_version="1.0")
    card = a2a.AgentCard(name="crowd", version="1", supported_interfaces=[way])
    handler = DefaultRequestHandler(Crowd(), InMemoryTaskStore(), card)
    app = Starlette(routes=[*create_agent_card_routes(card), *create_jsonrpc_routes(handler, "/")])
    print(url, flush=True)
    await uvicorn.Server(uvicorn.Config(app, log_level="error")).serve([listener])


asyncio.run(ask_all(sys.argv[1]) if len(sys.argv) > 1 else serve())
