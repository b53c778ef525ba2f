// Sessions through other agents. If two agents cannot reach each other, their session runs through
// streams in the sessions between them, from neighbour to neighbour, along the routes that each of
// them knows. The agents between see the destination of a tunnel and its amount of data. The
// content is encrypted from end to end, as in any session.

import { type Clock, describeError, type Logger, RecentMap, withDeadline } from '@myelin/base'
import { failureNumbers, tunnelTransportName } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { SessionError, type SessionStream } from '@myelin/session'
import {
  type ByteStream,
  type DialOptions,
  type Listener,
  type StreamTransport,
  TransportError,
  tunnelAddress,
  tunnelTarget,
} from '@myelin/transport'
import type { Agent } from '../agent.ts'
import * as limits from './limits.ts'
import { encodeTunnelHead, TunnelReader, tunnelAnswer } from './tunnel-head.ts'
import { tunnelStream } from './tunnel-stream.ts'

/**
 * The type of the streams that carry tunnels. A peer whose role may not send it can neither forward
 * nor open tunnels.
 */
const tunnelTypeName = 'tunnel'

/** The parts of `Tunnels`. */
export interface TunnelParts {
  readonly clock: Clock
  readonly logger: Logger
  /**
   * Returns the agent. It is called when the first tunnel is needed, because the agent is created
   * with this transport.
   */
  agent(): Pick<Agent, 'id' | 'stream' | 'handleStream'>
  /**
   * Returns the neighbour through which an agent is reached, other than `from` and `refusers`; undefined if no route
   * is known. A route says nothing about whether the agents on it accept each other, so a tunnel that was refused is
   * tried again without that neighbour.
   */
  route(to: AgentId, from?: AgentId, refusers?: ReadonlySet<AgentId>): AgentId | undefined
  /** Looks for a route before a tunnel is opened. Returns undefined if the routes are known. */
  findRoute?(to: AgentId): Promise<void> | undefined
}

/** Counters of tunnels. */
export interface TunnelCounts {
  /** Tunnels that this agent forwards at present. */
  carried: number
  /** Tunnels that were forwarded since the start. */
  passedOn: number
  refused: number
}

/** The transport that opens, accepts and forwards tunnels. */
export class Tunnels implements StreamTransport {
  readonly kind = 'stream'
  readonly name = tunnelTransportName
  readonly counts: TunnelCounts = { carried: 0, passedOn: 0, refused: 0 }
  readonly #parts: TunnelParts
  readonly #carriedOf = new Map<AgentId, number>()
  /** By destination: the neighbours through which a tunnel was refused. */
  readonly #refusers = new RecentMap<AgentId, Set<AgentId>>(limits.tunnelRefusalsKeptMax)
  #arrived: ((stream: ByteStream) => void) | undefined

  constructor(parts: TunnelParts) {
    this.#parts = parts
  }

  handles(address: string): boolean {
    return tunnelTarget(address).ok
  }

  async dial(address: string, { signal }: DialOptions = {}): Promise<ByteStream> {
    const { route } = this.#parts
    const to = this.#target(address)
    const search = this.#parts.findRoute?.(to)
    if (search !== undefined) await search
    if (search !== undefined && signal?.aborted) throw aborted(address, signal.reason)
    const refusers = this.#refusers.take(to, () => new Set())
    let next = route(to, undefined, refusers)
    if (next === undefined && refusers.size > 0) {
      // All have refused, but that may have changed.
      refusers.clear()
      next = route(to)
    }
    for (let tries = 1; ; tries += 1) {
      try {
        return await this.#dialThrough(next, { to, address, signal })
      } catch (error) {
        if (next === undefined || !isRefusal((error as Error).cause)) throw error
        refusers.add(next)
        next = tries < limits.tunnelTriesMax ? route(to, undefined, refusers) : undefined
        if (next === undefined || refusers.has(next)) throw error
      }
    }
  }

  async #dialThrough(
    next: AgentId | undefined,
    { to, address, signal }: { to: AgentId; address: string; signal: AbortSignal | undefined },
  ): Promise<ByteStream> {
    const { clock, agent } = this.#parts
    const stream = await this.#open({ to, hops: limits.tunnelHopsMax }, next)
    const reader = new TunnelReader(stream)
    try {
      const timeoutMs = limits.tunnelOpenMs
      const what = 'the other end of a tunnel'
      if (!(await withDeadline(reader.isAccepted(), { clock, timeoutMs, signal, what })))
        throw new Error('an agent on the route refused the tunnel')
    } catch (cause) {
      stream.reset()
      stream.stop()
      if (signal?.aborted === true) throw aborted(address, cause)
      const reason = isRefusal(cause) ? 'an agent on the route refuses it' : describeError(cause)
      throw unreachable(address, reason, cause)
    }
    const localAddress = tunnelAddress(agent().id)
    return tunnelStream(stream, reader, clock, {
      transport: this.name,
      localAddress,
      remoteAddress: address,
      via: next,
    })
  }

  async listen(address: string, onStream: (stream: ByteStream) => void): Promise<Listener> {
    if (this.#target(address) !== this.#parts.agent().id || this.#arrived !== undefined) {
      const message = `cannot listen on ${address}; use this agent's own id, and only once`
      throw new TransportError('TRANSPORT_IN_USE', message, { kind: 'usage' })
    }
    this.#arrived = onStream
    const handling = this.#parts
      .agent()
      .handleStream(tunnelTypeName, (stream, from) => this.#take(stream, from))
    const close = async () => {
      if (this.#arrived !== onStream) return
      handling[Symbol.dispose]()
      this.#arrived = undefined
    }
    return { addresses: [address], close, [Symbol.asyncDispose]: close }
  }

  /** Takes a stream that a neighbour has opened. It ends at this agent or is forwarded. */
  async #take(stream: SessionStream, from: AgentId): Promise<void> {
    const reader = new TunnelReader(stream)
    const head = await reader.head()
    if (!head.ok) return this.#refuse(stream, from, head.fault)
    const { to, hops } = head.value
    if (to !== this.#parts.agent().id) return await this.#passOn(stream, reader, { from, to, hops })
    if (this.#arrived === undefined) return this.#refuse(stream, from, 'tunnel_unwanted')
    stream.write(tunnelAnswer)
    const names = {
      transport: this.name,
      localAddress: tunnelAddress(to),
      remoteAddress: tunnelAddress(from),
      via: from,
      // The last agent of an onion route allows no further hop.
      isPadded: hops === 0,
    }
    this.#arrived(tunnelStream(stream, reader, this.#parts.clock, names))
    await stream.closed()
  }

  async #passOn(
    stream: SessionStream,
    reader: TunnelReader,
    { from, to, hops }: { from: AgentId; to: AgentId; hops: number },
  ): Promise<void> {
    const ofPeer = this.#carriedOf.get(from) ?? 0
    const isFull =
      this.counts.carried >= limits.tunnelsCarriedMax || ofPeer >= limits.tunnelsOfPeerMax
    if (isFull) return this.#refuse(stream, from, 'tunnel_full')
    if (hops === 0) return this.#refuse(stream, from, 'tunnel_hops')
    this.counts.carried += 1
    this.#carriedOf.set(from, ofPeer + 1)
    try {
      const onward = await this.#open({ to, hops: hops - 1 }, this.#parts.route(to, from))
      this.counts.passedOn += 1
      await Promise.all([pipe(reader, onward), pipe(new TunnelReader(onward), stream)]).catch(
        () => {
          for (const side of [stream, onward]) cut(side)
        },
      )
    } catch (error) {
      this.#refuse(stream, from, describeError(error))
    } finally {
      this.counts.carried -= 1
      const left = (this.#carriedOf.get(from) ?? 1) - 1
      if (left > 0) this.#carriedOf.set(from, left)
      else this.#carriedOf.delete(from)
    }
  }

  /** Opens the stream to the neighbour `next`. */
  async #open(head: { to: AgentId; hops: number }, next?: AgentId): Promise<SessionStream> {
    if (next === undefined)
      throw unreachable(tunnelAddress(head.to), 'no connected agent knows a route')
    const stream = await this.#parts.agent().stream(next, tunnelTypeName)
    stream.write(encodeTunnelHead(head))
    return stream
  }

  #refuse(stream: SessionStream, from: AgentId, reason: string): void {
    this.counts.refused += 1
    this.#parts.logger.log('debug', 'tunnel-refused', { agent: from, reason })
    cut(stream)
  }

  #target(address: string): AgentId {
    const target = tunnelTarget(address)
    if (target.ok) return target.value as AgentId
    const message = `${JSON.stringify(address.slice(0, 80))} is not a tunnel address; write /tunnel/p2p/<agent id>`
    throw new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
  }
}

async function pipe(from: TunnelReader, to: SessionStream): Promise<void> {
  for (let bytes = await from.next(); bytes !== undefined; bytes = await from.next())
    if (!to.write(bytes)) await to.drained()
  to.finish()
}

function isRefusal(cause: unknown): boolean {
  return cause instanceof SessionError && cause.code === 'SESSION_STREAM_RESET'
}

function cut(stream: SessionStream): void {
  stream.reset(failureNumbers.FABRIC_NO_HANDLER)
  stream.stop(failureNumbers.FABRIC_NO_HANDLER)
}

function unreachable(address: string, reason: string, cause?: unknown): TransportError {
  const message = `cannot dial ${address}: ${reason}`
  return new TransportError('TRANSPORT_UNREACHABLE', message, { cause, kind: 'recoverable' })
}

function aborted(address: string, cause: unknown): TransportError {
  const message = `cannot dial ${address}: the caller's signal aborted it`
  return new TransportError('TRANSPORT_ABORTED', message, { cause, kind: 'recoverable' })
}
