// The verifier's side. It takes the commitment first and draws the samples afterwards, or the owner could train on them. It
// believes nothing of an answer but what a proof shows.

import { parseBoundedJson, type Random } from '@myelin/base'
import { printable } from '@myelin/command'
import { caseless, inputNames, readSchema } from '@myelin/learning/scoring'
import type { Table, TableSchema } from '@myelin/learning/tables'
import type { Schema } from '@myelin/wire'
import {
  type Call,
  encodeJson,
  offerForm,
  provedForm,
  readJson,
  refusalForm,
  refusals,
  type VerifiedProof,
} from './calls.ts'
import { drawSamples } from './draw.ts'
import { scoreError } from './errors.ts'
import { confidenceInterval } from './interval.ts'
import { samplesMax, samplesPerProof } from './limits.ts'
import { hasProofForm } from './proving/proof-form.ts'
import { verificationKey } from './proving/verification-key.ts'
import type { ScoreWorker } from './proving/worker.ts'
import { commitmentOf, fitting } from './quantise.ts'
import { chunks, wordsOf } from './statement.ts'

/** Options of `agent.scores.challenge`. */
export interface ChallengeOptions {
  /** The share of right answers, from 0 to 1, that the lower end of the confidence interval has to reach. */
  readonly atLeast: number
  /** How many rows to draw, at most. The default is 100, which one proof holds. */
  readonly samples?: number | undefined
  /** Refuses any other model, before a row is sent. */
  readonly commitment?: string | undefined
  /** The column that the model has to predict. Its owner could otherwise choose an easy one. */
  readonly target: string
  readonly signal?: AbortSignal | undefined
  /** Called when the owner is asked for a proof, and when it has arrived. */
  readonly onProgress?: ((progress: ChallengeProgress) => void) | undefined
}

/** Where a challenge stands. `proof` counts from 1. */
export interface ChallengeProgress {
  readonly stage: 'proving' | 'verifying'
  readonly proof: number
  readonly proofs: number
}

/** What the proofs of a challenge have shown. */
export interface ProvedScore {
  readonly commitment: string
  /** The column that the model predicts, and those that it reads. */
  readonly target: string
  readonly columns: readonly string[]
  /** The model is right on at least so many of the `samples`. */
  readonly right: number
  readonly samples: number
  /** The 95 % confidence interval of its share of right answers. */
  readonly low: number
  readonly high: number
  /** Whether `low` reaches `atLeast`. */
  readonly isReached: boolean
  /** What `verify` of o1js takes, to check them again without Myelin. */
  readonly proofs: readonly VerifiedProof[]
  readonly verificationKey: string
}

export interface ChallengeParts {
  /** Sends a call to the owner. A proof takes long. */
  ask(call: Uint8Array, isProof: boolean): Promise<unknown>
  readonly worker: ScoreWorker
  readonly random: Random
}

export async function challenge(
  parts: ChallengeParts,
  table: Table,
  options: ChallengeOptions,
): Promise<ProvedScore> {
  const { worker, random } = parts
  const { atLeast, target: named, samples: count = samplesPerProof, signal, onProgress } = options
  if (!(typeof atLeast === 'number' && atLeast >= 0 && atLeast < 1))
    throw scoreError('SCORE_OPTION', 'the score to reach is a share from 0 to below 1, such as 0.9')
  if (!Number.isInteger(count) || count < 1 || count > samplesMax)
    throw scoreError('SCORE_OPTION', `a challenge has 1 to ${samplesMax} samples`)
  if (typeof named !== 'string')
    throw scoreError('SCORE_OPTION', 'name the column that the model has to predict as "target"')

  const offer = await ask(parts, {}, offerForm)
  const commitment = commitmentOf(offer.model, offer.schema)
  const schema = schemaOf(offer.schema)
  const target = schema.target.name
  if (commitment !== (options.commitment ?? commitment))
    throw scoreError('SCORE_MODEL', `the owner has committed to another model, ${commitment}`)
  // A table may have two columns that differ only in letter case, and then the exact name counts.
  const isOther =
    named !== target && table.columns.includes(named) && table.columns.includes(target)
  if (caseless(named) !== caseless(target) || isOther)
    throw scoreError('SCORE_MODEL', `the model predicts another column, "${printable(target)}"`)

  const drawn = await drawSamples(table, { schema, count, random, signal })
  const batches = chunks(drawn, samplesPerProof)
  const [samples, proofs] = [drawn.length, batches.length]
  if (confidenceInterval(samples, samples).low < atLeast)
    throw scoreError(
      'SCORE_OPTION',
      `${samples} samples cannot show a score of ${atLeast}, even if all are right; use more`,
    )
  if (proofs > offer.proofsLeft)
    throw scoreError(
      'SCORE_REFUSED',
      `${samples} samples need ${proofs} proofs, and the owner allows you ${offer.proofsLeft}; use fewer`,
    )
  await worker.run('start', undefined, { signal })

  let right = 0
  const verified: VerifiedProof[] = []
  for (const [at, batch] of batches.entries()) {
    const words = wordsOf(batch)
    onProgress?.({ stage: 'proving', proof: at + 1, proofs })
    const { proof, right: claimed } = await ask(parts, { commitment, words }, provedForm)
    if (claimed > batch.length || !hasProofForm(proof))
      throw wrongAnswer('what it has sent is no proof for these samples')
    onProgress?.({ stage: 'verifying', proof: at + 1, proofs })
    const claim = { model: offer.model, words, right: claimed, proof }
    const whole = await worker.run('verify', claim, { signal })
    if (whole === undefined) throw wrongAnswer('its proof is false')
    verified.push(whole)
    right += claimed
  }
  const { low, high } = confidenceInterval(right, samples)
  const columns = inputNames(schema)
  const score = { right, samples, low, high, isReached: low >= atLeast }
  return { commitment, target, columns, ...score, proofs: verified, verificationKey }
}

async function ask<Answer>(
  parts: ChallengeParts,
  call: Call,
  form: Schema<Answer>,
): Promise<Answer> {
  const bytes = await parts.ask(encodeJson(call), call.words !== undefined)
  const answer = readJson(bytes, form)
  if (answer !== undefined) return answer
  const { fault } = readJson(bytes, refusalForm) ?? {}
  if (fault === undefined) throw wrongAnswer('its answer is malformed or too large')
  const kind = fault === 'busy' ? 'recoverable' : 'protocol'
  throw scoreError('SCORE_REFUSED', `the peer has refused (${fault}): ${refusals[fault]}`, kind)
}

/** `readSchema` refuses a target that is also an input, with which any model could be right. */
function schemaOf(text: string): TableSchema {
  const json = parseBoundedJson(text)
  const read = readSchema(json.ok ? json.value : undefined)
  const schema = read.ok ? fitting(read.value) : read
  if (schema.ok) return schema.value
  throw wrongAnswer(`its model cannot be used: ${schema.fault}`)
}

function wrongAnswer(fault: string): Error {
  return scoreError('SCORE_PROOF', `the peer has proved nothing: ${fault}`, 'protocol')
}
