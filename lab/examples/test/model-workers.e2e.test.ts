// Runs the example as its README says: with the packed package, outside the checkout, in a network of its own.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Installation, skipWithoutOwnNetwork } from '@myelin/fixtures/samples/installation'
import { python } from '@myelin/fixtures/samples/python'
import { eventually, patientMs } from '@myelin/testkit'

const example = join(import.meta.dirname, '../../../examples/model-workers')

/** The story never ends, so only a cancellation that reaches the generator lets the worker say "stopped". */
const standIn = `import itertools, time

def generate(prompt):
    for word in itertools.repeat("on ") if "story" in prompt else ["A ", "neuron ", "is ", "a ", "cell."]:
        time.sleep(0.01)
        yield word
`
const probe = `import torch, transformers
from huggingface_hub import hf_hub_download
hf_hub_download("HuggingFaceTB/SmolLM2-135M-Instruct", "model.safetensors", local_files_only=True)
`
const skip = skipWithoutOwnNetwork || (python === '' && 'Python 3.14 or later is not installed')
const hasModel = () =>
  spawnSync(python, ['-c', probe], { timeout: patientMs(120_000) }).status === 0

test('a caller prints what a Python worker yields, and stops it', { skip }, async () => {
  const { answered } = await runExample(standIn)
  assert.match(answered, /^A neuron is a cell\.\n\[5 tokens, signed by /m)
})

test('the real model answers, and a cancellation ends its story early', {
  tags: ['slow'],
  skip: skip || (!hasModel() && 'torch, transformers or the model SmolLM2 is missing'),
}, async () => {
  const { answered, stoppedAfter } = await runExample(undefined)
  assert.match(answered, /^A neuron is .+\n\[\d+ tokens, signed by /m)
  assert.ok(stoppedAfter < 100, `it went on for ${stoppedAfter} tokens`)
})

async function runExample(model: string | undefined) {
  await using opened = new AsyncDisposableStack()
  const installation = opened.use(await Installation.open({ hasOptional: false }))
  const cwd = mkdtempSync(join(installation.folder, 'example-'))
  cpSync(example, cwd, { recursive: true })
  if (model !== undefined) writeFileSync(join(cwd, 'model.py'), model)
  const models = process.env.HF_HOME ?? join(homedir(), '.cache/huggingface')
  const own = { HOME: cwd, HF_HOME: models, HF_HUB_OFFLINE: '1', OMP_NUM_THREADS: '1' }
  const start = (...words: string[]) => {
    const [program = '', ...rest] = installation.inNetwork(words)
    const child = spawn(program, rest, { cwd, env: { ...installation.environment, ...own } })
    const started = { child, said: '', ended: once(child, 'close') }
    for (const output of [child.stdout, child.stderr])
      output.setEncoding('utf8').on('data', (text) => (started.said += text))
    opened.defer(async () => {
      child.kill('SIGKILL')
      await started.ended
    })
    return started
  }

  const worker = start(python, 'worker.py')
  const caller = start(process.execPath, 'caller.ts')
  const [code] = await Promise.race([caller.ended, worker.ended])
  assert.equal(code, 0, worker.said + caller.said)
  assert.match(caller.said, /^\[cancelled after \d+ tokens\]$/m)
  const stopped = /^stopped after (\d+) tokens$/m
  await eventually(() => stopped.test(worker.said))
  worker.child.kill('SIGINT')
  assert.deepEqual(await worker.ended, [0, null], worker.said)
  return { answered: caller.said, stoppedAfter: Number(stopped.exec(worker.said)?.[1]) }
}
