/**
 * What features that travel on onion routes use of them.
 */
export type { Circuits, RouteWish } from './circuits.ts'
export type { HopDraw } from './hop-draw.ts'
export type { OnionCircuit } from './onion-circuit.ts'
export { anonymityHealth, candidatesMin, settlingMs } from './onion-health.ts'
export { visitAccepted, visitStreamType } from './onion-hop.ts'
export { OnionStream } from './onion-stream.ts'
export { PeerAllowance } from './peer-allowance.ts'
export {
  offerBy,
  presentAgents,
  type RelayAgent,
  type RelayHost,
  relayAgents,
  relayOf,
} from './relay-agents.ts'
