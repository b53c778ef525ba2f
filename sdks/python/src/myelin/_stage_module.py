"""A stage, as a module in the model of its caller."""

from __future__ import annotations

import re
from functools import partial
from typing import Any

import torch

from . import _stage_autograd, payloads, sync
from ._stage_client import StageClient
from ._stage_loop import LOCAL_PARAMETERS
from ._stage_parameters import LocalParameters
from .agent import Agent
from .errors import MyelinError

# With its prefix, the name is a message type of at most 64 bytes.
_NAME = re.compile(r"(?=.{1,48}$)[a-z0-9]+(?:-[a-z0-9]+)*")


class RemoteModule(torch.nn.Module):  # type: ignore[misc]
    """Calls the module that the agent ``to`` serves under the name.

    :param timeout: for each pass, in seconds. By default, one fails after 60 s without progress.
    :param local_parameters: fetch the parameters and buffers of the module, and let the stage compute with
        your values of them. You then train and save them like those of a local module. It needs
        ``weights="readable"`` of ``serve``. By default, they stay at the stage, and ``step`` trains them.
    """

    def __init__(
        self,
        agent: Agent | sync.Agent,
        to: str,
        name: str,
        *,
        timeout: float | None = None,
        local_parameters: bool = False,
    ) -> None:
        super().__init__()
        self._client = StageClient(agent, to, checked_name(name), timeout)
        # Until train() or eval(), the module keeps the mode in which it was served, as a local one would.
        self._mode: bool | None = None
        self._local = LocalParameters(self, self._client) if local_parameters else None
        self.register_state_dict_pre_hook(RemoteModule._before_saving)

    def forward(self, /, *args: Any, **kwargs: Any) -> Any:
        if self._local is not None:
            forward = partial(self._local.forward, self, self._client)
            return _stage_autograd.call(self._client, self._mode, (args, kwargs), forward)[0]
        result, self.training = _stage_autograd.call(self._client, self._mode, (args, kwargs), None)
        return result

    def train(self, mode: bool = True) -> RemoteModule:
        super().train(mode)
        self._mode = mode
        return self

    def step(self) -> None:
        """Makes a step with the optimiser of the stage, and clears your gradients there."""
        if self._local is not None:
            raise self._misuse(
                "is trained by your own optimiser with local_parameters=True; leave out step()"
            )
        self._client.step()

    def zero_grad(self, set_to_none: bool = True) -> None:
        """Clears your gradients. Without ``local_parameters``, they are at the stage, which the
        ``zero_grad`` of a parent module or an optimiser does not reach."""
        if self._local is not None:
            super().zero_grad(set_to_none)
        else:
            self._client.zero_grad()

    def store_weights(self) -> None:
        """Replaces the weights of the stage with your local ones, for all its callers. It needs
        ``weights="writable"`` of ``serve``."""
        if self._local is None:
            raise self._misuse("has its weights already; store_weights() needs local_parameters=True")
        self._client.ask("store", self.state_dict())

    def extra_repr(self) -> str:
        return self._client.label

    def _before_saving(self, *_: object) -> None:
        # The weights of a stage without an optimiser are still those that its program has loaded.
        if self._local is None and self._client.facts.get("hasOptimizer"):
            self._client.program.warn_once(
                "STAGE_WEIGHTS_NOT_SAVED",
                f"state_dict() lacks the weights of {self._client.label}; save them in the program that "
                f"serves it, or {LOCAL_PARAMETERS}",
            )

    def _misuse(self, text: str) -> MyelinError:
        return MyelinError("STAGE_FAILED", f"{self._client.label} {text}", "usage")


def checked_name(name: str) -> str:
    name = payloads.type_name(name)
    if not _NAME.fullmatch(name):
        raise ValueError(f"a stage needs a name in kebab-case of up to 48 characters, not {name[:60]!r}")
    return name
