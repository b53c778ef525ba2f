// The work of a group member: it takes frames, makes commits, encrypts messages and stays in the
// same epoch as the others. Tasks run one after the other. The changes of a task are stored
// together with the frames that report them, before any frame is sent.
//
// Any member may commit if the charter allows it. If several do so at the same time, all members
// keep the same commit (commit-order.ts). The others make their changes again, and encrypt their
// messages again, in the epoch that has won.

import { describeError, emptyBytes, err, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import { History } from '../branches/history.ts'
import { encodeProof } from '../branches/link.ts'
import { isWelcomeSound, type WelcomeOrigin } from '../branches/second-welcome.ts'
import type { OwnFrame } from '../delivery/member-work.ts'
import { type Change, isAmendedAlready, proposalsOf } from '../epochs/change.ts'
import { Departures } from '../epochs/departures.ts'
import { epochId } from '../epochs/epoch.ts'
import { GroupError } from '../errors.ts'
import { epochKeptMs, strayMs } from '../limits.ts'
import { encodeFrame, type GroupFrame } from '../messages/frame.ts'
import { Postbag } from '../messages/postbag.ts'
import { openLetter } from '../messages/sealing.ts'
import type { GroupParts } from '../ports.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import { WorkLine } from '../work-line.ts'
import { Delivery, deliveryKinds } from './delivery.ts'
import type { Advance, Epochs } from './epochs.ts'
import type { GroupFault, WelcomeFault } from './group-event.ts'
import { stateWithout } from './leaving-state.ts'
import type { MembershipEvents, MembershipState } from './membership-parts.ts'
import { OwnWork } from './own-work.ts'
import type { Ending } from './removal-notices.ts'
import { Reunion } from './reunion.ts'
import type { WaitingFrame } from './waiting-frames.ts'

type Taken = Result<'done' | 'waiting', GroupFault>

export class Membership {
  readonly line: WorkLine
  readonly delivery: Delivery
  readonly #id: string
  readonly #parts: GroupParts
  readonly #events: MembershipEvents
  readonly #history: History
  readonly #epochs: Epochs
  readonly #records: GroupRecords
  readonly #reunion: Reunion
  readonly #own: OwnWork
  readonly #postbag: Postbag
  readonly #departures: Departures
  #outrankedMs = Number.NEGATIVE_INFINITY

  constructor(parts: GroupParts, state: MembershipState, events: MembershipEvents) {
    const { id, epochs, records, loaded } = state
    this.line = new WorkLine(parts)
    this.#id = id
    this.#parts = parts
    this.#events = events
    this.#epochs = epochs
    this.#records = records
    this.#history = new History(records, loaded, epochs.current.id)
    this.#reunion = new Reunion(parts.self, { parts: epochs.parts, epochs, history: this.#history })
    this.#own = new OwnWork(records, loaded, epochs.all)
    this.#postbag = new Postbag(parts, records, loaded)
    this.delivery = new Delivery(parts, state, {
      events,
      history: this.#history,
      reunion: this.#reunion,
      post: (to, frame, changes) => this.#post(to, frame, changes),
      plan: (name, delayMs, task) => {
        if (!this.line.isPlanned(name)) this.line.plan(name, delayMs, () => this.write(task))
      },
      released: (letter, changes) => this.#own.drop(letter, changes),
      removed: (agent, changes) => this.#own.exclude(agent, epochs.all, changes),
      update: () => this.#commit({ kind: 'update' }),
    })
    this.#departures = new Departures(parts.self)
  }

  /**
   * Continues with waiting frames, both received ones and those to be sent. Also called when a
   * failed store works again.
   */
  async begin(): Promise<void> {
    await this.#act(() => this.#settleAndSave(new Map()), true)
  }

  /** Sends to all other members, or to those that are not in `except`. */
  async send(id: string, plaintext: Uint8Array, except?: ReadonlySet<AgentId>): Promise<void> {
    await this.write(async (changes) => {
      this.#requireMembership()
      const to = except?.size ? this.#others().filter((agent) => !except.has(agent)) : undefined
      const letter = { plaintext, readers: to && new Set(to), epoch: this.#epochs.current.id }
      const readers = await this.delivery.sender.send(id, letter, changes)
      if (readers.length > 0) this.#own.sent(id, letter, changes)
    })
  }

  async change(change: Change): Promise<void> {
    await this.#act(() => this.#commit(change))
  }

  async leave(): Promise<void> {
    await this.write(async (changes) => {
      this.delivery.tenures.leaving()
      const body = await this.#departures.sign(this.#epochs.current.state)
      this.#post(this.#others(), { kind: 'departure', body }, changes)
    })
  }

  /** Takes a frame from another agent. When this resolves, its content is stored. */
  receive(from: AgentId, frame: GroupFrame): Promise<Taken> {
    return this.#act(async () => {
      const changes: Changes = new Map()
      const result = await this.#take(from, frame, changes)
      const { notices } = this.delivery
      if (frame.kind !== 'removal' && notices.isFormer(from)) notices.answer(from, changes)
      await this.#settleAndSave(changes)
      return result
    }, true)
  }

  /** Asks a member what this one has missed, or notifies a removed agent. */
  async contact(agent: AgentId): Promise<void> {
    const { isMember, agents } = this.#epochs
    const { notices } = this.delivery
    if (isMember && notices.isDue(agent))
      await this.write((changes) => notices.answer(agent, changes))
    if (!isMember || !agents.has(agent)) return
    await this.write((changes) =>
      this.#post([agent], { kind: 'contact', body: emptyBytes }, changes),
    )
  }

  /** Ends this agent's membership, for a reason that lies outside this group. */
  async end(ending: Ending): Promise<void> {
    await this.write(() => this.#end(ending))
  }

  /** Runs a task in turn, stores its changes, and sends its frames. */
  write(task: (changes: Changes) => void | Promise<void>): Promise<void> {
    return this.#act(() => this.persist(task))
  }

  /** Stores the changes of a task. The caller has to be running in `line`. */
  async persist(task: (changes: Changes) => void | Promise<void>): Promise<void> {
    const changes: Changes = new Map()
    await task(changes)
    await this.#save(changes)
  }

  /** Tells a member that has lost the group how to return with its own commit. */
  async help(agent: AgentId): Promise<void> {
    await this.write(async (changes) =>
      this.#post([agent], await this.#reunion.help(agent), changes),
    )
  }

  /** Continues from another welcome. Without its origin, the caller vouches for it. */
  restart(state: ClientState, origin?: WelcomeOrigin): Promise<Result<'done', WelcomeFault>> {
    return this.#act(async () => {
      const { current, isMember, parts } = this.#epochs
      // An old state would lead back to keys that were already used.
      if (this.#history.has(epochId(state))) return err('group_welcome_known')
      if (origin && !(await isWelcomeSound(current.state, { ...origin, state }, parts.suite)))
        return err('group_welcome_unproved')
      const changes: Changes = new Map()
      const dropped = this.#epochs.restart(state)
      this.#own.undo(dropped, changes)
      this.delivery.resender.undone(dropped, changes)
      if (!isMember) this.#own.clear(changes)
      this.delivery.tenures.joined(this.#epochs.current, !isMember)
      this.#history.enter(undefined, [{ id: this.#epochs.current.id, rank: emptyBytes }])
      await this.#settleAndSave(changes)
      return ok('done')
    })
  }

  async #take(from: AgentId, frame: GroupFrame, changes: Changes): Promise<Taken> {
    const { kind, body } = frame
    if (kind === 'commit') return await this.#takeCommit(from, frame, changes)
    if (kind === 'message') return await this.#takeMessage(from, frame, changes)
    if (deliveryKinds.includes(kind)) return await this.delivery.take(from, frame, changes)
    if (kind === 'removal') {
      const ending = await this.delivery.notices.take(from, body, changes)
      if (ending !== undefined) this.#end(ending)
      return ok('done')
    }
    const { agents, charter, isMember } = this.#epochs
    // Any agent may join an open group or return to it, unless an admin has removed it.
    const isStranger = !agents.has(from)
    if (!isMember || (isStranger && !(kind === 'lineage' && charter.isOpen)))
      return err('group_not_a_member')
    if (isStranger && charter.removed.includes(from)) {
      this.#post([from], { kind: 'refusal', body: emptyBytes }, changes)
      return err('group_commit_removed')
    }
    if (kind === 'departure') return this.#depart(from, body)
    if (kind === 'state') return await this.#return(from, body, changes)
    if (kind !== 'lineage') return err('group_frame_kind')
    this.delivery.catchUp.answer(await this.#reunion.meet(from, body), changes)
    return ok('done')
  }

  async #takeCommit(from: AgentId, frame: GroupFrame, changes: Changes): Promise<Taken> {
    const heldFor = new Set<string>()
    const taken = await this.#epochs.take(frame.epoch, frame.body, (epoch) => {
      heldFor.add(epoch)
      return this.delivery.catchUp.waiting.commitsOn(epoch)
    })
    if (taken.ok) this.delivery.catchUp.strayed.delete(from)
    if (taken.ok) this.#entered(taken.value, changes)
    else if (taken.fault === 'group_commit_removed') this.#outrank(frame.epoch)
    else if (taken.fault === 'group_epoch_unknown') return this.#wait({ from, frame }, changes)
    else if (taken.fault === 'group_commit_held')
      return this.#wait({ from, frame, heldFor }, changes)
    return taken.ok ? ok('done') : taken
  }

  async #takeMessage(from: AgentId, frame: GroupFrame, changes: Changes): Promise<Taken> {
    const { all, parts } = this.#epochs
    const epoch = all.find(({ id }) => id === frame.epoch)
    if (epoch === undefined) return this.#wait({ from, frame }, changes)
    const opened = await openLetter(epoch, frame.body, parts.suite)
    if (!opened.ok) return opened
    this.delivery.catchUp.strayed.delete(from)
    const refused = this.delivery.intake.take(opened.value, epoch, changes)
    return refused === undefined ? ok('done') : err(refused)
  }

  /**
   * An admin confirms its branch with a commit. That brings back members with an earlier version
   * that have let a removed agent in, and decides between two branches of plain members.
   */
  #outrank(epoch: string): void {
    const { current, charter, isMember } = this.#epochs
    const isAdmin = charter.admins.includes(this.#parts.self.agent)
    if (!isMember || !isAdmin || current.id !== epoch || this.line.isPlanned('outrank')) return
    const waitMs = Math.max(0, this.#outrankedMs + strayMs - this.#parts.clock.monotonicMs())
    this.line.plan('outrank', waitMs, () =>
      this.#act(async () => {
        this.#outrankedMs = this.#parts.clock.monotonicMs()
        if (this.#epochs.current.id === epoch) await this.#commit({ kind: 'update' })
      }),
    )
  }

  #wait(waiting: Omit<WaitingFrame, 'key'>, changes: Changes): Taken {
    if (!this.#epochs.isMember) return err('group_epoch_unknown')
    this.delivery.catchUp.waiting.add(waiting, changes)
    return ok('waiting')
  }

  async #settleAndSave(changes: Changes): Promise<void> {
    for (const { from, frame } of this.delivery.catchUp.waiting.due(this.#epochs, changes)) {
      const result = await this.#take(from, frame, changes)
      if (!result.ok) this.#report(from, result.fault)
    }
    await this.#save(changes)
    await this.#makeAgain()
  }

  #entered(advance: Advance, changes: Changes): void {
    const { parent, entered, dropped, repairs } = advance
    const passages = entered.map(({ epoch, origin, step }) => ({
      id: epoch.id,
      rank: origin.rank,
      step,
    }))
    this.#history.enter(parent, passages)
    this.#own.undo(dropped, changes)
    this.#own.owe(repairs, changes)
    this.delivery.entered(advance, changes)
    for (const [i, { epoch, origin }] of entered.entries()) {
      const { by, added, removed } = origin.facts
      const [number, undone] = [epoch.state.groupContext.epoch, i === 0 ? dropped.length : 0]
      this.#events.tell({ kind: 'epoch', epoch: number, by, added, removed, undone })
      if (epoch.state.groupActiveState.kind !== 'active') this.#events.tell({ kind: 'left', by })
    }
    this.#departures.sweep(this.#epochs.current.state)
    this.line.plan('forget', epochKeptMs + 1, () => this.#act(() => this.#save()))
  }

  #end({ by, isRemoved }: Ending): void {
    if (!this.#epochs.isMember) return
    const { agent: self } = this.#parts.self
    const facts = { by, added: [], removed: [self], isJoin: false }
    this.#epochs.end(stateWithout(self, this.#epochs.current.state, isRemoved), facts)
    this.#events.tell({ kind: 'left', by })
    this.line.plan('forget', epochKeptMs + 1, () => this.#act(() => this.#save()))
  }

  /** Repeats this agent's changes and messages from epochs that are not valid any more. */
  async #makeAgain(): Promise<void> {
    while (this.#epochs.isMember) {
      const change = this.#own.nextChange()
      if (change === undefined) break
      try {
        if (!isAmendedAlready(change, this.#epochs.charter)) await this.#commit(change, true)
      } catch (error) {
        this.#parts.logger.log('warn', 'group-change-lost', { reason: describeError(error) })
      }
    }
    while (this.#epochs.isMember) {
      const [id, letter] = this.#own.nextLetter() ?? []
      if (id === undefined || letter === undefined) break
      await this.persist(async (changes) => {
        await this.delivery.sender.repeat(id, letter, changes)
        this.#own.sent(id, { ...letter, epoch: this.#epochs.current.id }, changes)
      })
    }
  }

  async #commit(change: Change, isRepeated = false): Promise<void> {
    this.#requireMembership()
    const { state, id } = this.#epochs.current
    const proposals = proposalsOf(change, state)
    if (proposals === undefined) return
    const others = this.#others()
    // A second Welcome has to show who has changed the charter since the first.
    const amendment = isRepeated && change.kind === 'add' && this.#history.lastAmendment()
    const made = await this.#epochs.commit(proposals, {
      departures: change.kind === 'remove' ? this.#departures.encoded : emptyBytes,
      proof: encodeProof(amendment ? [amendment] : []),
    })
    if (!made.ok) {
      const message = `the charter of the group does not allow this: ${made.fault}`
      throw new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' })
    }
    const { commit, welcome } = made.value
    const epoch = this.#epochs.current
    const changes: Changes = new Map()
    this.#own.changed(epoch.id, change, changes)
    this.#entered(made.value, changes)
    this.#post(others, { kind: 'commit', epoch: id, body: commit }, changes)
    if (welcome !== undefined) {
      const message = { version: 'mls10' as const, wireformat: 'mls_welcome' as const, welcome }
      const added = epoch.origin?.facts.added ?? []
      this.#post(added, { kind: 'welcome', body: encodeMlsMessage(message) }, changes)
      this.delivery.notices.added(added, changes)
    }
    await this.#save(changes)
  }

  #depart(from: AgentId, body: Uint8Array): Result<'done', GroupFault> {
    const waitMs = this.#departures.take(from, body, this.#epochs.current.state)
    if (waitMs === undefined) return err('group_departure_invalid')
    this.line.plan(`departure ${from}`, waitMs, () =>
      this.#act(async () => {
        if (this.#departures.has(from) && this.#epochs.isMember)
          await this.#commit({ kind: 'remove', agents: [from] })
      }),
    )
    return ok('done')
  }

  async #return(from: AgentId, body: Uint8Array, changes: Changes): Promise<Taken> {
    const returned = await this.#reunion.accept(from, body)
    if (!returned.ok) {
      const { fault } = returned
      if (fault === 'group_state_unproved')
        this.delivery.catchUp.answer(this.#reunion.askAdmin(), changes)
      if (fault === 'group_state_tied') this.#outrank(this.#epochs.current.id)
      if (['group_state_unproved', 'group_state_held', 'group_state_tied'].includes(fault))
        this.#parts.logger.log('warn', 'group-state-refused', { group: this.#id, from, fault })
      return returned
    }
    const { parent, commit, dropped, repairs } = returned.value
    this.#own.undo(dropped, changes, (epoch) => this.#history.has(epoch))
    this.#own.owe(repairs, changes)
    this.#post(this.#others(), { kind: 'commit', epoch: parent, body: commit }, changes)
    this.delivery.returned(returned.value, changes)
    this.#events.tell({ kind: 'returned' })
    return ok('done')
  }

  async #save(changes: Changes = new Map()): Promise<void> {
    this.#own.settle(this.#epochs.forget(), changes)
    this.delivery.save(changes)
    this.#postbag.sweep(changes)
    this.#records.epochs(this.#epochs.all, changes)
    this.#history.save(changes)
    try {
      if (changes.size > 0) await this.#parts.store.write(changes)
    } catch (error) {
      if (this.#parts.store.watchRecovery === undefined) this.line.fail(error)
      throw error
    }
    this.#events.saved()
  }

  #others(): AgentId[] {
    const { agent: self } = this.#parts.self
    return this.#epochs.members.map(({ agent }) => agent).filter((agent) => agent !== self)
  }

  /** Prepares a frame, which is sent when `changes` are in the store. */
  #post(to: readonly AgentId[], own: OwnFrame, changes: Changes): void {
    const { kind, body, epoch = this.#epochs.current.id } = own
    const frame = encodeFrame({ kind, group: this.#id, epoch: epoch.slice(0, 32), body })
    this.#postbag.put(to, frame, changes)
  }

  #report(from: AgentId, fault: GroupFault): void {
    this.#parts.logger.log('debug', 'group-frame-refused', { group: this.#id, from, fault })
  }

  #requireMembership(): void {
    if (this.#epochs.isMember) return
    throw new GroupError('GROUP_STATE', 'this agent is not a member of the group any more')
  }

  /**
   * Runs work in turn, and then sends the resulting frames. A receiver does not wait for the
   * sending.
   */
  async #act<Value>(work: () => Promise<Value>, isReceiving = false): Promise<Value> {
    const { value, posted } = await this.line.run(async () => {
      // Nothing is begun that could not be stored. Unfinished work continues when the store works
      // again; see `begin`.
      const { failure } = this.#parts.store
      if (failure !== undefined) throw failure
      const result = await work()
      return { value: result, posted: this.#postbag.send() }
    })
    if (!isReceiving) await posted
    return value
  }
}
