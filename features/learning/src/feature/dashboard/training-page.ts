// The page of one training: its state, its pace, its charts and its sites.

import { shellWord } from '@myelin/base'
import { printable } from '@myelin/command'
import {
  type Cell,
  type PageTerms,
  type Phrase,
  plainReason,
  type ViewFact,
  type ViewPage,
} from '@myelin/feature'
import { hasBudget } from '../learn/activity.ts'
import { isOwnModel } from '../learn/learn-options.ts'
import {
  metricOf,
  stateOf,
  type TrainingRecord,
  type TrainingState,
} from '../learn/training-record.ts'
import { awaitedSites, mainMetric, shownMetric, siteMetric } from '../learn/training-view.ts'
import { chartsOf } from './charts.ts'
import { median, type Site, sitesOf } from './site-pace.ts'
import { siteTable } from './site-table.ts'

/** The estimate follows the pace of so many rounds. */
const pacedRounds = 10
const namedSitesMax = 3

const badges: Record<TrainingState, Phrase> = {
  waiting: { badge: 'waiting for sites', tone: 'warning' },
  training: { badge: 'running', tone: 'active' },
  ended: { badge: 'finished', tone: 'good' },
  stopped: { badge: 'stopped', tone: 'bad' },
}

interface Place extends PageTerms {
  /** Its folder, if `myelin learn start` can go on with it. */
  readonly home: string | undefined
}

export function trainingPage(record: TrainingRecord, place: Place): ViewPage {
  const state = stateOf(record)
  const isLive = state === 'waiting' || state === 'training'
  const sites = sitesOf(record, isLive, Date.now())
  return {
    title: titleOf(record),
    summary: state === 'stopped' ? stopSummary(record, place.home) : summaryOf(record, sites),
    blocks: [
      { id: 'result', kind: 'facts', facts: resultFacts(record), isHalf: true },
      { id: 'time', kind: 'facts', facts: timeFacts(record, state), isHalf: true },
      siteTable(sites, {
        ...place,
        isLive,
        isTimed: !hasBudget(record),
        metric: ownMetric(record),
      }),
      ...chartsOf(record, place),
    ],
  }
}

export function titleOf({ options, site }: TrainingRecord): string {
  if (site !== undefined) return `Site ${site.name}`
  if (options.target !== undefined) return `Training on tables: ${options.target}`
  return isOwnModel(options.model) ? 'Training of your own model' : 'Training on digits'
}

export function stateBadge(record: TrainingRecord): Phrase {
  const state = stateOf(record)
  if (state === 'stopped' && record.failure !== undefined) return { badge: 'failed', tone: 'bad' }
  // The survey of tables and the first measurement come before round 1.
  const hasBegun = record.activity?.sites.some(({ task, round }) => task || round.done > 0)
  return state === 'waiting' && hasBegun ? { badge: 'starting', tone: 'active' } : badges[state]
}

export function lastResult(record: TrainingRecord): string | undefined {
  const metric = mainMetric(record) ?? ''
  const last = record.results.at(-1)
  const value = last && metricOf(last, metric)
  return value === undefined ? undefined : shownMetric(metric, value)
}

export function roundsDone({ results }: TrainingRecord): number {
  return results.at(-1)?.round ?? 0
}

function ownMetric(record: TrainingRecord) {
  const [name, last] = [mainMetric(record), record.results.at(-1)]
  if (name === undefined || last?.sites === undefined) return undefined
  return {
    name: `Last ${printable(name, 40)}`,
    of: (agent: string) => siteMetric(last, agent, name),
  }
}

export function failureOf({ failure, workers }: TrainingRecord): string | undefined {
  const nameOf = (id: string) =>
    workers.find(({ agent }) => agent === id)?.name || `…${id.slice(-6)}`
  return failure && `It has failed: ${plainReason(failure, nameOf)}.`
}

function stopSummary(record: TrainingRecord, home: string | undefined): Cell {
  const stopped = `The coordinator has stopped after ${roundsDone(record)} of ${record.rounds} rounds.`
  const failure = failureOf(record)
  const why: Phrase[] = failure === undefined ? [] : [' ', { text: failure, tone: 'bad' }]
  if (home === undefined) return [stopped, ...why]
  const text = `myelin learn start --home ${shellWord(home)}`
  return [stopped, ...why, ' Go on with ', { text, isCode: true, copy: text }]
}

function summaryOf(record: TrainingRecord, sites: readonly Site[]): Cell | undefined {
  const isOver = record.state === 'ended'
  const here = sites.filter(({ doing }) => doing !== 'absent' && doing !== 'left out').length
  const presence = `${here} of ${record.wanted} sites are here.`
  if (record.state === 'waiting') return presence
  const troubles = awaitedSites(record)
  if (troubles.length > 0) return `${troubles.slice(0, namedSitesMax).join('; ')}.`
  if (!isOver && here < record.wanted) return presence
  const overdue = sites.find(({ slow }) => slow !== undefined && slow.ownMs === undefined)
  if (overdue?.slow !== undefined)
    return [
      `The result of ${overdue.name} is overdue: the others need `,
      { durationMs: overdue.slow.othersMs },
      '. It may be slow, or its program may have stopped.',
    ]
  const [slowest, ...others] = sites.filter(({ slow }) => slow !== undefined)
  if (slowest?.slow?.ownMs !== undefined) {
    const { ownMs, othersMs } = slowest.slow
    const names = others.slice(0, namedSitesMax).map(({ name }) => name)
    const more = others.length > names.length ? ` and ${others.length - names.length} more` : ''
    return [
      `${slowest.name} ${isOver ? 'was' : 'is'} the slow site: `,
      { durationMs: ownMs },
      ` of work per round, where the others ${isOver ? 'needed' : 'need'} `,
      { durationMs: othersMs },
      others.length > 0 ? `. Also slow: ${names.join(', ')}${more}.` : '.',
    ]
  }
  const awaited = sites.find(({ isAwaited }) => isAwaited)
  return awaited && `The round waits for ${awaited.name}.`
}

function resultFacts(record: TrainingRecord): ViewFact[] {
  const { rounds, epsilon, options } = record
  const done = roundsDone(record)
  return known([
    ['State', stateBadge(record)],
    ['Rounds done', [`${done} of ${rounds} `, { progress: Math.min(1, done / rounds) }]],
    ['Last result', lastResult(record)],
    ['Privacy spent', privacyOf(epsilon, options.epsilon)],
    ['Updates', options.private === true ? 'hidden by secure aggregation' : undefined],
    ['Standing sites', awaitedSites(record).join('; ') || undefined],
    ['Warning', record.warnings?.join('; ')],
  ])
}

function timeFacts(record: TrainingRecord, state: TrainingState): ViewFact[] {
  const times = (record.activity?.rounds ?? []).flatMap(({ tookMs }) => tookMs ?? [])
  const roundMs = median(times.slice(-pacedRounds))
  return known([
    ['Started', { atMs: record.startedMs }],
    ['Time per round', roundMs === undefined ? undefined : { durationMs: roundMs }],
    ['Estimated end', state === 'training' ? endOf(record, roundMs) : undefined],
    ['Finished', state === 'ended' ? { atMs: record.updatedMs } : undefined],
    ['Last heard', state === 'stopped' ? { atMs: record.updatedMs } : undefined],
  ])
}

function known(facts: readonly (readonly [string, Cell | undefined])[]): ViewFact[] {
  return facts.filter((fact): fact is ViewFact => fact[1] !== undefined)
}

function endOf(record: TrainingRecord, roundMs: number | undefined): Cell {
  if (roundMs === undefined) return 'unknown before the first round has ended'
  const fromMs = record.activity?.current?.sinceMs ?? record.results.at(-1)?.endedMs ?? 0
  const atMs = fromMs + (record.rounds - roundsDone(record)) * roundMs
  const isOverdue = Date.now() - fromMs > 2 * roundMs + 2000 || atMs < Date.now() - 2000
  return isOverdue ? 'unknown, because this round is overdue' : { atMs }
}

/** A training on tables tells only at its end what it has spent. */
function privacyOf(spent: number | undefined, budget: string | undefined): string | undefined {
  if (spent === undefined) return budget && `at most ε ${budget}`
  return `ε ${spent.toFixed(2)}${budget === undefined ? '' : ` of ${budget}`}`
}
