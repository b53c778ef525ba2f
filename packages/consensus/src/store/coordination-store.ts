// What agents of a cluster agree on: values, locks and decisions. Every member has a copy, which
// depends on nothing but the commands in the log and their origins.
//
// The rules have five versions. By the first, members are believed, and the time is the latest that
// one of them has told; it is that of Raft. By the second, the author decides what a command may do
// (authorship.ts), and a lock or vote ends when enough members have seen its time pass (terms.ts). A
// PBFT cluster changes over for good at the first command after a quorum has shown that it knows the
// second. So a log of the first version gives the state that it always gave. The third adds lists
// of grants (grant-lists.ts), in the same way. The fourth adds writes that require a lock
// (fenced-writes.ts), when all members know it. The fifth lets fences jump ahead after a restore.

import { decisionsKept, fenceFloorMax, lostTermMs, termMsMax } from '../limits.ts'
import type { CommandOrigin, StateMachine } from '../replica/ports.ts'
import { authorsVersion, clashMark, isForged, isPermitted, memberOfOwner } from './authorship.ts'
import { decodeCommand, encodeResult, type StoreCommand, type StoreResult } from './commands.ts'
import { castVote, type StoredDecision } from './decision.ts'
import { fencesVersion, resolveFenced } from './fenced-writes.ts'
import type { GrantList } from './grant-lists.ts'
import { isSoundTime } from './store-fields.ts'
import { bytesOfTerm, bytesOfValue, dispensableOf, hasRoom } from './store-room.ts'
import {
  decodeState,
  emptyState,
  encodeInSteps,
  encodeState,
  isState,
  type StoredLock,
  type StoredValue,
} from './store-state.ts'
import { type Term, Terms } from './terms.ts'
import { differingKeys, type ValueReader } from './value-change.ts'

export type StoreEvent =
  | { readonly kind: 'value' | 'lock'; readonly key: string }
  | { readonly kind: 'decision'; readonly id: string; readonly decision: StoredDecision }

type Of<Op extends StoreCommand['op']> = Extract<StoreCommand, { readonly op: Op }>

const grantsVersion = 3
const fenceFloorVersion = 5
const refused: StoreResult = { isDone: false, revision: 0 }

export class CoordinationStore implements StateMachine {
  /** The latest version of the rules. */
  readonly version = 5
  readonly #watch: (event: StoreEvent) => void
  readonly #reader: ValueReader | undefined
  #state = emptyState()
  #events: StoreEvent[] = []

  /**
   * `watch` is called for each change, when its command is applied, and for each difference that a
   * snapshot makes. What it throws is ignored. `reader` gets the values too, and must not throw.
   */
  constructor(watch: (event: StoreEvent) => void = () => {}, reader?: ValueReader) {
    this.#watch = watch
    this.#reader = reader
  }

  get(key: string): StoredValue | undefined {
    return this.#state.values.get(key)
  }

  list(prefix = ''): readonly string[] {
    return this.#state.values.list(prefix)
  }

  /** Sorts some more keys, which makes `list` fast. Returns false when none is left. */
  sortSome(): boolean {
    return this.#state.values.sortSome()
  }

  /** The room that all keys and values take, in bytes. */
  get valuesBytes(): number {
    return this.#state.valuesBytes
  }

  lock(key: string): StoredLock | undefined {
    return this.#state.locks.get(key)
  }

  /** The fences of the locks with a prefix. */
  fences(prefix: string): ReadonlyMap<string, number> {
    const found = [...this.#state.locks].filter(([key]) => key.startsWith(prefix))
    return new Map(found.map(([key, { fence }]) => [key, fence]))
  }

  decision(id: string): StoredDecision | undefined {
    return this.#state.decisions.get(id)
  }

  grants(name: string): GrantList | undefined {
    return this.#state.grants.get(name)
  }

  get decisions(): ReadonlyMap<string, StoredDecision> {
    return this.#state.decisions
  }

  /** The time of the store, in ms. 0 if it was told none yet. */
  get nowMs(): number {
    return this.#state.nowMs
  }

  get fenceFloor(): number {
    return this.#state.fenceFloor
  }

  /** When the next lock or vote ends, in ms. Undefined if there is none. */
  get nextEndMs(): number | undefined {
    let next: number | undefined
    for (const [, , untilMs] of this.#running()) if (!(untilMs >= (next ?? NaN))) next = untilMs
    return next
  }

  /** Whether the store has changed over to the rules for members that may lie. */
  get checksAuthors(): boolean {
    return this.#state.terms !== undefined
  }

  /** The locks and open decisions whose ends the members have to report, if it checks authors. */
  get terms(): readonly Term[] {
    return this.#state.terms?.all ?? []
  }

  /** The malformed rows that were found in a snapshot. They stay in it, and have no effect. */
  get setAside(): readonly unknown[] {
    return this.#state.aside
  }

  /** What a vote on an open decision names in `of`. Undefined unless the store checks authors. */
  revisionOf(id: string): number | undefined {
    return this.#state.terms?.of('decision', id)?.revision
  }

  apply(bytes: Uint8Array, index: number, origin?: CommandOrigin): Uint8Array {
    const sent = decodeCommand(bytes)
    if (sent === undefined) return encodeResult(refused)
    const checksFences = (origin?.lowestVersion ?? 1) >= fencesVersion
    const command = checksFences ? resolveFenced(sent, (key) => this.lock(key)?.fence) : sent
    if (origin !== undefined && origin.version >= authorsVersion && !this.checksAuthors)
      this.#changeOver()
    // Members of PBFT compare their states, so their time is reset when they change over.
    const isReset = origin === undefined && command.op === 'time' && command.isReset === true
    if (isReset && isSoundTime(command.nowMs) && !isSoundTime(this.nowMs))
      this.#resetTime(command.nowMs)
    if (command.op === 'time' && (origin?.version ?? fenceFloorVersion) >= fenceFloorVersion)
      this.#raiseFences(command.fenceFloor)
    const { terms } = this.#state
    const result =
      terms === undefined || origin === undefined
        ? this.#believe(command, index)
        : this.#check(command, index, origin, terms)
    this.#tell()
    // Members of PBFT compare their results, so only their own check may show in them.
    const isResolved = 'lockState' in command && (origin === undefined || command !== sent)
    return encodeResult(isResolved ? { ...result, lockState: command.lockState } : result)
  }

  /** A store of its own with the time and the locks of this one. */
  copyOfLocks(): CoordinationStore {
    const { nowMs, isTimeReset, locks, fenceFloor } = this.#state
    const copy = new CoordinationStore()
    copy.#state = { ...copy.#state, nowMs, isTimeReset, fenceFloor, locks: new Map(locks) }
    return copy
  }

  /** Refuses what the first version would believe, and no honest member of that version sends. */
  admits(bytes: Uint8Array, origin: CommandOrigin): boolean {
    if (origin.version >= authorsVersion) return true
    const command = decodeCommand(bytes)
    if (command === undefined || isForged(command, origin)) return false
    if (command.op !== 'propose') return true
    const { voters } = command
    const { members } = origin
    return voters.length === members.length && members.every((one) => voters.includes(one))
  }

  snapshot(): Uint8Array {
    return encodeState(this.#state)
  }

  snapshotSteps(): Generator<void, Uint8Array> {
    return encodeInSteps(this.#state)
  }

  restore(snapshot: Uint8Array): void {
    const state = decodeState(snapshot)
    if (state === undefined) throw new TypeError('the snapshot of the store is malformed')
    const { values, locks, decisions: before } = this.#state
    this.#state = state
    this.#reader?.replaced()
    for (const key of differingKeys(values, state.values)) this.#events.push({ kind: 'value', key })
    for (const key of new Set([...locks.keys(), ...state.locks.keys()]))
      if (locks.get(key)?.fence !== this.lock(key)?.fence) this.#events.push({ kind: 'lock', key })
    // Proposers and judges wait for decisions, also for those whose commands this copy has missed.
    for (const [id, decision] of state.decisions)
      if ((decision.outcome === 'open') !== (before.get(id)?.outcome === 'open'))
        this.#events.push({ kind: 'decision', id, decision })
    this.#tell()
  }

  /** Whether `restore` would take these bytes. */
  isSnapshot(snapshot: Uint8Array): boolean {
    return isState(snapshot)
  }

  // The first version

  /** Time never goes back, whatever the clocks of the members say. */
  #believe(command: StoreCommand, index: number): StoreResult {
    const state = this.#state
    const { nowMs } = command
    if (nowMs > state.nowMs && (!state.isTimeReset || isSoundTime(nowMs))) {
      state.nowMs = nowMs
      for (const [kind, name, untilMs] of this.#running())
        if (!(untilMs > nowMs)) this.#end(kind, name)
    }
    return this.#do(command, index, state.nowMs)
  }

  #resetTime(nowMs: number): void {
    const state = this.#state
    const moved = <Row extends { readonly untilMs: number }>(row: Row): Row => {
      const leftMs = row.untilMs - state.nowMs
      return { ...row, untilMs: nowMs + Math.max(isSoundTime(leftMs) ? leftMs : 0, lostTermMs) }
    }
    for (const [key, lock] of state.locks) state.locks.set(key, moved(lock))
    for (const [id, decision] of state.decisions)
      if (decision.outcome === 'open') state.decisions.set(id, moved(decision))
    state.nowMs = nowMs
    state.isTimeReset = true
  }

  // The second version

  /** What is running gets the time that it has left. Its revisions are below those of commands. */
  #changeOver(): void {
    const state = this.#state
    if (!isSoundTime(state.nowMs)) this.#resetTime(0)
    const terms = new Terms()
    for (const [i, [kind, name, untilMs]] of this.#running().entries()) {
      const author = kind === 'lock' ? this.lock(name)?.owner : this.decision(name)?.by
      const holder = memberOfOwner(author ?? '')
      const leftMs = untilMs - state.nowMs
      const forMs = leftMs >= 0 && leftMs <= termMsMax ? leftMs : lostTermMs
      terms.begin({ revision: -1 - i, kind, name, holder, forMs, bytes: 0 })
    }
    state.terms = terms
  }

  #check(command: StoreCommand, index: number, origin: CommandOrigin, terms: Terms): StoreResult {
    const state = this.#state
    const toldMs = isSoundTime(command.nowMs) ? command.nowMs : 0
    state.nowMs = Math.max(state.nowMs, terms.tell(toldMs, origin))
    if (!isPermitted(command, origin, terms)) {
      const held = command.op === 'lock' ? this.lock(command.key) : undefined
      return { ...refused, revision: held?.fence ?? 0, owner: held?.owner }
    }
    if (!hasRoom(command, origin.author, { ...state, terms })) return { ...refused, isFull: true }
    // New members have shown no version yet, which must not keep an owner from withdrawing.
    if (command.op === 'grants' && (origin.version >= grantsVersion || !state.grants.isEmpty))
      return { ...state.grants.apply(command, origin), revision: index }
    if (command.op === 'time') this.#witness(command, origin, terms)
    if (command.op !== 'lock' && command.op !== 'propose') return this.#do(command, index, 0)
    // The time of the store stands still while a single member is active.
    const fromMs = Math.max(state.nowMs, Math.min(toldMs, (state.nowMs || toldMs) + termMsMax))
    const term = { revision: index, holder: origin.author, forMs: command.ttlMs }
    if (command.op === 'lock') {
      const result = this.#takeLock(command, index, fromMs)
      const { key: name, owner, forMs = term.forMs } = command
      const bytes = bytesOfTerm(name, { owner })
      if (result.isDone) terms.begin({ ...term, kind: 'lock', name, forMs, bytes })
      return result
    }
    // A member that sees a proposal on its way could otherwise take its id first, each time.
    const isTaken = (this.decision(command.id)?.by ?? origin.author) !== origin.author
    const id = isTaken ? `${command.id}${clashMark}${index}` : command.id
    const result = this.#propose({ ...command, id, voters: origin.members }, index, fromMs)
    const bytes = bytesOfTerm(id, { topic: command.topic, value: command.value })
    if (result.isDone) terms.begin({ ...term, kind: 'decision', name: id, bytes })
    return isTaken ? { ...result, id } : result
  }

  /**
   * A lock whose end was reported by its revision stays until a member releases it. A member of the
   * first version that is still in the cluster then sees it become free at the same command.
   */
  #witness({ over, nowMs }: Of<'time'>, origin: CommandOrigin, terms: Terms): void {
    const revisions =
      over ??
      this.#running()
        .filter(([, , untilMs]) => untilMs <= nowMs)
        .map(([kind, name]) => terms.of(kind, name)?.revision ?? 0)
    for (const revision of revisions) {
      const term = terms.witness(revision, origin)
      if (term?.kind === 'decision' || (term !== undefined && over === undefined))
        this.#end(term.kind, term.name)
    }
  }

  // Both versions

  /** `fromMs` is the time at which a lock or vote begins. */
  #do(command: StoreCommand, index: number, fromMs: number): StoreResult {
    switch (command.op) {
      case 'put':
        return this.#change(command, index, { value: command.value, revision: index })
      case 'delete':
        return this.#change(command, index, undefined)
      case 'lock':
        return this.#takeLock(command, index, fromMs)
      case 'unlock': {
        const held = this.lock(command.key)
        if (held?.owner !== command.owner) return { ...refused, owner: held?.owner }
        this.#end('lock', command.key)
        return { isDone: true, revision: held.fence }
      }
      case 'propose':
        return this.#propose(command, index, fromMs)
      case 'vote': {
        const decision = castVote(this.decision(command.id), command.by, command.isFor)
        if (decision === undefined) return refused
        this.#decide(command.id, decision)
        return { isDone: true, revision: index }
      }
      default:
        return { isDone: true, revision: index }
    }
  }

  #change(
    { key, if: expected }: Of<'put'> | Of<'delete'>,
    index: number,
    value: StoredValue | undefined,
  ): StoreResult {
    const { values } = this.#state
    const revision = values.get(key)?.revision ?? 0
    if (expected !== undefined && expected !== revision) return { isDone: false, revision }
    this.#state.valuesBytes += bytesOfValue(key, value) - bytesOfValue(key, values.get(key))
    if (value === undefined) values.delete(key)
    else values.set(key, value)
    this.#events.push({ kind: 'value', key })
    if (value !== undefined || revision !== 0)
      this.#reader?.changed({ key, value: value?.value, revision: index })
    return { isDone: true, revision: index }
  }

  /** The bound leaves room for further fences, whatever a faulty replica asks for. */
  #raiseFences(floor: number | undefined): void {
    if (floor === undefined || !Number.isInteger(floor) || floor > fenceFloorMax) return
    this.#state.fenceFloor = Math.max(this.#state.fenceFloor, floor)
  }

  #takeLock({ key, owner, ttlMs }: Of<'lock'>, index: number, fromMs: number): StoreResult {
    const held = this.lock(key)
    if (held !== undefined && held.owner !== owner)
      return { isDone: false, revision: held.fence, owner: held.owner }
    const { fenceFloor } = this.#state
    const fence = held?.fence ?? Math.max(index, fenceFloor + 1)
    if (fenceFloor > 0) this.#state.fenceFloor = Math.max(fenceFloor, fence)
    this.#state.locks.set(key, { owner, fence, untilMs: fromMs + ttlMs })
    if (held === undefined) this.#events.push({ kind: 'lock', key })
    return { isDone: true, revision: fence, owner }
  }

  #propose(command: Of<'propose'>, index: number, fromMs: number): StoreResult {
    const { id, by, topic, value, voters, ttlMs } = command
    const { decisions } = this.#state
    if (decisions.has(id)) return refused
    const untilMs = fromMs + ttlMs
    this.#decide(id, { by, topic, value, voters, votes: {}, untilMs, outcome: 'open' })
    if (this.checksAuthors) for (const old of dispensableOf(decisions, by)) decisions.delete(old)
    else if (decisions.size > decisionsKept) decisions.delete(decisions.keys().next().value ?? id)
    return { isDone: true, revision: index }
  }

  #decide(id: string, decision: StoredDecision): void {
    this.#state.decisions.set(id, decision)
    if (decision.outcome !== 'open') this.#state.terms?.remove('decision', id)
    this.#events.push({ kind: 'decision', id, decision })
  }

  #end(kind: Term['kind'], name: string): void {
    if (kind === 'decision') {
      const decision = this.decision(name)
      if (decision !== undefined) this.#decide(name, { ...decision, outcome: 'rejected' })
      return
    }
    this.#state.locks.delete(name)
    this.#state.terms?.remove(kind, name)
    this.#events.push({ kind, key: name })
  }

  /** The locks and the open decisions. */
  #running(): readonly (readonly [Term['kind'], name: string, untilMs: number])[] {
    const running: [Term['kind'], string, number][] = []
    for (const [key, { untilMs }] of this.#state.locks) running.push(['lock', key, untilMs])
    for (const [id, { outcome, untilMs }] of this.#state.decisions)
      if (outcome === 'open') running.push(['decision', id, untilMs])
    return running
  }

  #tell(): void {
    for (const event of this.#events.splice(0)) {
      try {
        this.#watch(event)
      } catch {
        // A fault of one member's program must not give its copy another result.
      }
    }
  }
}
