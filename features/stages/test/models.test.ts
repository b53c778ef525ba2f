import assert from 'node:assert/strict'
import { test } from 'node:test'
import { coverageText, modelsOf, type ServingStage } from '../src/models.ts'
import { readStageReport, readStageType } from '../src/stage-report.ts'
import { reportOf } from './reports.ts'

const stage = (first: number, last: number, more = {}) =>
  ({ ...reportOf(first, last), configuration: '0a1b2c3d', ...more }) as ServingStage
const coverage = (...stages: ServingStage[]) => modelsOf(stages).map(coverageText)
const encoded = (text: string) => Buffer.from(text)

test('the layers that no stage serves are named, also between stages that overlap', () => {
  assert.deepEqual(coverage(stage(20, 28), stage(1, 15), stage(2, 4)), [
    'No stage serves these of its 30 layers: 0, 16-19, 29.',
  ])
  assert.deepEqual(coverage(stage(10, 29), stage(0, 9, { model: 'tiny' })), [
    'All 30 layers are served.',
  ])
})

test('stages of another model fill no gap', () => {
  for (const other of [{ model: 'org/tuned' }, { configuration: 'ffffffff' }, { layerCount: 10 }])
    assert.ok(
      coverage(stage(10, 29), stage(0, 9, other)).includes(
        'No stage serves these of its 30 layers: 0-9.',
      ),
    )
})

test('stages of another type or commit fill no gap, but that of a folder does', () => {
  const rest = stage(10, 29, { origin: 'org/tiny@1' })
  for (const other of [{ dtype: 'bfloat16' }, { origin: 'org/tiny@2' }])
    assert.deepEqual(coverage(rest, stage(0, 9, other)).sort(), [
      'No stage serves these of its 30 layers: 0-9.',
      'No stage serves these of its 30 layers: 10-29.',
    ])
  assert.deepEqual(coverage(rest, stage(0, 9)), ['All 30 layers are served.'])
})

test('only the forward type of a stage is one', () => {
  assert.equal(readStageType('module-forward-layers-0a1b2c3d-0-9')?.last, 9)
  for (const type of [
    'backward-layers-0a1b2c3d-0-9',
    'forward-layers-0a1b2c3d-9-0',
    'forward-head',
  ])
    assert.equal(readStageType(`module-${type}`), undefined)
})

test('a report keeps only its known keys, and an invalid one is refused', () => {
  const layers = { first: 0, last: 9 }
  const read = (more: object) =>
    readStageReport(encoded(JSON.stringify({ ...reportOf(0, 9), ...more })), layers)
  assert.deepEqual(read({ agent: 'another', reason: 'none' }), reportOf(0, 9))
  for (const wrong of [
    { last: 29 },
    { layerCount: 9 },
    { layerCount: 1e9 },
    { load: 2 },
    { tokensPerSecond: '9' },
    { memoryBytes: -1 },
    { model: 'm'.repeat(256) },
    { weights: '\u001b' },
    { further: 'x'.repeat(20_000) },
  ])
    assert.equal(read(wrong), undefined, Object.keys(wrong).join())
  for (const text of ['', 'null', '[]', '{'])
    assert.equal(readStageReport(encoded(text), layers), undefined)
})
