// A replica whose cluster tolerates liars: the PBFT core with its disk, its network and its state machine. It has
// the same ports as the replica of a Raft cluster, besides keys and the network.

import { assert, type Clock, type Logger } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import { largeProposalBytes } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import { tooLarge } from '../replica/decision.ts'
import { Driver } from '../replica/driver.ts'
import type { MemberLinks, ReplicaStorage, StateMachine } from '../replica/ports.ts'
import { type RecordFormat, RecordJournal } from '../replica/record-journal.ts'
import { SendWindow } from '../replica/send-window.ts'
import { bundleBytes, decodeResults, encodeBundle, isForCluster } from './bundles.ts'
import { decodePbftRecord, encodePbftRecord } from './codec.ts'
import { bundledMax, requestsOpenMax } from './limits.ts'
import { canSucceed, decodeConsent, encodeMembersCommand } from './members-command.ts'
import type { Evidence, PbftFault, PbftMessage, PbftRecord } from './messages.ts'
import { type PbftOptions, pbftDefaults } from './options.ts'
import type { PbftReady } from './output.ts'
import { PbftNode } from './pbft-node.ts'
import { quorumOf } from './quorum.ts'
import type { PbftKeys } from './signer.ts'

export interface PbftTransport {
  /**
   * Messages may get lost. The receiver has to know from whom they are. Those of the kind `state` are as
   * large as the state machine.
   */
  send(to: NodeId, message: PbftMessage): void
}

export interface PbftReplicaParts {
  readonly id: NodeId
  /** Signatures count in this cluster only. */
  readonly cluster: string
  /**
   * The founders, the same on all members and in the same order: four members tolerate one that lies, seven two.
   * A replica that is not among them waits until `changeMembers` takes it in.
   */
  readonly members: readonly NodeId[]
  readonly keys: PbftKeys
  readonly storage: ReplicaStorage
  readonly transport: PbftTransport
  readonly machine: StateMachine
  readonly links?: MemberLinks | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly options?: PbftReplicaOptions
  /** Gets the proof when a member has lied. */
  accuse?(evidence: Evidence): void
}

export interface PbftReplicaOptions extends Partial<PbftOptions> {
  readonly tickMs?: number
  /** How long a proposal or read may take. */
  readonly timeoutMs?: number
}

export interface PbftStatus {
  /** How many times the members have changed. */
  readonly epoch: number
  /** How many times the members of the epoch have replaced the primary. */
  readonly view: number
  /** Undefined while the members replace the primary. */
  readonly primary: NodeId | undefined
  readonly members: readonly NodeId[]
  /** The sequence numbers of the last batch and of the last checkpoint that a quorum has. */
  readonly executed: number
  readonly stable: number
  /** The latest version of the state machine that all members have, except as many as may lie. */
  readonly version: number
  /** Whether a request waits with which its member shows a later version than before. */
  readonly isVersionPending: boolean
  /** How many messages were refused, by reason. */
  readonly faults: ReadonlyMap<PbftFault, number>
}

interface Proposal {
  readonly command: Uint8Array
  readonly resolve: (result: Uint8Array) => void
  readonly reject: (error: Error) => void
  /** Undefined before it is in progress. */
  bundle?: Bundle
}

/** Commands that are in progress in one request. */
interface Bundle {
  readonly number: number
  readonly proposals: readonly Proposal[]
  /** A command that is alone has the result of the request. */
  readonly isAlone: boolean
  /** Proposals whose callers still wait. */
  waiting: number
}

/** Waits until the cluster has certain members. */
interface Change {
  readonly members: string
  /** A wish counts only until the members change. */
  readonly epoch: number
  readonly resolve: (isMade: boolean) => void
  readonly reject: (error: Error) => void
}

const format: RecordFormat<PbftRecord> = {
  mark: 0xb1,
  name: 'PBFT',
  encode: encodePbftRecord,
  decode: decodePbftRecord,
  isCheckpoint: ({ kind }) => kind === 'state' || kind === 'stable',
}

export class PbftReplica implements AsyncDisposable {
  readonly #parts: PbftReplicaParts
  readonly #journal: RecordJournal<PbftRecord>
  readonly #node: PbftNode
  readonly #driver: Driver<PbftReady>
  readonly #commandBytesMax: number
  /** Proposals in progress, by the number of their request. */
  readonly #open = new Map<number, Bundle>()
  /** Proposals that begin when earlier ones have ended. */
  readonly #queue = new Set<Proposal>()
  /** One large request at a time, because each travels to all members twice. */
  readonly #window = new SendWindow<Proposal>(largeProposalBytes)
  /** With those that the window holds back. */
  readonly #all = new Set<Proposal>()
  readonly #changes = new Set<Change>()
  /** The members that this one has heard. Undefined when it has shown them its version. */
  #heard: Set<NodeId> | undefined = new Set()

  static async open(parts: PbftReplicaParts): Promise<PbftReplica> {
    return new PbftReplica(parts, await RecordJournal.open(format, parts.storage, parts.members))
  }

  private constructor(parts: PbftReplicaParts, journal: RecordJournal<PbftRecord>) {
    const { id, cluster, members, keys, machine, options = {} } = parts
    const { tickMs, timeoutMs, ...pbft } = options
    this.#parts = parts
    this.#journal = journal
    this.#commandBytesMax = pbft.batchBytesMax ?? pbftDefaults.batchBytesMax
    const { records } = journal
    const start = { records, wallMs: parts.clock.wallMs(), options: pbft }
    this.#node = new PbftNode({ id, cluster, members, keys, machine, ...start })
    this.#driver = new Driver({
      clock: parts.clock,
      logger: parts.logger,
      tickMs,
      timeoutMs,
      links: parts.links,
      voters: () => this.#node.members,
      node: this.#node,
      stopsOnThrow: true,
      tick: () => this.#node.tick(this.#driver.transferring),
      propose: () => this.#propose(),
      handle: (ready) => this.#handle(ready),
      stopped: (error) => this.#rejectAll(error),
    })
    this.#driver.start()
  }

  get status(): PbftStatus {
    const { epoch, view, primary, members, executed, stable, faults } = this.#node
    const { version, isVersionPending } = this.#node
    return { epoch, view, primary, members, executed, stable, version, isVersionPending, faults }
  }

  /** The members against which this one has got proof since it started. */
  get liars(): readonly NodeId[] {
    return this.#node.liars
  }

  /** Why the replica takes no further part. */
  get failure(): string | undefined {
    return this.stopped?.message
  }

  /** Bytes of the largest command. */
  get commandBytesMax(): number {
    return this.#commandBytesMax
  }

  /** The same as the error of all further calls. */
  get stopped(): Error | undefined {
    return this.#driver.stopped
  }

  /**
   * Resolves with the result of the command when it has taken effect here, which it does once. Rejects
   * with `CONSENSUS_NO_QUORUM` if that takes too long; the command may still take effect then.
   */
  async propose(command: Uint8Array, { signal }: { readonly signal?: AbortSignal } = {}) {
    if (this.#driver.stopped !== undefined) throw this.#driver.stopped
    if (command.length > this.#commandBytesMax) throw tooLarge(this.#commandBytesMax)
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const proposal: Proposal = { command, resolve, reject }
    this.#all.add(proposal)
    if (this.#window.add(proposal)) this.#queue.add(proposal)
    this.#driver.pump()
    const message = () =>
      this.#hearsQuorum
        ? 'the members have not decided in time; check their load, disks and links'
        : 'too few members can be reached; the cluster decides again when more are back'
    // A request travels to each member twice: from its client, and from the primary.
    const grace = { ms: 2 * this.#window.travelMs, holds: () => this.#hearsQuorum }
    try {
      return await this.#driver.inTime(promise, { signal, message, grace })
    } finally {
      this.#forget(proposal)
    }
  }

  /** Resolves when the state machine has everything that any replica had confirmed before the call. */
  async read(options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    // An empty command changes nothing, but it has a place in the order.
    await this.propose(new Uint8Array(0), options)
  }

  /**
   * Asks for other members: at least four, and all but as many of the present ones as may lie. Resolves when they have taken over. Since this member may lie, one more than may
   * lie have to ask for the same; if they do not do so in time, it rejects with `CONSENSUS_NO_QUORUM`.
   * If the members make another change first, it rejects with `CONSENSUS_REFUSED`.
   */
  async changeMembers(
    members: readonly NodeId[],
    { signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    assert(
      canSucceed(this.#node.members, [...new Set(members)]),
      'four members have to remain, and no more may leave at once than may lie',
    )
    const { epoch } = this.#node
    const result = await this.propose(encodeMembersCommand(members), signal && { signal })
    const { asked = 0, needed = 0 } = decodeConsent(result) ?? {}
    const { promise, resolve, reject } = Promise.withResolvers<boolean>()
    const change = { members: nameOf(members), epoch, resolve, reject }
    if (this.#driver.stopped !== undefined) throw this.#driver.stopped
    this.#changes.add(change)
    this.#checkChanges()
    const message = `${needed} members have to ask for this, and ${asked} did; repeat it at another one`
    try {
      if (!(await this.#driver.inTime(promise, { signal, message }))) throw overtaken()
    } finally {
      this.#changes.delete(change)
    }
  }

  /** Takes a message of another member. Returns why it was refused. */
  receive(from: NodeId, message: PbftMessage): PbftFault | undefined {
    if (this.#driver.stopped !== undefined) return undefined
    const fault = this.#node.step(from, message)
    if (fault !== undefined)
      this.#parts.logger.log('debug', 'pbft-refused', { from, kind: message.kind, fault })
    else this.#showVersion(from)
    this.#driver.pump()
    return fault
  }

  /** The sequence number of the last batch that has taken effect here, or is prepared and may have elsewhere. */
  get prepared(): number {
    return this.#node.prepared
  }

  /** Gives the state machine of a closed replica the prepared batches too, for a new cluster that goes on from it. */
  executePrepared(): void {
    assert(this.#driver.stopped !== undefined, 'only a closed replica may act without a quorum')
    this.#node.executePrepared()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const isRunning = this.#driver.stopped === undefined
    this.#driver.close()
    if (isRunning) {
      this.#node.flush()
      // Nothing was promised with these records, and the others repeat them.
      await this.#journal
        .save(this.#node.ready().records, () => this.#node.records())
        ?.catch(() => {})
    }
    await this.#journal.close()
  }

  get #hearsQuorum(): boolean {
    const { members } = this.#node
    return members.filter((one) => this.#node.hears(one)).length >= quorumOf(members.length)
  }

  /**
   * An idle member has to show its version, too, which any request does. It waits for a quorum,
   * since a request that cannot be decided would make it suspect its primary.
   */
  #showVersion(from: NodeId): void {
    if (this.#heard === undefined) return
    const { id, machine } = this.#parts
    const { members } = this.#node
    if (!members.includes(from) || !members.includes(id)) return
    if (this.#heard.add(from).size + 1 < quorumOf(members.length)) return
    this.#heard = undefined
    if (this.#node.versionOf(id) < (machine.version ?? 1)) this.#node.propose(new Uint8Array(0))
  }

  /** What was proposed in one turn shares a request, as far as it fits. */
  #propose(): void {
    for (const proposal of this.#window.admitted()) this.#queue.add(proposal)
    while (this.#queue.size > 0 && this.#open.size < requestsOpenMax) {
      const proposals = this.#takeQueued()
      const command = encodeBundle(proposals.map((one) => one.command))
      const number = this.#node.propose(command)
      const isAlone = command === proposals[0]?.command
      const bundle = { number, proposals, isAlone, waiting: proposals.length }
      for (const proposal of proposals) proposal.bundle = bundle
      this.#open.set(number, bundle)
    }
  }

  #takeQueued(): readonly Proposal[] {
    const taken: Proposal[] = []
    let bytes = bundleBytes([])
    for (const proposal of this.#queue) {
      bytes += bundleBytes([proposal.command]) - bundleBytes([])
      const isFull = taken.length === bundledMax || bytes > this.#commandBytesMax
      const isApart = isForCluster(proposal.command)
      if (taken.length > 0 && (isFull || isApart)) break
      this.#queue.delete(proposal)
      taken.push(proposal)
      if (isApart) break
    }
    return taken
  }

  #answer(number: number, result: Uint8Array): void {
    const bundle = this.#open.get(number)
    if (bundle === undefined) return
    const results = bundle.isAlone ? [result] : decodeResults(result)
    for (const [i, { resolve, reject }] of bundle.proposals.entries()) {
      const own = results[i]
      if (own === undefined) reject(forgotten())
      else resolve(own)
    }
  }

  /** Nobody waits for the proposal any more. */
  #forget(proposal: Proposal): void {
    this.#all.delete(proposal)
    this.#queue.delete(proposal)
    this.#window.remove(proposal)
    if (this.#window.isHolding) this.#driver.pump()
    const { bundle } = proposal
    if (bundle === undefined) return
    bundle.waiting -= 1
    if (bundle.waiting > 0) return
    this.#open.delete(bundle.number)
    if (this.#queue.size > 0) this.#driver.pump()
  }

  #handle(ready: PbftReady): void {
    const { transport, logger, accuse } = this.#parts
    for (const { to, message } of ready.messages) transport.send(to, message)
    for (const evidence of ready.evidence) {
      logger.log('warn', 'member-lied', { member: evidence.first.node })
      accuse?.(evidence)
    }
    for (const { client, number, result } of ready.results)
      if (client === this.#parts.id) this.#answer(number, result)
    const save = this.#journal.save(ready.records, () => this.#node.records())
    this.#driver.afterSave(save, () => this.#saved(ready))
    this.#checkChanges()
  }

  #checkChanges(): void {
    const members = nameOf(this.#node.members)
    for (const change of this.#changes)
      if (change.members === members) change.resolve(true)
      else if (change.epoch !== this.#node.epoch) change.resolve(false)
  }

  #saved(ready: PbftReady): void {
    this.#node.saved(ready)
    for (const { to, message } of ready.afterSave)
      if (to !== this.#parts.id) this.#parts.transport.send(to, message)
  }

  #rejectAll(error: ConsensusError): void {
    for (const { reject } of [...this.#all, ...this.#changes]) reject(error)
  }
}

/** Another member has told this one the state after it. */
function forgotten(): ConsensusError {
  const message = 'the command has taken effect, but its result was too large to be remembered'
  return new ConsensusError('CONSENSUS_TOO_LARGE', message)
}

function overtaken(): ConsensusError {
  const message = 'the members have made another change first; ask again'
  return new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'recoverable' })
}

function nameOf(members: readonly NodeId[]): string {
  return [...new Set(members)].sort().join()
}
