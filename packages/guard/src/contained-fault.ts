// The event for an exception that ended one message, session or timer instead of the process.

import { describeError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { SecurityEvent } from './security-log.ts'

/** The kind of these events in the security log. */
export const containedFaultKind = 'fault-contained'

/** Makes the event. `agent` is the peer whose input was being read, if there is one. */
export function containedFault(
  place: 'timer' | 'session' | 'codec' | 'listener' | 'task',
  error: unknown,
  agent?: AgentId,
): SecurityEvent {
  const detail = describeError(error)
  return { kind: containedFaultKind, severity: 'alert', agent, reason: place, detail }
}
