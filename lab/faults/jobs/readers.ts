// A submitter, which goes on from its log after a kill, and the auditor, which reads everything once more.

import { setTimeout as sleep } from 'node:timers/promises'
import { describeError, hexEncode } from '@myelin/base'
import type { Job, NodeAgent, SubmitOptions } from '@myelin/node'
import { Notes } from './notes.ts'
import {
  type Actor,
  hasKey,
  inputOf,
  isCancelled,
  type Order,
  queue,
  type Result,
  type Scene,
} from './scene.ts'

export interface ReaderParts {
  readonly agent: NodeAgent
  readonly scene: Scene
  readonly self: Actor
  readonly notes: Notes
}

type TrialJob = Job<Result, string>

/** Jobs that had ended last before a kill, and whose ends the next life reads again. */
const rereadCount = 20
const submitPauseMs = 8
const auditedAtOnce = 50

export function submit({ agent, scene, self, notes }: ReaderParts): void {
  const ids = new Map<number, string>()
  const cursors = new Map<string, string>()
  const ended = new Set<string>()
  for (const note of notes.news()) {
    if (note.is === 'confirmed') ids.set(note.number, note.id)
    if (note.is === 'event') cursors.set(note.id, note.cursor)
    if (note.is === 'end') ended.add(note.id)
  }
  const get = (id: string) => insist(() => agent.jobs.get<Result, string>(id))
  const follow = async (job: TrialJob, number: number) => {
    const cancel = async () => {
      await sleep((number * 13) % 400)
      notes.add({ is: 'cancel', id: job.id, isCancelled: await insist(() => job.cancel()) })
    }
    await Promise.all([read(job, cursors.get(job.id), notes), isCancelled(number) && cancel()])
  }
  const begin = async (number: number) => {
    const job = await insist(() => {
      notes.add({ is: 'submitting', number })
      return agent.jobs.submit<Result, string>(queue, inputOf(number), optionsOf(number))
    })
    notes.add({ is: 'confirmed', number, id: job.id })
    await follow(job, number)
  }
  for (const [number, id] of ids)
    if (!ended.has(id)) void noting(notes, async () => follow(await get(id), number))
  for (const id of [...ended].slice(-rereadCount))
    void noting(notes, async () => read(await get(id), cursors.get(id), notes))
  const submitters = scene.actors.filter(({ role }) => role === 'submitter')
  let next = submitters.indexOf(self)
  let submitting = Promise.resolve()
  process.on('message', ({ upTo }: Order) => {
    submitting = submitting.then(async () => {
      for (; next < upTo; next += submitters.length) {
        const number = next
        if (ids.has(number)) continue
        void noting(notes, () => begin(number))
        await sleep(submitPauseMs)
      }
    })
  })
}

export async function audit({ agent, scene, notes }: ReaderParts): Promise<void> {
  const places = new Set<string>()
  for (const submitter of scene.actors.filter(({ role }) => role === 'submitter')) {
    const at = scene.jobs.at ?? submitter.agent
    places.add(at)
    using theirs = new Notes(scene.folder, submitter.name)
    const ids = theirs.news().flatMap((note) => (note.is === 'confirmed' ? [note.id] : []))
    const loop = async () => {
      for (const id of rest)
        await noting(notes, async () =>
          read(await insist(() => agent.jobs.get(id, { at })), undefined, notes),
        )
    }
    const rest = ids.values()
    await Promise.all(Array.from({ length: auditedAtOnce }, loop))
  }
  for (const at of places)
    for (const { waiting, delayed, running, done, dead, cancelled } of await agent.jobs.queues({
      at,
    }))
      notes.add({ is: 'counted', jobs: waiting + delayed + running + done + dead + cancelled })
}

function optionsOf(number: number): SubmitOptions {
  return {
    backoffMs: 20,
    idempotencyKey: hasKey(number) ? `${number}` : undefined,
    ...(number % 11 === 0 && { priority: number % 5, delayMs: number % 200 }),
    ...(number % 19 === 0 && { affinity: `${number % 7}` }),
  }
}

async function read(job: TrialJob, after: string | undefined, notes: Notes): Promise<void> {
  const { id } = job
  const unlessEnded = (error: unknown) => {
    if (!/^JOB_(?:DEAD|CANCELLED)$/.test(codeOf(error))) throw error
    return undefined
  }
  const readEvents = async () => {
    for await (const { kind: _, ...event } of job.events({ after }))
      notes.add({ is: 'event', id, ...event })
  }
  await readEvents().catch(unlessEnded)
  const signed = await job.signedResult().catch(unlessEnded)
  const { state, attempt, failures, losses, error } = await insist(() => job.status())
  const done = signed && {
    result: signed.value,
    worker: signed.worker,
    proof: hexEncode(signed.proof),
  }
  notes.add({ is: 'end', id, state, attempt, failures, losses, error, ...done })
}

/** A call gives up when its keeper is away for 30 s. */
async function insist<Value>(call: () => Promise<Value>): Promise<Value> {
  for (;;)
    try {
      return await call()
    } catch (error) {
      if (codeOf(error) !== 'JOB_UNREACHABLE') throw error
    }
}

async function noting(notes: Notes, work: () => Promise<void>): Promise<void> {
  await work().catch((error) =>
    notes.add({ is: 'error', text: `${codeOf(error)}: ${describeError(error)}` }),
  )
}

function codeOf(error: unknown): string {
  return String((error as { code?: unknown }).code)
}
