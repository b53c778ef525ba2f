// The waits of jobs as rows of their tables, and a person's answer to one.

import { RecentMap, utf8Encode } from '@myelin/base'
import { printable, showValue, typedValue } from '@myelin/command'
import type { JobStatus } from '../backend.ts'
import type { AnswerOptions } from '../handle-options.ts'
import type { Job } from '../job.ts'
import type { WaitReference } from '../journal-reader.ts'
import type { HistoryEntry } from '../steps/history.ts'
import type { Jobs } from './agent-jobs.ts'
import { answerTyped } from './typed-answer.ts'

export interface Asking {
  readonly value: string
  /** The job, the digest of its question and the wait. A wait of an earlier version has "-" and the type. */
  readonly question?: string
}

/** An answer signs the whole question, so a longer one is not offered here. */
const questionLengthMax = 4000
const cachedJobsMax = 1000

/** The waits of a sleeping job stay the same until it runs again. */
const caches = new WeakMap<
  Jobs,
  RecentMap<string, { waits?: readonly HistoryEntry[] | undefined }>
>()

export async function askingOf(jobs: Jobs, job: JobStatus): Promise<readonly Asking[]> {
  const { id, queue, startedMs, sleep, error } = job
  if (!sleep?.messages.length) return []
  const cache = caches.get(jobs) ?? new RecentMap(cachedJobsMax)
  caches.set(jobs, cache)
  const cached = cache.take(`${id} ${startedMs}`, () => ({}))
  const remark = error === undefined ? '' : ` (${error})`
  try {
    cached.waits ??= await waitsOf(jobs, job)
  } catch {
    return [{ value: `${queue}: its waits cannot be read${remark}` }]
  }
  const { waits } = cached
  if (waits === undefined) return []
  const named = waits.map(({ name, question, digest }): Asking => {
    const text = question === undefined ? name : `${name}: ${textOf(question)}`
    if (text.length > questionLengthMax)
      return { value: `${queue}: ${plain(name)} asks a long question; see "myelin job show ${id}"` }
    return { value: `${queue}: ${plain(text)}${remark}`, question: `${id} ${digest} ${name}` }
  })
  const unnamed = sleep.messages
    .filter((type) => !waits.some((wait) => wait.type === type))
    .map((type) => ({ value: `${queue}: ${plain(type)}${remark}`, question: `${id} - ${type}` }))
  return [...named, ...unnamed]
}

/** Sends a person's answer to a job. As for the command, JSON is passed as such. */
export async function answerJob(jobs: Jobs, question: string, text: string): Promise<void> {
  const [id = '', digest, ...words] = question.split(' ')
  const wait = { name: words.join(' '), digest: digest === '-' ? undefined : (digest ?? '') }
  await answerWait(await jobs.shown(id), wait, text)
}

/** A wait of an earlier version has no digest, and takes a message of its type. */
export async function answerWait(
  job: Job,
  wait: WaitReference & Pick<AnswerOptions, 'by'>,
  text: string,
): Promise<void> {
  const value = typedValue(utf8Encode(text), undefined)
  await (wait.digest === undefined
    ? job.send(wait.name, value)
    : answerTyped({ value, word: text }, (one) => job.answer(wait, one, { by: wait.by })))
}

/** Undefined if the job has woken meanwhile. */
async function waitsOf(
  jobs: Jobs,
  { id, startedMs }: JobStatus,
): Promise<readonly HistoryEntry[] | undefined> {
  const job = await jobs.shown(id)
  const waits = await job.waits()
  const after = await job.status()
  return after.sleep !== undefined && after.startedMs === startedMs ? waits : undefined
}

function textOf(question: unknown): string {
  return typeof question === 'string' ? question : JSON.stringify(showValue(question).payload)
}

/** Shows the characters that would reverse or hide a part of the text. */
function plain(text: string): string {
  return printable(text, Infinity)
}
