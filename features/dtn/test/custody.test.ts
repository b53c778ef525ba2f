// A neighbour gives up its copy of a bundle when this node answers, so it answers only for what is durable.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { decodeBundle, encodeBundle, fragmentBundle, MemoryBundleStore } from '../src/index.ts'
import { nodeOn, note } from './contacts.ts'

test('a fragment does not count as known while its whole bundle may still be lost', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a')
  const whole = a.read(await a.send(note('x'.repeat(2000), 'dtn://c/mail'))) as Uint8Array
  const decoded = decodeBundle(whole)
  assert.ok(decoded.ok)
  const [fragment = whole] = fragmentBundle(decoded.value, 1000).map(encodeBundle)
  const store = new MemoryBundleStore()
  store.commit = () => Promise.reject(new Error('the disk is full'))
  const b = nodeOn(clock, 'b', { store })
  const answers = await Promise.allSettled([b.take(whole, a.node), b.take(fragment, a.node)])
  assert.deepEqual(
    answers.map(({ status }) => status),
    ['rejected', 'rejected'],
  )
})
