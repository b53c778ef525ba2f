"""One bakery of the example: an agent that keeps its recipes to itself, and trains adapters on them.

    python bakery.py TOKEN texts/harbour.txt

The language model itself stays as it is. Beside each attention layer there are two narrow matrices, which are
all that the bakery changes and sends (Hu et al. 2021, "LoRA")."""

import asyncio
import random
import sys
from pathlib import Path

import myelin
import torch
from myelin.swarm import Measurement, Task, Update, work
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer
from transformers.utils import logging

MODEL = "distilbert/distilgpt2"
RANK = 8
TOKENS_MAX = 80
BATCH_SIZE = 2
HELD_BACK = 2
"""Each bakery trains on all but its last recipes, and measures with these."""

logging.set_verbosity_error()
logging.disable_progress_bar()


def first_adapters() -> dict[str, torch.Tensor]:
    """Adapters that change nothing yet, because half of their matrices are zero."""
    config = AutoConfig.from_pretrained(MODEL)
    torch.manual_seed(1)
    adapters = {}
    for layer in range(config.n_layer):
        adapters[f"{layer}.narrow"] = torch.randn(config.n_embd, RANK) / config.n_embd**0.5
        adapters[f"{layer}.wide"] = torch.zeros(RANK, 3 * config.n_embd)
    return adapters


class Writer:
    """The language model with its adapters."""

    def __init__(self) -> None:
        self.tokenizer = AutoTokenizer.from_pretrained(MODEL)
        self.tokenizer.pad_token = self.tokenizer.eos_token
        self.model = AutoModelForCausalLM.from_pretrained(MODEL).requires_grad_(False).eval()
        self.adapters = {name: value.requires_grad_() for name, value in first_adapters().items()}
        for at, block in enumerate(self.model.transformer.h):
            block.attn.c_attn.register_forward_hook(self.adapter(at))

    def adapter(self, at: int):
        def add(_layer, inputs, output):
            return output + inputs[0] @ self.adapters[f"{at}.narrow"] @ self.adapters[f"{at}.wide"]

        return add

    def load(self, adapters) -> None:
        with torch.no_grad():
            for name, value in self.adapters.items():
                value.copy_(torch.tensor(adapters[name]))

    def loss(self, texts: list[str]) -> torch.Tensor:
        batch = self.tokenizer(
            texts, return_tensors="pt", padding=True, truncation=True, max_length=TOKENS_MAX
        )
        targets = batch.input_ids.masked_fill(batch.attention_mask == 0, -100)
        return self.model(**batch, labels=targets).loss

    def write(self, beginning: str, tokens: int = 48) -> str:
        start = self.tokenizer(beginning, return_tensors="pt")
        end = self.tokenizer.eos_token_id
        written = self.model.generate(**start, max_new_tokens=tokens, do_sample=False, pad_token_id=end)
        return self.tokenizer.decode(written[0], skip_special_tokens=True).split("\n")[0]


async def main(token: str, file: str) -> None:
    # All bakeries of the example share one machine, and would wait for each other's threads.
    torch.set_num_threads(1)
    recipes = Path(file).read_text(encoding="utf-8").splitlines()
    own, held_back = recipes[:-HELD_BACK], recipes[-HELD_BACK:]
    writer = Writer()

    def train(task: Task) -> Update:
        writer.load(task.tensors)
        optimizer = torch.optim.Adam(writer.adapters.values(), lr=3e-3)
        for _ in range(task.parameters["epochs"]):
            random.shuffle(own)
            for at in range(0, len(own), BATCH_SIZE):
                optimizer.zero_grad()
                writer.loss(own[at : at + BATCH_SIZE]).backward()
                optimizer.step()
        return Update(writer.adapters, len(own))

    def evaluate(task: Task) -> Measurement:
        writer.load(task.tensors)
        with torch.no_grad():
            return Measurement(len(held_back), {"loss": writer.loss(held_back).item()})

    async with myelin.Agent(name=Path(file).stem) as agent:
        await work(agent, token, train, evaluate=evaluate)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
