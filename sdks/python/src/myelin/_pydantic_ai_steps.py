"""Pydantic AI's interface for durable execution, on the steps of a job.

Pydantic AI decides what a unit of work is, and encodes its result. This module gives each unit a name that
is the same in every run of the handler, and runs it as a step.
"""

from __future__ import annotations

import asyncio
import contextlib
import copy
from collections.abc import AsyncIterable, Awaitable, Callable, Generator
from contextvars import ContextVar
from typing import Any, cast

from pydantic_ai import PartDeltaEvent, PartStartEvent, TextPart, TextPartDelta, exceptions
from pydantic_ai.durable_exec import (
    JSON_CODEC,
    BaseDurabilityCapability,
    DurabilityEngineSpec,
    JournalCallableOperationBackend,
    RoleBasedOperationConfig,
    is_non_retryable,
)
from pydantic_core import to_json

from ._attempt import current
from ._call_names import CallNames
from ._provider_errors import provider_errors, refusal_for
from ._step_execution import current_step
from .errors import MyelinError, Refused
from .running_job import RunningJob

# The name of a step has 128 bytes, of which the digest and a space take 33.
_LABEL_BYTES_MAX = 95
# The task of an ``async`` handler is cancelled within this time after its signal.
_CANCEL_LAG_SECONDS = 0.25

_names: ContextVar[CallNames] = ContextVar("names")
"""Those of the agent's run, or of one of its tool calls. Calls that run side by side count apart."""


class MyelinDurability(BaseDurabilityCapability):  # type: ignore[misc]
    """In the handler of a job, it stores each model call and tool call of the agent as a step, and streams
    the model's text as parts of the job. Elsewhere, and inside a step, it does nothing.

    :param models: further instances of models that runs may choose, by name.
    :param name: begins the names of the steps. The default is the name of the agent.
    """

    engine_spec = DurabilityEngineSpec(
        engine_name="Myelin",
        durable_unit_noun="step",
        durable_container_noun="job",
        codec=JSON_CODEC,
        serialization_failure=refusal_for,
        toolset_lifecycles={
            "function": "enter-always",
            "mcp": "enter-in-durable-unit",
            "dynamic": "enter-never",
        },
        unsupported_runtime_toolset_kinds=frozenset({"function", "mcp", "dynamic"}),
    )

    def __init__(self, *, models: dict[str, Any] | None = None, name: str | None = None) -> None:
        super().__init__(models=models, name=name, event_stream_handler=_stream_text)

    @property
    def in_durable_context(self) -> bool:
        return current.get() is not None and current_step.get() is None

    def for_agent(self, agent: Any) -> Any:
        """The steps of a job are its own, so its agent needs no unique name."""
        named = copy.copy(self)
        named.name = self.name or agent.name or "agent"
        return super(MyelinDurability, named).for_agent(agent)

    def get_durable_operation_backend(self) -> _Steps:
        config = RoleBasedOperationConfig(model={}, event={}, capability={}, tool={})
        return _Steps(agent_name=self.name, default_model_id=self.default_model_id, config=config)

    def get_model_settings(self) -> Callable[[Any], dict[str, Any]]:
        """The provider's client would multiply the attempts of a step by its own."""

        def settings(ctx: Any) -> dict[str, Any]:
            is_set = "max_retries" in (ctx.model_settings or {})
            is_unsupported = "max_retries" in getattr(ctx.model, "unsupported_settings", ())
            return {} if is_set or is_unsupported or not self.in_durable_context else {"max_retries": 0}

        return settings

    @property
    def has_wrap_run_event_stream(self) -> bool:
        return self.in_durable_context

    async def wrap_run_event_stream(self, ctx: Any, *, stream: Any) -> AsyncIterable[Any]:
        """The text is streamed inside the model's step. Each other event would cost a step of its own."""
        async with contextlib.aclosing(aiter(stream)) as events:
            async for event in events:
                yield event

    async def wrap_run(self, ctx: Any, *, handler: Any) -> Any:
        if not self.in_durable_context:
            return await handler()
        # The prompt tells runs apart that begin in another order after a crash.
        prompt = to_json(ctx.prompt, bytes_mode="base64", fallback=lambda value: type(value).__name__)
        with _naming(_job()._names.name(self.name, prompt)):
            return await super().wrap_run(ctx, handler=handler)

    async def wrap_tool_execute(self, ctx: Any, *, call: Any, **more: Any) -> Any:
        if not self.in_durable_context:
            return await super().wrap_tool_execute(ctx, call=call, **more)
        with _naming(_names.get().name(call.tool_name, call.tool_call_id)):
            return await super().wrap_tool_execute(ctx, call=call, **more)


class _Steps(JournalCallableOperationBackend):  # type: ignore[misc]
    def execution_attempt(self) -> int:
        return _job().step_attempt or 1

    async def execute(self, *, name: str, body: Callable[[], Awaitable[object]], **_: object) -> object:
        job = _job()
        # Capabilities may have units before and after the run.
        names = _names.get(job._names)
        label = name.encode()[-_LABEL_BYTES_MAX:].decode(errors="ignore")
        try:
            return await job.step(f"{label} {names.name(name)}", _run_unit, job, body)
        except (MyelinError, Refused) as failure:
            if (error := _model_error_in(failure)) is None:
                raise
            raise error from failure


def _job() -> RunningJob:
    attempt = current.get()
    assert attempt is not None
    return attempt.job


@contextlib.contextmanager
def _naming(scope: str) -> Generator[None]:
    token = _names.set(CallNames(scope))
    try:
        yield
    finally:
        _names.reset(token)


async def _run_unit(job: RunningJob, body: Callable[[], Awaitable[object]]) -> object:
    async with provider_errors(job):
        try:
            return await body()
        except Exception as error:
            if is_non_retryable(error):
                raise refusal_for(error) from error
            raise


async def _stream_text(_: object, events: AsyncIterable[object]) -> None:
    step = current_step.get()
    assert step is not None
    async for event in events:
        if step.signal.is_set():
            # An error would begin to close the model's stream, and the cancellation would interrupt that.
            await asyncio.sleep(_CANCEL_LAG_SECONDS)
            step.signal.raise_if_set()
        match event:
            case (
                PartStartEvent(part=TextPart(content=text))
                | PartDeltaEvent(delta=TextPartDelta(content_delta=text))
            ) if text:
                await step.stream(text)


def _model_error_in(failure: Exception) -> Exception | None:
    """Fallbacks and hooks decide by the class of a model's error, and the journal has only a copy of it."""
    stored: Any = failure.__cause__
    if stored is not None and type(stored).__name__ == Refused.__name__:
        stored = stored.__cause__
    names = getattr(stored, "class_names", ())
    if "ModelAPIError" not in names:
        return None
    kinds = (getattr(exceptions, name, None) for name in names if name.startswith("Model"))
    category = next(kind for kind in kinds if kind not in (None, exceptions.ModelHTTPError))
    model_name = getattr(stored, "model_name", "")
    error: Any = exceptions.ModelAPIError(model_name, str(stored))
    # Not every category can be made from these fields.
    with contextlib.suppress(TypeError):
        if "ModelHTTPError" in names:
            known = None if category is exceptions.ModelAPIError else category
            error = exceptions.ModelHTTPError.for_category(
                known, status_code=stored.status_code, model_name=model_name
            )
        else:
            error = category(model_name, str(stored))
    error.message, error.args = str(stored), stored.args
    return cast(Exception, error)
