// Takes the visits that onion routes bring. The last member on a route, its carrier, is all that is known of a visitor, so
// limits count by carrier. Neither logs nor handlers learn it: it would connect visits.

import { RecentMap, TokenBucket } from '@myelin/base'
import type { CredentialScheme } from '@myelin/bbs'
import { TunnelReader, tunnelStream } from '@myelin/fabric'
import { type AgentId, capabilityMaskOf } from '@myelin/identity'
import { visitAccepted, visitStreamType } from '@myelin/onion/routes'
import {
  acceptSession,
  NewestRecords,
  type Session,
  type SessionEnvironment,
  type SessionStream,
} from '@myelin/session'
import * as limits from '../limits.ts'
import type { CredentialHost } from './ports.ts'
import { Visitor } from './visitor.ts'
import type { Wallet } from './wallet.ts'

interface ReceptionParts {
  readonly host: CredentialHost
  readonly scheme: CredentialScheme
  readonly wallet: Wallet
}

const names = { transport: 'visit', localAddress: '/visit', remoteAddress: '/visit' }

export class Reception implements Disposable {
  /** The admitted visitors, by the id that each has made for its visit. */
  readonly visitors = new Map<AgentId, Visitor>()
  /** Visits that were turned away for lack of room. */
  turnedAway = 0
  readonly #parts: ReceptionParts
  readonly #handling: Disposable
  readonly #streams = new Set<SessionStream>()
  /** The carrier of each visitor that is not admitted yet. */
  readonly #unproved = new Map<Visitor, AgentId>()
  readonly #rates = new RecentMap<AgentId, TokenBucket>(limits.carriersMax)
  readonly #rate: TokenBucket

  constructor(parts: ReceptionParts) {
    const { fabric, clock } = parts.host
    this.#parts = parts
    this.#rate = new TokenBucket(limits.visitRate, clock.monotonicMs())
    this.#handling = fabric.handleStream(visitStreamType, (stream, from) =>
      this.#take(stream, from),
    )
  }

  [Symbol.dispose](): void {
    this.#handling[Symbol.dispose]()
    for (const stream of this.#streams) cut(stream)
  }

  async #take(stream: SessionStream, carrier: AgentId): Promise<void> {
    if (!this.#hasRoom(carrier)) {
      this.turnedAway += 1
      return cut(stream)
    }
    const { clock, settings } = this.#parts.host
    const visitor = new Visitor({
      ...this.#parts,
      accepted: capabilityMaskOf(settings.credentials.accept),
      enter: (one, session) => this.#enter(one, session),
      cut: () => cut(stream),
    })
    this.#unproved.set(visitor, carrier)
    this.#streams.add(stream)
    try {
      stream.write(visitAccepted)
      const bytes = tunnelStream(stream, boundedReader(stream, visitor), clock, names)
      await acceptSession(bytes, this.#environment(), { handlers: visitor })
      await stream.closed()
    } catch {
      cut(stream)
    } finally {
      this.#streams.delete(stream)
      // A visitor that leaves keeps its place until the work that it has caused is done.
      await visitor.verifying
      visitor.closed()
      this.#unproved.delete(visitor)
      const id = visitor.session?.peer.agent
      if (id !== undefined && this.visitors.get(id) === visitor) this.visitors.delete(id)
    }
  }

  #hasRoom(carrier: AgentId): boolean {
    const nowMs = this.#parts.host.clock.monotonicMs()
    const ofCarrier = [...this.#unproved.values()].filter((one) => one === carrier).length
    if (this.#unproved.size >= limits.unprovedMax || ofCarrier >= limits.unprovedOfCarrierMax)
      return false
    const rate = this.#rates.take(carrier, () => new TokenBucket(limits.carrierRate, nowMs))
    return rate.take(1, nowMs) && this.#rate.take(1, nowMs)
  }

  #enter(visitor: Visitor, { peer: { agent } }: Session): boolean {
    const { visitsMax } = this.#parts.host.settings.credentials
    if (this.visitors.size >= visitsMax || this.visitors.has(agent)) {
      this.turnedAway += 1
      return false
    }
    this.visitors.set(agent, visitor)
    return this.#unproved.delete(visitor)
  }

  /** The agent shows itself as in any session, but keeps nothing of a visitor. */
  #environment(): SessionEnvironment {
    const { core, home, fabric, judge } = this.#parts.host
    // Handlers decide by the id, and the handshake of a visit checks no certificate or post-quantum key for it.
    const isKnown = (id: AgentId) =>
      id === fabric.id ||
      (home.trust.get(id) ?? fabric.known(id)) !== undefined ||
      judge.isShut(id) ||
      core.isPinned(id)
    return {
      ...core.environment,
      resumptions: undefined,
      releases: undefined,
      newest: new NewestRecords(),
      abilities: { ...core.environment.abilities, extensions: [] },
      authorize: ({ peer }) =>
        isKnown(peer.agent)
          ? { isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }
          : { isAdmitted: true, roles: [] },
    }
  }
}

/** Fails as soon as a visitor has sent more than a handshake and a proof need, before any of it is decrypted. */
function boundedReader(stream: SessionStream, visitor: Visitor): Pick<TunnelReader, 'next'> {
  const reader = new TunnelReader(stream)
  let read = 0
  return {
    next: async () => {
      const bytes = await reader.next()
      read += bytes?.length ?? 0
      if (visitor.shown !== 0 || read <= limits.unprovedBytesMax) return bytes
      cut(stream)
      throw new Error('a visitor has sent too much before its proof')
    },
  }
}

function cut(stream: SessionStream): void {
  stream.reset()
  stream.stop()
}
