// One stored share or forward while it runs. Its events go to the log, and the last ones stay in memory.

import type { AgentId } from '@myelin/identity'
import { storedEventsMax } from '../../limits.ts'
import type { ShareEvent } from '../../service.ts'
import type { StageEvent } from '../../stage/stage-run.ts'
import { peerName, type Shared, type Shares } from '../agent-shares.ts'
import type { Stage, StageStart } from '../agent-stages.ts'
import type { SharesHost } from '../host.ts'
import { kindOfMethod, type Plan, refuseExposures } from '../share-plans.ts'
import { LinkedService, missingFolderOf, requireFolder } from './linked-service.ts'
import { planOf, type ShareRecord, titleOf } from './share-records.ts'

const servingEvent = { event: 'log', text: 'the stage serves' } as const

export type StoredEvent = ShareEvent & {
  readonly peer: AgentId
  readonly name: string
  readonly timestamp: string
}

/** The command that waits for a new stage to serve. */
export interface Trial extends Omit<StageStart, 'isStored'> {
  readonly signal: AbortSignal
}

export class StoredRun {
  readonly events: StoredEvent[] = []
  record: ShareRecord
  stage: Stage | undefined
  /** Whether it is a stage that is stored only once it serves. */
  isOnTrial = false
  readonly #host: SharesHost
  readonly #ended = new AbortController()
  #shared: Shared | undefined
  #plan: Plan | undefined

  private constructor(host: SharesHost, record: ShareRecord) {
    this.#host = host
    this.record = record
  }

  /** A forward from port 0 gets the chosen port into its record. Only a new share may make its folder. */
  static async start(
    { host, shares }: { readonly host: SharesHost; readonly shares: Shares },
    record: ShareRecord,
    { isNew, trial }: { readonly isNew: boolean; readonly trial?: Trial | undefined },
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
    if (plan.method === 'share-stage') {
      const tell = (event: StageEvent) => {
        if (run.isOnTrial) trial?.tell(event)
        run.#tell(host.fabric.id, event.event === 'serving' ? servingEvent : event)
      }
      run.isOnTrial = trial !== undefined
      run.stage = shares.stages.start(plan.terms, { ...trial, isStored: true, tell })
      return run
    }
    if (!isNew) requireFolder(plan)
    run.#plan = plan
    await refuseExposures(plan, host)
    const terms = {
      ...plan.terms,
      kind: kindOfMethod[plan.method],
      peers: plan.terms.peers as AgentId[],
      target: record.target,
      isStored: true,
      nameOf: (peer: AgentId) => peerName(host, peer),
      tell: (peer: AgentId, event: ShareEvent) => run.#tell(peer, event),
    }
    const refused = (reason: string) =>
      host.logger.log('warn', 'share-failed', { share: titleOf(record), reason })
    run.#shared = await shares.add(terms, () => new LinkedService(plan, host, refused))
    return run
  }

  /** Why no connection can be served at present. */
  get problem(): string | undefined {
    const folder = this.#plan && missingFolderOf(this.#plan)
    return folder && `the folder of the share is missing: ${folder}`
  }

  /** Takes other peers, roles and limits, and ends only the connections that lose their right. */
  change(record: ShareRecord): void {
    const { peers = [], roles = [], description, connectionsMax } = record.terms
    this.#shared?.change({ peers: peers as AgentId[], roles, description, connectionsMax })
    this.record = record
  }

  async stop(): Promise<void> {
    this.#ended.abort()
    await (this.#shared ?? this.stage)?.[Symbol.asyncDispose]()
  }

  #tell(peer: AgentId, event: ShareEvent): void {
    const { clock, fabric, logger } = this.#host
    const timestamp = new Date(clock.wallMs()).toISOString()
    const last = this.events.at(-1)
    const name = peer === fabric.id ? fabric.name : peerName(this.#host, peer)
    this.events.push({ ...event, peer, name, timestamp })
    if (this.events.length > storedEventsMax) this.events.shift()
    const fields = { share: titleOf(this.record), agent: peer }
    // What a server prints may hold its secrets, so it stays out of the log.
    if (event.event === 'received')
      logger.log('info', 'share-received', { ...fields, path: event.path })
    if (event.event === 'failed' && !(last?.event === 'failed' && last.text === event.text))
      logger.log('warn', 'share-failed', { ...fields, reason: event.text })
  }
}
