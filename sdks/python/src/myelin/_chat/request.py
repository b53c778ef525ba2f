"""A request for a chat completion. A field that would change the answer is followed or refused."""

from __future__ import annotations

import json
from typing import Annotated, Any, Literal

from pydantic import BaseModel, Field, ValidationError, model_validator


class ApiError(Exception):
    """It becomes an error object of the API."""

    def __init__(self, status: int, message: str, code: str | None = None, param: str | None = None) -> None:
        super().__init__(message)
        self.status = status
        kind = "invalid_request_error" if status < 500 else "server_error"
        self.body = {"error": {"message": message, "type": kind, "code": code, "param": param}}


class _Open(BaseModel):  # type: ignore[misc]
    """Clients send back whole messages, with fields that no template reads."""


class _Text(_Open):
    type: Literal["text"]
    text: str


class _Function(_Open):
    name: str
    arguments: str


class _Call(_Open):
    id: str
    function: _Function


class Message(_Open):
    role: Literal["system", "developer", "user", "assistant", "tool"]
    content: list[_Text] | str | None = None
    name: str | None = None
    reasoning_content: str | None = None
    tool_calls: list[_Call] | None = None
    tool_call_id: str | None = None

    def for_template(self) -> dict[str, Any]:
        if self.content is None and self.role != "assistant":
            raise ApiError(400, f"a message with the role {self.role} needs content", param="messages")
        message: dict[str, Any] = self.model_dump(exclude_none=True, exclude={"tool_calls"})
        parts = self.content or ""
        message["content"] = parts if isinstance(parts, str) else "\n".join(part.text for part in parts)
        message["role"] = "system" if self.role == "developer" else self.role
        if self.tool_calls:
            message["tool_calls"] = [_call_for_template(call) for call in self.tool_calls]
        return message


class _Named(BaseModel, extra="allow"):  # type: ignore[misc, call-arg]
    name: Annotated[str, Field(pattern=r"^[\w.-]{1,128}$")]


class _Tool(_Open):
    type: Literal["function"]
    function: _Named


class _StreamOptions(_Open):
    include_usage: bool | None = None


class _TextFormat(_Open):
    type: Literal["text"]


_Stop = Annotated[str, Field(max_length=256)]
_Penalty = Annotated[float, Field(ge=-2, le=2)]
_Tokens = Annotated[int, Field(ge=1)]


class ChatRequest(BaseModel, extra="forbid"):  # type: ignore[misc, call-arg]
    model: str
    messages: Annotated[list[Message], Field(min_length=1)]
    stream: bool | None = None
    stream_options: _StreamOptions | None = None
    max_tokens: _Tokens | None = None
    max_completion_tokens: _Tokens | None = None
    stop: Annotated[list[_Stop], Field(max_length=16)] | _Stop | None = None
    temperature: Annotated[float, Field(ge=0, le=2)] | None = None
    top_p: Annotated[float, Field(ge=0, le=1)] | None = None
    top_k: Annotated[int, Field(ge=0)] | None = None
    seed: Annotated[int, Field(ge=-(1 << 63), lt=1 << 63)] | None = None
    frequency_penalty: _Penalty | None = None
    presence_penalty: _Penalty | None = None
    logit_bias: dict[Annotated[int, Field(ge=0)], Annotated[float, Field(ge=-100, le=100)]] | None = None
    tools: list[_Tool] | None = None
    tool_choice: Literal["auto", "none", "required"] | _Tool | None = None
    parallel_tool_calls: bool | None = None
    reasoning_effort: str | None = None
    # Only their defaults are followed.
    n: Literal[1] | None = None
    logprobs: Literal[False] | None = None
    response_format: _TextFormat | None = None
    # They do not change the answer.
    metadata: Any = None
    prompt_cache_key: Any = None
    safety_identifier: Any = None
    service_tier: Any = None
    store: Any = None
    user: Any = None

    @model_validator(mode="before")  # type: ignore[untyped-decorator]
    @classmethod
    def _without_nulls(cls, given: Any) -> Any:
        return {key: one for key, one in given.items() if one is not None} if type(given) is dict else given

    @property
    def stops(self) -> list[str]:
        return [*filter(None, [self.stop] if isinstance(self.stop, str) else self.stop or [])]

    @property
    def offered_tools(self) -> list[dict[str, Any]] | None:
        tools = [] if self.tool_choice == "none" else self.tools or []
        return [tool.model_dump() for tool in tools] or None


def read_request(body: bytes) -> ChatRequest:
    try:
        request: ChatRequest = ChatRequest.model_validate_json(body)
    except ValidationError as error:
        first = error.errors()[0]
        # The path also names the types of a union.
        param = ".".join(str(part) for part in first["loc"] if "[" not in str(part)) or None
        reason = "this server does not support it" if first["type"] == "extra_forbidden" else first["msg"]
        if first["loc"][:1] == ("response_format",):
            reason = "this server has only text; for structured output, let your client use a tool"
        raise ApiError(400, f"{param or 'the body'}: {reason}", param=param) from None
    choice, names = request.tool_choice, [tool.function.name for tool in request.tools or []]
    if choice not in (None, "auto", "none") and not (
        names if isinstance(choice, str) else choice.function.name in names
    ):
        raise ApiError(400, "tool_choice needs its tool in tools", param="tool_choice")
    return request


def _call_for_template(call: _Call) -> dict[str, Any]:
    """Templates take the arguments as an object."""
    try:
        arguments = json.loads(call.function.arguments or "{}")
    except ValueError:
        raise ApiError(
            400, f"the arguments of the tool call {call.id} are no JSON", param="messages"
        ) from None
    return {
        "id": call.id,
        "type": "function",
        "function": {"name": call.function.name, "arguments": arguments},
    }
