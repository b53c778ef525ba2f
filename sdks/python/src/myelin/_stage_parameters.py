"""The parameters that a caller trains itself. A forward pass carries those whose values the stage lacks."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from typing import Any

import torch

from . import _stage_layout
from ._stage_client import StageClient, WeightsMissing
from ._stage_context import set_random_state
from ._stage_values import restore
from .errors import MyelinError


class LocalParameters:
    def __init__(self, root: torch.nn.Module, client: StageClient) -> None:
        answer, found = client.ask("describe")
        layout = restore(answer["value"], found)
        _stage_layout.build(root, layout)
        self._layout = {"parts": layout["parts"]}
        self._structure = _stage_layout.structure_of(root, layout)
        self._served_modes = {name: part.training for name, part in root.named_modules()}
        # The values of the last pass with their tags. A tensor's version would miss changes through ``data``.
        self._last: dict[str, tuple[str, torch.Tensor]] = {}
        self._tags_at_stage: dict[str, str] = {}

    def forward(
        self, root: torch.nn.Module, client: StageClient, about: dict[str, Any], inputs: Sequence[Any]
    ) -> tuple[dict[str, Any], list[Any], list[torch.Tensor]]:
        """Returns the answer, its outputs, and the parameters that get gradients from them."""
        self._require_structure(root, client)
        tensors = _stage_layout.tensors_of(root)
        values = {name: self._tagged(name, one) for name, one in tensors.items()}
        needs = [name for name, one in tensors.items() if about["isKept"] and one.requires_grad]
        device = next((one.device.type for one in (*inputs, *tensors.values())), "cpu")
        tags = {name: tag for name, (tag, _) in values.items()}
        own = {
            "id": client.id,
            "tags": tags,
            "needs": needs,
            "modes": self._modes(root, about["isTraining"]),
            "autocast": str(torch.get_autocast_dtype(device)) if torch.is_autocast_enabled(device) else None,
        }

        def send(names: list[str]) -> tuple[dict[str, Any], list[Any]]:
            given = [*inputs, *(values[name][1] for name in names), torch.get_rng_state()]
            return client.forward({**about, "own": {**own, "sent": names}}, given)

        try:
            answer, results = send([n for n, tag in tags.items() if self._tags_at_stage.get(n) != tag])
        except WeightsMissing:
            answer, results = send(list(values))
        self._tags_at_stage = {n: tag for n, tag in tags.items() if n not in answer["changed"]}
        count = len(answer["needs"])
        *changed, random_state = results[count:]
        for name, value in zip(answer["changed"], changed, strict=True):
            if value.shape != tensors[name].shape:
                text = f"{client.label} has changed the shape of {name!r}, which needs local_parameters=False"
                raise MyelinError("STAGE_FAILED", text, "usage")
            tensors[name].detach().copy_(value)
        if random_state is not None:
            set_random_state(random_state)
        return answer, results[:count], [tensors[name] for name in needs]

    def _tagged(self, name: str, tensor: torch.Tensor) -> tuple[str, torch.Tensor]:
        last = self._last.get(name)
        is_alike = last is not None and (last[1].dtype, last[1].device) == (tensor.dtype, tensor.device)
        if last is None or not is_alike or not last[1].equal(tensor):
            last = self._last[name] = secrets.token_hex(6), tensor.detach().clone()
        return last

    def _modes(self, root: torch.nn.Module, is_training: bool | None) -> dict[str, bool]:
        """The submodules whose mode the caller has set apart from that of the whole."""
        return {
            name: part.training
            for name, part in root.named_modules()
            if part.training != (self._served_modes[name] if is_training is None else is_training)
        }

    def _require_structure(self, root: torch.nn.Module, client: StageClient) -> None:
        found = _stage_layout.structure_of(root, self._layout)
        if found != self._structure:
            name = next(n for n in (*found, *self._structure) if found.get(n, 0) != self._structure.get(n, 0))
            text = (
                f"{client.label} computes the module that it serves, and cannot follow your change of "
                f"{name!r}; add, replace and configure layers before serve"
            )
            raise MyelinError("STAGE_FAILED", text, "usage")
