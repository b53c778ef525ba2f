// Gossip on many simulated hosts, and how far and how fast each message has come. Signatures are real; each is verified once
// for all, because thousands of hosts share one processor here.

import { type AgentId, AgentKeys, sealEnvelope, verifyEnvelope } from '@myelin/identity'
import { everybody, everybodyTag, Gossip, type GossipOptions } from '@myelin/overlay'
import type { Simulation } from '@myelin/testkit'
import type { Envelope } from '@myelin/wire'

export interface GossipHost {
  readonly name: string
  readonly keys: AgentKeys
  readonly gossip: Gossip
  readonly bornMs: number
  isUp: boolean
  messagesSent: number
}

/** One message: who was there to hear it, and when and over how many hops it came to whom. */
export interface Spread {
  readonly sentMs: number
  readonly audience: ReadonlySet<AgentId>
  readonly arrivals: Map<AgentId, { readonly afterMs: number; readonly hops: number }>
}

export class GossipCluster {
  readonly hosts = new Map<AgentId, GossipHost>()
  readonly spreads: Spread[] = []
  /** How often somebody handled what it had handled before. */
  repeated = 0
  /** Told of each message, also of one that gets lost. */
  onSend: (from: AgentId, to: AgentId, bytes: number) => void = () => {}
  readonly #simulation: Simulation
  readonly #options: GossipOptions
  /** By signature. */
  readonly #verified = new Map<string, boolean>()

  constructor(simulation: Simulation, options: GossipOptions = {}) {
    this.#simulation = simulation
    this.#options = options
  }

  get living(): GossipHost[] {
    return [...this.hosts.values()]
  }

  /** Starts a host that listens to what is for everybody. */
  add(name: string, keys: AgentKeys, candidates: () => readonly AgentId[]): GossipHost {
    const { clock, random } = this.#simulation.host(name)
    const gossip = new Gossip({
      clock,
      random,
      options: this.#options,
      candidates,
      send: (to, message) => this.#send(host, to, message),
      verify: (envelope) => this.#verify(envelope),
    })
    const bornMs = this.#simulation.nowMs
    const host: GossipHost = { name, keys, gossip, bornMs, isUp: true, messagesSent: 0 }
    this.hosts.set(keys.agent, host)
    gossip.start()
    gossip.listen(everybodyTag, {
      handle: ({ envelope, by }) => this.#arrived(keys.agent, by, envelope.payload),
    })
    return host
  }

  crash(host: GossipHost): void {
    host.isUp = false
    host.gossip.close()
    this.hosts.delete(host.keys.agent)
  }

  /** Says something to everybody who has been there for a while, and remembers who hears it. */
  publish(host: GossipHost, settledMs = 0): Spread {
    const { nowMs, wallMs } = this.#simulation
    const payload = new Uint8Array(200)
    new DataView(payload.buffer).setUint32(0, this.spreads.length)
    const audience = this.living.filter((other) => nowMs - other.bornMs >= settledMs)
    const arrivals = new Map([[host.keys.agent, { afterMs: 0, hops: 0 }]])
    const spread = {
      sentMs: nowMs,
      audience: new Set(audience.map(({ keys }) => keys.agent)),
      arrivals,
    }
    this.spreads.push(spread)
    const message = {
      version: 1,
      id: this.#simulation.network.random.fill(new Uint8Array(16)),
      from: host.keys.publicKey,
      to: everybody,
      type: 'data',
      timestampMs: Math.floor(wallMs),
      payload,
    }
    host.gossip.publish(everybodyTag, sealEnvelope(message, host.keys))
    return spread
  }

  #arrived(agent: AgentId, by: AgentId, payload: Uint8Array): void {
    const number = new DataView(payload.buffer, payload.byteOffset).getUint32(0)
    const spread = this.spreads[number]
    const hops = (spread?.arrivals.get(by)?.hops ?? 0) + 1
    const afterMs = this.#simulation.nowMs - (spread?.sentMs ?? 0)
    if (spread?.arrivals.has(agent)) this.repeated += 1
    spread?.arrivals.set(agent, { afterMs, hops })
  }

  #send(from: GossipHost, to: AgentId, message: Uint8Array): void {
    from.messagesSent += 1
    const host = this.hosts.get(to)
    const { network } = this.#simulation
    if (!from.isUp || host === undefined || network.isCut(from.name, host.name)) return
    this.onSend(from.keys.agent, to, message.length)
    const { delayMs, jitterMs, loss } = network.link(from.name, host.name)
    if (network.random.chance(loss)) return
    this.#simulation.schedule(delayMs + network.random.exponential(jitterMs), () => {
      if (host.isUp) host.gossip.receive(from.keys.agent, message)
    })
  }

  #verify(envelope: Envelope): boolean {
    const key = Buffer.from(envelope.signature).toString('latin1')
    const isGenuine = this.#verified.get(key) ?? verifyEnvelope(envelope)
    this.#verified.set(key, isGenuine)
    return isGenuine
  }
}

export const keysFor = (simulation: Simulation, name: string): AgentKeys =>
  AgentKeys.generate(simulation.random(`keys/${name}`))
