// The feature while it is open: the site of this agent, and the experiments that it offers to others.

import { type AllDuties, parameterFault, type RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { ExperimentBoard } from './experiment-board.ts'
import type { SitesHost } from './host.ts'
import { siteType } from './names.ts'
import { Site } from './site.ts'
import { siteHealth } from './site-status.ts'

export interface OpenSites extends AllDuties {
  readonly site: Site
  readonly board: ExperimentBoard
  close(): Promise<void>
}

export function openSites(host: SitesHost): OpenSites {
  const [site, board] = [new Site(host), new ExperimentBoard(host)]
  host.handle(siteType, (message) =>
    message.kind === 'request'
      ? board.answer(message.from, message.payload, message.signal)
      : undefined,
  )
  return {
    site,
    board,
    health: () => siteHealth(site),
    forgetPeer: async (peer) => ({
      ended: (await site.drop(peer)) ? [{ kind: 'site', note: 'it runs no experiments here' }] : [],
      remaining: experimentsWith(board, peer),
      unchecked: [],
    }),
    async end() {
      if (board.experiments.length > 0)
        throw parameterFault('an experiment is in progress; stop its "myelin learn start" first')
      await site.leave()
    },
    async close() {
      board.close()
      await site.runner?.stop()
    },
  }
}

function experimentsWith(board: ExperimentBoard, peer: AgentId): RemainingParts['remaining'] {
  const note =
    'its training has an agent of its own, which may still admit the site; stop its "myelin learn start"'
  return board.experiments
    .filter(({ sites }) => sites.some(({ agent }) => agent === peer))
    .map(({ trainer, program }) => ({ kind: 'experiment', id: trainer, name: program.name, note }))
}
