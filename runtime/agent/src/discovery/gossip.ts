// Finds the agents that the members of the mesh know. Membership reports them, and this passes them on.

import type { AgentMesh } from '@myelin/feature'
import type { Discovery } from '@myelin/overlay'

export function gossip(mesh: AgentMesh): Discovery {
  return {
    name: 'gossip',
    start: async (host) => {
      // A bounded view keeps no list, and discovery knows the members with a session anyway.
      if (mesh.isBounded) return new AsyncDisposableStack()
      const lifetimeMs = Number.POSITIVE_INFINITY
      for (const { agent, addresses, state } of mesh.members())
        if (state === 'alive') host.seen({ agent, addresses, lifetimeMs })
      const watching = mesh.watch(({ kind, member: { agent, addresses } }) => {
        if (kind === 'left' || kind === 'failed') host.gone(agent)
        else if (kind !== 'suspected') host.seen({ agent, addresses, lifetimeMs })
      })
      return { [Symbol.asyncDispose]: async () => watching[Symbol.dispose]() }
    },
  }
}
