// The metrics of a mesh, which are computed on request.

import type { Metrics } from '@myelin/base'
import type { Gossip, Member } from '@myelin/overlay'

export function readMesh(
  metrics: Metrics,
  { members, counts }: { members(): readonly Member[]; readonly counts: Gossip['counts'] },
): void {
  const states = {
    name: 'myelin_mesh_members',
    help: 'Members of the mesh by state, as this agent sees them.',
    labels: ['state'],
  }
  metrics.read('gauge', states, () => {
    const found = { alive: 0, suspect: 0, failed: 0, left: 0 }
    for (const { state } of members()) found[state] += 1
    return Object.entries(found).map(([state, count]) => [[state], count])
  })
  const messages = {
    name: 'myelin_mesh_messages',
    help: 'Messages to many, by what became of them here.',
    labels: ['event'],
  }
  metrics.read('counter', messages, () =>
    Object.entries(counts).map(([event, count]) => [[event], count]),
  )
}
