// What a model is worth beside guessing, and for each class. All texts are printable.

import { printable } from '@myelin/command'
import type { TableModel } from '../table-model.ts'
import type { Quality, SiteReport, TableReport } from '../table-report.ts'
import { columnReadings } from './report-columns.ts'
import { counted, metricName, metricText, qualitySentence } from './report-facts.ts'

/** A warning names so many classes. */
const namedClassesMax = 5
/** With fewer held-out rows, a figure says little. */
const judgedRowsMin = 30
/** A class is missed if the model finds less than this share of its rows. */
const recallMin = 0.25

/** Adds what the terminal and the page say in words, for readers of JSON. */
export function withVerdict(report: TableReport): TableReport {
  return { ...report, columns: columnReadings(report.schema), warnings: warningsOf(report) }
}

/** The figures of all sites together. With a budget there are none, and those of each site stand in. */
export function measuredIn({
  quality,
  sites,
}: TableReport): { readonly owner: string; readonly quality: Quality }[] {
  if (quality) return [{ owner: 'all sites', quality }]
  return sites.flatMap(({ name, together }) =>
    together ? [{ owner: printable(name), quality: together }] : [],
  )
}

export function qualitySentences(quality: Quality, owner: string): string[] {
  const figures = Object.entries(quality.guessing ?? {}).map(
    ([metric, value]) => `${metricName(metric)} ${metricText(metric, value)}`,
  )
  const guess = `Always guessing the ${quality.classes ? 'most common class' : 'mean'} gives ${figures.join(', ')}.`
  return [qualitySentence(quality, owner), ...(figures.length > 0 ? [guess] : [])]
}

/** The titles and a row for each class, or nothing for a number. */
export function classCells({ classes }: Quality): string[][] {
  const metrics = ['recall', 'precision', 'auc'] as const
  const rows = classes?.map((one) => [
    printable(one.name),
    one.rows.toLocaleString('en-US'),
    ...metrics.map((metric) => metricText(metric, one[metric])),
  ])
  return rows ? [['class', 'held out', ...metrics.map(metricName)], ...rows] : []
}

export function decisionSentences({ schema: { target } }: TableReport): string[] {
  if (target.kind !== 'classes' || target.weights === undefined) return []
  const { classes, weights } = target
  const threshold = metricText('threshold', weights[0]! / (weights[0]! + weights[1]!))
  if (classes.length === 2)
    return [`It answers "${printable(classes[1]!)}" above a probability of ${threshold}.`]
  const each = classes.map((name, at) => `${printable(name)} ${metricText('weight', weights[at])}`)
  return [`Its class weights are ${each.join(', ')}.`]
}

export function warningsOf(report: TableReport): string[] {
  const measured = measuredIn(report)
  const unmeasured =
    "the model's quality is not known here; each site with held-out rows prints its own figures"
  return [
    ...measured.flatMap(({ owner, quality }) =>
      qualityWarnings(quality).map((one) => (report.quality ? one : `at ${owner}, ${one}`)),
    ),
    ...(measured.length === 0 ? [unmeasured] : []),
    ...report.sites.flatMap((site) =>
      rowWarnings(site).map((one) => `at ${printable(site.name)}, ${one}`),
    ),
    ...biasWarnings(report),
  ]
}

export function rowWarnings({ rows, leftOut }: SiteReport): string[] {
  if (!leftOut) return []
  return [
    `the training leaves out ${leftOut.toLocaleString('en-US')} of ${counted(rows + leftOut, 'row')} with an empty or unknown target; if a text such as NA is a class, pass --missing ''`,
  ]
}

export function biasWarnings({
  schema: { target },
  privacy,
}: Pick<TableModel, 'privacy' | 'schema'>): string[] {
  if (privacy === undefined || target.kind !== 'classes' || target.isUnbiased) return []
  return [
    'with this privacy budget, the scores of the classes rank rows but are no calibrated probabilities; those of rare classes are too low',
  ]
}

export function qualityWarnings(quality: Quality): string[] {
  const { rows, metrics, guessing, classes = [] } = quality
  if (guessing === undefined) return []
  const missed = classes.filter(({ recall = 1 }) => recall < recallMin)
  const found = missed
    .slice(0, namedClassesMax)
    .map(
      ({ name, rows, recall = 0 }) =>
        `${Math.round(recall * rows)} of ${counted(rows, 'row')} of "${printable(name)}"`,
    )
  const more =
    missed.length > found.length ? `, and few of ${missed.length - found.length} more classes` : ''
  const isGuess = isLikeGuessing(quality)
  const unseen = classes.filter(({ recall }) => recall === undefined)
  const names = unseen.slice(0, namedClassesMax).map(({ name }) => `"${printable(name)}"`)
  const hasNoGain = missed.length + unseen.length > 0 && metrics.accuracy! <= guessing.accuracy!
  return [
    isGuess && 'the model is no better than guessing, as far as the held-out rows show',
    !isGuess &&
      hasNoGain &&
      "the model's accuracy is no better than guessing the most common class",
    missed.length > 0 &&
      `the model finds ${found.join(', ')}${more}; --class-weight balanced or --threshold finds more, with more false alarms`,
    unseen.length > 0 &&
      `too few held-out rows show whether the model finds ${names.join(', ')}${unseen.length > names.length ? ' and other classes' : ''}`,
    rows < judgedRowsMin &&
      `the figures are uncertain, because they come from only ${counted(rows, 'row')}`,
  ].filter((one) => one !== false)
}

/** The AUC of a guess has the variance of the Mann-Whitney statistic. A model must be two deviations above it. */
function isLikeGuessing({ rows, metrics: { r2, auc }, classes = [] }: Quality): boolean {
  if (auc === undefined) return r2 !== undefined && r2 < Math.min(0.2, Math.max(0.01, 4 / rows))
  const variances = classes
    .filter((one) => one.auc !== undefined)
    .map((one) => (rows + 1) / (12 * one.rows * (rows - one.rows)))
  const { length } = variances
  return (
    auc - 0.5 <
    2 * Math.sqrt(variances.reduce((sum, one) => sum + one, 0) / (length * (length - 1)))
  )
}
