// The library of the makers of the format as the judge, by its package for Python.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  createNetwork,
  evaluate,
  generateDigits,
  networkFromFile,
  networkToFile,
  SeededRandom,
  train,
} from '@myelin/learning'
import { runTool } from '@myelin/testkit'

/** Computes the network from its file alone, as PyTorch would, and writes the file again. */
const program = `
import sys
import numpy as np
from safetensors.numpy import load_file, save_file
layers = load_file(sys.argv[1])
values = np.fromfile(sys.argv[2], np.uint8).reshape(-1, 784).astype(np.float32) / 255
for at in (0, 2):
    values = values @ layers[f"{at}.weight"].T + layers[f"{at}.bias"]
    if at == 0:
        values = np.maximum(values, 0)
print("".join(str(digit) for digit in values.argmax(1)))
save_file({name: np.ascontiguousarray(one) for name, one in layers.items()}, sys.argv[3])
`
const { code } = await runTool('python3', ['-c', 'import numpy, safetensors']).catch(() => ({
  code: 1,
}))

test('Python reads a trained network and recognises the same digits', {
  skip: code !== 0 && 'numpy or safetensors for Python is not installed',
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-tensors-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const [network, digits] = [join(folder, 'network'), join(folder, 'digits')]
  const trained = createNetwork([784, 16, 10], new SeededRandom(1))
  const options = { epochs: 2, batchSize: 10, learningRate: 0.1, momentum: 0.5 }
  train(trained, generateDigits({ seed: 1, count: 500 }), {
    ...options,
    random: new SeededRandom(2),
  })
  const data = generateDigits({ seed: 2, count: 200 })
  await writeFile(network, networkToFile(trained))
  await writeFile(digits, data.images)
  const again = join(folder, 'again')
  const { stdout, stderr } = await runTool('python3', ['-c', program, network, digits, again])
  const seen = [...stdout.trim()].map(Number)
  assert.equal(seen.length, data.count, stderr)
  const right = seen.filter((digit, at) => digit === data.labels[at]).length
  assert.equal(right / data.count, evaluate(trained, data).accuracy)
  assert.deepEqual(networkFromFile(await readFile(again)), { ok: true, value: trained })
})
