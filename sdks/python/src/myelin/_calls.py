"""The methods of features, with MessagePack in both directions (spec/sdk-protocol.md)."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any, Generic, TypeVar

from . import _frames as f
from . import _msgpack
from ._link import CREDIT_PART, Link

Item = TypeVar("Item")
Other = TypeVar("Other")

MISSING: Any = object()
"""The default of a parameter for which None is a value."""

_DEPTH_MAX = 32


async def call(link: Link, method: str, params: Mapping[str, Any]) -> Any:
    """Returns the result of a method. Cancelling the task aborts it at the agent."""
    link = await link.reached()
    numbered: Flow[Any] = Flow(link, _same)
    result = await _begin(f.CALL, method, params, numbered)
    link.forget_channel(numbered.id)
    return _msgpack.decode(bytes(result))


async def follow(
    link: Link, method: str, params: Mapping[str, Any], make: Callable[[Any], Item]
) -> Flow[Item]:
    """Returns when a method that streams has begun. ``make`` turns each of its values into an item."""
    flow = Flow(await link.reached(), make)
    await _begin(f.FOLLOW, method, params, flow)
    return flow


class Caller:
    """What the generated class ``Methods`` needs. A name such as ``if_`` stands for ``if``."""

    def __init__(self, link: Callable[[], Link]) -> None:
        self._link = link

    async def _call(self, method: str, values: Mapping[str, Any] | None = None, /, **params: Any) -> Any:
        return await call(self._link(), method, _sent(values, params))

    async def _follow(self, method: str, /, **params: Any) -> Flow[Any]:
        return await follow(self._link(), method, _sent(None, params), _same)


def _sent(values: Mapping[str, Any] | None, params: Mapping[str, Any]) -> dict[str, Any]:
    sent = {name: value for name, value in (values or {}).items() if value is not MISSING}
    return sent | {name.rstrip("_"): value for name, value in params.items() if value is not None}


def given(**params: Any) -> dict[str, Any]:
    """Leaves out the parameters that are None. Add a value that may be None afterwards."""
    return {name: value for name, value in params.items() if value is not None}


def milliseconds(seconds: float | None) -> int | None:
    if seconds is None:
        return None
    if not hasattr(seconds, "__float__"):
        raise TypeError(f"a time must be a number of seconds, not {type(seconds).__name__}")
    if not 0 <= seconds < float("inf"):
        raise ValueError(f"a time must be a number of seconds from 0, not {seconds}")
    return max(1, round(seconds * 1000))


def _has_surrogate(text: str) -> bool:
    """Encoding finds it several times faster than a search."""
    try:
        text.encode()
    except UnicodeEncodeError:
        return True
    return False


def exact(value: Any, depth: int = 0) -> Any:
    """Returns a value of a user, or raises TypeError or ValueError if it would not read back equal."""
    if isinstance(value, str):
        if not value.isascii() and _has_surrogate(value):
            raise ValueError("a text contains half of a surrogate pair; store it as bytes")
    elif isinstance(value, int):
        if not -(2**63) <= value < 2**64:
            raise ValueError("an integer can have at most 64 bits; store it as a text")
    elif isinstance(value, (list, dict)):
        if depth >= _DEPTH_MAX:
            raise ValueError(f"the value has more than {_DEPTH_MAX} levels, or contains itself")
        for item in _checked_values(value) if isinstance(value, dict) else value:
            exact(item, depth + 1)
    elif isinstance(value, tuple):
        raise TypeError("a tuple would come back as a list; use a list")
    elif value is not None and not isinstance(value, (float, bytes, bytearray, _msgpack.Extension)):
        kinds = "None, bool, int, float, str, bytes, list or dict"
        raise TypeError(f"a value cannot contain {type(value).__name__}; use {kinds}")
    return value


class Flow(Generic[Item]):
    """The values of a method, for ``async for``. The method waits while you do not read."""

    def __init__(self, link: Link, make: Callable[[Any], Item]) -> None:
        self.id = 0
        self.link = link
        self._make = make
        self._payloads: deque[tuple[f.Buffer, int]] = deque()
        self._owed = 0
        self._changed = asyncio.Event()
        self._is_ended = False
        self._error: Exception | None = None

    def arrived(
        self, op: int, number: int, peer: str, type: str, options: bytes, payload: f.Buffer, size: int
    ) -> None:
        self._payloads.append((payload, size))
        self._changed.set()

    def ended(self, error: Exception | None) -> None:
        self._is_ended, self._error = True, error
        self._changed.set()

    def _mapped(self, make: Callable[[Item], Other]) -> Flow[Other]:
        """Returns this flow, whose values ``make`` turns into items from now on."""
        mapped: Flow[Any] = self
        mapped._make = make
        return mapped

    def __aiter__(self) -> Flow[Item]:
        return self

    async def __anext__(self) -> Item:
        await self.ready()
        if not self._payloads:
            raise self._error or StopAsyncIteration
        payload, size = self._payloads.popleft()
        self._owed += size
        if self._owed >= CREDIT_PART and not self._is_ended:
            self.link.credit(self.id, self._owed)
            self._owed = 0
        return self._make(_msgpack.decode(bytes(payload)))

    async def next(self, timeout: float | None = None) -> Item | None:
        """The next item, or None if there is none within ``timeout`` seconds or the flow has ended."""
        if not self._payloads and not self._is_ended:
            try:
                await asyncio.wait_for(self.ready(), timeout)
            except asyncio.TimeoutError:
                return None
        # Another task may have taken what has arrived.
        return await anext(self, None) if self._payloads or self._is_ended else None

    @property
    def is_ended(self) -> bool:
        return self._is_ended

    async def ready(self) -> None:
        """Waits for a value or the end. It takes nothing, so a timeout around it loses nothing."""
        while not self._payloads and not self._is_ended:
            self._changed.clear()
            await self._changed.wait()

    def close(self) -> None:
        """Aborts the method, and drops what has not been read."""
        if not self._is_ended:
            self.link.close_channel(self.id)
        self._payloads.clear()
        self.ended(None)

    async def aclose(self) -> None:
        self.close()

    async def __aenter__(self) -> Flow[Item]:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


async def _begin(op: int, method: str, params: Mapping[str, Any], flow: Flow[Any]) -> f.Buffer:
    payload = _msgpack.encode(dict(params))
    _, answer = await flow.link.call(op, type=method, payload=payload, flags=f.PACKED_FLAG, channel=flow)
    return answer[2]


def _checked_values(mapping: dict[Any, Any]) -> Any:
    for key in mapping:
        if not isinstance(key, str):
            raise TypeError(f"the keys of a dict must be texts, not {type(key).__name__}")
        if exact(key) == "__proto__":
            raise ValueError('"__proto__" cannot be a key')
    return mapping.values()


def _same(value: Any) -> Any:
    return value
