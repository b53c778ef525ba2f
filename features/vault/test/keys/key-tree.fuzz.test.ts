import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { runOf } from '../../src/keys/key-run.ts'
import { KeyTree } from '../../src/keys/key-tree.ts'

/** A few dozen keys make a tree of several levels. */
const shape = { leafWeightMax: 16, bufferWeightMax: 24, childrenMax: 3 }
const key = fc.string({
  unit: fc.constantFrom('a', 'b', '\uffff', '😀'),
  maxLength: 4,
  size: 'max',
})
const changes = fc.array(fc.tuple(key, fc.boolean()), { maxLength: 40, size: 'max' })
const range = fc.record(
  { prefix: key.map((one) => one.slice(0, 2)), after: key, limit: fc.nat(20) },
  { requiredKeys: ['prefix'] },
)

function stored() {
  const pages = new Map<number, string>()
  let tree = new KeyTree({ root: 0, lastPage: 0 }, () => undefined, shape)
  const apply = (changed: Iterable<readonly [string, boolean]>) => {
    tree.apply(runOf(new Map(changed)))
    tree.save((page, content) =>
      content === undefined ? pages.delete(page) : pages.set(page, JSON.stringify(content)),
    )
    tree = new KeyTree(tree.state, (page) => JSON.parse(pages.get(page) as string), shape)
  }
  return { pages, apply, tree: () => tree }
}

test('a range of the tree has the keys that a sorted list has', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(changes, range), { maxLength: 12, size: 'max' }), (steps) => {
      const { apply, tree } = stored()
      const model = new Map<string, boolean>()
      for (const [changed, asked] of steps) {
        for (const [one, isThere] of changed) model.set(one, isThere)
        const all = [...model.keys()].filter((one) => model.get(one)).sort()
        const { prefix, after, limit } = asked
        const wanted = all.filter(
          (one) => one.startsWith(prefix) && (after === undefined || one > after),
        )
        assert.deepEqual(tree().list(asked, runOf(new Map(changed))), wanted.slice(0, limit))
        apply(changed)
        assert.deepEqual(tree().list({ prefix: '' }, runOf([])), all)
      }
    }),
    { seed: 10, numRuns: 150 },
  )
})

test('the pages of removed keys are given up', () => {
  const { apply, pages } = stored()
  const keys = Array.from({ length: 200 }, (_, i) => `${(i * 37) % 200}`)
  for (const one of keys) apply([[one, true]])
  assert.ok(pages.size > 50)
  for (const one of keys) apply([[one, false]])
  assert.equal(pages.size, 0)
})
