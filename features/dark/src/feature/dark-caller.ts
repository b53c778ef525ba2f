// Calls dark domains: waits for the domain at an agent that this one has chosen, and has itself announced
// through one of the domain's introduction points.

import {
  backoffMs,
  type Clock,
  describeError,
  type Random,
  sleep,
  withDeadline,
} from '@myelin/base'
import { isOfPrimeOrder } from '@myelin/crypto/blinding'
import { agentIdOf, publicKeyOf } from '@myelin/identity'
import type { OnionCircuit, RouteWish } from '@myelin/onion/routes'
import { OnionStream } from '@myelin/onion/routes'
import type { DarkName } from '../address.ts'
import { callDomain, type DarkCall } from '../call.ts'
import type { Descriptor, IntroductionPoint } from '../descriptor.ts'
import { meetingMs, workLevels } from '../limits.ts'
import type { DescriptorDirectory, DirectoryParts, Found } from './descriptor-directory.ts'

export interface DarkCallerParts extends DirectoryParts {
  readonly directory: DescriptorDirectory
  readonly clock: Clock
  readonly random: Random
  /** The mean time for which an agent on a route holds back data. */
  readonly delayMs: number
}

/**
 * How long the domain has to come, before the next introduction point is tried. Until then, about twenty agents
 * have held something back, one after the other.
 */
const answerMs = 5_000
const agentsBetween = 20
/** Announcements of one call. A domain that has lost its introduction points gets some time for new ones. */
const attemptsMax = 6
const pauseMs = 300
/** The level of work up to which a caller goes by itself: less than a tenth of a second. */
const ownLevelMax = 3

/** Routes on which a call waits for the domain, if an agent on them fails. */
const routesMax = 3

/** Where the caller waits. */
interface Meeting {
  readonly waiting: OnionCircuit
  readonly cookie: Uint8Array
  /** The announcements that were sent. The domain may answer any of them. */
  readonly calls: DarkCall[]
  readonly signal: AbortSignal | undefined
  /** An agent on the route has failed, so the domain cannot come to it. */
  isLost: boolean
}

const faults: Readonly<Record<(Found & { readonly ok: false })['fault'], string>> = {
  descriptor_absent: 'no domain of this name is there now',
  descriptor_caller:
    'the domain is private; call it by the whole name that its owner has given you, or ask for a new one',
  descriptor_day: 'its descriptor belongs to another day; check the clocks',
  descriptor_expired: 'its descriptor has expired; check the clocks',
  descriptor_forged: 'its descriptor is forged',
  descriptor_malformed: 'its descriptor is damaged, or of a newer version',
  descriptor_unreadable: 'its descriptor is damaged',
}

export class DarkCaller {
  readonly #parts: DarkCallerParts

  constructor(parts: DarkCallerParts) {
    this.#parts = parts
  }

  /** Resolves to the bytes between this agent and the domain. */
  async call(
    name: DarkName,
    { signal, worn }: Pick<RouteWish, 'signal' | 'worn'> = {},
  ): Promise<OnionStream> {
    if (!isOfPrimeOrder(name.publicKey)) throw new Error('no domain can have this name')
    const { circuits, random } = this.#parts
    const found = this.#find(name)
    // Its errors appear where it is awaited.
    found.catch(() => {})
    for (let routes = 1; ; routes += 1) {
      const waiting = await circuits.build({ signal, worn, isOneOfMany: true })
      const cookie = random.fill(new Uint8Array(32))
      const meeting: Meeting = { waiting, cookie, calls: [], signal, isLost: true }
      try {
        await waiting.ask({ kind: 'meet', data: cookie }, 'done')
        meeting.isLost = false
        await this.#meet(name, await found, meeting)
        return new OnionStream(waiting)
      } catch (error) {
        waiting.cut()
        if (!meeting.isLost || routes === routesMax) throw error
      }
    }
  }

  async #find(name: DarkName, turn = 0, signal?: AbortSignal): Promise<Descriptor> {
    const found = await this.#parts.directory.find(name, { turn, signal })
    if (found.ok) return found.value
    throw new Error(faults[found.fault])
  }

  /** Takes the answer also while a later announcement is in flight, because the domain's handshake limit runs. */
  async #meet(name: DarkName, descriptor: Descriptor, meeting: Meeting): Promise<void> {
    const { waiting, calls } = meeting
    const joined = waiting.wait('join').catch((error: unknown) => {
      meeting.isLost = true
      throw unanswered(error)
    })
    const stop = new AbortController()
    const signal = AbortSignal.any([stop.signal, ...(meeting.signal ? [meeting.signal] : [])])
    try {
      const announcing = this.#keepAnnouncing(name, descriptor, { ...meeting, signal }, joined)
      join(waiting, calls, await Promise.race([joined, announcing]))
    } finally {
      stop.abort()
    }
  }

  /** Rejects when the attempts are used up, or the signal aborts. */
  async #keepAnnouncing(
    name: DarkName,
    first: Descriptor,
    meeting: Meeting,
    joined: Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { clock, random, delayMs, isSuspect } = this.#parts
    const { signal } = meeting
    const timeoutMs = Math.min(meetingMs, answerMs + agentsBetween * delayMs)
    let [descriptor, last]: [Descriptor, unknown] = [first, new Error('the domain has no way in')]
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      signal?.throwIfAborted()
      const healthy = descriptor.points.filter(({ agent }) => !isSuspect(agentIdOf(agent)))
      const points = healthy.length > 0 ? healthy : descriptor.points
      const start = (random.fill(new Uint8Array(1))[0] as number) % Math.max(1, points.length)
      const point = points[(start + attempt) % points.length]
      try {
        if (point === undefined) throw last
        // A flood may begin before the descriptor tells of it. More work passes it.
        const workBits = Math.max(
          descriptor.workBits,
          workLevels[Math.min(attempt, ownLevelMax)] ?? 0,
        )
        await this.#announce(point, { ...descriptor, workBits }, meeting)
        const what = 'the answer of the domain'
        return await withDeadline(joined, { clock, timeoutMs, signal, what })
      } catch (error) {
        last = error
      }
      await sleep(clock, backoffMs(attempt + 1, random, { firstMs: pauseMs, jitter: 0.25 }), signal)
      // The domain may have moved, or ask for more work.
      descriptor = await this.#find(name, attempt + 1, signal).catch(() => descriptor)
    }
    throw unanswered(last)
  }

  async #announce(
    point: IntroductionPoint,
    { sealKey, workBits }: Descriptor,
    { waiting, cookie, calls, signal }: Meeting,
  ): Promise<void> {
    const { circuits, relayOf, clock, random } = this.#parts
    const last = await relayOf(agentIdOf(point.agent))
    if (last === undefined) throw new Error('an introduction point is not known')
    const call = await callDomain({
      point,
      sealKey,
      workBits,
      cookie,
      random,
      meetingAgent: publicKeyOf(waiting.last),
      nowMs: clock.wallMs(),
      rest: () => sleep(clock, 0, signal),
    })
    if (call === undefined) throw new Error('the domain has an unusable key')
    using circuit = await circuits.build({ last, signal, isOneOfMany: true })
    const data = new Uint8Array([...point.key, ...call.announcement])
    // The domain may answer although the confirmation is late or lost.
    calls.push(call)
    await circuit.ask({ kind: 'introduce', data }, 'done')
  }
}

function unanswered(cause: unknown): Error {
  return new Error(`it does not answer: ${describeError(cause)}`, { cause })
}

/** The domain has answered one of the announcements. */
function join(circuit: OnionCircuit, calls: readonly DarkCall[], answer: Uint8Array): void {
  for (const call of calls) {
    const finished = call.finish(answer)
    if (!finished.ok) continue
    circuit.route.join(finished.value)
    return
  }
  throw new Error('the domain did not prove its identity')
}
