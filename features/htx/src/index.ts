/**
 * HTX 1.1 without a network: tickets, frames and the session within a connection to a web site.
 */
export { deviationOf, type SiteProfile } from './protocol/calibration.ts'
export { Fallback } from './protocol/fallback.ts'
export type { HtxEnd, HtxFault } from './protocol/faults.ts'
export { FrameBuffer } from './protocol/frame-buffer.ts'
export { frameLayouts } from './protocol/frame-layouts.ts'
export { IdlePadding } from './protocol/idle-padding.ts'
export { isKeySpent } from './protocol/inner-keys.ts'
export { drawPriority, PingSchedule } from './protocol/ping-schedule.ts'
export type { HtxProfileName } from './protocol/profiles.ts'
export { type HtxConfig, type HtxEvents, HtxSession } from './protocol/session.ts'
export {
  createTicket,
  type GateKey,
  proveTicket,
  TicketGate,
} from './protocol/ticket.ts'
export {
  type CarrierPolicy,
  carryTicket,
  drawCarrier,
  findTicket,
  parseCarrierPolicy,
} from './protocol/ticket-carriers.ts'
