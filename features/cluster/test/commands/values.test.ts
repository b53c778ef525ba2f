// What the commands get of values that a program has stored.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { requireDone } from '../../src/feature/commands/revision-option.ts'
import { valueBytes } from '../../src/feature/value-bytes.ts'
import { text } from '../agents/store-scene.ts'

test('a text that Raft has kept is shown as it is, and other values as JSON', () => {
  const values = ['héllo', 5, null, { a: [1n] }, Uint8Array.of(65)]
  assert.deepEqual(values.map(valueBytes).map(text), ['héllo', '5', 'null', '{"a":["1"]}', 'A'])
})

test('a failed condition says whether the key exists', () => {
  assert.throws(() => requireDone('rate', { isDone: false, revision: 0 }), /rate does not exist/)
  assert.throws(() => requireDone('rate', { isDone: false, revision: 7 }), /has revision 7/)
})
