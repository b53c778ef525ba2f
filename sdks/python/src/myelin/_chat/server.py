"""The routes of OpenAI's API, on Starlette. Each answer has a thread of its own."""

from __future__ import annotations

import asyncio
import json
import logging
import secrets
import socket
import threading
import time
from collections import Counter, defaultdict
from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import ClientDisconnect, Request
from starlette.responses import JSONResponse, Response, StreamingResponse
from starlette.routing import Route

from ..errors import MyelinError
from .answer import Answer
from .conversations import IDLE_SECONDS
from .keys import Keys, digest_of
from .models import Models
from .output import Delta
from .request import ApiError, ChatRequest, read_request

log = logging.getLogger("myelin")

Record = Callable[[str, str, dict[str, Any]], None]
"""Takes a user, a model, and the usage of one answer."""
_Event = Delta | str | ApiError
"""The last event of an answer is the reason for its end, or an error."""

_ANSWERS_MAX, _ANSWERS_OF_USER_MAX = 16, 4
_REQUESTS_OF_USER_MAX = 128
# A body may have this many bytes for each token of the model's context, and at least the second number.
_BYTES_PER_TOKEN_MAX, _BODY_BYTES_MIN = 64, 1 << 18


def serve(listener: socket.socket, models: Models, keys: Keys, record: Record) -> None:
    """Blocks. It logs no request."""
    api = _Api(models, keys, record)
    routes = [
        Route("/v1/models", api.list_models),
        Route("/v1/models/{model:path}", api.show_model),
        Route("/v1/chat/completions", api.complete, methods=["POST"]),
    ]
    failures = dict.fromkeys((ApiError, HTTPException, ClientDisconnect), _failure)
    app = Starlette(routes=routes, exception_handlers=failures)
    uvicorn.Server(uvicorn.Config(app, log_level="error", access_log=False, lifespan="off")).run([listener])


class _Api:
    def __init__(self, models: Models, keys: Keys, record: Record) -> None:
        self._models, self._keys, self._record = models, keys, record
        self._started = int(time.time())
        self._threads = ThreadPoolExecutor(_ANSWERS_MAX)
        self._requests: Counter[str] = Counter()
        self._turns: defaultdict[str, asyncio.Semaphore] = defaultdict(
            lambda: asyncio.Semaphore(_ANSWERS_OF_USER_MAX)
        )
        self._tasks: set[asyncio.Task[None]] = set()

    async def list_models(self, request: Request) -> Response:
        self._user(_key_of(request))
        return JSONResponse({"object": "list", "data": [*map(self._model, self._models.names)]})

    async def show_model(self, request: Request) -> Response:
        self._user(_key_of(request))
        if (name := request.path_params["model"]) not in self._models.names:
            raise ApiError(404, "there is no such model", "model_not_found", "model")
        return JSONResponse(self._model(name))

    async def complete(self, request: Request) -> Response:
        user = self._user(key := _key_of(request))
        asked = read_request(await self._body(request))
        if self._requests[user] >= _REQUESTS_OF_USER_MAX:
            raise ApiError(429, f"you have {_REQUESTS_OF_USER_MAX} open requests", "rate_limit_exceeded")
        events: asyncio.Queue[_Event] = asyncio.Queue()
        left = threading.Event()
        usage: dict[str, Any] = {}
        self._requests[user] += 1
        for work in (_watch(request, left), self._answer(user, key, asked, events, left, usage)):
            self._tasks.add(task := asyncio.create_task(work))
            task.add_done_callback(self._tasks.discard)
        # Until the first token, a failure still gets its status.
        if isinstance(first := await events.get(), ApiError):
            raise first
        head = {"id": f"chatcmpl-{secrets.token_hex(12)}", "created": int(time.time()), "model": asked.model}
        if not asked.stream:
            choice = await _whole_choice(_following(first, events))
            return JSONResponse(head | {"object": "chat.completion", "choices": [choice], "usage": usage})
        wants_usage = asked.stream_options is not None and asked.stream_options.include_usage
        chunks = _chunks(head, _following(first, events), usage if wants_usage else None)
        return StreamingResponse(
            chunks, headers={"Cache-Control": "no-store"}, media_type="text/event-stream"
        )

    def _model(self, name: str) -> dict[str, Any]:
        return {"id": name, "object": "model", "created": self._started, "owned_by": "myelin"}

    def _user(self, key: str) -> str:
        if (user := self._keys.user_of(key)) is None:
            text = 'the key is missing or invalid; the operator makes one with "myelin stage key NAME"'
            raise ApiError(401, text, "invalid_api_key")
        return user

    async def _body(self, request: Request) -> bytes:
        limit, body = max(_BODY_BYTES_MIN, _BYTES_PER_TOKEN_MAX * self._models.context_tokens), bytearray()
        async for part in request.stream():
            if len(body := body + part) > limit:
                raise ApiError(413, f"the request has over {limit:,} bytes", "context_length_exceeded")
        return bytes(body)

    async def _answer(
        self,
        user: str,
        key: str,
        asked: ChatRequest,
        events: asyncio.Queue[_Event],
        left: threading.Event,
        usage: dict[str, Any],
    ) -> None:
        loop = asyncio.get_running_loop()

        def is_wanted() -> bool:
            return not left.is_set() and self._keys.user_of(key) is not None

        def emit(delta: Delta) -> None:
            loop.call_soon_threadsafe(events.put_nowait, delta)

        def generate() -> str:
            self._user(key)
            if left.is_set():
                raise ApiError(400, "the request was cancelled")
            answer = Answer(self._models, asked, key)
            try:
                return answer.generate(emit, is_wanted)
            finally:
                usage.update(answer.usage)
                if usage["total_tokens"]:
                    self._record(user, asked.model, usage)

        try:
            async with self._turns[user]:
                finish = await loop.run_in_executor(self._threads, generate)
            self._user(key)
            events.put_nowait(finish)
        except Exception as error:
            events.put_nowait(_api_error(error))
        finally:
            self._requests[user] -= 1
            loop.call_later(IDLE_SECONDS + 1, self._models.conversations.drop_idle)


def _key_of(request: Request) -> str:
    scheme, _, key = request.headers.get("authorization", "").partition(" ")
    return digest_of(key.strip() if scheme.lower() == "bearer" else "")


async def _watch(request: Request, left: threading.Event) -> None:
    """The server also reports a disconnect when the response is complete."""
    while (await request.receive())["type"] != "http.disconnect":
        pass
    left.set()


async def _following(event: _Event, events: asyncio.Queue[_Event]) -> AsyncIterator[_Event]:
    while isinstance(event, dict):
        yield event
        event = await events.get()
    yield event


async def _whole_choice(events: AsyncIterator[_Event]) -> dict[str, Any]:
    texts: defaultdict[str, str] = defaultdict(str)
    calls: list[dict[str, Any]] = []
    async for event in events:
        if isinstance(event, ApiError):
            raise event
        if isinstance(event, str):
            finish = event
            continue
        calls += [{key: call[key] for key in call if key != "index"} for call in event.pop("tool_calls", ())]
        for field, text in event.items():
            texts[field] += text
    message = {"role": "assistant", "content": None if calls else "", "refusal": None, **texts}
    return {
        "index": 0,
        "message": message | ({"tool_calls": calls} if calls else {}),
        "logprobs": None,
        "finish_reason": finish,
    }


async def _chunks(
    head: dict[str, Any], events: AsyncIterator[_Event], usage: dict[str, Any] | None
) -> AsyncIterator[str]:
    def chunk(**fields: Any) -> str:
        return f"data: {json.dumps(head | {'object': 'chat.completion.chunk'} | fields)}\n\n"

    def choice(delta: Delta, finish: str | None = None) -> str:
        return chunk(choices=[{"index": 0, "delta": delta, "finish_reason": finish}])

    yield choice({"role": "assistant", "content": ""})
    async for event in events:
        if isinstance(event, ApiError):
            yield f"data: {json.dumps(event.body)}\n\n"
            return
        yield choice({}, event) if isinstance(event, str) else choice(event)
    if usage is not None:
        yield chunk(choices=[], usage=usage)
    yield "data: [DONE]\n\n"


def _api_error(error: Exception) -> ApiError:
    if isinstance(error, ApiError):
        return error
    if isinstance(error, MyelinError):
        # The message names machines and their addresses.
        log.warning("an answer has failed: %s", error.message)
        cause = "lack memory for this conversation" if error.code == "STAGE_FULL" else "are not all there"
        return ApiError(
            503, f"the machines with the model's layers {cause}; try again later", error.code.lower()
        )
    if isinstance(error, TimeoutError):
        return ApiError(503, str(error), "stage_lost")
    log.error("an answer has failed", exc_info=error)
    return ApiError(500, "the answer has failed; the operator finds the cause in the output of the server")


async def _failure(_: Request, error: Exception) -> Response:
    if isinstance(error, HTTPException):
        error = ApiError(error.status_code, "there are only GET /v1/models and POST /v1/chat/completions")
    failed = error if isinstance(error, ApiError) else ApiError(400, "the request is incomplete")
    return JSONResponse(failed.body, failed.status)
