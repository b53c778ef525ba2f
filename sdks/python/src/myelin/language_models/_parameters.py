"""Parameters whose values are read from the checkpoint when something first uses them.

The layers of a split model have these, so whatever walks the parameters finds them all. They take memory
only if an optimiser changes them, or if they are saved."""

from __future__ import annotations

import copy
import threading
from collections.abc import Callable, Iterator
from typing import Any

import torch
from torch import nn

Read = Callable[[], torch.Tensor]

_WITHOUT_VALUES = frozenset(
    [
        "size",
        "dim",
        "numel",
        "nelement",
        "element_size",
        "is_floating_point",
        "is_complex",
        "is_inference",
        "get_device",
        "requires_grad_",
        "__len__",
        "__hash__",
        "__dir__",
        "register_hook",
        "register_post_accumulate_grad_hook",
        "_has_compatible_shallow_copy_type",
    ]
)
_VIEWS = frozenset(["data", "T", "mT", "H", "mH", "real", "imag"])
_CONVERSIONS = frozenset(["to", "cpu", "cuda", "float", "bfloat16", "half"])
_lock = threading.RLock()


def unloaded(like: torch.Tensor, name: str, read: Read) -> UnloadedParameter:
    parameter = UnloadedParameter(_placeholder(like.shape, like.dtype, "cpu"))
    parameter.source = name, read
    return parameter


def _dispatch(cls: type, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
    def plainly(*given: Any) -> Any:
        return nn.Parameter.__torch_function__(function, types, given, kwargs or {})

    name = getattr(function, "__name__", "")
    first = args[0] if args and isinstance(args[0], _UNLOADED) else None
    if name in ("__get__", "__set__", "__delete__"):
        if getattr(function.__self__, "__name__", "") not in _VIEWS:
            return plainly(*args)
        # Module.to() assigns each parameter its own conversion.
        if name == "__set__" and first is not None and _is_view_of(args[1], first):
            return plainly(*args)
    elif first is not None and name in _WITHOUT_VALUES:
        return plainly(*args)
    elif first is not None and name == "detach":
        return _view(first, first.device)
    elif first is not None and name in _CONVERSIONS and not (kwargs or {}).get("copy"):
        sample = plainly(torch.empty(0, dtype=first.dtype, device=first.device), *args[1:])
        if (sample.dtype, sample.device) == (first.dtype, first.device):
            return first
        if sample.dtype == first.dtype and not torch.is_grad_enabled():
            return _view(first, sample.device)
    for one in _tensors([args, kwargs]):
        _load(one)
    return function(*args, **(kwargs or {}))


class UnloadedParameter(nn.Parameter):  # type: ignore[misc]
    """It becomes a plain ``nn.Parameter`` when it is loaded."""

    source: tuple[str, Read]
    __torch_function__: Any = classmethod(_dispatch)

    def __deepcopy__(self, memo: dict[int, Any]) -> UnloadedParameter:
        twin = memo[id(self)] = UnloadedParameter(_placeholder(self.shape, self.dtype, self.device))
        twin.__dict__.update(vars(self))
        twin.requires_grad_(self.requires_grad)
        return twin

    def __reduce_ex__(self, protocol: Any) -> Any:
        _load(self)
        return self.__reduce_ex__(protocol)

    def __repr__(self) -> str:
        _load(self)
        return repr(self)


class _UnloadedView(torch.Tensor):  # type: ignore[misc]
    """As in a ``state_dict``. Once it is loaded, it shares the memory of its parameter."""

    owner: torch.Tensor
    __torch_function__: Any = classmethod(_dispatch)

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        _load(self)
        return copy.deepcopy(self, memo)


_UNLOADED = (UnloadedParameter, _UnloadedView)


def _view(of: Any, device: torch.device) -> _UnloadedView:
    view: _UnloadedView = _placeholder(of.shape, of.dtype, device).as_subclass(_UnloadedView)
    view.owner = of.owner if isinstance(of, _UnloadedView) else of
    return view


def _is_view_of(value: Any, parameter: torch.Tensor) -> bool:
    return value is parameter or (isinstance(value, _UnloadedView) and value.owner is parameter)


def _load(tensor: Any) -> None:
    with _lock, torch.inference_mode(False):
        if isinstance(tensor, UnloadedParameter):
            values, kind, mark = tensor.source[1](), nn.Parameter, "source"
        elif isinstance(tensor, _UnloadedView):
            _load(tensor.owner)
            values, kind, mark = tensor.owner.detach(), torch.Tensor, "owner"
        else:
            return
        assign = torch.Tensor.data.__set__
        nn.Parameter.__torch_function__(assign, (), (tensor, values.to(tensor.device)), {})
        tensor.__class__ = kind
        delattr(tensor, mark)


def _placeholder(shape: torch.Size, dtype: torch.dtype, device: Any) -> torch.Tensor:
    """If anything should read it without asking, the result is NaN and not plausible."""
    with torch.inference_mode(False):
        return torch.full((), torch.nan, dtype=dtype, device=device).expand(shape)


def _tensors(value: Any) -> Iterator[torch.Tensor]:
    if isinstance(value, torch.Tensor):
        yield value
    elif isinstance(value, (list, tuple, dict)):
        for one in value.values() if isinstance(value, dict) else value:
            yield from _tensors(one)
