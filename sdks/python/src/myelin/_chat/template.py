"""A model's chat template: how a conversation becomes its prompt, and how it writes calls of tools."""

from __future__ import annotations

import json
import re
import threading
from dataclasses import dataclass
from typing import Any

from jinja2 import TemplateError

from .request import ApiError, ChatRequest


@dataclass(frozen=True)
class _Dialect:
    """Most tokenizers have no ``response_template``, so their chat template tells how they answer."""

    marks: tuple[str, ...]
    """Its chat templates have one of these texts."""
    anchor: str
    """What precedes an answer."""
    call: dict[str, Any]
    """The field ``tool_calls`` of its response template."""
    call_opening: str
    """What precedes the name of a tool."""


_DIALECTS = (
    _Dialect(
        ("<tool_call>", "</think>"),
        "<|im_start|>assistant\n",
        {"open_pattern": r"\s*<tool_call>", "close": "</tool_call>"},
        '<tool_call>\n{"name": ',
    ),
    # A call of Llama 3 is an answer that consists of a JSON object.
    _Dialect(
        ("Environment: ipython",),
        "<|start_header_id|>assistant<|end_header_id|>\n\n",
        {"open_pattern": r"\A\s*(?:<\|python_tag\|>)?(?=\{)"},
        '{"name": ',
    ),
)


class ChatTemplate:
    def __init__(self, tokenizer: Any, name: str) -> None:
        if not tokenizer.chat_template:
            raise ValueError(f"{name} has no chat template; choose a model that is tuned for instructions")
        self.tokenizer = tokenizer
        source: str = tokenizer.get_chat_template(tools=[])
        self._name = name
        self._has_tools = re.search(r"\btools\b", source) is not None
        self._dialect = next((one for one in _DIALECTS if any(mark in source for mark in one.marks)), None)
        self._shipped = getattr(tokenizer, "response_template", None)
        # Encoding changes settings of the tokenizer for a moment.
        self._lock = threading.Lock()

    def prompt(self, request: ChatRequest) -> list[int]:
        """A message that spells a control token, such as the end of a turn, stays text."""
        tools, effort = request.offered_tools, request.reasoning_effort
        if tools and not (self._has_tools and (self._shipped or self._dialect)):
            reason = "writes calls in an unknown form" if self._has_tools else "has no tools"
            raise ApiError(400, f"the chat template of {self._name} {reason}", param="tools")
        thinking = {} if effort is None else {"enable_thinking": effort not in ("none", "minimal")}
        messages, opening = [one.for_template() for one in request.messages], self._opening(request)
        with self._lock:
            try:
                ids = self.tokenizer.apply_chat_template(
                    messages,
                    tools=tools,
                    add_generation_prompt=True,
                    sanitize_control_tokens=True,
                    return_dict=False,
                    tokenizer_kwargs={"verbose": False},
                    **thinking,
                )
            except TemplateError as error:
                raise ApiError(400, f"the chat template refuses them: {error}", param="messages") from None
            # Some templates begin the reasoning, in which a call does not count.
            if opening and self.tokenizer.decode(ids[-16:]).rstrip().endswith("<think>"):
                opening = f"</think>\n\n{opening}"
            return [*ids, *self.tokenizer.encode(opening, add_special_tokens=False)]

    def parser(self, request: ChatRequest, prompt: list[int]) -> Any:
        """A ``ResponseParser`` of Transformers for token ids, or None if the model writes only text."""
        template, tools = self._shipped, request.offered_tools
        if template is None and self._dialect is not None:
            fields: dict[str, Any] = {
                "content": {},
                "reasoning_content": {"open": "<think>", "close_pattern": r"</think>\s*"},
            }
            if tools:
                fields["tool_calls"] = self._dialect.call | {"content": "json", "repeats": True}
            template = {"start_anchor": self._dialect.anchor, "fields": fields}
        with self._lock:
            return template and self.tokenizer.get_response_parser(
                template, prefix=prompt, tools=tools, token_ids=True
            )

    def _opening(self, request: ChatRequest) -> str:
        """The beginning of the call that ``tool_choice`` demands, which the model has to continue."""
        choice = request.tool_choice
        if choice is None or choice in ("auto", "none"):
            return ""
        if self._dialect is None:
            raise ApiError(400, f"{self._name} cannot be made to call a tool; use auto", param="tool_choice")
        name = '"' if isinstance(choice, str) else f"{json.dumps(choice.function.name)},"
        return self._dialect.call_opening + name
