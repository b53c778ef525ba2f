import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/testkit'
import { LoopRecord } from '../src/loop-record.ts'

const mixes = Array.from({ length: 20 }, (_, i) => i)

/** 300 loops through three mixes each. */
function recordOf(seed: number, lossAt: (mix: number) => number): LoopRecord<number> {
  const random = new SeededRandom(`loops ${seed}`)
  const record = new LoopRecord<number>()
  for (let i = 0; i < 300; i += 1) {
    const path = new Set<number>()
    while (path.size < 3) path.add(random.between(0, mixes.length - 1))
    const isLost = [...path].some((mix) => random.chance(lossAt(mix)))
    record.add([...path], isLost, 0)
  }
  return record
}

test('mixes that drop all packets or half of them are found, and not their neighbours', () => {
  const record = recordOf(1, (mix) => ({ 3: 1, 7: 0.5 })[mix] ?? 0.01)
  assert.deepEqual(record.droppers(mixes, 0), [3, 7])
  assert.deepEqual(record.droppers(mixes, 1_800_000), [], 'after half an hour it is forgotten')
})

test('losses everywhere are blamed on no mix', () => {
  for (const loss of [0, 0.02, 0.2, 1]) {
    const blamed = mixes.flatMap((seed) => recordOf(seed, () => loss).droppers(mixes, 0))
    assert.ok(blamed.length <= 2, `${blamed.length} in 20 meshes that lose ${loss}`)
  }
})
