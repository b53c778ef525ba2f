// What an agent has before it speaks to others: its home, certificates, permissions and record. Everything is closed with the
// agent, in reverse order.

import {
  type AgentAccess,
  AgentCertificates,
  type Delegator,
  type MeshTrust,
  openAgentAccess,
  openMeshTrust,
  peerRoomOf,
} from '@myelin/admission'
import type { Auditing } from '@myelin/audit'
import { openAgentAudit } from '@myelin/audit'
import type { Clock, Logger, Random } from '@myelin/base'
import { httpRules } from '@myelin/config'
import { isolationFileName, NodeError } from '@myelin/feature'
import type { SecurityLog } from '@myelin/guard'
import {
  claimHome,
  type Home,
  type KeptBinding,
  keepBinding,
  openHome,
  openHybridKey,
  openPostQuantumKey,
  PeerMemory,
} from '@myelin/home'
import {
  MailKeys,
  type P256Companion,
  prepareP256Companion,
  type SigningKey,
} from '@myelin/identity'
import type { MailStore } from '@myelin/mail'
import { withUrlPath } from '@myelin/transport/url-path'
import { builtInMessageTypes, type MessageTypes } from '@myelin/wire'
import type { Configuration } from '../configuration/config-settings.ts'
import { featureList } from '../features/feature-list.ts'
import type { SettingEffects } from '../health/setting-effects.ts'
import { openMailStore } from '../mailbox/agent-mail-store.ts'
import { relaysInRecord, termsInRecord } from '../relay/agent-relay.ts'
import type { configurationOf } from './agent-options.ts'
import { addTrust, endFormerPeers } from './agent-peers.ts'
import type { ConfiguredAgent } from './configured-agent.ts'
import type { CreateAgentOptions } from './create-options.ts'
import { OwnRecord, type OwnRecordParts } from './own-record.ts'
import { isPlainAgent } from './protections.ts'
import { PublicRecord } from './public-record.ts'

/** What every step of creating an agent works with. */
export interface Creation extends ReturnType<typeof configurationOf> {
  readonly options: CreateAgentOptions
  /** A requirement of the home that this start cannot meet. */
  readonly unmet: string | undefined
  /** Whether to wait a moment for a required audit log that another process has. */
  readonly waitsForAudit: boolean
  /** The agent of one call or task. It may run beside the agent of its home, and beside other commands. */
  readonly isCommand: boolean
  /** The agent whose certificate that of a task shows. */
  readonly delegator?: Delegator | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: SecurityLog
  readonly opened: AsyncDisposableStack
  /** The agent that is being created. It is called only once others can reach it. */
  agent(): ConfiguredAgent
}

export interface Belongings {
  readonly home: Home
  readonly certificates: AgentCertificates
  readonly memory: PeerMemory
  readonly meshTrust: MeshTrust | undefined
  readonly audit: Auditing | undefined
  readonly access: AgentAccess
  readonly types: MessageTypes
  readonly mailKeys: MailKeys
  readonly mailStore: MailStore
  readonly record: OwnRecord
  readonly publicRecord: PublicRecord
  /** Its key for peers in FIPS mode; undefined if it runs in that mode itself. */
  readonly companion: (() => P256Companion) | undefined
  /** Undefined without a post-quantum key. */
  readonly binding: KeptBinding | undefined
}

export async function openBelongings(creation: Creation): Promise<Belongings> {
  const { configuration, options, clock, random, logger, log, opened, meshKey } = creation
  const home = await openAgentHome(creation)
  if (configuration.home !== undefined && options.store === undefined && !creation.isCommand)
    opened.use(claimHome(configuration.home))
  const { passphrase } = options
  if (passphrase !== undefined && !creation.isCommand) {
    const { encryptHome } = await import('@myelin/home/home-encryption')
    const folder = options.store === undefined ? configuration.home : undefined
    const stores = featureList(options.features).flatMap((feature) => feature.stores ?? [])
    if (await encryptHome({ store: home.store, folder, stores, passphrase, random }))
      logger.log('info', 'home-encrypted', { reason: 'each later start needs this passphrase' })
  }
  const certificates = opened.use(
    await AgentCertificates.open({
      ...creation,
      settings: configuration.certificates,
      http: httpRules(configuration),
      material: creation.certificateMaterial,
      home,
    }),
  )
  const memory = await PeerMemory.open(home.store)
  opened.defer(() => memory.settled())
  const room = () => peerRoomOf(creation.agent())
  const meshTrust = await openMeshTrust({
    configuration,
    text: meshKey,
    home,
    clock,
    random,
    log,
    room,
  })
  if (meshTrust !== undefined) opened.use(meshTrust)
  const types = builtInMessageTypes()
  const { keys, store } = home
  const audit = await openAgentAudit({ ...creation, keys, store })
  opened.defer(() => audit?.close())
  const access = await openAgentAccess({
    configuration,
    home,
    clock,
    random,
    logger,
    log,
    types,
    certificates,
    meshTrust,
    audit,
    unmet: creation.unmet,
    policy: options.policy,
    engine: options.policyEngine,
    objectionsTo: async (current: Configuration, changed) =>
      (await import('../health/void-settings/void-settings.ts')).objectionsToRules(
        current,
        changed,
      ),
    recordOf: (id) => {
      const agent = creation.agent()
      return agent.fabric.known(id)?.record ?? agent.network.relay?.records.get(id)
    },
    vouch: (id) => creation.agent().features.vouch(id),
  })
  opened.defer(() => access.close())
  const { guard } = access
  const { trust = [] } = options
  const { pins } = access.postQuantum
  if (!creation.isCommand) await endFormerPeers(home.trust, configuration)
  await addTrust({ trust: home.trust, pins, guard, clock, logger }, trust, configuration.peers)
  const mailKeys = opened.use(await MailKeys.open(keys, { store, random }, clock.wallMs()))
  const mailStore = options.mailStore ?? openMailStore({ configuration, random, logger, clock })
  const location = { store, random, passphrase }
  const hybridKey = await openHybridKey(location, configuration.keys.hybridRecords)
  const recordParts = recordPartsOf(creation, { home, mailKeys, meshTrust }, hybridKey)
  const record = new OwnRecord(recordParts)
  const postQuantumKey = await openPostQuantumKey(location, configuration.keys.postQuantum)
  const binding = postQuantumKey && opened.use(await keepBinding(home, postQuantumKey, creation))
  return {
    binding,
    home,
    certificates,
    memory,
    meshTrust,
    audit,
    access,
    types,
    mailKeys,
    mailStore,
    record,
    publicRecord: new PublicRecord(record, recordParts),
    companion: configuration.crypto?.isFips
      ? undefined
      : await prepareP256Companion(keys, random, hybridKey),
  }
}

/** Undefined in a dark domain, and for an agent with only a name and addresses, which loads none of that code. */
export async function settingEffectsOf(
  { configuration, options, home, access }: Creation & Belongings,
  logger: Logger | undefined,
): Promise<SettingEffects | undefined> {
  if (isPlainAgent(options) || options.isolation !== undefined) return undefined
  const { SettingEffects } = await import('../health/setting-effects.ts')
  return await SettingEffects.open({ configuration, options, home, guard: access.guard, logger })
}

async function openAgentHome({ configuration, options, random, opened }: Creation): Promise<Home> {
  const home = await openHome({
    path: configuration.home,
    passphrase: options.passphrase,
    random,
    store: options.store,
    place: configuration.keys,
    http: httpRules(configuration),
  })
  opened.defer(() => home.close())
  await requireIsolation(home, options.isolation !== undefined)
  return home
}

/** Over any other transport, the agent of a dark domain would show where it is. */
async function requireIsolation({ store }: Home, isIsolated: boolean): Promise<void> {
  if (isIsolated || (await store.get(isolationFileName)) === undefined) return
  const message = 'this home belongs to a dark domain; start the agent that carries it instead'
  throw new NodeError('NODE_HOME', message, { kind: 'usage' })
}

function recordPartsOf(
  { configuration, options, clock, logger, agent }: Creation,
  { home, mailKeys, meshTrust }: Pick<Belongings, 'home' | 'mailKeys' | 'meshTrust'>,
  hybridKey: SigningKey | undefined,
): OwnRecordParts {
  return {
    keys: home.keys,
    hybridKey,
    clock,
    logger,
    name: configuration.name,
    isHidden: options.isolation !== undefined,
    addresses: () => [
      ...termsInRecord(configuration),
      ...relaysInRecord(configuration),
      ...withUrlPath(
        [...configuration.announce, ...agent().addresses],
        configuration.websocket.path,
      ),
    ],
    mailKeys: configuration.crypto?.isFips ? undefined : mailKeys,
    pass: meshTrust && ((expiresMs) => meshTrust.pass(expiresMs)),
    passKey: meshTrust && (() => meshTrust.key),
  }
}
