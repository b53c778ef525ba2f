/** Direct sessions between agents behind NAT. */

export { HolePorts } from './hole-ports.ts'
export type { AgentNat, PunchOutcome } from './hole-punching.ts'
export type { NatReport } from './nat-type.ts'
export type { PunchWay } from './punch.ts'
