// A member of a DAG with its disk and its network. It repeats a claim with the next version of its key until it has won, or its
// caller does not want that any more.

import { type Clock, describeError, type Logger, type Random, sleep } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import { quorumOf } from '../pbft/quorum.ts'
import type { NodeId } from '../raft/membership.ts'
import { Driver } from '../replica/driver.ts'
import type { MemberLinks, ReplicaStorage } from '../replica/ports.ts'
import { type RecordFormat, RecordJournal } from '../replica/record-journal.ts'
import { decodeDagRecord, encodeDagMessage } from './codec.ts'
import { DagNode, type DagParts } from './dag-node.ts'
import { newsMax } from './limits.ts'
import type { DagEvidence, DagFault, DagMessage, DagRecord, Decided, Vertex } from './messages.ts'
import type { DagOptions } from './options.ts'
import type { DagReady } from './output.ts'

export interface DagTransport {
  /** Sends to one member, or without `to` to all of them. Messages may get lost. */
  send(message: DagMessage, to: NodeId | undefined): void
}

export interface DagReplicaParts extends Omit<DagParts, 'records' | 'options' | 'random'> {
  readonly random: Random
  readonly storage: ReplicaStorage
  readonly transport: DagTransport
  readonly links?: MemberLinks | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly options?: Partial<DagOptions> & {
    readonly tickMs?: number
    /** How long a claim may take. */
    readonly timeoutMs?: number
  }
  /** Gets each decision that this member learns. */
  decided?(decided: Decided): void
  /** Gets the proof when a member has lied. */
  accuse?(evidence: DagEvidence): void
}

export interface DagStatus {
  readonly members: readonly NodeId[]
  /** How many places are undecided. */
  readonly open: number
  /** The members against which there is proof. */
  readonly liars: readonly NodeId[]
}

/** Returns the value of the next version from the one before it, or undefined to give up. */
export type Next = (before: Vertex | undefined) => Uint8Array | undefined

export interface ClaimOptions {
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

interface DagClaimOptions extends ClaimOptions {
  /** Whether others may have removed the reason to give up. Then a quorum has to answer first. */
  readonly mayBeOutdated?: () => boolean
}

/** The members that have told all they know since a claim has asked. */
interface Refresh {
  readonly answered: Set<NodeId>
  end(): void
}

const format: RecordFormat<DagRecord> = {
  mark: 0xda,
  name: 'a DAG',
  encode: encodeDagMessage,
  // Only records are written here.
  decode: (bytes) => decodeDagRecord(bytes) as ReturnType<RecordFormat<DagRecord>['decode']>,
  isCheckpoint: () => false,
}

/** How long a claim that seems hopeless waits for the others to say what they know. */
const refreshMsMax = 1_000

export class DagReplica implements AsyncDisposable {
  readonly #parts: DagReplicaParts
  readonly #journal: RecordJournal<DagRecord>
  readonly #node: DagNode
  readonly #driver: Driver<DagReady>
  /** Calls that wait for the end of a claim. */
  readonly #waiting = new Map<Vertex, (isWon: boolean) => void>()
  readonly #refreshes = new Set<Refresh>()
  readonly #stopping = new AbortController()

  static async open(parts: DagReplicaParts): Promise<DagReplica> {
    return new DagReplica(parts, await RecordJournal.open(format, parts.storage, parts.members))
  }

  private constructor(parts: DagReplicaParts, journal: RecordJournal<DagRecord>) {
    this.#parts = parts
    this.#journal = journal
    const { tickMs, timeoutMs, ...options } = parts.options ?? {}
    const bytes = new Uint8Array(4)
    this.#node = new DagNode({
      ...parts,
      options,
      records: journal.records,
      random: () => new DataView(parts.random.fill(bytes).buffer).getUint32(0) / 2 ** 32,
    })
    this.#driver = new Driver({
      clock: parts.clock,
      logger: parts.logger,
      tickMs,
      timeoutMs,
      links: parts.links,
      voters: () => parts.members,
      node: this.#node,
      stopsOnThrow: false,
      tick: () => this.#attempt(() => this.#node.tick()),
      handle: (ready) => this.#handle(ready),
      stopped: (error) => this.#stopping.abort(error),
    })
    this.#driver.start()
  }

  get status(): DagStatus {
    const { open, liars } = this.#node
    return { members: this.#parts.members, open, liars }
  }

  /** The latest version of a key that this member knows. What is decided stays, but there may be a later one. */
  get(key: string): Decided | undefined {
    return this.#node.decided(key)
  }

  /** Why the replica takes no further part. */
  get failure(): string | undefined {
    return this.#driver.stopped?.message
  }

  /** All that this member knows and has voted for. It can be read after the replica is closed. */
  records(): Iterable<DagRecord> {
    return this.#node.records()
  }

  /** Asks all members for what is new. */
  askAll(): void {
    this.#node.refresh()
    this.#driver.pump()
  }

  /** The latest versions of all keys. */
  all(): Iterable<Decided> {
    return this.#node.all()
  }

  /**
   * Claims the next version of a key. `next` returns its value from the version before. If another member is faster, `next` is asked
   * again with that one's version; it returns undefined to give up. Resolves with the vertex that was decided, or with undefined.
   *
   * Rejects with `CONSENSUS_NO_QUORUM` if that takes too long; the claim may still succeed then. Rejects with `CONSENSUS_REFUSED`
   * if the value breaks the rule of the DAG.
   */
  async claim(
    key: string,
    next: Next,
    { timeoutMs, signal, mayBeOutdated = () => false }: DagClaimOptions = {},
  ): Promise<Vertex | undefined> {
    signal?.throwIfAborted()
    const message = 'too few members can be reached; the claim may still succeed when more are back'
    const ending = new AbortController()
    const ended = AbortSignal.any([ending.signal, this.#stopping.signal])
    try {
      const claimed = this.#claim(key, next, { ended, mayBeOutdated })
      return await this.#driver.inTime(claimed, { timeoutMs, signal, message })
    } finally {
      ending.abort()
    }
  }

  /** Takes a message that a member has sent or passed on. Returns why it was refused. */
  receive(from: NodeId, message: DagMessage): DagFault | undefined {
    if (this.#stopping.signal.aborted) return undefined
    let fault: DagFault | undefined = 'dag_malformed'
    this.#attempt(() => {
      fault = this.#node.step(from, message)
    })
    if (message.kind === 'news' && fault === undefined && message.decided.length < newsMax)
      for (const { answered, end } of this.#refreshes)
        if (answered.add(from).size === this.#parts.members.length) end()
    if (fault !== undefined)
      this.#parts.logger.log('debug', 'dag-refused', { from, kind: message.kind, fault })
    this.#driver.pump()
    return fault
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#driver.close()
    await this.#journal.close()
  }

  async #claim(
    key: string,
    next: Next,
    { ended, mayBeOutdated }: { ended: AbortSignal; mayBeOutdated(): boolean },
  ): Promise<Vertex | undefined> {
    let isFresh = false
    for (;;) {
      ended.throwIfAborted()
      // Another call may claim the same key, or this agent did so before it was restarted.
      const earlier = this.#node.claimed(key)
      if (earlier !== undefined) {
        await this.#outcomeOf(earlier, ended)
        continue
      }
      // Before it gives up, it asks the others: the name may be free by now, or the budget there.
      if (!isFresh && !isPossible(next, this.#node.decided(key)?.vertex)) {
        const hasQuorum = await this.#refresh(ended)
        isFresh = hasQuorum || !mayBeOutdated()
        continue
      }
      const value = next(this.#node.decided(key)?.vertex)
      if (value === undefined) return undefined
      const vertex = this.#node.propose(key, value)
      if (vertex === 'dag_too_many') await sleep(this.#parts.clock, this.#driver.tickMs, ended)
      else if (typeof vertex === 'string') throw refused(vertex)
      else {
        this.#driver.pump()
        if (await this.#outcomeOf(vertex, ended)) return vertex
      }
    }
  }

  /** Waits until the other members have told what they know, or are too slow. Resolves to whether a quorum has. */
  async #refresh(ended: AbortSignal): Promise<boolean> {
    const { id, members, clock } = this.#parts
    const waiting = new AbortController()
    const refresh = { answered: new Set([id]), end: () => waiting.abort() }
    this.#refreshes.add(refresh)
    this.askAll()
    await sleep(clock, refreshMsMax, AbortSignal.any([ended, waiting.signal])).catch(() => {})
    this.#refreshes.delete(refresh)
    return refresh.answered.size >= quorumOf(members.length)
  }

  /** Resolves to whether the vertex has got its place. */
  #outcomeOf(vertex: Vertex, ended: AbortSignal): Promise<boolean> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>()
    const before = this.#waiting.get(vertex)
    this.#waiting.set(vertex, (isWon) => {
      before?.(isWon)
      resolve(isWon)
    })
    ended.addEventListener('abort', () => reject(ended.reason), { once: true })
    return promise
  }

  #handle(ready: DagReady): void {
    const { logger, decided, accuse } = this.#parts
    this.#send(ready.messages)
    for (const evidence of ready.evidence) {
      const member = evidence.kind === 'votes' ? evidence.first.node : evidence.first.author
      logger.log('warn', 'member-lied', { member })
      accuse?.(evidence)
    }
    const save = this.#journal.save(ready.records, () => this.#node.records())
    this.#driver.afterSave(save, () => {
      this.#send(ready.afterSave)
      this.#attempt(() => this.#node.saved(ready))
    })
    for (const one of ready.decided) decided?.(one)
    for (const { vertex, isWon } of ready.outcomes) {
      this.#waiting.get(vertex)?.(isWon)
      this.#waiting.delete(vertex)
    }
  }

  #send(posts: DagReady['messages']): void {
    for (const { to, message } of posts)
      this.#attempt(() => this.#parts.transport.send(message, to))
  }

  /** For timers and handlers. What they throw would end the process, and the protocol repeats what is lost. */
  #attempt(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#parts.logger.log('error', 'dag-failed', { reason: describeError(error) })
    }
  }
}

function isPossible(next: Next, before: Vertex | undefined): boolean {
  try {
    return next(before) !== undefined
  } catch {
    return false
  }
}

function refused(fault: DagFault): ConsensusError {
  const message = `the other members would refuse this claim (${fault})`
  return new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'usage' })
}
