// A domain checks that it can be reached as a caller would: it fetches its descriptor from another member, and
// announces itself through one of the introduction points in it. Neither member can tell this from a call.

import {
  type Clock,
  choreClock,
  describeError,
  type Random,
  sleep,
  type Timer,
  withDeadline,
} from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import type { Circuits, RelayAgent } from '@myelin/onion/routes'
import { callDomain } from '../call.ts'
import type { Descriptor, IntroductionPoint } from '../descriptor.ts'
import type { DescriptorDirectory } from './descriptor-directory.ts'

export interface ReachParts {
  readonly clock: Clock
  readonly random: Random
  readonly circuits: Pick<Circuits, 'build'>
  readonly directory: Pick<DescriptorDirectory, 'find'>
  readonly host: AgentId
  /** The public key of the domain. */
  readonly publicKey: Uint8Array
  /** The keys of those who may call; undefined for a domain that everyone who knows its name may call. */
  callerKeys(): readonly Uint8Array[] | undefined
  /** Returns undefined for an agent that is not in the mesh. */
  relayOf(agent: AgentId): Promise<RelayAgent | undefined>
}

/** The mean times between checks, in ms. */
const checkMs = { sound: 90_000, failing: 10_000 } as const
const arrivalMs = 15_000
/** A single failure may be that of one member, which a caller would get around. */
const failuresTolerated = 1

export class ReachCheck implements Disposable {
  readonly #parts: ReachParts
  readonly #failed: (point: IntroductionPoint | undefined) => void
  #awaited: { readonly cookie: Uint8Array; arrived(): void } | undefined
  #failures = 0
  #reason = ''
  #turn = 0
  #timer: Timer | undefined
  #isOver = false

  /** `failed` gets the introduction point that has not passed the announcement on, if the check came that far. */
  constructor(parts: ReachParts, failed: (point: IntroductionPoint | undefined) => void) {
    this.#parts = parts
    this.#failed = failed
    this.#plan()
  }

  /** Why the last checks have failed. Undefined if they have not. */
  get fault(): string | undefined {
    return this.#failures > failuresTolerated ? this.#reason : undefined
  }

  /** Call this for each valid announcement. Returns whether it is that of a check. */
  take(cookie: Uint8Array): boolean {
    const isOwn = this.#awaited !== undefined && equalConstantTime(this.#awaited.cookie, cookie)
    if (isOwn) this.#awaited?.arrived()
    return isOwn
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#timer?.cancel()
    this.#awaited?.arrived()
  }

  #plan(): void {
    const { clock, random } = this.#parts
    const meanMs = this.#failures === 0 ? checkMs.sound : checkMs.failing
    if (!this.#isOver)
      this.#timer = choreClock(clock).setTimer(jittered(meanMs, random), () => void this.#check())
  }

  async #check(): Promise<void> {
    let point: IntroductionPoint | undefined
    this.#turn += 1
    try {
      const descriptor = await this.#fetch()
      // In a flood, callers arrive anyway, and the work would take long.
      point =
        descriptor?.workBits === 0
          ? descriptor.points[this.#turn % descriptor.points.length]
          : undefined
      if (descriptor && point && !this.#isOver) await this.#announce(descriptor, point)
      this.#failures = 0
    } catch (error) {
      this.#failures += 1
      this.#reason = point
        ? `an introduction point passes no caller on (${describeError(error)})`
        : describeError(error)
      if (!this.#isOver) this.#failed(point)
    }
    this.#plan()
  }

  /** Undefined for a private domain without callers, whose descriptor no key opens. */
  async #fetch(): Promise<Descriptor | undefined> {
    const { directory, publicKey, callerKeys, host } = this.#parts
    const callerKey = callerKeys()?.[0]
    const name = { publicKey, ...(callerKey && { callerKey }) }
    const found = await directory.find(name, { turn: this.#turn, without: host })
    if (found.ok) return found.value
    if (found.fault === 'descriptor_caller' && callerKey === undefined) return undefined
    throw new Error(`no other member hands out its descriptor (${found.fault})`)
  }

  async #announce({ sealKey }: Descriptor, point: IntroductionPoint): Promise<void> {
    const { circuits, relayOf, clock, random } = this.#parts
    const last = await relayOf(agentIdOf(point.agent))
    const cookie = random.fill(new Uint8Array(32))
    const terms = { point, sealKey, workBits: 0, cookie, random, meetingAgent: point.agent }
    const call = await callDomain({ ...terms, nowMs: clock.wallMs(), rest: () => sleep(clock, 0) })
    if (last === undefined || call === undefined) throw new Error('it is not in the mesh')
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#awaited = { cookie, arrived: resolve }
    using circuit = await circuits.build({ last })
    const data = new Uint8Array([...point.key, ...call.announcement])
    await circuit.ask({ kind: 'introduce', data }, 'done')
    if (!this.#isOver)
      await withDeadline(promise, { clock, timeoutMs: arrivalMs, what: 'the announcement' })
  }
}

/** Within a third of the mean. A fixed rhythm would tell when it began. */
export function jittered(meanMs: number, random: Random): number {
  const [byte = 0] = random.fill(new Uint8Array(1))
  return meanMs * (2 / 3 + byte / 384)
}
