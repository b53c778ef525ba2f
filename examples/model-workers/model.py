"""A small language model that answers token by token. It knows nothing of Myelin."""

from collections.abc import Iterator

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer

NAME = "HuggingFaceTB/SmolLM2-135M-Instruct"
TOKENS_MAX = 400

tokenizer = AutoTokenizer.from_pretrained(NAME)
model = AutoModelForCausalLM.from_pretrained(NAME, dtype=torch.float32)


@torch.inference_mode()
def generate(prompt: str) -> Iterator[str]:
    """Yields the text of each token, and computes the next only when you ask for it."""
    chat = [{"role": "user", "content": prompt}]
    asked = tokenizer.apply_chat_template(chat, add_generation_prompt=True, tokenize=False)
    unread = tokenizer(asked, return_tensors="pt").input_ids
    cache, pending = None, []
    for _ in range(TOKENS_MAX):
        output = model(unread, cache=cache, use_cache=True)
        cache, unread = output.cache, output.logits[:, -1:].argmax(-1)
        if unread.item() == tokenizer.eos_token_id:
            return
        # One character can take several tokens.
        pending.append(unread.item())
        if not (text := tokenizer.decode(pending)).endswith("\ufffd"):
            pending.clear()
            yield text
