// The texts are those that Myelin 0.4.0 sends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MyelinError } from '@myelin/base'
import { RequestFailure } from '@myelin/session'
import { failureOf } from '../src/messages/posting.ts'

test('a failure of an agent of 0.4.0 gets its reason from its code and its fixed text', () => {
  for (const [code, text, reason] of [
    [2, 'not started: no handler for this type', 'not_started'],
    [1, 'the agent is closing', 'closing'],
    [7, 'it makes an attempt itself', 'attempt_running'],
    [7, 'mail_no_room', 'mail_no_room'],
    [7, 'relay_mail_too_large', 'relay_mail_too_large'],
    [7, 'this coordinator does not accept this worker: too slow', 'worker_not_accepted'],
    [7, 'this coordinator has no room for more workers; try again later', 'coordinator_full'],
    [7, 'this coordinator is standing by; ask the next one', 'standing_by'],
    [7, 'unknown action; this coordinator knows register and request-task', 'unknown_action'],
    [7, 'not started: said by a handler', undefined],
    [7, 'the order "mail_no_room" is unknown', undefined],
  ] as const) {
    const error = failureOf('json', new RequestFailure(code, text)) as MyelinError
    assert.equal(error.reason, reason, text)
  }
})
