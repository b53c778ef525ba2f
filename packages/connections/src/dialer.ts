// Opens sessions: one attempt at a time for each peer, over the address that answers first. After
// repeated failures the circuit breaker stops attempts for a while.

import { type BackoffOptions, backoffMs, describeError, MyelinError, sleep } from '@myelin/base'
import type { Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  dialSession,
  type EarlyOffer,
  type Redial,
  type SessionEnvironment,
  type SessionError,
  type SessionHandlers,
} from '@myelin/session'
import {
  type ByteStream,
  type DialOptions,
  type StreamTransport,
  tunnelTarget,
} from '@myelin/transport'
import type { AddressBook } from './address-book.ts'
import type { CircuitOptions, CircuitState } from './circuit-breaker.ts'
import { Circuits } from './circuits.ts'
import { holeTransportName, isIndirect } from './detours.ts'
import { dialError, type Failure } from './dial-error.ts'
import { FabricError } from './errors.ts'
import { type Answer, type CallOptions, firstAnswer } from './first-answer.ts'
import { needsRoaming } from './fixed-connections.ts'
import type { Hiding } from './hiding.ts'
import { busyBackoff, busyRetryMs, latePauseMsMax, lateRetryMs } from './limits.ts'
import type { Link } from './links.ts'
import type { PeerEvent } from './peer-info.ts'
import type { Pool } from './pool.ts'
import { redial } from './redial.ts'

/** Options of `connect`. */
export interface ConnectOptions {
  readonly signal?: AbortSignal | undefined
  /** The secret of a join token, or an access token of at most 4,096 bytes. */
  readonly token?: Uint8Array | undefined
}

/** Gives the token for one attempt to connect. */
export type TokenSource = (signal: AbortSignal) => Promise<Uint8Array | undefined>

export interface LinkOptions extends ConnectOptions {
  /** The message that causes the attempt, if it may leave with the first packet. */
  readonly early?: EarlyOffer | undefined
}

interface AttemptOptions extends LinkOptions {
  /** Addresses to dial instead of the known ones. */
  readonly addresses?: readonly string[] | undefined
}

type Dialing = PromiseWithResolvers<Link> & Pick<AttemptOptions, 'addresses'>

/** Called for each failed handshake, with its own duration, which leaves out the wait for other addresses. */
type Refused = (error: SessionError, handshakeMs: number) => void

export interface DialerParts {
  readonly guard: Pick<Guard, 'admitsAddress'>
  readonly environment: SessionEnvironment
  readonly transport: Pick<StreamTransport, 'dial'>
  readonly book: AddressBook
  readonly hiding: Pick<Hiding, 'dialable' | 'hides'>
  readonly pool: Pool
  readonly circuits?: CircuitOptions | undefined
  /** Aborted when the agent closes. */
  readonly closing: AbortSignal
  /** The addresses on which this agent listens. */
  ownAddresses(): readonly string[]
  tell(event: PeerEvent): void
  /** Handlers that register the session as a link, and a promise of that link. */
  adoption(startedMs: number): { readonly promise: Promise<Link>; readonly adopt: SessionHandlers }
}

/** Unlike the address of a tunnel or a relay, this leads to one listener. */
const ownPort = /^\/ip[46]\/[^/]+\/(?:tcp|udp)\/\d+(?!.*\/p2p)/

export class Dialer {
  /** For peers that admit this agent only with a new token. */
  readonly tokenSources = new Map<AgentId, TokenSource>()
  readonly #parts: DialerParts
  readonly #circuits: Circuits
  readonly #dialing = new Map<AgentId, Dialing>()

  constructor(parts: DialerParts) {
    this.#parts = parts
    const { circuits, environment, tell } = parts
    const { clock } = environment
    this.#circuits = new Circuits({ clock, tell, ...(circuits && { options: circuits }) })
    parts.book.share(environment.newest)
  }

  circuit(agent: AgentId): CircuitState {
    return this.#circuits.state(agent)
  }

  /**
   * One attempt serves all callers that wait. If the peer calls first, its session serves them too,
   * in order. While the circuit is open, messages are refused but calls of `connect` are not.
   */
  async link(agent: AgentId, options: LinkOptions, isAsked: boolean): Promise<Link> {
    const dialing = this.#dialing.get(agent)
    if (dialing === undefined && !isAsked) this.#circuits.require(agent)
    return await (dialing ?? this.#start(agent, options)).promise
  }

  /**
   * Opens a session that will replace an existing one, over these addresses or over all known ones.
   */
  async succeed(agent: AgentId, addresses?: readonly string[]): Promise<Link> {
    const running = this.#dialing.get(agent)
    // A move to other addresses may wait long for them, and says nothing about these.
    const isOther = addresses && running?.addresses && running.addresses.join() !== addresses.join()
    const dialing = isOther === true ? undefined : running
    return await (dialing ?? this.#start(agent, { isSuccessor: true, addresses })).promise
  }

  /** Called when there is a session with the agent, no matter which side opened it. */
  arrived(agent: AgentId, link: Link): void {
    this.#parts.book.met(agent, link.session)
    this.#circuits.close(agent)
    this.#dialing.get(agent)?.resolve(link)
    this.#dialing.delete(agent)
  }

  #start(agent: AgentId, options: AttemptOptions & { readonly isSuccessor?: boolean }): Dialing {
    const { book, hiding, pool, tell } = this.#parts
    const dialing = { ...Promise.withResolvers<Link>(), addresses: options.addresses }
    this.#dialing.set(agent, dialing)
    const attempt = async () => {
      tell({ kind: 'connecting', agent })
      return await this.#circuits.watch(agent, () => this.#dialPatiently(agent, options))
    }
    const open = () => pool.open(attempt, options)
    const known = options.addresses ?? book.get(agent)?.addresses ?? []
    // The search needs sessions of its own, so it holds no place in the pool. The peer may call meanwhile.
    const search = known.length === 0 && !hiding.hides(agent) ? book.locate?.(agent) : undefined
    const searched = () => (this.#dialing.get(agent) === dialing ? open() : dialing.promise)
    ;(search?.then(searched) ?? open()).then(dialing.resolve, dialing.reject).finally(() => {
      if (this.#dialing.get(agent) === dialing) this.#dialing.delete(agent)
    })
    return dialing
  }

  /**
   * A peer that many call at once refuses some before their handshake, and a handshake that was delayed
   * looks like a wrong clock. Such callers try again at random times. The delay may be that of the
   * peer's accept queue, which prompt retries would keep full, so the pauses begin with its length.
   */
  async #dialPatiently(agent: AgentId, options: AttemptOptions): Promise<Link> {
    const { clock, random, timestampWindowMs } = this.#parts.environment
    const startMs = clock.monotonicMs()
    let backoff: BackoffOptions = busyBackoff
    let retryMs = busyRetryMs
    for (let attempt = 1; ; attempt += 1) {
      let isLate = false
      const refused: Refused = ({ code }, handshakeMs) => {
        if (code !== 'SESSION_TIMESTAMP' || handshakeMs <= timestampWindowMs / 2) return
        isLate = true
        backoff = { firstMs: handshakeMs, maxMs: latePauseMsMax }
        retryMs = lateRetryMs
      }
      try {
        return await this.#dial(agent, options, refused)
      } catch (error) {
        const { code, isUnauthenticated } = error as SessionError
        const isBusy = code === 'SESSION_BUSY' && isUnauthenticated
        if (!(isBusy || isLate) || clock.monotonicMs() - startMs > retryMs) throw error
      }
      await sleep(clock, backoffMs(attempt, random, backoff), this.#signalOf(options))
    }
  }

  #signalOf({ signal }: ConnectOptions): AbortSignal {
    return AbortSignal.any([this.#parts.closing, ...(signal === undefined ? [] : [signal])])
  }

  /** Dials all addresses and takes the first that answers and accepts this agent. */
  async #dial(agent: AgentId, options: AttemptOptions, refused: Refused): Promise<Link> {
    const { book, hiding, tell, environment } = this.#parts
    const known = hiding.dialable(agent, options.addresses ?? book.get(agent)?.addresses ?? [])
    if (known.length === 0) {
      throw new FabricError(
        'FABRIC_PEER_UNKNOWN',
        `no address of ${agent} is known; give one that ends in /p2p/${agent}`,
        { kind: 'usage' },
      )
    }
    const signal = this.#signalOf(options)
    const source = this.tokenSources.get(agent)
    const token = options.token ?? (source && (await source(signal)))
    const left = new Set(directFirst(this.#withoutOwn(agent, known)))
    const failures: Failure[] = []
    let refusal: Failure | undefined
    const failed = (address: string, error: unknown) => {
      left.delete(address)
      failures.push({ address, error })
      const code = error instanceof MyelinError ? error.code : 'INTERNAL'
      tell({ kind: 'dial-failed', agent, address, code, reason: describeError(error) })
    }
    const dial: CallOptions['dial'] = (address, use) => this.#dialAt(agent, address, use)
    const calling = { clock: environment.clock, signal, dial, failed }
    for (;;) {
      const answer = await firstAnswer([...left], calling)
      if (answer === undefined) break
      const startMs = environment.clock.monotonicMs()
      try {
        return await this.#enter(agent, answer, { ...options, token, signal })
      } catch (error) {
        if (signal.aborted) throw signal.reason
        refused(error as SessionError, environment.clock.monotonicMs() - startMs)
        refusal ??= { address: answer.address, error }
        failed(answer.address, error)
      }
    }
    throw dialError(agent, known, failures, refusal)
  }

  /** A peer may have been hidden while an attempt waited for other addresses, or since a session began. */
  async #dialAt(agent: AgentId, address: string, use?: DialOptions): Promise<ByteStream> {
    this.#parts.hiding.dialable(agent, [address])
    return await this.#parts.transport.dial(address, use)
  }

  /**
   * Peers that use this agent's port announce addresses that mean this agent here, such as those of
   * loopback and of container bridges. It would take its own handshake for an attack.
   */
  #withoutOwn(agent: AgentId, addresses: readonly string[]): readonly string[] {
    const { environment, ownAddresses } = this.#parts
    if (agent === environment.keys.agent) return addresses
    const own = new Set(ownAddresses().filter((address) => ownPort.test(address)))
    const others = addresses.filter(
      (address) => !own.has(address) && !own.has(address.replace(/\/http-path\/.*/, '')),
    )
    // With no other address, the handshake tells the caller which agent is there.
    return others.length > 0 ? others : addresses
  }

  async #enter(
    agent: AgentId,
    { address, stream }: Answer,
    options: LinkOptions & { readonly signal: AbortSignal },
  ): Promise<Link> {
    const { book } = this.#parts
    const staticKey = book.get(agent)?.staticKey
    try {
      return await this.#handshake(agent, { address, stream }, staticKey, options)
    } catch (error) {
      // The peer's static key has changed since its record was made: try once more without it.
      const isStale =
        staticKey !== undefined && (error as SessionError).code === 'SESSION_HANDSHAKE_DECRYPT'
      if (!isStale) throw error
      book.forgetStaticKey(agent)
      const { signal } = options
      return await this.#handshake(
        agent,
        { address, stream: await this.#dialAt(agent, address, { signal }) },
        undefined,
        options,
      )
    }
  }

  async #handshake(
    agent: AgentId,
    { address, stream }: Answer,
    staticKey: Uint8Array | undefined,
    { signal, token, early }: LinkOptions,
  ): Promise<Link> {
    const { environment, adoption } = this.#parts
    const { promise, adopt } = adoption(environment.clock.monotonicMs())
    await dialSession(stream, environment, {
      handlers: adopt,
      expected: agent,
      staticKey,
      token,
      signal,
      early,
      redial:
        needsRoaming(stream) && !isIndirect(stream)
          ? this.#redialOf(agent, stream.transport === holeTransportName ? undefined : address)
          : undefined,
    })
    return await promise
  }

  /** The result lives as long as the session, so it is made where it keeps nothing else in memory. */
  #redialOf(agent: AgentId, first: string | undefined): Redial {
    return (signal) => {
      const { book, environment, guard } = this.#parts
      const transport = { dial: this.#dialAt.bind(this, agent) }
      const known = this.#withoutOwn(agent, book.get(agent)?.addresses ?? [])
      return redial({ agent, first, known }, { clock: environment.clock, transport, signal, guard })
    }
  }
}

/** Addresses that lead through other agents come last. */
function directFirst(addresses: readonly string[]): readonly string[] {
  const isTunnel = (address: string) => tunnelTarget(address).ok
  return [...addresses.filter((one) => !isTunnel(one)), ...addresses.filter(isTunnel)]
}
