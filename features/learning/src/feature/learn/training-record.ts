// What is known about a training that lasts. `myelin learn start` writes it to the folder of the training, where the
// other commands read it while the training runs and after it.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { redactUrls, shellWord, utf8Encode } from '@myelin/base'
import { isProcessRunning, processStart, writeFileAtomic } from '@myelin/base/system'
import { CliError, type OptionSpecs } from '@myelin/command'
import type { SwarmPlan } from '../../digits/plan.ts'
import type { ModelEvent, RoundGaps, SiteFigures } from '../../own-model/model-events.ts'
import { withRecentSites } from '../../own-model/site-figures.ts'
import type { SwarmEvent } from '../../rounds/events.ts'
import type { TrainingLine } from '../swarm/events.ts'
import { type Activity, resumedActivity } from './activity.ts'
import type { LearnOptionValues } from './learn-options.ts'
import type { Steering } from './steering.ts'

export const trainingHome = 'training'

export const trainingHomeOption = {
  home: {
    kind: 'text',
    value: 'DIR',
    describes: `Folder of the training (default ${trainingHome}).`,
  },
} as const satisfies OptionSpecs

export const recordName = 'training.json'
/** A training that runs writes its record at least so often. */
export const heartbeatMs = 5_000
const warningsMax = 5
const failureLengthMax = 2000
const silentMsMax = 4 * heartbeatMs

export interface TrainingWorker {
  readonly agent: string
  readonly name: string
  state: 'idle' | 'busy' | 'away' | 'sent away'
  /** Progress of its task, from 0 to 1. */
  progress: number
  /** Set while its weights are in progress. `progress` is then that of the transfer. */
  transfer?: 'down' | 'up' | undefined
  /** How many of its updates have counted. */
  updates: number
}

export interface MeasuredRound {
  readonly round: number
  /** Missing if the process ended before it could write down this round. */
  readonly updates?: number
  /** `accuracy`, or what the workers of your own model measure. */
  readonly metrics: Readonly<Record<string, number>>
  /** The mean of the losses that came with the updates of your own model. */
  readonly loss?: number
  readonly bytes: number
  readonly endedMs: number
  /** Only in a round that lacks a worker. */
  readonly missing?: RoundGaps
  /** Of the latest rounds of your own model, unless it is private. */
  readonly sites?: readonly SiteFigures[]
}

export interface OwnWork {
  readonly name: string
  isConnected: boolean
  isBusy: boolean
  /** When one of the two last changed. */
  sinceMs: number
  /** The tasks or questions since its start, and how many updates a receipt has proved. */
  done: number
  confirmed: number
  /** The last ones, newest first. */
  tasks: { readonly id: string; readonly verdict: string; readonly tookMs: number }[]
}

export type TrainingState = 'waiting' | 'training' | 'ended' | 'stopped'

export interface TrainingRecord {
  readonly version: 1
  /** The process that writes the record. */
  processId: number
  /** Tells that process from a later one with its id. Earlier versions wrote none. */
  processStart?: string
  state: TrainingState
  readonly startedMs: number
  updatedMs: number
  /** Where the coordinator listens, also after a restart. */
  listen: readonly string[]
  /** The options with which the training was started. */
  readonly options: LearnOptionValues
  /** Those that a later start may change. */
  readonly steering?: Steering
  /** Only with standby coordinators: how many of them this one has invited, which is 0 for those. */
  readonly standbys?: number
  /** Whether another coordinator leads. */
  isStandingBy?: boolean
  readonly rounds: number
  /** How many workers the training waits for. */
  readonly wanted: number
  /** Missing for your own model. */
  readonly plan?: SwarmPlan
  workers: TrainingWorker[]
  results: MeasuredRound[]
  /** How much may be known about one example so far. */
  epsilon?: number
  /** What each standing site does, in words, by the id of its agent. */
  siteStates?: Readonly<Record<string, string>>
  /** The same for those that are away, or whose program has ended. */
  siteTroubles?: Readonly<Record<string, string>>
  /** The error that has stopped the coordinator. */
  failure?: string
  /** What was said about the plan before its first round. */
  warnings?: readonly string[]
  /** For the dashboard. Earlier versions wrote none. */
  activity?: Activity
  /** Only in the record of a worker, which knows neither the rounds nor the other workers. */
  site?: OwnWork
}

/** Throws `CLI_HOME` if there is no training. */
export async function readRecord(home = trainingHome, name = recordName): Promise<TrainingRecord> {
  const path = join(home, name)
  if (!existsSync(path)) {
    const mend = 'start one with "myelin learn start", or name its folder with --home'
    throw new CliError('CLI_HOME', `there is no training in ${shellWord(home)}; ${mend}`)
  }
  try {
    const record = JSON.parse(await readFile(path, 'utf8')) as TrainingRecord
    if (record.version === 1) return { ...record, results: record.results.map(withNumbers) }
  } catch {}
  throw new CliError('CLI_HOME', `${path} cannot be read; it may be of a newer version of Myelin`)
}

/** JSON stores a mean that has overflowed as null. */
function withNumbers(result: MeasuredRound): MeasuredRound {
  const usable = Object.entries(result.metrics).filter(([, value]) => Number.isFinite(value))
  return { ...result, metrics: Object.fromEntries(usable) }
}

/** Workers choose the names, and a round may lack one that every object has, such as `constructor`. */
export function metricOf(
  { metrics }: Pick<MeasuredRound, 'metrics'>,
  name: string,
): number | undefined {
  return Object.hasOwn(metrics, name) ? metrics[name] : undefined
}

export async function readRecordIfAny(home: string): Promise<TrainingRecord | undefined> {
  return existsSync(join(home, recordName)) ? await readRecord(home) : undefined
}

export async function writeRecord(
  home: string,
  record: TrainingRecord,
  name = recordName,
): Promise<void> {
  await writeFileAtomic(join(home, name), utf8Encode(JSON.stringify(record)), 0o600)
}

/** The record of a training that this process begins. */
export function newRecord(
  terms: Pick<TrainingRecord, 'options' | 'rounds' | 'wanted'>,
  before?: TrainingRecord,
): TrainingRecord {
  const now = Date.now()
  return {
    version: 1,
    processId: process.pid,
    processStart: processStart(),
    state: 'waiting',
    updatedMs: now,
    startedMs: before?.startedMs ?? now,
    listen: [],
    ...terms,
    results: before?.results ?? [],
    workers: (before?.workers ?? []).map((worker) => ({ ...worker, state: 'away' })),
    ...(before?.epsilon !== undefined && { epsilon: before.epsilon }),
    activity: resumedActivity(before?.activity, now),
  }
}

/** The state as it is now: a process that was killed could not write that it stopped. */
export function stateOf(record: TrainingRecord): TrainingState {
  const { state, processId, updatedMs } = record
  if (state === 'ended' || state === 'stopped') return state
  return Date.now() - updatedMs < silentMsMax && isProcessRunning(processId, record.processStart)
    ? state
    : 'stopped'
}

export function enterFailure(record: TrainingRecord, error: unknown): void {
  const text = error instanceof Error ? error.message : String(error)
  record.failure = redactUrls(text).slice(0, failureLengthMax).toWellFormed()
}

/** Enters what the coordinator says into the record. Returns whether a user should see it at once. */
export function enter(record: TrainingRecord, line: TrainingLine): boolean {
  record.updatedMs = Date.now()
  if (line.event === 'listening') {
    // Workers must find a restarted coordinator where it was. What a user has chosen stays as it is, because a machine
    // can get other addresses.
    if (record.listen.length === 0)
      record.listen = line.addresses.map((address) => address.replace(/\/p2p\/[^/]+$/, ''))
    return true
  }
  if (line.event === 'connected') {
    const { agent, name } = line
    const known = record.workers.find((worker) => worker.agent === agent)
    if (known !== undefined) known.state = 'idle'
    else record.workers.push({ agent, name, state: 'idle', progress: 0, updates: 0 })
    return true
  }
  if (line.event === 'finished') record.state = 'ended'
  return line.event === 'swarm' ? enterEvent(record, line.swarm as SwarmEvent | ModelEvent) : true
}

function enterEvent(record: TrainingRecord, event: SwarmEvent | ModelEvent): boolean {
  const worker = 'worker' in event ? record.workers.find((one) => one.agent === event.worker) : null
  if ('epsilon' in event && event.epsilon !== undefined)
    // After a restart, earlier rounds are reported again.
    record.epsilon = Math.max(record.epsilon ?? 0, event.epsilon)
  if (worker) worker.transfer = undefined
  switch (event.kind) {
    case 'transfer':
      if (worker) worker.state = 'busy'
      if (worker) worker.progress = event.bytes / event.total
      if (worker && event.bytes < event.total) worker.transfer = event.direction
      return false
    case 'leading':
    case 'standing-by':
      record.isStandingBy = event.kind === 'standing-by'
      return true
    case 'round-started':
      record.state = 'training'
      return true
    case 'status':
      if (worker) worker.progress = event.status.progress ?? 0
      if (worker) worker.state = event.status.state === 'busy' ? 'busy' : 'idle'
      return false
    case 'task-assigned':
      if (worker) worker.state = 'busy'
      if (worker) worker.progress = 0
      return false
    case 'update-accepted':
      if (worker) worker.updates += 1
      if (worker) worker.state = 'idle'
      return false
    case 'update-rejected':
      if (worker) worker.state = 'sent away'
      return true
    case 'worker-lost':
      if (worker?.state === 'idle' || worker?.state === 'busy') worker.state = 'away'
      return true
    case 'round-finished': {
      const { round, updates, accuracy, bytes } = event
      addResult(record, { round, updates, metrics: { accuracy }, bytes, endedMs: Date.now() })
      return true
    }
    case 'model-measured': {
      const { round, updates, metrics, bytes, missing, loss, sites } = event
      const result = { round, updates, metrics, bytes, endedMs: Date.now() }
      addResult(record, {
        ...result,
        ...(loss !== undefined && { loss }),
        ...(missing && { missing }),
        ...(sites && { sites }),
      })
      record.results = withRecentSites(record.results)
      return true
    }
    case 'warning':
      // Later ones are about workers, and the results have those.
      if (record.state === 'waiting')
        record.warnings = [...new Set([...(record.warnings ?? []), event.text])].slice(
          0,
          warningsMax,
        )
      return true
    default:
      return false
  }
}

/**
 * Adds the rounds that are in the checkpoint only, because the process was killed before it could write them down.
 * A training of your own model reports its earlier rounds itself.
 */
export async function recoverResults(home: string, record: TrainingRecord): Promise<void> {
  const { plan, results } = record
  if (plan === undefined) return
  const [{ loadCheckpoint, parameterCount }, { fileStore }] = await Promise.all([
    import('../../index.ts'),
    import('@myelin/base/system'),
  ])
  const count = parameterCount(plan.shape, plan.model)
  const saved = await loadCheckpoint(fileStore(home), plan, count)
  const done = results.at(-1)?.round ?? 0
  for (const { round, accuracy, bytes } of saved?.rounds.slice(done) ?? [])
    addResult(record, { round, metrics: { accuracy }, bytes, endedMs: record.updatedMs })
}

/** After a restart, the round that was in progress is repeated. */
function addResult(record: TrainingRecord, result: MeasuredRound): void {
  record.results = [...record.results.filter(({ round }) => round < result.round), result]
}
