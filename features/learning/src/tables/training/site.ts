// One site of a training on tables: answers each question with its vector, and adds its share of the noise.

import type { Random } from '@myelin/base'
import { GaussianNoise } from '../../privacy/gaussian-noise.ts'
import { SeededRandom } from '../../seeded-random.ts'
import { type Question, type Setup, SiteError } from '../questions.ts'
import type { RowSource } from '../site-rows.ts'
import { magnitudesSensitivity } from '../survey/magnitudes.ts'
import { SiteSurvey } from '../survey/site-survey.ts'
import type { SiteReport } from '../table-report.ts'
import { asked, Fit } from './fit.ts'
import { isFree, type PassAccount } from './pass-account.ts'
import { qualityOf } from './scores.ts'
import { clipOf, SiteExamples } from './site-examples.ts'

export interface SiteParts extends RowSource {
  readonly random: Random
  /** 16 bytes that only this site knows, and that belong to one setup: two that shared them would show where a row is. */
  readonly secretFor: (setup: string) => Promise<Uint8Array>
  /** Without it, the site leaves the budget to the coordinator. */
  readonly account?: PassAccount | undefined
  /** Gives the event loop a turn. */
  readonly pause: () => Promise<unknown>
  readonly onNote?: ((note: string) => void) | undefined
  /** Gets the place and the text of a cell for which the training is about to be refused. */
  readonly onDoubt?: ((place: string) => void) | undefined
}

/** How the noise of a sum is shared. */
export interface Sharing {
  /** So many sites together add all of it. */
  readonly quorum: number
  /** The part of its variance on which this site can rely. */
  readonly noiseShare: number
}

const aloneRounds = 10

export class Site implements Disposable {
  readonly #parts: SiteParts
  readonly #noise: GaussianNoise
  #setup: Setup | undefined
  #survey: SiteSurvey | undefined
  #examples: SiteExamples | undefined

  constructor(parts: SiteParts) {
    this.#parts = parts
    this.#noise = new GaussianNoise(parts.random)
  }

  /** Reads the table. Resolves with a mark that tells only whether the rows are the same as before. Calls must not overlap. */
  async setUp(setup: Setup): Promise<Uint8Array> {
    const { account, secretFor, onNote } = this.#parts
    const { layout, hasBudget, seed } = setup
    if (account !== undefined && !hasBudget)
      throw new SiteError('it has a privacy budget, but the training was started without --epsilon')
    this[Symbol.dispose]()
    account?.forget()
    if (layout === undefined) {
      this.#survey = await SiteSurvey.read(this.#parts, setup)
      const { unlabelled } = this.#survey
      if (unlabelled > 0)
        onNote?.(`rows that are left out, since they have no target: ${unlabelled}`)
      if (hasBudget) for (const note of this.#survey.unitNotes()) onNote?.(note)
    } else {
      const random = new SeededRandom(seed)
      if (hasBudget) {
        const [a = 0, b = 0, c = 0, d = 0] = new Uint32Array(
          Uint8Array.from(await secretFor(JSON.stringify(setup))).buffer,
        )
        random.setState(a, b, c, d || 1)
      }
      this.#examples = await SiteExamples.read(this.#parts, { ...setup, layout }, random)
      const { rows, unknown } = this.#examples
      const lost = `${unknown} of its ${rows + unknown} rows have a target that the training does not know`
      // A refusal tells the coordinator something, so a site that does not trust it only warns.
      if (unknown > rows && account === undefined)
        throw new SiteError(
          'most of its rows have a target that the training does not know; check --classes and their spelling',
          `${lost}; check --classes and their spelling`,
        )
      if (unknown > 0) onNote?.(`${lost}, and are left out`)
      for (const note of this.#examples.notes(hasBudget)) onNote?.(note)
    }
    this.#setup = setup
    return await secretFor(`rows ${this.#examples?.checksum} ${JSON.stringify(setup)}`)
  }

  async answer(question: Question, { quorum, noiseShare }: Sharing): Promise<Float64Array> {
    const { account } = this.#parts
    const { kind, noise = 0, numbers } = question
    if (this.#setup?.hasBudget !== true || isFree(question)) return this.#exactly(question)
    if (!(noise > 0)) throw new SiteError('a question lacks the noise of the budget')
    if (kind === 'label-sizes' && this.#survey !== undefined) {
      await account?.pay(question, noise)
      return this.#survey.labelSizes(numbers, this.#blur(noise, numbers.length))
    }
    await account?.pay(question, noise * Math.sqrt(noiseShare))
    const { vector, sensitivity } = await this.#bounded(question, this.#setup)
    const deviation = (noise * sensitivity) / Math.sqrt(quorum)
    return vector.map((value) => value + deviation * this.#noise.next())
  }

  /** Measures a model on the held-out rows, beside one that learns from this site alone, without noise. */
  async report(name: string, model: Question): Promise<SiteReport> {
    const [examples, setup] = [this.#examples, this.#setup]
    if (examples === undefined || setup === undefined) throw outOfTurn()
    const { layout, rows, heldOut, leftOut } = examples
    const counts = { name, rows, ...(leftOut > 0 && { leftOut }) }
    const measure = (question: Question) =>
      qualityOf(examples.scores(question), layout.schema.target)
    const together = measure(model)
    if (together === undefined || heldOut === rows) return counts
    const plan = { layout, rows, rounds: aloneRounds, seed: setup.seed, noise: 0 }
    const fit = new Fit(plan, async (question) => {
      await this.#parts.pause()
      this.#parts.signal?.throwIfAborted()
      this.#parts.onProgress?.()
      return this.#exactly(question)
    })
    for (let round = 1; round <= aloneRounds; round += 1) await fit.round(round)
    const alone = measure({ kind: 'scores', ...asked([(await fit.choose()).chosen]) })
    return { ...counts, together, ...(alone && { alone }) }
  }

  [Symbol.dispose](): void {
    this.#examples?.[Symbol.dispose]()
    this.#setup = undefined
    this.#survey = undefined
    this.#examples = undefined
  }

  #exactly(question: Question): Float64Array {
    const [survey, examples] = [this.#survey, this.#examples]
    const { kind, numbers } = question
    const answers: Partial<Record<Question['kind'], () => Float64Array | undefined>> = {
      forms: () => survey?.forms(),
      ranks: () => survey?.views('ranks', numbers),
      moments: () => survey?.views('moments', numbers),
      doubts: () => {
        for (const place of survey?.places(numbers) ?? []) this.#parts.onDoubt?.(place)
        return new Float64Array(1)
      },
      'label-sizes': () => survey?.labelSizes(numbers),
      labels: () => survey?.labels(numbers),
      gradients: () => examples?.gradients(question),
      scores: () => examples?.scores(question),
    }
    const vector = answers[kind]?.()
    if (vector === undefined) throw outOfTurn()
    return vector
  }

  /** A vector, and the most that one row can change it. The site computes both, so the coordinator cannot cheat. */
  async #bounded(question: Question, { columns }: Setup) {
    const [survey, examples] = [this.#survey, this.#examples]
    const { kind, numbers, hidden, isAll } = question
    if (survey !== undefined && kind === 'magnitudes')
      return { vector: survey.magnitudes(), sensitivity: magnitudesSensitivity(columns.length) }
    if (survey !== undefined && (kind === 'offsets' || kind === 'distances')) {
      const vector = await survey.offsets(numbers, { isAbsolute: kind === 'distances' })
      const ranged = numbers.filter((radius, at) => at % 3 === 1 && radius > 0).length
      return { vector, sensitivity: Math.sqrt(ranged) }
    }
    const isLinear = hidden === '0' || hidden === '0b'
    if (examples === undefined || kind !== 'gradients' || !isLinear || isAll) throw outOfTurn()
    const sensitivity = clipOf(examples.layout)
    const vector = examples.gradients(question, sensitivity)
    // The number of rows is not paid for.
    return { vector: vector.fill(0, -1), sensitivity }
  }

  /**
   * A label of a single row passes with a chance below 1e-9, in all columns together. For a cheaper question the chance
   * falls with its cost, so the budget also bounds the sum of all these chances.
   */
  #blur(noise: number, columns: number): (count: number) => number {
    const deviation = noise * Math.sqrt(columns)
    const threshold =
      1 + deviation * Math.sqrt(2 * Math.log((columns * Math.max(1, noise ** 2)) / 1e-8))
    return (count) => {
      const blurred = count + deviation * this.#noise.next()
      return blurred > threshold ? Math.round(blurred) : 0
    }
  }
}

function outOfTurn(): SiteError {
  return new SiteError('it cannot answer this question now')
}
