// Jobs and their values in the words of the dashboard, and the actions on them. Pure.

import { inspect } from 'node:util'
import { printable } from '@myelin/command'
import type { Cell, Phrase, Tone, ViewAction, ViewAddress, ViewFact } from '@myelin/feature'
import { isEnd, type JobState, type JobStatus } from '../../backend.ts'
import { describeWait } from '../../describe-wait.ts'
import { namesText } from '../../job-names.ts'
import { textOrBytes } from '../commands/job-output.ts'
import type { Location } from './locations.ts'
import { sleepsForMessage } from './sleeping-search.ts'

const tones: Readonly<Record<JobState, Tone>> = {
  waiting: 'quiet',
  delayed: 'warning',
  running: 'active',
  done: 'good',
  dead: 'bad',
  cancelled: 'quiet',
}
const shortIdLength = 8
const titleLengthMax = 80
const namesLengthMax = 120
const factsMax = 16
export const reasonLengthMax = 240
export const askingWord = 'awaiting answer'

export function clipped(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text
  const left = (text.length - lengthMax).toLocaleString('en')
  return `${text.slice(0, lengthMax).toWellFormed()}… (${left} more characters)`
}

/** The error of a job for a sentence. The block "Error" keeps its code. */
export function errorWords(error: string, lengthMax = reasonLengthMax): string {
  return clipped(error.replaceAll(/\bJOB_[A-Z_]+: /g, ''), lengthMax)
}

/** JSON would lose dates, maps and large numbers. */
export function valueText(value: unknown, lengthMax = Infinity): string {
  const plain = value instanceof Uint8Array ? textOrBytes(value) : value
  const most = Number.isFinite(lengthMax) ? lengthMax : null
  const terms = { depth: null, maxArrayLength: most, maxStringLength: most, breakLength: 72 }
  if (typeof plain === 'string') return clipped(plain, lengthMax)
  const text = inspect(plain, terms)
  // This text may already lack much, so no number would be true.
  return text.length > lengthMax ? `${text.slice(0, lengthMax).toWellFormed()}… (and more)` : text
}

/** A small object is easier to read as a list of its fields. Nothing is left out. */
export function wholeValue(value: unknown): {
  readonly text?: string
  readonly facts: readonly ViewFact[]
} {
  const fields = value?.constructor === Object ? Object.entries(value) : []
  if (fields.length === 0 || fields.length > factsMax) return { text: valueText(value), facts: [] }
  return { facts: fields.map(([name, field]) => [name, field === '' ? "''" : valueText(field)]) }
}

/** The end of an id, since ids of one moment begin alike. */
export function shortId(id: string): string {
  return `…${id.slice(-shortIdLength)}`
}

/** Its key tells a person more than its id does. */
export function jobTitle(job: JobStatus): string {
  const names = job.idempotencyKey ?? namesText(job)
  return `${job.queue} ${names === '' ? shortId(job.id) : printable(names, titleLengthMax)}`
}

export function jobAddress(
  { name }: Location,
  id: string,
  query: ViewAddress['query'] = {},
): ViewAddress {
  return { path: ['job', id], query: { at: name, ...query } }
}

export function jobLink(location: Location, id: string): Phrase {
  return { text: shortId(id), isCode: true, to: jobAddress(location, id) }
}

/** The key, or else the labels, lead to the job. */
export function namesCell({ idempotencyKey, labels }: JobStatus, to: ViewAddress): Cell {
  const [first, second] = [idempotencyKey, namesText({ labels })].flatMap((text) =>
    text ? clipped(text, namesLengthMax) : [],
  )
  if (first === undefined) return ''
  const link = { text: first, to }
  return second === undefined ? link : [link, ' ', { text: second, tone: 'quiet' }]
}

/** A job that sleeps until a message comes is `delayed`, which would not say that it needs one. */
export function stateBadge(job: JobStatus): { readonly badge: string; readonly tone: Tone } {
  return sleepsForMessage(job)
    ? { badge: askingWord, tone: 'active' }
    : { badge: job.state, tone: tones[job.state] }
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function jobCount(count: number, adjective = ''): string {
  return `${count.toLocaleString('en')} ${adjective}${count === 1 ? 'job' : 'jobs'}`
}

/** Whether this wait is the question with which a job reports that its code has changed. */
export function isCodeQuestion(name: string): boolean {
  return /^myelin: changed code \d+$/.test(name)
}

export function waitsForCode({ sleep }: JobStatus): boolean {
  return sleep?.messages.some(isCodeQuestion) === true
}

export function waitTitle(name: string): string {
  return isCodeQuestion(name) ? 'its code has changed' : name
}

/** What a job that has not ended waits for. The page puts times into the zone of the browser. */
export function waitPhrases(job: JobStatus): readonly [string, ...Phrase[]] {
  const { sleep, schedule, dueMs, error, isBlocked } = job
  if (waitsForCode(job))
    return ['its code has changed, so it waits for a worker that fits, or for your decision']
  if (schedule !== undefined && dueMs !== undefined)
    return [
      `it is the schedule "${schedule.cron}" in ${schedule.timeZone}, next on `,
      { dateMs: dueMs },
    ]
  if (sleep === undefined || isBlocked) return [errorWords(describeWait(job))]
  const awaited = [
    ...sleep.messages.map((type) => `an answer to "${type}"`),
    ...(sleep.children > 0 ? ['the end of a child'] : []),
  ].join(' or ')
  return [
    awaited === '' ? 'it sleeps' : clipped(`it waits for ${awaited}`, reasonLengthMax),
    ...(dueMs === undefined ? [] : [' until ', { dateMs: dueMs }]),
    ...(error === undefined ? [] : [`; ${errorWords(error)}`]),
  ]
}

/** What it waits for, or why it has failed. */
export function reasonOf(job: JobStatus): readonly Phrase[] {
  if (job.state === 'dead') return [errorWords(job.error ?? '')]
  if (isEnd(job.state)) return []
  const [first, ...rest] = waitPhrases(job)
  return [capitalized(first), ...rest]
}

/** Names a job to a bulk action, with the end that the person has seen. */
export function jobItem({ id, endedMs }: JobStatus): string {
  return `${id}:${endedMs ?? ''}`
}

/** An action names the end that the person has seen, so that it meets no later one. */
export function jobAction(
  location: Location,
  { id, queue, endedMs }: JobStatus,
  {
    from,
    ...action
  }: Pick<ViewAction, 'name' | 'label' | 'confirm' | 'kind'> & { readonly from?: string },
): ViewAction {
  const given = {
    at: location.name,
    id,
    ...(endedMs && { ended: String(endedMs) }),
    ...(from !== undefined && { from }),
  }
  return { ...action, given, about: from ?? `${queue} ${shortId(id)}` }
}

export const retrying = { name: 'retry', label: 'Retry', kind: 'primary' } as const
export const deleting = {
  name: 'delete',
  label: 'Delete',
  confirm: 'Delete for good',
  kind: 'destructive',
} as const

export function pauseAction(
  location: Location,
  { queue, isPaused }: Pick<JobStatus, 'queue' | 'isPaused'>,
  object = '',
): ViewAction {
  const [name, verb] = isPaused ? ['resume', 'Resume'] : ['pause', 'Pause']
  return { name, label: verb + object, about: queue, given: { at: location.name, queue } }
}
