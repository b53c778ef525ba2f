// The mesh as a feature. Its settings are those of the core, because admission reads its key too.

import {
  type AllDuties,
  type Attachment,
  type Feature,
  NodeError,
  type RunningMesh,
} from '@myelin/feature'
import type { Mesh, MeshParts } from '../mesh.ts'
import type { MeshHost } from '../mesh-host.ts'

interface Shape {
  readonly attached: Attachment & { readonly Mesh?: typeof Mesh }
  readonly core: Pick<MeshHost, 'security' | 'peerMemory'> &
    Pick<MeshParts, 'configuration' | 'topicMemory' | 'offers'>
}

export const mesh: Feature<
  { readonly mesh: RunningMesh | undefined },
  Record<never, never>,
  Shape
> = {
  name: 'mesh',
  isConfigured: ({ core }) => core.configuration.mesh.isOn,
  attach: async ({ core }, slot) => {
    if (!core.configuration.mesh.isOn) return {}
    // Loaded before the agent listens, so that no session waits for it.
    const { Mesh } = await import('../mesh.ts')
    return { Mesh, mesh: () => slot.running?.mesh }
  },
  open: ({ core, fabric, metrics, home, clock, random, logger }, { Mesh }) => {
    const { security, peerMemory, configuration, topicMemory, offers } = core
    const agent = { fabric, metrics, security, peerMemory }
    const parts = { agent, configuration, home, topicMemory, offers, clock, random, logger }
    const running = Mesh && new Mesh(parts)
    const duties: AllDuties = {
      health: () => running?.bounded?.health() ?? [],
      // The mesh follows the trust store by itself.
      forgetPeer: async () => ({ remaining: [], unchecked: [] }),
      end: () => {
        const message = 'the mesh stores nothing of its own; to leave it, set mesh.isOn = false'
        throw new NodeError('NODE_FEATURE', message, { kind: 'usage' })
      },
    }
    return { ...duties, mesh: running, close: () => running?.[Symbol.asyncDispose]() }
  },
}
