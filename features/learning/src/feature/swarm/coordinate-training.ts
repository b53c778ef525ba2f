// The coordinator of a training as one process: its agent with the join tokens, and the rounds. What happens is told
// line by line.

import { tellingStop, usageError } from '@myelin/command'
import type { AuditRecord } from '@myelin/guard/audit'
import type { StatusUpdate } from '@myelin/wire'
import type { SwarmPlan } from '../../digits/plan.ts'
import type { BudgetEntry } from '../../digits/swarm-budget.ts'
import type { Network } from '../../network.ts'
import type { OnTurn, SwarmEvent } from '../../rounds/events.ts'
import type { TrainingAgent, TrainingHost } from '../host.ts'
import { keepingEarlierNoise, type TrainingPlace } from '../migrations/earlier-noise.ts'
import { type StandbyRole, standbyRoleOf, withStandbys } from './coordinators.ts'
import type { CoordinatorLine } from './events.ts'
import { type SwarmMeshOptions, swarmMesh } from './mesh-options.ts'
import { planOf, type TrainingOptionValues, wholeNumber } from './training-options.ts'

/** How often each worker is pinged to measure round-trip times. */
const pingIntervalMs = 250
const samplesMax = 100_000

export interface CoordinatorOptions extends SwarmMeshOptions {
  readonly listen: readonly string[]
  readonly home: string | undefined
  /** The number of join tokens, if not one for each worker. */
  readonly tokens: string | undefined
  /** Whether the audit log of the home records what each round costs in privacy. */
  readonly audit?: boolean
  readonly role?: StandbyRole | undefined
  /** The home of the researcher's agent, if that is not the one that other commands use. */
  readonly agentHome?: string | undefined
}

export interface TrainingCoordinatorOptions extends CoordinatorOptions, TrainingOptionValues {
  readonly standbys: string | undefined
  readonly join: string | undefined
}

export interface CoordinatorParts {
  readonly host: TrainingHost
  readonly say: (line: CoordinatorLine) => void
  readonly onTurn?: OnTurn
  /** Called once this process has the folder for itself, before the first line. */
  readonly onPlan?: (plan: SwarmPlan) => Promise<void>
  readonly signal: AbortSignal
  /** How long the first round waits for the next worker, until all are there. */
  readonly gatherMs?: number
  /** What an earlier run of the training has reported as spent. */
  readonly epsilonBefore?: number | undefined
}

/** Trains digits to the end of the plan. */
export async function coordinateTraining(
  options: TrainingCoordinatorOptions,
  { host, say, onTurn, onPlan, signal, gatherMs, epsilonBefore }: CoordinatorParts,
): Promise<void> {
  const given = standbyRoleOf(options)
  const [system, learning, { publicKeyOf }] = await Promise.all([
    import('@myelin/base/system'),
    import('../../index.ts'),
    import('@myelin/identity'),
  ])
  const { memoryStore, fileStore, systemClock, systemRandom } = system
  const { plan, test } = await trainingOf(options)
  const logger = await host.stderrLogger()
  const members = plan.workers + (plan.hasSecondServer === true ? 1 : 0)
  using _lock = (await import('../training-folder.ts')).lockTraining(options.home)
  await onPlan?.(plan)
  await using agent = await openCoordinator({ ...options, role: given }, { host, members, say })
  const role = given ?? (agent.cluster.isMember ? { standbys: 0 } : undefined)
  using trips = sampleRoundTrips(agent)
  const parts = {
    signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
    agent,
    clock: systemClock,
    random: systemRandom,
    logger,
    plan,
    test,
    signal,
    ...(gatherMs !== undefined && { gatherMs }),
    epsilonBefore,
    onTurn,
    onEvent: (swarm: SwarmEvent) => {
      say({ event: 'swarm', swarm })
      const status = progressOf(swarm, plan.rounds)
      if (status !== undefined) void host.shareProgress(agent, status)
    },
    onBudget: async (entry: BudgetEntry) => {
      await agent.security.auditLog?.append(trainingRecord(entry, systemClock.wallMs()))
    },
    onNetwork: async (network: Network) => {
      const { save } = options
      if (save === undefined) return
      const encode = save.endsWith('.onnx') ? learning.networkToOnnx : learning.networkToFile
      await system.writeFileAtomic(save, encode(network), 0o644)
    },
  }
  const store = options.home === undefined ? memoryStore() : fileStore(options.home)
  await withStandbys(role, { agent, say, logger, signal }, async (cluster) => {
    const training = learning.runSwarmCoordinator({ ...parts, store, cluster })
    const outcome = await tellingStop(training, whatStays(options.home))
    say({ event: 'refusals', counts: agent.security.log.counts })
    say({ event: 'finished', outcome, roundTripMs: trips.samples })
  })
}

/** What a user should know who stops a coordinator. */
export function whatStays(home: string | undefined): string {
  return home === undefined
    ? 'finished rounds are lost; use --home to keep them'
    : `finished rounds are stored in ${home}; run the same command again to continue`
}

/** Starts the agent that workers join, and makes their tokens. */
export async function openCoordinator(
  options: CoordinatorOptions,
  { host, members, say }: Pick<CoordinatorParts, 'host' | 'say'> & { readonly members: number },
): Promise<TrainingAgent> {
  const tokensByDefault = options.discovery === undefined ? members : 0
  const tokens = wholeNumber('tokens', options.tokens, 0, 1024) ?? tokensByDefault
  const listen = options.listen.length > 0 ? options.listen : ['/ip4/127.0.0.1/tcp/0']
  const home = options.home === undefined ? {} : { home: options.home }
  if (options.audit === true && options.home === undefined) throw usageError('--audit needs --home')
  const agent = await host.createAgent(
    {
      name: 'coordinator',
      listen: [...listen],
      ...home,
      ...(options.audit === true && { audit: { mode: 'required' as const } }),
      ...swarmMesh(options, 'coordinator'),
      logger: await host.stderrLogger(),
    },
    { agentHome: options.agentHome },
  )
  agent.sessions.watch((event) => {
    if (event.kind !== 'connected') return
    // The other coordinators are no workers.
    if (options.role !== undefined && event.peer.roles.includes('member')) return
    const { agent: id, name, security, transport } = event.peer
    say({ event: 'connected', agent: id, name, security, transport })
  })
  say({ event: 'listening', agent: agent.id, addresses: agent.addresses })
  for (let i = 0; i < tokens; i += 1)
    say({ event: 'token', token: await agent.invite({ roles: ['worker'] }) })
  return agent
}

function trainingRecord(entry: BudgetEntry, atMs: number): AuditRecord {
  const { isAllowed, epsilonMax, ...fields } = entry
  const event = isAllowed ? 'round_paid' : 'round_refused'
  const timestamp = new Date(atMs).toISOString()
  return { kind: 'TRAINING', fields: { ...fields, event, epsilon_max: epsilonMax, timestamp } }
}

/** What the dashboards of the mesh show. */
function progressOf(swarm: SwarmEvent, rounds: number): StatusUpdate | undefined {
  const taskId = 'training'
  if (swarm.kind === 'round-started') {
    const detail = `Round ${swarm.round} of ${rounds}`
    return { state: 'busy', taskId, detail, progress: (swarm.round - 1) / rounds }
  }
  if (swarm.kind !== 'round-finished') return undefined
  const { round, accuracy, updates } = swarm
  const detail = `Round ${round} of ${rounds}: accuracy ${(accuracy * 100).toFixed(1)} % from ${updates} updates`
  return { state: round === rounds ? 'done' : 'busy', taskId, detail, progress: round / rounds }
}

export async function trainingOf(options: TrainingOptionValues & TrainingPlace) {
  const { testDigits } = await import('../../index.ts')
  if (options.data === undefined) {
    const plan = await keepingEarlierNoise(await planOf(options), options)
    return { plan, test: testDigits(plan) }
  }
  const { readIdx } = await import('./idx-data.ts')
  // The coordinator needs the test pictures, but only the number of training pictures.
  const plan = await planOf(options, readIdx(options.data, 'train').count)
  return { plan: await keepingEarlierNoise(plan, options), test: readIdx(options.data, 't10k') }
}

interface Sampler extends Disposable {
  readonly samples: number[]
}

/** Pings every connected worker at intervals, through the same sessions as all other messages. */
function sampleRoundTrips(agent: Pick<TrainingAgent, 'peers' | 'sessions'>): Sampler {
  const samples: number[] = []
  // biome-ignore lint/style/noRestrictedGlobals: a command runs on the clock of the system.
  const timer = setInterval(() => {
    for (const peer of agent.peers()) {
      if (samples.length >= samplesMax) return
      agent.sessions.ping(peer.agent).then(
        (ms) => samples.push(Math.round(ms * 1000) / 1000),
        () => {},
      )
    }
  }, pingIntervalMs)
  return { samples, [Symbol.dispose]: () => clearInterval(timer) }
}
