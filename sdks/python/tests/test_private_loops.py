"""One example changes the clipped sum of a step by at most one clip, or the loop is refused."""

import contextlib
import importlib.util
import itertools
import random
import unittest

import myelin

HAS_OPACUS = all(map(importlib.util.find_spec, ("torch", "opacus")))
if HAS_OPACUS:
    import numpy as np
    import torch
    from opacus.utils.batch_memory_manager import BatchMemoryManager
    from torch import nn
    from torch.nn import functional
    from torch.utils.data import DataLoader

    from myelin._private_task import LoopChecked, PrivateTask

CLIP, CLASSES, PAD, LONGEST = 0.5, 6, -100, 40
PLAN = {"exampleClip": CLIP, "exampleNoise": 1e-9, "exampleRate": 1, "exampleSteps": 1}


def run(model, loop, loader, *, only_checks, reduction="mean"):
    """Returns the clipped sum of one step on all examples, and leaves the weights as they were."""
    before = {name: one.clone() for name, one in model.state_dict().items()}
    task = PrivateTask(PLAN, lambda: before, lambda _: None, only_checks)
    with contextlib.closing(task), contextlib.suppress(LoopChecked):
        loop(*task.begin(model, torch.optim.SGD(model.parameters(), 1), loader, reduction, True))
        task.finish(model.state_dict())
    change = torch.cat([(before[name] - one).flatten() for name, one in model.state_dict().items()])
    model.load_state_dict(before)
    return change * (len(loader.dataset) if reduction == "mean" else 1)


def loop_of(loss):
    def loop(optimizer, loader):
        for batch in loader:
            optimizer.zero_grad()
            loss(batch).backward()
            optimizer.step()

    return loop


def to_longest(texts):
    return nn.utils.rnn.pad_sequence(texts, batch_first=True, padding_value=PAD)


def to_fixed(texts):
    ids = to_longest(texts)
    return functional.pad(ids, (0, LONGEST - ids.shape[1]), value=PAD)


def sorted_by_length(texts):
    return to_longest(sorted(texts, key=len, reverse=True))


def model_of(kind):
    class Tagger(nn.Module):
        def __init__(self):
            super().__init__()
            self.words, self.head = nn.Embedding(CLASSES, 8), nn.Linear(8, CLASSES)

        def forward(self, ids):
            states = self.words(ids.clamp(min=0))
            if kind == "causal":
                states = states.cumsum(1).tanh()
            if kind == "sees padding":
                states = states + states.mean(1, keepdim=True)
            if kind == "centres the batch":
                states = states - states.mean(0)
            return self.head(states)

    return Tagger()


def each_target(logits, ids):
    return functional.cross_entropy(logits.transpose(1, 2), ids, reduction="none")


# Each with whether it is right for any padding.
LOSSES = {
    "flat": (True, lambda logits, ids, _: functional.cross_entropy(logits.flatten(0, 1), ids.flatten())),
    "weighted": (True, lambda logits, ids, weight: nn.CrossEntropyLoss(weight)(logits.transpose(1, 2), ids)),
    "nll": (True, lambda logits, ids, _: functional.nll_loss(logits.log_softmax(2).transpose(1, 2), ids)),
    "own means": (
        True,
        lambda logits, ids, _: (each_target(logits, ids).sum(1) / (ids != PAD).sum(1)).mean(),
    ),
    "all positions": (False, lambda logits, ids, _: each_target(logits, ids).mean()),
    "all targets": (False, lambda logits, ids, _: each_target(logits, ids).sum() / (ids != PAD).sum()),
    "selected": (False, lambda logits, ids, _: functional.cross_entropy(logits[ids != PAD], ids[ids != PAD])),
    "summed": (False, lambda logits, ids, _: each_target(logits, ids).sum() / 1000),
    "own weights": (
        False,
        lambda logits, ids, weight: (
            functional.cross_entropy(logits[:, 0], ids[:, 0], weight, reduction="sum")
            / weight[ids[:, 0]].sum()
        ),
    ),
    "squares": (False, lambda logits, ids, _: functional.mse_loss(logits[..., 0], ids.clamp(min=0).float())),
}


@unittest.skipUnless(HAS_OPACUS, "Python lacks torch or opacus")
class Neighbours(unittest.TestCase):
    def test_removing_one_example_changes_the_sum_by_one_clip_at_most(self):
        kinds, paddings = (
            ("plain", "causal", "sees padding", "centres the batch"),
            (to_longest, to_fixed, sorted_by_length),
        )
        accepted = set()
        for seed, (kind, name, padding) in enumerate(itertools.product(kinds, LOSSES, paddings)):
            with self.subTest(seed=seed, model=kind, loss=name, padding=padding.__name__):
                torch.manual_seed(seed)
                model, weight = model_of(kind), 50 ** torch.rand(CLASSES)
                is_right, loss = LOSSES[name]
                loop = loop_of(
                    lambda ids, model=model, loss=loss, weight=weight: loss(model(ids), ids, weight)
                )
                texts = [torch.randint(3, (4 + seed % 2 * at % 3,)) for at in range(40)]
                unlike = int(torch.randint(40, ()))
                texts[unlike] = torch.randint(3, CLASSES, (LONGEST,))
                try:
                    run(model, loop, DataLoader(texts, collate_fn=padding), only_checks=True)
                except myelin.MyelinError as error:
                    self.assertEqual(error.code, "LEARNING_TASK_INVALID")
                    self.assertFalse(is_right and kind in ("plain", "causal"), error.message)
                    continue
                accepted.add((kind, name, padding))
                whole = run(model, loop, DataLoader(texts, collate_fn=padding), only_checks=False)
                self.assertGreater(whole.norm(), 0)
                for at in {unlike, 0}:
                    rest = DataLoader(texts[:at] + texts[at + 1 :], collate_fn=padding)
                    change = (whole - run(model, loop, rest, only_checks=False)).norm()
                    self.assertLessEqual(change, 1.001 * CLIP)
        self.assertIn(("sees padding", "all positions", to_fixed), accepted)

    def check(self, loss, model=None, loop=None, **options):
        class Noisy(torch.utils.data.Dataset):
            classes = 2

            def __len__(self):
                return 50

            def __getitem__(self, at):
                return torch.tensor(np.random.default_rng().normal(size=(5, 8)), dtype=torch.float32), at % 2

        model = model or nn.Sequential(nn.Flatten(), nn.Linear(40, 2))
        loop = (loop or loop_of)(lambda batch: loss(model, *batch))
        reduction = options.pop("reduction", "mean")
        change = run(model, loop, DataLoader(Noisy(), **options), only_checks=True, reduction=reduction)
        self.assertEqual(change.norm(), 0)

    def test_loops_with_random_numbers_pass(self):
        def plain(model, x, y):
            return functional.cross_entropy(model(x), y)

        class Attends(nn.Module):
            def forward(self, x):
                return functional.scaled_dot_product_attention(x, x, x, dropout_p=0.5)

        class Scales(nn.Module):
            def __init__(self):
                super().__init__()
                self.scale = nn.Parameter(torch.ones(8))

            def forward(self, x):
                return x * self.scale

        layers = (Scales(), nn.Linear(8, 8), nn.Dropout(), Attends(), nn.Flatten(), nn.Linear(40, 2))
        self.check(plain, nn.Sequential(*layers))
        self.check(lambda model, x, y: plain(model, x + torch.randn_like(x) * torch.rand(len(x), 1, 1), y))
        self.check(
            lambda model, x, y: plain(
                model, x * random.random() * np.random.rand() * torch.randint(1, 9, ()), y
            )
        )
        self.check(torch.autocast("cpu", torch.bfloat16)(plain))
        self.check(
            lambda model, x, y: functional.cross_entropy(model(x), y, reduction="sum"), reduction="sum"
        )
        self.check(lambda model, x, y: nn.BCEWithLogitsLoss()(model(x)[:, :1].squeeze(), y.float()))

    def test_loops_may_split_their_batches_or_fetch_them_ahead(self):
        def noisy(model, x, y):
            return functional.cross_entropy(functional.dropout(model(x)), y)

        def in_parts(loss):
            def loop(optimizer, loader):
                with BatchMemoryManager(
                    data_loader=loader, max_physical_batch_size=2, optimizer=optimizer
                ) as parts:
                    loop_of(loss)(optimizer, parts)

            return loop

        def ahead(loss):
            def loop(optimizer, loader):
                self.assertEqual((len(loader.dataset), loader.dataset.classes), (50, 2))
                loop_of(loss)(optimizer, list(loader))

            return loop

        for loop in (in_parts, ahead):
            self.check(noisy, loop=loop)

    def test_what_mixes_examples_only_at_times_or_in_large_batches_is_refused(self):
        def mixup(permutation):
            def loss(model, x, y):
                share = np.random.beta(1, 1) if random.random() < 0.5 else 1
                return functional.cross_entropy(model(share * x + (1 - share) * x[permutation(len(x))]), y)

            return loss

        def hardest(model, x, y):
            return functional.cross_entropy(model(x), y, reduction="none").topk(min(8, len(x)))[0].mean()

        for loss in (mixup(torch.randperm), mixup(np.random.permutation), hardest):
            self.assertRaisesRegex(myelin.MyelinError, "depends on the", self.check, loss)

    def test_the_check_copies_rows_and_not_their_dataset(self):
        def collate(rows):
            self.assertEqual({row.untyped_storage().nbytes() for (row,) in rows}, {32})
            return torch.stack([row for (row,) in rows])

        model, data = nn.Linear(8, 1), torch.utils.data.TensorDataset(torch.randn(100, 8))
        run(model, loop_of(lambda x: model(x).mean()), DataLoader(data, collate_fn=collate), only_checks=True)

    def test_failed_passes_leave_no_modes_of_pytorch_behind(self):
        def failing(x):
            model(x)
            raise MemoryError

        model, loader = nn.Linear(8, 1), DataLoader(list(torch.randn(10, 8)))
        for only_checks in [True, False] * 5:
            self.assertRaises(MemoryError, run, model, loop_of(failing), loader, only_checks=only_checks)
        for only_checks in (True, False):
            run(model, loop_of(lambda x: model(x).mean()), loader, only_checks=only_checks)
        self.assertEqual((torch._C._len_torch_function_stack(), torch._C._len_torch_dispatch_stack()), (0, 0))

    def test_a_refusal_names_its_cause(self):
        def contrastive(model, x, _):
            return functional.cross_entropy(model(x) @ model(x).T, torch.arange(len(x)))

        losses = {
            "size of its batch": lambda model, x, y: functional.cross_entropy(model(x), y, reduction="sum"),
            "do not repeat": lambda model, x, y: model(x * np.random.default_rng().random()).square().mean(),
            "depends on the": contrastive,
            "the others in its batch": lambda model, x, _: (
                model(x + torch.randn_like(x) - x.mean(0)) ** 2
            ).mean(),
        }
        for text, loss in losses.items():
            with self.subTest(text), self.assertRaisesRegex(myelin.MyelinError, text):
                self.check(loss)
