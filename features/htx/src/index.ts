/**
 * HTX 1.1 without a network: tickets, frames and the session within a connection to a web site.
 */
export { type TicketKey, ticketKeyIdBytes, ticketWorkBitsMax } from '@myelin/transport/site-address'
export { PrivacyError, type PrivacyErrorCode } from './errors.ts'
export { deviationOf, type SiteDeviation, type SiteProfile } from './protocol/calibration.ts'
export { type Cover, Fallback, type FallbackPlan } from './protocol/fallback.ts'
export { type HtxEnd, type HtxFault, htxCloseCodes, htxFaults } from './protocol/faults.ts'
export { FrameBuffer, type FrameBufferOptions, type SealedFrame } from './protocol/frame-buffer.ts'
export {
  type FrameFault,
  type FrameHead,
  type FrameLayout,
  type FrameLayoutName,
  frameLayouts,
  frameTypes,
  type HtxFrameType,
  type ReadHead,
} from './protocol/frame-layouts.ts'
export type { HtxHandshakeConfig } from './protocol/handshake.ts'
export { IdlePadding, type IdlePaddingParts } from './protocol/idle-padding.ts'
export { isKeySpent } from './protocol/inner-keys.ts'
export { drawPriority, PingSchedule, type PingScheduleParts } from './protocol/ping-schedule.ts'
export type { HtxProfileName } from './protocol/profiles.ts'
export {
  type HtxConfig,
  type HtxEvents,
  HtxSession,
  type HtxState,
  htxSentBytesMax,
} from './protocol/session.ts'
export {
  createTicket,
  type GateKey,
  proveTicket,
  TicketGate,
} from './protocol/ticket.ts'
export {
  type CarrierPolicy,
  type CarrierTexts,
  carryTicket,
  drawCarrier,
  findTicket,
  keyMarkIn,
  keyMarkOf,
  parseCarrierPolicy,
  type TicketCarrier,
} from './protocol/ticket-carriers.ts'
