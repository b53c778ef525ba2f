// What a member does for a replicated coordination store: it sends the commands of its program, and
// lets time pass, so that locks and votes end that nobody else ends. It does the second also while
// its program is idle, since no single member is believed where members may lie.

import { type Clock, type Logger, sleep } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import { endsReportedMax, revisionsPerMs, termMsMax } from '../limits.ts'
import type { PbftStatus } from '../pbft/replica.ts'
import type { NodeId } from '../raft/membership.ts'
import { authorsVersion } from './authorship.ts'
import {
  decodeResult,
  encodeCommand,
  type StoreCommand,
  type StoreRequest,
  type StoreResult,
} from './commands.ts'
import { fencedRequest } from './fenced-writes.ts'
import { losesMark } from './store-fields.ts'
import { noRoomFor, tooLong } from './store-refusals.ts'
import type { TimedStore } from './timed-store.ts'

export interface StoreMemberParts {
  readonly id: NodeId
  /** The state machine of the replica. */
  readonly machine: TimedStore
  readonly replica: {
    propose(command: Uint8Array): Promise<Uint8Array>
    read(): Promise<void>
    readonly commandBytesMax?: number
  }
  isLeader(): boolean
  /** Undefined for Raft. */
  readonly versions: (() => Pick<PbftStatus, 'version' | 'isVersionPending'>) | undefined
  /** When the whole cluster was restored from its backups, as Unix time in ms. */
  readonly restoredMs?: number | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** How often a member looks, and how long after their time it ends locks and votes of others. */
const slackMs = 200
/** The clock of an owner may be this much slower than that of a member. */
const clockRateMax = 1.001
/** How long the others get to show that they know the rules for members that lie. */
const changeOverMs = 3_000
/** If the store has changed over meanwhile, the reckoning of this member ends nothing. */
const time = { op: 'time', over: [] } as const

export class StoreMember implements Disposable {
  readonly #parts: StoreMemberParts
  readonly #closing = new AbortController()
  /** When this member first saw each term, by its revision and the monotonic clock. */
  #seenMs = new Map<number, number>()
  #prepared: Promise<void> | undefined

  constructor(parts: StoreMemberParts) {
    this.#parts = parts
    void this.#keepTime()
  }

  async do(request: StoreRequest): Promise<StoreResult> {
    const { machine, replica, versions } = this.#parts
    if (losesMark('key' in request ? request.key : 'topic' in request && request.topic)) {
      const message = 'a key or topic of more than 200 bytes cannot begin with U+FEFF; leave it out'
      throw new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'usage' })
    }
    const hasTerm = request.op === 'lock' || request.op === 'propose'
    if (hasTerm) await this.prepare()
    if (request.op === 'lock' && this.#repeatsFences) await this.#skipFences()
    if (!machine.store.checksAuthors) {
      // Others may have begun its time, of which this member has not heard yet.
      if (!machine.isKnown) await replica.read()
      if (hasTerm && machine.isStopped && versions === undefined)
        await this.#send({ ...time, isReset: true })
      return await this.#send(request)
    }
    if (!hasTerm) return await this.#send(request)
    const ttlMs = Math.max(0, Math.min(request.ttlMs, termMsMax))
    if (request.op === 'propose') return await this.#send({ ...request, ttlMs })
    // A member of the first version must not end the lock by its own reckoning, and take it.
    return await this.#send({ ...request, forMs: ttlMs, ttlMs: ttlMs + termMsMax })
  }

  /**
   * Resolves when locks and votes are as safe as they can be in this cluster: it checks authors, or
   * too few members know how. `do` waits for it, too.
   */
  async prepare(): Promise<void> {
    const { versions, machine } = this.#parts
    if (versions === undefined || machine.store.checksAuthors) return
    this.#prepared ??= this.#changeOver(versions).catch((error) => {
      this.#prepared = undefined
      throw error
    })
    await this.#prepared
  }

  [Symbol.dispose](): void {
    this.#closing.abort()
  }

  /** Above all that the cluster can have given out before its restore. */
  get #fenceFloor(): number {
    return Math.floor(this.#parts.restoredMs ?? 0) * revisionsPerMs
  }

  get #repeatsFences(): boolean {
    return this.#parts.machine.store.fenceFloor < this.#fenceFloor
  }

  /** PBFT follows only when enough members have shown their version. */
  async #skipFences(): Promise<void> {
    const { clock, replica } = this.#parts
    const endMs = clock.monotonicMs() + changeOverMs
    await replica.read()
    while (this.#repeatsFences) {
      await this.#send({ ...time, fenceFloor: this.#fenceFloor })
      await replica.read()
      if (!this.#repeatsFences) return
      if (clock.monotonicMs() > endMs) {
        const message =
          'the restored cluster would use fences again; start more of its members with this version'
        throw new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'recoverable' })
      }
      await sleep(clock, slackMs, this.#closing.signal)
    }
  }

  async #changeOver(versions: NonNullable<StoreMemberParts['versions']>): Promise<void> {
    const { machine, replica, clock, logger } = this.#parts
    await replica.read()
    const endMs = clock.monotonicMs() + changeOverMs
    while (!machine.store.checksAuthors) {
      const { version, isVersionPending } = versions()
      if (version >= authorsVersion) await this.#send(time)
      else if (clock.monotonicMs() < endMs) await sleep(clock, slackMs / 4)
      // A primary that lies may hold back what another member has shown, though not for long.
      else if (isVersionPending) await Promise.all([replica.read(), sleep(clock, slackMs)])
      else return logger.log('warn', 'cluster-members-outdated', { version })
    }
  }

  async #send(request: StoreRequest, nowMs = this.#parts.machine.nowMs): Promise<StoreResult> {
    const sent = request.op === 'put' || request.op === 'delete' ? fencedRequest(request) : request
    const command = encodeCommand({ ...sent, nowMs } as StoreCommand)
    const { replica, versions } = this.#parts
    const excessBytes = command.length - (replica.commandBytesMax ?? command.length)
    if (excessBytes > 0 && 'value' in request) throw tooLong(request.value, excessBytes)
    const result = decodeResult(await replica.propose(command))
    if (result.isFull !== true) return result
    throw noRoomFor(request, versions === undefined)
  }

  async #keepTime(): Promise<void> {
    const { clock, machine } = this.#parts
    const { signal } = this.#closing
    for (;;) {
      await sleep(clock, slackMs, signal).catch(() => {})
      if (signal.aborted) return
      // Without a quorum, it is tried again. A member that joins later knows of no restore.
      if (this.#repeatsFences) await this.#skipFences().catch(() => {})
      await (machine.store.checksAuthors ? this.#reportEnds() : this.#tellTime()).catch(() => {})
    }
  }

  /** As long as members are believed, the word of the leader is enough. */
  async #tellTime(): Promise<void> {
    const { machine, isLeader, versions } = this.#parts
    const isChangeDue = (versions?.().version ?? 0) >= authorsVersion
    const isEndDue = () => (machine.store.nextEndMs ?? Number.NaN) + slackMs < machine.nowMs
    if (isChangeDue) await this.#send(time)
    else if (machine.isStopped) {
      if (versions === undefined && isLeader()) await this.#send({ ...time, isReset: true })
    } else if (isLeader() && isEndDue()) await this.#send(time)
  }

  async #reportEnds(): Promise<void> {
    const { id, machine, clock } = this.#parts
    const { terms } = machine.store
    const nowMs = clock.monotonicMs()
    const before = this.#seenMs
    this.#seenMs = new Map(terms.map(({ revision }) => [revision, before.get(revision) ?? nowMs]))
    const over = terms
      .filter(({ revision, forMs, witnesses, isOver }) => {
        const isPast = nowMs - (before.get(revision) ?? nowMs) > forMs * clockRateMax
        return isPast && !isOver && !witnesses.includes(id)
      })
      .slice(0, endsReportedMax)
      .map(({ revision }) => revision)
    if (over.length > 0) await this.#send({ op: 'time', over })
    const ended = machine.store.terms.filter(({ isOver }) => isOver).slice(0, endsReportedMax)
    await Promise.all(
      ended.map(({ name: key }) =>
        this.#send({ op: 'unlock', key, owner: machine.store.lock(key)?.owner ?? '' }, 0),
      ),
    )
  }
}
