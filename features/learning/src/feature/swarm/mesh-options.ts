// Options of a swarm whose workers find their coordinator themselves, and join with a mesh key instead of tokens.

import { type OptionSpecs, type OptionValues, usageError } from '@myelin/command'
import type { MeshSettings } from '../host.ts'

const ways = ['mdns', 'dht'] as const

export const discoveryOption = {
  discovery: {
    kind: 'text',
    value: 'NAME',
    values: ways,
    describes: 'Let workers find the coordinator without tokens: mdns, or dht over libp2p.',
  },
} as const satisfies OptionSpecs

export const swarmMeshOptions = {
  ...discoveryOption,
  bootstrap: {
    kind: 'text',
    repeats: true,
    value: 'ADDR',
    describes:
      'For dht: address of a libp2p node to start from (default: one found in the local network).',
  },
  'mesh-key': {
    kind: 'text',
    value: 'FILE',
    describes: 'File with the mesh key of the training swarm (default: your own mesh key).',
  },
} as const satisfies OptionSpecs

export type SwarmDiscovery = (typeof ways)[number]

export function discoveryOf(text: string | undefined): SwarmDiscovery | undefined {
  const way = ways.find((name) => name === text)
  if (way !== undefined || text === undefined) return way
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(`unknown --discovery ${shown}; use ${ways.join(' or ')}`)
}

export type SwarmMeshOptions = OptionValues<typeof swarmMeshOptions>

/** Returns nothing if the swarm uses tokens. `role` says what the agent may do with the others. */
export function swarmMesh(options: SwarmMeshOptions, role: 'coordinator' | 'worker'): MeshSettings {
  const way = discoveryOf(options.discovery)
  if (way === undefined) return {}
  const { 'mesh-key': keyFile, bootstrap } = options
  return {
    discovery: { use: [way] },
    mesh: { admission: 'accept', keyFile, roles: [role] },
    ...(way === 'dht' && { libp2p: { isOn: true, mdns: bootstrap.length === 0, bootstrap } }),
  }
}
