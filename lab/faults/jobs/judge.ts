// The guarantees of jobs (docs/guides/jobs/queues.md), checked against the logs of a whole trial.

import { isDeepStrictEqual } from 'node:util'
import { hexDecode } from '@myelin/base'
import { verifyJobResult } from '@myelin/jobs'
import type { Attempt, Ledger, View } from './ledger.ts'
import { type End, hasKey, inputOf, isCancelled, queue } from './scene.ts'

const attemptsDefault = 5

/** Returns what does not hold. */
export function judge(ledger: Ledger, jobs: number): string[] {
  const { confirmed, counted, submits } = ledger
  const faults = [...ledger.faults]
  const numbers = new Set(confirmed.values()).size
  if (numbers !== jobs) faults.push(`${numbers} of ${jobs} jobs were confirmed`)
  // A submit without a key and without an answer may have left a job of its own.
  const keyless = (all: Iterable<number>) => [...all].filter((number) => !hasKey(number)).length
  const doubtful = keyless(submits) - keyless(confirmed.values())
  if (counted < confirmed.size || counted > confirmed.size + doubtful)
    faults.push(`the queue counts ${counted} jobs, for ${confirmed.size} and ${doubtful} in doubt`)
  for (const { id, isCancelled } of ledger.cancels) {
    const state = endOf(ledger, id)?.state
    if (state !== undefined && isCancelled !== (state === 'cancelled'))
      faults.push(`${id}: cancel has answered ${isCancelled}, but the job is ${state}`)
  }
  for (const [id, number] of confirmed) {
    const attempts = ledger.attempts.get(id) ?? []
    const views = [...(ledger.views.get(id)?.values() ?? [])]
    const found = [...judgeAttempts(attempts), ...judgeJob({ id, number, attempts, views })]
    faults.push(...found.map((fault) => `${id} (${number}, ${inputOf(number).kind}): ${fault}`))
  }
  return faults
}

export function endOf({ views }: Ledger, id: string): End | undefined {
  return [...(views.get(id)?.values() ?? [])].flatMap(({ ends }) => ends)[0]
}

interface Story {
  readonly id: string
  readonly number: number
  readonly attempts: readonly Attempt[]
  readonly views: readonly View[]
}

function* judgeAttempts(attempts: readonly Attempt[]): Generator<string> {
  for (const [at, { fence, saved }] of attempts.entries()) {
    const next = attempts[at + 1]
    if (next?.fence === fence) yield 'two attempts have the same fence'
    if (next !== undefined && next.checkpoint < saved) yield 'a confirmed checkpoint was lost'
  }
}

function* judgeJob(story: Story): Generator<string> {
  const { number, views } = story
  const { kind } = inputOf(number)
  const ends = views.flatMap(({ ends }) => ends)
  const [end] = ends
  const parts = views[0]?.parts ?? []
  if (end === undefined || views.filter(({ ends }) => ends.length > 0).length < 2)
    return yield 'its submitter and the auditor have not both seen it end'
  if (story.attempts.length > end.attempt) yield 'it has run more often than its status says'
  if (end.failures > attemptsDefault) yield `it has failed ${end.failures} times`
  if (!ends.every((other) => isDeepStrictEqual(other, end))) yield 'it has two different ends'
  if (!views.every((view) => isDeepStrictEqual(view.parts, parts)))
    yield 'two readers have different parts'
  if (!kind.startsWith('sampled') && views.some(({ rewinds }) => rewinds > 0))
    yield 'a reader was rewound, although all attempts yield the same'
  if (end.state === 'done') yield* judgeResult(story, end, parts)
  else if (end.state === 'dead') yield* judgeDeath(story, end)
  else if (end.state !== 'cancelled' || !isCancelled(number)) yield `it has ended as ${end.state}`
}

function* judgeResult(story: Story, end: End, parts: readonly string[]): Generator<string> {
  const { id, number, attempts } = story
  const { result, worker } = end
  const proof = hexDecode(end.proof ?? '') as Uint8Array
  const proven = verifyJobResult(proof, { queue, input: inputOf(number), result })
  const signed = { id, worker, fence: result?.fence }
  if (!proven.ok || !isDeepStrictEqual(proven.value, signed)) yield 'its result is not signed'
  // A worker learns of an attempt only when that is stored, so from then on all earlier ones are stale.
  const last = attempts.at(-1)
  if (last?.fence !== result?.fence) yield 'a stale attempt has made its result'
  else if (last?.worker !== worker || !last?.hasResult) yield 'no handler has returned its result'
  if (!isDeepStrictEqual(result?.parts, parts)) yield 'its parts are not those of its result'
}

function* judgeDeath(
  { number }: Story,
  { error = '', attempt, failures, losses }: End,
): Generator<string> {
  if (error === `refused ${number}`) return
  const isTrue = error.endsWith(`failing ${number}`)
    ? failures === attemptsDefault
    : /^its worker was (?:lost|silent)/.test(error) && losses >= attemptsDefault
  if (!isTrue) yield `it is dead after ${attempt} attempts: ${error}`
}
