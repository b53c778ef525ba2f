// What browsers get in place of Node.js' buffers does the same.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { anyCharacter } from '../../../lab/fuzz/any-character.ts'
import * as browser from '../src/platform/browser.ts'
import * as node from '../src/platform/node.ts'

const forms = ['hex', 'base64', 'base64url', 'latin1'] as const
const bytes = fc.uint8Array({ maxLength: 100 })

test('browsers have all functions that Node.js has', () => {
  assert.deepEqual(Object.keys(browser).sort(), Object.keys(node).sort())
})

test('bytes become the same text and come back from it', async () => {
  const check = (some: Uint8Array, form: (typeof forms)[number]) => {
    const text = node.textOf(some, form)
    assert.equal(browser.textOf(some, form), text)
    assert.deepEqual(browser.bytesOf(text, form), some)
    assert.deepEqual(new Uint8Array(node.bytesOf(text, form)), some)
  }
  await fc.assert(fc.property(bytes, fc.constantFrom(...forms), check))
  // More than a function takes as arguments.
  check(new Uint8Array(300_000).fill(0xe4), 'base64')
})

test('UTF-8 is recognised and measured alike', async () => {
  await fc.assert(
    fc.property(bytes, (some) => assert.equal(browser.isUtf8(some), node.isUtf8(some))),
  )
  const text = fc.string({ unit: anyCharacter })
  await fc.assert(
    fc.property(text, (some) => assert.equal(browser.utf8Length(some), node.utf8Length(some))),
  )
})

test('groups of four bytes are turned over in place', () => {
  const ours = Uint8Array.from({ length: 12 }, (_, i) => i)
  browser.swap32(ours.subarray(4))
  assert.deepEqual([...ours], [0, 1, 2, 3, 7, 6, 5, 4, 11, 10, 9, 8])
  node.swap32(ours.subarray(4))
  assert.deepEqual([...ours], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11])
})

test('random bytes fill more than a browser gives at once', () => {
  const target = new Uint8Array(200_000)
  browser.fillRandom(target)
  // The chance that 32 of them are zero is that of guessing a key.
  for (let at = 0; at < target.length; at += 32)
    assert.ok(target.subarray(at, at + 32).some((byte) => byte !== 0))
})
