"""Both trainings have the same network, first weights, epochs and budget. Both are measured on the 10,000
test pictures without noise."""

import asyncio
import copy
import json
import sys
import warnings
from pathlib import Path

import dp_accounting
import myelin
import torch
from myelin.swarm import Measurement, Task, Update, read_idx, work
from myelin.training import Training
from opacus import PrivacyEngine
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

EPSILON, DELTA, EPOCHS, SITES = 8, 1e-5, 6, 3
POINTS_MAX, EPSILON_ERROR_MAX = 3, 0.01
SITE_RATE = 2.0
POOLED_BATCH, POOLED_RATE = 400, 1.0


def digits(folder: Path, part: str) -> TensorDataset:
    images, labels = (read_idx(next(folder.glob(f"{part}-{kind}-*"))) for kind in ("images", "labels"))
    pixels = (torch.tensor(images).float().unsqueeze(1) / 255 - 0.1307) / 0.3081
    return TensorDataset(pixels, torch.tensor(labels).long())


def network() -> nn.Module:
    """The architecture of Papernot et al. 2021, "Tempered Sigmoid Activations"."""
    first = nn.Conv2d(1, 16, 8, 2, padding=2), nn.Tanh(), nn.MaxPool2d(2, 1)
    second = nn.Conv2d(16, 32, 4, 2), nn.Tanh(), nn.MaxPool2d(2, 1)
    return nn.Sequential(*first, *second, nn.Flatten(), nn.Linear(512, 32), nn.Tanh(), nn.Linear(32, 10))


def epoch(model: nn.Module, optimizer: torch.optim.Optimizer, loader: DataLoader) -> None:
    for images, labels in loader:
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(images), labels).backward()
        optimizer.step()


@torch.no_grad()
def right(model: nn.Module, data: TensorDataset) -> torch.Tensor:
    images, labels = data.tensors
    return model(images).argmax(1) == labels


def load(model: nn.Module, weights: dict) -> nn.Module:
    model.load_state_dict({name: torch.from_numpy(one) for name, one in weights.items()})
    return model


def pooled(model: nn.Module, data: TensorDataset) -> nn.Module:
    warnings.simplefilter("ignore")
    model, optimizer, loader = PrivacyEngine().make_private_with_epsilon(
        module=model,
        optimizer=torch.optim.SGD(model.parameters(), POOLED_RATE),
        data_loader=DataLoader(data, POOLED_BATCH),
        target_epsilon=EPSILON,
        target_delta=DELTA,
        epochs=EPOCHS,
        max_grad_norm=1,
    )
    for _ in range(EPOCHS):
        epoch(model, optimizer, loader)
    return model


async def site(token: str, home: Path, data: TensorDataset, held_out: TensorDataset) -> float:
    """Returns the ε that dp-accounting gives for what Opacus has done here, and for the measurements."""
    model, accountant = network(), dp_accounting.pld.PLDAccountant()

    def train(task: Task) -> Update:
        optimizer = torch.optim.SGD(load(model, task.tensors).parameters(), SITE_RATE)
        optimizer, loader = task.make_private(model, optimizer, DataLoader(data, 400))
        noises: list[float] = []
        optimizer.attach_step_hook(lambda step: noises.append(step.noise_multiplier))
        epoch(model, optimizer, loader)
        gaussian = dp_accounting.GaussianDpEvent(min(noises))
        accountant.compose(
            dp_accounting.PoissonSampledDpEvent(loader.batch_sampler.sample_rate, gaussian), len(noises)
        )
        return Update(model.state_dict(), len(data))

    def evaluate(task: Task) -> Measurement:
        accountant.compose(dp_accounting.GaussianDpEvent(task.parameters["metricNoise"]))
        return Measurement(len(held_out), {"accuracy": right(load(model, task.tensors), held_out)})

    async with myelin.Agent(home, name=home.name) as agent:
        demands = {"private": True, "epsilon": EPSILON, "per": "example", "account": home}
        await work(agent, token, train, evaluate=evaluate, **demands)
    return accountant.get_epsilon(DELTA)


def part(data: TensorDataset, at: int) -> TensorDataset:
    return TensorDataset(*data[at::SITES])


async def main(data: Path, folder: Path) -> bool:
    training_data, test = digits(data, "train"), digits(data, "t10k")
    first = network()
    options = {"private": True, "epsilon": EPSILON, "per": "example"}
    async with Training(first, workers=SITES, rounds=EPOCHS, **options) as training:
        sites = [
            site(token, folder / f"site-{at}", part(training_data, at), part(test, at))
            for at, token in enumerate(training.tokens)
        ]
        working = asyncio.gather(*sites)
        async for result in training:
            print(
                f"round {result.round}: {100 * result.metrics['accuracy']:.1f} % at ε = {result.epsilon:.2f}"
            )
        confirmed = await working
    models = {
        "sites": load(network(), training.weights()),
        "pooled": pooled(copy.deepcopy(first), training_data),
    }
    points = {name: round(100 * right(one, test).float().mean().item(), 2) for name, one in models.items()}
    print(json.dumps({**points, "epsilon": result.epsilon, "dp-accounting": confirmed}))
    is_confirmed = all(abs(one / result.epsilon - 1) <= EPSILON_ERROR_MAX for one in confirmed)
    is_close = points["pooled"] - points["sites"] <= POINTS_MAX
    return result.round == EPOCHS and result.epsilon <= EPSILON and is_confirmed and is_close


if __name__ == "__main__":
    sys.exit(0 if asyncio.run(main(*map(Path, sys.argv[1:]))) else 1)
