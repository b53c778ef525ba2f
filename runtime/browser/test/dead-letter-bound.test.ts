// Which dead letters an app deletes when they take too many bytes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DeadLetter } from '@myelin/mail'
import { lettersBeyond } from '../src/embedded/dead-letter-bound.ts'

const lettersThatExpire = (expiresMs: number) =>
  [1, 1, 1, 4, 5].map((bytes, number) => ({
    number,
    peer: number < 3 ? 'ann' : 'eve',
    atMs: 1000,
    mail: { payload: new Uint8Array(bytes), expiresMs },
  })) as unknown as DeadLetter[]

test('mail that has not expired stays', () => {
  assert.deepEqual(lettersBeyond(lettersThatExpire(2000), 2), [])
})

test('the peer with the most bytes loses its oldest expired mail', () => {
  const letters = lettersThatExpire(1000)
  assert.deepEqual(
    [12, 10, 2].map((max) => lettersBeyond(letters, max)),
    [[], [3], [3, 4, 0]],
  )
})
