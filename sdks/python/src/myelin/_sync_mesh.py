"""``agent.mesh`` for programs without asyncio."""

from __future__ import annotations

from collections.abc import Generator
from typing import TYPE_CHECKING, Any

from . import mesh
from ._contract_messages import NO_VALUE
from ._twin import Twin, blocking
from .channels import GapHandler, TypedHandler
from .contracts import Contract, Input, Output

if TYPE_CHECKING:
    from .messages import Message, Publication
    from .sync import Agent, Reader


class Serving(Twin[mesh.Serving], of=mesh.Serving):
    """The place of this agent in a pool."""

    close = blocking(mesh.Serving.aclose)


class Mesh(Twin[mesh.Mesh]):
    """Has the methods of ``myelin.mesh.Mesh``."""

    def __init__(self, agent: Agent) -> None:
        super().__init__(agent._bridge, agent._inner.mesh)
        self._agent = agent

    def serve(
        self,
        topic: str,
        type: str | Contract[Input, Output],
        handler: TypedHandler[Input, Output] | None = None,
        *,
        shared: bool = False,
        concurrency: int = 1,
    ) -> Serving:
        """Joins the pool that ``anycast`` calls under the topic. The options are those of ``handle``."""
        handling = handler and self._agent.handle(type, handler, shared=shared, concurrency=concurrency)
        serving: Serving = self._bridge.call(self._inner._enter, topic, type, handling)
        return serving

    def subscribe(
        self, topic: str, *, type: Contract[Any, Any] | None = None, on_gap: GapHandler | None = None
    ) -> Reader[Publication]:
        """Reads what members publish under exactly this topic."""
        reader: Reader[Publication] = self._bridge.call(
            self._inner.subscribe, topic, type=type, on_gap=on_gap
        )
        return reader

    def anycast_stream(
        self, topic: str, type: str | Contract[Input, Output], value: Input = NO_VALUE, **options: Any
    ) -> Generator[Message[Output], None, None]:
        """Like ``anycast``, and gives you each value that the handler yields."""
        yield from self._bridge.call(self._inner.anycast_stream, topic, type, value, **options)

    anycast = blocking(mesh.Mesh.anycast)
    publish = blocking(mesh.Mesh.publish)
    services = blocking(mesh.Mesh.services)
