// The steps, waits and children of a job, as `myelin job show` prints them.

import { alignColumns, type Output, payloadLine, showValue, storedLine } from '@myelin/command'
import type { AgentId } from '@myelin/identity'
import type { HistoryEntry } from '../../steps/history.ts'
import { shown } from './job-output.ts'

/** Without --all, so many of the entries that have ended are printed. */
const endedMax = 20
/** Characters of an error or a value. A question is printed whole, because an answer signs it. */
const lengthMax = 300

interface Terms {
  readonly output: Output
  readonly showsAll: boolean
  nameOf(agent: AgentId): string
}

export function historyLines(history: readonly HistoryEntry[], terms: Terms): readonly string[] {
  const { output, showsAll } = terms
  const first = showsAll ? 0 : history.length - endedMax
  const kept = history.filter(
    ({ kind, state }, at) => at >= first || (kind === 'wait' && state === 'open'),
  )
  const rows = kept.map((entry) => [
    new Date(entry.startedMs).toISOString(),
    entry.kind,
    storedLine(output, entry.name, lengthMax),
    factsOf(entry, terms).join('; '),
  ])
  const left = history.length - kept.length
  if (rows.length === 0) return []
  return [
    '',
    ...(left > 0 ? [`${left} earlier entries are left out; see --all`] : []),
    ...alignColumns(rows),
    ...kept.flatMap((entry) => questionLines(entry, output)),
  ]
}

/** As it stands in JSON documents, with the encodings of its values. */
export function shownEntry(entry: HistoryEntry): object {
  const { value, question } = entry
  return {
    ...entry,
    ...(value !== undefined && shown(value)),
    ...(question !== undefined && { question: shown(question) }),
  }
}

function hasLines({ question }: HistoryEntry): boolean {
  return typeof question === 'string' && question.includes('\n')
}

/** The bar keeps a question from passing for a line of the command. */
function questionLines(entry: HistoryEntry, output: Output): readonly string[] {
  if (!hasLines(entry)) return []
  const lines = [
    `${entry.name} asks:`,
    ...`${entry.question}`.split('\n').map((line) => `| ${line}`),
  ]
  return ['', ...lines.map((line) => storedLine(output, line, Infinity))]
}

function factsOf(entry: HistoryEntry, { output, nameOf }: Terms): readonly string[] {
  const { state, startedMs, endedMs, dueMs, question, digest, from, value, failures, child } = entry
  const text = (one: unknown, most: number): string =>
    storedLine(output, typeof one === 'string' ? one : payloadLine(showValue(one)), most)
  const error = entry.error ?? failures?.at(-1)?.error
  return [
    endedMs === undefined ? state : `${state} after ${(endedMs - startedMs) / 1000} s`,
    dueMs !== undefined && `until ${new Date(dueMs).toISOString()}`,
    child,
    question !== undefined &&
      (hasLines(entry) ? 'asks what stands below' : `asks: ${text(question, Infinity)}`),
    entry.choices && state === 'open' && `choices: ${text(entry.choices.join(', '), Infinity)}`,
    question !== undefined && state === 'open' && `digest ${digest}`,
    from !== undefined &&
      `${entry.by ? `${text(entry.by, lengthMax)} at ` : ''}${nameOf(from)} has sent: ${text(value, lengthMax)}`,
    failures !== undefined && `failed attempts: ${failures.length}`,
    error !== undefined && text(error, lengthMax),
  ].filter((fact) => typeof fact === 'string')
}
