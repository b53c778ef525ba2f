// PyTorch as the judge of gradients and optimisers: it trains the same network on the same examples.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  optimisers as allOptimisers,
  createNetwork,
  dataset,
  models,
  networkFromFile,
  networkToFile,
  type OptimiserName,
  SeededRandom,
  train,
} from '@myelin/learning'
import { patientMs, runTool } from '@myelin/testkit'

const { code } = await runTool('python3', ['-c', 'import torch, safetensors']).catch(() => ({
  code: 1,
}))
const skip = code !== 0 && 'torch or safetensors for Python is not installed'
const program = join(import.meta.dirname, 'pytorch.py')

interface Trial {
  readonly name: string
  readonly model: string
  readonly inputs: number
  readonly outputs?: number
  readonly optimisers?: readonly OptimiserName[]
}

const trials: readonly Trial[] = [
  { name: 'dense layers', model: 'dense:12 relu dense:4', inputs: 9 },
  { name: 'the convolutions of the swarm', model: models.convolution, inputs: 784, outputs: 10 },
  {
    name: 'colours, means and GELU',
    model: 'picture:3:9 convolution:5:3 gelu average-pooling:3 flatten norm dense:4',
    inputs: 243,
  },
  {
    name: 'texts',
    model: 'embedding:256:8 positions norm attention:2 norm dense:8 gelu flatten dense:4',
    inputs: 6,
    // The biases of keys change nothing, so their gradients are rounding errors, which AdamW would enlarge.
    optimisers: ['sgd'],
  },
]

for (const { name, model, inputs, outputs = 4, optimisers = allOptimisers } of trials)
  for (const optimiser of optimisers)
    test(`${name} learn by ${optimiser} as in PyTorch`, { skip }, async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'myelin-pytorch-'))
      t.after(() => rm(folder, { recursive: true, force: true }))
      const random = new SeededRandom(5)
      const [rows, steps] = [6, 5]
      const images = Uint8Array.from({ length: rows * inputs }, () => random.below(256))
      const labels = Uint8Array.from({ length: rows }, () => random.below(outputs))
      const network = createNetwork([inputs, outputs], random, model)
      const first = network.weights.slice()
      const file = join(folder, 'network')
      await writeFile(file, networkToFile(network))
      const rates = { learningRate: optimiser === 'sgd' ? 0.02 : 0.002, momentum: 0.9 }
      const task = {
        file,
        model,
        steps,
        optimiser,
        ...rates,
        labels: [...labels],
        inputs: Array.from({ length: rows }, (_, row) => [
          ...images.subarray(row * inputs, (row + 1) * inputs),
        ]),
      }
      const input = JSON.stringify(task)
      const { stdout, stderr } = await runTool('python3', [program], {
        input,
        timeoutMs: patientMs(180_000),
      })
      assert.ok(stdout.startsWith('['), stderr)
      const losses = JSON.parse(stdout) as readonly number[]
      const options = { ...rates, optimiser, batchSize: rows, epochs: steps }
      const report = train(network, dataset(images, labels), { ...options, random })
      assert.ok(Math.abs(report.loss - losses.at(-1)!) < 1e-4, `${report.loss}`)
      const judged = networkFromFile(await readFile(file), network)
      assert.ok(judged.ok)
      const { weights } = judged.value
      const distance = Math.max(...weights.map((one, at) => Math.abs(one - network.weights[at]!)))
      const change = Math.max(...weights.map((one, at) => Math.abs(one - first[at]!)))
      assert.ok(distance < change / 1_000, `${distance} of ${change}`)
    })
