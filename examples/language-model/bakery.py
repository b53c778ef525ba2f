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
from peft import LoraConfig, PeftModel, get_peft_model, get_peft_model_state_dict, set_peft_model_state_dict
from transformers import AutoModelForCausalLM, AutoTokenizer

MODEL = "distilbert/distilgpt2"
HELD_BACK = 2
"""Each bakery trains on all but its last recipes, and measures with these."""

tokenizer = AutoTokenizer.from_pretrained(MODEL)
tokenizer.pad_token = tokenizer.eos_token


def new_model() -> PeftModel:
    adapters = LoraConfig(task_type="CAUSAL_LM", r=8, target_modules=["c_attn"], fan_in_fan_out=True)
    return get_peft_model(AutoModelForCausalLM.from_pretrained(MODEL), adapters).eval()


def load(model: PeftModel, adapters: dict) -> None:
    set_peft_model_state_dict(model, {name: torch.from_numpy(value) for name, value in adapters.items()})


def loss_of(model: PeftModel, texts: list[str]) -> torch.Tensor:
    batch = tokenizer(texts, return_tensors="pt", padding=True, truncation=True, max_length=80)
    return model(**batch, labels=batch.input_ids.masked_fill(batch.attention_mask == 0, -100)).loss


async def main(token: str, file: str) -> None:
    # All bakeries of the example share one machine, and would wait for each other's threads.
    torch.set_num_threads(1)
    recipes = Path(file).read_text(encoding="utf-8").splitlines()
    own, held_back = recipes[:-HELD_BACK], recipes[-HELD_BACK:]
    model = new_model()

    def train(task: Task) -> Update:
        load(model, task.tensors)
        optimizer = torch.optim.Adam(model.parameters(), lr=task.values["rate"])
        for step in range(8):
            optimizer.zero_grad()
            loss = loss_of(model, random.sample(own, 2))
            loss.backward()
            optimizer.step()
            task.progress((step + 1) / 8)
        return Update(get_peft_model_state_dict(model), len(own), loss.item())

    def evaluate(task: Task) -> Measurement:
        load(model, task.tensors)
        with torch.no_grad():
            return Measurement(len(held_back), {"loss": loss_of(model, held_back).item()})

    async with myelin.Agent(name=Path(file).stem) as agent:
        await work(agent, token, train, evaluate=evaluate)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
