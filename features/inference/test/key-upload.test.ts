import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { modelOf } from '@myelin/fixtures/learning/inference-models'
import { circuitOf } from '../src/ckks/circuit.ts'
import { uploadKeys } from '../src/key-upload.ts'
import type { CkksThread } from '../src/thread.ts'

test('one key is made ahead, and its failure does not matter once the upload has stopped', async () => {
  const { layout } = circuitOf(modelOf([64, 16, 10]))
  const steps: string[] = []
  const run = async (_task: 'key', part: number) => {
    steps.push(`make ${part}`)
    if (part === 2) throw new Error('the thread was closed')
    return Uint8Array.of(part)
  }
  const thread = { run: run as CkksThread['run'] }
  const isSent = await uploadKeys(thread, layout, async (part, key) => {
    await nextTurn()
    steps.push(`sent ${key}`)
    return part === 0
  })
  assert.equal(isSent, false)
  assert.deepEqual(steps, ['make 0', 'make 1', 'sent 0', 'make 2', 'sent 1'])
  await assert.rejects(
    uploadKeys(thread, layout, async () => true),
    /was closed/,
  )
})
