"""Three bakeries teach a language model to write recipes, and none of them shows its own.

python train.py [ROUNDS [ADDRESS]]
"""

import asyncio
import sys
from pathlib import Path

from bakery import HELD_BACK, MODEL, load, loss_of, new_model, tokenizer
from myelin.training import Training
from peft import PeftModel, get_peft_model_state_dict
from transformers import AutoModelForCausalLM

FOLDER = Path(__file__).parent
FILES = sorted((FOLDER / "texts").glob("*.txt"))


async def train(rounds: str = "5", listen: str | None = None) -> None:
    model, best = new_model(), None
    first, values = get_peft_model_state_dict(model), {"rate": [0.004, 0.004, 0.002]}
    async with Training(
        first, workers=3, quorum=3, rounds=int(rounds), listen=listen, values=values
    ) as training:
        bakeries = [
            await asyncio.create_subprocess_exec(sys.executable, FOLDER / "bakery.py", token, file)
            for token, file in zip(training.tokens, FILES, strict=True)
        ]
        try:
            async for result in training:
                print(
                    f"round {result.round}: loss {result.metrics['loss']:.3f} on recipes that were held back"
                )
                if best is None or result.metrics["loss"] < best.metrics["loss"]:
                    best = result
        finally:
            for bakery in bakeries:
                if bakery.returncode is None:
                    bakery.terminate()
                await bakery.wait()
    load(model, best.weights())
    model.save_pretrained("recipe-adapter")


asyncio.run(train(*sys.argv[1:]))
writer = PeftModel.from_pretrained(AutoModelForCausalLM.from_pretrained(MODEL), "recipe-adapter")
losses = [loss_of(writer, file.read_text("utf-8").splitlines()[-HELD_BACK:]).item() for file in FILES]
print(f"saved: loss {sum(losses) / len(losses):.3f}")
start = tokenizer("Pumpkin bread. 500 g", return_tensors="pt")
written = writer.generate(**start, max_new_tokens=40, do_sample=False, pad_token_id=tokenizer.eos_token_id)
print(tokenizer.decode(written[0], skip_special_tokens=True).split("\n")[0])
