/**
 * What the built-in features share in a program that is attached to a running agent.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import type { ProgramDoor } from '@myelin/feature'
 * import { DoorClient } from '@myelin/feature/attached'
 *
 * declare const door: ProgramDoor<{ 'lamp-on': { params: { lamp: string }; result: object } }>
 * const client = new DoorClient(door, { refusal: (message) => new Error(message) })
 * await client.call('lamp-on', { lamp: 'kitchen' })
 * ```
 */

export { DoorClient, doorTimeMs } from './door-client.ts'
export { lockNumberOf, noteLockNumber } from './lock-numbers.ts'
export { refuseMembers } from './missing-members.ts'
export {
  type AnyReads,
  type AsyncReads,
  PendingRead,
  type Read,
  requireAwaited,
} from './pending-read.ts'
