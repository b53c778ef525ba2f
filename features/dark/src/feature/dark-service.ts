// What lets a dark domain be called: introduction points where it waits for callers, descriptors that name
// them, and a route to each caller. Points that are lost are replaced.

import {
  type Clock,
  choreClock,
  describeError,
  type Logger,
  type Random,
  type Timer,
} from '@myelin/base'
import { Ed25519KeyPair, XWingKeyPair } from '@myelin/crypto'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { Circuits, OnionCircuit, RelayAgent } from '@myelin/onion/routes'
import { OnionStream } from '@myelin/onion/routes'
import { type CallFault, CallJudge, type DarkAnswer } from '../call.ts'
import { openDayKey, periodsAround } from '../day-key.ts'
import { encodeDescriptor } from '../descriptor.ts'
import { attendanceText } from '../meeting-place.ts'
import { WorkLevel } from '../work-level.ts'
import type { DescriptorDirectory } from './descriptor-directory.ts'
import { DescriptorReplicas } from './descriptor-replicas.ts'

export interface DarkServiceParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly circuits: Pick<Circuits, 'build'>
  readonly directory: DescriptorDirectory
  readonly rotateMs: number
  readonly idleMs: number
  /** How much the clocks of callers may differ, in ms. */
  readonly clockWindowMs?: number
  /** The private and the public key of the domain. The seed belongs to the caller, who wipes it at the end. */
  readonly seed: Uint8Array
  readonly publicKey: Uint8Array
  /** The keys of those who may call; undefined for a domain that everyone who knows its name may call. */
  callerKeys(): readonly Uint8Array[] | undefined
  /** Members that are there, apart from this one, in random order. */
  relays(): Promise<readonly RelayAgent[]>
  /** Returns undefined for an agent that is not in the mesh. */
  relayOf(agent: AgentId): Promise<RelayAgent | undefined>
  /** Takes the bytes between the domain and a caller. */
  called(stream: OnionStream): void
}

export interface DarkServiceState {
  /** Agents where the domain waits for callers. */
  readonly points: number
  /** Members of the mesh that keep its descriptor. */
  readonly keepers: number
  readonly workBits: number
  /** Callers that came through, and those that were refused, by reason. */
  readonly answered: number
  readonly refused: Readonly<Partial<Record<CallFault | 'call_busy' | 'call_unreachable', number>>>
}

interface Point {
  readonly relay: RelayAgent
  readonly key: Ed25519KeyPair
  circuit: OnionCircuit
  sinceMs: number
  keptAliveMs: number
}

const pointsWanted = 3
/** Agents that are asked in one turn to be introduction points. */
const triedMax = 9
/** Callers that are being answered at once. */
const answeringMax = 32
/** How often the domain looks whether something has to be renewed. */
const lookMs = 15_000
/** Each keep-alive fills a cell on every hop. */
const keepAliveMsMax = 60_000
const retryMs = 2_000
/** A descriptor lives for three hours. */
const renewMs = 3_600_000
const nothing = new Uint8Array(0)
const cheapFaults: readonly string[] = ['call_malformed', 'call_work', 'call_repeated']
const busy = { ok: false, fault: 'call_busy' } as const

export class DarkService implements Disposable {
  readonly #parts: DarkServiceParts
  readonly #judge = new CallJudge()
  readonly #level: WorkLevel
  readonly #points = new Map<AgentId, Point>()
  readonly #refused = new Map<string, number>()
  readonly #replicas = new DescriptorReplicas()
  /** The newest first. Callers may still have the descriptor with the one before. */
  #sealKeys: readonly XWingKeyPair[]
  #publishedMs = Number.NEGATIVE_INFINITY
  /** As of the last publication. Members still have the descriptor before while the next is sent. */
  #keepers = 0
  #isStale = true
  /** In a small mesh there are fewer agents for introduction points. */
  #wanted = pointsWanted
  #answering = 0
  #answered = 0
  #working: Promise<void> | undefined
  #timer: Timer | undefined
  #isOver = false

  constructor(parts: DarkServiceParts) {
    this.#parts = parts
    this.#level = new WorkLevel(parts.clock)
    this.#sealKeys = [this.#newSealKey()]
  }

  get state(): DarkServiceState {
    return {
      points: this.#points.size,
      keepers: this.#keepers,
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
    for (const { circuit } of this.#points.values()) circuit.cut()
    this.#points.clear()
    await this.#working
    await this.#look()
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#timer?.cancel()
    for (const { circuit } of this.#points.values()) circuit.cut()
    this.#points.clear()
  }

  #look(): Promise<void> {
    this.#working ??= this.#maintain()
      .catch((error) => this.#log('dark-domain-unreachable', error))
      .finally(() => {
        this.#working = undefined
        const isWhole = this.#points.size >= this.#wanted && this.#keepers > 0
        this.#lookLater(isWhole && !this.#isStale ? lookMs : retryMs)
      })
    return this.#working
  }

  #lookLater(delayMs: number): void {
    this.#timer?.cancel()
    if (this.#isOver) return
    this.#timer = choreClock(this.#parts.clock).setTimer(delayMs, () => void this.#look())
  }

  async #maintain(): Promise<void> {
    const { clock, rotateMs } = this.#parts
    for (const point of this.#points.values()) {
      this.#keepAlive(point)
      if (clock.monotonicMs() - point.sinceMs >= rotateMs) await this.#reroute(point)
    }
    await this.#fill()
    if (this.#level.rest()) this.#isStale = true
    if (this.#points.size > 0) await this.#publish()
  }

  /** A route on which nothing travels is ended. */
  #keepAlive(point: Point): void {
    const { clock, idleMs } = this.#parts
    const nowMs = clock.monotonicMs()
    if (nowMs - point.keptAliveMs < Math.min(keepAliveMsMax, idleMs / 3)) return
    point.keptAliveMs = nowMs
    point.circuit.send({ kind: 'drop', data: nothing })
  }

  async #fill(): Promise<void> {
    const relays = await this.#parts.relays()
    const free = relays.filter(({ agent }) => !this.#points.has(agent)).slice(0, triedMax)
    this.#wanted = Math.min(pointsWanted, relays.length)
    while (free.length > 0 && this.#points.size < this.#wanted) {
      const tried = free.splice(0, this.#wanted - this.#points.size)
      await Promise.all(tried.map((relay) => this.#settle(relay)))
    }
  }

  async #settle(relay: RelayAgent): Promise<void> {
    const key = Ed25519KeyPair.generate(this.#parts.random)
    try {
      const circuit = await this.#attend(relay, key)
      const sinceMs = this.#parts.clock.monotonicMs()
      const point = { relay, key, circuit, sinceMs, keptAliveMs: sinceMs }
      this.#points.set(relay.agent, point)
      this.#isStale = true
      void this.#listen(point, circuit)
    } catch (error) {
      this.#log('dark-introduction-point-lost', error)
    }
  }

  /** Waits at the same agent under the same key, but on another route. Callers do not notice. */
  async #reroute(point: Point): Promise<void> {
    const before = point.circuit
    try {
      point.circuit = await this.#attend(point.relay, point.key)
      point.sinceMs = this.#parts.clock.monotonicMs()
      void this.#listen(point, point.circuit)
      before.cut()
    } catch (error) {
      this.#log('dark-route-stays', error)
    }
  }

  async #attend(relay: RelayAgent, key: Ed25519KeyPair): Promise<OnionCircuit> {
    const circuit = await this.#parts.circuits.build({ last: relay })
    try {
      if (this.#isOver) throw new Error('the domain is closed')
      const signature = key.sign(attendanceText(publicKeyOf(relay.agent)))
      const data = new Uint8Array([...key.publicKey, ...signature])
      await circuit.ask({ kind: 'attend', data }, 'done')
      return circuit
    } catch (error) {
      circuit.cut()
      throw error
    }
  }

  async #listen(point: Point, circuit: OnionCircuit): Promise<void> {
    try {
      for (;;) {
        const command = await circuit.receive()
        if (command === undefined) break
        if (command.kind === 'introduce') this.#introduced(point, command.data)
      }
    } catch {
      // The route has ended.
    }
    if (point.circuit !== circuit || this.#points.get(point.relay.agent) !== point) return
    this.#points.delete(point.relay.agent)
    this.#isStale = true
    this.#lookLater(0)
  }

  #introduced(point: Point, announcement: Uint8Array): void {
    const { clock, random } = this.#parts
    const isBusy = this.#answering >= answeringMax
    const answered = isBusy
      ? busy
      : this.#judge.answer(announcement, {
          pointKey: point.key.publicKey,
          sealKeys: this.#sealKeys,
          random,
          workBits: this.#level.bitsMin,
          nowMs: clock.wallMs(),
          clockWindowMs: this.#parts.clockWindowMs,
        })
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
    if (clock.monotonicMs() - this.#publishedMs >= renewMs) {
      this.#sealKeys = [this.#newSealKey(), ...this.#sealKeys.slice(0, 1)]
      this.#isStale = true
    }
    if (this.#isStale) this.#publishedMs = clock.monotonicMs()
    this.#replicas.plan(days, this.#isStale)
    this.#isStale = false
    const points = [...this.#points.values()].map(({ relay, key }) => {
      return { agent: publicKeyOf(relay.agent), key: key.publicKey }
    })
    const { publicKey: sealKey } = this.#sealKeys[0] as XWingKeyPair
    const said = { sealKey, points, workBits: this.#level.bits, callerKeys: callerKeys() }
    for (const { period, day } of days) {
      let bytes: Uint8Array | undefined
      await this.#replicas.send(period, (keeper) => {
        bytes ??= encodeDescriptor({ ...said, publicKey, day, period, nowMs, random })
        return directory.storeAt(keeper, bytes)
      })
    }
    this.#keepers = this.#replicas.count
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
