import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { outage } from '../../../../lab/faults/outage/outage.ts'

test('mail between agents that are killed again and again is handled once and in order', {
  tags: ['slow'],
}, async () => {
  verifies('R081')
  const { faults, handled } = await outage({
    kills: 2,
    messages: 1000,
    senders: 1,
    between: 'relay',
    lifeMsMax: 200,
  })
  assert.deepEqual(faults, [])
  assert.equal(handled, 1000)
})
