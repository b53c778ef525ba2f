"""A pass through the layers of a split model, as one node in the autograd graph of its caller."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

import torch

from .._stage_torch import version_of
from . import _wire as wire
from ._changes import Changes
from ._parameters import UnloadedParameter
from ._session import Session, Step


@dataclass
class Pass:
    """A forward pass that has run, with all that is needed to run it again at other stages."""

    session: Session | None
    """None if the pass has continued a cache."""
    step: Step
    changes: Changes
    outputs: wire.Tensors
    """With the hidden states of the last layer at the end."""


def attach(done: Pass, hidden: torch.Tensor) -> wire.Tensors:
    """The outputs of the pass, with gradients for its input and for the parameters of the layers."""
    trained = {name: one for name, one in done.changes.parameters.items() if one.requires_grad}
    outputs = _Layers.apply(done, list(trained), hidden, *trained.values())
    return dict(zip(done.outputs, outputs, strict=True))


class _Layers(torch.autograd.Function):  # type: ignore[misc]
    @staticmethod
    def forward(ctx: Any, done: Pass, names: list[str], *inputs: torch.Tensor) -> tuple[torch.Tensor, ...]:
        # Outputs that their own node holds would never be freed.
        ctx.done, ctx.names = replace(done, outputs={}), names
        ctx.devices = [one.device for one in inputs]
        # Autograd then notices if they are changed before the backward pass, or if that runs twice.
        ctx.save_for_backward(*(one for one in inputs if not isinstance(one, UnloadedParameter)))
        ctx.unloaded = [one for one in inputs if isinstance(one, UnloadedParameter)]
        ctx.versions = list(map(version_of, ctx.unloaded))
        return tuple(done.outputs.values())

    @staticmethod
    def backward(ctx: Any, *gradients: torch.Tensor) -> tuple[torch.Tensor | None, ...]:
        done: Pass = ctx.done
        if torch.is_grad_enabled():
            raise RuntimeError("a split model has no second derivatives; leave out create_graph=True")
        if (session := done.session) is None:
            raise RuntimeError(
                "a split model has no gradients through its cache; pass the whole text at once"
            )
        _ = ctx.saved_tensors
        if list(map(version_of, ctx.unloaded)) != ctx.versions:
            raise RuntimeError("a weight of the layers has been modified since the forward pass")
        (gradient,) = gradients
        step = Step({"wanted": ctx.names}, {wire.HIDDEN: gradient}, is_backward=True)

        def work(is_new: bool) -> wire.Tensors:
            if is_new:
                session.step(done.step, done.changes)
            return session.step(step, done.changes)

        found = session.attempt(work)
        session.close()
        results = [found.get(name) for name in (wire.HIDDEN, *ctx.names)]
        moved = (None if one is None else one.to(at) for one, at in zip(results, ctx.devices, strict=True))
        return None, None, *moved
