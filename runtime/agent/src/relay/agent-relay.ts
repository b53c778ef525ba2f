// An agent and its relays. It encrypts mail for agents that are away and leaves it with their
// relays, gets its own mail from relays, and keeps mail for others if its settings say so.

import { join } from 'node:path'
import { peerRoomOf, serveCertificates } from '@myelin/admission'
import {
  type Clock,
  type Logger,
  type Metrics,
  packetPayloadBytesMax,
  type Random,
} from '@myelin/base'
import {
  type Fabric,
  fetchFromRelays,
  handOverBy,
  messageLimitText,
  onlyCamouflagedEntry,
  onlyMixesEntry,
  parseRelayAddress,
  registerRelayTypes,
  relayAddressText,
  relayKeepers,
  serveAsRelay,
} from '@myelin/fabric'
import type { HealthLine } from '@myelin/feature'
import type { Home } from '@myelin/home'
import { type AgentId, type PeerRecord, parseAgentId } from '@myelin/identity'
import { MailRelay, MemoryMailStore, PeerRecordStore, sealedPath } from '@myelin/mail'
import { LastingMailStore } from '@myelin/mail/store'
import { splitPeer } from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'
import type { AgentEngine } from './agent-engine.ts'
import { RecipientCheck } from './recipient-check.ts'
import {
  askRelay,
  type CertificateSearch,
  type IntakeSetup,
  learnCertificate,
  openIntake,
  type RelayHost,
  take,
  takeKept,
} from './sealed-intake.ts'

export interface AgentRelayParts extends IntakeSetup {
  readonly configuration: Configuration
  readonly home: Home
  /** Whether the mail store may outlive the agent. */
  readonly isStoreLasting: boolean
  /** Resolves when the agent can authorize senders. It never does if the start fails. */
  readonly started: Promise<true>
  readonly random: Random
  readonly logger: Logger
}

export interface AgentRelay extends AsyncDisposable {
  /** The mail that is kept for others. Undefined if this agent is not a relay. */
  readonly service: MailRelay | undefined
  readonly records: PeerRecordStore
  /** A line about the broker, if there is one. */
  health(): readonly HealthLine[]
  /**
   * Returns the valid record of an agent that may receive mail. Undefined for others, including
   * those that are shut out.
   */
  recordOf(agent: AgentId): PeerRecord | undefined
  /** Says why mail for an agent may not leave by way of others. */
  refusalOf(agent: AgentId): string | undefined
  /** The same without a question that would show whom this agent writes to. */
  quietRefusalOf(agent: AgentId): string | undefined
  /**
   * Accepts encrypted mail into this agent's mailbox, whichever peer has brought it. Returns the
   * fault if it does not.
   */
  take(sealed: Uint8Array, bringer?: AgentId): Promise<string | undefined>
  /** Does the same with mail that has come through mixes. Its receipts take them, too. */
  takeMixed(sealed: Uint8Array): Promise<string | undefined>
}

/** The relays in the settings. */
export function ownRelays({
  relay,
}: Configuration): readonly { agent: AgentId; address: string }[] {
  return relay.use.flatMap((text) => {
    const { address, peer } = splitPeer(text)
    const agent = parseAgentId(peer ?? '')
    return agent.ok ? [{ agent: agent.value, address }] : []
  })
}

/** The relays as they appear in this agent's peer record, so that others leave mail there. */
export function relaysInRecord(configuration: Configuration): readonly string[] {
  return ownRelays(configuration).map(({ agent, address }) =>
    relayAddressText({ relay: agent, address }),
  )
}

/** What senders have to know while this agent is away: how large its mail may be, and how it wants to be reached. */
export function termsInRecord({ limits, mesh, mix, htx }: Configuration): readonly string[] {
  const { messageBytesMax } = limits
  const hasMixes = mesh.isOn && mesh.view === 'full' && mix.isOn
  return [
    ...(messageBytesMax < packetPayloadBytesMax ? [messageLimitText(messageBytesMax)] : []),
    ...(hasMixes && mix.mode === 'strict' ? [onlyMixesEntry] : []),
    ...(htx.isRequired ? [onlyCamouflagedEntry] : []),
  ]
}

export async function openAgentRelay(parts: AgentRelayParts): Promise<AgentRelay> {
  const { agent, configuration, home, clock, random } = parts
  // The book reads its notes only at the start, so a store that ends with the agent needs none.
  const store = parts.isStoreLasting ? parts.mailStore : { note: () => {}, notes: () => new Map() }
  const records = new PeerRecordStore(store, clock, (record) =>
    agent.security.access.judge.accepts(record),
  )
  records.spare(peerRoomOf({ fabric: agent.fabric, trust: home.trust, configuration }))
  agent.fabric.hiding.storedRecord = (id) => records.get(id)
  await using opened = new AsyncDisposableStack()
  const relays = ownRelays(configuration)
  const ids = relays.map((relay) => relay.agent)
  let engine: AgentEngine | undefined
  const askBroker: CertificateSearch = async (id) => {
    if (configuration.relay.engine === undefined) return false
    const broker = engine
    return !broker || (await learnCertificate(agent, id, () => broker.credentialsOf(id)))
  }
  const askKeepers = async (id: AgentId, theirs: readonly AgentId[] = []): Promise<boolean> => {
    const undecided: boolean[] = []
    for (const relay of new Set([...theirs, ...ids]))
      undecided.push(await askRelay(agent, relay, id))
    return (await askBroker(id)) || undecided.includes(true)
  }
  const intake = opened.use(await openIntake(parts, askKeepers))
  registerRelayTypes(agent.fabric)
  opened.use(learnRecords(agent, records))
  // Keepers bring mail at once. Before the stored records and the mesh are there, its senders would be refused.
  const closed = Promise.withResolvers<false>()
  const isStarted = Promise.race([parts.started, closed.promise])
  const whenStarted = async (taking: () => Promise<string | undefined>) =>
    (await isStarted) ? await taking() : 'mail_no_room'
  opened.use(
    fetchFromRelays(agent.fabric, (sealed, relay) =>
      whenStarted(() => takeKept(sealed, relay, intake)),
    ),
  )
  for (const { agent: relay, address } of relays) {
    await trustRelay(agent, relay, clock)
    agent.fabric.learn({ agent: relay, addresses: [address] })
    opened.use(agent.fabric.keep(relay))
  }
  opened.use(
    agent.trust.watch((id, _before, change) => {
      // The other reason for its trust has ended. The next start tries again if this fails.
      if (change === 'lapsed' && ids.includes(id)) trustRelay(agent, id, clock).catch(() => {})
    }),
  )
  const { judge } = agent.security.access
  const recordOf = (id: AgentId) => (judge.isHeld || judge.isShut(id) ? undefined : records.get(id))
  const recipients = (search: (id: AgentId) => Promise<unknown>): RecipientCheck => {
    const changed = (id: AgentId): void => agent.fabric.mailbox.pathsChanged(id)
    return opened.use(new RecipientCheck({ judge, clock, search, changed }))
  }
  const quiet = recipients(async (id) => {
    if (agent.runningMesh?.member(id)?.state !== 'alive' || !judge.awaitsSession(id)) return
    await agent.runningMesh?.introduceAll()
  })
  const inMesh = recipients(async (id) => await agent.runningMesh?.introduce(id))
  const { refusalOf } = recipients(async (id) => {
    const theirs = records
      .get(id)
      ?.addresses.flatMap((text) => parseRelayAddress(text)?.relay ?? [])
    await askKeepers(id, theirs)
    await agent.runningMesh?.introduce(id)
  })
  const path = sealedPath({
    name: 'relay',
    signer: home.keys,
    clock,
    random,
    keepers: relayKeepers({ agent: agent.fabric, book: records, clock, relays: ids }),
    recordOf,
    refusalOf,
  })
  opened.use(agent.fabric.mailbox.addPath(path))
  const brokers =
    configuration.relay.engine === undefined ? undefined : await import('./agent-engine.ts')
  engine = await brokers?.openAgentEngine({
    ...parts,
    records,
    signer: home.keys,
    recordOf,
    refusalOf,
    take: (sealed) => whenStarted(() => take(sealed, { search: askBroker }, intake)),
  })
  opened.use(engine)
  opened.defer(() => closed.resolve(false))
  const service = configuration.relay.isOn ? openService(parts) : undefined
  if (service !== undefined) {
    opened.defer(() => service.close())
    opened.use(serveAsRelay(agent.fabric, service, withoutDomains(agent.fabric, records)))
    opened.use(serveCertificates(agent, 'relay-certificate'))
    readRelay(agent.metrics, service)
  }
  const stack = opened.move()
  return {
    service,
    records,
    health: () => (engine === undefined ? [] : [engine.health()]),
    recordOf,
    refusalOf: inMesh.refusalOf,
    quietRefusalOf: quiet.refusalOf,
    take: (sealed, bringer) => take(sealed, { bringer }, intake),
    takeMixed: (sealed) => take(sealed, { isMixed: true }, intake),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

function openService({ agent, configuration, home, clock, random, logger }: AgentRelayParts) {
  const { home: folder, relay: limits } = configuration
  const store =
    folder === undefined
      ? new MemoryMailStore(random)
      : new LastingMailStore({
          path: join(folder, 'mail', 'relay.db'),
          home: folder,
          clock,
          random,
          logger,
        })
  return new MailRelay({
    signer: home.keys,
    clock,
    logger,
    store,
    limits,
    serves: (id) => {
      const { judge: admission } = agent.security.access
      // Trust by a mesh pass is not stored. Asking for its rights finds the pass in its stored record.
      if (home.trust.get(id) === undefined) admission.grantOf(id)
      return (home.trust.get(id)?.roles.length ?? 0) > 0 && !admission.isShut(id)
    },
    isConnected: (id) => agent.fabric.isConnected(id),
    handOver: handOverBy(agent.fabric),
  })
}

function readRelay(metrics: Metrics, relay: MailRelay): void {
  const total = {
    name: 'myelin_relay_parcels',
    help: 'Parcels of mail for others, by what became of them here.',
    labels: ['event'],
  }
  metrics.read('counter', total, () =>
    Object.entries(relay.counts).map(([event, count]) => [[event], count]),
  )
  const kept = { name: 'myelin_relay_kept', help: 'Parcels that wait here for their recipients.' }
  metrics.read('gauge', kept, () => [[[], relay.use.parcels]])
  const bytes = {
    name: 'myelin_relay_kept_bytes',
    help: 'Bytes of the parcels that wait here.',
    unit: 'bytes',
  }
  metrics.read('gauge', bytes, () => [[[], relay.use.bytes]])
}

/** The relay may keep and deliver mail for this agent. Other rights need another reason, such as a mesh pass. */
async function trustRelay(
  { trust, security }: RelayHost,
  relay: AgentId,
  clock: Clock,
): Promise<void> {
  if (trust.get(relay) !== undefined || security.access.guard.isBlocked(relay)) return
  const addedMs = clock.wallMs()
  await trust.add({ agent: relay, roles: ['relay'], source: 'configuration', addedMs })
}

/** Most visitors of a site have another key at each load, so their records are of no later use. */
function learnRecords(
  { fabric, security }: AgentRelayParts['agent'],
  records: PeerRecordStore,
): Disposable {
  return fabric.watchPeers((event) => {
    if (event.kind !== 'connected' || security.access.visitors.of(event.peer.agent)) return
    const record = fabric.known(event.peer.agent)?.record
    if (record !== undefined) records.learn(record)
  })
}

/** The record of a dark domain would tell the asker that this agent has called it. */
function withoutDomains(
  { hiding }: Fabric,
  records: PeerRecordStore,
): Pick<PeerRecordStore, 'get'> {
  return { get: (id) => (hiding.routeTo(id) === 'dark' ? undefined : records.get(id)) }
}
