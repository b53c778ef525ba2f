import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseBoundedJson } from '../src/bounded-json.ts'
import { jsonDepthMax } from '../src/limits.ts'

const tricky = fc.string({ unit: fc.constantFrom('[', ']', '{', '}', '"', '\\', 'a', 'ü') })

function nested(depth: number, kinds: boolean[], text: string) {
  let value: unknown = text
  for (let level = 0; level < depth; level++) {
    value = kinds[level % kinds.length] ? [text, value] : { [text]: value }
  }
  return value
}

test('JSON is refused exactly when it is nested deeper than the limit, whatever its texts hold', async () => {
  const depths = fc.integer({ min: jsonDepthMax - 2, max: jsonDepthMax + 2 })
  const kinds = fc.array(fc.boolean(), { minLength: 1 })
  const check = (depth: number, someKinds: boolean[], text: string) => {
    const value = nested(depth, someKinds, text)
    const expected =
      depth > jsonDepthMax ? { ok: false, fault: 'json_too_deep' } : { ok: true, value }
    assert.deepEqual(parseBoundedJson(JSON.stringify(value)), expected)
  }
  await fc.assert(fc.property(depths, kinds, tricky, check), { seed: 1, numRuns: 50 })
})

test('many arrays side by side are not deep', () => {
  const wide = Array.from({ length: 10 * jsonDepthMax }, () => [{}])
  assert.deepEqual(parseBoundedJson(JSON.stringify(wide)), { ok: true, value: wide })
})

test('what is not JSON is a fault, not an exception', () => {
  for (const text of ['', '{', '"\\', '[1,]', `${']'.repeat(300)}${'['.repeat(300)}`]) {
    assert.deepEqual(parseBoundedJson(text), { ok: false, fault: 'json_malformed' })
  }
})
