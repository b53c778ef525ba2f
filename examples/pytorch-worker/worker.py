"""A worker of `myelin learn` or `myelin swarm` that trains with PyTorch.

    python worker.py TOKEN FOLDER

FOLDER has the MNIST files `train-images-idx3-ubyte` and `train-labels-idx1-ubyte`, compressed or not.
"""

import asyncio
import sys
from pathlib import Path

import myelin
import myelin.swarm
import torch
from myelin import privacy
from myelin.digits import describe_edges
from myelin.swarm import Task, Update
from torch.func import functional_call, grad, vmap


def network(task: Task) -> torch.nn.Sequential:
    """The network of the swarm, with the weights of this round."""
    modules: list[torch.nn.Module] = []
    for matrix, biases in task.layers():
        linear = torch.nn.Linear(*matrix.shape)
        with torch.no_grad():
            # PyTorch has a row for each output, and Myelin one for each input.
            linear.weight.copy_(torch.from_numpy(matrix).T)
            linear.bias.copy_(torch.from_numpy(biases))
        modules += [linear, torch.nn.ReLU()]
    return torch.nn.Sequential(*modules[:-1])


def flat_weights(model: torch.nn.Sequential) -> torch.Tensor:
    linears = [module for module in model if isinstance(module, torch.nn.Linear)]
    return torch.cat([part.reshape(-1) for linear in linears for part in (linear.weight.T, linear.bias)])


def loss_of(model: torch.nn.Module, images: torch.Tensor, labels: torch.Tensor) -> torch.Tensor:
    return torch.nn.functional.cross_entropy(model(images), labels)


def hide_examples(
    model: torch.nn.Module, images: torch.Tensor, labels: torch.Tensor, task: Task, size: int
) -> None:
    """Sets the gradients to those of a random sample, in which no single example can be recognised."""
    budget = task.privacy
    assert budget is not None
    chosen = privacy.sample(len(images), size)
    parameters = dict(model.named_parameters())

    def loss(values: dict[str, torch.Tensor], image: torch.Tensor, label: torch.Tensor) -> torch.Tensor:
        output = functional_call(model, values, (image[None],))
        return torch.nn.functional.cross_entropy(output, label[None])

    detached = {name: value.detach() for name, value in parameters.items()}
    each = vmap(grad(loss), (None, 0, 0))(detached, images[chosen], labels[chosen])
    rows = torch.cat([one.flatten(1) for one in each.values()], 1)
    mean = torch.from_numpy(privacy.noisy_sum(rows.numpy(), budget) / size).float()
    sizes = [value.numel() for value in parameters.values()]
    for value, part in zip(parameters.values(), mean.split(sizes), strict=True):
        value.grad = part.reshape(value.shape)


class Trainer:
    def __init__(self, folder: Path) -> None:
        def read(name: str) -> torch.Tensor:
            file = next(folder.glob(f"{name}*"))
            return torch.from_numpy(myelin.swarm.read_idx(file).copy())

        self.pixels = read("train-images-idx3-ubyte")
        self.labels = read("train-labels-idx1-ubyte").long()
        self.part: tuple[tuple[int, ...], torch.Tensor, torch.Tensor] | None = None

    def data(self, task: Task) -> tuple[torch.Tensor, torch.Tensor]:
        """The part of this worker, which is usually the same in all rounds."""
        key = (*task.shard, task.shape[0], task.parameters["examples"], task.parameters["dataSeed"])
        if self.part is None or self.part[0] != key:
            chosen = torch.from_numpy(task.examples())
            images = self.pixels[chosen]
            if task.shape[0] != images[0].numel():
                images = torch.from_numpy(describe_edges(images.numpy()))
            self.part = key, images.reshape(len(images), -1).float() / 255, self.labels[chosen]
        return self.part[1:]

    def train(self, task: Task) -> Update:
        images, labels = self.data(task)
        model = network(task)
        optimizer = torch.optim.SGD(
            model.parameters(), task.parameters["learningRate"], task.parameters["momentum"]
        )
        torch.manual_seed(task.parameters["seed"] + task.round)
        size = min(task.parameters["batchSize"], len(images))
        total = 0.0
        for _ in range(task.parameters["epochs"]):
            for batch in torch.randperm(len(images)).split(size):
                optimizer.zero_grad()
                if task.privacy is None:
                    loss = loss_of(model, images[batch], labels[batch])
                    loss.backward()
                    total += loss.item() * len(batch)
                else:
                    hide_examples(model, images, labels, task, size)
                optimizer.step()
        mean = total / (len(images) * task.parameters["epochs"])
        return Update(flat_weights(model).detach().numpy(), len(images), mean)


async def main(token: str, folder: str) -> None:
    async with myelin.Agent(name="pytorch") as agent:
        trainer = Trainer(Path(folder))
        await myelin.swarm.work(agent, token, trainer.train, hides_examples=True, on_verdict=print)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
