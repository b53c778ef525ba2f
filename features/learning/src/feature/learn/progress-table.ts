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
  return [['round', 'updates', 'bytes', 'ended', ...names.map(titleOf)], ...rows]
    .map((row) => `${row.join(',')}\r\n`)
    .join('')
}

/**
 * The workers of your own model choose the names of their metrics. An apostrophe keeps a spreadsheet from running one
 * as a formula, also one that splits cells at semicolons.
 */
function titleOf(name: string): string {
  const text = printable(name, nameLengthMax).replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'")
  return /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
