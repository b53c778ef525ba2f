"""What stages need of PyTorch, and for which it has no public function. No other file of the stages uses
its private names."""

from __future__ import annotations

from typing import Any

import torch

from .errors import MyelinError


def keeps_graph() -> bool:
    """Whether the running backward pass has ``retain_graph=True``."""
    return bool(_private(torch, "_C._autograd._get_current_graph_task_keep_graph")())


def will_execute(node: Any) -> bool:
    """Whether the running backward pass reaches a node. ``autograd.grad`` leaves some out."""
    return bool(_private(torch, "_C._will_engine_execute_node")(node))


def is_in_backward_pass() -> bool:
    """A forward pass is in one when activation checkpointing repeats it."""
    return bool(_private(torch, "_C._current_graph_task_id")() != -1)


def version_of(tensor: torch.Tensor) -> int:
    """A number that grows when the tensor is changed in place. One of ``inference_mode`` has none."""
    return 0 if tensor.is_inference() else int(_private(tensor, "_version"))


def _private(owner: Any, path: str) -> Any:
    try:
        for name in path.split("."):
            owner = getattr(owner, name)
    except AttributeError:
        text = (
            f"stages need {path}, which PyTorch {torch.__version__} lacks; "
            'upgrade myelin, or run: pip install "torch>=2.5,<2.17"'
        )
        raise MyelinError("STAGE_FAILED", text, "usage") from None
    return owner
