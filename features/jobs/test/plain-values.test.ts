// Values with `toJSON`, and the field for which a value is refused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeValue, encodeValue } from '../src/values.ts'

test('a value is stored as its toJSON makes it, and bytes stay bytes', () => {
  const value = {
    steps: [{ at: new Date(0), url: new URL('https://example.org'), none: undefined }],
    own: { toJSON: (key: string) => ({ key, at: new Date(1) }) },
    hidden: { toJSON: () => undefined },
  }
  const bytes = encodeValue('result', { ...value, bytes: Buffer.of(1) })
  const expected = { ...JSON.parse(JSON.stringify(value)), bytes: Uint8Array.of(1) }
  assert.deepEqual(decodeValue('result', bytes), expected)
  assert.ok(value.steps[0]?.at instanceof Date)
})

test('a refusal names the field', () => {
  const step: { usage?: unknown } = {}
  for (const usage of [new Map(), () => {}, '\ud83d', 2n ** 70n, step]) {
    step.usage = usage
    const expected = { code: 'JOB_INPUT', message: /: at steps\[1\]\.usage, / }
    assert.throws(
      () => encodeValue('input', { none: undefined, steps: [new Date(0), step] }),
      expected,
    )
  }
})
