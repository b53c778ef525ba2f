// An agent of 0.4.0 sends no reason with a failure, and neither do its programs. This gives their
// fixed texts the reasons on which this version decides. Delete it with version 1 of sessions.

import type { FailureCode } from '@myelin/connections'

const refused = 'FABRIC_HANDLER_REFUSED'

const reasons: readonly (readonly [code: FailureCode, textStart: string, reason: string])[] = [
  ['FABRIC_NO_HANDLER', 'not started: ', 'not_started'],
  ['FABRIC_HANDLER_FAILED', 'the agent is closing', 'closing'],
  [refused, 'it makes an attempt itself', 'attempt_running'],
  [refused, 'mail_no_room', 'mail_no_room'],
  [refused, 'relay_mail_too_large', 'relay_mail_too_large'],
  [refused, 'this coordinator does not accept this worker', 'worker_not_accepted'],
  [refused, 'this coordinator has no room', 'coordinator_full'],
  [refused, 'this coordinator is standing by', 'standing_by'],
  [refused, 'unknown action; this coordinator', 'unknown_action'],
]

export function reasonOfEarlierFailure(code: FailureCode, text: string): string | undefined {
  return reasons.find(([one, start]) => one === code && text.startsWith(start))?.[2]
}
