// The view "Machines" of the dashboard.

import type { Clock } from '@myelin/base'
import type { DashboardView } from '@myelin/feature'
import type { NodeAgent } from '../agent/node-agent.ts'
import { statusOf } from '../control/control-status.ts'

export function machinesView(agent: NodeAgent, clock: Clock): DashboardView {
  const machines = () => statusOf({ agent, clock }).machines ?? []
  return {
    isUsed: () => machines().length > 0,
    page: async ({ nameOf }) => ({
      title: 'Machines',
      blocks: [
        {
          kind: 'table',
          id: 'machines',
          columns: ['Machine', 'State', 'Address', 'Version'],
          rows: machines().map(({ agent: id, isConnected, address = '', version = '' }) => ({
            key: id,
            cells: [nameOf(id), isConnected ? 'connected' : 'not connected', address, version],
          })),
        },
      ],
    }),
  }
}
