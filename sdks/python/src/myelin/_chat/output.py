"""Turns generated tokens into the deltas of an answer: text up to a stop sequence, reasoning and calls."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable
from typing import Any

from tokenizers.decoders import DecodeStream

from .request import ChatRequest

Delta = dict[str, Any]

_REASONING_FIELDS = ("reasoning_content", "thinking")


class Output:
    def __init__(
        self, tokenizer: Any, parser: Any, request: ChatRequest, emit: Callable[[Delta], None]
    ) -> None:
        self.calls = 0
        self.is_complete = False
        """After a stop sequence, or the only call that was allowed."""
        self._tokenizer, self._parser, self._request, self._emit = tokenizer, parser, request, emit
        self._decoding = DecodeStream(skip_special_tokens=True)
        self._held = ""
        """Text that may be the beginning of a stop sequence."""
        self._call_text = ""
        for event in parser.initial_events if parser else ():
            if event["field"] == "tool_calls":
                self._take(event)

    def add(self, token: int) -> None:
        if self._parser is None:
            self._add_text(self._decoding.step(self._tokenizer.backend_tokenizer, token) or "")
        else:
            self._parse(lambda: self._parser.feed([token]))

    def end(self) -> None:
        if self._parser is not None and not self.is_complete:
            self._parse(lambda: self._parser.finalize()[1])
        self._release(len(self._held))

    def _parse(self, events: Callable[[], list[dict[str, Any]]]) -> None:
        try:
            found = events()
        except ValueError:
            # A call that is no JSON, or that the limit has cut, is text. So is all that follows.
            self._parser, found = None, [{"type": "region_close", "field": "tool_calls", "value": None}]
        for event in found:
            self._take(event)

    def _take(self, event: dict[str, Any]) -> None:
        match event:
            case {"type": "region_chunk", "field": "content", "text": text}:
                # Line breaks separate the calls.
                self._add_text("" if self.calls and text.isspace() else text)
            case {"type": "region_chunk", "field": "tool_calls", "text": text}:
                self._call_text += text
            case {"type": "region_chunk", "field": field, "text": text} if field in _REASONING_FIELDS:
                self._emit({"reasoning_content": text})
            case {"type": "region_close", "field": "tool_calls", "value": value}:
                text, self._call_text = self._call_text, ""
                functions = [self._function(one) for one in (value if isinstance(value, list) else [value])]
                if not all(functions):
                    return self._add_text(text)
                for function in functions:
                    self._add_call(function)

    def _function(self, value: Any) -> dict[str, str] | None:
        match value:
            case {"function": dict(inner)}:
                return self._function(inner)
            case {"name": str(name)} if self._request.offered_tools:
                arguments = value.get("arguments", value.get("parameters", {}))
                text = arguments if isinstance(arguments, str) else json.dumps(arguments, ensure_ascii=False)
                known = any(tool.function.name == name for tool in self._request.tools or ())
                return {"name": name, "arguments": text} if known else None
        return None

    def _add_call(self, function: dict[str, str] | None) -> None:
        if self.is_complete:
            return
        self._release(len(self._held))
        call = {"index": self.calls, "id": f"call_{secrets.token_hex(12)}", "type": "function"}
        self._emit({"tool_calls": [call | {"function": function}]})
        self.calls += 1
        self.is_complete = self._request.parallel_tool_calls is False

    def _add_text(self, text: str) -> None:
        if self.is_complete:
            return
        held = self._held = self._held + text
        stops = self._request.stops
        if found := [at for stop in stops if (at := held.find(stop)) >= 0]:
            self._release(min(found))
            self._held, self.is_complete = "", True
        else:
            begun = (at for at in range(len(held)) if any(stop.startswith(held[at:]) for stop in stops))
            self._release(next(begun, len(held)))

    def _release(self, length: int) -> None:
        text, self._held = self._held[:length], self._held[length:]
        if text:
            self._emit({"content": text})
