"""Uses an A2A server through the official SDK for Python, and prints what it has seen as JSON."""

import asyncio
import json
import sys

from a2a.client.client import ClientConfig
from a2a.client.client_factory import ClientFactory
from a2a.helpers.proto_helpers import new_text_message
from a2a.types import a2a_pb2 as a2a


async def use(url: str, binding: str) -> dict:
    config = ClientConfig(supported_protocol_bindings=[binding], use_client_preference=True)
    client = await ClientFactory(config).create_from_url(url)

    async def send(text: str) -> list:
        message = new_text_message(text, role=a2a.Role.ROLE_USER)
        return [one async for one in client.send_message(a2a.SendMessageRequest(message=message))]

    events = await send("chunks a b")
    task = await client.get_task(a2a.GetTaskRequest(id=events[0].task.id))
    listed = await client.list_tasks(a2a.ListTasksRequest(page_size=1))
    (answer,) = await send("say hello")
    try:
        await client.cancel_task(a2a.CancelTaskRequest(id=task.id))
        error = None
    except Exception as fault:
        error = type(fault).__name__
    return {
        "events": [one.WhichOneof("payload") for one in events],
        "state": a2a.TaskState.Name(task.status.state),
        "texts": [part.text for artifact in task.artifacts for part in artifact.parts],
        "listed": len(listed.tasks),
        "answer": answer.message.parts[0].text,
        "error": error,
    }


print(json.dumps(asyncio.run(use(*sys.argv[1:3]))))
