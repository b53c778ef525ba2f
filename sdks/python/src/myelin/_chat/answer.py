"""One answer of the chat server. Its methods block."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

import torch

from ..errors import MyelinError
from .conversations import Owner
from .models import Models
from .output import Delta, Output
from .request import ApiError, ChatRequest
from .sampling import Sampling

# Until the stages have learnt that a cache is dropped.
_FREEING_SECONDS = 1.0
_ATTEMPTS_MAX = 3
# A pass needs memory by the square of its tokens, and the steps of other users wait for it.
_PASS_TOKENS_MAX = 512


class Answer:
    def __init__(self, models: Models, request: ChatRequest, key: str) -> None:
        """Raises ``ApiError`` if the model cannot follow the request."""
        if request.model not in models.names:
            text = f"there is no such model; use one of: {', '.join(models.names)}"
            raise ApiError(404, text, "model_not_found", "model")
        if any(token >= models.vocabulary for token in request.logit_bias or ()):
            raise ApiError(400, f"logit_bias: the model has {models.vocabulary} tokens", param="logit_bias")
        self._models, self._request = models, request
        self._owner: Owner = key, request.model
        self._prompt = models.template.prompt(request)
        if (room := models.context_tokens - len(self._prompt)) < 1:
            text = (
                f"the messages have {len(self._prompt)} tokens, and the model takes {models.context_tokens}"
            )
            raise ApiError(400, f"{text} together with its answer", "context_length_exceeded", "messages")
        self._tokens_max = min(room, request.max_completion_tokens or request.max_tokens or room)
        self._tokens: list[int] = []
        self._cached = 0

    @property
    def usage(self) -> dict[str, Any]:
        """Also of an answer that has failed or was cancelled."""
        read, written = len(self._prompt) if self._tokens else 0, len(self._tokens)
        counts = {"prompt_tokens": read, "completion_tokens": written, "total_tokens": read + written}
        return counts | {"prompt_tokens_details": {"cached_tokens": self._cached}}

    def generate(self, emit: Callable[[Delta], None], is_wanted: Callable[[], bool]) -> str:
        """Returns the reason for its end."""
        models, request, tokens = self._models, self._request, self._tokens
        model, defaults = models.get(request.model)
        tokenizer = models.template.tokenizer
        output = Output(tokenizer, models.template.parser(request, self._prompt), request, emit)
        ends = _end_tokens(defaults.eos_token_id, tokenizer.eos_token_id)
        sampling = Sampling(request, defaults, len(self._prompt))

        def take(ids: torch.Tensor, *_: object, **__: object) -> bool:
            tokens.append(int(ids[0, -1]))
            if tokens[-1] not in ends:
                output.add(tokens[-1])
            return tokens[-1] in ends or output.is_complete or not is_wanted()

        for attempts_left in reversed(range(_ATTEMPTS_MAX)):
            try:
                self._continue(
                    model, logits_processor=[sampling], stopping_criteria=[take], eos_token_id=ends
                )
                break
            except MyelinError as error:
                # The caches of other conversations must not cost an answer.
                if error.code != "STAGE_FULL" or not attempts_left:
                    raise
                models.conversations.drop_idle(0)
                time.sleep(_FREEING_SECONDS)
        output.end()
        if tokens[-1] not in ends and not output.is_complete:
            return "length"
        return "tool_calls" if output.calls else "stop"

    def _continue(self, model: Any, **options: Any) -> None:
        conversations, ids = self._models.conversations, torch.tensor([self._prompt + self._tokens])
        cache = conversations.take(self._owner, ids[0].tolist(), model.base_model.myelin_runner.holds)
        if not self._tokens:
            self._cached = cache.get_seq_length()
        model.generate(
            input_ids=ids,
            attention_mask=torch.ones_like(ids),
            cache=cache,
            use_cache=True,
            prefill_chunk_size=_PASS_TOKENS_MAX,
            max_new_tokens=self._tokens_max - len(self._tokens),
            pad_token_id=0,
            **options,
        )
        conversations.keep(self._owner, self._prompt, self._tokens, cache)


def _end_tokens(of_model: int | list[int] | None, of_tokenizer: int | None) -> list[int]:
    listed = of_model if isinstance(of_model, list) else [of_model]
    return [token for token in (*listed, of_tokenizer) if token is not None]
