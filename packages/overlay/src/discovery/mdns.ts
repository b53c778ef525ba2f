// Finds agents on this machine and in the local network with multicast DNS (RFC 6762), without a
// server. It announces the agent at the start, every 40 s and on request, and says goodbye at the
// end. dns-sd.ts defines the content.
//
// Anyone in the network can send anything in any agent's name. So nothing is stored here, faults
// are counted, and packets above a rate limit are dropped unread. The sockets are passed in, with
// one for each interface.

import {
  type Clock,
  describeError,
  type Logger,
  type Random,
  silentLogger,
  type Timer,
  TokenBucket,
} from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { DatagramSocket } from '@myelin/transport'
import * as limits from '../limits.ts'
import {
  type DnsSdFault,
  decodeDnsSd,
  encodeAnnouncement,
  encodeQuestion,
  type HeardPacket,
} from './dns-sd.ts'
import type { Discovery, DiscoveryHost } from './ports.ts'

/** The multicast group of mDNS over IPv4. */
export const mdnsAddress = '/ip4/224.0.0.251/udp/5353'
const mdnsAddressIpv6 = '/ip6/ff02::fb/udp/5353'
const mdnsPort = /\/udp\/5353$/

/** Provides the sockets for multicast DNS. */
export interface MdnsNetwork {
  /** Returns the present interfaces: for IPv4 by an address, for IPv6 by name, as in `::%eth0`. */
  interfaces(): readonly string[]
  /** Opens a socket in this group on that interface. It also receives what it sends. */
  join(host: string, group: string): Promise<DatagramSocket>
}

/** The parts of `mdns`. */
export interface MdnsParts {
  readonly network: MdnsNetwork
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger | undefined
  /** Whether an address leads to this machine or its link in any spelling, such as `/dns/localhost`. */
  readonly isNear?: ((address: string) => boolean) | undefined
}

/** Counters of received packets, by fault. */
export type MdnsCounts = Record<DnsSdFault | 'flood' | 'heard', number>

/** Makes the discovery method. `counts` contains the numbers of received and refused packets. */
export function mdns(parts: MdnsParts): Discovery & { readonly counts: Readonly<MdnsCounts> } {
  const counts: MdnsCounts = {
    agent_address: 0,
    agent_id: 0,
    dns_malformed: 0,
    dns_many_records: 0,
    flood: 0,
    heard: 0,
  }
  const start = async (host: DiscoveryHost) => {
    const speaker = new Speaker(parts, host, counts)
    await speaker.start()
    return speaker
  }
  return { name: 'mdns', counts, start }
}

class Speaker implements AsyncDisposable {
  readonly #parts: MdnsParts
  readonly #host: DiscoveryHost
  readonly #counts: MdnsCounts
  readonly #links = new Map<string, DatagramSocket>()
  readonly #incoming: TokenBucket
  readonly #direct: TokenBucket
  readonly #self: AgentId
  #timer: Timer | undefined
  #answering: Timer | undefined
  #looking: Timer | undefined
  #rounds = 0
  #saidMs = Number.NEGATIVE_INFINITY
  #isHearing = false
  /** Interfaces that cannot be used, with the reason. */
  readonly #failed = new Map<string, string>()
  #isClosed = false

  constructor(parts: MdnsParts, host: DiscoveryHost, counts: MdnsCounts) {
    this.#parts = parts
    this.#host = host
    this.#counts = counts
    this.#self = host.announcement().agent
    const nowMs = parts.clock.monotonicMs()
    const { mdnsPacketsPerSecond: perSecond, mdnsPacketsBurst: burst } = limits
    this.#incoming = new TokenBucket({ perSecond, burst }, nowMs)
    const direct = limits.mdnsDirectAnswersPerSecond
    this.#direct = new TokenBucket({ perSecond: direct, burst: direct }, nowMs)
  }

  async start(): Promise<void> {
    await this.#begin()
    this.#lookLater()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#answering?.cancel()
    this.#looking?.cancel()
    this.#announce(0)
    await Promise.all([...this.#links.values()].map((socket) => socket.close()))
  }

  /** The first announcements also contain a query, so present agents answer at once. */
  #round(): void {
    this.#timer?.cancel()
    if (this.#isClosed) return
    const waitMs = limits.mdnsStartMs[this.#rounds]
    if (this.#rounds <= limits.mdnsStartMs.length) this.#ask()
    if (this.#rounds === limits.mdnsStartMs.length) this.#judge()
    this.#announce()
    this.#rounds += 1
    const usualMs = limits.mdnsAnnounceMs * (0.9 + 0.2 * this.#share())
    this.#timer = this.#parts.clock.setTimer(waitMs ?? usualMs, () => this.#round())
  }

  #ask(): void {
    for (const [host, socket] of this.#links) socket.send(encodeQuestion(), groupOn(host))
  }

  /** Interfaces can change. A new one starts with the first announcement. */
  async #look(): Promise<void> {
    const hosts = this.#hosts()
    const isNew = hosts.some((host) => !this.#links.has(host) && !this.#failed.has(host))
    if (isNew || hosts.length < this.#links.size) await this.#begin()
    this.#lookLater()
  }

  #lookLater(): void {
    if (this.#isClosed) return
    this.#looking = this.#parts.clock.setTimer(limits.mdnsLookMs, () => void this.#look())
  }

  #hosts(): readonly string[] {
    return this.#parts.network.interfaces().slice(0, limits.mdnsLinksMax)
  }

  async #begin(): Promise<void> {
    await this.#joinAll()
    this.#rounds = 0
    this.#round()
  }

  async #joinAll(): Promise<void> {
    const { network, logger = silentLogger } = this.#parts
    const hosts = this.#hosts()
    for (const [host, socket] of this.#links) {
      if (hosts.includes(host)) continue
      this.#links.delete(host)
      void socket.close()
    }
    this.#failed.clear()
    for (const host of hosts) {
      if (this.#links.has(host) || this.#isClosed) continue
      try {
        const socket = await network.join(host, groupOn(host))
        socket.attach({
          message: (bytes, from) => this.#receive(bytes, from),
          closed: () => {
            if (this.#links.get(host) === socket) this.#links.delete(host)
          },
        })
        this.#links.set(host, socket)
        if (this.#isClosed) await socket.close()
      } catch (error) {
        const reason = describeError(error)
        this.#failed.set(host, reason)
        logger.log('debug', 'multicast-failed', { host, reason })
      }
    }
    if (this.#links.size === 0) this.#judge()
  }

  /**
   * Some containers and networks accept multicast and deliver it to no one. This is only noticed if
   * the agent's own packets do not arrive.
   */
  #judge(): void {
    if (this.#isHearing) return
    const reason =
      this.#links.size > 0
        ? "the agent's own packets do not arrive"
        : [...this.#failed.values()].join('; ')
    const hint = 'add peers with --peer or discovery.bootstrap'
    this.#host.state(`multicast does not work (${reason || 'no interface'}); ${hint}`)
  }

  #announce(ttlSeconds?: number): void {
    this.#saidMs = this.#parts.clock.monotonicMs()
    for (const [host, socket] of this.#links) {
      const speaker = this.#speakerOn(host)
      // If no one could call this agent, it is not announced.
      if (speaker.addresses.length > 0)
        socket.send(encodeAnnouncement(speaker, ttlSeconds), groupOn(host))
    }
  }

  /**
   * Other machines on a link can use its addresses. Addresses of this machine itself are only
   * announced on the loopback interface.
   */
  #speakerOn(host: string) {
    const { agent, mark, addresses } = this.#host.announcement()
    const isLocal = isLoopback(host)
    const good = addresses.filter((address) => isLocal || !isOnlyHere(address))
    const start = host.includes(':') ? '/ip6/' : `/ip4/${host}/`
    const first = good.filter((address) => address.startsWith(start))
    return { agent, mark, addresses: [...new Set([...first, ...good])] }
  }

  #receive(bytes: Uint8Array, from: string): void {
    // This receives at least the agent's own query.
    this.#hears()
    const nowMs = this.#parts.clock.monotonicMs()
    if (!this.#incoming.take(1, nowMs)) {
      this.#counts.flood += 1
      return
    }
    const packet = decodeDnsSd(bytes)
    if (!packet.ok) {
      this.#counts[packet.fault] += 1
      return
    }
    if (packet.value.isQuestion) this.#answer(packet.value, from)
    for (const { agent, addresses, mark, ttlSeconds } of packet.value.agents) {
      if (agent === this.#self) continue
      if (ttlSeconds === 0) this.#host.gone(agent)
      else {
        this.#counts.heard += 1
        const lifetimeMs = Math.min(ttlSeconds, limits.mdnsTtlSecondsMax) * 1000
        const usable = addresses.filter((address) => this.#mayName(from, address))
        this.#host.seen({ agent, addresses: usable, mark, lifetimeMs })
      }
    }
  }

  /**
   * If another machine announces an address that is only valid on one machine, it would lead to
   * services here. On a link without a router, it may name the address from which it has sent.
   */
  #mayName(from: string, address: string): boolean {
    if (from.startsWith('/ip4/127.')) return true
    if (isOnlyHere(address)) return false
    const isOwn = /^\/(?:ip4\/169\.254\.|ip6\/fe80:)/.test(from) && hostOf(from) === hostOf(address)
    return isOwn || this.#parts.isNear?.(address) !== true
  }

  #hears(): void {
    if (this.#isHearing) return
    this.#isHearing = true
    this.#host.state(undefined)
  }

  #answer(question: HeardPacket, from: string): void {
    const { clock } = this.#parts
    const nowMs = clock.monotonicMs()
    // Simple tools ask from their own port and do not receive multicast (RFC 6762 §6.7).
    if (!mdnsPort.test(from)) {
      const links = [...this.#links].filter(([host]) => from.startsWith(groupOn(host).slice(0, 5)))
      const near = links.find(([host]) => from.startsWith(`/ip4/${host}/`))
      const [host, socket] = near ?? links.find(([host]) => !isLoopback(host)) ?? []
      if (host !== undefined && this.#direct.take(1, nowMs))
        socket?.send(encodeAnnouncement(this.#speakerOn(host), 10, question), from)
      return
    }
    if (this.#answering !== undefined) return
    const { least, most } = limits.mdnsAnswerDelayMs
    const quietMs = this.#saidMs + limits.mdnsQuietMs - nowMs
    const waitMs = Math.max(quietMs, least + this.#share() * (most - least))
    this.#answering = clock.setTimer(waitMs, () => {
      this.#answering = undefined
      this.#announce()
    })
  }

  /** A random number from 0 to 1. */
  #share(): number {
    return (this.#parts.random.fill(new Uint8Array(1))[0] ?? 0) / 255
  }
}

/** RFC 6762 §3. */
function groupOn(host: string): string {
  return host.includes(':') ? mdnsAddressIpv6 : mdnsAddress
}

/** Without the zone of an IPv6 address. */
function hostOf(address: string): string | undefined {
  return address.split(/[/%]/)[2]
}

function isLoopback(host: string): boolean {
  return host.startsWith('127.')
}

function isOnlyHere(address: string): boolean {
  return /^\/(?:ip4\/127\.|ip6\/::1\/|unix\/|shm\/|memory\/)/.test(address)
}
