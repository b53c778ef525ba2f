// A replica: the Raft core with its disk, its network and its state machine. Entries that come while
// the disk is busy are saved together, so many proposals cost one sync.

import { retryTicks } from '../limits.ts'
import { type MemberChange, type Membership, type NodeId, nodesOf } from '../raft/membership.ts'
import type { Entry, Message } from '../raft/messages.ts'
import type { Ready } from '../raft/outbox.ts'
import { RaftNode } from '../raft/raft-node.ts'
import { type ChangeOptions, changeMembers } from './changing-members.ts'
import { CommitNotices } from './commit-notices.ts'
import { Compaction } from './compaction.ts'
import { Driver } from './driver.ts'
import { foundedReplica } from './founded-replica.ts'
import { LinkDelays } from './link-delays.ts'
import type { SavedReplica, Snapshot } from './ports.ts'
import type { ReplicaParts, ReplicaStatus } from './replica-parts.ts'
import { commandBytesMax, Requests } from './requests.ts'
import { RememberedResults } from './results.ts'
import { type Screening, screenMessage } from './screening.ts'

export class Replica implements AsyncDisposable {
  readonly #parts: ReplicaParts
  readonly #node: RaftNode
  readonly #machine: RememberedResults
  readonly #screening: Screening
  readonly #notices: CommitNotices
  readonly #driver: Driver<Ready>
  readonly #requests: Requests
  readonly #compaction: Compaction
  /** A snapshot that was received, until it is saved. */
  #received: Snapshot | undefined
  /** Messages for new members, which wait for a snapshot that names them. */
  readonly #offers = new Map<NodeId, Message>()
  readonly #delays = new LinkDelays()
  /** A leader that has stepped down, although its data may still be arriving. */
  #resigned: NodeId | undefined
  /** A state that differs from the saved one only by its commit index. */
  #unsaved: Ready['hardState']
  #ticks = 0

  static async open(parts: ReplicaParts): Promise<Replica> {
    const saved = (await parts.storage.load()) ?? (await foundedReplica(parts))
    return new Replica(parts, saved)
  }

  private constructor(parts: ReplicaParts, saved: SavedReplica) {
    const { id, machine, random, options = {} } = parts
    const { tickMs, timeoutMs, ...raft } = options
    this.#parts = parts
    this.#notices = new CommitNotices(parts.transport, parts.clock)
    this.#machine = new RememberedResults(machine)
    // A replica that has lost its log begins without a state.
    if (saved.snapshot.data.length > 0) this.#machine.restore(saved.snapshot.data)
    const { hardState, snapshot, entries } = saved
    const bytes = new Uint8Array(4)
    this.#node = new RaftNode({
      id,
      saved: { hardState, snapshot: snapshot.mark, entries },
      options: raft,
      random: () => new DataView(random.fill(bytes).buffer).getUint32(0) / 2 ** 32,
    })
    this.#screening = { node: this.#node, machine: this.#machine, mayBecome: parts.mayBecome }
    this.#driver = new Driver({
      clock: parts.clock,
      logger: parts.logger,
      tickMs,
      timeoutMs,
      links: parts.links,
      voters: () => this.#node.members.voters,
      node: this.#node,
      stopsOnThrow: true,
      tick: () => this.#tick(),
      propose: () => this.#requests.flush(),
      handle: (ready) => this.#handle(ready),
      stopped: (error) => {
        this.#notices.flush()
        this.#requests.rejectAll(error)
      },
    })
    const shared = { node: this.#node, machine: this.#machine, driver: this.#driver }
    const compacted = () => {
      const offers = [...this.#offers.values()]
      this.#offers.clear()
      this.#sendAll(offers)
    }
    this.#requests = new Requests({ ...shared, delays: this.#delays, random })
    this.#compaction = new Compaction({ ...shared, storage: parts.storage, compacted }, saved)
    this.#driver.start()
  }

  get status(): ReplicaStatus {
    const { role, term, leader, members, log, isRecovering } = this.#node
    const nodes = [...members.voters, ...members.outgoing, ...members.learners]
    const matches = new Map<NodeId, number>()
    if (role === 'leader')
      for (const node of nodes) matches.set(node, this.#node.progressOf(node)?.match ?? 0)
    const { committed, applied } = log
    return { role, term, leader, members, committed, applied, isRecovering, matches }
  }

  /** The end of the log, which may not be committed. */
  get last(): { readonly term: number; readonly index: number } {
    return this.#node.log.last
  }

  /** Why the replica takes no further part. */
  get failure(): string | undefined {
    return this.stopped?.message
  }

  /** Bytes of the largest command. */
  get commandBytesMax(): number {
    return commandBytesMax
  }

  /** The same as the error of all further calls. */
  get stopped(): Error | undefined {
    return this.#driver.stopped
  }

  /**
   * Resolves with the result of the command when a majority has it on disk. It has its effect once,
   * even if the leader changes meanwhile. Rejects with `CONSENSUS_NO_QUORUM` if nothing is decided in
   * time; the command may still take effect then.
   */
  async propose(command: Uint8Array, { signal }: { readonly signal?: AbortSignal } = {}) {
    return await this.#requests.propose(command, signal)
  }

  /** Resolves when the state machine has everything that was committed before the call. */
  async read({ signal }: { readonly signal?: AbortSignal } = {}): Promise<void> {
    await this.#requests.read(signal)
  }

  /**
   * Resolves when the change is committed and all members have agreed to it. It waits for a change
   * that is in progress. Rejects with `CONSENSUS_REFUSED` if no voter would be left.
   */
  async changeMembers(
    changes: readonly MemberChange[],
    options: ChangeOptions = {},
  ): Promise<Membership> {
    await this.read()
    const parts = { node: this.#node, driver: this.#driver, clock: this.#parts.clock }
    return await changeMembers(changes, options, { ...this.#screening, ...parts })
  }

  /** Lets another voter lead. */
  transfer(to: NodeId): void {
    // A leader that is handing over takes no proposals.
    this.#requests.flush(true)
    this.#node.transfer(to)
    this.#driver.pump()
  }

  /** Says that a large message to or from a member begins, which may hold up heartbeats. */
  expectDelay(member: NodeId): void {
    this.#delays.expect(member)
  }

  /** Says that the connection to a member has ended, so no message is on its way. */
  expectNothing(member: NodeId): void {
    this.#delays.forget(member)
  }

  /** Says that a snapshot has not reached its receiver, so that it is sent again soon. */
  snapshotLost(to: NodeId): void {
    this.#driver.later(() => this.#node.snapshotSent(to, false), retryTicks / 2)
  }

  /** Takes a message of another member. `snapshot` is what came with one of that kind. */
  receive(message: Message, snapshot: Uint8Array | undefined): void {
    if (this.#driver.stopped !== undefined || message.to !== this.#node.id) return
    const screened = screenMessage(message, snapshot, this.#screening)
    if (screened === undefined) {
      this.#parts.logger.log('debug', 'raft-refused', { from: message.from, kind: message.kind })
      return
    }
    if (message.kind === 'snapshot' && snapshot !== undefined)
      this.#received = { mark: message.snapshot, data: snapshot }
    this.#delays.heard(message, this.#compaction.snapshot.data.length)
    // A leader that has stepped down asks for votes, and each of its questions would excuse it anew.
    if (message.kind === 'pre-vote' && message.from === this.#node.leader) {
      this.#delays.forget(message.from)
      this.#resigned = message.from
    } else if (message.kind === 'heartbeat' || this.#node.role === 'leader')
      this.#resigned = undefined
    if (message.kind === 'propose' || message.kind === 'read') this.#notices.asked(message.from)
    if (message.kind === 'propose' && this.#requests.isRepeated(message)) return
    const { isRecovering } = this.#node
    this.#node.step(screened)
    if (isRecovering && !this.#node.isRecovering)
      this.#parts.logger.log('info', 'replica-recovered', { index: this.#node.log.last.index })
    this.#driver.pump()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const hardState = this.#driver.stopped === undefined ? this.#unsaved : undefined
    this.#driver.close()
    // Without it, the local copy would lack the last entries until there is a leader again.
    if (hardState) await this.#parts.storage.save({ hardState, entries: [] }).catch(() => {})
    await this.#parts.storage.close()
  }

  #tick(): void {
    const excuse = (member: NodeId) => void (member === this.#resigned || this.#node.excuse(member))
    this.#delays.tick(excuse, this.#parts.links)
    for (const member of this.#driver.transferring) excuse(member)
    this.#node.tick()
    this.#requests.tick()
    this.#ticks += 1
    if (this.#ticks % retryTicks === 0) this.#notices.forgetAskers()
  }

  #handle(ready: Ready): void {
    const { hardState, entries } = ready
    this.#sendAll(ready.messages)
    for (const { read, index } of ready.reads) this.#requests.readReady(read, index)
    const snapshot = ready.snapshot === undefined ? undefined : this.#received
    const saved = () => this.#saved(ready, snapshot)
    // A commit index alone is not saved, since a majority knows it anyway.
    if (hardState !== undefined) this.#unsaved = ready.mustSync ? undefined : hardState
    if (ready.mustSync)
      this.#driver.afterSave(this.#parts.storage.save({ hardState, entries, snapshot }), saved)
    // Its messages can confirm what is being saved.
    else if (this.#driver.isSaving) this.#driver.afterSave(undefined, saved)
    else this.#driver.confirm(saved)
    this.#apply(ready.committed)
  }

  #saved(ready: Ready, snapshot: Snapshot | undefined): void {
    if (snapshot !== undefined) {
      this.#machine.restore(snapshot.data)
      this.#compaction.replaced(snapshot)
      if (this.#received === snapshot) this.#received = undefined
      this.#node.applied(snapshot.mark.index)
      this.#requests.restored()
    }
    this.#node.saved(ready)
    this.#sendAll(ready.afterSave)
  }

  #sendAll(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.to === this.#node.id) continue
      if (message.kind !== 'snapshot') {
        this.#notices.send(message, undefined)
        continue
      }
      // There may be a later one by now, which is as good, if it says so.
      const { mark, data } = this.#compaction.snapshot
      if (this.#compaction.isMaking && !nodesOf(mark.members).includes(message.to))
        this.#offers.set(message.to, message)
      else this.#notices.send({ ...message, snapshot: mark }, data)
    }
  }

  #apply(entries: readonly Entry[]): void {
    for (const { index, content } of entries) {
      if (content.kind === 'members') this.#node.changeMembers(content.change)
      else if (content.kind === 'data')
        this.#requests.answer(content, this.#machine.apply(content.data, index))
    }
    const last = entries.at(-1)
    if (last === undefined) return
    this.#node.applied(last.index)
    this.#requests.applied()
    this.#compaction.applied(entries)
  }
}
