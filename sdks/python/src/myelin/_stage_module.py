"""A stage, as a module in the model of its caller."""

from __future__ import annotations

import re
from functools import partial
from typing import Any

import torch

from . import _stage_autograd, payloads, sync
from ._stage_client import StageClient
from ._stage_loop import loop_error
from ._stage_parameters import LocalParameters
from .agent import Agent
from .errors import MyelinError

# With its prefix, the name is a message type of at most 64 bytes.
_NAME = re.compile(r"(?=.{1,48}$)[a-z0-9]+(?:-[a-z0-9]+)*")


class RemoteModule(torch.nn.Module):  # type: ignore[misc]
    """Calls the module that the agent ``to`` serves under the name.

    :param timeout: for each pass, in seconds. By default, one fails after 60 s without progress.
    :param local_parameters: fetch the parameters and buffers of the module, and let the stage compute with
        your values of them. You then train and save them like those of a local module. That is the default,
        unless the stage has an optimiser, which ``step`` uses, or does not let you read its weights.
    """

    def __init__(
        self,
        agent: Agent | sync.Agent,
        to: str,
        name: str,
        *,
        timeout: float | None = None,
        local_parameters: bool | None = None,
    ) -> None:
        super().__init__()
        self._client = StageClient(agent, to, checked_name(name), timeout)
        # Until train() or eval(), the module keeps the mode in which it was served, as a local one would.
        self._mode: bool | None = None
        self._has_passed = False
        is_local = self._client.offers_parameters() if local_parameters is None else local_parameters
        self._local = LocalParameters(self, self._client) if is_local else None
        if not is_local:
            # What a loop does to all parameters, such as freezing or clipping, shows in this one.
            self.stand_in = torch.nn.Parameter(torch.zeros(1))
            self.register_state_dict_post_hook(RemoteModule._after_saving)
            self.register_load_state_dict_pre_hook(RemoteModule._before_loading)

    def forward(self, /, *args: Any, **kwargs: Any) -> Any:
        if self._local is not None:
            forward = partial(self._local.forward, self, self._client)
            return _stage_autograd.call(self._client, self._mode, (args, kwargs), forward)[0]
        result, self.training = _stage_autograd.call(self._client, self._mode, (args, kwargs), self.stand_in)
        self._has_passed = True
        return result

    def train(self, mode: bool = True) -> RemoteModule:
        super().train(mode)
        self._mode = mode
        return self

    def step(self) -> None:
        """Makes a step with the optimiser of the stage, and clears your gradients there."""
        if self._local is not None:
            hint = "leave out step(), or pass optimizer= to serve"
            raise self._misuse(f"has its parameters here, where your own optimiser trains them; {hint}")
        self._client.step()

    def zero_grad(self, set_to_none: bool = True) -> None:
        """Clears your gradients. Without local parameters, they are at the stage, which the
        ``zero_grad`` of a parent module or an optimiser does not reach."""
        super().zero_grad(set_to_none)
        if self._local is None:
            self._client.zero_grad()

    def store_weights(self) -> None:
        """Replaces the weights of the stage with your local ones, for all its callers. It needs
        ``weights="writable"`` of ``serve``."""
        if self._local is None:
            raise self._misuse("has its weights already; store_weights() needs local_parameters=True")
        self._client.ask("store", self.state_dict())

    def extra_repr(self) -> str:
        return self._client.label

    def _after_saving(self, state: dict[str, Any], prefix: str, _: object) -> None:
        del state[f"{prefix}stand_in"]
        # The weights of a stage without an optimiser are still those that its program has loaded.
        if self._has_passed and self._client.facts.get("hasOptimizer"):
            raise loop_error(
                "STAGE_WEIGHTS_NOT_SAVED",
                f"state_dict() would lack the weights of {self._client.label}; save them in the program that "
                "serves it, and your own from named_parameters() and named_buffers()",
            )

    def _before_loading(self, state: dict[str, Any], prefix: str, *_: object) -> None:
        state[f"{prefix}stand_in"] = self.stand_in.detach()

    def _misuse(self, text: str) -> MyelinError:
        return MyelinError("STAGE_FAILED", f"{self._client.label} {text}", "usage")


def checked_name(name: str) -> str:
    name = payloads.type_name(name)
    if not _NAME.fullmatch(name):
        raise ValueError(f"a stage needs a name in kebab-case of up to 48 characters, not {name[:60]!r}")
    return name
