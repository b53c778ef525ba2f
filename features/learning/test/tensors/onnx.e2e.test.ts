// ONNX Runtime as the judge: it computes the same outputs from the file alone.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  createNetwork,
  dataset,
  evaluate,
  generateDigits,
  models,
  networkToOnnx,
  SeededRandom,
  train,
} from '@myelin/learning'
import { patientMs, runTool } from '@myelin/testkit'

/** Prints the accuracy and the mean cross-entropy of a network on examples. */
const program = `
import sys
import numpy as np
import onnxruntime
session = onnxruntime.InferenceSession(sys.argv[1])
labels = np.fromfile(sys.argv[3], np.uint8)
inputs = np.fromfile(sys.argv[2], np.uint8).reshape(len(labels), -1)
is_text = session.get_inputs()[0].type == "tensor(int64)"
values = inputs.astype(np.int64) if is_text else inputs.astype(np.float32) / 255
(outputs,) = session.run(["outputs"], {"inputs": values})
outputs = outputs.astype(np.float64)
losses = np.log(np.exp(outputs).sum(1)) - outputs[np.arange(len(labels)), labels]
print((outputs.argmax(1) == labels).mean(), losses.mean())
`
const { code } = await runTool('python3', ['-c', 'import onnxruntime']).catch(() => ({ code: 1 }))
const skip = code !== 0 && 'onnxruntime for Python is not installed'

const random = new SeededRandom(4)
const signs = dataset(
  Uint8Array.from({ length: 600 }, () => random.below(256)),
  Uint8Array.from({ length: 100 }, () => random.below(10)),
)
const pictures = generateDigits({ seed: 1, count: 300 })

const trials = [
  { name: 'a perceptron', shape: [784, 16, 10], data: pictures },
  { name: 'squares', model: 'dense:12 norm square dense:10', data: pictures },
  { name: 'the convolutions of the swarm', model: models.convolution, data: pictures },
  {
    name: 'means, GELU and normalisation',
    model: 'picture:1:28 average-pooling:3 convolution:4:2 gelu flatten norm dense:10',
    data: pictures,
  },
  {
    name: 'a network for texts',
    model: 'embedding:256:8 positions norm attention:2 norm dense:8 relu flatten dense:10',
    shape: [6, 10],
    data: signs,
  },
]

for (const { name, model, shape = [784, 10], data } of trials)
  test(`ONNX Runtime runs ${name}`, { skip }, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'myelin-onnx-'))
    t.after(() => rm(folder, { recursive: true, force: true }))
    const network = createNetwork(shape, new SeededRandom(1), model)
    const rates = { epochs: 1, batchSize: 10, learningRate: 0.05, momentum: 0.5 }
    train(network, data, { ...rates, random })
    const files = ['network.onnx', 'inputs', 'labels'].map((file) => join(folder, file))
    const contents = [networkToOnnx(network), data.images, data.labels]
    for (const [at, bytes] of contents.entries()) await writeFile(files[at]!, bytes)
    const options = { timeoutMs: patientMs(180_000) }
    const { stdout, stderr } = await runTool('python3', ['-c', program, ...files], options)
    const [accuracy, loss] = stdout.split(' ').map(Number)
    const ours = evaluate(network, data)
    assert.equal(accuracy, ours.accuracy, stderr)
    assert.ok(Math.abs(loss! - ours.loss) < 1e-5, `${loss} and ${ours.loss}`)
  })
