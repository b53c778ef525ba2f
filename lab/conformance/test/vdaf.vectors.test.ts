// The suite of sums that several servers add up, in the form of its published files.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { commandWords } from '@myelin/fixtures/command/command-words'
import {
  printedBy,
  skipWithoutSwiftShader,
  withSwiftShader,
} from '@myelin/fixtures/learning/swiftshader'
import { toolsFolder, verifies } from '@myelin/testkit'
import type { CaseOutcome } from '../src/suite.ts'
import { vdaf } from '../src/vdaf.ts'

const published = join(toolsFolder(), 'vdaf-18')
const skip = existsSync(published) ? false : 'the vectors of the crate prio are not installed'

function assertAllPassed(outcomes: readonly CaseOutcome[]): void {
  assert.equal(outcomes.length, 16)
  assert.deepEqual(
    outcomes.filter(({ outcome }) => outcome !== 'passed'),
    [],
  )
}

test('all reports of four published files give the published values', { skip }, async () => {
  assertAllPassed(await Array.fromAsync(vdaf.run(published)))
})

test('they give them through the shader, too', {
  skip: skip || skipWithoutSwiftShader,
  tags: ['slow'],
}, async () => {
  verifies('R113')
  const words = [join(import.meta.dirname, 'vdaf-on-gpu.ts'), published]
  const { outcomes, programs } = await printedBy<{ outcomes: CaseOutcome[]; programs: number }>(
    words,
  )
  assertAllPassed(outcomes)
  // Six reports for two servers and six for three, each with one split and a check by each server.
  assert.equal(programs, 6 * 3 + 6 * 4)
})

test('the command runs them on an adapter, and fails without one', {
  skip: skip || skipWithoutSwiftShader,
  tags: ['slow'],
}, async () => {
  const words = [...commandWords, 'conformance', 'vdaf-gpu', published]
  const report = await printedBy([...words, '--json'])
  assert.partialDeepStrictEqual(report, { passed: 16, failed: 0, skipped: 0 })
  const withoutDriver = { ...withSwiftShader, VK_DRIVER_FILES: '/none.json' }
  await assert.rejects(printedBy(words, withoutDriver), /finds no adapter/)
})

test('a file with a wrong value fails', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'myelin-vdaf-'))
  t.after(() => rmSync(directory, { recursive: true }))
  assert.deepEqual(await Array.fromAsync(vdaf.run(directory)), [])
  const report = {
    measurement: [1],
    nonce: '00'.repeat(16),
    rand: '00'.repeat(128),
    public_share: '00',
    input_shares: ['', ''],
    verifier_shares: [[]],
    out_shares: [],
  }
  const vector = {
    shares: 2,
    length: 1,
    max_measurement: 1,
    chunk_length: 1,
    ctx: '',
    verify_key: '',
    reports: [report],
    agg_shares: ['', ''],
    agg_result: [1],
  }
  writeFileSync(join(directory, 'Prio3SumVec_0.json'), JSON.stringify(vector))
  const outcomes = (await Array.fromAsync(vdaf.run(directory))).map(({ outcome }) => outcome)
  assert.deepEqual(outcomes, ['failed', 'failed'])
})
