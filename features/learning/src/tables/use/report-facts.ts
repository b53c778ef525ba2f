// What the report says, in words and cells that the terminal and the page share. All texts are printable.

import { printable, printableReason } from '@myelin/command'
import { inputNames } from '../schema.ts'
import type { Quality, TableReport } from '../table-report.ts'

/** Further rounds that lacked a site are only counted. */
const namedRoundsMax = 10

const metricNames: ReadonlyMap<string, string> = new Map([
  ['auc', 'AUC'],
  ['r2', 'R²'],
  ['rmse', 'RMSE'],
  ['mae', 'MAE'],
])

export function metricName(metric: string): string {
  return metricNames.get(metric) ?? printable(metric)
}

export function metricText(metric: string, value: number | undefined): string {
  if (value === undefined || !Number.isFinite(value)) return '-'
  if (['accuracy', 'recall', 'precision'].includes(metric)) return `${(100 * value).toFixed(1)} %`
  return metric === 'r2' || metric === 'auc' ? value.toFixed(3) : `${Number(value.toPrecision(4))}`
}

/** The metrics by which sites are compared, the main one first. */
export function comparedMetrics({ schema, quality, sites }: TableReport): readonly string[] {
  const hasAuc = sites.some(({ together }) => together?.metrics.auc !== undefined)
  if (schema.target.kind === 'classes') return hasAuc ? ['auc', 'accuracy'] : ['accuracy']
  const all = [quality, ...sites.map(({ together }) => together)]
  return all.some((one) => one?.metrics.r2 !== undefined) ? ['r2', 'rmse'] : ['rmse']
}

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`
}

export function modelSentence({ schema, shape, rounds }: TableReport): string {
  const { target } = schema
  const hidden = shape.slice(1, -1)
  const layers = hidden.length === 1 ? 'a hidden layer' : 'hidden layers'
  const model =
    hidden.length === 0
      ? 'A linear model'
      : `A network with ${layers} of ${hidden.join(' and ')} units`
  const kind =
    target.kind === 'classes' ? counted(target.classes.length, 'class', 'classes') : 'a number'
  return `${model} predicts "${printable(target.name)}" (${kind}) from ${counted(inputNames(schema).length, 'column')}, after ${counted(rounds.length, 'round')}.`
}

export function qualitySentence({ rows, metrics }: Quality, owner = 'all sites'): string {
  const figures = Object.entries(metrics).map(
    ([metric, value]) => `${metricName(metric)} ${metricText(metric, value)}`,
  )
  return `On ${counted(rows, 'held-out row')} of ${owner}: ${figures.join(', ')}.`
}

/** The titles, and a row for each site. */
export function siteCells(report: TableReport): string[][] {
  const metrics = comparedMetrics(report)
  const titles = metrics.flatMap((one) => [
    `${metricName(one)} together`,
    `${metricName(one)} alone`,
  ])
  const rows = report.sites.map(({ name, rows, together, alone }) => [
    printable(name),
    rows.toLocaleString('en-US'),
    together?.rows.toLocaleString('en-US') ?? '-',
    ...metrics.flatMap((one) => [together, alone].map((of) => metricText(one, of?.metrics[one]))),
  ])
  return [['site', 'rows', 'held out', ...titles], ...rows]
}

/** How to read the figures. */
export function figureSentences({ sites, quality, privacy, isPrivate }: TableReport): string[] {
  const hasFigures = quality !== undefined || sites.some(({ together }) => together !== undefined)
  return [
    sites.some(({ alone }) => alone !== undefined) &&
      '"Together" is the model of all sites, and "alone" one that a site trains on its own rows only.',
    hasFigures &&
      privacy === undefined &&
      'Held-out figures are measured before the chosen model is finally fitted on all rows.',
    (isPrivate || privacy !== undefined) && 'The figures of each site stay at that site.',
  ].filter((one) => one !== false)
}

/** One sentence for each site that a round lacked. */
export function missingSentences({ rounds }: TableReport): string[] {
  const absences = rounds.flatMap(({ round, missing }) => missing.map((name) => ({ name, round })))
  return [...Map.groupBy(absences, ({ name }) => name)].map(([name, lacking]) => {
    const numbers = lacking.map(({ round }) => round)
    const more = numbers.length - namedRoundsMax
    const named =
      numbers.slice(0, namedRoundsMax).join(', ') + (more > 0 ? ` and ${more} more` : '')
    return `${printable(name)} was missing in ${numbers.length === 1 ? 'round' : 'rounds'} ${named}.`
  })
}

export function privacySentences({ isPrivate, privacy }: TableReport): string[] {
  return [
    privacy === undefined
      ? 'There was no privacy budget, so the model may reveal something about single rows.'
      : `The model is differentially private for each row, with ε = ${privacy.epsilon} and δ = ${privacy.delta}.`,
    isPrivate
      ? 'With secure aggregation, the coordinator saw only sums over the sites.'
      : 'The coordinator saw the updates of each site.',
  ]
}

export function noteSentences({ notes }: TableReport): string[] {
  return notes.map(printableReason)
}
