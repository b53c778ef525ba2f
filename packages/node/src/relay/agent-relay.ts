// An agent and its relays. It encrypts mail for agents that are away and leaves it with their
// relays, gets its own mail from relays, and keeps mail for others if its settings say so.

import { join } from 'node:path'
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
  judgeOf,
  MailRelay,
  type MailStore,
  MemoryMailStore,
  messageLimitText,
  RecordBook,
  registerRelayTypes,
  relayAddressText,
  relayKeepers,
  type SealedIntakeFault,
  sealedPath,
  serveAsRelay,
  takeSealedMail,
  unwrapMail,
} from '@myelin/fabric'
import type { HealthLine } from '@myelin/feature'
import { isLapse } from '@myelin/guard'
import {
  type AgentId,
  type MailKeys,
  type PeerRecord,
  parseAgentId,
  publicKeyOf,
} from '@myelin/identity'
import { LastingMailStore } from '@myelin/mailbox'
import { splitPeer } from '@myelin/transport'
import { darkTarget, isDarkPeer } from '@myelin/transport/hidden-address'
import type { Configuration } from '../configuration/config-settings.ts'
import type { AgentCore } from '../core.ts'
import type { Home } from '../home/home.ts'
import type { AgentMesh } from '../mesh/agent-mesh.ts'
import { askForCertificate, serveCertificates } from '../mesh/certificate-question.ts'
import type { DeferredParcels } from './deferred-parcels.ts'

/** Faults that no relay can solve. */
const innocent: ReadonlySet<SealedIntakeFault> = new Set([
  'mail_expired',
  'mail_key_unknown',
  'mail_no_room',
  'mail_stranger',
])

export interface RelayHost
  extends Pick<
    AgentCore,
    'access' | 'certificates' | 'fabric' | 'metrics' | 'record' | 'securityLog' | 'trust'
  > {
  readonly mesh: AgentMesh | undefined
}

export interface AgentRelayParts {
  readonly agent: RelayHost
  readonly configuration: Configuration
  readonly home: Home
  readonly mailKeys: MailKeys
  /** The agent's own mailbox, which also stores the records of peers. */
  readonly mailStore: MailStore
  /** Whether the mail store may outlive the agent. */
  readonly isStoreLasting: boolean
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

interface IntakeParts extends AgentRelayParts {
  /** Called for a parcel that lacks only a good certificate of its sender. */
  defer(sender: AgentId, sealed: Uint8Array): Promise<void>
}

export interface AgentRelay extends AsyncDisposable {
  /** The mail that is kept for others. Undefined if this agent is not a relay. */
  readonly service: MailRelay | undefined
  readonly records: RecordBook
  /** A line about the broker, if there is one. */
  health(): readonly HealthLine[]
  /**
   * Returns the valid record of an agent that may receive mail. Undefined for others, including
   * those that are shut out.
   */
  recordOf(agent: AgentId): PeerRecord | undefined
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

/** Prevents others from leaving mail there that this agent cannot get. */
export function limitInRecord({ limits }: Configuration): readonly string[] {
  const { messageBytesMax } = limits
  return messageBytesMax < packetPayloadBytesMax ? [messageLimitText(messageBytesMax)] : []
}

export async function openAgentRelay(parts: AgentRelayParts): Promise<AgentRelay> {
  const { agent, configuration, home, clock, random } = parts
  // The book reads its notes only at the start, so a store that ends with the agent needs none.
  const store = parts.isStoreLasting ? parts.mailStore : { note: () => {}, notes: () => new Map() }
  const records = new RecordBook(store, clock, (record) => agent.access.judge.accepts(record))
  await using opened = new AsyncDisposableStack()
  const intake = opened.use(await openIntake(parts))
  registerRelayTypes(agent.fabric)
  opened.use(learnRecords(agent.fabric, records))
  opened.use(fetchFromRelays(agent.fabric, (sealed, relay) => takeKept(sealed, relay, intake)))
  const relays = ownRelays(configuration)
  for (const { agent: relay, address } of relays) {
    await trustRelay(agent, relay, clock)
    agent.fabric.learn({ agent: relay, addresses: [address] })
    opened.use(agent.fabric.keep(relay))
  }
  const ids = relays.map((relay) => relay.agent)
  const { judge } = agent.access
  const recordOf = (id: AgentId) => (judge.isHeld || judge.isShut(id) ? undefined : records.get(id))
  const path = sealedPath({
    name: 'relay',
    signer: home.keys,
    clock,
    random,
    keepers: relayKeepers({ agent: agent.fabric, book: records, clock, relays: ids }),
    recordOf,
  })
  opened.use(agent.fabric.mailbox.addPath(path))
  const brokers =
    configuration.relay.engine === undefined ? undefined : await import('./agent-engine.ts')
  const engine = await brokers?.openAgentEngine({
    ...parts,
    records,
    signer: home.keys,
    recordOf,
    take: (sealed) => take(sealed, {}, intake),
  })
  opened.use(engine)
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
    serves: (id) => home.trust.get(id) !== undefined && !agent.access.judge.isShut(id),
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

/** The relay may keep and deliver mail for this agent, and do nothing else. */
async function trustRelay(
  { trust, access }: RelayHost,
  relay: AgentId,
  clock: Clock,
): Promise<void> {
  if (trust.get(relay) !== undefined || access.guard.isBlocked(relay)) return
  const addedMs = clock.wallMs()
  await trust.add({ agent: relay, roles: ['relay'], source: 'configuration', addedMs })
}

function learnRecords(fabric: Fabric, records: RecordBook): Disposable {
  return fabric.watchPeers((event) => {
    const record = event.kind === 'connected' ? fabric.known(event.peer.agent)?.record : undefined
    if (record !== undefined) records.learn(record)
  })
}

/**
 * The record of a dark domain would tell the asker that this agent has called it. A stored one shows
 * by its address whose it is, also after a restart.
 */
function withoutDomains(fabric: Fabric, records: RecordBook): Pick<RecordBook, 'get'> {
  return {
    get(id) {
      const record = records.get(id)
      const hasDarkAddress = record?.addresses.some((address) => darkTarget(address) !== undefined)
      return hasDarkAddress === true || isDarkPeer(fabric, id) ? undefined : record
    },
  }
}

/** The relay has seen the newest certificate of the agent that left mail there. */
async function askRelay(agent: RelayHost, peer: AgentId, about: AgentId): Promise<void> {
  const { judge } = agent.access
  const judgement = judge.of(about)
  if (judgement.isAdmitted || judgement.step !== 'certificate') return
  const credentials = await askForCertificate(agent.fabric, 'relay-certificate', { peer, about })
  if (credentials !== undefined) judge.learnCredentials(about, credentials)
}

/** Few agents ever defer a parcel, so that code is loaded with the first one. */
async function openIntake(parts: AgentRelayParts): Promise<IntakeParts & AsyncDisposable> {
  const { agent, mailStore: store, clock } = parts
  let deferred: Promise<DeferredParcels> | undefined
  const retake = async (sealed: Uint8Array): Promise<boolean> => {
    let isDeferred = false
    const defer = async (): Promise<void> => {
      isDeferred = true
    }
    return (await take(sealed, {}, { ...parts, defer })) !== 'mail_no_room' && !isDeferred
  }
  const open = async (): Promise<DeferredParcels> => {
    const { DeferredParcels } = await import('./deferred-parcels.ts')
    const awaitsCertificate = (sender: AgentId): boolean => lacksCertificate(agent, sender)
    return new DeferredParcels({ store, clock, awaitsCertificate, take: retake })
  }
  const opened = (): Promise<DeferredParcels> => {
    deferred ??= open().catch((error) => {
      deferred = undefined
      throw error
    })
    return deferred
  }
  if (store.notes('deferred/').size > 0) await opened()
  return {
    ...parts,
    defer: async (sender, sealed) => (await opened()).add(sender, sealed),
    [Symbol.asyncDispose]: async () => (await deferred)?.[Symbol.dispose](),
  }
}

/** Strangers lack a certificate too, and must not take up room. */
function lacksCertificate({ access, trust }: RelayHost, sender: AgentId): boolean {
  const judged = access.judge.of(sender)
  if (judged.isAdmitted) return false
  if (judged.reason === 'certificate_missing') return trust.get(sender) !== undefined
  return isLapse(judged.reason)
}

function takeKept(sealed: Uint8Array, relay: AgentId, parts: IntakeParts) {
  const { agent, mailKeys: keys, clock } = parts
  const self = publicKeyOf(agent.fabric.id)
  const inner = unwrapMail(sealed, { self, keys, nowMs: clock.wallMs() })
  // The relay must not be asked about the sender of mail that has come through mixes.
  return take(inner ?? sealed, inner === undefined ? { bringer: relay } : { isMixed: true }, parts)
}

/** The clock or the authority is then the likely cause if a sender's certificate seems bad, too. */
function hasOwnLapse({ certificates: { peers, credentials }, fabric }: RelayHost): boolean {
  const judged = credentials && peers?.judge(fabric.id, credentials)
  return judged?.isValid === false && isLapse(judged.refusal.reason)
}

async function take(
  sealed: Uint8Array,
  {
    bringer,
    isMixed = false,
  }: { readonly bringer?: AgentId | undefined; readonly isMixed?: boolean },
  { agent, mailKeys: keys, clock, defer }: IntakeParts,
): Promise<string | undefined> {
  const { securityLog } = agent
  const { mailbox, id: self } = agent.fabric
  const { guard, judge } = agent.access
  // Its keeper brings it again.
  if (judge.isHeld) return 'mail_no_room'
  let stranger: AgentId | undefined
  const gateOf = (from: AgentId, isAnswer: boolean, isLast: boolean) => {
    const gate = judge.gateOf(from)
    if (gate !== undefined) return gate
    stranger = from
    if (!isLast || !mailbox.hasWrittenTo(from) || judge.isShut(from)) return undefined
    // Refused mail is deleted. If its sender lacked only a certificate, it may send the mail again
    // when that is known.
    const judgement = judge.of(from)
    const isUnproved = !judgement.isAdmitted && judgement.step === 'certificate'
    // An agent to which we have sent mail may answer with receipts, and with nothing else.
    return isUnproved && !isAnswer ? undefined : guard.gate(from, { roles: [] })
  }
  const attempt = (isLast: boolean) =>
    takeSealedMail(sealed, {
      self,
      keys,
      clock,
      mailbox,
      judgeOf: (from, isAnswer) => {
        const gate = gateOf(from, isAnswer, isLast)
        // A receipt that took another path would show whose mail it was.
        if (gate !== undefined && isMixed) mailbox.answerBy(from, 'mix')
        return gate && judgeOf(gate)
      },
    })
  let taken = await attempt(false)
  if (stranger !== undefined) {
    // If we have not met an agent, or not recently, others have its record and certificate.
    await agent.mesh?.introduce(stranger)
    if (bringer !== undefined) await askRelay(agent, bringer, stranger)
    taken = await attempt(true)
  }
  if (taken.ok) return undefined
  // Keepers of every version bring a parcel again after this fault, and delete it after any other.
  if (taken.fault === 'mail_stranger' && hasOwnLapse(agent)) return 'mail_no_room'
  // Receipts for mail from mixes have to take mixes, which a stored parcel would not show.
  if (taken.fault === 'mail_stranger' && !isMixed && stranger && lacksCertificate(agent, stranger))
    await defer(stranger, sealed)
  if (!innocent.has(taken.fault)) {
    const [kind, severity] = ['relay-mail-invalid', 'warning'] as const
    securityLog.record({ kind, severity, agent: bringer, detail: taken.fault })
  }
  return taken.fault
}
