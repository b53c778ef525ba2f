// How this agent looks from outside: the type of its NAT, and the offer that it makes to a peer.

import type { Clock, Random } from '@myelin/base'
import type { PeerInfo } from '@myelin/connections'
import { type Family, ipEndpointOf, isNearAddress, isPrivate, isProbed } from '@myelin/connections'
import type { Fabric } from '@myelin/fabric'
import { udpAddress } from '@myelin/transport'
import { secretBytes } from './hole-cipher.ts'
import { type Observe, type Offer, observeType } from './hole-messages.ts'
import type { HolePort, HolePorts } from './hole-ports.ts'
import { answerMs, localAddressesMax, natStatusMs } from './limits.ts'
import { examineNat, type NatReport } from './nat-type.ts'
import { PortControl, type Router } from './port-control.ts'
import { type Neighbour, type SurveyParts, surveyPort } from './survey.ts'

export interface NatProfileParts {
  readonly agent: Pick<Fabric, 'peers' | 'request'>
  readonly ports: HolePorts
  readonly clock: Clock
  readonly random: Random
  /** Whether ports of symmetric routers may be guessed. */
  readonly guesses: boolean
  /** Whether a peer may be asked to observe. Others could take the request for misuse. */
  observes(peer: PeerInfo): boolean
  /** Returns the IP addresses of this machine. */
  hosts(): readonly string[]
  /** Returns the router that may be asked to open a port. */
  router?: (() => Promise<Router | undefined>) | undefined
}

export class NatProfile {
  readonly #parts: NatProfileParts
  readonly #signal: AbortSignal
  #portControl: PortControl | undefined
  #report: { readonly untilMs: number; readonly value: Promise<NatReport> } | undefined

  constructor(parts: NatProfileParts, closing: AbortSignal) {
    this.#parts = parts
    this.#signal = closing
  }

  /** The address families in which a neighbour could observe this agent. IPv6 rarely has NAT. */
  families(): Family[] {
    const neighbours = this.#neighbours()
    return ([6, 4] as const).filter((family) => neighbours.some((one) => one.family === family))
  }

  report(): Promise<NatReport> {
    const nowMs = this.#parts.clock.monotonicMs()
    if (this.#report !== undefined && nowMs < this.#report.untilMs) return this.#report.value
    const value = this.#examine()
    this.#report = { untilMs: nowMs + natStatusMs, value }
    const forget = () => {
      this.#report = undefined
    }
    value.then(({ host }) => host ?? forget(), forget)
    return value
  }

  /** Throws `FABRIC_UNREACHABLE` if no neighbour sees the port. */
  async offer(family: Family): Promise<{ readonly offer: Offer; readonly port: HolePort }> {
    const { ports, random, hosts, guesses } = this.#parts
    const port = await ports.main(family)
    // The survey comes last, so that a sequential router hands out few ports after it.
    const mapped = family === 4 ? await this.#map(port) : undefined
    const { seen, mapping = 'stable', nextPort } = await surveyPort(this.#surveying(port, family))
    const local = hosts()
      .map((host) => udpAddress(host, port.number))
      .filter((address) => isProbed(address, family))
    const offer = {
      secret: random.fill(new Uint8Array(secretBytes)),
      seen,
      mapping,
      guesses,
      local: local.slice(0, localAddressesMax),
      ...(nextPort === undefined ? {} : { nextPort }),
      ...(mapped === undefined ? {} : { mapped }),
    }
    return { offer, port }
  }

  async #examine(): Promise<NatReport> {
    const family = this.families().at(-1)
    if (family === undefined) {
      const reason = 'no agent on another machine is connected directly that could tell'
      return { type: 'unknown', reason }
    }
    using port = await this.#parts.ports.spare(family)
    return await examineNat(this.#surveying(port, family), this.#parts.hosts())
  }

  async #map(port: HolePort): Promise<string | undefined> {
    const { ports, clock, random } = this.#parts
    const router = await this.#parts.router?.()
    if (router === undefined) return undefined
    this.#portControl ??= new PortControl(clock, random)
    return await this.#portControl.map(await ports.bare(4), router, port.number)
  }

  #surveying(port: HolePort, family: Family): SurveyParts {
    const { agent, clock, random } = this.#parts
    const signal = this.#signal
    const options = { timeoutMs: answerMs / 4, signal }
    return {
      port,
      clock,
      random,
      signal,
      neighbours: this.#neighbours().filter((one) => one.family === family),
      ask: async (to, request) =>
        (await agent.request(to, observeType.name, request, options)).payload as Observe,
    }
  }

  /** A peer at a public address that this agent has dialled is the likeliest to be reachable. */
  #neighbours(): Neighbour[] {
    const ranked = this.#parts.agent.peers().flatMap((peer) => {
      const neighbour = neighbourOf(peer)
      if (neighbour === undefined || !this.#parts.observes(peer)) return []
      return { neighbour, rank: (isPrivate(neighbour) ? 2 : 0) + (peer.direction === 'in' ? 1 : 0) }
    })
    return ranked.sort((a, b) => a.rank - b.rank).map(({ neighbour }) => neighbour)
  }
}

/** Undefined unless the session leads straight to another machine, and needed no hole. */
export function neighbourOf(peer: PeerInfo): Neighbour | undefined {
  const { agent, name, transport, remoteAddress } = peer
  const endpoint = ipEndpointOf(remoteAddress)
  const isPlain = ['tcp', 'tls', 'websocket', 'quic', 'libp2p'].includes(transport)
  if (endpoint === undefined || !isPlain || isNearAddress(remoteAddress)) return undefined
  return { ...endpoint, agent, name: name || agent }
}
