"""Trains a model in PyTorch as a training of ours does, and prints the loss of each step as JSON.

Standard input has a JSON document with the examples, the steps, and the safetensors file of the first
weights. The last weights take its place.
"""

import json
import sys

import torch
from safetensors.torch import load_file, save_file
from torch import nn


class Positions(nn.Module):
    def __init__(self, places, width):
        super().__init__()
        self.weight = nn.Parameter(torch.zeros(places, width))

    def forward(self, values):
        return values + self.weight


class Attention(nn.MultiheadAttention):
    def __init__(self, width, heads):
        super().__init__(width, heads, batch_first=True)

    def forward(self, values):
        places = values.shape[1]
        later = torch.ones(places, places, dtype=torch.bool).triu(1)
        change, _ = super().forward(values, values, values, attn_mask=later, need_weights=False)
        return values + change


def build(text, inputs):
    size = [inputs]
    for word in text.split(" "):
        kind, *numbers = word.split(":")
        a, b = [*map(int, numbers), 0, 0][:2]
        if kind == "picture":
            layer = nn.Unflatten(1, (a, b, b))
        elif kind == "convolution":
            layer = nn.Conv2d(size[0], a, b)
        elif kind == "max-pooling":
            layer = nn.MaxPool2d(a)
        elif kind == "average-pooling":
            layer = nn.AvgPool2d(a)
        elif kind == "embedding":
            layer = nn.Embedding(a, b)
        elif kind == "positions":
            layer = Positions(*size)
        elif kind == "norm":
            layer = nn.LayerNorm(size[-1])
        elif kind == "attention":
            layer = Attention(size[-1], a)
        elif kind == "relu":
            layer = nn.ReLU()
        elif kind == "gelu":
            layer = nn.GELU(approximate="tanh")
        elif kind == "flatten":
            layer = nn.Flatten()
        elif kind == "dense":
            layer = nn.Linear(size[-1], a)
        is_text = kind == "embedding"
        probe = torch.zeros(1, *size, dtype=torch.int64 if is_text else torch.float32)
        size = list(layer(probe).shape[1:])
        yield layer


task = json.load(sys.stdin)
torch.set_num_threads(1)
network = nn.Sequential(*build(task["model"], len(task["inputs"][0])))
network.load_state_dict(load_file(task["file"]))
rates = {"lr": task["learningRate"]}
if task["optimiser"] == "adamw":
    optimiser = torch.optim.AdamW(network.parameters(), **rates)
else:
    optimiser = torch.optim.SGD(network.parameters(), momentum=task["momentum"], **rates)
is_text = task["model"].startswith("embedding")
inputs = torch.tensor(task["inputs"]) if is_text else torch.tensor(task["inputs"]) / 255
labels = torch.tensor(task["labels"])
losses = []
for _ in range(task["steps"]):
    loss = nn.functional.cross_entropy(network(inputs), labels)
    losses.append(loss.item())
    optimiser.zero_grad()
    loss.backward()
    optimiser.step()
save_file(network.state_dict(), task["file"])
print(json.dumps(losses))
