"""Chooses the tokens of one answer. All threads share the generator of PyTorch, so a seed needs another."""

from __future__ import annotations

from typing import Any

import torch
from transformers import LogitsProcessorList, TopKLogitsWarper, TopPLogitsWarper

from .request import ChatRequest


class Sampling:
    """A processor of logits that leaves one token, for a greedy ``generate``. What the request leaves open
    follows the model's ``generation_config``."""

    def __init__(self, request: ChatRequest, defaults: Any, prompt_tokens: int) -> None:
        def chosen(name: str) -> Any:
            return getattr(defaults, name) if (given := getattr(request, name)) is None else given

        self._request, self._prompt_tokens = request, prompt_tokens
        self._biases = request.logit_bias or {}
        asks_to_draw = any(one is not None for one in (request.temperature, request.top_p, request.top_k))
        temperature = 1.0 if chosen("temperature") is None else chosen("temperature")
        self._temperature = temperature if asks_to_draw or defaults.do_sample else 0
        self._filters = LogitsProcessorList()
        if chosen("top_k"):
            self._filters.append(TopKLogitsWarper(chosen("top_k")))
        if chosen("top_p") not in (None, 1):
            self._filters.append(TopPLogitsWarper(chosen("top_p")))
        self._generator = torch.Generator()
        self._generator.manual_seed(self._generator.seed() if request.seed is None else request.seed)

    def __call__(self, ids: torch.Tensor, scores: torch.Tensor) -> torch.Tensor:
        scores = self._adjusted(ids[0, self._prompt_tokens :], scores.clone())
        if not self._temperature:
            return scores
        # In 64 bits and below the best score, no temperature overflows.
        scaled = (scores - scores.max()).double() / self._temperature
        token = torch.multinomial(self._filters(ids, scaled).softmax(-1), 1, generator=self._generator)
        return torch.full_like(scores, -torch.inf).scatter(1, token, 0)

    def _adjusted(self, answer: torch.Tensor, scores: torch.Tensor) -> torch.Tensor:
        frequency, presence = self._request.frequency_penalty or 0, self._request.presence_penalty or 0
        if frequency or presence:
            tokens, counts = answer.unique(return_counts=True)
            scores[0, tokens] -= frequency * counts + presence
        if self._biases:
            scores[0, list(self._biases)] += scores.new_tensor(list(self._biases.values()))
        return scores
