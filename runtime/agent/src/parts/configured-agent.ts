// One agent of this process: it holds its fabric and what belongs to it, and closes all of it in the reverse order of opening.

import { HomeWatch, reviewSessions, SecondRuns, watchExpiry } from '@myelin/admission'
import type { Metrics } from '@myelin/base'
import { checkOptions } from '@myelin/base/options'
import {
  type Agent,
  type AgentSessions,
  type AgentStats,
  type AgentUdp,
  type CloseOptions,
  closeRules,
  Fabric,
  type FabricParts,
  programMembers,
  programMesh,
} from '@myelin/fabric'
import type { HealthLine, HealthReport, RunningMesh } from '@myelin/feature'
import type { NnpEndpoint } from '@myelin/gateway'
import { issueAccessToken } from '@myelin/guard'
import type { PeerMemory } from '@myelin/home'
import { type AgentId, type PeerRecord, statementBytes, type TrustStore } from '@myelin/identity'
import { restoreHealth } from '../backup/restore-todo.ts'
import type { Configuration } from '../configuration/config-settings.ts'
import { type AgentCore, publicRecord, settingEffects, topicRecords } from '../core.ts'
import { PeerDiscovery } from '../discovery/agent-discovery.ts'
import { NameSearch } from '../discovery/name-search.ts'
import { FeatureRunner } from '../features/agent-features.ts'
import { Contacts } from '../health/contacts.ts'
import type { SettingEffects } from '../health/setting-effects.ts'
import type { AgentResources } from '../resources/agent-resources.ts'
import { MemoryKeeper } from '../resources/memory-keeper.ts'
import { AgentHealth } from './agent-health.ts'
import { agentMetrics } from './agent-metrics.ts'
import { agentNnp } from './agent-nnp.ts'
import { signEvidence } from './evidence.ts'
import { type AgentState, featureHost, type HostingProgram } from './feature-host.ts'
import { issueJoinToken, type JoinOptions, type JoinTokenOptions, join } from './joining.ts'
import { followMeshKey } from './mesh-key-change.ts'
import type { AgentSecurity, OwnMembers, OwnNetwork } from './node-agent.ts'
import { ownHealth } from './own-health.ts'
import { listServices } from './services.ts'
import { renewSessions } from './session-renewal.ts'
import { TopicRecords } from './topic-records.ts'

/** The start sets the networks that the configuration asks for. */
type Network = { -readonly [Name in keyof OwnNetwork]: OwnNetwork[Name] } & {
  readonly discovery: PeerDiscovery
}
type Security = AgentSecurity & AgentCore['security']

export class ConfiguredAgent implements AgentCore, OwnMembers {
  readonly fabric: Fabric
  readonly send: OwnMembers['send']
  readonly sendMany: OwnMembers['sendMany']
  readonly request: OwnMembers['request']
  readonly requestStream: OwnMembers['requestStream']
  readonly stream: Agent['stream']
  readonly broadcast: OwnMembers['broadcast']
  readonly handleStream: Agent['handleStream']
  readonly messages: OwnMembers['messages']
  readonly connect: Agent['connect']
  readonly disconnect: Agent['disconnect']
  readonly peers: Agent['peers']
  readonly handle: OwnMembers['handle']
  readonly mail: OwnMembers['mail']
  readonly topics: OwnMembers['topics']
  readonly udp: AgentUdp
  readonly sessions: AgentSessions
  readonly network: Network
  readonly features: FeatureRunner
  readonly security: Security
  readonly metrics: Metrics
  readonly resources: AgentResources
  readonly contacts: Contacts
  readonly [topicRecords]: TopicRecords
  /** The addresses on which it could not listen as usual. */
  portHealth: readonly HealthLine[] = []
  readonly #state: AgentState
  readonly #host: HostingProgram | undefined
  readonly #health: AgentHealth
  readonly homeWatch: HomeWatch
  readonly #opened: AsyncDisposableStack
  #mesh: OwnMembers['mesh']
  #nnp: NnpEndpoint | undefined
  #closing: Promise<void> | undefined
  #closeOptions: CloseOptions | undefined

  /** Closes what `opened` holds, and what is added to it later. */
  constructor(parts: FabricParts, state: AgentState, opened: AsyncDisposableStack) {
    this.#state = state
    this.#opened = opened
    const { access, certificates, clock, configuration, home, logger, meshTrust, random } = state
    this.fabric = new Fabric(parts)
    const { fabric } = this
    this.security = this.#securityMembers()
    opened.defer(() => this.features.detach())
    // Publications arrive until the fabric has closed, so this closes after it.
    this[topicRecords] = opened.use(new TopicRecords({ agent: this, clock, logger }))
    opened.defer(() => fabric.close(this.#closeOptions))
    const { judge, guard, visitors } = access
    opened.use(reviewSessions({ agent: fabric, judge, guard, visitors, clock }))
    const { buffers, bandwidth } = parts.environment
    this.metrics = agentMetrics(fabric, state.log, buffers)
    this.contacts = new Contacts(fabric, clock, parts.environment.releases)
    this.features = new FeatureRunner(state.features, featureHost(this, state))
    this.#health = this.#healthOfParts(new SecondRuns({ fabric, clock, logger }))
    this.resources = opened.use(
      new MemoryKeeper({
        buffers,
        bandwidth,
        clock,
        logger,
        metrics: this.metrics,
        shedding: fabric.shedding,
        limitBytes: configuration.limits.memoryBytesMax,
      }),
    )
    const { connectionsMax } = configuration.discovery
    const { trust } = home
    const discovery = new PeerDiscovery({
      agent: this,
      trust,
      meshTrust,
      connectionsMax,
      clock,
      random,
      logger,
    })
    fabric.targets.names = this.#nameSearch()
    this.homeWatch = opened.use(
      new HomeWatch({
        ...state,
        path: configuration.home,
        learn: (peer) => fabric.learn(peer),
      }),
    )
    opened.use(followMeshKey({ ...state, fabric, discovery }))
    opened.use(certificates.watchEnrolment(() => renewSessions(fabric, clock)))
    if (certificates.isChecking || certificates.credentials !== undefined)
      opened.use(watchExpiry({ certificates, clock, logger, metrics: this.metrics }))
    this.#host = state.host?.(this)
    const plain = fabric.messaging()
    const members = programMembers(
      this.#host?.messaging(plain) ?? plain,
      fabric.types,
      fabric.closeSignal,
    )
    this.send = members.send
    this.sendMany = members.sendMany
    this.request = members.request
    this.requestStream = members.requestStream
    this.stream = members.stream
    this.broadcast = members.broadcast
    this.handle = members.handle
    this.handleStream = members.handleStream
    this.messages = members.messages
    this.mail = members.mail
    this.topics = members.topics
    this.connect = fabric.connect.bind(fabric)
    this.disconnect = fabric.disconnect.bind(fabric)
    this.peers = fabric.peers.bind(fabric)
    this.udp = fabric.udp
    this.sessions = fabric.sessions
    this.network = this.#networkMembers(discovery)
  }

  get id(): AgentId {
    return this.fabric.id
  }

  get name(): string {
    return this.fabric.name
  }

  get addresses(): readonly string[] {
    return this.fabric.addresses
  }

  get types(): Agent['types'] {
    return this.fabric.types
  }

  get runningMesh(): RunningMesh | undefined {
    return this.features.mesh
  }

  get mesh(): OwnMembers['mesh'] {
    const plain = this.#mesh === undefined ? this.runningMesh?.toMembers() : undefined
    if (plain !== undefined) this.#mesh = programMesh(this.#host?.mesh(plain) ?? plain, this.types)
    return this.#mesh
  }

  get configuration(): Configuration {
    return this.#state.configuration
  }

  get trust(): TrustStore {
    return this.#state.home.trust
  }

  get [settingEffects](): SettingEffects | undefined {
    return this.#state.settingEffects
  }

  get peerMemory(): PeerMemory {
    return this.#state.memory
  }

  [publicRecord](): PeerRecord {
    return this.#state.publicRecord.current()
  }

  // ── Peers ──────────────────────────────────────────────────────────────────────────────────────────────

  invite(options?: JoinTokenOptions): Promise<string> {
    return issueJoinToken({ ...this.#state, fabric: this.fabric }, options)
  }

  join(token: string, options?: JoinOptions): Promise<AgentId> {
    return join({ ...this.#state, fabric: this.fabric }, token, options)
  }

  health(): Promise<HealthReport> {
    return this.#health.report()
  }

  stats(): AgentStats {
    return this.fabric.stats()
  }

  // ── Opening and closing ────────────────────────────────────────────────────────────────────────────────

  /** Listens on one more address. Resolves when the agent's record names its address. */
  async listen(address: string): Promise<void> {
    await this.fabric.listen(address)
    await this.#state.publicRecord.settled()
    this.mesh?.announce()
  }

  /** Closes a resource with the agent, before everything that was opened earlier. */
  use<Resource extends AsyncDisposable | Disposable | undefined>(resource: Resource): Resource {
    return this.#opened.use(resource)
  }

  close(options: CloseOptions = {}): Promise<void> {
    checkOptions('close', options, closeRules)
    this.#closeOptions = { ...options, ...this.#closeOptions }
    this.#closing ??= this.#close()
    return this.#closing
  }

  get closeSignal(): AbortSignal {
    return this.fabric.drain.signal
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Handlers and steps use features, and features use everything else, so they end in that order. */
  async #close(): Promise<void> {
    await using _rest = this.#opened
    this.#state.onClosing()
    const drainMs = this.#closeOptions?.drainMs
    this.fabric.isCloseLimited = drainMs !== undefined
    await this.fabric.drain.run(drainMs)
    await this.features.close(this.fabric.drain.leftMs)
  }

  #nameSearch(): NameSearch {
    const {
      access,
      clock,
      configuration,
      meshTrust,
      home: { trust },
    } = this.#state
    const { discovery, mesh } = configuration
    const searches = mesh.isOn || discovery.use.some((way) => way !== 'static')
    return new NameSearch({
      agent: this,
      trust,
      clock,
      mayBeTrusted: (id) =>
        (access.admitsUnknown || trust.get(id) !== undefined || this.fabric.isConnected(id)) &&
        !access.isRemoved(id),
      isRemoved: (id) =>
        access.isRemoved(id) || (access.judge.isShut(id) && !access.guard.isBlocked(id)),
      isOutsider: (id) => {
        const source = trust.get(id)?.source
        if (meshTrust === undefined || source === 'mesh') return meshTrust === undefined
        const record = this.fabric.known(id)?.record
        // A member of a large mesh may be known by nothing but its claim.
        return record === undefined ? source !== undefined : !meshTrust.wasMember(record)
      },
      isDiscovering: () => searches || trust.list().some(({ swarm }) => swarm === 'host'),
    })
  }

  #healthOfParts(secondRuns: SecondRuns): AgentHealth {
    const state = this.#state
    return new AgentHealth(
      [
        () => ownHealth(this, state),
        async () => secondRuns.health(),
        async () => this.portHealth.map((line) => ({ ...line, about: 'listen' })),
        async () =>
          (this.network.relay?.health() ?? []).map((line) => ({ ...line, about: 'relay' })),
        () => restoreHealth(state.configuration.home),
        () => this.features.health(),
      ],
      this.metrics,
    )
  }

  #networkMembers(discovery: PeerDiscovery): Network {
    const agent = this
    return {
      discovery,
      services: (options = {}) => listServices(this, this.#state.clock, options),
      relay: undefined,
      libp2p: undefined,
      get nnp() {
        return agent.#nnpEndpoint()
      },
    }
  }

  #nnpEndpoint(): NnpEndpoint {
    if (this.#nnp !== undefined) return this.#nnp
    const door = agentNnp({ ...this.#state, agent: this.fabric, metrics: this.metrics })
    this.#opened.defer(() => door.close())
    this.#nnp = door
    return door
  }

  #securityMembers(): Security {
    const { access, certificates, log, home, clock } = this.#state
    const audit = () => this.#state.audit?.log
    return {
      access,
      certificates,
      log,
      get roles() {
        return Object.keys(access.guard.rules.policy)
      },
      get auditLog() {
        return audit()
      },
      postQuantumKey: this.#state.binding?.current().fingerprint,
      invitations: () => home.tokens.list(clock.wallMs()),
      withdraw: (invitation) => home.tokens.withdraw(invitation),
      userOf: (peer) => access.visitors.of(peer)?.user,
      record: () => this.#state.record.current(),
      evidence: () =>
        signEvidence({
          agent: this,
          auditLog: audit(),
          nowMs: clock.wallMs(),
          sign: (message) => home.keys.sign(message),
        }),
      sign: async (purpose, statement) => home.keys.sign(statementBytes(purpose, statement)),
      lend: (terms) => issueAccessToken(home.keys, terms),
      show: (...given) => this.fabric.showAccessToken(...given),
    }
  }
}
