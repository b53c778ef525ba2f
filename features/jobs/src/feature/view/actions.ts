// What a person does to jobs in the dashboard. Each action says what has happened, or rejects.

import { isEnd } from '../../backend.ts'
import { hasCode, type JobError, jobError } from '../../errors.ts'
import { Job } from '../../job.ts'
import type { Jobs } from '../agent-jobs.ts'
import { answerWait } from '../asking-rows.ts'
import { changeAll } from '../change-all.ts'
import { isRetriedAlone } from './job-needs.ts'
import type { Location } from './locations.ts'
import { clipped, jobCount, jobItem, jobTitle } from './phrases.ts'

type Given = Readonly<Record<string, string>>

const echoLengthMax = 80
/** The action on each job of a bulk action, and what that has done. */
const bulkSteps: ReadonlyMap<string, readonly [step: string, done: string]> = new Map([
  ['retry-jobs', ['retry', 'Retried']],
  ['cancel-jobs', ['cancel', 'Cancelled']],
  ['delete-jobs', ['delete', 'Deleted']],
])
const childRemark = 'A child of a workflow stays dead until its parent is retried.'

export async function actOnJobs(
  jobs: Jobs,
  location: Location,
  name: string,
  given: Given,
): Promise<string> {
  try {
    const { queue, items, id = '' } = given
    if (items !== undefined) return await actOnItems(location, name, items.split(' '))
    return await (queue === undefined
      ? actOnJob(location, name, id, given)
      : actOnQueue(jobs, location, name, { ...given, queue }))
  } catch (error) {
    if (!hasCode(error, 'JOB_UNREACHABLE') || error.reason === 'in_doubt') throw error
    throw jobError(
      'JOB_UNREACHABLE',
      `${error.message}; it may have happened all the same`,
      error,
      { reason: 'in_doubt' },
    )
  }
}

async function actOnQueue(
  jobs: Jobs,
  location: Location,
  name: string,
  { queue, count }: Given & { readonly queue: string },
): Promise<string> {
  const { at } = location
  if (name === 'pause' || name === 'resume') {
    await jobs[name](queue, { at })
    return name === 'pause'
      ? `The queue ${queue} is paused. Running jobs finish.`
      : `The queue ${queue} goes on.`
  }
  if (name !== 'retry-dead' && name !== 'delete-dead') throw unknownAction(name)
  const { dead = 0 } = (await location.queues()).find((one) => one.queue === queue) ?? {}
  if (count !== String(dead))
    throw jobError(
      'JOB_CONFLICT',
      `the queue ${queue} has ${jobCount(dead, 'dead ')} now, so nothing was done`,
    )
  if (name === 'delete-dead')
    return `Deleted ${jobCount(await jobs.delete({ queue, state: 'dead', at }))}.`
  const retried = await changeAll(jobs, 'retry', { queue, at })
  return `Retried ${jobCount(retried)}.${retried < dead ? ` ${childRemark}` : ''}`
}

/** It leaves out a job that has ended or begun again since the person saw it. */
async function actOnItems(
  location: Location,
  name: string,
  items: readonly string[],
): Promise<string> {
  const [step, done] = bulkSteps.get(name) ?? []
  if (step === undefined) throw unknownAction(name)
  const changing = items.map(async (item): Promise<'done' | 'changed' | 'child'> => {
    const [id = '', ended = ''] = item.split(':')
    const job = await location.find(id)
    if (job === undefined || jobItem(job) !== item) return 'changed'
    if (step === 'retry' && !(await isRetriedAlone(location, job))) return 'child'
    try {
      await actOnJob(location, step, id, { ended })
      return 'done'
    } catch (error) {
      if (hasCode(error, 'JOB_CONFLICT') || hasCode(error, 'JOB_UNKNOWN')) return 'changed'
      throw error
    }
  })
  const ends = await Promise.allSettled(changing)
  const counts = Object.groupBy(ends, (end) => (end.status === 'rejected' ? 'failed' : end.value))
  const failure = ends.find((end) => end.status === 'rejected')?.reason
  if (counts.done === undefined && failure !== undefined) throw failure
  const says = [
    `${done} ${jobCount(counts.done?.length ?? 0)}.`,
    counts.changed && `Left out ${jobCount(counts.changed.length)} that had changed meanwhile.`,
    counts.child && childRemark,
    counts.failed && `It has failed for ${jobCount(counts.failed.length)}: ${failure.message}`,
  ]
    .filter(Boolean)
    .join(' ')
  if (counts.done === undefined) throw jobError('JOB_CONFLICT', says)
  return says
}

async function actOnJob(
  location: Location,
  name: string,
  id: string,
  given: Given,
): Promise<string> {
  const status = await location.status(id)
  const { state, queue, startedMs, endedMs, sleep } = status
  const job = new Job({ ...(await location.partsOf(id)), queue })
  const subject = jobTitle(status)
  const conflict = (says: string): JobError =>
    jobError('JOB_CONFLICT', `the job ${subject} ${says}`)
  if (name === 'answer') {
    const { wait = '', digest, choice, text = choice ?? '' } = given
    const options = { by: given.by?.trim() || undefined }
    if (
      digest === undefined &&
      (given.started !== String(startedMs) || !sleep?.messages.includes(wait))
    )
      throw conflict('no longer waits for this message')
    if (choice !== undefined) await job.answer({ name: wait, digest }, choice, options)
    else await answerWait(job, { name: wait, digest, ...options }, text)
    return `The answer "${clipped(text, echoLengthMax)}" is stored for ${subject}.`
  }
  if (name === 'cancel') {
    if (isEnd(state) || !(await job.cancel())) throw conflict('has already ended')
    return `The job ${subject} is cancelled. If it cleans up, it ends after that.`
  }
  if (name !== 'retry' && name !== 'delete') throw unknownAction(name)
  if (given.ended !== String(endedMs)) throw conflict(`has changed meanwhile, and is ${state} now`)
  const { from } = given
  await (name === 'delete' ? job.delete() : job.retry({ from }))
  if (name === 'delete') return `The job ${subject} is deleted.`
  return `The job ${subject} is queued again${from === undefined ? '' : `, from "${from}" on`}.`
}

function unknownAction(name: string): JobError {
  return jobError('JOB_INPUT', `jobs have no action "${name}"`)
}
