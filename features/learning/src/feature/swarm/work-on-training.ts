// A worker of a training as one process: it joins the coordinator, trains and tells what happens line by line.

import { text as readAll } from 'node:stream/consumers'
import type { Logger, Result } from '@myelin/base'
import {
  type OptionSpecs,
  type OptionValues,
  type Output,
  tellingStop,
  usageError,
} from '@myelin/command'
import type { PeerInfo } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { WeightUpdate } from '../../federated.ts'
import type { Prio3Engine } from '../../prio3/engines/program.ts'
import type { WorkerEvent } from '../../rounds/events.ts'
import type { TrainingAgent, TrainingHost } from '../host.ts'
import type { WorkerLine } from './events.ts'
import { swarmMesh, swarmMeshOptions } from './mesh-options.ts'
import { positiveNumber } from './privacy-options.ts'

/** How much larger a reversed change is than the honest one. */
const reversedTimes = 5
const tokenMend = 'give --token TOKEN, --token - for the standard input, or --discovery mdns'

export const workerOptions = {
  ...swarmMeshOptions,
  name: { kind: 'text', value: 'NAME', describes: 'Name of this worker.' },
  home: {
    kind: 'text',
    value: 'DIR',
    describes: 'Folder for its keys and its privacy account (default: a new agent at each start).',
  },
  data: {
    kind: 'text',
    value: 'PATH',
    describes: 'The data of this worker: a table (for learn join), or a folder of MNIST IDX files.',
  },
  'second-server': {
    kind: 'text',
    value: 'AGENT',
    describes:
      'Send updates only in two halves, of which this agent gets one (see "myelin swarm second-server").',
  },
  private: {
    kind: 'flag',
    describes:
      'Work only with secure aggregation, by which the coordinator learns only the sum of all updates.',
  },
  epsilon: {
    kind: 'text',
    value: 'E',
    describes:
      'Leave at the first task with which more could be learned about one example of this worker. It needs --home, since earlier runs count, too.',
  },
  fellow: {
    kind: 'text',
    repeats: true,
    value: 'AGENT',
    describes:
      'Another worker that you trust. Private rounds with too many others are refused, and --epsilon counts on the noise of fellows.',
  },
} as const satisfies OptionSpecs

export interface WorkerOptions extends OptionValues<typeof workerOptions> {
  readonly token: string | undefined
  readonly reverse: boolean
}

export interface WorkerParts {
  readonly host: TrainingHost
  readonly say: (line: WorkerLine) => void
  readonly output: Output
  readonly signal: AbortSignal
}

/** Works on digits until the signal aborts. */
export async function workOnTraining(
  options: WorkerOptions,
  parts: WorkerParts & { readonly gpu?: Prio3Engine | undefined },
): Promise<void> {
  const [
    { fileStore, systemClock, systemRandom },
    { defaultPrivacy, runSwarmWorker },
    { parseAgentId, publicKeyOf },
  ] = await Promise.all([
    import('@myelin/base/system'),
    import('../../index.ts'),
    import('@myelin/identity'),
  ])
  const whole =
    options.data === undefined
      ? undefined
      : (await import('./idx-data.ts')).readIdx(options.data, 'train')
  const { 'second-server': second } = options
  const secondServer =
    second === undefined ? undefined : agentOf('second-server', parseAgentId(second))
  await asWorker(options, parts, ({ agent, coordinator, logger, fellows, epsilon, recorder }) =>
    runSwarmWorker({
      agent,
      coordinator,
      logger,
      whole,
      secondServer,
      fellows,
      gpu: parts.gpu,
      clock: systemClock,
      random: systemRandom,
      signal: parts.signal,
      privacy: {
        signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
        isRequired: options.private || secondServer !== undefined,
      },
      budget: epsilon === undefined ? undefined : { epsilon, delta: defaultPrivacy.delta },
      store: options.home === undefined ? undefined : fileStore(options.home),
      tamper: options.reverse ? reversed : undefined,
      onEvent: (work) => {
        recorder?.hear(work)
        parts.say({ event: 'work', work })
      },
    }),
  )
}

/** Keeps what the worker does for the dashboard of its owner. */
export interface WorkRecorder extends AsyncDisposable {
  hear(event: WorkerEvent): void
  setBusy(isBusy: boolean): void
}

export interface JoinedWorker {
  readonly agent: TrainingAgent
  /** Returns another coordinator each time, if there are several. */
  readonly coordinator: () => AgentId
  readonly logger: Logger
  readonly fellows: readonly AgentId[] | undefined
  readonly epsilon: number | undefined
  /** Only with a home. */
  readonly recorder: WorkRecorder | undefined
}

/** Starts the agent of a worker, joins its coordinators, and does the work. */
export async function asWorker<Outcome>(
  options: WorkerOptions,
  { host, say, output, signal }: WorkerParts,
  work: (worker: JoinedWorker) => Promise<Outcome>,
): Promise<Outcome> {
  const token = (options.token === '-' ? await readAll(process.stdin) : options.token)?.trim()
  const epsilon = positiveNumber('epsilon', options.epsilon)
  if (epsilon !== undefined && options.home === undefined)
    throw usageError('--epsilon needs --home, the folder that keeps the account of this budget')
  const isToFind = options.discovery !== undefined
  const isBack = !isToFind && !token && options.home !== undefined
  if (!isToFind && !isBack && !token) throw usageError(`the join token is missing; ${tokenMend}`)
  const { parseAgentId } = await import('@myelin/identity')
  const fellows = options.fellow.map((text) => agentOf('fellow', parseAgentId(text)))
  const logger = await host.stderrLogger()
  const home = options.home === undefined ? {} : { home: options.home }
  using _lock = (await import('../training-folder.ts')).lockTraining(options.home)
  await using agent = await host.createAgent({
    name: options.name ?? 'worker',
    ...home,
    ...swarmMesh(options, 'worker'),
    logger,
  })
  const found = Promise.withResolvers<void>()
  const coordinators = new Set<AgentId>()
  agent.sessions.watch((event) => {
    if (event.kind === 'connected' && isCoordinator(event.peer)) {
      coordinators.add(event.peer.agent)
      found.resolve()
      say({
        event: 'joined',
        agent: agent.id,
        handshakeMs: event.handshakeMs,
        security: event.peer.security,
      })
    }
  })
  const search = 'no coordinator was found yet'
  if (isToFind)
    await output.waiting(
      tellingStop(untilAborted(found.promise, signal), search),
      'looking for a coordinator in this mesh; press Ctrl-C to stop',
    )
  else if (isBack) for (const one of joinedBefore(agent)) coordinators.add(one)
  else for (const one of await joinAll(agent, token ?? '')) coordinators.add(one)
  for (const peer of agent.peers().filter(isCoordinator)) coordinators.add(peer.agent)
  if (coordinators.size === 0)
    throw usageError(
      'the coordinator does not have the role "coordinator" at this agent; give it that with "myelin trust add AGENT --role coordinator", and check certificates.attestedRoles',
    )
  const known = fellows.length === 0 ? undefined : fellows
  await using recorder =
    options.home === undefined
      ? undefined
      : new (await import('../dashboard/site-recorder.ts')).SiteRecorder(
          options.home,
          agent,
          coordinators,
        )
  const coordinator = inTurn(coordinators)
  return await work({ agent, coordinator, logger, fellows: known, epsilon, recorder })
}

function agentOf(option: 'fellow' | 'second-server', agent: Result<AgentId, string>): AgentId {
  if (agent.ok) return agent.value
  const command = option === 'fellow' ? 'work' : option
  throw usageError(`--${option} takes an agent id, as "myelin swarm ${command}" prints it`)
}

/** An update that undoes what the others learn. */
function reversed(update: WeightUpdate, before: Float32Array): WeightUpdate {
  const weights = before.map((old, at) => old - reversedTimes * (update.weights[at]! - old))
  return { ...update, weights }
}

/** A worker with a home needs its token only once. */
function joinedBefore({ trust }: Pick<TrainingAgent, 'trust'>): AgentId[] {
  const joined = trust.list().filter(({ roles }) => roles.includes('coordinator'))
  if (joined.length > 0) return joined.map(({ agent }) => agent)
  throw usageError(`this worker has not joined a training yet; ${tokenMend}`)
}

/**
 * One coordinator is enough to begin with, since the others may be away. So may all, as after a power cut, if this
 * worker has joined them before; it then resolves to those.
 */
async function joinAll(
  agent: Pick<TrainingAgent, 'join' | 'trust'>,
  tokens: string,
): Promise<AgentId[]> {
  // A token may be wrapped, so it ends where the next one begins.
  const [first = '', ...others] = tokens.trim().split(/(?<=\S)\s+(?=myelin-join-)/)
  const joining = [first, ...others].map((token) => agent.join(token, { roles: ['coordinator'] }))
  const joined = await Promise.allSettled(joining)
  if (joined.some(({ status }) => status === 'fulfilled')) return []
  const { decodeJoinToken } = await import('@myelin/identity')
  const away = [first, ...others].flatMap((text, at) => {
    const [token, { reason }] = [decodeJoinToken(text), joined[at] as PromiseRejectedResult]
    const isKnown = token.ok && agent.trust.get(token.value.issuer)?.roles.includes('coordinator')
    return isKnown && reason?.kind === 'recoverable' ? token.value.issuer : []
  })
  if (away.length === 0) await joining[0]
  return away
}

/** Returns another coordinator each time. More may be found later. */
function inTurn(coordinators: ReadonlySet<AgentId>): () => AgentId {
  let turn = -1
  return () => {
    turn = (turn + 1) % coordinators.size
    return [...coordinators][turn] as AgentId
  }
}

function isCoordinator({ roles }: PeerInfo): boolean {
  return roles.includes('coordinator')
}

/** The coordinator may start later than its workers. */
function untilAborted<Value>(found: Promise<Value>, signal: AbortSignal): Promise<Value> {
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
  return Promise.race([found, aborted])
}
