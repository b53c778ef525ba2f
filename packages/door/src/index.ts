/** The SDK protocol as an agent serves it (spec/sdk-protocol.md). `node` and the embedded agent wire it. */

export type { ControlPeer } from './protocol/control-peer.ts'
export { type ControlReceipt, describeReceipt } from './protocol/control-receipt.ts'
export { type DoorAgent, requireMesh } from './protocol/door-agent.ts'
export { forbidden, misuse } from './protocol/door-faults.ts'
export { packedFlag } from './protocol/door-frame.ts'
export {
  type ControlDeadLetter,
  type DoorMethodTypes,
  doorMethods,
  mailPage,
} from './protocol/door-methods.ts'
export { anycastChecks } from './protocol/door-options.ts'
export {
  doorCallBytesMax,
  doorProgramsMax,
  doorTargetsMax,
  listedMailsMax,
  listenedTypesMax,
} from './protocol/limits.ts'
export { AccessChecks } from './serving/access-checks.ts'
export { DoorProgram } from './serving/door-program.ts'
export { type DoorLimits, DoorRights } from './serving/door-rights.ts'
export { NarrowedAgent } from './serving/narrowed-agent.ts'
export { isPlaceholder } from './serving/payloads.ts'
export {
  type AskedCall,
  fitted,
  type PermittedMethod,
  readCall,
  type Upgrade,
} from './serving/permitted-method.ts'
export { SharedTypes } from './serving/shared-types.ts'
