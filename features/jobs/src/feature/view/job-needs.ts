// The jobs that need a person: those that wait for an answer, and dead ones.

import type { ViewCard, ViewFact, ViewNeeds } from '@myelin/feature'
import type { JobStatus } from '../../backend.ts'
import { hasCode } from '../../errors.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import type { Journal } from './job-watch.ts'
import {
  clipped,
  deleting,
  jobAction,
  jobAddress,
  jobLink,
  retrying,
  shortId,
  wholeValue,
} from './phrases.ts'
import type { Place, ShownQueue } from './places.ts'
import type { StoreWatch } from './store-watch.ts'

export const askingMax = 25
const deadMax = 5
const inputLengthMax = 400
const errorLengthMax = 600
/** An answer signs the whole question, so a longer one is answered only on the page of its job. */
const questionLengthMax = 4000

export async function needsAt(store: StoreWatch): Promise<ViewNeeds> {
  const { place, asking } = store
  const queues = await place.queues()
  if (queues.some(({ dead }) => dead === undefined))
    return {
      cards: [
        unknownCard(
          place,
          'has too many jobs to tell which of them are dead or wait for an answer',
        ),
      ],
    }
  const [dead] = await Promise.all([deadJobs(place, queues), asking.look(place, queues)])
  const { found, unmet } = asking
  const cards = [...(await askingCards(store, found.slice(0, askingMax))), ...dead.cards]
  if (unmet > 0)
    cards.push(
      unknownCard(
        place,
        `has about ${unmet.toLocaleString('en')} delayed jobs that are still being searched for questions`,
      ),
    )
  const query = { at: place.name }
  const more = [
    {
      count: found.length - askingMax,
      label: `more wait for an answer at ${place.name}`,
      to: { path: ['asking'], query },
    },
    {
      count: dead.more,
      label: `more are dead at ${place.name}`,
      to: { query: { ...query, state: 'dead' } },
    },
  ]
  return { cards, more: more.filter(({ count }) => count > 0) }
}

export function unknownCard({ name }: Place, says: string, text?: string): ViewCard {
  return {
    key: `unknown ${name}`,
    kind: 'Unknown',
    tone: 'warning',
    title: `${name} ${says}`,
    text,
  }
}

export async function askingCards(
  store: StoreWatch,
  jobs: readonly JobStatus[],
): Promise<readonly ViewCard[]> {
  const { place, asking } = store
  const cards = (await asking.confirm(place, jobs)).map(
    async (job): Promise<readonly ViewCard[]> => {
      const watch = await store.job(job)
      const [journal, input] = await Promise.all([
        watch.journal(job, { isAsleep: true }),
        watch.input(),
      ])
      const known = clipped(input.value ?? input.says ?? '', inputLengthMax)
      const more: ViewFact[] =
        known === '' ? [] : [['Input of the job', { text: known, tone: 'quiet' }]]
      if (journal.value !== undefined)
        return waitCards(place, job, journal.value, { more, lengthMax: questionLengthMax })
      return [
        {
          ...headOf(place, job),
          key: job.id,
          kind: 'Question',
          tone: 'active',
          text: journal.says,
          facts: more,
        },
      ]
    },
  )
  return (await Promise.all(cards)).flat()
}

interface CardTerms {
  readonly more: readonly ViewFact[]
  readonly lengthMax: number
}

/** A card for each open wait. One of an earlier version has only its type, and no digest. */
export function waitCards(
  place: Place,
  job: JobStatus,
  { waits, history }: Journal,
  { more, lengthMax }: CardTerms,
): readonly ViewCard[] {
  const { id, queue, error, sleep } = job
  const unnamed = (sleep?.messages ?? [])
    .filter((type) => !history.some((one) => one.type === type && one.state === 'open'))
    .map((name): Partial<HistoryEntry> & { name: string } => ({ name }))
  return [...waits, ...unnamed].map(({ name, question, digest, startedMs, dueMs }) => {
    const { text, facts } =
      question === undefined ? { text: undefined, facts: [] } : wholeValue(question)
    const head = headOf(place, job, name)
    const card = {
      ...head,
      key: `${id} ${name} ${digest}`,
      kind: question === undefined ? 'Wait' : 'Question',
      tone: 'active',
      atMs: startedMs ?? head.atMs,
    } as const
    if (JSON.stringify([text, facts]).length > lengthMax)
      return {
        ...card,
        text: `Its question is too long to be shown here. Open the job, or run: myelin job show ${id}`,
      }
    const about = `${queue} ${shortId(id)}, ${name}`
    const given = { at: place.name, id, wait: name, ...(digest !== undefined && { digest }) }
    const remarks: ViewFact[] = [
      ...(dueMs === undefined ? [] : [['The wait ends', { atMs: dueMs }] as const]),
      ...(error === undefined
        ? []
        : [
            [
              'Remark of the worker',
              { text: clipped(error, errorLengthMax), tone: 'warning' },
            ] as const,
          ]),
    ]
    return {
      ...card,
      text,
      facts,
      context: [...more, ...remarks],
      actions: [{ name: 'answer', label: 'Send', field: `Answer to ${about}`, about, given }],
    }
  })
}

function headOf(place: Place, job: JobStatus, wait?: string): Pick<ViewCard, 'title' | 'atMs'> {
  const link = { text: `${job.queue} ${shortId(job.id)}`, to: jobAddress(place, job.id) }
  return {
    title: wait === undefined ? link : [link, ': ', wait],
    atMs: job.endedMs ?? job.startedMs,
  }
}

async function deadJobs(
  place: Place,
  queues: readonly ShownQueue[],
): Promise<{ cards: readonly ViewCard[]; more: number }> {
  const count = queues.reduce((sum, { dead = 0 }) => sum + dead, 0)
  const jobs = count === 0 ? [] : await place.list({ state: 'dead', limit: deadMax })
  const cards = jobs.map(async (job): Promise<ViewCard> => {
    const { id, parent, error = '' } = job
    return {
      ...headOf(place, job),
      key: id,
      kind: 'Dead job',
      tone: 'bad',
      text: clipped(error, errorLengthMax),
      context: parent === undefined ? [] : [['Child of', jobLink(place, parent)]],
      actions: ((await isRetriedAlone(place, job)) ? [retrying, deleting] : [deleting]).map(
        (action) => jobAction(place, job, action),
      ),
    }
  })
  // The count includes the jobs of others, which this agent may not list.
  return { cards: await Promise.all(cards), more: jobs.length < deadMax ? 0 : count - deadMax }
}

/** The parent of a child has gone on without it, or starts it again in a retry of its own. */
async function isRetriedAlone(place: Place, { parent }: JobStatus): Promise<boolean> {
  if (parent === undefined) return true
  return await place.status(parent).then(
    ({ schedule }) => schedule !== undefined,
    (error) => (hasCode(error, 'JOB_UNKNOWN') ? false : Promise.reject(error)),
  )
}
