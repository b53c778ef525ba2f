// The feature while it is open: the shares that run, and those that are stored.

import type { AllDuties } from '@myelin/feature'
import { Shares } from './agent-shares.ts'
import type { SharesHost } from './host.ts'
import type { Queues } from './offers.ts'
import { StoredShares } from './stored/stored-shares.ts'

export interface OpenShares extends AllDuties {
  readonly shares: Shares
  readonly stored: StoredShares
}

export function openShares(host: SharesHost, queues: () => Queues): OpenShares {
  const shares = new Shares(host, queues)
  const stored = new StoredShares(host, shares)
  return {
    shares,
    stored,
    async health() {
      const { lines, others } = await stored.health()
      const stages = shares.stages.list().filter(({ run }) => run.state === 'running')
      const served = stages.map(({ title, target }) => `${title} serves ${target}`)
      return [
        ...shares.health([...served, ...others]),
        ...shares.stages.troubles(),
        ...shares.forwards.troubles(),
        ...lines,
      ]
    },
    // The connections of the peer have ended with its sessions.
    forgetPeer: (peer) => stored.forgetPeer(peer),
    end: () => shares.requireNoCommands(),
    async close() {
      await stored.close()
      await shares.close()
    },
  }
}
