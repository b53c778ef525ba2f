// The texts are those that a running agent of Myelin 0.4.0 sends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reasonOfFault } from '@myelin/feature'

test('an error of an agent of 0.4.0 gets its reason from its text', () => {
  for (const [message, expected] of [
    ['there is no call "job-wake"; use one of invite', { reason: 'unknown_method' }],
    ['job-work has no parameter "stepsVersion"', { reason: 'unknown_parameter' }],
    ['group-send: group must be a text', { reason: 'invalid_parameter', data: { name: 'group' } }],
    ['the wait "ok" takes only "yes" or "no"', { reason: 'no_such_choice' }],
    ['the vault "notes" was closed', { reason: 'closed' }],
    ['the queue is full', {}],
  ] as const)
    assert.deepEqual(reasonOfFault({ message }), expected)
})

test('the reason that an agent sends counts, whatever the text is', () => {
  assert.equal(reasonOfFault({ message: 'the shop is closed', reason: 'sunday' }).reason, 'sunday')
})
