// The figures of each round as comma-separated values (RFC 4180).

import { printable } from '@myelin/command'
import { metricOf, type TrainingRecord } from './training-record.ts'

/** Longer than any name that a message can carry. */
const nameLengthMax = 256

export function progressTable({ results }: Pick<TrainingRecord, 'results'>): string {
  const names = [...new Set(results.flatMap(({ metrics }) => Object.keys(metrics)))]
  const rows = results.map((result) => [
    ...[result.round, result.updates ?? '', result.bytes, new Date(result.endedMs).toISOString()],
    ...names.map((name) => metricOf(result, name) ?? ''),
  ])
  return textOf([['round', 'updates', 'bytes', 'ended', ...names.map(titleOf)], ...rows])
}

/** One row for each figure that a worker has reported. */
export function siteTable({ results }: Pick<TrainingRecord, 'results'>): string {
  const rows = results.flatMap(({ round, sites = [] }) =>
    sites.flatMap(({ agent, name, trained, measured }) => {
      const rowsOf = (step: string, examples = 0, figures: object = {}) =>
        Object.entries(figures).map(([metric, value]) => [
          ...[round, titleOf(name), agent, step, examples, titleOf(metric), value],
        ])
      const loss = trained?.loss === undefined ? {} : { loss: trained.loss }
      return [
        ...rowsOf('train', trained?.examples, { ...trained?.metrics, ...loss }),
        ...rowsOf('evaluate', measured?.examples, measured?.metrics),
      ]
    }),
  )
  return textOf([['round', 'worker', 'agent', 'step', 'examples', 'metric', 'value'], ...rows])
}

function textOf(rows: readonly (readonly unknown[])[]): string {
  return rows.map((row) => `${row.join(',')}\r\n`).join('')
}

/**
 * The workers of your own model choose the names of their metrics. An apostrophe keeps a spreadsheet from running one
 * as a formula, also one that splits cells at semicolons.
 */
function titleOf(name: string): string {
  const text = printable(name, nameLengthMax).replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'")
  return /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
