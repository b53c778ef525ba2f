// The composition root of one agent: wires identity, session, guard, transport and fabric by a configuration.

import type { CreateAgentOptions, NodeAgent, SettingsOf, Start } from '@myelin/agent'
import {
  agentDatagrams,
  agentTransports,
  avoidingHoles,
  type Belongings,
  ConfiguredAgent,
  type Creation,
  checkCamouflage,
  checkFipsMode,
  configurationOf,
  containFaults,
  environmentOf,
  featureList,
  Introductions,
  openAgentLibp2p,
  openBelongings,
  schemesOf,
  settingEffectsOf,
  startAgent,
  startOf,
  transportsOf,
  watchRemovals,
  withProtections,
} from '@myelin/agent'
import { isAuditInUse } from '@myelin/audit'
import { proxyOfUnknownCaller, silentLogger } from '@myelin/base'
import { exceptionPrinter } from '@myelin/base/exceptions'
import { collectionVeto, systemClock, systemRandom } from '@myelin/base/system'
import type { ConfiguredLogger } from '@myelin/config'
import { explicitValue, poolOfView } from '@myelin/config'
import { type FabricParts, Tunnels } from '@myelin/fabric'
import type { AnyFeature, Group, GroupMembers, PartialValueOf } from '@myelin/feature'
import { migrateHome } from '@myelin/home'
import type { AgentId } from '@myelin/identity'
import type { Candidate, SessionEnvironment } from '@myelin/session'
import { pollingVeto, transports } from '@myelin/transport'

type SettingsFor<Features extends readonly AnyFeature[]> = PartialValueOf<
  Group<Extract<SettingsOf<Features[number]>, GroupMembers>>
>

/**
 * Creates an agent with features of your own, whose settings stand beside the others.
 *
 * @see docs/guides/programs/writing-a-feature.md
 * @experimental The design of features of your own is not settled.
 */
export function createAgent<const Features extends readonly AnyFeature[]>(
  options: CreateAgentOptions & { readonly features: Features } & NoInfer<SettingsFor<Features>>,
): Promise<NodeAgent>
/**
 * Creates an agent, which listens when this resolves. Without `home`, its keys live as long as the
 * process. Throws `NODE_CONFIGURATION` with all faults at once.
 *
 * @see docs/reference/api.md
 */
export function createAgent(options?: CreateAgentOptions): Promise<NodeAgent>
export async function createAgent(options: CreateAgentOptions = {}): Promise<NodeAgent> {
  return await compose(await startOf(options), { isStart: true })
}

/**
 * The agent of a command that runs one task, such as a training, perhaps beside the agent of its home.
 * It shows the certificate of its `delegator`.
 */
export async function createAgentForTask(
  options: CreateAgentOptions,
  delegator?: Creation['delegator'],
): Promise<NodeAgent> {
  return await compose(await startOf(options), { isStart: true, isCommand: true, delegator })
}

/** The agent of a command that opens a home for one call. The home does not remember its options. */
export async function createAgentForOneCall(options: CreateAgentOptions): Promise<NodeAgent> {
  const start = await startOf(options, { isForOneCall: true })
  return await compose(start).catch((error) => {
    if (!isAuditInUse(error)) throw error
    // The owner must be able to remove a peer while a program runs the agent.
    const unmet = 'audit.mode is required, and another process has the log'
    return compose({ ...start, options: { ...start.options, audit: {} }, unmet })
  })
}

async function compose(
  start: Start<CreateAgentOptions>,
  {
    isStart = false,
    isCommand = !isStart,
    delegator,
  }: { isStart?: boolean; isCommand?: boolean } & Pick<Creation, 'delegator'> = {},
): Promise<NodeAgent> {
  const loaded = configurationOf(start.options)
  checkCamouflage(loaded.configuration)
  const { options, unmet, remember } = await withProtections(start, loaded.configuration, {
    isStart,
    isCommand,
  })
  const settings = { ...loaded, unmet, waitsForAudit: isStart, isCommand, delegator }
  const { passphrase, random = systemRandom } = options
  // If anything fails from here on, nothing stays open.
  await using opened = new AsyncDisposableStack()
  if (!settings.configuration.limits.tuneGarbageCollection) opened.use(collectionVeto.raise())
  if (!settings.configuration.session.polling) opened.use(pollingVeto.raise())
  const chosen =
    options.logger ?? (options.log && opened.use(await openLog(settings.configuration)).logger)
  const logger = chosen ?? exceptionPrinter(systemClock)
  const isHeard = chosen !== undefined && chosen !== silentLogger
  const { clock, log } = containFaults(options.clock ?? systemClock, logger, isHeard)
  const { cipher } = options
  checkFipsMode(settings.configuration.crypto.isFips, { random, cipher })
  const schemes = await schemesOf(settings.configuration, { cipher })
  const creation = { ...settings, options, clock, random, logger, log, opened, agent: () => agent }
  const belongings = await openBelongings(creation)
  const settingEffects = await settingEffectsOf({ ...creation, ...belongings }, chosen)
  const admits = (address: string): boolean => {
    const proxy = proxyOfUnknownCaller(address)
    if (proxy !== undefined) settingEffects?.noteUnknownCaller(proxy)
    return belongings.access.guard.admitsAddress(address)
  }
  const libp2p = opened.use(
    await openAgentLibp2p({ ...creation, ...belongings, passphrase, admits }),
  )
  const { judge } = belongings.access
  const environment = environmentOf({ ...creation, ...belongings, judge, schemes })
  opened.defer(() => environment.resumptions?.clear())
  const introductions = new Introductions({
    agent: () => agent,
    isBlocked: (id) => belongings.access.guard.isBlocked(id),
    clock,
    logger,
  })
  const { isolation } = options
  const datagrams = options.datagramTransport ?? agentDatagrams(settings.configuration, logger)
  const own =
    isolation === undefined ? agentTransports({ ...creation, ...belongings, admits }) : undefined
  const openTransports = () => [
    ...(options.transports ?? []),
    ...(own?.transports ?? []),
    ...transportsOf(libp2p),
    new Tunnels({
      clock,
      logger,
      agent: () => agent.fabric,
      findRoute: (to) => agent.runningMesh?.bounded?.locate(to),
      route: avoidingHoles(
        () => agent.fabric,
        (...tunnel) => {
          const next = agent.features.route(...tunnel) ?? agent.mesh?.topology.next(...tunnel)
          return next === 'none' ? undefined : next
        },
      ),
    }),
  ]
  const ways = isolation === undefined ? openTransports() : []
  const parts: FabricParts = {
    ...fabricParts(creation, belongings, environment),
    datagramTransport: {
      kind: 'datagram',
      name: datagrams.name,
      handles: (address) => datagrams.handles(address),
      bind: (address) => (agent.features.datagramTransport ?? datagrams).bind(address),
    },
    takeIntroductions: (id, payload) => introductions.take(id, payload),
    transport: transports(ways),
  }
  // The door closes after the fabric, so that attached programs can answer during the drain.
  const hosting = options.control
    ? opened.use(new (await import('@myelin/daemon/own-control')).OwnControl({ clock, logger }))
    : undefined
  const state = {
    ...creation,
    ...belongings,
    passphrase,
    settingEffects,
    environment,
    underlay: own?.underlay,
    datagramTransport: datagrams,
    features: featureList(options.features),
    isolation,
    create: createAgent,
    hasOwnStore: options.store !== undefined,
    hasOwnEngine: options.policyEngine !== undefined,
    host: hosting?.host,
    onClosing: (): void => hosting?.closing(),
  }
  // From here on the agent closes what was opened.
  const agent: ConfiguredAgent = new ConfiguredAgent(parts, state, opened.move())
  agent.network.libp2p = libp2p
  belongings.access.watch(agent.fabric)
  const release = agent.fabric.earlyArrivals.hold()
  try {
    // The features add the members that its class lacks.
    const named = agent as ConfiguredAgent & NodeAgent
    const isRemoved = (id: AgentId) => belongings.access.isRemoved(id)
    agent.use(
      watchRemovals({ box: named.mail.box, trust: belongings.home.trust, isRemoved, logger }),
    )
    const folder = creation.options.store === undefined ? creation.configuration.home : undefined
    await migrateHome({ ...belongings.home, folder, logger }, (found) =>
      agent.features.migrate(found),
    )
    await agent.features.attach(agent)
    const { isolated } = agent.features
    if (isolation === undefined) ways.push(...agent.features.transports)
    else if (isolated !== undefined) ways.push(isolated.transport)
    await remember(logger)
    if (isStart) await settingEffects?.warn()
    await startAgent({ creation, belongings, introductions, named })
    await hosting?.open(named)
    // A tick runs after all promise callbacks, so the lines behind the caller's `await` come first.
    process.nextTick(release)
    return named
  } catch (error) {
    release()
    await agent.close({ drainMs: 0 })
    throw error
  }
}

/** Standard output belongs to the program. */
async function openLog(configuration: Creation['configuration']): Promise<ConfiguredLogger> {
  const { configureLogger } = await import('@myelin/config/log-setup')
  return configureLogger(configuration, { stdout: process.stderr, stderr: process.stderr })
}

function fabricParts(
  { configuration, log, agent }: Creation,
  { home, access, types, mailStore, memory }: Belongings,
  environment: SessionEnvironment,
): Omit<FabricParts, 'transport'> {
  const { guard, judge } = access
  const { sessionsMax, handshakesPendingMax } = configuration.limits
  const { circuitFailuresMax, circuitOpenMs, ...pool } = configuration.pool
  const isNew = ({ peer }: Candidate) =>
    home.trust.get(peer.agent) === undefined && memory.get(peer.agent) === undefined
  return {
    name: configuration.name,
    environment,
    guard,
    admit: (candidate, isFull) =>
      judge.admit(
        candidate,
        isFull || (isNew(candidate) && agent().fabric.shedding.refusesStranger()),
      ),
    gateOfAbsent: (id) => home.trust.get(id) && judge.gateOfRecipient(id),
    isStillAdmitted: (session) => judge.review(session) === undefined,
    takeToken: (id, token) => judge.takeToken(id, token),
    log,
    types,
    isCamouflaged: configuration.htx.isRequired,
    sessionsMax,
    handshakesPendingMax,
    datagramBytesMax: configuration.udp.datagramBytesMax,
    pool: {
      ...pool,
      ...poolOfView(configuration),
      roundTripMsMax: explicitValue(configuration.pool, 'roundTripMsMax'),
    },
    circuits: { failuresMax: circuitFailuresMax, openMs: circuitOpenMs },
    delivery: { ...configuration.delivery, ttlMs: explicitValue(configuration.delivery, 'ttlMs') },
    requestTimeoutMs: explicitValue(configuration.request, 'timeoutMs'),
    mail: {
      signer: home.keys,
      store: mailStore,
      options: configuration.mailbox,
      gateOf: (id) => judge.gateOf(id),
      isShut: (id) => judge.isShut(id),
      isRemoved: (id) => access.isRemoved(id),
    },
  }
}
