// Probes one neighbour after the other. If one does not answer, other members probe it too (SWIM,
// Das et al. 2002, §3.1). A member that also gets no answer reports this, which shows that this
// agent itself is still connected. On a slow link, a transfer with the neighbour replaces its probe.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction, someOf } from '../choice.ts'
import { isLiving } from '../member-state.ts'
import { favoursMax, transferBytesPerMs, transferPeriodsMax } from './limits.ts'
import type { LocalHealth } from './local-health.ts'
import type { Entry, MemberTable } from './member-table.ts'
import type { MessageKind } from './message.ts'
import type { MembershipOptions } from './ports.ts'

export interface ProberParts {
  readonly clock: Clock
  readonly random: Random
  readonly options: Required<MembershipOptions>
  readonly health: LocalHealth
  readonly table: Pick<MemberTable, 'living'>
  /** Returns the members to watch. */
  neighbours(): readonly Entry[]
  progress(agent: AgentId): number
  say(to: AgentId, kind: MessageKind, number: number, body?: Uint8Array): void
  /** Called when a member has answered neither this agent nor others. */
  silent(entry: Entry): void
}

interface Probe {
  readonly target: Entry
  readonly number: number
  readonly sentMs: number
  /** The progress of the target at that time. */
  readonly bytes: number
  /** When the next probe begins. */
  readonly dueMs: number
  readonly helpers: Set<AgentId>
  isAnswered: boolean
}

interface Favour {
  readonly for: AgentId
  readonly number: number
  readonly target: AgentId
  readonly timer: Timer
}

/**
 * After this share of the time, a helper reports that it got no answer, so that the report arrives
 * in time.
 */
const nackShare = 0.8
/**
 * If a timer is late by more than this share of the time for an answer, this agent itself is slow.
 */
const lateShare = 0.2

export class Prober {
  readonly #parts: ProberParts
  readonly #favours = new Map<number, Favour>()
  /** The order of the probes: each target once, then again. */
  #order: Entry[] = []
  /** The progress of each target at its last turn. */
  readonly #samples = new WeakMap<Entry, { readonly bytes: number; readonly atMs: number }>()
  #probe: Probe | undefined
  #number: number
  #timer: Timer | undefined
  #isAsleep = false

  constructor(parts: ProberParts) {
    this.#parts = parts
    this.#number = Math.floor(fraction(parts.random) * 2 ** 31)
  }

  start(): void {
    const { clock, random, options } = this.#parts
    this.#timer = clock.setTimer(fraction(random) * options.probeMs, () => this.#begin())
  }

  /** Call this when a member has joined. An agent that is alone sets no timer. */
  wake(): void {
    if (!this.#isAsleep) return
    this.#isAsleep = false
    this.start()
  }

  /** Probes a doubtful member next. */
  hurry(entry: Entry): void {
    this.#samples.delete(entry)
    if (this.#order.at(-1) !== entry) this.#order.push(entry)
  }

  answered(from: AgentId, number: number): void {
    const favour = this.#favours.get(number)
    if (favour?.target === from) {
      this.#endFavour(number, favour)
      this.#parts.say(favour.for, 'ack', favour.number)
      return
    }
    const probe = this.#probe
    if (probe?.number !== number || probe.isAnswered) return
    const isDirect = from === probe.target.presence.agent
    if (!isDirect && !probe.helpers.has(from)) return
    probe.isAnswered = true
    // If there is no one to probe, an idle agent need not wake up.
    this.#timer?.cancel()
    this.#awaitEnd(probe)
    if (isDirect) probe.target.roundTripMs = this.#parts.clock.monotonicMs() - probe.sentMs
    this.#parts.health.change(-1)
  }

  refused(from: AgentId, number: number): void {
    if (this.#probe?.number === number) this.#probe.helpers.delete(from)
  }

  /** Probes a member for another one. */
  help(asker: AgentId, askedNumber: number, target: AgentId): void {
    const { clock, options, say } = this.#parts
    if (this.#favours.size >= favoursMax) return
    const number = this.#nextNumber()
    const timer = clock.setTimer(options.probeTimeoutMs * nackShare, () => {
      this.#favours.delete(number)
      say(asker, 'nack', askedNumber)
    })
    this.#favours.set(number, { for: asker, number: askedNumber, target, timer })
    say(target, 'ping', number)
  }

  close(): void {
    this.#timer?.cancel()
    this.#isAsleep = false
    this.#probe = undefined
    for (const [number, favour] of this.#favours) this.#endFavour(number, favour)
  }

  #begin(): void {
    const { clock, options, health, table, say } = this.#parts
    // A late answer must not revive the last probe if this period has none.
    this.#probe = undefined
    const target = this.#next()
    if (target === undefined || this.#hasTransferred(target)) {
      this.#isAsleep = table.living === 0
      if (!this.#isAsleep) this.#timer = clock.setTimer(options.probeMs, () => this.#begin())
      return
    }
    const [number, sentMs] = [this.#nextNumber(), clock.monotonicMs()]
    const { factor } = health
    const dueMs = sentMs + options.probeMs * factor
    const [bytes, helpers] = [this.#parts.progress(target.presence.agent), new Set<AgentId>()]
    const probe = { target, number, sentMs, bytes, dueMs, helpers, isAnswered: false }
    this.#probe = probe
    // This comes before the ping, because the answer may follow at once.
    this.#timer = clock.setTimer(options.probeTimeoutMs * factor, () => {
      this.#askOthers(probe)
      this.#awaitEnd(probe)
    })
    say(target.presence.agent, 'ping', number)
  }

  #awaitEnd(probe: Probe): void {
    const { clock } = this.#parts
    const waitMs = Math.max(0, probe.dueMs - clock.monotonicMs())
    this.#timer = clock.setTimer(waitMs, () => this.#end(probe))
  }

  /** The target itself is probed once more, because a single message may have been lost. */
  #askOthers(probe: Probe): void {
    const { random, options, neighbours, say } = this.#parts
    const { target, number, helpers } = probe
    say(target.presence.agent, 'ping', number)
    const others = neighbours().filter((entry) => entry !== target && entry.state === 'alive')
    for (const { presence } of someOf(others, options.helpers, random)) {
      helpers.add(presence.agent)
      say(presence.agent, 'ask', number, target.publicKey)
    }
  }

  #end(probe: Probe): void {
    const { clock, options, health, silent } = this.#parts
    const isLate = clock.monotonicMs() - probe.dueMs > options.probeTimeoutMs * lateShare
    // If this agent is late itself, it may not have read the answer yet.
    if (isLate) health.change(1)
    else if (!probe.isAnswered && !this.#isBusy(probe)) {
      // Helpers that have reported a missing answer are not counted. Helpers that have reported
      // nothing suggest that this agent itself has a problem.
      health.change(probe.helpers.size)
      silent(probe.target)
    }
    this.#begin()
  }

  #isBusy({ target, bytes, sentMs, dueMs }: Probe): boolean {
    const movedBytes = this.#parts.progress(target.presence.agent) - bytes
    return movedBytes > transferBytesPerMs * (dueMs - sentMs)
  }

  /** Its probe would wait behind the transfer, and then involve the helpers for nothing. */
  #hasTransferred(target: Entry): boolean {
    const { clock, options, progress } = this.#parts
    const [bytes, atMs] = [progress(target.presence.agent), clock.monotonicMs()]
    const last = this.#samples.get(target)
    this.#samples.set(target, { bytes, atMs })
    if (last === undefined || target.state !== 'alive') return false
    const ms = atMs - last.atMs
    const isRecent = ms <= transferPeriodsMax * options.probeMs
    return isRecent && bytes - last.bytes > transferBytesPerMs * ms
  }

  #next(): Entry | undefined {
    const { random, neighbours } = this.#parts
    for (let refills = 0; refills < 2; refills += 1) {
      for (let entry = this.#order.pop(); entry !== undefined; entry = this.#order.pop())
        if (isLiving(entry)) return entry
      const all = neighbours()
      this.#order = someOf(all, all.length, random)
    }
    return undefined
  }

  #endFavour(number: number, { timer }: Favour): void {
    timer.cancel()
    this.#favours.delete(number)
  }

  #nextNumber(): number {
    this.#number = (this.#number + 1) >>> 0
    return this.#number
  }
}
