"""The caller's side of a session: its commands, and the move to other stages after a failure."""

from __future__ import annotations

import logging
import time
import weakref
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from .._stage_client import StageLost
from ..errors import MyelinError
from . import _wire as wire
from ._chain import Chain, HopFailed
from ._changes import Changes
from ._directory import Directory
from ._overrides import Overrides, layer_of
from ._route import Hop

log = logging.getLogger("myelin")

Result = TypeVar("Result")

# How often one call may lose the same stage, which may be back at once after a reset connection.
_LOSSES_MAX = 3
# A command that waits for its input holds a part of the caller's window, which may be needed to carry that
# input. So larger tensors go ahead, in a request that is answered at once.
_WAITING_BYTES_MAX = 16 << 10


@dataclass
class Step:
    about: dict[str, Any]
    entering: wire.Tensors
    """For the stage that begins."""
    common: wire.Tensors = field(default_factory=dict)
    """For all stages."""
    is_backward: bool = False


class Session:
    """It holds nothing that the caller could not send again, so closing it only frees memory."""

    def __init__(self, directory: Directory, silence_seconds: float, layers: range | None = None) -> None:
        """:param layers: by default all."""
        self._directory = directory
        self._layers = layers
        self._silence_seconds = silence_seconds
        self._chain: Chain | None = None
        self._closing: Callable[[], object] = lambda: None
        self._sent: object = None

    @property
    def is_open(self) -> bool:
        return self._chain is not None and not self._chain.is_closed

    def close(self) -> None:
        self._chain = None
        self._closing()

    def attempt(self, work: Callable[[bool], Result], lasting: Changes | None = None) -> Result:
        """Repeats the work until it has succeeded on one route. Its argument says whether the stages have
        nothing of this session yet.

        :param lasting: the changes of its first step, unless a training is about to change them again. The
            stages keep them for later sessions.
        """
        failures: list[HopFailed] = []
        while True:
            try:
                if self._chain is not None:
                    self._chain.raise_if_lost()
                is_new = self._chain is None or self._chain.is_closed
                if is_new:
                    self._open(self._route(failures), lasting)
                return work(is_new)
            except HopFailed as failure:
                self.close()
                failures.append(failure)
            except BaseException:
                self.close()
                raise

    def _route(self, failures: list[HopFailed]) -> list[Hop]:
        directory, avoided = self._directory, [one.hop for one in failures]
        if not failures:
            return self._within(directory.route)
        last = failures[-1]
        is_lost = isinstance(last.error, StageLost)
        if avoided.count(last.hop) >= (_LOSSES_MAX if is_lost else 2):
            raise last.error from None
        if (route := directory.route_without(avoided)) is None:
            try:
                route = directory.search(directory.wait if is_lost else 0, avoided)
            except StageLost as error:
                raise (
                    StageLost(f"{last.error.message}; {error.message}") if is_lost else last.error
                ) from None
        if last.hop in self._within(route):
            if not is_lost:
                raise last.error from None
            time.sleep(avoided.count(last.hop) - 1)
        log.warning("%s; the model goes on with %s", last.error.message, " and ".join(map(str, route)))
        return self._within(route)

    def _within(self, route: list[Hop]) -> list[Hop]:
        if (own := self._layers) is None:
            return route
        parts = (range(max(hop.layers.start, own.start), min(hop.layers.stop, own.stop)) for hop in route)
        return [replace(hop, layers=part) for hop, part in zip(route, parts, strict=True) if part]

    def _open(self, route: list[Hop], lasting: Changes | None) -> None:
        self.close()
        overrides = Overrides() if lasting is None else lasting.overrides()
        digests = [own.digest() if (own := overrides.within(hop.layers)).tensors else None for hop in route]

        async def opened() -> Chain:
            return await Chain(self._directory.agent, route, digests, self._silence_seconds).open()

        chain = self._directory.run(opened)
        self._chain, self._closing, self._sent = chain, weakref.finalize(self, chain.close), None

    def step(self, step: Step, changes: Changes) -> wire.Tensors:
        """Call it within ``attempt``."""
        chain = self._chain
        assert chain is not None
        chain.steps += 1
        overrides = changes.overrides() if changes.version != self._sent else None
        commands = []
        for at, hop in enumerate(chain.route):
            about, given = {"s": chain.ids[at], "n": chain.steps, **step.about}, dict(step.common)
            if begins := at == (len(chain.route) - 1 if step.is_backward else 0):
                given |= step.entering
            if "wanted" in about:
                about["wanted"] = [name for name in about["wanted"] if layer_of(name) in hop.layers]
            if overrides is not None and not (chain.steps == 1 and chain.has_overrides[at]):
                own = overrides.within(hop.layers)
                about, given = about | {"overrides": own.outline()}, given | own.tensors
            if begins or wire.size_of(given) <= _WAITING_BYTES_MAX:
                commands.append([wire.encode(about, given)])
            else:
                commands.append([wire.encode({"s": about["s"], "ahead": True}, given), wire.encode(about)])
        self._sent = changes.version
        wants_all = step.is_backward or step.about.get("wantsEach", False)
        found = self._directory.run(lambda: chain.step(commands, step.is_backward, wants_all))
        if found[wire.HIDDEN].shape != step.entering[wire.HIDDEN].shape:
            raise MyelinError("STAGE_FAILED", "the stages have answered with another shape", "protocol")
        return found
