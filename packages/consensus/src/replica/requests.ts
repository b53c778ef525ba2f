// The proposals and reads of a Raft replica's own program, until they are answered. Messages can get
// lost, so each is made again for a new leader, and after a time unless it shows up in the log.

import { emptyBytes, hexEncode, type Random } from '@myelin/base'
import {
  entryBytesMax,
  gatherFromProposals,
  largeProposalBytes,
  proposalBytesMin,
  repeatBytesPerTick,
  retryTicks,
} from '../limits.ts'
import { entryBytes } from '../raft/log.ts'
import type { EntryContent, MessageOf } from '../raft/messages.ts'
import type { Ready } from '../raft/outbox.ts'
import type { RaftNode } from '../raft/raft-node.ts'
import { refused, tooLarge } from './decision.ts'
import type { Driver } from './driver.ts'
import type { LinkDelays } from './link-delays.ts'
import { ProposalQueue } from './proposal-queue.ts'
import { proposalIdBytes, type RememberedResults } from './results.ts'
import { resolveContents, screenContents } from './screening.ts'
import { SendWindow } from './send-window.ts'

export interface RequestsParts {
  readonly node: RaftNode
  readonly machine: RememberedResults
  readonly driver: Driver<Ready>
  readonly delays: LinkDelays
  readonly random: Random
}

interface Waiting {
  readonly id: string
  /** Empty for a read. */
  readonly command: Uint8Array
  resolve(result: Uint8Array): void
  reject(error: Error): void
  /** When it is made again, and how often that has happened under this leader. */
  dueTick: number
  repeats: number
}

const idsDrawn = 64

export const commandBytesMax = entryBytesMax - proposalIdBytes

export class Requests {
  readonly #parts: RequestsParts
  readonly #queue = new ProposalQueue()
  readonly #window = new SendWindow<Waiting>()
  readonly #all = new Set<Waiting>()
  /** Without the proposals that the window holds back. */
  readonly #underWay = new Map<string, Waiting>()
  /** Reads that wait until the state machine has come so far. */
  #readsDue: { readonly index: number; readonly id: string }[] = []
  #ticks = 0
  /** When data was last in flight to or from the leader. */
  #transferTick = Number.NEGATIVE_INFINITY
  /** The term whose leader was asked for everything that waits. */
  #askedTerm = 0
  #isFlushPlanned = false
  /** Random bytes for the ids of the next requests. */
  #ids: Uint8Array = emptyBytes

  constructor(parts: RequestsParts) {
    this.#parts = parts
  }

  async propose(command: Uint8Array, signal: AbortSignal | undefined): Promise<Uint8Array> {
    if (command.length > commandBytesMax) throw tooLarge(commandBytesMax)
    const marked = new Uint8Array(proposalIdBytes + command.length)
    marked.set(command, proposalIdBytes)
    return await this.#wait(this.#newId(marked), marked, signal)
  }

  async read(signal: AbortSignal | undefined): Promise<void> {
    await this.#wait(this.#newId(new Uint8Array(proposalIdBytes)), emptyBytes, signal)
  }

  tick(): void {
    this.#ticks += 1
    const { delays, driver, node } = this.#parts
    const isLinkBusy = delays.isExcused(node.leader)
    if (driver.transferring.includes(node.leader ?? '')) this.#transferTick = this.#ticks
    // When a proposal has reached the leader, it takes a moment until its entry is announced.
    const isTransferring = this.#ticks - this.#transferTick < retryTicks
    let logged: ReadonlySet<string> | undefined
    for (const waiting of this.#underWay.values()) {
      if (waiting.dueTick > this.#ticks) continue
      logged ??= this.#logged()
      const { length } = waiting.command
      const isOnItsWay =
        (isLinkBusy && length > largeProposalBytes) || (isTransferring && length > proposalBytesMin)
      if (isOnItsWay || logged.has(waiting.id)) waiting.dueTick = this.#ticks + retryTicks
      else this.#ask(waiting, waiting.repeats + 1)
    }
  }

  /** Gives the core what was proposed since the last turn. Unless it is urgent, it may wait for more. */
  flush(isUrgent = false): void {
    const { node } = this.#parts
    // What waits for a decision was made without a leader, or the one before may have lost it.
    if (node.leader !== undefined && node.term !== this.#askedTerm) {
      this.#askedTerm = node.term
      // All that is queued waits, too, and would be proposed twice.
      this.#queue.take()
      for (const waiting of this.#underWay.values()) this.#ask(waiting, 0)
    }
    for (const waiting of this.#window.admitted()) this.#ask(waiting, 0)
    if (isUrgent || !this.#isGathering())
      for (const contents of this.#queue.take())
        node.propose(resolveContents(contents, this.#parts))
  }

  /** A large proposal that a follower repeats, because its entry is still on the way there. */
  isRepeated({ contents: [first, second] }: MessageOf<'propose'>): boolean {
    if (first?.kind !== 'data' || second !== undefined) return false
    if (entryBytes({ content: first }) <= largeProposalBytes) return false
    const id = idOf(first)
    return this.#parts.machine.resultOf(id) !== undefined || this.#logged().has(id)
  }

  answer(content: EntryContent, result: Uint8Array): void {
    if (this.#underWay.size > 0) this.#underWay.get(idOf(content))?.resolve(result)
  }

  /** The state machine has taken a snapshot, which may contain what waits here. */
  restored(): void {
    for (const { id, resolve } of this.#underWay.values()) {
      const result = this.#parts.machine.resultOf(id)
      if (result !== undefined) resolve(result)
    }
    this.applied()
  }

  readReady(id: string, index: number): void {
    const waiting = this.#underWay.get(id)
    if (index <= this.#parts.node.log.applied) return void waiting?.resolve(emptyBytes)
    this.#readsDue.push({ index, id })
    // It only waits for entries now, so asking again would not help.
    if (waiting !== undefined) waiting.dueTick = Number.POSITIVE_INFINITY
  }

  applied(): void {
    if (this.#readsDue.length === 0) return
    for (const { id, index } of this.#readsDue.splice(0)) this.readReady(id, index)
  }

  rejectAll(error: Error): void {
    for (const { reject } of this.#all) reject(error)
  }

  /** Writes an id at the beginning of the bytes. A member that could guess it could use it up. */
  #newId(target: Uint8Array): string {
    if (this.#ids.length === 0)
      this.#ids = this.#parts.random.fill(new Uint8Array(idsDrawn * proposalIdBytes))
    const id = this.#ids.subarray(0, proposalIdBytes)
    this.#ids = this.#ids.subarray(proposalIdBytes)
    target.set(id)
    return hexEncode(id)
  }

  /**
   * While many proposals are in flight, new ones wait for the next timer. So those of all connections
   * share a message to each member and a sync, and not only those of one connection.
   */
  #isGathering(): boolean {
    const queued = this.#queue.size
    if (queued === 0 || this.#underWay.size - queued < gatherFromProposals) return false
    if (!this.#isFlushPlanned)
      this.#parts.driver.later(() => {
        this.#isFlushPlanned = false
        this.flush(true)
      })
    this.#isFlushPlanned = true
    return true
  }

  async #wait(id: string, command: Uint8Array, signal: AbortSignal | undefined) {
    const { driver, node } = this.#parts
    if (driver.stopped !== undefined) throw driver.stopped
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const waiting = { id, command, resolve, reject, dueTick: 0, repeats: 0 }
    const isRead = command.length === 0
    this.#all.add(waiting)
    if (isRead || this.#window.add(waiting)) this.#ask(waiting, 0)
    driver.pump()
    try {
      // The other members may have as much in progress.
      const ms = this.#window.travelMs * node.members.voters.length
      const grace = { ms, holds: () => node.leader !== undefined }
      return await driver.inTime(promise, { signal, grace, message: () => lateness(node) })
    } finally {
      this.#all.delete(waiting)
      this.#underWay.delete(id)
      if (!isRead) this.#window.remove(waiting)
      if (this.#window.isHolding) driver.pump()
    }
  }

  /** A large proposal may still be travelling, so it gets longer each time. */
  #ask(waiting: Waiting, repeats: number): void {
    const { id, command } = waiting
    const { node } = this.#parts
    const travelTicks = Math.floor(
      (command.length / repeatBytesPerTick) * 2 ** Math.min(repeats, 4),
    )
    waiting.repeats = repeats
    waiting.dueTick = this.#ticks + retryTicks + travelTicks
    this.#underWay.set(id, waiting)
    if (command.length === 0) return void node.read(id)
    const [content] = screenContents([{ kind: 'data', data: command }], node.id, this.#parts)
    if (content === undefined) waiting.reject(refused())
    else this.#queue.add(content)
  }

  /** The proposals in the log that the present leader is going to commit. */
  #logged(): ReadonlySet<string> {
    const { log, term, role } = this.#parts.node
    const entries = log.slice(Math.max(log.applied + 1, log.firstIndex), log.last.index)
    const kept = entries.filter((entry) => role === 'leader' || entry.term === term)
    return new Set(kept.map(({ content }) => idOf(content)))
  }
}

/** Why nothing was decided in time, as far as the core knows. */
export function lateness({ leader }: RaftNode): string {
  return leader === undefined
    ? 'no majority of the cluster can be reached; it will decide again when one is back'
    : 'the cluster has a leader, but has not decided in time; check its load, disks and links'
}

function idOf(content: EntryContent): string {
  return content.kind === 'data' ? hexEncode(content.data.subarray(0, proposalIdBytes)) : ''
}
