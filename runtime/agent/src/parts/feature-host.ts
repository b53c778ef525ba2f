// What an agent gives its features. Each built-in feature declares what more it needs as its `core`, and
// the compiler checks here that it gets that.

import type { AgentAccess, AgentCertificates, MeshTrust } from '@myelin/admission'
import { anonymousPathCheck, CarriedCredentials, isUnshown } from '@myelin/admission'
import type { Auditing } from '@myelin/audit'
import type { Clock, Logger, Random, Store } from '@myelin/base'
import { httpRules } from '@myelin/config'
import type { KnownPeer, Messaging } from '@myelin/fabric'
import type { AgentMesh, AnyFeature, Isolation, StateCopy } from '@myelin/feature'
import type { SecurityLog } from '@myelin/guard'
import type { Home, KeptBinding, PeerMemory } from '@myelin/home'
import { openAgentKeys } from '@myelin/home'
import type { AgentId, MailKeys } from '@myelin/identity'
import type { MailStore } from '@myelin/mail'
import type { SessionEnvironment } from '@myelin/session'
import type { DatagramTransport } from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'
import { type AgentCore, topicRecords } from '../core.ts'
import type { FeatureRunner } from '../features/agent-features.ts'
import type { BuiltInFeature, PartsOf } from '../features/feature-types.ts'
import type { SharedHost } from '../features/slot.ts'
import type { SettingEffects } from '../health/setting-effects.ts'
import type { AgentRelay } from '../relay/agent-relay.ts'
import type { InnerSources } from '../requirements/inner-settings.ts'
import { rememberPeer } from './agent-peers.ts'
import type { Underlay } from './agent-transports.ts'
import type { CreateAgentOptions } from './create-options.ts'
import { issueJoinToken, type JoinOptions, type JoinTokenOptions, join } from './joining.ts'
import type { NodeAgent } from './node-agent.ts'
import type { OwnRecord } from './own-record.ts'
import type { PublicRecord } from './public-record.ts'

/** What an agent consists of beside its fabric. */
export interface AgentState {
  readonly logger: Logger
  readonly configuration: Configuration
  readonly home: Home
  readonly mailStore: MailStore
  readonly passphrase: string | undefined
  readonly settingEffects: SettingEffects | undefined
  readonly memory: PeerMemory
  readonly access: AgentAccess
  readonly log: SecurityLog
  readonly certificates: AgentCertificates
  readonly audit: Auditing | undefined
  readonly clock: Clock
  readonly random: Random
  readonly record: OwnRecord
  readonly publicRecord: PublicRecord
  readonly environment: SessionEnvironment
  readonly binding: KeptBinding | undefined
  readonly mailKeys: MailKeys
  readonly meshTrust: MeshTrust | undefined
  /** Undefined for an agent in a dark domain. */
  readonly underlay: Underlay | undefined
  readonly datagramTransport: DatagramTransport
  readonly features: readonly AnyFeature[]
  readonly isolation: Isolation | undefined
  create(options: CreateAgentOptions): Promise<NodeAgent>
  /** Whether the program keeps the files of the home in a store of its own. */
  readonly hasOwnStore: boolean
  /** Whether the program has given a `policyEngine`. */
  readonly hasOwnEngine: boolean
  /** Makes the program that creates the agent one of its local programs. */
  readonly host: ((agent: AgentCore) => HostingProgram) | undefined
  /** Called when `close` begins, before the features close. */
  onClosing(): void
}

/** Returns members that also reach the other programs of the agent. */
export interface HostingProgram {
  messaging<Members extends Messaging>(inner: Members): Members
  mesh(inner: AgentMesh): AgentMesh
}

/** The mesh and the relay are there before any configured feature opens, but not yet for `attach`. */
interface HostingAgent extends AgentCore {
  readonly network: { readonly relay: AgentRelay | undefined }
  readonly features: Pick<FeatureRunner, 'forgetPeer' | 'offers'>
}

export function featureHost(agent: HostingAgent, state: AgentState): SharedHost {
  const { configuration, home, passphrase, access, clock, random, logger } = state
  const { store, keys, trust, isNew } = home
  // A feature that joins a peer keeps the connection itself, so the daemon is not asked to.
  const memory = { remember: (peer: KnownPeer) => state.memory.remember(peer) }
  const joining = { ...state, fabric: agent.fabric, memory }
  const core = {
    configuration,
    http: httpRules(configuration),
    certificates: state.certificates,
    audit: state.audit,
    environment: state.environment,
    underlay: state.underlay,
    datagramTransport: state.datagramTransport,
    get meshKey() {
      return state.meshTrust?.key
    },
    openTracer: async () =>
      (await import('../traces/open-telemetry.ts')).openTracer({
        url: configuration.traces.url,
        http: httpRules(configuration),
        name: agent.fabric.name,
        clock,
        logger,
      }),
    record: () => state.record.current(),
    publicRecord: () => state.publicRecord.current(),
    renewRecord: () => state.record.settled().then(() => state.record.current()),
    rememberPeer: (peer: AgentId) => rememberPeer(agent, peer),
    withdrawJoinToken: (id: string) => joining.home.tokens.withdraw(id),
    issueJoinToken: (options: JoinTokenOptions) => issueJoinToken(joining, options),
    useJoinToken: (token: string, options: JoinOptions) => join(joining, token, options),
    forgetJoined: async (peer: AgentId) => {
      await trust.lapse(peer)
      await access.postQuantum.pins.remove(peer)
      await agent.fabric.disconnect(peer)
      await state.memory.forget(peer)
    },
    watchJoinSecrets: access.judge.watchJoinSecrets.bind(access.judge),
    shutOut: (peer: AgentId, reason: string) => access.shutOut(peer, reason),
    forgetPeer: async (peer: AgentId) => {
      const { remaining, unchecked } = await agent.features.forgetPeer(peer)
      const left = [...remaining, ...unchecked].map(({ kind }) => kind)
      const hint = `myelin trust remove ${peer}`
      if (left.length > 0) logger.log('warn', 'removal-incomplete', { left: left.join(), hint })
      return unchecked.length === 0
    },
    wouldAdmit: (peer: AgentId) => access.judge.grantOf(peer) !== undefined,
    previewPeer: (peer: AgentId) => {
      const decision = access.judge.preview(peer)
      return { decision, awaitsSession: isUnshown(decision) }
    },
    rememberedPeers: () => state.memory.list().map((one) => one.agent),
    rememberedAddresses: (peer: AgentId) => state.memory.get(peer)?.addresses ?? [],
    admitsNamed: (peer: AgentId) => access.judge.admitsNamed(peer),
    past: access.judge.past,
    checkAnonymousPath: anonymousPathCheck({ ...state, guard: access.guard }),
    authorizeVisitor: access.judge.visitor.bind(access.judge),
    isPinned: (peer: AgentId) => access.judge.postQuantum.pins.get(peer) !== undefined,
    openTlsFiles: async () => {
      const choice = { settings: configuration.tls, hasIdentity: false, hasAuthorities: false }
      return (await import('@myelin/admission/tls-files')).openTlsFiles(state.certificates, choice)
    },
    credentials: new CarriedCredentials(agent.fabric, state.certificates, access.judge),
    openLapseCalls: async (type: string, isParty: (peer: AgentId) => boolean) =>
      new (await import('@myelin/admission/lapse-calls')).LapseCalls({
        type,
        isParty: (peer) => isParty(peer) && !access.judge.isShut(peer),
        fabric: agent.fabric,
        environment: state.environment,
        guard: access.guard,
        judge: access.judge.despiteLapse(),
      }),
    copySources: new Set<() => Promise<readonly StateCopy[]>>(),
    mailKeys: state.mailKeys,
    isolation: state.isolation,
    createAgent: state.create,
    loadInnerSettings: async (sources: InnerSources) =>
      await (await import('../requirements/inner-settings.ts')).loadInnerSettings(sources),
    openKeys: (store: Store) => openAgentKeys({ store, passphrase, random, place: undefined }),
    security: agent.security,
    peerMemory: state.memory,
    topicMemory: agent[topicRecords],
    get offers() {
      return agent.features.offers
    },
    get mesh() {
      return agent.runningMesh
    },
    get relay() {
      return agent.network.relay
    },
  }
  return {
    fabric: agent.fabric,
    home: { path: configuration.home, store, keys, trust, passphrase, isNew },
    isStoreInFolder: configuration.home !== undefined && !state.hasOwnStore,
    settings: configuration,
    clock,
    random,
    logger,
    metrics: agent.metrics,
    judge: access.judge,
    guard: access.guard,
    core: core satisfies PartsOf<BuiltInFeature, 'core'>,
  }
}
