// One member of a cluster that decides although up to a third of its members lies: Practical Byzantine Fault
// Tolerance (Castro and Liskov 1999), with signatures. Pure: time comes as ticks, and what is to be saved and
// sent goes out through `ready`. The file stays whole because it is one state machine, whose phases have files of
// their own.

import type { NodeId } from '../raft/membership.ts'
import type { StateMachine } from '../replica/ports.ts'
import { type EpochState, EpochStates } from './epoch-states.ts'
import { epochIn, firstViewOf } from './epochs.ts'
import { FailureDetector } from './failure-detector.ts'
import { messagesPerTickMax } from './limits.ts'
import { encodeMembersCommand } from './members-command.ts'
import type {
  Certificate,
  Evidence,
  PbftFault,
  PbftMessage,
  PbftMessageOf,
  PbftRecord,
} from './messages.ts'
import { checkPbftOptions, type PbftOptions, pbftDefaults } from './options.ts'
import { Output, type PbftReady } from './output.ts'
import { PendingRequests } from './pending-requests.ts'
import { ReplicatedState } from './replicated-state.ts'
import { RequestIntake } from './request-intake.ts'
import { recordsOf, restoreRecords } from './saved-records.ts'
import type { PbftKeys } from './signer.ts'
import { numbersFrom, versionOf } from './versions.ts'

export interface PbftParts {
  readonly id: NodeId
  /** Signatures count in this cluster only. */
  readonly cluster: string
  /**
   * The founders, the same on all members and in the same order: four members tolerate one that lies, seven two.
   * A node that is not among them waits until the cluster takes it in.
   */
  readonly members: readonly NodeId[]
  /** Who may send requests besides the members. The same on all members. */
  readonly clients?: readonly NodeId[]
  readonly keys: PbftKeys
  readonly machine: StateMachine
  /** What was saved, in that order. Empty for a new member. */
  readonly records: Iterable<PbftRecord>
  /** The time of the start, for `numbersFrom`. */
  readonly wallMs?: number
  readonly options?: Partial<PbftOptions>
}

export class PbftNode {
  readonly id: NodeId
  readonly #options: PbftOptions
  readonly #out: Output
  readonly #state: ReplicatedState
  readonly #pending = new PendingRequests()
  readonly #requests: RequestIntake
  readonly #epochs: EpochStates
  readonly #faults = new Map<PbftFault, number>()
  readonly #evidence = new Map<NodeId, Evidence>()
  /** Costly messages of this tick, by kind and member. */
  readonly #counts = new Map<string, number>()
  readonly #detector: FailureDetector
  #ticks = 0

  constructor(parts: PbftParts) {
    const { id, members, clients = [], machine, records, options } = parts
    this.id = id
    this.#options = { ...pbftDefaults, ...options }
    checkPbftOptions(this.#options)
    this.#out = new Output(id, members)
    this.#detector = new FailureDetector(id, this.#pending)
    this.#state = new ReplicatedState(machine, members, clients)
    const shared = {
      options: this.#options,
      out: this.#out,
      state: this.#state,
      pending: this.#pending,
    }
    this.#requests = new RequestIntake({ ...shared, id, signer: () => this.#current.signer })
    this.#epochs = new EpochStates({
      ...parts,
      ...shared,
      founders: members,
      refuse: (request) => this.#requests.refuse(request),
      accuse: (evidence) => this.#accuse(evidence),
      proofAgainst: (node) => this.#evidence.get(node),
      settle: (certificate) => this.#settle(certificate),
      viewEntered: () => this.#pending.restart(this.#ticks),
      begun: () => this.#begun(),
    })
    restoreRecords(records, { epochs: this.#epochs, requests: this.#requests, state: this.#state })
    this.#execute()
    if (this.#isMember) this.#current.catchUp.report(this.#ticks)
    this.#requests.skipTo(numbersFrom(machine.version ?? 1, parts.wallMs))
  }

  get members(): readonly NodeId[] {
    return this.#current.epoch.members
  }

  /** How many times the members have changed. */
  get epoch(): number {
    return this.#current.epoch.number
  }

  /** The number of the view in its epoch. */
  get view(): number {
    return this.#view - firstViewOf(this.#current.epoch)
  }

  /** What this node has for the current epoch. */
  get #current(): EpochState {
    return this.#epochs.now
  }

  /** The number of the view among those of all epochs. */
  get #view(): number {
    return this.#current.agreement.view
  }

  /** Undefined while the members replace the primary. */
  get primary(): NodeId | undefined {
    return this.#current.agreement.isActive ? this.#current.signer.primaryOf(this.#view) : undefined
  }

  /** The sequence number of the last batch that took effect here. */
  get executed(): number {
    return this.#state.executed
  }

  /** The same with the batches after it that are prepared here and undisputed. Others may have confirmed them. */
  get prepared(): number {
    let sequence = this.executed
    const { agreement } = this.#current
    while (agreement.latest(sequence + 1) !== undefined && !agreement.isDisputed(sequence + 1))
      sequence += 1
    return sequence
  }

  /** The sequence number of the last stable checkpoint. */
  get stable(): number {
    return this.#current.checkpoints.low
  }

  /** The latest version of the state machine that all members have, except as many as may lie. */
  get version(): number {
    return this.#state.version
  }

  /** Whether a request waits with which its member shows a later version than before. */
  get isVersionPending(): boolean {
    const { requests } = this.#pending
    return requests.some(({ client, number }) => versionOf(number) > this.versionOf(client))
  }

  /** The version of the state machine that a member has shown with its requests. */
  versionOf(member: NodeId): number {
    return versionOf(this.#state.lastNumberOf(member))
  }

  /** Whether a member has spoken lately, as even an idle one does. */
  hears(member: NodeId): boolean {
    return this.#detector.hears(member, this.#ticks)
  }

  /** The members against which there is proof. */
  get liars(): readonly NodeId[] {
    return this.members.filter((member) => this.#evidence.has(member))
  }

  /** How many messages were refused, by reason. */
  get faults(): ReadonlyMap<PbftFault, number> {
    return this.#faults
  }

  /**
   * Proposes a command and returns the number of the request, which `results` repeats. All members get
   * it, so that none of them can keep it from taking effect.
   */
  propose(command: Uint8Array): number {
    return this.#requests.propose(command)
  }

  /** Asks for other members. It is a request like any other, and takes effect when enough members want the same. */
  proposeMembers(members: readonly NodeId[]): number {
    return this.propose(encodeMembersCommand(members))
  }

  /** `transferring` are the members to or from which data is in flight on a slow link. */
  tick(transferring: readonly NodeId[] = []): void {
    this.#ticks += 1
    this.#counts.clear()
    this.#out.flush()
    if (!this.#isMember) return
    // Without the state of the epoch, this member cannot tell who is to blame.
    if (this.executed < this.#current.epoch.start) this.#pending.restart(this.#ticks)
    const { views, catchUp } = this.#current
    const isTransferring = transferring.length > 0
    this.#pending.postpone(isTransferring, views.changeBytes)
    this.#detector.transferring(transferring, this.#ticks)
    const { primary, executed } = this
    const { viewTimeoutTicks } = views
    const isLate = this.#detector.isLate(this.#ticks, { primary, executed, viewTimeoutTicks })
    views.tick({ isLate, isTransferring })
    catchUp.tick(this.#ticks, transferring)
  }

  /** Takes a message from the session with a member or client. */
  step(from: NodeId, message: PbftMessage): PbftFault | undefined {
    if (this.members.includes(from)) this.#detector.heard(from, this.#ticks)
    const fault = from === this.id ? 'pbft_sender_unknown' : this.#take(from, message)
    if (fault !== undefined) this.#faults.set(fault, (this.#faults.get(fault) ?? 0) + 1)
    return fault
  }

  get hasReady(): boolean {
    return !this.#out.isEmpty
  }

  ready(): PbftReady {
    return this.#out.take()
  }

  /** The records are on the disk, with all earlier ones. */
  saved({ afterSave }: PbftReady): void {
    for (const { to, message } of afterSave) if (to === this.id) this.#take(to, message)
  }

  /** Makes ready what would have been saved with the next tick. */
  flush(): void {
    this.#out.flush()
  }

  /** Lets the prepared batches take effect, disputed or not. The node must take no further part afterwards. */
  executePrepared(): void {
    const { agreement } = this.#current
    while (!this.#epochs.isOver) {
      const batch = agreement.latest(this.executed + 1)
      if (batch === undefined) return
      this.#state.execute(batch)
    }
  }

  /** All that has to stay on disk. It replaces what was saved before. */
  records(): Generator<PbftRecord> {
    return recordsOf(this.#epochs, this.#requests)
  }

  #take(from: NodeId, message: PbftMessage): PbftFault | undefined {
    const fault = this.#handle(from, message)
    this.#execute()
    return fault
  }

  #handle(from: NodeId, message: PbftMessage): PbftFault | undefined {
    if (from !== this.id && this.#isTooOften(from, message)) return 'pbft_too_often'
    if (message.kind === 'succession') return this.#epochs.take(from, message.succession)
    const { number } = this.#current.epoch
    const epoch = epochIn(message) ?? number
    if (message.kind === 'status' && epoch !== number) {
      this.#epochs.answer(from, epoch)
      return undefined
    }
    const isKnown = this.members.includes(from) || message.kind === 'request'
    if (!isKnown || !this.#isMember) return 'pbft_sender_unknown'
    if (epoch !== number) return 'pbft_wrong_view'
    switch (message.kind) {
      case 'request':
        return this.#requests.take(message.request, this.#ticks)
      case 'propose':
        return this.#current.agreement.takeProposal(from, message)
      case 'prepare':
        return this.#current.agreement.takePrepare(from, message)
      case 'commit':
        return this.#current.agreement.takeCommit(from, message)
      case 'checkpoint':
        return this.#takeCheckpoint(from, message)
      case 'stable':
        return this.#takeStable(message)
      case 'suspect':
        return this.#current.views.takeSuspicion(from, message.view)
      case 'view-change':
        return this.#current.views.take(from, message.change)
      case 'new-view':
        return this.#current.views.takeNewView(message.newView)
      case 'evidence':
        return this.#takeEvidence(message)
      case 'executed':
        return this.#takeExecuted(from, message)
      case 'batch':
        return this.#takeBatch(message)
      case 'state':
        return this.#takeState(from, message)
      case 'status':
      case 'ask-batch':
      case 'ask-state':
        this.#current.catchUp.answer(from, message)
        if (message.kind === 'status') this.#current.handover.repeat(from)
        return undefined
    }
  }

  /** Bounds the work that others can cause with one message. */
  #isTooOften(from: NodeId, { kind }: PbftMessage): boolean {
    const max = messagesPerTickMax[kind]
    if (max === undefined) return false
    const name = `${kind}/${from}`
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    return count > max
  }

  /** Executes what is decided, in the order of the sequence numbers, and proposes what waits. */
  #execute(): void {
    const { executed } = this.#state
    while (!this.#epochs.isOver) {
      const sequence = this.#state.executed + 1
      const batch = this.#current.agreement.decided(sequence)
      if (batch === undefined) break
      for (const result of this.#state.execute(batch)) this.#out.answer(result)
      for (const request of batch) this.#pending.remove(request)
      this.#out.executed({ sequence, batch })
      this.#current.agreement.executed(sequence)
      if (sequence % this.#options.checkpointEvery === 0 || this.#epochs.isOver)
        this.#current.checkpoints.record(sequence, this.#state.encode())
    }
    if (this.#state.executed > executed) this.#current.views.progressed()
    if (this.#epochs.isOver) this.#epochs.handOver()
    const { isPrimary } = this.#current.agreement
    while (
      isPrimary &&
      !this.#epochs.isOver &&
      this.#pending.hasUnproposed &&
      this.#current.agreement.hasRoom(this.executed)
    )
      this.#current.agreement.propose(this.#pending.take(this.#options))
  }

  // Checkpoints

  #takeCheckpoint(from: NodeId, { vote }: PbftMessageOf<'checkpoint'>): PbftFault | undefined {
    if (vote.kind === 'members') return this.#current.handover.take(from, vote)
    const fault = this.#current.checkpoints.take(from, vote)
    const { settled } = this.#current.checkpoints
    if (settled !== undefined) this.#settle(settled)
    return fault
  }

  #takeStable({ certificate }: PbftMessageOf<'stable'>): PbftFault | undefined {
    if (certificate.sequence <= this.stable) return undefined
    if (certificate.kind !== 'checkpoint' || !this.#current.signer.isCertificate(certificate))
      return 'pbft_certificate_invalid'
    this.#settle(certificate)
    return undefined
  }

  #settle(certificate: Certificate): void {
    if (certificate.sequence <= this.stable) return
    this.#current.checkpoints.settle(certificate)
    this.#current.agreement.settle(certificate.sequence, this.#current.checkpoints.savedSequence)
  }

  #takeState(from: NodeId, { sequence, state }: PbftMessageOf<'state'>): PbftFault | undefined {
    const { isDiverged } = this.#current.checkpoints
    const isLate = sequence <= this.executed && !isDiverged
    if (isLate || !this.#current.catchUp.transfer.isAsked(from)) return 'pbft_unasked'
    if (!this.#current.catchUp.transfer.isRight(sequence, this.#current.signer.hash(state)))
      return 'pbft_certificate_invalid'
    this.#current.catchUp.transfer.end()
    this.#state.restore(sequence, state)
    // With a vote for the right state, this member would contradict itself.
    if (isDiverged) this.#current.checkpoints.discard()
    else this.#current.checkpoints.record(sequence, state)
    for (const request of this.#pending.requests) this.#requests.answer(request)
    this.#requests.restart(this.#ticks)
    return undefined
  }

  // Other members

  /** Nodes that have left, or were not taken in yet, only hear how epochs end. */
  get #isMember(): boolean {
    return this.members.includes(this.id)
  }

  /** The next epoch has begun. */
  #begun(): void {
    this.#requests.restart(this.#ticks)
    if (this.#isMember) this.#current.catchUp.report(this.#ticks)
  }

  // Members that lag behind

  #takeExecuted(from: NodeId, message: PbftMessageOf<'executed'>): PbftFault | undefined {
    if (message.sequence <= this.executed) return undefined
    const fault = this.#current.agreement.takeExecuted(from, message)
    const { executed } = this
    this.#execute()
    // The primary is not to blame for what this member has missed.
    if (this.executed > executed) this.#pending.restart(this.#ticks)
    this.#current.catchUp.progressed(this.#ticks)
    return fault
  }

  #takeBatch(message: PbftMessageOf<'batch'>): PbftFault | undefined {
    const isWanted = (digest: string) => this.#current.views.isWanted(message.sequence, digest)
    const fault = this.#current.agreement.takeBatch(message, isWanted)
    this.#current.views.begin()
    return fault
  }

  // Members that lie

  #takeEvidence({ evidence }: PbftMessageOf<'evidence'>): PbftFault | undefined {
    if (this.#evidence.has(evidence.first.node)) return undefined
    if (!this.#current.signer.isEvidence(evidence)) return 'pbft_certificate_invalid'
    this.#accuse(evidence)
    return undefined
  }

  #accuse(evidence: Evidence): void {
    const { node } = evidence.first
    if (this.#evidence.has(node)) return
    this.#evidence.set(node, evidence)
    this.#out.accuse(evidence)
    this.#out.tell({ kind: 'evidence', evidence })
    if (node === this.primary) this.#current.views.start(this.#view + 1)
  }
}
