"""Splits distilgpt2 over three agents, and compares it with the whole model.

Alice has the embeddings and the head. Bob and Carol serve three transformer blocks each."""

import copy
from typing import Any

import torch
from myelin.stages import RemoteModule, serve
from myelin.sync import Agent
from transformers import AutoModelForCausalLM, AutoTokenizer

NAME = "distilbert/distilgpt2"
LOOPBACK = "/ip4/127.0.0.1/tcp/0"


class Blocks(torch.nn.ModuleList):
    """Several blocks that are called like one."""

    def forward(self, hidden: torch.Tensor, *args: Any, **kwargs: Any) -> torch.Tensor:
        for block in self:
            hidden = block(hidden, *args, **kwargs)
        return hidden


tokenizer = AutoTokenizer.from_pretrained(NAME, padding_side="left")
tokenizer.pad_token = tokenizer.eos_token
batch = tokenizer(
    ["The agents of a swarm", "Each layer of this model runs on"], padding=True, return_tensors="pt"
)
labels = batch.input_ids.masked_fill(batch.attention_mask == 0, -100)
whole = AutoModelForCausalLM.from_pretrained(NAME)
split = copy.deepcopy(whole)

with Agent(name="alice") as alice, Agent(listen=LOOPBACK) as bob, Agent(listen=LOOPBACK) as carol:
    blocks = list(split.transformer.h)
    for agent, part in ((bob, blocks[:3]), (carol, blocks[3:])):
        serve(agent, "blocks", Blocks(part).eval())
        alice.join(agent.invite(roles=["model-trainer"]), roles=["model-trainer"])
    split.transformer.h = torch.nn.ModuleList(RemoteModule(alice, one.id, "blocks") for one in (bob, carol))

    tokens = []
    for model in (whole, split):
        options = {"max_new_tokens": 12, "do_sample": False, "pad_token_id": tokenizer.pad_token_id}
        tokens.append(model.generate(**batch, **options, use_cache=False))
        model(**batch, labels=labels, use_cache=False).loss.backward()

print(f"text: {tokenizer.decode(tokens[1][1])!r}")
print(f"same tokens: {torch.equal(*tokens)}")
parameters = list(split.parameters())
pairs = zip(whole.parameters(), parameters, strict=True)
distance = max((one.grad - other.grad).abs().max().item() for one, other in pairs)
print(f"gradients of {len(parameters)} tensors within {distance:.1e}")
