"""Masks, noise and receipts come from ``myelin learn guard``, a separate process, so they exist once."""

from __future__ import annotations

import json
import logging
import os
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._guard_process import LENGTHS, GuardLink, GuardProcess
from .errors import MyelinError

log = logging.getLogger("myelin")

# The parameters by which a task asks for masks or noise.
_HIDING = ("isMasked", "updateClip", "updateNoise", "exampleNoise")


class Guard:
    """Starts its process when a task needs it, or at once if the worker has demands of its own."""

    def __init__(
        self,
        private: bool = False,
        epsilon: float | None = None,
        fellows: Sequence[str] = (),
        account: str | os.PathLike[str] | None = None,
        *,
        per: str = "site",
        delta: float | None = None,
        whole_plan: bool = False,
        home: str | os.PathLike[str] | None = None,
        connect: Callable[[Sequence[str]], GuardLink] = GuardProcess,
    ) -> None:
        """Without an ``account``, the account of a budget lies in ``home``."""
        if epsilon is None and (per != "site" or delta is not None):
            raise MyelinError("CLI_USAGE", "per and delta describe a budget, so they need epsilon", "usage")
        if epsilon is not None and account is None and home is None:
            hint = "name a folder as account, or give the agent a home"
            raise MyelinError("CLI_USAGE", f"epsilon needs an account of what is spent; {hint}", "usage")
        self._connect = connect
        self._words = ["--private"] if private else []
        self._words += [] if epsilon is None else [f"--epsilon={epsilon}"]
        self._words += [f"--fellow={fellow}" for fellow in fellows]
        self._has_demands = bool(self._words)
        self._words += [] if account is None else [f"--home={os.path.expanduser(account)}"]
        self._is_needed = bool(self._words)
        self._words += [] if per == "site" else [f"--per={per}"]
        self._words += [] if delta is None else [f"--delta={delta}"]
        self._words += ["--whole-plan"] if whole_plan else []
        self._words += [] if home is None or account is not None else [f"--account={home}"]
        self._process: GuardLink | None = None
        self._keeps_weights = False
        self._weights_name: object = None

    async def prepare(self, *, checks_receipts: bool = False) -> None:
        """A token works once, so wrong demands or a damaged account must show before it is used."""
        if self._is_needed or checks_receipts:
            await self._start()

    def covers(self, parameters: Mapping[str, Any]) -> bool:
        """Whether the result of a task with these parameters may leave only through the guard."""
        return self._has_demands or any(name in parameters for name in _HIDING)

    async def call(
        self, call: str, body: bytes | bytearray | memoryview = b"", **fields: Any
    ) -> tuple[str, bytes]:
        """Returns the action and the body of what may be sent."""
        answer, result = await self.ask(call, body, **fields)
        return answer.get("action", ""), result

    async def ask(
        self,
        call: str,
        body: bytes | bytearray | memoryview = b"",
        *,
        weights_name: object = None,
        **fields: Any,
    ) -> tuple[dict[str, Any], bytes]:
        """The weights of a ``begin`` are not passed again if they have the ``weights_name`` of the last one.
        No peer may choose that name."""
        process = self._process or await self._start()
        if call == "begin":
            if self._keeps_weights and weights_name is not None and weights_name == self._weights_name:
                body, fields = b"", {**fields, "hasLastWeights": True}
            self._weights_name = weights_name
        header = json.dumps({"call": call, **fields}).encode()
        return await process.ask(LENGTHS.pack(len(header), len(body)) + header, body)

    async def close(self) -> None:
        process, self._process = self._process, None
        self._weights_name = None
        if process is not None:
            await process.close()

    async def _start(self) -> GuardLink:
        process = self._process = self._connect(self._words)
        greeting, _ = await process.ask()
        self._keeps_weights = greeting.get("keepsWeights", False)
        log.info("other workers can name this one as their fellow %s", greeting["agent"])
        return process
