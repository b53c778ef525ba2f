// The rows of a site after the survey, and its answers about models: gradients, and scores on held-out rows.

import { parameterCount } from '../../network.ts'
import type { SeededRandom } from '../../seeded-random.ts'
import { coderOf, expand, inputCount } from '../schema.ts'
import { Learner, type Slice, shapeOf } from './learner.ts'
import { type Layout, type Question, type Setup, SiteError } from './questions.ts'
import { RowStore, sliceRows } from './row-store.ts'
import { addScore, scoreLength } from './scores.ts'
import { cellError, eachRow, type RowSource } from './site-rows.ts'

const networksMax = 4

/** The most that the gradient of one row may count. */
export function clipOf({ schema }: Layout): number {
  return Math.sqrt(schema.inputs.length + 1) / 2
}

export class SiteExamples implements Disposable {
  readonly layout: Layout
  rows = 0
  heldOut = 0
  /** Rows whose target is not among the classes. Only a training with a budget leaves them out. */
  unknown = 0
  /** Changes with any cell that is used. */
  checksum = 0
  readonly #store: RowStore
  readonly #inputs: Float32Array
  readonly #targets = new Float32Array(sliceRows)
  #learners: { readonly hidden: string; readonly all: readonly Learner[] } | undefined

  private constructor(layout: Layout) {
    this.layout = layout
    // Each part has a twin for its held-out rows.
    this.#store = new RowStore(layout.schema.inputs.length + 1, 2 * layout.parts)
    this.#inputs = new Float32Array(sliceRows * inputCount(layout.schema))
  }

  /** With a budget, `random` must be secret: otherwise one more row would move all later ones. */
  static async read(
    source: RowSource,
    { layout, hasBudget }: Setup & { readonly layout: Layout },
    random: SeededRandom,
  ): Promise<SiteExamples> {
    const { schema, parts, heldOutShare } = layout
    const columns = [...schema.inputs, schema.target]
    const names = columns.map(({ name }) => name)
    const coders = columns.map(coderOf)
    const codes = new Float32Array(columns.length)
    const words = new Int32Array(codes.buffer)
    const last = columns.length - 1
    using failure = new DisposableStack()
    const examples = failure.use(new SiteExamples(layout))
    await eachRow(source, names, (cells, line) => {
      for (let at = 0; at <= last; at += 1) {
        const cell = cells[at] ?? null
        const code = coders[at]!(cell)
        const isUnknown = at === last && schema.target.kind === 'classes' && code === -1
        codes[at] = code ?? Number.NaN
        if (code !== undefined && !isUnknown) continue
        const fault = isUnknown ? 'is no class of this training' : 'is no number'
        if (!hasBudget) throw cellError(source.table, { column: names[at]!, line, cell }, fault)
        // A refusal would reveal the row.
        if (at < last) continue
        examples.unknown += 1
        return
      }
      for (const word of words)
        examples.checksum =
          (Math.imul(examples.checksum ^ word, 0x9e3779b1) + (examples.checksum >>> 15)) | 0
      const isHeldOut = random.unit() < heldOutShare
      examples.#store.add(2 * random.below(parts) + Number(isHeldOut), codes)
      examples.rows += 1
      examples.heldOut += Number(isHeldOut)
    })
    examples.#store.finish()
    failure.move()
    return examples
  }

  /** The summed gradients of each network, and then the number of rows. */
  gradients(question: Question, clip = Infinity): Float64Array {
    const { part = 0, isAll = false, numbers } = question
    const learners = this.#learnersFor(question)
    const sum = new Float64Array(numbers.length + 1)
    for (const slice of this.#slices(isAll ? [2 * part, 2 * part + 1] : [2 * part])) {
      let at = 0
      for (const learner of learners) {
        learner.addGradients(slice, sum.subarray(at), clip)
        at += learner.weights.length
      }
      sum[at]! += slice.count
    }
    return sum
  }

  /** The score of each network. */
  scores(question: Question): Float64Array {
    const { schema, parts } = this.layout
    const learners = this.#learnersFor(question)
    const length = scoreLength(schema.target)
    const scores = new Float64Array(length * learners.length)
    for (const slice of this.#slices(Array.from({ length: parts }, (_, part) => 2 * part + 1)))
      for (const [at, learner] of learners.entries()) {
        learner.measure(slice)
        const measured = { slice, learner, first: learners[0]! }
        addScore(scores.subarray(at * length), schema.target, measured)
      }
    return scores
  }

  [Symbol.dispose](): void {
    this.#store[Symbol.dispose]()
  }

  *#slices(parts: readonly number[]): Generator<Slice> {
    const targets = this.#targets
    for (const part of parts)
      for (const rows of this.#store.slices(part)) {
        const { codes, count, stride } = rows
        for (let row = 0; row < count; row += 1) targets[row] = codes[(row + 1) * stride - 1]!
        yield { inputs: expand(this.layout.schema, rows, this.#inputs), targets, count }
      }
  }

  #learnersFor({ hidden = '0', numbers }: Question): readonly Learner[] {
    const words = hidden.split(',', networksMax)
    const shapes = words.map((word) => shapeOf(this.layout.schema, Number.parseInt(word, 10)))
    if (shapes.reduce((sum, shape) => sum + parameterCount(shape), 0) !== numbers.length)
      throw new SiteError('the weights do not fit the networks')
    if (this.#learners?.hidden !== hidden)
      this.#learners = {
        hidden,
        all: shapes.map(
          (shape, at) => new Learner(shape, words[at]!.endsWith('s') ? 'square' : 'relu'),
        ),
      }
    let at = 0
    for (const { weights } of this.#learners.all) {
      weights.set(numbers.subarray(at, at + weights.length))
      at += weights.length
    }
    return this.#learners.all
  }
}
