"""What the sender of a contract makes of a value: the form that travels, with only the declared fields, and
the fields in which that would arrive changed. Only a contract with a type imports this, and so Pydantic."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator
from typing import Any, Literal, get_origin

from pydantic import AliasChoices, AliasPath, BaseModel, TypeAdapter
from pydantic_core import to_jsonable_python

from ._plain import is_secret, plain

type Path = tuple[str | int, ...]


def forms(adapter: TypeAdapter[Any], value: Any, *, omits_defaults: bool) -> Iterator[Any]:
    """The forms in which a value may travel, the usual one first. Fields have their aliases, which the
    receiver expects, and computed fields are left out."""
    if _is_json(value):
        yield value
        return
    exclude = _defaults(value) if omits_defaults else None
    options: dict[str, Any] = {"by_alias": True, "round_trip": True, "exclude": exclude or None}
    writers: tuple[Callable[[], Any], ...] = (
        lambda: adapter.dump_python(value, mode="json", warnings="error", **options),
        # A dict may stand for a model.
        lambda: to_jsonable_python(value, **options),
        # Some bytes and floats have no JSON, but a job can store them.
        lambda: plain(adapter.dump_python(value, warnings=False, **options), is_converted=True),
    )
    for write in writers:
        try:
            yield write()
        except TypeError, ValueError:
            continue


def declared(form: Any, parsed: Any, parse: Callable[[Any], Any], misfit: type[Exception]) -> Any:
    """The form without the fields that make no difference to ``parsed``, which ``parse`` has made of it."""
    unknown = set(_unknown(form, parsed, ()))
    if not unknown:
        return form
    # A validator may give another result each time.
    unsteady = set(differences(parsed, parse(form), is_typed=True))

    def is_same(paths: set[Path]) -> bool:
        try:
            again = parse(_without(form, paths, ()))
        except misfit, LookupError, AttributeError:
            return False
        return unsteady.issuperset(differences(parsed, again, is_typed=True))

    if is_same(unknown):
        return _without(form, unknown, ())
    # A validator may also read fields that its model does not have. The items of a list are tried together.
    groups: dict[Path, set[Path]] = {}
    for path in unknown:
        groups.setdefault(tuple(step for step in path if isinstance(step, str)), set()).add(path)
    unneeded: set[Path] = set()
    for _, group in sorted(groups.items()):
        if is_same(unneeded | group):
            unneeded |= group
    return _without(form, unneeded, ())


def differences(given: Any, parsed: Any, path: Path = (), *, is_typed: bool = False) -> Iterator[Path]:
    """The fields in which ``parsed`` is not what was given. A model has been validated already, so all in it
    ``is_typed`` and has to be equal. Other values are the input of a validation, which may convert them."""
    if given is parsed:
        # The form has kept the object, and no encoding takes a secret.
        if is_secret(given):
            yield path
        return
    if _is_record(given) and _is_record(parsed):
        is_related = isinstance(given, type(parsed)) or isinstance(parsed, type(given))
        if not is_related and (is_typed or isinstance(given, BaseModel)):
            yield path
            return
        is_typed = is_typed or hasattr(given, "__pydantic_validator__")
        fields = getattr(given, "__pydantic_fields__", {})
        ours = _members(given)
        for name, item in _members(parsed).items():
            if name in ours and not (name in fields and fields[name].exclude):
                yield from differences(ours[name], item, (*path, name), is_typed=is_typed)
    elif not is_typed and (isinstance(given, dict) or _is_record(given)):
        theirs = _members(parsed)
        for key, item in _members(given).items():
            if key in theirs:
                yield from differences(item, theirs[key], (*path, key))
            elif not isinstance(key, str) and str(key) in theirs:
                yield path
    elif isinstance(given, dict) and isinstance(parsed, dict) and given.keys() == parsed.keys():
        for key, item in given.items():
            yield from differences(item, parsed[key], (*path, key), is_typed=True)
    elif _are_lists(given, parsed) and (not is_typed or isinstance(given, type(parsed))):
        for at, (item, other) in enumerate(zip(given, parsed, strict=True)):
            yield from differences(item, other, (*path, at), is_typed=is_typed)
    elif is_typed or is_secret(given) or isinstance(given, bytes) or _is_lost_float(given, parsed):
        are_nan = given != given and parsed != parsed
        if given != parsed and not are_nan:
            yield path


def _is_lost_float(given: Any, parsed: Any) -> bool:
    """Pydantic writes null for what JSON lacks."""
    return isinstance(given, float) and parsed is None


def _is_json(value: Any) -> bool:
    if type(value) is dict:
        return all(type(key) is str and _is_json(item) for key, item in value.items())
    if type(value) is list:
        return all(map(_is_json, value))
    return value is None or type(value) in (str, int, float, bool)


def _is_record(value: Any) -> bool:
    return isinstance(value, BaseModel) or (dataclasses.is_dataclass(value) and not isinstance(value, type))


def _are_lists(one: Any, other: Any) -> bool:
    return isinstance(one, (list, tuple)) and isinstance(other, (list, tuple)) and len(one) == len(other)


def _members(value: Any) -> dict[Any, Any]:
    """The items of a dict, or the fields of a model or dataclass by their names and their aliases."""
    if not _is_record(value):
        return value if isinstance(value, dict) else {}
    fields = getattr(value, "__pydantic_fields__", None)
    if fields is None:
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    members = dict(getattr(value, "__pydantic_extra__", None) or {})
    for name, field in fields.items():
        alias = field.validation_alias
        for key in [name, *(alias.choices if isinstance(alias, AliasChoices) else [alias])]:
            if key is not None and not isinstance(key, AliasPath) and hasattr(value, name):
                members[key] = getattr(value, name)
    return members


def _defaults(value: Any) -> dict[Any, Any]:
    """The fields that were not set and that the receiver can fill in, in the form of Pydantic's ``exclude``.
    A literal stays, because it tells the options of a union apart."""
    found: dict[Any, Any] = {}
    if isinstance(value, BaseModel):
        for name, field in type(value).model_fields.items():
            item = getattr(value, name, None)
            is_unset = name not in value.model_fields_set and get_origin(field.annotation) is not Literal
            default = field.default_factory() if field.default_factory in (list, dict, set) else field.default
            found[name] = (is_unset and item == default) or _defaults(item)
    elif isinstance(value, (list, tuple)):
        found = {at: _defaults(item) for at, item in enumerate(value)}
    else:
        found = {key: _defaults(item) for key, item in _members(value).items()}
    return {key: inner for key, inner in found.items() if inner}


def _unknown(form: Any, parsed: Any, path: Path) -> Iterator[Path]:
    """The keys of the form that ``parsed`` lacks."""
    if getattr(parsed, "__pydantic_root_model__", False):
        yield from _unknown(form, parsed.root, path)
    elif isinstance(form, dict):
        members = _members(parsed)
        if isinstance(parsed, dict) and len(parsed) == len(form) and parsed.keys() != form.keys():
            # Its keys have been converted.
            members = dict(zip(form, parsed.values(), strict=True))
        for key, item in form.items():
            if key not in members:
                yield (*path, key)
            yield from _unknown(item, members.get(key), (*path, key))
    elif isinstance(form, list):
        others = parsed if _are_lists(form, parsed) else [None] * len(form)
        for at, (item, other) in enumerate(zip(form, others, strict=True)):
            yield from _unknown(item, other, (*path, at))


def _without(form: Any, paths: set[Path], path: Path) -> Any:
    if isinstance(form, list):
        return [_without(item, paths, (*path, at)) for at, item in enumerate(form)]
    if not isinstance(form, dict):
        return form
    return {
        key: _without(item, paths, (*path, key)) for key, item in form.items() if (*path, key) not in paths
    }
