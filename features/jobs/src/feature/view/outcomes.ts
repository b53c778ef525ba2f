// What has become of the cards of a job: who has answered a question, or what was done with a dead job. Pure.

import type { Phrase, ViewBlock, ViewOutcomes, ViewRequest } from '@myelin/feature'
import { isEnd, type JobStatus } from '../../backend.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import { clipped, valueText, waitTitle } from './phrases.ts'

type NameOf = ViewRequest['nameOf']

const answerLengthMax = 80
const decisionsMax = 10

export function waitKey(id: string, { name, digest }: Partial<HistoryEntry>): string {
  return `${id} ${name} ${digest}`
}

/** `job` is undefined if it is no longer stored. */
export function deadOutcome(job: JobStatus | undefined): string | undefined {
  if (job === undefined) return 'This job was deleted.'
  return job.state === 'dead' ? undefined : `This job was retried, and is ${job.state} now.`
}

export function waitOutcomes(
  job: JobStatus,
  history: readonly HistoryEntry[],
  nameOf: NameOf,
): ViewOutcomes {
  const outcomeOf = (wait: HistoryEntry): string | undefined => {
    if (wait.from !== undefined) return answerSentence(wait, nameOf)
    if (wait.state === 'timed-out') return 'This wait has timed out.'
    return isEnd(job.state) ? `This job is ${job.state}.` : undefined
  }
  const waits = history.filter(({ kind }) => kind === 'wait').slice(-decisionsMax)
  return Object.fromEntries(
    waits.flatMap((wait) => {
      const outcome = outcomeOf(wait)
      return outcome === undefined ? [] : [[waitKey(job.id, wait), outcome]]
    }),
  )
}

/** The questions that have been answered or have timed out, the latest first. */
export function decisionsOf(history: readonly HistoryEntry[]): readonly HistoryEntry[] {
  return history
    .filter(({ kind, question, choices }) => kind === 'wait' && (question ?? choices) !== undefined)
    .filter(({ from, state }) => from !== undefined || state === 'timed-out')
    .reverse()
}

export function decisionBlock(decisions: readonly HistoryEntry[], nameOf: NameOf): ViewBlock {
  const left = decisions.length - decisionsMax
  return {
    kind: 'table',
    id: 'decisions',
    title: 'Decisions',
    columns: ['Question', 'Answer', 'Decided by', 'When'],
    rows: decisions.slice(0, decisionsMax).map((wait) => {
      const { name, question, from, value, endedMs } = wait
      const answer: Phrase =
        from === undefined
          ? { badge: 'timed out', tone: 'warning' }
          : valueText(value, answerLengthMax)
      return {
        key: name,
        cells: [
          question === undefined ? waitTitle(name) : valueText(question, 2 * answerLengthMax),
          answer,
          senderOf(wait, nameOf),
          endedMs === undefined ? '' : { dateMs: endedMs },
        ],
      }
    }),
    note: left > 0 ? `Earlier decisions, which the timeline has: ${left}` : undefined,
  }
}

export function answerSentence(wait: HistoryEntry, nameOf: NameOf): string {
  return `${senderOf(wait, nameOf)} answered "${valueText(wait.value, answerLengthMax)}".`
}

/** The agent has signed the answer. The person is whom that agent has named. */
export function senderOf({ from, by }: HistoryEntry, nameOf: NameOf): string {
  if (from === undefined) return ''
  return by === undefined ? nameOf(from) : `${clipped(by, answerLengthMax)} at ${nameOf(from)}`
}
