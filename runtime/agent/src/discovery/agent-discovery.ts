// How an agent finds others. It combines all configured methods in one directory, with an event
// when an agent appears, changes or leaves. Only agents that may have a session are listed: trusted
// ones, and members of the same mesh, as far as that is known before a session proves it. They stay
// connected, up to a limit.

import type { MeshTrust } from '@myelin/admission'
import {
  type Clock,
  describeError,
  type Logger,
  Mutex,
  type Random,
  type Timer,
  withDeadline,
} from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { RunningMesh } from '@myelin/feature'
import { peerFault } from '@myelin/feature'
import { type AgentId, parseAgentId, type TrustStore } from '@myelin/identity'
import type {
  Discovery,
  DiscoveryEvent,
  DiscoveryHost,
  DiscoveryName,
  FoundAgent,
  Sighting,
} from '@myelin/overlay'
import { Directory } from '@myelin/overlay/basics'
import { splitPeer, tunnelTarget } from '@myelin/transport'
import { hasSiteCode, withoutOnions } from '@myelin/transport/hidden-address'
import { type AgentCore, publicRecord } from '../core.ts'
import { nameWaitMs } from './limits.ts'
import type { NameWait } from './name-search.ts'

export interface PeerDiscoveryParts {
  readonly agent: Pick<AgentCore, 'fabric' | typeof publicRecord> & {
    readonly runningMesh: RunningMesh | undefined
  }
  readonly trust: TrustStore
  readonly meshTrust: MeshTrust | undefined
  readonly connectionsMax: number
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export interface DiscoverySnapshot {
  readonly agents: readonly (FoundAgent & { readonly isConnected: boolean })[]
  /** The configured methods, each with the problem that prevents it from working, if any. */
  readonly ways: readonly { readonly name: DiscoveryName; readonly problem: string | undefined }[]
}

/** The agents that this one has found (docs/guides/networks/peer-discovery.md). */
export interface AgentDiscovery {
  /** The agents that are known to be available, connected or not. */
  snapshot(): DiscoverySnapshot
  get(agent: AgentId): FoundAgent | undefined
  /**
   * Resolves to an agent, by its id or name, as soon as it is available: connected, or alive in the
   * mesh. Rejects with `NODE_PEER` if several available agents have the name, and when the signal
   * aborts.
   */
  whenPeer(who: string, options?: { readonly signal?: AbortSignal | undefined }): Promise<AgentId>
  watch(watcher: (event: DiscoveryEvent) => void): Disposable
}

/** If two agents find each other, one of them connects first. The other waits this long, in ms. */
const courtesyMs = 2_000

const lookAgainMs = 2_000

/** Attempts in a row. After that, the agent is called again when it is seen again. */
const attemptsMax = 6

/** Methods whose agents were named by an operator or a member. They are called without further proof. */
const namedWays: readonly DiscoveryName[] = ['static', 'bootstrap', 'gossip', 'introduction']

export class PeerDiscovery implements AgentDiscovery, AsyncDisposable {
  readonly #parts: PeerDiscoveryParts
  readonly #directory: Directory
  readonly #kept = new Map<AgentId, Disposable | Timer>()
  readonly #running = new Map<DiscoveryName, AsyncDisposable>()
  /** The running methods that recognise members by the mesh key. */
  readonly #ways: Discovery[] = []
  readonly #problems = new Map<DiscoveryName, string>()
  readonly #restartMutex = new Mutex()
  readonly #sessions: Disposable
  readonly #startedMs: number
  /** Sightings of agents that do not belong to this agent's peers. */
  strangers = 0

  constructor(parts: PeerDiscoveryParts) {
    this.#parts = parts
    this.#startedMs = parts.clock.monotonicMs()
    this.#directory = new Directory(parts.clock)
    this.#directory.watch((event) => this.#changed(event))
    const { agent } = parts
    this.#sessions = agent.fabric.watchPeers((event) => {
      if (event.kind === 'connected') {
        const { agent: id } = event.peer
        const { addresses: known = [], record } = agent.fabric.known(id) ?? {}
        const addresses = withoutOnions(known)
        const lifetimeMs = Number.POSITIVE_INFINITY
        this.#directory.seen('session', { agent: id, addresses, record, lifetimeMs })
      } else if (event.kind === 'disconnected' && !agent.fabric.isConnected(event.agent)) {
        this.#directory.gone('session', event.agent)
      } else if (event.kind === 'given-up') {
        this.#drop(event.agent)
      }
    })
  }

  snapshot(): DiscoverySnapshot {
    const { agent } = this.#parts
    return {
      agents: this.#directory
        .list()
        .map((found) => ({ ...found, isConnected: agent.fabric.isConnected(found.agent) })),
      ways: [...this.#running.keys()]
        .filter((name) => name !== 'introduction')
        .map((name) => ({ name, problem: this.#problems.get(name) })),
    }
  }

  get(agent: AgentId): FoundAgent | undefined {
    return this.#directory.get(agent)
  }

  async whenPeer(
    who: string,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<AgentId> {
    checkOptions('whenPeer', options, { signal: is.signal })
    const { signal } = options
    const { agent, clock } = this.#parts
    for (;;) {
      const { promise, resolve } = Promise.withResolvers<void>()
      using _found = this.#directory.watch(() => resolve())
      using _peers = agent.fabric.watchPeers(({ kind }) => kind === 'connected' && resolve())
      using _members = agent.runningMesh?.watch(() => resolve())
      await agent.fabric.targets.whenResolved(who, { signal, timeoutMs: Infinity, isDurable: true })
      const found = this.#agentOf(who)
      if (
        found &&
        (agent.fabric.isConnected(found) || agent.runningMesh?.member(found)?.state === 'alive')
      )
        return found
      const { bounded } = agent.runningMesh ?? {}
      if (found && (await bounded?.isLiving(found, signal))) return found
      // A bounded view hears of no newcomer, so it has to ask again.
      const pause = bounded && clock.setTimer(lookAgainMs, resolve)
      await withDeadline(promise, { clock, signal, what: who }).finally(() => pause?.cancel())
    }
  }

  /** Gives an agent that has just started the time to find a member of its mesh. @internal */
  async firstSearch(id: AgentId, { signal, timeoutMs = nameWaitMs }: NameWait): Promise<void> {
    const { clock, meshTrust } = this.#parts
    const leftMs = Math.min(timeoutMs, this.#startedMs + nameWaitMs - clock.monotonicMs())
    if (meshTrust === undefined || leftMs <= 0) return
    const over = new AbortController()
    const finding = this.whenPeer(id, { signal: over.signal })
    await withDeadline(finding, { clock, signal, timeoutMs: leftMs, what: id }).catch(() => {})
    over.abort()
    signal?.throwIfAborted()
  }

  /** An id is never taken for a name. */
  #agentOf(who: string): AgentId | undefined {
    const id = parseAgentId(who)
    const { fabric } = this.#parts.agent
    if (id.ok) return id.value
    const candidates = fabric.targets.names?.candidates(who) ?? []
    if (candidates.length < 2) return fabric.targets.names?.resolve(who)
    if (!candidates.some((one) => fabric.isConnected(one))) return undefined
    throw peerFault(
      `several agents are called "${who}" (${candidates.join(', ')}); use the agent id`,
    )
  }

  watch(watcher: (event: DiscoveryEvent) => void): Disposable {
    return this.#directory.watch(watcher)
  }

  async start(way: Discovery): Promise<void> {
    this.#running.set(way.name, await way.start(this.#hostOf(way.name)))
    if (!namedWays.includes(way.name) && !this.#ways.includes(way)) this.#ways.push(way)
  }

  /** Starts the methods anew that find agents by the mesh key. @internal */
  searchAgain(): Promise<void> {
    return this.#restartMutex.run(async () => {
      for (const way of this.#ways) {
        await this.#running.get(way.name)?.[Symbol.asyncDispose]()
        await this.start(way)
      }
    })
  }

  /** Announces that this agent leaves. Sessions stay open. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#restartMutex.run(async () => void this.#ways.splice(0))
    this.#sessions[Symbol.dispose]()
    this.#directory[Symbol.dispose]()
    for (const agent of this.#kept.keys()) this.#drop(agent)
    await Promise.all([...this.#running.values()].map((way) => way[Symbol.asyncDispose]()))
    this.#running.clear()
  }

  #hostOf(way: DiscoveryName): DiscoveryHost {
    const { agent, meshTrust, logger } = this.#parts
    return {
      rendezvous: meshTrust?.key.rendezvous,
      announcement: () => ({
        agent: agent.fabric.id,
        addresses: agent.fabric.addresses
          .map((address) => splitPeer(address).address)
          .filter((address) => !hasSiteCode(address)),
        record: agent[publicRecord](),
        mark: meshTrust?.key.markOf(agent.fabric.id),
      }),
      seen: (sighting) => {
        if (sighting.agent === agent.fabric.id) return
        if (!namedWays.includes(way) && !this.#isOurs(sighting)) {
          this.strangers += 1
          return
        }
        const isNew = this.#directory.get(sighting.agent) === undefined
        this.#directory.seen(way, sighting)
        const found = this.#directory.get(sighting.agent)
        if (found === undefined) return
        this.#keep(found)
        // Agents that stay connected are greeted when they are connected.
        if (isNew && way !== 'gossip' && !this.#kept.has(found.agent))
          agent.runningMesh?.join([found.agent])
      },
      gone: (id) => this.#directory.gone(way, id),
      state: (problem) => {
        if (this.#problems.get(way) === problem) return
        if (problem === undefined) this.#problems.delete(way)
        else {
          this.#problems.set(way, problem)
          logger.log('warn', 'discovery-problem', { way, reason: problem })
        }
      },
    }
  }

  #isOurs({ agent, mark, record }: Sighting): boolean {
    const { trust, meshTrust } = this.#parts
    if (trust.get(agent) !== undefined) return true
    if (meshTrust === undefined) return false
    return (
      (mark !== undefined && meshTrust.key.isMarkOf(agent, mark)) ||
      (record !== undefined && meshTrust.isMember(record))
    )
  }

  #changed({ kind, found }: DiscoveryEvent): void {
    const { agent: id, addresses, record } = found
    const { agent, logger } = this.#parts
    // With a bounded view, sessions come and go with each lookup.
    const level = agent.runningMesh?.isBounded ? 'debug' : 'info'
    if (kind !== 'updated')
      logger.log(level, kind === 'joined' ? 'agent-found' : 'agent-left', { agent: id })
    if (kind === 'left') {
      this.#drop(id)
      // There is room for another.
      for (const other of this.#directory.list()) this.#keep(other)
      return
    }
    agent.fabric.learn({ agent: id, addresses, record, staticKey: record?.staticKey })
    if (!isCalled(found)) this.#drop(id)
    else if (isFirstContact(found)) this.#keep(found)
  }

  #keep(found: FoundAgent): void {
    const { agent, clock, connectionsMax, logger } = this.#parts
    const { agent: id } = found
    // The topology of the mesh decides with which members an agent keeps a session.
    if (agent.runningMesh?.isBounded || agent.runningMesh?.member(id)?.state === 'alive') {
      this.#drop(id)
      return
    }
    if (!isCalled(found) || this.#kept.has(id) || this.#kept.size >= connectionsMax) return
    const begin = () => {
      try {
        this.#kept.set(id, agent.fabric.keep(id, isFirstContact(found) ? {} : { attemptsMax }))
      } catch (error) {
        this.#kept.delete(id)
        logger.log('debug', 'peer-unreachable', { agent: id, reason: describeError(error) })
      }
    }
    // An agent that cannot be called has to call itself.
    if (agent.fabric.id < id || !isReachable(agent.fabric.addresses)) begin()
    else this.#kept.set(id, clock.setTimer(courtesyMs, begin))
  }

  #drop(agent: AgentId): void {
    const kept = this.#kept.get(agent)
    this.#kept.delete(agent)
    if (kept === undefined) return
    if ('cancel' in kept) kept.cancel()
    else kept[Symbol.dispose]()
  }
}

/** The daemon handles the configured peers, and one session is no reason to open it again. */
function isCalled({ ways, addresses }: FoundAgent): boolean {
  return isReachable(addresses) && ways.some((way) => way !== 'static' && way !== 'session')
}

/** No announcement tells when such an agent is back, so it is called for as long as it is away. */
function isFirstContact({ ways }: FoundAgent): boolean {
  return ways.includes('bootstrap')
}

/** Tunnels lead through neighbours, which an agent that was just found may not have. */
function isReachable(addresses: readonly string[]): boolean {
  return addresses.some((address) => !tunnelTarget(address).ok)
}
