// The agent under test, which is a daemon with a home, its honest friends, and a liar in each state of
// trust. They talk through memory. No agent can call any other address, whatever a lie names.

import { join } from 'node:path'
import type { Logger } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import {
  type CreateAgentOptions,
  createAgent,
  type Daemon,
  type NodeAgent,
  startDaemon,
} from '@myelin/node'
import { eventually, SeededRandom } from '@myelin/testkit'
import type { LastingSession } from '../../../packages/session/src/lasting-session.ts'
import { configurationOf } from '../../../runtime/agent/src/parts/agent-options.ts'
import { datagramFence, streamFence } from './fence.ts'
import { findingLogger } from './finding-logger.ts'
import { Signatures } from './signatures.ts'
import { inTheEnd } from './subject.ts'
import { Twister } from './twister.ts'
import { Wiretap } from './wiretap.ts'

/**
 * The insider is a member of everything that the agent has. The outsider has the same role, and is a
 * member of nothing. The service is a dark domain that the agent has called.
 */
export type Standing = 'insider' | 'outsider' | 'observer' | 'removed' | 'service'

/** An agent with the part that programs do not use. */
export type Actor = NodeAgent & { readonly fabric: Fabric }

export interface Liar {
  readonly standing: Standing
  readonly agent: Actor
}

const names = ['ann', 'ben', 'insider', 'outsider', 'observer', 'removed'] as const
type Cast = Readonly<Record<(typeof names)[number], Actor>>

export interface SceneParts {
  readonly seed: string
  /** An empty folder for the homes. */
  readonly folder: string
  find(finding: string): void
}

export class Scene implements AsyncDisposable {
  readonly home: string
  readonly random: SeededRandom
  readonly signatures = new Signatures()
  readonly twister: Twister
  readonly wiretap: Wiretap
  readonly liars: Liar[] = []
  readonly find: (finding: string) => void
  /** For what runs beside the agent. */
  readonly logger: Logger = this.#loggerOf('agent')
  /** Called at each start of the agent, before it listens. */
  readonly preparations: ((agent: Actor) => void)[] = []
  /** Ends when the agent stops. */
  life = new AsyncDisposableStack()
  /** Ends with the scene. */
  readonly opened = new AsyncDisposableStack()
  cast!: Cast
  daemon!: Daemon
  readonly #isOfLiar = new WeakMap<LastingSession, boolean>()

  constructor({ seed, folder, find }: SceneParts) {
    this.home = join(folder, 'home')
    this.random = new SeededRandom(seed)
    this.find = find
    this.twister = new Twister(this.random, this.signatures)
    this.wiretap = new Wiretap({
      random: this.random,
      twister: this.twister,
      find,
      isLiar: (id) => this.liars.some(({ agent }) => agent.id === id),
      isOfLiar: (session) => this.#sendsLies(session),
    })
  }

  /** The agent under test. It is another object after each restart. */
  get agent(): Actor {
    return this.daemon.agent as Actor
  }

  async open(): Promise<void> {
    await this.start()
    const agents: Actor[] = []
    for (const name of names) {
      // The agent is the relay of ann, who is the relay of all others.
      const relay = { isOn: true, use: [...(agents[0] ?? this.agent).addresses] }
      agents.push((await createAgent({ ...this.#options(name), relay })) as Actor)
    }
    for (const agent of agents) this.opened.defer(() => agent.close({ drainMs: 0 }))
    this.cast = Object.fromEntries(names.map((name, at) => [name, agents[at]])) as Cast
    const all = [this.agent, ...agents]
    for (const one of all) {
      this.twister.ids.push(one.id)
      this.twister.words.push(one.name)
      for (const other of all) if (other !== one) await this.#trust(one, other)
    }
    for (const standing of ['insider', 'outsider', 'observer', 'removed'] as const)
      this.addLiar({ standing, agent: this.cast[standing] })
    await this.#connect()
    for (const one of agents) one.mesh?.join([this.agent.id])
    const isWhole = ({ mesh }: Actor) =>
      mesh?.members().filter(({ state }) => state === 'alive').length === names.length
    await eventually(() => all.every(isWhole), { what: 'the mesh' })
  }

  addLiar(liar: Liar): void {
    this.liars.push(liar)
    this.signatures.add(liar.agent.id)
  }

  async start(): Promise<void> {
    const options = this.#options('agent')
    this.daemon = await startDaemon({
      configuration: configurationOf({ ...options, home: this.home, shutdown: { drainMs: 0 } })
        .configuration,
      home: this.home,
      logger: options.logger,
      create: (given) => createAgent({ ...options, ...given }),
      prepare: (agent) => {
        for (const prepare of this.preparations) prepare(agent as Actor)
      },
    })
    this.life.use(this.daemon)
  }

  async restart(): Promise<void> {
    await this.life.disposeAsync()
    this.life = new AsyncDisposableStack()
    await this.start()
    await this.#connect()
  }

  /** Whether the honest agents let this one have more than an observer gets. */
  isMember(id: AgentId): boolean {
    const { ann, ben, insider, outsider } = this.cast
    return [this.agent, ann, ben, insider, outsider].some((agent) => agent.id === id)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.life.disposeAsync()
    await this.opened.disposeAsync()
    this.wiretap[Symbol.dispose]()
    this.signatures[Symbol.dispose]()
  }

  #options(name: string): CreateAgentOptions & { readonly logger: Logger } {
    const address = `/memory/${name}`
    return {
      name,
      listen: [address],
      transports: [streamFence],
      datagramTransport: datagramFence,
      logger: this.#loggerOf(name),
      keys: { postQuantum: ['agent', 'ann', 'insider'].includes(name) ? 'ml-dsa-65' : 'off' },
      discovery: { use: ['static', 'gossip'] },
      mesh: { isOn: true, probeMs: 200, heartbeatMs: 200 },
      relay: { isOn: true },
      dtn: { isOn: true },
      mix: { isOn: true, threads: 1 },
      credentials: { accept: name === 'agent' ? ['weight-sync'] : [] },
      // A liar that is blocked or has to wait would not reach the code that is tested.
      response: { isWatching: false },
      pool: { circuitOpenMs: 100 },
    }
  }

  #loggerOf(name: string): Logger {
    return findingLogger(name, (finding) => this.find(finding))
  }

  async #trust(one: Actor, other: Actor): Promise<void> {
    const isHonest = ['agent', 'ann', 'ben'].includes(one.name)
    const roles = [isHonest && other.name === 'observer' ? 'observer' : 'member']
    const { id: agent, name, addresses } = other
    await one.trust.add({ agent, name, roles, source: 'manual', addedMs: Date.now() })
    one.sessions.learn({ agent, addresses: [...addresses] })
  }

  async #connect(): Promise<void> {
    for (const { id, name, addresses } of Object.values(this.cast)) {
      if (this.agent.trust.get(id) === undefined) continue
      this.agent.sessions.learn({ agent: id, addresses: [...addresses] })
      await inTheEnd(`a session with ${name}`, () => this.agent.sessions.ping(id))
    }
  }

  #sendsLies(session: LastingSession): boolean {
    if (session.peer.agent !== this.agent.id) return false
    const has = ({ agent }: Liar) => agent.fabric.sessionsByPeer().get(this.agent.id) === session
    const isOfLiar = this.#isOfLiar.get(session) === true || this.liars.some(has)
    this.#isOfLiar.set(session, isOfLiar)
    return isOfLiar
  }
}
