"""Contracts: the types of the input and the output of a message type or a queue
(docs/guides/messages/contracts.md).

A sender checks a value and sends its declared fields, those of a model as JSON. Only the receiver uses the
parsed value. Pydantic is imported when the first contract with a type is made.
"""

from __future__ import annotations

import json
from itertools import chain
from typing import Any, Generic, Literal, TypeVar, overload

from ._contract_issues import describe_issues
from .errors import MyelinError, Refused

# The defaults apply to a call with the name of a type.
Input = TypeVar("Input", default=Any)
Output = TypeVar("Output", default=Any)
Side = Literal["input", "output"]

_CHANGED = {
    "type": "changed",
    "input": None,
    "msg": "It would arrive changed; pass a dict with the plain input of this field",
}


class _Misfit(Refused):
    """A value does not fit a contract. The text names the fields, and another attempt would fail too."""


class Contract(Generic[Input, Output]):
    """The name of a message type or a queue, with the types of its input and its output."""

    __slots__ = ("_adapters", "_reported", "input", "name", "output")

    def __init__(self, name: str, input: Any = Any, output: Any = Any) -> None:
        if not isinstance(name, str) or not name:
            raise TypeError("contract needs the name of a message type or a queue")
        self.name = name
        self.input = input
        self.output = output
        self._adapters = {"input": _adapter_of(input), "output": _adapter_of(output)}
        self._reported: set[Side] = set()

    def __repr__(self) -> str:
        return f"contract({self.name!r}, input={self.input!r}, output={self.output!r})"

    def __reduce__(self) -> tuple[Any, ...]:
        return Contract, (self.name, self.input, self.output)

    def _dump(self, side: Side, value: Any, noun: str | None = None) -> Any:
        """The plain value to send, checked as its receiver will check it. Raises ``_Misfit``."""
        if (adapter := self._adapters[side]) is None:
            return value
        from ._contract_values import declared, differences, forms

        def parse(form: Any) -> Any:
            return self._parse(side, form, noun)

        refusals: list[_Misfit] = []
        # A caller may read an answer without a schema, so that keeps its defaults.
        whole = forms(adapter, value, omits_defaults=False)
        # The defaults may be all that tells the options of a union apart.
        for form in chain(forms(adapter, value, omits_defaults=True), whole) if side == "input" else whole:
            try:
                parsed = parse(form)
            except _Misfit as misfit:
                refusals.append(misfit)
                continue
            changed = () if form is value else differences(value, parsed)
            if not (issues := [{"loc": path, **_CHANGED} for path in changed]):
                return declared(form, parsed, parse, _Misfit)
            refusals.append(self._misfit(side, describe_issues(issues), noun))
        raise refusals[0] if refusals else self._misfit(side, "it has no plain form", noun)

    def _parse(self, side: Side, value: Any, noun: str | None = None) -> Any:
        """The typed form of a plain value that has arrived. Raises ``_Misfit``, which calls it ``noun``."""
        if (adapter := self._adapters[side]) is None:
            return value
        from pydantic import ValidationError

        try:
            # A strict model takes a date as text only from JSON.
            text = _json_of(value)
            return adapter.validate_python(value) if text is None else adapter.validate_json(text)
        except ValidationError as error:
            issues = describe_issues(error.errors(include_url=False))
        # It is raised here, so that it has no context: Pydantic's error quotes the value.
        raise self._misfit(side, issues, noun)

    def _misfit(self, side: Side, issues: str, noun: str | None = None) -> _Misfit:
        noun = noun or ("input" if side == "input" else "answer")
        return _Misfit(f'the {noun} of "{self.name}" does not fit its contract: {issues}')


@overload
def contract(name: str, *, input: type[Input], output: type[Output]) -> Contract[Input, Output]: ...
@overload
def contract(name: str, *, input: type[Input], output: Any = ...) -> Contract[Input, Any]: ...
@overload
def contract(name: str, *, input: Any = ..., output: type[Output]) -> Contract[Any, Output]: ...
@overload
def contract(name: str, *, input: Any = ..., output: Any = ...) -> Contract[Any, Any]: ...
def contract(name: str, *, input: Any = Any, output: Any = Any) -> Contract[Any, Any]:
    """Declares the input and the output of a message type or a queue. Pass the result in place of the name.

    Each side is a Pydantic 2 model, or any type that ``pydantic.TypeAdapter`` takes. A side that you leave
    out takes every value. A value that does not fit is refused with the names of its fields.
    """
    return Contract(name, input, output)


def _adapter_of(kind: Any) -> Any:
    if kind is Any:
        return None
    try:
        from pydantic import TypeAdapter
    except ImportError:
        message = 'a contract needs Pydantic 2; install it with: pip install "pydantic>=2"'
        raise MyelinError("BASE_OPTION", message, "usage") from None
    return TypeAdapter(kind)


def _json_of(value: Any) -> str | None:
    try:
        return json.dumps(value)
    except TypeError, ValueError:
        return None
