"""One call of a stage, as a node in the autograd graph of its caller."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Sequence
from typing import Any

import torch

from ._stage_client import StageClient
from ._stage_loop import loop_error
from ._stage_torch import is_in_backward_pass, keeps_graph, will_execute
from ._stage_values import flatten, restore

Forward = Callable[[dict[str, Any], Sequence[Any]], tuple[dict[str, Any], list[Any], list[Any]]]
"""A forward pass with the caller's own parameters. It also returns those that get gradients."""


def call(
    client: StageClient, is_training: bool | None, arguments: Any, parameters: Forward | torch.nn.Parameter
) -> tuple[Any, bool]:
    """Returns the result of the module, and whether it was in training mode.

    :param parameters: the pass with local ones, or the one that stands for those at the stage.
    """
    value, inputs = flatten(arguments)
    is_kept = torch.is_grad_enabled()
    needs = [is_kept and one.requires_grad for one in inputs]
    about = {"value": value, "needs": needs, "isKept": is_kept, "isTraining": is_training}
    stand_in = parameters if isinstance(parameters, torch.Tensor) else None
    answer, outputs, local = (
        (*client.forward(about, inputs), []) if stand_in is not None else parameters(about, inputs)
    )
    if stand_in is not None and is_in_backward_pass() and answer.get("hasDrawn", answer["isTraining"]):
        raise loop_error(
            "STAGE_DRAWS_AGAIN",
            f"activation checkpointing repeats the pass of {client.label}, which draws other random numbers "
            "then, as for dropout; leave the stage out of the checkpoint",
        )
    if inputs:
        outputs = [one.to(inputs[0].device) for one in outputs]
    if is_kept and any(answer["needs"]):
        # Its node tells whether a backward pass asks for the gradients of the stage's parameters.
        link = torch.empty(0) if stand_in is None else stand_in.clone()
        outputs = _Remote.apply(client, answer, (outputs, stand_in), link, *inputs, *local)
    return restore(answer["value"], outputs), answer["isTraining"]


class _Remote(torch.autograd.Function):  # type: ignore[misc]
    @staticmethod
    def forward(
        ctx: Any,
        client: StageClient,
        answer: dict[str, Any],
        untracked: tuple[list[Any], torch.Tensor | None],
        parameters: Any,
        *inputs: Any,
    ) -> tuple[Any, ...]:
        outputs, ctx.stand_in = untracked
        ctx.client, ctx.batch, ctx.run = client, answer["batch"], answer["run"]
        ctx.parameters, ctx.devices = parameters.grad_fn, [one.device for one in inputs]
        ctx.is_nested = is_in_backward_pass()
        ctx.release = weakref.finalize(ctx, client.dropped.append, answer["batch"])
        if ctx.parameters is None:
            # Activation checkpointing repeats a pass only if it has saved something. A local module would
            # be repeated, and would update its running statistics again.
            ctx.save_for_backward(parameters)
        ctx.set_materialize_grads(False)
        ctx.mark_non_differentiable(
            *(o for o, needs in zip(outputs, answer["needs"], strict=True) if not needs)
        )
        return tuple(outputs)

    @staticmethod
    def backward(ctx: Any, *gradients: Any) -> tuple[Any, ...]:
        if torch.is_grad_enabled():
            raise RuntimeError(f"{ctx.client.label} has no second derivatives; leave out create_graph=True")
        if ctx.parameters is None:
            _ = ctx.saved_tensors
        is_kept, accumulates = keeps_graph(), ctx.parameters is not None and will_execute(ctx.parameters)
        about = {"batch": ctx.batch, "isKept": is_kept, "accumulates": accumulates}
        loop = ctx.client.loop if accumulates else None
        if loop is not None:
            loop.before_backward(ctx.client.facts, ctx.is_nested, ctx.stand_in)
        answer, results = ctx.client.backward(ctx.run, about, gradients)
        if loop is not None:
            loop.after_backward(ctx.stand_in, float(answer.get("norm", 0)))
        if not is_kept:
            ctx.release.detach()
        moved = [None if one is None else one.to(at) for one, at in zip(results, ctx.devices, strict=True)]
        return None, None, None, None, *moved
