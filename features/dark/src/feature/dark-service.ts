// What lets a dark domain be called: introduction points where it waits for callers, descriptors that name
// them, and a route to each caller. It checks that it can be reached.

import { choreClock, describeError, type Logger, type Timer } from '@myelin/base'
import { equalConstantTime, XWingKeyPair } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { OnionStream } from '@myelin/onion/routes'
import { type CallFault, CallJudge, type DarkAnswer } from '../call.ts'
import { openDayKey, periodsAround } from '../day-key.ts'
import { encodeDescriptor, type IntroductionPoint } from '../descriptor.ts'
import { descriptorTime, slotAt } from '../descriptor-time.ts'
import { descriptorLifetimeMs, periodOverlapMs } from '../limits.ts'
import { WorkLevel } from '../work-level.ts'
import type { DescriptorDirectory } from './descriptor-directory.ts'
import { DescriptorReplicas } from './descriptor-replicas.ts'
import { IntroductionPoints, type PointParts } from './introduction-points.ts'
import { jittered, ReachCheck, type ReachParts } from './reach-check.ts'

export interface DarkServiceParts extends PointParts, ReachParts {
  readonly logger: Logger
  readonly directory: DescriptorDirectory
  /** Agents on a route. */
  readonly hops: number
  /** How much the clocks of callers may differ, in ms. */
  readonly clockWindowMs?: number
  isSuspect(agent: AgentId): boolean
  /** The number of living members with the host, also of those that carry no routes. */
  candidates(): number
  /** Takes the bytes between the domain and a caller. */
  called(stream: OnionStream): void
}

export interface DarkServiceState {
  /** Why the domain cannot be called now. Undefined if it can. */
  readonly fault: string | undefined
  /** The number of members that could be its host, as far as a caller can tell. */
  readonly candidates: number
  /** Agents where the domain waits for callers. */
  readonly points: number
  /** Members of the mesh that keep its descriptor. */
  readonly keepers: number
  readonly workBits: number
  /** Callers that came through, and those that were refused, by reason. */
  readonly answered: number
  readonly refused: Readonly<Partial<Record<CallFault | 'call_busy' | 'call_unreachable', number>>>
}

/** Callers that are being answered at once. */
const answeringMax = 32
/** How often the domain looks whether something has to be renewed. */
const lookMs = 15_000
const retryMs = 2_000
/** The key with which callers encrypt is replaced at each full hour. */
const sealKeyMs = 3_600_000
const cheapFaults: readonly string[] = ['call_malformed', 'call_work', 'call_repeated']
const busy = { ok: false, fault: 'call_busy' } as const

export class DarkService implements Disposable {
  readonly #parts: DarkServiceParts
  readonly #judge = new CallJudge()
  readonly #level: WorkLevel
  readonly #points: IntroductionPoints
  readonly #check: ReachCheck
  readonly #refused = new Map<string, number>()
  readonly #replicas = new DescriptorReplicas()
  /** The newest first. Callers may still have the descriptor with the one before. */
  #sealKeys: readonly XWingKeyPair[]
  #sealKeyHour: number
  /** The slot of the last publication, and the time in the last descriptor. */
  #slot = Number.NaN
  #madeMs = 0
  /** As of the last publication. Members still have the descriptor before while the next is sent. */
  #keepers: readonly AgentId[] = []
  #isStale = true
  #answering = 0
  #answered = 0
  #working: Promise<void> | undefined
  #timer: Timer | undefined
  #isOver = false

  constructor(parts: DarkServiceParts) {
    this.#parts = parts
    this.#level = new WorkLevel(parts.clock)
    this.#sealKeys = [this.#newSealKey()]
    this.#sealKeyHour = Math.floor(parts.clock.wallMs() / sealKeyMs)
    this.#check = new ReachCheck(parts, (point) => this.#checkFailed(point))
    this.#points = new IntroductionPoints(parts, {
      introduced: (pointKey, announcement) => this.#introduced(pointKey, announcement),
      changed: () => {
        this.#isStale = true
      },
      lost: () => this.#lookLater(0),
      log: (event, error) => this.#log(event, error),
    })
  }

  get state(): DarkServiceState {
    return {
      fault: this.#fault(),
      candidates: this.#parts.candidates(),
      points: this.#points.size,
      keepers: this.#keepers.length,
      workBits: this.#level.bits,
      answered: this.#answered,
      refused: Object.fromEntries(this.#refused),
    }
  }

  /** Resolves when the domain can be called, or when the first attempt has failed. It goes on trying then. */
  async start(): Promise<void> {
    await this.#look()
  }

  /** Those who are not among the callers any more cannot call again, as all keys are new. */
  async renew(): Promise<void> {
    this.#sealKeys = [this.#newSealKey()]
    this.#points.clear()
    await this.#working
    await this.#look()
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#timer?.cancel()
    this.#check[Symbol.dispose]()
    this.#points[Symbol.dispose]()
  }

  #fault(): string | undefined {
    const { clock, host, hops } = this.#parts
    const others = this.#othersAlive()
    if (others < hops)
      return `its routes need ${hops} other members of the mesh, and its host has links to ${others}`
    if (this.#points.size === 0) return 'no member serves as its introduction point'
    if (this.#keepers.every((keeper) => keeper === host))
      return 'no other member has taken its descriptor'
    const ageMs = clock.wallMs() - this.#madeMs
    if (ageMs > descriptorLifetimeMs || ageMs < -periodOverlapMs)
      return 'the clock has jumped, and its descriptor is not renewed yet'
    return this.#check.fault
  }

  #othersAlive(): number {
    const { members, isSuspect, host } = this.#parts
    return members().filter((agent) => agent !== host && !isSuspect(agent)).length
  }

  #checkFailed(point: IntroductionPoint | undefined): void {
    // The key tells whether it is still in use, because a member may have handed out an old descriptor.
    const isInUse = (one: IntroductionPoint): boolean =>
      this.#points.list().some(({ key }) => equalConstantTime(key, one.key))
    if (point !== undefined && isInUse(point)) this.#points.replace(agentIdOf(point.agent))
    this.#isStale = true
    this.#lookLater(0)
  }

  #look(): Promise<void> {
    this.#working ??= this.#maintain()
      .catch((error) => this.#log('dark-domain-unreachable', error))
      .finally(() => {
        this.#working = undefined
        const isWhole = this.#points.isComplete && this.#keepers.length > 0
        this.#lookLater(isWhole && !this.#isStale ? jittered(lookMs, this.#parts.random) : retryMs)
      })
    return this.#working
  }

  #lookLater(delayMs: number): void {
    this.#timer?.cancel()
    if (this.#isOver) return
    this.#timer = choreClock(this.#parts.clock).setTimer(delayMs, () => void this.#look())
  }

  async #maintain(): Promise<void> {
    // With fewer, the host could reach only itself, and would be the only introduction point.
    if (this.#points.size === 0 && this.#othersAlive() < this.#parts.hops) return
    await this.#points.maintain()
    if (this.#level.rest()) this.#isStale = true
    if (this.#points.size > 0) await this.#publish()
    this.#points.closeRetired()
  }

  #introduced(pointKey: Uint8Array, announcement: Uint8Array): void {
    const { clock, random } = this.#parts
    const isBusy = this.#answering >= answeringMax
    const answered = isBusy
      ? busy
      : this.#judge.answer(announcement, {
          pointKey,
          sealKeys: this.#sealKeys,
          random,
          workBits: this.#level.bitsMin,
          nowMs: clock.wallMs(),
          clockWindowMs: this.#parts.clockWindowMs,
        })
    if (answered.ok && this.#check.take(answered.value.cookie)) return
    // Calls without the work cost a hash. If they counted, they would raise the work of honest callers without end.
    const isCheap = !answered.ok && cheapFaults.includes(answered.fault)
    if (!isCheap && this.#level.called()) {
      this.#isStale = true
      this.#lookLater(0)
    }
    if (!answered.ok) {
      this.#refuse(answered.fault)
      return
    }
    this.#answering += 1
    void this.#join(answered.value).finally(() => {
      this.#answering -= 1
    })
  }

  async #join({ meetingAgent, cookie, answer, keys }: DarkAnswer): Promise<void> {
    const { circuits, relayOf, called } = this.#parts
    try {
      const last = await relayOf(agentIdOf(meetingAgent))
      if (last === undefined)
        throw new Error('the caller waits at an agent that is not in the mesh')
      const circuit = await circuits.build({ last })
      try {
        await circuit.ask({ kind: 'join', data: new Uint8Array([...cookie, ...answer]) }, 'done')
      } catch (error) {
        circuit.cut()
        throw error
      }
      circuit.route.join({ forward: keys.backward, backward: keys.forward })
      this.#answered += 1
      called(new OnionStream(circuit))
    } catch (error) {
      this.#log('dark-caller-lost', error)
      this.#refuse('call_unreachable')
    }
  }

  async #publish(): Promise<void> {
    const { clock, random, directory, seed, publicKey, callerKeys } = this.#parts
    const nowMs = clock.wallMs()
    using open = new DisposableStack()
    const days = periodsAround(nowMs).map((period) => {
      const day = open.use(openDayKey(seed, publicKey, period))
      return { period, day, keepers: directory.keepersOf(day.publicKey) }
    })
    // Renewals follow the calendar. Counted from the start, they would tell when that was.
    const [hour, slot] = [Math.floor(nowMs / sealKeyMs), slotAt(nowMs)]
    if (hour !== this.#sealKeyHour)
      this.#sealKeys = [this.#newSealKey(), ...this.#sealKeys.slice(0, 1)]
    this.#replicas.plan(days, this.#isStale || slot !== this.#slot)
    this.#sealKeyHour = hour
    this.#slot = slot
    this.#isStale = false
    const points = this.#points.list()
    const { publicKey: sealKey } = this.#sealKeys[0] as XWingKeyPair
    const said = { sealKey, points, workBits: this.#level.bits, callerKeys: callerKeys() }
    for (const { period, day } of days) {
      let bytes: Uint8Array | undefined
      await this.#replicas.send(period, (keeper) => {
        if (bytes === undefined) {
          this.#madeMs = descriptorTime(seed, nowMs, this.#madeMs)
          bytes = encodeDescriptor({ ...said, publicKey, day, period, nowMs: this.#madeMs, random })
        }
        return directory.storeAt(keeper, bytes)
      })
    }
    this.#keepers = this.#replicas.keepers
  }

  #newSealKey(): XWingKeyPair {
    return XWingKeyPair.fromSeed(this.#parts.random.fill(new Uint8Array(32)))
  }

  #refuse(fault: string): void {
    this.#refused.set(fault, (this.#refused.get(fault) ?? 0) + 1)
  }

  #log(event: string, error: unknown): void {
    if (this.#isOver) return
    this.#parts.logger.log('debug', event, { reason: describeError(error) })
  }
}
