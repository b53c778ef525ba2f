// What a person does to jobs in the dashboard. Each action says what has happened, or rejects.

import { isEnd } from '../../backend.ts'
import { hasCode, type JobError, jobError } from '../../errors.ts'
import { Job } from '../../job.ts'
import type { Jobs } from '../agent-jobs.ts'
import { answerWait } from '../asking-rows.ts'
import { changeAll } from '../change-all.ts'
import { clipped, jobTitle } from './phrases.ts'
import type { Place } from './places.ts'

type Given = Readonly<Record<string, string>>

const echoLengthMax = 80

export async function actOnJobs(
  jobs: Jobs,
  place: Place,
  name: string,
  given: Given,
): Promise<string> {
  try {
    const { queue, id = '' } = given
    return await (queue === undefined
      ? actOnJob(place, name, id, given)
      : actOnQueue(jobs, place, name, queue))
  } catch (error) {
    if (!hasCode(error, 'JOB_UNREACHABLE') || /may have been/.test(error.message)) throw error
    throw jobError('JOB_UNREACHABLE', `${error.message}; it may have happened all the same`, error)
  }
}

async function actOnQueue(jobs: Jobs, { at }: Place, name: string, queue: string): Promise<string> {
  if (name === 'pause' || name === 'resume') {
    await jobs[name](queue, { at })
    return name === 'pause'
      ? `The queue ${queue} is paused. Running jobs finish.`
      : `The queue ${queue} goes on.`
  }
  if (name === 'retry-dead') {
    const count = await changeAll(jobs, 'retry', { queue, at })
    return `Jobs of ${queue} that were retried: ${count}. A child of a workflow stays dead until its parent is retried.`
  }
  if (name === 'delete-dead')
    return `Jobs of ${queue} that were deleted: ${await jobs.delete({ queue, state: 'dead', at })}.`
  throw unknownAction(name)
}

async function actOnJob(place: Place, name: string, id: string, given: Given): Promise<string> {
  const status = await place.status(id)
  const { state, queue, startedMs, endedMs, sleep } = status
  const job = new Job({ ...(await place.partsOf(id)), queue })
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
