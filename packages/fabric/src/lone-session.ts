/**
 * What a feature needs to send and to refuse in a session that is not one of the agent's connections.
 */

export type { SideSessions } from '@myelin/connections'
export { type CallOptions, failureNumbers, firstAnswer, isStreamReset } from '@myelin/connections'
export { originOf } from './messages/handler-input.ts'
export {
  ask,
  encodePayload,
  failureOf,
  type OpenLink,
  readAnswer,
  requireAllowed,
} from './messages/posting.ts'
export { refuseStream, withReasons } from './messages/stream-refusal.ts'
