// What operators read before they approve.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readDuration } from '@myelin/base'
import { describe } from '../src/requests.ts'

test('a request shows its lifetime without rounding', () => {
  for (const written of ['90s', '2m', '100m', '24h', '49h', '90d']) {
    const lifetimeMs = readDuration(written)
    const grant = {
      issuer: 'europe',
      profile: 'server',
      subject: {},
      names: [],
      lifetimeMs,
    } as const
    assert.deepEqual(describe({ kind: 'server', grant }, String).at(-1), ['valid for', written])
  }
})
