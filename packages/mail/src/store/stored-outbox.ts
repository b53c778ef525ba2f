// The outbox of the mail database. It decides when a mail may leave: when it is durable, during its
// sync if it has a reserved number (lane-rows.ts), or without being written (`UnwrittenMail`).

import type { AgentId } from '@myelin/identity'
import type { Database, GroupCommit } from '@myelin/storage'
import {
  type LaneName,
  type Mail,
  mailPriorities,
  type OutboxLane,
  type ReadLimits,
} from '../mailbox/ports.ts'
import { type Lane, LaneRows } from './lane-rows.ts'
import { runsOf, takeWithin } from './mail-ranges.ts'
import type { Names } from './names.ts'
import { OutboxRows, priorityOf } from './outbox-rows.ts'

/** How long a mail may stay unwritten, in ms. */
export const unwrittenMsMax = 5

/** One listener serves all stores, because a process may have many. */
const exitHooks = new Set<() => void>()

interface OutboxParts {
  readonly database: Database
  readonly peers: Names
  commits(): GroupCommit
}

export class StoredOutbox {
  readonly #commits: () => GroupCommit
  readonly #peers: Names
  readonly #rows: OutboxRows
  readonly #lanes: LaneRows
  readonly #unwritten = new UnwrittenMail({
    late: () => this.#attempt(() => this.#writeUnwritten()),
    exiting: () => this.#attempt(() => this.#commitUnwritten()),
  })
  #sendable: ((to: AgentId) => void) | undefined
  /**
   * Changes since the last sync began that only add new mail to the outbox or remove mail from it.
   * A mail may depend on any other change, such as the note of its key, and waits for the disk then.
   */
  #outboxChanges = 0
  /** Whether a sync is in progress that has other changes too. */
  #isSyncingOthers = false
  /**
   * Whether the open transaction has a note. Its mail reserves no number then: the note may ask for
   * a path that hides the sender, and a stand-in for the number would not take that path.
   */
  #hasNotes = false

  constructor({ database, commits, peers }: OutboxParts) {
    this.#commits = commits
    this.#peers = peers
    this.#rows = new OutboxRows(database)
    this.#lanes = new LaneRows(database)
  }

  lanes(): readonly OutboxLane[] {
    this.#writeUnwritten()
    this.#commits().flush(() => {
      this.#rows.write()
      this.#lanes.write(!this.#hasNotes)
    })
    const uses = this.#rows.uses()
    const standIns = this.#rows.standIns()
    return this.#lanes.all().map(([number, next]) => {
      const [messages, bytes] = uses.get(number) ?? [0, 0]
      const to = this.#peers.name(Math.floor(number / 4)) as AgentId
      const lane = { to, priority: priorityOf(number), next, messages, bytes }
      return standIns.has(number) ? { ...lane, standIns: standIns.get(number) } : lane
    })
  }

  postLazily(to: AgentId, mail: Mail): boolean {
    const lane = this.#find({ to, priority: mail.priority })
    if (lane === undefined || this.#sendable === undefined) return false
    const isLone = !this.#unwritten.of(lane) && this.#rows.floor(lane.number) === undefined
    if (!isLone || this.#hasOtherChanges() || !this.#lanes.takeReserved(lane, mail.sequence))
      return false
    this.#unwritten.add(lane, mail)
    return true
  }

  post(to: AgentId, mail: Mail): void {
    this.#writeUnwritten()
    this.#commits().write(() => {
      const lane = this.#lane({ to, priority: mail.priority })
      const { sequence } = mail
      lane.recent.add(sequence, mail)
      if (sequence < lane.next) {
        this.#rows.replace(lane.number, mail)
        return
      }
      this.#rows.add(lane.number, mail)
      this.#lanes.advance(lane, sequence + 1)
      this.#outboxChanges += 1
    })
  }

  outgoing(name: LaneName, from: number, limits: ReadLimits): readonly Mail[] {
    const lane = this.#find(name)
    if (lane === undefined) return []
    // A mail must not leave without a change that has followed it in its turn.
    if (this.#unwritten.of(lane)?.hasLeft === false && this.#hasOtherChanges())
      this.#writeUnwritten()
    const unwritten = this.#unwritten.of(lane)
    if (unwritten !== undefined) {
      unwritten.hasLeft = true
      return from <= unwritten.mail.sequence ? [unwritten.mail] : []
    }
    const last = lane.sendable - 1
    return (
      lane.recent.take(from - 1, last, limits) ??
      takeWithin(this.#rows.mails(lane.number, from, last), limits)
    )
  }

  floor(name: LaneName): number {
    const lane = this.#find(name)
    if (lane === undefined) return 1
    return this.#unwritten.of(lane)?.mail.sequence ?? this.#rows.floor(lane.number) ?? lane.next
  }

  confirm(name: LaneName, sequences: readonly number[]): void {
    if (sequences.length === 0 || this.#confirmUnwritten(name, sequences)) return
    this.#commits().write(() => {
      const lane = this.#lane(name)
      const { number, recent } = lane
      for (const sequence of sequences) recent.removed(sequence)
      const sorted = [...sequences].sort((a, b) => a - b)
      for (const run of runsOf(sorted, (sequence) => sequence))
        this.#rows.remove(number, run[0] as number, run.at(-1) as number)
      if (this.#sendable !== undefined) lane.confirmed = sorted.at(-1)
      this.#outboxChanges += 1
    })
  }

  /** Call this when the open transaction gets a note. */
  noted(): void {
    this.#hasNotes = true
  }

  watchSendable(sendable: ((to: AgentId) => void) | undefined): void {
    this.#sendable = sendable
  }

  /** Call this before a caller waits for the disk. */
  writeAll(): void {
    this.#attempt(() => this.#writeUnwritten())
  }

  /** Runs at the end of each transaction. */
  flush(): void {
    // Another change may rely on the mail, as the acknowledgement of the mail that it answers does.
    if (this.#hasOtherChanges()) this.#writeUnwritten()
    this.#rows.write()
    this.#lanes.write(!this.#hasNotes)
  }

  /** Returns what to call when the transaction is durable. */
  committed(): () => void {
    this.#hasNotes = false
    const markDurable = this.#lanes.committed()
    return () => {
      markDurable()
      this.#isSyncingOthers = false
    }
  }

  /** Returns whether mail is leaving. */
  sendEarly(changes: number): boolean {
    const isIndependent = changes === this.#outboxChanges
    this.#outboxChanges = 0
    this.#isSyncingOthers = !isIndependent
    const sendable = this.#sendable
    if (!isIndependent || sendable === undefined) return false
    const lanes = this.#lanes.sendEarly()
    for (const { number } of lanes) sendable(this.#peers.name(Math.floor(number / 4)) as AgentId)
    return lanes.length > 0
  }

  /** Writes all mail, and gives the reserved numbers back. */
  close(): void {
    this.#sendable = undefined
    // If the store has failed, the next start skips the numbers.
    this.#attempt(() => {
      this.#writeUnwritten()
      if (this.#lanes.release()) this.#commits().write(() => {})
    })
    this.#unwritten.close()
  }

  /** Whether a change that is not durable yet is more than adding mail to the outbox or removing it. */
  #hasOtherChanges(): boolean {
    return this.#isSyncingOthers || this.#commits().unsyncedChanges !== this.#outboxChanges
  }

  /** Returns true if the lane has nothing on disk to remove. */
  #confirmUnwritten(name: LaneName, sequences: readonly number[]): boolean {
    const lane = this.#unwritten.isEmpty ? undefined : this.#find(name)
    const mail = lane && this.#unwritten.of(lane)?.mail
    if (lane === undefined || mail === undefined) return false
    if (sequences.includes(mail.sequence)) {
      this.#unwritten.remove(lane)
      this.#lanes.skip(lane)
    }
    return true
  }

  #writeUnwritten(): void {
    if (this.#unwritten.isEmpty) return
    for (const [lane, { mail, hasLeft }] of this.#unwritten.takeAll())
      this.#commits().write(() => {
        lane.recent.add(mail.sequence, mail)
        this.#rows.add(lane.number, mail)
        this.#lanes.advance(lane, lane.next)
        // Later mail must not leave before one that has left is durable.
        if (!hasLeft) this.#outboxChanges += 1
        else {
          lane.sendable = lane.next
          this.#rows.write()
        }
      })
  }

  /** The exit may have interrupted a turn, whose other changes must not survive in part. */
  #commitUnwritten(): void {
    if (this.#unwritten.isEmpty || this.#hasOtherChanges()) return
    this.#writeUnwritten()
    this.#commits().commitNow()
  }

  /** For changes whose failure the store reports itself. */
  #attempt(change: () => void): void {
    try {
      change()
    } catch {
      // `#failed` has called all watchers, and `settled` rejects.
    }
  }

  #find(name: LaneName): Lane | undefined {
    return this.#peers.has(name.to) ? this.#lane(name) : undefined
  }

  #lane({ to, priority }: LaneName): Lane {
    return this.#lanes.take(this.#peers.number(to) * 4 + mailPriorities.indexOf(priority))
  }
}

interface Unwritten {
  readonly mail: Mail
  /** Whether the store has given it to a path. */
  hasLeft: boolean
}

interface UnwrittenMailParts {
  /** Called when the oldest mail has waited for `unwrittenMsMax`. */
  late(): void
  /** Called when the process exits before the store is closed. */
  exiting(): void
}

/**
 * Mail whose caller waits for the recipient's receipt, and has been promised nothing before that. It
 * leaves with a reserved number, and is written only if its receipt is late or the process exits. A
 * lane has at most one such mail and no other, so no mail can arrive after the loss of an earlier one.
 */
class UnwrittenMail {
  readonly #parts: UnwrittenMailParts
  #mails = new Map<Lane, Unwritten>()
  #timer: NodeJS.Timeout | undefined

  constructor(parts: UnwrittenMailParts) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#mails.size === 0
  }

  of(lane: Lane): Unwritten | undefined {
    return this.#mails.get(lane)
  }

  add(lane: Lane, mail: Mail): void {
    this.#mails.set(lane, { mail, hasLeft: false })
    this.#timer ??= setTimeout(this.#parts.late, unwrittenMsMax)
    if (exitHooks.size === 0) process.on('exit', runExitHooks)
    exitHooks.add(this.#parts.exiting)
  }

  remove(lane: Lane): void {
    this.#mails.delete(lane)
    if (this.isEmpty) this.#stopTimer()
  }

  takeAll(): ReadonlyMap<Lane, Unwritten> {
    const mails = this.#mails
    this.#mails = new Map()
    this.#stopTimer()
    return mails
  }

  close(): void {
    this.takeAll()
    exitHooks.delete(this.#parts.exiting)
    if (exitHooks.size === 0) process.off('exit', runExitHooks)
  }

  #stopTimer(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }
}

function runExitHooks(): void {
  for (const hook of exitHooks) hook()
}
