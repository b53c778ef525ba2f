// An agent as a service: its listeners, its peers, its door, its log and its orderly end.
// The calling process handles signals and exit codes.

import type {
  BuiltInFeature,
  Configuration,
  CreateAgentOptions,
  NodeAgent,
  PartsOf,
} from '@myelin/agent'
import {
  addTrust,
  coreOf,
  endFormerPeers,
  learnAddress,
  peersOf,
  runnerOf,
  settingEffects,
  startOf,
  stopReturningTo,
} from '@myelin/agent'
import { type Clock, type Logger, MyelinError, type Random } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { systemClock, systemRandom } from '@myelin/base/system'
import { explicitValue } from '@myelin/config'
import { type Handler, type Received, reply } from '@myelin/fabric'
import { forPeersOnly } from '@myelin/fabric/local'
import { type AnyFeature, NodeError } from '@myelin/feature'
import type { MetricsServer } from '@myelin/gateway'
import type { AgentId } from '@myelin/identity'
import { connectControl } from '../control/control-client.ts'
import { ControlListeners, type NamedMessage } from '../control/control-listeners.ts'
import type { ReloadOutcome } from '../control/control-results.ts'
import { PeerKeeper } from '../control/peer-keeper.ts'
import type { Door } from '../door/door.ts'
import { daemonRuns, serveHome } from '../door/serve-home.ts'
import { featureDaemon, type InnerDaemon, type OwnDaemon } from './feature-daemon.ts'
import { openMetrics } from './metrics-service.ts'
import { compareSettings } from './reload.ts'

export interface DaemonOptions {
  readonly configuration: Configuration
  /** The folder with the agent's keys and state, and the socket of its door. */
  readonly home: string
  readonly passphrase?: string | undefined
  /** Features of your own. Pass them to `loadConfiguration` too, if they have settings. */
  readonly features?: readonly AnyFeature[] | undefined
  readonly logger: Logger
  readonly clock?: Clock
  readonly random?: Random
  /**
   * Called before the agent listens, to add handlers. Without handlers of its own, `echo` and
   * `ping` are answered.
   */
  readonly prepare?: (agent: NodeAgent) => void
  /**
   * Shows a message that nothing else handles. The message then counts as handled. If it returns a
   * promise, the sender waits for it.
   */
  readonly show?: ((message: NamedMessage) => unknown) | undefined
  /** Creates the agent instead of `createAgent`. */
  readonly create?: (options: CreateAgentOptions) => Promise<NodeAgent>
  /** Reads the configuration again, for `reload`. If it rejects, nothing changes. */
  readonly readAgain?: () => Promise<Configuration>
  /** Called for `myelin down`. It has to close the daemon and end the process. Without it, that command is refused. */
  readonly stop?: () => void
  /** The file that `logger` writes to, for `myelin logs`, if `log.file` does not name it. */
  readonly logFile?: string | undefined
}

export interface Daemon extends AsyncDisposable {
  readonly agent: NodeAgent
  /** The door for commands and programs (spec/sdk-protocol.md). */
  readonly door: Door
  /**
   * Applies the settings that can change at run time, and returns those that cannot. Throws
   * `NODE_CONFIGURATION` without `readAgain`, and if a setting of security would have no effect.
   */
  reload(): Promise<ReloadOutcome>
  /**
   * Accepts no new peers, finishes open work within `shutdown.drainMs` and ends the sessions. A
   * second call waits for the first.
   */
  close(): Promise<void>
}

const daemonRules: OptionRules<DaemonOptions> = {
  configuration: is.object,
  home: is.text,
  passphrase: is.text,
  features: is.list,
  logger: is.object,
  clock: is.object,
  random: is.object,
  prepare: is.callback,
  show: is.callback,
  create: is.callback,
  readAgain: is.callback,
  stop: is.callback,
  logFile: is.text,
}

/** `createAgent` makes the agent, unless the options name another function. */
export async function runDaemon(
  options: DaemonOptions,
  createAgent: NonNullable<DaemonOptions['create']>,
): Promise<Daemon> {
  checkOptions('startDaemon', options, daemonRules)
  const { configuration, home, passphrase, logger } = options
  const { clock = systemClock, random = systemRandom } = options
  await requireFree(home)
  let listeners: ControlListeners | undefined
  const { create = createAgent } = options
  const agent = await create({
    ...configuration,
    home,
    passphrase,
    logger,
    clock,
    random,
    features: options.features,
    prepare: (created) => {
      options.prepare?.(created)
      listeners = answerUsualTypes(created, options.show)
    },
  })
  const keeper = new PeerKeeper({ agent: agent.sessions, logger })
  const reload = reloader({ ...options, agent, keeper, clock })
  let door: Door
  let services: AsyncDisposable | undefined
  let metrics: MetricsServer | undefined
  const started = Promise.withResolvers<void>()
  const shared = { passphrase, clock, random, logger }
  const startInside = (inner: InnerDaemon) =>
    runDaemon({ ...shared, ...inner } as DaemonOptions, createAgent)
  const own: OwnDaemon = { home, started: started.promise, startInside }
  try {
    metrics = await openMetrics(agent, logger)
    services = await runnerOf(agent).serve({
      ...featureDaemon(agent, clock, keeper),
      ...own,
    } satisfies PartsOf<BuiltInFeature, 'daemon'>)
    door = await serveHome(agent, {
      home,
      logger,
      clock,
      keeper,
      reload,
      stop: options.stop,
      logFile: options.logFile,
      ...(listeners && { listeners }),
    })
  } catch (error) {
    await metrics?.close()
    await services?.[Symbol.asyncDispose]()
    await agent.close({ drainMs: 0 })
    throw error
  }
  await coreOf(agent)[settingEffects]?.warn({ isServer: true })
  const { id, name, addresses } = agent
  logger.log('info', 'agent-started', { agent: id, name, addresses, pid: process.pid })
  for (const peer of peersToKeep(agent)) keeper.keep(peer)
  started.resolve()
  let closing: Promise<void> | undefined
  const close = () => {
    closing ??= shutDown({
      agent,
      keeper,
      door,
      metrics,
      services,
      logger,
    })
    return closing
  }
  return { agent, door, reload, close, [Symbol.asyncDispose]: close }
}

interface ReloadParts
  extends Pick<DaemonOptions, 'configuration' | 'features' | 'home' | 'readAgain'> {
  readonly agent: NodeAgent
  readonly keeper: PeerKeeper
  readonly logger: Logger
  readonly clock: Clock
}

function reloader(parts: ReloadParts): () => Promise<ReloadOutcome> {
  const { agent, keeper, logger, clock, readAgain } = parts
  let { configuration } = parts
  return async () => {
    if (readAgain === undefined) {
      const message = 'this agent has no configuration file to read again; restart it instead'
      throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
    }
    const next = await readAgain()
    const outcome = compareSettings(configuration, next, parts.features)
    const start = await startOf({ ...next, home: parts.home, features: parts.features })
    const { refuseWaitingProtections } = await import('@myelin/agent/waiting-settings')
    const { requireProtections } = await import('@myelin/agent/void-settings')
    refuseWaitingProtections(compareSettings(parts.configuration, next, parts.features).waiting)
    await requireProtections(start.options, { features: parts.features })
    await coreOf(agent).security.access.adopt(start.options)
    await start.remember(logger)
    const [before, after] = [peersOf(configuration.peers), peersOf(next.peers)]
    const { trust } = agent
    const { guard } = agent.security.access
    const { pins } = coreOf(agent).security.access.postQuantum
    await endFormerPeers(trust, { peers: next.peers, relay: agent.configuration.relay })
    await addTrust({ trust, pins, guard, clock, logger }, [], next.peers)
    for (const address of next.peers) learnAddress(agent.sessions, address)
    for (const peer of before) {
      if (after.has(peer)) continue
      keeper.drop(peer)
      stopReturningTo(agent, peer)
    }
    for (const peer of after) if (peer !== agent.id) keeper.keep(peer)
    configuration = next
    await coreOf(agent)[settingEffects]?.reloaded(next)
    logger.log('info', 'settings-changed', { ...outcome })
    return outcome
  }
}

interface RunningParts {
  readonly agent: NodeAgent
  readonly keeper: PeerKeeper
  readonly door: Door
  readonly metrics: MetricsServer | undefined
  readonly services: AsyncDisposable | undefined
  readonly logger: Logger
}

async function shutDown(parts: RunningParts): Promise<void> {
  const { agent, keeper, door, metrics, logger } = parts
  const { drainMs } = agent.configuration.shutdown
  logger.log('info', 'agent-stopping', { agent: agent.id, sessions: agent.peers().length, drainMs })
  keeper.close()
  door.closing()
  await parts.services?.[Symbol.asyncDispose]()
  await agent.close({ drainMs: explicitValue(agent.configuration.shutdown, 'drainMs') })
  await door[Symbol.asyncDispose]()
  await metrics?.close()
  logger.log('info', 'agent-stopped', { agent: agent.id, ...agent.stats().traffic })
}

/** The configured peers, and those whose swarm was joined with a token, and no others. */
function peersToKeep(agent: NodeAgent): ReadonlySet<AgentId> {
  const configured = peersOf(agent.configuration.peers)
  const joined = coreOf(agent)
    .peerMemory.list()
    .flatMap((peer) => (peer.isJoined ? [peer.agent] : []))
  const isTrusted = (peer: AgentId) => peer !== agent.id && agent.trust.get(peer) !== undefined
  return new Set([...configured, ...joined].filter(isTrusted))
}

/** Answers echo and ping, which listeners receive too, and gives listeners the messages that have no handler. */
export function answerUsualTypes(agent: NodeAgent, show?: DaemonOptions['show']): ControlListeners {
  const listeners = new ControlListeners(agent, show)
  const answer = <Answer>(message: Received, value: Answer) =>
    listeners.offer(message)?.then(() => value) ?? value
  addUnlessThere(agent, 'echo', (message) => answer(message, message.payload))
  addUnlessThere(agent, 'ping', (message) =>
    answer(message, reply('pong', message.payload as never)),
  )
  addUnlessThere(agent, '*', (message) => listeners.take(message))
  return listeners
}

function addUnlessThere(agent: NodeAgent, type: string, handler: Handler<unknown>): void {
  // `agent.handle` would wrap the handler, and hide its mark.
  const { fabric } = coreOf(agent)
  try {
    fabric.handle(type, forPeersOnly(handler))
  } catch (error) {
    if (!(error instanceof MyelinError) || error.code !== 'FABRIC_HANDLER_EXISTS') throw error
  }
}

/** Checks before anything in the home is touched. If two start at the same time, the socket itself decides. */
async function requireFree(home: string): Promise<void> {
  try {
    await using _other = await connectControl(home)
  } catch (error) {
    if (error instanceof NodeError && error.code === 'NODE_DAEMON_ABSENT') return
    throw error
  }
  throw daemonRuns(home)
}
