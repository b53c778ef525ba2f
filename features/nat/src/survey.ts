// Finds out how a UDP port looks from outside, with the help of peers that observe it: its address,
// how the router chooses ports, and whom it lets in (RFC 5780 §4.3 and §4.4).

import { type Clock, type Random, sleep, withDeadline } from '@myelin/base'
import { FabricError, type IpEndpoint, ipEndpointOf, isProbed } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { udpAddress } from '@myelin/transport'
import { HoleCipher, secretBytes } from './hole-cipher.ts'
import type { Mapping, Observe } from './hole-messages.ts'
import type { HolePort } from './hole-ports.ts'
import { lookMs, looksMax, observersAskedMax, portStepMax } from './limits.ts'
import { reasonOf } from './reason.ts'

/** A peer with a direct session, and the other end of that session. */
export interface Neighbour extends IpEndpoint {
  readonly agent: AgentId
  readonly name: string
}

export interface SurveyParts {
  readonly port: HolePort
  /** The best one first. */
  readonly neighbours: readonly Neighbour[]
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  ask(agent: AgentId, request: Observe): Promise<Observe>
}

export interface Survey {
  readonly observer: Neighbour
  /** The latest address at which the port was seen. */
  readonly seen: string
  /** Undefined if only one port of one observer could be reached. */
  readonly mapping: Mapping | undefined
  readonly nextPort: number | undefined
  /** Whether a packet has come in from another port of the observer. */
  readonly isOtherPortLetIn: boolean
}

/**
 * `isFilterTested` takes a moment longer, and says something only about a new port. Throws
 * `FABRIC_UNREACHABLE` if no neighbour sees the port.
 */
export async function surveyPort(parts: SurveyParts, isFilterTested = false): Promise<Survey> {
  const all: string[] = []
  let first: Pick<Survey, 'observer' | 'isOtherPortLetIn'> | undefined
  let reason = 'no agent is connected directly that could tell how this one looks from outside'
  for (const observer of parts.neighbours.slice(0, observersAskedMax)) {
    try {
      using sitting = new Sitting(parts, observer)
      const [main = '', ...spares] = await sitting.begin()
      const [seen] = await sitting.look([main], isFilterTested)
      if (seen === undefined)
        throw new Error(`UDP does not reach its port ${ipEndpointOf(main)?.port}`)
      if (isFilterTested) await sitting.awaitKnock()
      first ??= { observer, isOtherPortLetIn: sitting.hasKnock }
      all.push(seen, ...(await sitting.look(spares, false)))
    } catch (error) {
      parts.signal.throwIfAborted()
      reason = `${observer.name} cannot tell how this agent looks from outside: ${reasonOf(error)}`
    }
    if (all.length > 1) break
  }
  if (first === undefined) throw new FabricError('FABRIC_UNREACHABLE', reason)
  return { ...first, seen: all.at(-1) as string, ...mappingOf(all) }
}

/** Whether a packet comes in from a host to which the port has sent nothing. */
export async function isStrangerLetIn(
  parts: SurveyParts,
  stranger: Neighbour,
  seen: string,
): Promise<boolean> {
  using sitting = new Sitting(parts, stranger)
  await sitting.begin(ipEndpointOf(seen)?.port)
  await sitting.awaitKnock()
  return sitting.hasKnock
}

/** Judges the addresses that different destinations have seen, in the order of their first use. */
export function mappingOf(seen: readonly string[]): Pick<Survey, 'mapping' | 'nextPort'> {
  if (new Set(seen).size === 1)
    return { mapping: seen.length > 1 ? 'stable' : undefined, nextPort: undefined }
  // The mapping for the observer's own port may be an old one.
  const ports = seen
    .slice(seen.length > 2 ? 1 : 0)
    .map((address) => ipEndpointOf(address)?.port ?? 0)
  const steps = ports.slice(1).map((port, index) => port - (ports[index] as number))
  const isSequence = steps.every(
    (step) => Math.abs(step) <= portStepMax && step * (steps[0] as number) > 0,
  )
  // Other flows take ports in between, so the smallest step is the router's own.
  const [step = 0] = steps.toSorted((a, b) => Math.abs(a) - Math.abs(b))
  const nextPort = (ports.at(-1) as number) + step
  return isSequence && nextPort > 0 && nextPort < 65_536
    ? { mapping: 'sequential', nextPort }
    : { mapping: 'random', nextPort: undefined }
}

/** The packets between this agent and one observer. */
class Sitting implements Disposable {
  hasKnock = false
  readonly #parts: SurveyParts
  readonly #observer: Neighbour
  readonly #secret: Uint8Array
  readonly #cipher: HoleCipher
  /** What the observer has seen, by its own address. */
  readonly #seen = new Map<string, string | undefined>()
  #onAnswer = () => {}

  constructor(parts: SurveyParts, observer: Neighbour) {
    this.#parts = parts
    this.#observer = observer
    this.#secret = parts.random.fill(new Uint8Array(secretBytes))
    this.#cipher = new HoleCipher(this.#secret.slice(), true)
    this.#cipher.listen(parts.port, (frame, { address }) => {
      this.hasKnock ||= frame.kind === 'knock'
      const isAnswer = frame.kind === 'seen' && this.#seen.has(address)
      if (isAnswer && isProbed(frame.address, observer.family))
        this.#seen.set(address, frame.address)
      this.#onAnswer()
    })
  }

  /** Returns the addresses at which the observer waits. */
  async begin(knockPort?: number): Promise<string[]> {
    const { agent, host } = this.#observer
    const request = { secret: this.#secret, ...(knockPort === undefined ? {} : { knockPort }) }
    const { ports = [] } = await this.#parts.ask(agent, request)
    if (ports.length === 0) throw new Error('it names no port')
    return ports.map((port) => udpAddress(host, port))
  }

  /** Returns what was seen at those of the addresses that answer, in their order. */
  async look(addresses: readonly string[], wantsKnock: boolean): Promise<string[]> {
    const { port, clock, signal } = this.#parts
    const missing = () => addresses.filter((address) => this.#seen.get(address) === undefined)
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#onAnswer = () => void (missing().length === 0 && resolve())
    for (let looks = 0; looks < looksMax && missing().length > 0; looks += 1) {
      for (const address of missing()) {
        this.#seen.set(address, undefined)
        this.#cipher.send({ kind: 'look', wantsKnock }, { port, address })
      }
      const what = 'an observer'
      await withDeadline(promise, { clock, timeoutMs: lookMs, signal, what }).catch(() => {})
      signal.throwIfAborted()
    }
    return addresses.flatMap((address) => this.#seen.get(address) ?? [])
  }

  /** A knock leaves before the answer that has just come, but may take another way. */
  async awaitKnock(): Promise<void> {
    if (!this.hasKnock) await sleep(this.#parts.clock, lookMs, this.#parts.signal)
  }

  [Symbol.dispose](): void {
    this.#cipher[Symbol.dispose]()
    this.#secret.fill(0)
  }
}
