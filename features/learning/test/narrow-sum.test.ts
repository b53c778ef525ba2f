// Sums with one word for each weight, beside the same mean in 64-bit floats.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/learning'
import type { Tensors } from '../src/own-model/model.ts'
import { readNarrowSum, toNarrowWords, unitFor } from '../src/own-model/narrow-sum.ts'
import { valuesOf, withValues } from '../src/own-model/tensor-values.ts'
import { atOnce } from '../src/secure-aggregation/long-work.ts'
import { type TensorType, tensorTypes } from '../src/tensors/safetensors.ts'

const types = { w: 'F32', 'bn.running_var': 'F32', count: 'I64', double: 'F64' } as const

function tensorsWith(valuesFor: (name: string) => number[]): Tensors {
  const all = Object.entries<TensorType>(types).map(([name, type]) => {
    const values = valuesFor(name)
    const data = new Uint8Array(values.length * tensorTypes[type])
    return [name, withValues({ type, shape: [values.length], data }, values)] as const
  })
  return new Map(all)
}

test('the sum gives the weighted mean for any members, with other tensors of any size', () => {
  const random = new SeededRandom(1)
  const model = tensorsWith(() => [0, 0, 0, 0, 0])
  for (const members of [3, 4, 17, 256]) {
    const draw = (name: string) =>
      Array.from({ length: 5 }, () => (name === 'w' ? 0.01 : 1e6) * random.normal())
    const sites = Array.from({ length: members }, () => ({
      update: tensorsWith(draw),
      examples: 1 + Math.floor(1e5 * random.unit()),
    }))
    const total = sites.reduce((sum, { examples }) => sum + examples, 0)
    const unit = unitFor(total)
    const sum = sites
      .map(({ update, examples }) => toNarrowWords(update, model, { unit, examples, members }))
      .reduce((all, words) => all.map((word, at) => word + words[at]!))
    const { examples, changed } = readNarrowSum(model, sum, unit)
    assert.equal(examples, total)
    for (const [name, tensor] of atOnce(changed).tensors)
      for (const [at, value] of Array.from(valuesOf(tensor)).entries()) {
        const terms = sites.map((site) => site.examples * valuesOf(site.update.get(name)!)[at]!)
        const mean = terms.reduce((a, b) => a + b) / total
        const bound = name === 'w' ? 1.5e-8 * members : 1e-7 * Math.abs(mean)
        assert.ok(Math.abs(value - mean) <= bound, `${name}: ${value} for ${mean}`)
      }
  }
})

test('a change that would wrap around is refused by name, and an infinity that stays is none', () => {
  const terms = { unit: 1024, examples: 1024, members: 4 }
  const withW = (values: number[]) => tensorsWith((name) => (name === 'w' ? values : [0]))
  const model = withW([0, Number.NEGATIVE_INFINITY])
  const words = toNarrowWords(withW([-7.9, Number.NEGATIVE_INFINITY]), model, terms)
  assert.equal(words[1], 0)
  const far = withW([8.1, Number.NEGATIVE_INFINITY])
  assert.throws(() => toNarrowWords(far, model, terms), /"w" does not fit.*below 8\.0/)
})
