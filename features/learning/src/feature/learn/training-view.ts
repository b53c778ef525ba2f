// Shows a training: its state, its workers and how good it has become. `start` draws it again and again, and `status`
// prints it.

import { shellWord } from '@myelin/base'
import { alignColumns, chartLines, printable, shortenIds } from '@myelin/command'
import { gapSummary } from './round-gaps.ts'
import { type MeasuredRound, metricOf, stateOf, type TrainingRecord } from './training-record.ts'

const barCells = 12
const warningLengthMax = 600

/** The number by which a training is judged: the accuracy if there is one, and otherwise the loss. */
export function mainMetric({ results }: Pick<TrainingRecord, 'results'>): string | undefined {
  const names = Object.keys(results.at(-1)?.metrics ?? {})
  return names.find(isAccuracy) ?? names.find((name) => name.includes('loss')) ?? names[0]
}

/** Programs call it `accuracy`, `eval_acc` or similar. */
function isAccuracy(name: string): boolean {
  return /(?:^|[-_])acc(?:uracy)?$/.test(name)
}

export function formatMetric(name: string, value: number): string {
  return isAccuracy(name) && value <= 1 ? `${(100 * value).toFixed(1)} %` : value.toPrecision(4)
}

/** The workers of your own model choose the names of their metrics. */
export function shownMetric(name: string, value: number): string {
  return `${printable(name, 40)} ${formatMetric(name, value)}`
}

/** What the standing sites do while the training waits for them. While it runs, only those in trouble. */
export function awaitedSites(record: TrainingRecord): string[] {
  const state = stateOf(record)
  if (state === 'waiting') return Object.values(record.siteStates ?? {})
  return state === 'training' ? Object.values(record.siteTroubles ?? {}) : []
}

/** What one worker has measured in a round, or a dash. */
export function siteMetric(result: MeasuredRound | undefined, agent: string, name: string): string {
  const measured = result?.sites?.find((site) => site.agent === agent)?.measured
  const value = measured && metricOf(measured, name)
  return value === undefined ? '-' : formatMetric(name, value)
}

export function trainingLines(
  record: TrainingRecord,
  home: string,
  columns?: number | undefined,
): string[] {
  const { results, workers } = record
  const metric = mainMetric(record)
  const lacking = results.at(-1)?.missing?.reasons ?? {}
  const hasSites = metric !== undefined && results.at(-1)?.sites !== undefined
  const rows = workers.map(({ name, agent, state, progress, transfer, updates }) => {
    const full = Math.round(progress * barCells)
    const bar = `${'█'.repeat(full)}${'·'.repeat(barCells - full)}`
    const way = transfer && (transfer === 'down' ? ' receiving' : ' sending')
    const now = state === 'busy' ? bar + (way ?? '') : state
    const isDone = stateOf(record) === 'ended' && state === 'away' && !Object.hasOwn(lacking, agent)
    const shown = isDone ? 'done' : now
    // In a private training, the coordinator learns only how many there are.
    const counted = record.options.private === true ? '-' : String(updates)
    const own = hasSites ? [siteMetric(results.at(-1), agent, metric)] : []
    return [printable(name, 24), shortenIds(agent), shown, counted, ...own]
  })
  const titles = ['WORKER', 'AGENT', 'STATE', 'UPDATES']
  if (hasSites) titles.push(printable(metric, 24).toUpperCase())
  const values = metric === undefined ? [] : results.map((result) => metricOf(result, metric) ?? 0)
  const ends = [`round ${results[0]?.round}`, `${results.at(-1)?.round}`] as const
  const format = (value: number) => formatMetric(metric ?? '', value)
  return [
    headline(record, home),
    ...(record.failure === undefined
      ? []
      : [`failed: ${printable(record.failure, warningLengthMax)}`]),
    ...(record.warnings ?? []).map((text) => `warning: ${printable(text, warningLengthMax)}`),
    ...awaitedSites(record).map((text) => printable(text, warningLengthMax)),
    ...gapSummary(record),
    ...(rows.length === 0 ? [] : ['', ...alignColumns([titles, ...rows])]),
    ...(values.length < 2 ? [] : ['', ...chartLines(values, { format, ends, columns })]),
  ]
}

function headline(record: TrainingRecord, home: string): string {
  const { results, rounds, workers, wanted, epsilon } = record
  const last = results.at(-1)
  const state = stateOf(record)
  const here = workers.filter((worker) => worker.state === 'idle' || worker.state === 'busy')
  if (record.isStandingBy && state !== 'ended' && state !== 'stopped')
    return 'standing by: this coordinator takes over if the leader fails'
  if (state === 'waiting') return `waiting for workers: ${here.length} of ${wanted} are here`
  const done = `round ${last?.round ?? 0} of ${rounds}`
  const metric = mainMetric(record)
  const value = metric === undefined ? undefined : last?.metrics[metric]
  const found = metric === undefined || value === undefined ? '' : `, ${shownMetric(metric, value)}`
  const spent = epsilon === undefined ? '' : `, epsilon ${epsilon.toFixed(2)} spent`
  const again = `; go on with: myelin learn start --home ${shellWord(home)}`
  return `${state}: ${done}${found}${spent}${state === 'stopped' ? again : ''}`
}
