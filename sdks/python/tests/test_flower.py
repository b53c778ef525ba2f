"""An app that was written for Flower trains in a session of Myelin."""

import asyncio
import importlib.util
import os
import sys
import tempfile
import unittest
from pathlib import Path

HAS_FLOWER = importlib.util.find_spec("flwr") is not None

# What a user of Flower has in a file. It knows nothing of Myelin.
APP = """
import numpy as np
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

app = ClientApp()


def points(context):
    part = context.node_config["partition-id"] / context.node_config["num-partitions"]
    places = np.linspace(part, part + 0.5, 20)
    return places, 2 * places - 1


@app.train()
def train(message: Message, context: Context) -> Message:
    slope, height = message.content["arrays"].to_numpy_ndarrays()
    places, heights = points(context)
    for _ in range(message.content["config"]["steps"]):
        errors = slope * places + height - heights
        slope = slope - message.content["config"]["lr"] * (errors * places).mean()
        height = height - message.content["config"]["lr"] * errors.mean()
    arrays = ArrayRecord([slope.astype(np.float32), height.astype(np.float32)])
    content = RecordDict({"arrays": arrays, "metrics": MetricRecord({"num-examples": len(places)})})
    return Message(content=content, reply_to=message)


@app.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    slope, height = message.content["arrays"].to_numpy_ndarrays()
    places, heights = points(context)
    loss = float(((slope * places + height - heights) ** 2).mean())
    metrics = MetricRecord({"eval_loss": loss, "num-examples": len(places)})
    return Message(content=RecordDict({"metrics": metrics}), reply_to=message)
"""


@unittest.skipUnless(HAS_FLOWER, "Flower (flwr) is not installed")
class Flower(unittest.IsolatedAsyncioTestCase):
    async def test_an_app_joins_without_a_change(self):
        import numpy as np

        from myelin.training import Training

        folder = self.enterContext(tempfile.TemporaryDirectory())
        (Path(folder) / "client_app.py").write_text(APP)
        source = str(Path(__file__).parent.parent / "src")
        environment = {
            **os.environ,
            "PYTHONPATH": os.pathsep.join([source, os.environ.get("PYTHONPATH", "")]),
        }
        first = {"0": np.zeros(1, np.float32), "1": np.zeros(1, np.float32)}
        losses = []
        async with Training(first, workers=2, rounds=12) as training:
            words = [sys.executable, "-m", "myelin.flower", "client_app:app"]
            clients = [
                await asyncio.create_subprocess_exec(
                    *words, token, "lr=0.4", "steps=30", cwd=folder, env=environment
                )
                for token in training.tokens
            ]

            async def read():
                async for result in training:
                    losses.append(result.metrics["eval_loss"])

            await asyncio.wait_for(read(), 120)
            codes = await asyncio.wait_for(asyncio.gather(*(client.wait() for client in clients)), 30)
            slope, height = training.weights().values()
        self.assertEqual(codes, [0, 0])
        self.assertEqual(len(losses), 13)
        self.assertLess(losses[-1], 0.001)
        self.assertAlmostEqual(float(slope[0]), 2, delta=0.1)
        self.assertAlmostEqual(float(height[0]), -1, delta=0.1)

    async def test_an_app_may_return_doubles_in_a_list_and_need_not_evaluate(self):
        import numpy as np
        from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
        from flwr.clientapp import ClientApp

        from myelin import MyelinError, flower
        from myelin.training import Training

        app = ClientApp()

        @app.train()
        def train(message, _context):
            (slope,) = message.content["arrays"].to_numpy_ndarrays()
            content = {"arrays": ArrayRecord([slope + np.ones(1)]), "metrics": MetricRecord({key: 1})}
            return Message(RecordDict(content), reply_to=message)

        home = self.enterContext(tempfile.TemporaryDirectory())
        key = "num_examples"
        async with Training({"slope": np.zeros(1, "f4")}, workers=1, rounds=2) as training:
            with self.assertRaisesRegex(MyelinError, 'no "num-examples"'):
                await asyncio.wait_for(flower.join(app, training.tokens[0], home=home), 120)
            with self.assertRaisesRegex(MyelinError, "no usable update"):
                _ = [result async for result in training]
        self.assertTrue(os.listdir(home))
        key = "num-examples"
        async with Training({"slope": np.zeros(1, "f4")}, workers=1, rounds=2) as training:
            await asyncio.wait_for(flower.join(app, training.tokens[0]), 120)
        slope = training.weights()["slope"]
        self.assertEqual((slope.tolist(), slope.dtype), ([2], np.float32))


if __name__ == "__main__":
    unittest.main()
