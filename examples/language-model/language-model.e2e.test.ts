// Runs the example for one round.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { patientMs, runTool } from '@myelin/testkit'
import { environment } from '../../sdks/compliance/environment.ts'

const sources = resolve(import.meta.dirname, '../../sdks/python/src')
/** Finds out whether the model is here or can be had, too. */
const program = `
import torch
from transformers import AutoConfig
AutoConfig.from_pretrained("distilbert/distilgpt2")
`
const { status } = spawnSync('python3', ['-c', program], { timeout: patientMs(60_000) })
const skip = status !== 0 && 'torch, transformers or the model distilgpt2 is missing'

test('three agents teach a language model what none of them shows', { skip }, async () => {
  const { code, stdout, stderr } = await runTool(
    'python3',
    [join(import.meta.dirname, 'train.py'), '1'],
    { environment: { ...environment, PYTHONPATH: sources }, timeoutMs: patientMs(600_000) },
  )
  assert.equal(code, 0, stderr)
  const losses = [...stdout.matchAll(/^round \d: loss (\d+\.\d+)/gm)].map(([, loss]) =>
    Number(loss),
  )
  assert.equal(losses.length, 2, stdout)
  assert.ok(losses[1]! < losses[0]! - 0.3, stdout)
  assert.match(stdout, /^after: {2}Pumpkin bread\. 500 g ./m)
})
