/**
 * Federated learning on devices that come and go: `runSession` coordinates, `joinSession` trains, and `runBeacon` speaks for
 * the phones near it. See docs/guides/training-on-devices.md.
 */

export { type RunBeaconOptions, runBeacon } from './beacon.ts'
export type { SessionAgent, SessionEvent } from './channel.ts'
export { type GatheredResult, type RunSessionOptions, runSession } from './coordinator.ts'
export { type JoinSessionOptions, joinSession } from './device-role.ts'
export type { SessionResult } from './participant.ts'
