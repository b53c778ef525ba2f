"""The official client in Python. It takes a plan as JSON, and prints all that a server answers and asks."""

import asyncio
import json
import sys
from typing import Any

from mcp import Client, MCPError, StdioServerParameters, types

plan = json.loads(sys.argv[1])
seen: list[Any] = []


async def sample(_context: Any, params: Any) -> Any:
    seen.append(params)
    content = types.TextContent(type="text", text="Paris")
    return types.CreateMessageResult(role="assistant", model="test", content=content)


async def elicit(_context: Any, params: Any) -> Any:
    seen.append(params)
    return types.ElicitResult(action="accept", content={"name": "Ada", "ok": True, "color": "red"})


async def roots(_context: Any) -> Any:
    return types.ListRootsResult(roots=plan["roots"])


async def main() -> None:
    server = StdioServerParameters(command=plan["command"][0], args=plan["command"][1:])
    callbacks = {"sampling_callback": sample, "elicitation_callback": elicit, "list_roots_callback": roots}
    async with Client(server, **callbacks) as client:
        seen.extend([client.protocol_version, client.instructions, await client.list_tools()])
        if client.server_capabilities.resources:
            resources, prompts = await client.list_resources(), await client.list_prompts()
            seen.extend([resources, await client.read_resource(resources.resources[0].uri)])
            seen.extend([prompts, await client.get_prompt(prompts.prompts[0].name)])
        for name, given in plan["calls"]:
            try:
                seen.append(await client.call_tool(name, given))
            except MCPError as error:
                seen.append(str(error))
        if "long" in plan:
            steps: asyncio.Queue[Any] = asyncio.Queue()
            call = client.call_tool(*plan["long"], progress_callback=lambda *step: steps.put(step))
            task = asyncio.create_task(call)
            seen.append({"progress": await steps.get()})
            task.cancel()
    print(json.dumps(seen, default=lambda model: model.model_dump(mode="json")))


asyncio.run(main())
