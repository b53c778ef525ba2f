"""Trains a LoRA adapter at a standing site, on the conversations in its chats.json.

python train.py writes the first adapter to the folder `adapter`. See docs/guides/consortium.md."""

import json
from pathlib import Path

import peft
import torch
from myelin.swarm import Task, Update
from transformers import AutoModelForCausalLM, AutoTokenizer

NAME = "HuggingFaceTB/SmolLM2-135M-Instruct"

tokenizer = AutoTokenizer.from_pretrained(NAME)
base = AutoModelForCausalLM.from_pretrained(NAME, dtype="float32")
model = peft.get_peft_model(base, peft.LoraConfig(task_type="CAUSAL_LM", lora_alpha=32))


def train(task: Task) -> Update:
    weights = {name: torch.from_numpy(array) for name, array in task.tensors.items()}
    peft.set_peft_model_state_dict(model, weights)
    optimizer = torch.optim.AdamW([one for one in model.parameters() if one.requires_grad], 2e-3)
    chats = json.loads(Path("chats.json").read_text(encoding="utf-8"))
    for messages in chats:
        question = tokenizer.apply_chat_template(messages[:-1], add_generation_prompt=True)["input_ids"]
        ids = tokenizer.apply_chat_template(messages, return_tensors="pt")["input_ids"]
        labels = ids.clone()
        labels[:, : len(question)] = -100  # Only the last answer is learned.
        model(ids, labels=labels).loss.backward()
        optimizer.step()
        optimizer.zero_grad()
    return Update(peft.get_peft_model_state_dict(model), examples=len(chats))


if __name__ == "__main__":
    model.save_pretrained("adapter")
