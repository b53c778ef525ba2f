// One stored share or forward while it runs. Its events go to the log, and the last ones stay in memory.

import { existsSync } from 'node:fs'
import type { AgentId } from '@myelin/identity'
import { ShareError } from '../../errors.ts'
import { storedEventsMax } from '../../limits.ts'
import type { ShareEvent } from '../../service.ts'
import { peerName, type Shared, type Shares } from '../agent-shares.ts'
import type { SharesHost } from '../host.ts'
import { exposuresOf, kindOfMethod, openService, type Plan } from '../share-plans.ts'
import { planOf, type ShareRecord, titleOf } from './share-records.ts'

export type StoredEvent = ShareEvent & {
  readonly peer: AgentId
  readonly name: string
  readonly timestamp: string
}

export class StoredRun {
  readonly events: StoredEvent[] = []
  record: ShareRecord
  warnings: readonly string[] = []
  readonly #host: SharesHost
  readonly #ended = new AbortController()
  #shared: Shared | undefined

  private constructor(host: SharesHost, record: ShareRecord) {
    this.#host = host
    this.record = record
  }

  /** A forward from port 0 gets the chosen port into its record. Only a new share may make its folder. */
  static async start(
    { host, shares }: { readonly host: SharesHost; readonly shares: Shares },
    record: ShareRecord,
    { isNew }: { readonly isNew: boolean },
  ): Promise<StoredRun> {
    const run = new StoredRun(host, record)
    const plan = planOf(record, host.home)
    if (plan.method === 'share-forward') {
      const port = await shares.forwards.start(plan.terms, {
        isStored: true,
        signal: run.#ended.signal,
        failed: (text) => run.#tell(plan.terms.peer as AgentId, { event: 'failed', text }),
      })
      run.record = { ...record, terms: { ...record.terms, port } }
      return run
    }
    if (!isNew) requireFolder(plan)
    run.warnings = await exposuresOf(plan, host)
    const terms = {
      ...plan.terms,
      kind: kindOfMethod[plan.method],
      peers: plan.terms.peers as AgentId[],
      target: record.target,
      isStored: true,
      nameOf: (peer: AgentId) => peerName(host, peer),
      tell: (peer: AgentId, event: ShareEvent) => run.#tell(peer, event),
    }
    run.#shared = await shares.add(terms, () => {
      const service = openService(plan, host)
      return {
        serve: async (connection) => {
          requireFolder(plan)
          await service.serve(connection)
        },
        close: () => service.close?.(),
      }
    })
    return run
  }

  /** Takes other peers, roles and limits, and ends only the connections that lose their right. */
  change(record: ShareRecord): void {
    const { peers = [], roles = [], description, connectionsMax } = record.terms
    this.#shared?.change({ peers: peers as AgentId[], roles, description, connectionsMax })
    this.record = record
  }

  async stop(): Promise<void> {
    this.#ended.abort()
    await this.#shared?.[Symbol.asyncDispose]()
  }

  #tell(peer: AgentId, event: ShareEvent): void {
    const { clock, logger } = this.#host
    const timestamp = new Date(clock.wallMs()).toISOString()
    const last = this.events.at(-1)
    this.events.push({ ...event, peer, name: peerName(this.#host, peer), timestamp })
    if (this.events.length > storedEventsMax) this.events.shift()
    const fields = { share: titleOf(this.record), agent: peer }
    // What a server prints may hold its secrets, so it stays out of the log.
    if (event.event === 'received')
      logger.log('info', 'share-received', { ...fields, path: event.path })
    if (event.event === 'failed' && !(last?.event === 'failed' && last.text === event.text))
      logger.log('warn', 'share-failed', { ...fields, reason: event.text })
  }
}

/** Its disk may not be mounted, and files would fill the one below. A peer is not told the path. */
function requireFolder({ method, terms }: Plan): void {
  if (method !== 'share-folder' || existsSync(terms.folder)) return
  throw new ShareError('SHARE_FAILED', 'the folder of the share is missing')
}
