// Which dead letters an app deletes when they take too many bytes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DeadLetter } from '@myelin/fabric'
import { lettersBeyond } from '../src/embedded/dead-letter-bound.ts'

test('the peer with the most bytes loses its oldest dead letters', () => {
  const letters = [1, 1, 1, 4, 5].map((bytes, number) => ({
    number,
    peer: number < 3 ? 'ann' : 'eve',
    mail: { payload: new Uint8Array(bytes) },
  })) as unknown as DeadLetter[]
  assert.deepEqual(
    [12, 10, 2].map((max) => lettersBeyond(letters, max)),
    [[], [3], [3, 4, 0]],
  )
})
