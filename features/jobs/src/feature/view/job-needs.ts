// The jobs that need a person: those that wait for an answer, and dead ones.

import type { ViewAction, ViewCard, ViewFact, ViewNeeds, ViewRequest } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { JobStatus } from '../../backend.ts'
import type { HistoryEntry } from '../../steps/history.ts'
import type { Journal } from './job-watch.ts'
import type { Location, ShownQueue } from './locations.ts'
import { waitKey } from './outcomes.ts'
import {
  deleting,
  errorWords,
  isCodeQuestion,
  jobAction,
  jobAddress,
  jobLink,
  jobTitle,
  retrying,
  waitsForCode,
  waitTitle,
  wholeValue,
} from './phrases.ts'
import { beingRead, type Reading } from './readings.ts'
import type { StoreWatch } from './store-watch.ts'

export const askingMax = 25
const deadMax = 5
const errorLengthMax = 600
/** An answer signs the whole question, so a longer one is answered only on the page of its job. */
const questionBytesMax = 4000
const waitsOfJobMax = 3
/** What each choice does for a job whose code has changed. */
const codeEffects: Readonly<Record<string, string>> = {
  continue: 'runs the new code, which repeats the work of a step that was renamed',
  fail: 'ends the job as dead',
}

const approving = /^(?:accept|allow|approve|confirm|continue|ok|yes)$/i
const refusing = /^(?:abort|cancel|decline|deny|fail|no|refuse|reject)$/i

type NameOf = ViewRequest['nameOf']

export async function needsAt(store: StoreWatch, nameOf: NameOf): Promise<ViewNeeds> {
  const { location } = store
  const queues = await location.queues()
  if (queues.some(({ dead }) => dead === undefined))
    return {
      cards: [
        unknownCard(
          location,
          'has too many jobs to tell which of them are dead or wait for an answer',
        ),
      ],
    }
  const [dead, { found, unmet }] = await Promise.all([
    deadJobs(location, queues),
    store.asking(queues),
  ])
  const asking = await askingCards(store, found.slice(0, askingMax), nameOf)
  const cards = [...asking, ...dead.cards]
  if (unmet > 0)
    cards.push(
      unknownCard(
        location,
        `has about ${unmet.toLocaleString('en')} delayed jobs that are still being searched for questions`,
      ),
    )
  const query = { at: location.name }
  const more = [
    {
      count: found.length - askingMax,
      label: `more awaiting an answer at ${location.name}`,
      to: { path: ['asking'], query },
    },
    {
      count: dead.more,
      label: `more dead at ${location.name}`,
      to: { query: { ...query, state: 'dead' } },
    },
  ]
  return {
    cards,
    more: more.filter(({ count }) => count > 0),
    outcomes: await store.leftCards.outcomes(store, cards, nameOf),
    checks: found.some(waitsForCode) ? ['code'] : [],
  }
}

export function unknownCard({ name }: Location, says: string, text?: string): ViewCard {
  return {
    key: `unknown ${name} ${says.slice(0, 9)}`,
    kind: 'Unknown',
    tone: 'warning',
    title: `${name} ${says}`,
    text,
  }
}

export async function askingCards(
  store: StoreWatch,
  jobs: readonly JobStatus[],
  nameOf: NameOf,
): Promise<readonly ViewCard[]> {
  const cards = (await store.confirm(jobs)).map(async (job): Promise<readonly ViewCard[]> => {
    const watch = await store.job(job)
    const [journal, input] = await Promise.all([
      watch.journal(job, { isCached: true }),
      watch.input(),
    ])
    const known =
      input.value === 'large'
        ? 'It is large. Open the job to load it.'
        : (input.value?.start ?? input.says ?? '')
    const more: ViewFact[] =
      known === '' ? [] : [['Input of the job', { text: known, tone: 'quiet' }]]
    // A job that runs may listen for a message such as "stop", which nobody has to send.
    const isNeeded = ({ question, refusal }: Wait): boolean =>
      refusal === undefined && (job.sleep !== undefined || question !== undefined)
    return waitCards(store.location, job, journal, {
      more,
      isNeeded,
      nameOf,
      waitsMax: waitsOfJobMax,
      bytesMax: questionBytesMax,
    })
  })
  return (await Promise.all(cards)).flat()
}

type Wait = Partial<HistoryEntry> & {
  readonly name: string
  /** Why this agent cannot answer it. */
  readonly refusal?: string | undefined
}

interface CardTerms {
  readonly more?: readonly ViewFact[]
  readonly waitsMax: number
  /** Of all questions of the job together. */
  readonly bytesMax: number
  readonly nameOf: NameOf
  isNeeded?(wait: Wait): boolean
}

/** A card for each open wait. A journal that was read before the job's last change offers no answer. */
export function waitCards(
  location: Location,
  job: JobStatus,
  journal: Reading<Journal>,
  terms: CardTerms,
): readonly ViewCard[] {
  const { more = [], waitsMax, isNeeded = () => true } = terms
  const hint = (text: string): ViewCard => ({
    ...headOf(location, job),
    key: `${job.id} waits`,
    kind: 'Wait',
    tone: 'active',
    text,
  })
  if (!journal.value?.isCurrent)
    return job.sleep?.messages.length
      ? [{ ...hint(journal.says ?? beingRead.says), context: more }]
      : []
  const { waits: named, unnamed, senders } = journal.value
  const refusalOf = ({ name, dueMs = Infinity }: Wait): string | undefined => {
    if (dueMs <= location.nowMs())
      return 'It has timed out. The job goes on when a worker takes it.'
    const agents = senders.get(name) as readonly AgentId[] | undefined
    if (agents === undefined || agents.includes(location.signer)) return undefined
    return `Only ${agents.map((agent) => terms.nameOf(agent)).join(' or ')} may answer.`
  }
  const waits = [...named, ...unnamed.map((name): Wait => ({ name }))]
    .map((wait) => ({ ...wait, refusal: refusalOf(wait) }))
    .filter(isNeeded)
  let { bytesMax } = terms
  const cards = waits.slice(0, waitsMax).map((wait, at) => {
    const card = waitCard(location, job, wait, at === 0 ? more : [])
    const bytes = Buffer.byteLength(JSON.stringify([card.text, card.facts]))
    if (bytes > bytesMax && wait.question !== undefined) {
      const text = `Its question is too long to be shown here. Open the job, or run: myelin job show ${job.id}`
      return { ...hint(text), key: card.key, title: card.title }
    }
    bytesMax -= bytes
    return card
  })
  const left = waits.length - cards.length
  return left === 0
    ? cards
    : [...cards, hint(`Further waits of this job, which appear when these are answered: ${left}`)]
}

function waitCard(
  location: Location,
  job: JobStatus,
  wait: Wait,
  more: readonly ViewFact[],
): ViewCard {
  const { id, error } = job
  const { name, question, digest, choices, startedMs = job.startedMs, dueMs, refusal } = wait
  const about = `${jobTitle(job)}, ${name}`
  // A wait without a digest is named by the run that has begun it.
  const given = {
    at: location.name,
    id,
    wait: name,
    ...(digest === undefined ? { started: String(job.startedMs) } : { digest }),
  }
  const answer = { name: 'answer', about, given, namesPerson: digest !== undefined }
  const actions = choices?.map(
    (choice): ViewAction => ({
      ...answer,
      label: choice,
      kind: approving.test(choice) ? 'primary' : refusing.test(choice) ? 'destructive' : 'plain',
      given: { ...given, choice },
    }),
  ) ?? [{ ...answer, label: 'Send', field: `Answer to ${about}` }]
  const context = [...more]
  if (refusal !== undefined)
    context.push(['No answer from here', { text: refusal, tone: 'warning' }])
  else if (dueMs !== undefined) context.push(['The wait ends', { atMs: dueMs }])
  if (isCodeQuestion(name))
    context.unshift(
      ...(choices ?? []).map((choice): ViewFact => [choice, codeEffects[choice] ?? '']),
      ['No answer', 'the job goes on when a worker with fitting code takes it'],
    )
  else if (error !== undefined)
    context.push(['Remark of the worker', { text: errorWords(error), tone: 'warning' }])
  return {
    ...headOf(location, job, waitTitle(name)),
    ...(question !== undefined && wholeValue(question)),
    key: waitKey(id, wait),
    kind: question === undefined ? 'Wait' : 'Question',
    tone: refusal === undefined ? 'active' : 'quiet',
    atMs: startedMs,
    context,
    actions: refusal === undefined ? actions : [],
  }
}

function headOf(
  location: Location,
  job: JobStatus,
  wait?: string,
): Pick<ViewCard, 'title' | 'atMs'> {
  const link = { text: jobTitle(job), to: jobAddress(location, job.id) }
  return {
    title: wait === undefined ? link : [link, ': ', wait],
    atMs: job.endedMs ?? job.startedMs,
  }
}

async function deadJobs(
  location: Location,
  queues: readonly ShownQueue[],
): Promise<{ cards: readonly ViewCard[]; more: number }> {
  const count = queues.reduce((sum, { dead = 0 }) => sum + dead, 0)
  const jobs = count === 0 ? [] : await location.list({ state: 'dead', limit: deadMax })
  const cards = jobs.map(async (job): Promise<ViewCard> => {
    const { id, parent, error = '' } = job
    return {
      ...headOf(location, job),
      key: id,
      kind: 'Dead job',
      tone: 'bad',
      text: errorWords(error, errorLengthMax),
      context: parent === undefined ? [] : [['Child of', jobLink(location, parent)]],
      actions: ((await isRetriedAlone(location, job)) ? [retrying, deleting] : [deleting]).map(
        (action) => jobAction(location, job, action),
      ),
    }
  })
  // The count includes the jobs of others, which this agent may not list.
  return { cards: await Promise.all(cards), more: jobs.length < deadMax ? 0 : count - deadMax }
}

/** The parent of a child has gone on without it, or starts it again in a retry of its own. */
export async function isRetriedAlone(location: Location, { parent }: JobStatus): Promise<boolean> {
  return parent === undefined || (await location.find(parent))?.schedule !== undefined
}
