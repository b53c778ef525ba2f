"""Results in TensorBoard and MLflow, as their own libraries read them."""

import importlib.util
import os
import tempfile
import unittest
from pathlib import Path
from unittest.mock import patch

from myelin._training_logs import Tracker
from myelin.training import Round, SiteResult

HAS_LIBRARIES = all(map(importlib.util.find_spec, ("torch", "tensorboard", "mlflow")))


def result(round):
    names = ("north", "twin", "twin", "../süd: 1")
    sites = [
        SiteResult(name, f"id-{at}", {"accuracy": at / 8}, 9, 2.0, {}, 9) for at, name in enumerate(names)
    ]
    return Round(round, 4, {"accuracy": round / 4, "f1@5%": 0.5}, epsilon=1.5, sites=sites)


async def log_two_rounds(target):
    tracker = Tracker(target)
    for round in (1, 2):
        tracker.add(result(round))
    await tracker.close()


@unittest.skipUnless(HAS_LIBRARIES, "Python lacks torch, tensorboard or mlflow")
class Logs(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    async def test_tensorboard_has_the_means_and_each_site(self):
        from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
        from torch.utils.tensorboard import SummaryWriter

        with SummaryWriter(self.folder) as writer:
            await log_two_rounds(writer)
            events = EventAccumulator(self.folder).Reload()
        self.assertEqual(
            [(one.step, one.value) for one in events.Scalars("evaluate/accuracy")], [(1, 0.25), (2, 0.5)]
        )
        self.assertEqual(events.Scalars("evaluate-accuracy/twin-id-2")[0].value, 0.25)

    async def test_mlflow_has_them_too_whatever_their_names(self):
        import mlflow

        with patch.dict(os.environ, MLFLOW_ALLOW_FILE_STORE="true"):
            mlflow.set_tracking_uri((Path(self.folder) / "runs").as_uri())
            with mlflow.start_run() as run:
                await log_two_rounds(mlflow)
            history = mlflow.MlflowClient().get_metric_history(run.info.run_id, "evaluate/accuracy")
            self.assertEqual([(one.step, one.value) for one in history], [(1, 0.25), (2, 0.5)])
            self.assertEqual(len(mlflow.get_run(run.info.run_id).data.metrics), 12)
