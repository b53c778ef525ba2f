import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { evening } from '../../../examples/fog/city.ts'

for (const topology of ['hierarchical', 'star', 'mesh', 'hybrid'] as const) {
  test(`${topology}: the cloud hears all quarters, and phones that nobody can call hear each other`, {
    tags: ['slow'],
  }, async () => {
    verifies('R256')
    const { noise, far } = await evening(topology)
    assert.deepEqual(Object.fromEntries(noise), {
      'city/north/beacon': 55,
      'city/south/beacon': 73,
    })
    assert.equal(far.decibels, 52)
    assert.match(far.by ?? '', /beacon|cloud/)
  })
}
