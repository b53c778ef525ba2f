/**
 * The key exchange with the agents of an onion route, and the cells that travel on it.
 */

export { addressGroup, spreadOut } from './address-group.ts'
export type { Command, CommandKind } from './command.ts'
export { exponential, exponentialFrom } from './exponential.ts'
export { answerHop, callHop, deriveHopKeys, type HopKeys, hopRequestBytes } from './hop-keys.ts'
export { HopLayers, padCell } from './layer.ts'
export { cellBytes, onionHopsMax } from './limits.ts'
export { OnionRoute } from './route.ts'
export type { PlaceCounts, RouteEnd, RoutePlace } from './route-end.ts'
