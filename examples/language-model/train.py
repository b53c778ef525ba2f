"""Three bakeries teach a language model to write recipes, and none of them shows its own.

python train.py [ROUNDS]
"""

import asyncio
import sys
from pathlib import Path

from bakery import Writer, first_adapters
from myelin.training import Training

FOLDER = Path(__file__).parent
BEGINNING = "Pumpkin bread. 500 g"


async def main(rounds: int) -> None:
    files = sorted((FOLDER / "texts").glob("*.txt"))
    async with Training(first_adapters(), workers=len(files), rounds=rounds, epochs="2") as training:
        bakeries = [
            await asyncio.create_subprocess_exec(sys.executable, FOLDER / "bakery.py", token, file)
            for token, file in zip(training.tokens, files, strict=True)
        ]
        try:
            async for result in training:
                print(
                    f"round {result.round}: loss {result.metrics['loss']:.3f} on recipes that were held back"
                )
        finally:
            for bakery in bakeries:
                if bakery.returncode is None:
                    bakery.terminate()
                await bakery.wait()
        adapters = training.weights()
    writer = Writer()
    print("\nbefore:", writer.write(BEGINNING))
    writer.load(adapters)
    print("after: ", writer.write(BEGINNING))


if __name__ == "__main__":
    asyncio.run(main(*map(int, sys.argv[1:] or ["5"])))
