/** Direct sessions between agents behind NAT. */

export { HolePorts } from './hole-ports.ts'
export { type AgentNat, HolePunching, type PunchOutcome } from './hole-punching.ts'
export { HoleTransport, holesAddress } from './hole-transport.ts'
export type { NatReport } from './nat-type.ts'
export type { Router } from './port-control.ts'
export type { PunchWay } from './punch.ts'
