// What every agent needs, also one that is in no mesh. Unlike the main entry, it loads no protocol.

export { type Balance, balances } from './balances.ts'
export { Directory } from './discovery/directory.ts'
export { discoveryNames } from './discovery/ports.ts'
export { gossipDefaults } from './gossip/ports.ts'
export { isLiving } from './member-state.ts'
export { topologyShapes } from './topology/ports.ts'
