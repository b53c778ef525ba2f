// Runs a `FederatedSession` between agents. Its participants are devices, beacons that speak for many, or both.

import { err, hexEncode, isTypedArray, ok, type Result } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { checkOptionsStrictly, demand, LearningError } from '../errors.ts'
import { weightsToBytes } from '../federated.ts'
import { networkParametersMax } from '../limits.ts'
import { type RoundEvent, type RoundTask, runRounds } from '../rounds/engine.ts'
import { FederatedSession, type FLConfig, type FLSession } from '../sessions/federated-session.ts'
import { strategies } from '../sessions/server-optimiser.ts'
import type { Attempt } from './attempt.ts'
import {
  Channel,
  roleRules,
  type SessionAgent,
  type SessionEvent,
  type SessionRoleOptions,
} from './channel.ts'
import { defaultAttemptsMax, failureLengthMax, reportShare, roundMsMax } from './limits.ts'
import { type GatheringOptions, Members, updateBounds } from './members.ts'
import { isDownward } from './messages.ts'
import type { SessionResult } from './participant.ts'
import { loadProgress, saveProgress } from './saved-progress.ts'

/** Options of `runSession`. */
export interface RunSessionOptions
  extends SessionRoleOptions,
    GatheringOptions,
    Omit<FLSession, 'status' | 'config' | 'convergenceThreshold'> {
  /** The first weights. */
  readonly weights: Float32Array
  /** By default, the strategy is `fedavg`, and a device needs only a connection that is not metered. */
  readonly config?: Partial<Omit<FLConfig, 'limits'>> & {
    readonly limits?: Partial<FLConfig['limits']>
  }
  /** The session ends when a round changes the weights by less, as a root mean square. */
  readonly convergenceThreshold?: number
  /** How often in a row a round may have too few participants before the session fails. */
  readonly attemptsMax?: number
  /** Gets `{ status, rounds, sha256 }` under the key `sessionId` whenever the status or the weights change. */
  readonly vault?: {
    set(key: string, value: { status: string; rounds: number; sha256: string }): Promise<unknown>
  }
}

/** How a session has ended at the coordinator or a beacon. */
export interface GatheredResult extends SessionResult {
  /** The members that have not confirmed the result. Mail brings it to them while the agent runs. */
  readonly untold: readonly AgentId[]
  /** The rounds that the coordinator has found in its store, if any. It has then not used the given weights. */
  readonly resumedAfter?: number
}

/** These keep something for each participant, which a beacon cannot pass on. */
const localStrategies: readonly string[] = ['scaffold', 'fedbuff']

const runSessionRules: OptionRules<RunSessionOptions> = {
  ...roleRules,
  weights: is.object,
  config: is.object,
  convergenceThreshold: is.number,
  attemptsMax: is.number,
  vault: is.object,
  targetParticipants: is.number,
  minParticipants: is.number,
  maxRounds: is.number,
  roundTimeoutSec: is.number,
  admits: is.callback,
}

/**
 * Coordinates a session until it has converged or finished its rounds, and sends all members the result. Throws
 * `LEARNING_SWARM_FAILED` with the reasons if a round has too few participants again and again.
 */
export async function runSession(
  agent: SessionAgent,
  options: RunSessionOptions,
): Promise<GatheredResult> {
  checkOptionsStrictly('runSession', options, runSessionRules)
  const session = sessionOf(options)
  using channel = new Channel(agent, options)
  const members = new Members(channel, options)
  const roundMs = Math.ceil(options.roundTimeoutSec * 1000)
  const run: Run = { session, channel, members, options, roundMs, failed: new Set() }
  let resumedAfter = 0
  const tell = (event: RoundEvent) => {
    if (event.kind !== 'resumed') return
    resumedAfter = event.round
    channel.report(event)
  }
  await runRounds(taskOf(run), { rounds: options.maxRounds, signal: channel.signal, tell })
  const { weights, rounds } = session
  const failure = run.failure?.slice(0, failureLengthMax)
  const end = { rounds, roundMs, weights: weightsToBytes(weights) }
  if (failure !== undefined) {
    await publish(run, 'failed')
    await members.farewell({ ...end, status: 'failed', failure, weights: new Uint8Array() })
    throw new LearningError('LEARNING_SWARM_FAILED', failure, { kind: 'recoverable' })
  }
  const status = session.session.status === 'converged' ? 'converged' : 'finished'
  const untold = await members.farewell({ ...end, status })
  return { status, rounds, weights, untold, ...(resumedAfter > 0 && { resumedAfter }) }
}

interface Run {
  readonly session: FederatedSession
  readonly channel: Channel
  readonly members: Members
  readonly options: RunSessionOptions
  readonly roundMs: number
  /** The participants that have spoilt an attempt at this round. */
  readonly failed: Set<string>
  /** Why the session cannot go on. */
  failure?: string
}

function sessionOf(options: RunSessionOptions): FederatedSession {
  const { sessionId, targetParticipants, minParticipants, maxRounds, roundTimeoutSec } = options
  const { weights, config = {}, convergenceThreshold = 0, attemptsMax = 1 } = options
  checkOptionsStrictly('config', config, {
    strategy: is.text,
    limits: is.object,
    examplesMax: is.number,
    rmsMax: is.number,
    rule: is.text,
  })
  checkOptionsStrictly('config.limits', config.limits ?? {}, {
    batteryMin: is.number,
    memoryBytesMin: is.number,
    transferSecMax: is.number,
  })
  const { strategy = 'fedavg', rule } = config
  const { batteryMin = 0, memoryBytesMin = 0, transferSecMax = Infinity } = config.limits ?? {}
  const check = (isRight: boolean, mend: string) => demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  const usable = strategies.filter((name) => !localStrategies.includes(name))
  check(usable.includes(strategy), `the strategy must be one of ${usable.join(', ')}`)
  check(
    [targetParticipants, minParticipants, maxRounds, attemptsMax].every(
      (count) => Number.isSafeInteger(count) && count >= 1,
    ),
    'targetParticipants, minParticipants, maxRounds and attemptsMax must be whole numbers from 1',
  )
  check(
    roundTimeoutSec * 1000 <= roundMsMax,
    `roundTimeoutSec must be at most ${roundMsMax / 1000}`,
  )
  check(convergenceThreshold >= 0, 'convergenceThreshold must be at least 0')
  check(
    batteryMin >= 0 && batteryMin <= 1 && memoryBytesMin >= 0 && transferSecMax > 0,
    'batteryMin must be from 0 to 1, memoryBytesMin at least 0, and transferSecMax above 0',
  )
  const isLength = weights?.length > 0 && weights.length <= networkParametersMax
  demand(
    isTypedArray(weights, 'Float32Array') && isLength && weights.every(Number.isFinite),
    'LEARNING_WEIGHTS_INVALID',
    `weights must be a Float32Array of 1 to ${networkParametersMax} finite numbers`,
  )
  const limits = { batteryMin, memoryBytesMin, transferSecMax }
  const terms = { sessionId, targetParticipants, minParticipants, maxRounds, roundTimeoutSec }
  return new FederatedSession(
    { ...terms, convergenceThreshold, config: { strategy, rule, limits, ...updateBounds(config) } },
    weights.slice(),
  )
}

function taskOf(run: Run): RoundTask<SessionEvent> {
  const { session, channel, members, options } = run
  return {
    done: () => session.rounds,
    isOver: () => session.session.status === 'converged' || run.failure !== undefined,
    async load() {
      if (options.store !== undefined) await loadProgress(options.store, session)
      return session.rounds > 0
    },
    async begin() {
      await members.load()
      channel.listen((from, sent) => (isDownward(sent) ? undefined : members.take(from, sent)))
      await publish(run, session.session.status)
    },
    train: ({ attempt }) => tryRound(run, attempt),
    save: () => options.store && saveProgress(options.store, session),
    async announce(event) {
      await publish(run, session.session.status)
      channel.report(event)
    },
  }
}

async function tryRound(run: Run, count: number): Promise<Result<SessionEvent, string>> {
  const { session, channel, members, options, failed } = run
  const { attemptsMax = defaultAttemptsMax, minParticipants } = options
  const attempt = await callMembers(run)
  const able = [...attempt.able].map(([id, device]) => ({ id, device }))
  // Those that have spoilt an attempt give way to others, if there are enough.
  const others = able.filter(({ id }) => !failed.has(id))
  const candidates = others.length >= minParticipants ? others : able
  const open = session.begin(candidates, channel.clock.monotonicMs())
  if (open !== undefined) {
    attempt.begin(open)
    await publish(run, 'training')
    await channel.until(() => attempt.busy.size === 0, open.options.deadlineMs)
    for (const id of open.invited) if (!attempt.counted.includes(id as AgentId)) failed.add(id)
  }
  const mean = open?.result()
  session.end()
  members.close(attempt, mean !== undefined)
  const [round, weights] = [session.rounds, session.weights.slice()]
  if (mean === undefined && count >= attemptsMax) run.failure = shortage(run, attempt, count)
  if (!weights.every(Number.isFinite))
    run.failure = `the weights have overflowed in round ${round}; set config.rmsMax`
  if (mean === undefined || run.failure !== undefined) return err('no usable mean')
  failed.clear()
  const { examples } = mean
  return ok({ kind: 'round', round, participants: attempt.counted, examples, weights })
}

/** Asks all members for their state, and waits until a round can begin or its time has passed. */
async function callMembers({ session, channel, members, roundMs }: Run): Promise<Attempt> {
  const { config, targetParticipants, minParticipants } = session.session
  const beganMs = channel.clock.monotonicMs()
  const deadlineMs = beganMs + roundMs
  const { weights, rounds } = session
  const { limits } = config
  const attempt = members.call({ round: rounds + 1, weights, limits, roundMs, deadlineMs })
  // Before the first round, more devices may be about to join.
  const wanted = rounds === 0 ? targetParticipants : minParticipants
  const areAll = () => attempt.able.size >= wanted && members.haveReported(attempt)
  await channel.until(areAll, beganMs + reportShare * roundMs)
  await channel.until(() => attempt.able.size >= minParticipants, deadlineMs)
  return attempt
}

function shortage({ session, members, options }: Run, attempt: Attempt, attempts: number): string {
  const counts = [...Map.groupBy(attempt.leftOut.values(), (reason) => reason)]
    .filter(([reason]) => reason !== 'participants_too_few')
    .map(([reason, all]) => `, ${all.length} ${reason}`)
  return (
    `round ${session.rounds + 1} had fewer than ${options.minParticipants} participants in ${attempts} ` +
    `attempts (${members.size} joined${counts.join('')}); add devices, raise roundTimeoutSec, ` +
    'or lower minParticipants or the limits'
  )
}

async function publish({ session, options }: Run, status: string): Promise<void> {
  if (options.vault === undefined) return
  const digest = hexEncode(sha256(weightsToBytes(session.weights)))
  await options.vault.set(options.sessionId, { status, rounds: session.rounds, sha256: digest })
}
