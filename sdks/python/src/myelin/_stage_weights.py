"""The weights of a served module, as far as its callers may read and replace them, and the copies with
which the stage computes for callers that train their own."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, TypeVar

import torch

from ._stage_callers import Caller
from ._stage_layout import describe, tensors_of
from ._stage_torch import version_of
from ._stage_values import Fault, Outcome, flatten

Access = Literal["private", "readable", "writable"]
Result = TypeVar("Result")
Copy = dict[str, tuple[str | None, torch.Tensor]]
"""A caller's tensors by name, each with the tag that the caller has given to its value."""


class Weights:
    def __init__(self, module: torch.nn.Module, access: Access) -> None:
        self.access = access
        self.copies: dict[tuple[Caller, str], Copy] = {}
        self.module = module
        self.bytes = sum(one.nbytes for one in set(tensors_of(module).values()) if not one.is_sparse)

    def require_readable(self) -> None:
        if self.access == "private":
            raise Fault('its weights are private; pass weights="readable" to serve')

    def describe(self) -> Outcome:
        self.require_readable()
        value, found = flatten(describe(self.module))
        return {"value": value}, found

    def store(self, state: Mapping[str, Any]) -> None:
        if self.access != "writable":
            raise Fault('its callers may not replace its weights; pass weights="writable" to serve')
        # A failure halfway would leave a mixture.
        _require_fit(state, self.module.state_dict())
        self.module.load_state_dict(state, strict=False)

    def update(self, caller: Caller, own: dict[str, Any], sent: Sequence[torch.Tensor]) -> Copy:
        """Brings a copy to the values that a call names."""
        served, given = tensors_of(self.module), dict(zip(own["sent"], sent, strict=True))
        _require_fit(given, served)
        copy = self.copies.setdefault((caller, own["id"]), {})
        for name, tensor in given.items():
            _, old = copy.get(name, (None, None))
            if old is None:
                copy[name] = own["tags"][name], tensor.to(served[name].device)
            elif old.dtype != tensor.dtype:
                raise Fault("the type of a weight has changed", "types")
            else:
                # In place, so that batches in flight hold no older values, and autograd checks them.
                is_same = old.equal(tensor.to(old.device))
                copy[name] = own["tags"][name], old if is_same else old.copy_(tensor)
        if {name: tag for name, (tag, _) in copy.items()} != own["tags"]:
            raise Fault("it lacks some of your weights", "weights")
        return copy


class Substitute:
    """Puts the values of a caller in place of the module's own, for the two passes of one batch."""

    def __init__(self, module: torch.nn.Module, copy: Copy, needs: Sequence[str]) -> None:
        buffers = dict(module.named_buffers(remove_duplicate=False))
        self._runner = _Runner(module)
        self._copy = copy
        # BatchNorm changes its buffers without a new version, so they are compared with the originals.
        self._buffers = buffers.keys() & copy.keys()
        self._values = {n: one.clone() if n in buffers else one.detach() for n, (_, one) in copy.items()}
        self.leaves = [self._values[name].requires_grad_() for name in needs]
        self.changed: dict[str, torch.Tensor] = {}
        """What the forward pass has changed, as running statistics."""

    @property
    def shared(self) -> list[torch.Tensor]:
        """The memory that belongs to the copy, and not to the batch."""
        return [one for _, one in self._copy.values()]

    @property
    def buffers(self) -> list[torch.Tensor]:
        return [self._values[name] for name in self._buffers]

    def run(self, work: Callable[[], Result]) -> Result:
        values = {f"module.{name}": one for name, one in self._values.items()}
        result: Result = torch.func.functional_call(self._runner, values, (work,), tie_weights=False)
        return result

    def forward(self, work: Callable[[], Result]) -> Result:
        def watched() -> Result:
            before = {name: self._mark(one) for name, one in self._values.items()}
            result = work()
            for name, one in tensors_of(self._runner.module).items():
                if name in self._buffers and not one.equal(self._copy[name][1]):
                    self.changed[name] = one
                elif name in before and name not in self._buffers and self._mark(one) != before[name]:
                    self.changed[name] = one
                    self._copy[name] = None, self._copy[name][1]
            return result

        return self.run(watched)

    def _mark(self, tensor: torch.Tensor) -> tuple[int, str]:
        """A change through ``data``, as of a codebook in training, shows only in the values."""
        total = tensor.detach().sum().item() if self._runner.module.training else None
        return version_of(tensor), repr(total)


class _Runner(torch.nn.Module):  # type: ignore[misc]
    """``functional_call`` only calls a module, but a backward pass needs the caller's values too: a module
    with activation checkpointing computes its forward pass again."""

    def __init__(self, module: torch.nn.Module) -> None:
        super().__init__()
        self.module = module

    def forward(self, work: Callable[[], Any]) -> Any:
        return work()


def _require_fit(given: Mapping[str, Any], served: Mapping[str, Any]) -> None:
    for name, one in given.items():
        if name not in served or getattr(one, "shape", None) != getattr(served[name], "shape", None):
            raise Fault(f"its module has no tensor {str(name)[:80]!r} of that shape")
