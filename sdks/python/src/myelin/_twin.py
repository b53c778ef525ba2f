"""Blocking twins of asyncio objects, for ``myelin.sync``.

Whatever ``myelin.Agent`` offers has a twin without further code, and so has each object of this package
that comes from it and has a coroutine method, ``__aiter__`` or ``__aenter__``:

- A method runs in the agent's event loop, and blocks until its result is there.
- ``async for`` becomes ``for``, ``async with`` becomes ``with``, and ``aclose`` is also ``close``.
- A function that is passed to a method runs outside that loop, gets twins as arguments, and may call the
  agent. The method gets a coroutine function in its place, or an asynchronous generator function for a
  generator function. So it has to await what its callbacks return.

A declaration adds the types, and makes a twin for a class that has none of those marks::

    class Shelf(Twin[shelves.Shelf], of=shelves.Shelf):
        get = blocking(shelves.Shelf.get)
        watch = blocking(shelves.Shelf.watch, Iterator[Change])  # if the result is a twin itself

    class Agent(Twin[agent.Agent]):
        shelves: Shelves
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar, overload

from ._callbacks import Callbacks
from ._loop import Loop
from .errors import AgentGone

Inner = TypeVar("Inner")
Result = TypeVar("Result")
Self = TypeVar("Self")
Arguments = ParamSpec("Arguments")

_END = object()
_declared: dict[type, Callable[[Bridge, Any], Any]] = {}


def declare(of: type, make: Callable[[Bridge, Any], Any]) -> None:
    """Names what makes the twins of a class and of its subclasses."""
    _declared[of] = make
    _maker.cache_clear()


@functools.lru_cache(maxsize=512)
def _maker(kind: type) -> Callable[[Bridge, Any], Any] | None:
    for base in kind.__mro__:
        if base in _declared:
            return _declared[base]
    if hasattr(kind, "__aiter__") or hasattr(kind, "__aenter__"):
        return Twin
    is_ours = kind.__module__.startswith(f"{__package__}.")
    return Twin if is_ours and inspect.getmembers(kind, _is_asynchronous) else None


def _is_asynchronous(function: object) -> bool:
    return inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)


class Bridge(Loop):
    """The event loop of a blocking agent, and what crosses between it and the program."""

    def __init__(self) -> None:
        super().__init__("myelin")
        self.callbacks = Callbacks()

    def call(self, function: Callable[..., Any], /, *args: Any, **options: Any) -> Any:
        """Calls a function of any kind in the loop, and returns the twin of its result."""

        async def call() -> Any:
            result = function(*map(self._inner, args), **{k: self._inner(v) for k, v in options.items()})
            return await result if inspect.iscoroutine(result) or asyncio.isfuture(result) else result

        return self.twin(self.run(call()))

    def twin(self, value: Any) -> Any:
        kind: type = type(value)
        if kind in (list, tuple) and value and _maker(value[0].__class__) is not None:
            return kind(map(self.twin, value))
        make = _maker(kind)
        return value if make is None else make(self, value)

    def _inner(self, value: Any) -> Any:
        if isinstance(value, Twin):
            return value._inner
        # A model or a class can be called too, but is not a callback by that alone.
        is_callback = inspect.isroutine(value) or isinstance(value, functools.partial)
        return self.callback(value) if is_callback else value

    def callback(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """What the loop calls in place of a function of the program. Calls may overlap."""

        def bound(args: tuple[Any, ...], options: dict[str, Any]) -> Callable[[], Any]:
            twins = {name: self.twin(value) for name, value in options.items()}
            return functools.partial(function, *map(self.twin, args), **twins)

        async def call(*args: Any, **options: Any) -> Any:
            if inspect.iscoroutinefunction(function):
                return await self.callbacks.wait(bound(args, options)())
            return await self.callbacks.call(bound(args, options))

        async def generate(*args: Any, **options: Any) -> AsyncIterator[Any]:
            async with contextlib.aclosing(self.callbacks.parts(bound(args, options)())) as parts:
                async for part in parts:
                    yield part

        is_generator = inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function)
        return generate if is_generator else call

    def discard(self, items: AsyncIterator[Any]) -> None:
        """Closes a generator. The collector may call this in any thread, so it does not wait."""
        if inspect.isasyncgen(items):
            with contextlib.suppress(AgentGone):
                self.submit(_close(items))

    def stop(self, *, waits: bool = True) -> None:
        super().stop(waits=waits)
        callbacks, self.callbacks = self.callbacks, Callbacks()
        callbacks.close()

    def forked(self) -> None:
        super().forked()
        self.callbacks = Callbacks()


class Twin(Generic[Inner]):
    """An asyncio object for programs without asyncio."""

    def __init_subclass__(cls, of: type | None = None) -> None:
        super().__init_subclass__()
        if of is not None:
            declare(of, cls)

    def __init__(self, bridge: Bridge, inner: Inner) -> None:
        self._bridge = bridge
        self._inner = inner

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        if name == "close" and not hasattr(self._inner, name):
            name = "aclose"
        value = getattr(self._inner, name)
        if inspect.isroutine(value):
            return functools.wraps(value)(functools.partial(self._bridge.call, value))
        return self._bridge.twin(value)

    def __dir__(self) -> list[str]:
        return sorted({*super().__dir__(), *(name for name in dir(self._inner) if name[0] != "_")})

    def __repr__(self) -> str:
        return f"<blocking {self._inner!r}>"

    def __iter__(self) -> Iterator[Any]:
        inner: Any = self._inner
        return self._items(aiter(inner))

    def __next__(self) -> Any:
        inner: Any = self._inner
        item = self._bridge.run(_next(inner))
        if item is _END:
            raise StopIteration
        return self._bridge.twin(item)

    def _items(self, items: AsyncIterator[Any]) -> Iterator[Any]:
        try:
            while (item := self._bridge.run(_next(items))) is not _END:
                yield self._bridge.twin(item)
        finally:
            self._bridge.discard(items)

    def __enter__(self: Self) -> Self:
        twin: Any = self
        entered = twin._bridge.call(twin._inner.__aenter__)
        return self if getattr(entered, "_inner", None) is twin._inner else entered

    def __exit__(self, *how: Any) -> Any:
        inner: Any = self._inner
        # The exception that ends the block says more than that the agent has gone.
        with contextlib.suppress(*(() if how[0] is None else (AgentGone,))):
            return self._bridge.run(inner.__aexit__(*how))


async def _next(items: AsyncIterator[Any]) -> Any:
    return await anext(items, _END)


async def _close(items: Any) -> None:
    # A step that was interrupted ends in the turn after its cancellation.
    await asyncio.sleep(0)
    await items.aclose()


@overload
def blocking(
    method: Callable[Concatenate[Any, Arguments], Coroutine[Any, Any, Result]],
) -> Callable[Concatenate[Any, Arguments], Result]: ...


@overload
def blocking(
    method: Callable[Concatenate[Any, Arguments], Result],
) -> Callable[Concatenate[Any, Arguments], Result]: ...


@overload
def blocking(
    method: Callable[Concatenate[Any, Arguments], Any], result: type[Result]
) -> Callable[Concatenate[Any, Arguments], Result]: ...


def blocking(method: Callable[..., Any], result: object = None) -> Callable[..., Any]:
    """The method of a twin, with the signature and the docstring of the original. ``result`` is only
    for type checkers, which need ``self, /`` in a method with ``**options``."""

    @functools.wraps(method)
    def call(self: Twin[Any], /, *args: Any, **options: Any) -> Any:
        return self._bridge.call(getattr(self._inner, method.__name__), *args, **options)

    return call
