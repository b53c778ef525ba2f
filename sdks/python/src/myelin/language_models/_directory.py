"""The stages that one model may use, and the route that it takes through them."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable, Collection, Coroutine
from typing import Any, TypeVar

from .. import sync
from .._loop import _result_of
from .._stage_client import StageLost
from .._threads import running_loop
from ..agent import Agent
from ..errors import AgentGone
from ._checkpoint import Checkpoint
from ._precision import precision_name
from ._route import Found, Hop, choose, discover, missing, text_of

Result = TypeVar("Result")

_PAUSE_SECONDS = 0.5
_ROLES_HINT = "the agents of the stages need the role model-server here, and have to give you model-user"


class Directory:
    """Its methods block, so they are for any thread but that of the agent's event loop."""

    def __init__(
        self,
        agent: Agent | sync.Agent,
        checkpoint: Checkpoint,
        parameters: list[str],
        only: Collection[str] | None,
        wait: float,
    ) -> None:
        """:param parameters: the names of the parameters of a layer."""
        self.agent = agent._inner if isinstance(agent, sync.Agent) else agent
        self.dtype: str | None = None
        self.bits: int | None = None
        self.route: list[Hop] = []
        self.wait = wait
        self._bridge = agent._bridge if isinstance(agent, sync.Agent) else None
        self._checkpoint = checkpoint
        self._parameters = parameters
        self._only = only
        self._known: list[Hop] = []
        self._lock = threading.Lock()

    def run(self, start: Callable[[], Coroutine[Any, Any, Result]]) -> Result:
        """Runs a coroutine in the agent's event loop."""
        if self._bridge is not None:
            return self._bridge.run(start())
        link = self.agent._life._link
        if link is None or not link.loop.is_running():
            raise AgentGone("the agent is not running; start it with: async with agent")
        if running_loop() is link.loop:
            raise RuntimeError(
                "a split model would block the event loop of its agent; "
                "call it with await asyncio.to_thread(...), or use myelin.sync.Agent"
            )
        future = asyncio.run_coroutine_threadsafe(start(), link.loop)
        try:
            return _result_of(future)
        finally:
            with contextlib.suppress(RuntimeError):
                future.cancel()

    def route_without(self, avoided: Collection[Hop]) -> list[Hop] | None:
        """The current route, or else one through the stages that are known."""
        keys = {(hop.agent, hop._stage) for hop in avoided}
        with self._lock:
            if any((hop.agent, hop._stage) in keys for hop in self.route):
                others = [hop for hop in self._known if (hop.agent, hop._stage) not in keys]
                if (route := choose(others, self._checkpoint.layer_count)) is None:
                    return None
                self.route = route
            return self.route

    def search(self, wait: float, avoided: Collection[Hop] = ()) -> list[Hop]:
        """Asks until the stages have all layers. It takes an avoided stage only if it has to."""
        until, checkpoint = time.monotonic() + wait, self._checkpoint
        while True:
            found = self.run(
                lambda: discover(self.agent, checkpoint.config_digest, checkpoint.name, self._only)
            )
            dtype, hops = self._usable(found)
            if (route := choose(hops, checkpoint.layer_count)) is not None:
                with self._lock:
                    self.dtype, self._known, self.route = dtype, hops, route
                return self.route_without(avoided) or route
            if time.monotonic() >= until:
                lacking = text_of(missing(hops, checkpoint.layer_count))
                reasons = found.left_out or ([] if hops else [_ROLES_HINT])
                raise StageLost("; ".join([f"no stage serves {lacking} of {checkpoint.name}", *reasons]))
            time.sleep(_PAUSE_SECONDS)

    def _usable(self, found: Found) -> tuple[str, list[Hop]]:
        """The stages with the weights of the caller's checkpoint, in one type. Notes why others are not."""
        same = []
        for hop in found.hops:
            if (difference := self._difference(hop)) is None:
                same.append(hop)
            else:
                found.left_out.append(f"{hop} has {difference}")

        def of(dtype: str) -> list[Hop]:
            return [hop for hop in same if hop._facts["dtype"] == precision_name(dtype, self.bits)]

        count, offered = self._checkpoint.layer_count, ("float32", "bfloat16", "float16")
        dtype = self.dtype or min(
            offered, key=lambda one: (len(missing(of(one), count)), one != self._checkpoint.dtype_name(None))
        )
        name = precision_name(dtype, self.bits)
        others = (hop for hop in same if hop._facts["dtype"] != name)
        found.left_out += [f"{hop} computes in {hop._facts['dtype'][:20]}, not in {name}" for hop in others]
        return dtype, of(dtype)

    def _difference(self, hop: Hop) -> str | None:
        checkpoint, origin = self._checkpoint, hop._facts.get("origin")
        if hop.layers.stop > checkpoint.layer_count:
            return "layers that the model lacks"
        if origin is not None and checkpoint.origin is not None:
            # Comparing the tensors would download the whole model.
            is_same = origin == checkpoint.origin or hop._facts.get("files") == checkpoint.file_hashes(
                hop.layers
            )
            return None if is_same else f"the weights of {str(origin)[:200]}, not of {checkpoint.origin}"
        own = [checkpoint.layer_digest(at, self._parameters) for at in hop.layers]
        other = [
            at for at, *two in zip(hop.layers, own, hop._facts["digests"], strict=True) if two[0] != two[1]
        ]
        return f"other weights in {text_of(other)}" if other else None
