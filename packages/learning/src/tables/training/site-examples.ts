// The rows of a site after the survey, and its answers about models: gradients, and scores on held-out rows.

import { parameterCount } from '../../network.ts'
import type { SeededRandom } from '../../seeded-random.ts'
import { coderOf } from '../cells/coder.ts'
import { shown } from '../files/refusal.ts'
import { type Layout, type Question, type Setup, SiteError } from '../questions.ts'
import { expand, inputCount, type TableSchema, withoutBins } from '../schema.ts'
import { cellError, eachRow, type RowSource } from '../site-rows.ts'
import { Learner, type Slice, shapeOf } from './learner.ts'
import { RowStore, sliceRows } from './row-store.ts'
import { addScore, scoreLength } from './scores.ts'

const networksMax = 4

/** The most that the gradient of one row may count. The errors of a row's probabilities have a norm of up to √2. */
export function clipOf({ schema }: Pick<Layout, 'schema'>): number {
  return Math.sqrt(schema.inputs.length + 1) * (isUnbiased(schema) ? Math.SQRT2 : 0.5)
}

export function isUnbiased({ target }: TableSchema): boolean {
  return target.kind === 'classes' && target.isUnbiased === true
}

interface Network {
  readonly learner: Learner
  readonly hasBins: boolean
}

export class SiteExamples implements Disposable {
  readonly layout: Layout
  rows = 0
  heldOut = 0
  /** Rows whose target is not among the classes. Only a training with a budget leaves them out. */
  unknown = 0
  /** Changes with any cell that is used. */
  checksum = 0
  /** Rows whose target is a marker such as `-`. */
  #unlabelled = 0
  readonly #store: RowStore
  /** The inputs of a slice without the bins, and with them. */
  readonly #inputs: readonly { readonly schema: TableSchema; readonly out: Float32Array }[]
  /** For each column: the cells that cannot be read, and the count, sum and squares of the others. */
  readonly #tallies: readonly Record<'count' | 'squares' | 'sum' | 'unread', number>[]
  readonly #targets = new Float32Array(sliceRows)
  #learners: { readonly hidden: string; readonly all: readonly Network[] } | undefined

  private constructor(layout: Layout) {
    this.layout = layout
    // Each part has a twin for its held-out rows.
    this.#store = new RowStore(layout.schema.inputs.length + 1, 2 * layout.parts)
    this.#inputs = [withoutBins(layout.schema), layout.schema].map((schema) => ({
      schema,
      out: new Float32Array(sliceRows * inputCount(schema)),
    }))
    this.#tallies = layout.schema.inputs.map(() => ({ unread: 0, count: 0, sum: 0, squares: 0 }))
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
    const coders = columns.map((column) => coderOf(column, source.table.rules))
    const codes = new Float32Array(columns.length)
    const words = new Int32Array(codes.buffer)
    const last = columns.length - 1
    using failure = new DisposableStack()
    const examples = failure.use(new SiteExamples(layout))
    await eachRow(source, names, ({ cells, texts, line }) => {
      for (let at = 0; at <= last; at += 1) {
        const cell = cells[at] ?? null
        const code = coders[at]!(cell, cell === null ? undefined : texts[at])
        const isUnknown = at === last && schema.target.kind === 'classes' && code === -1
        codes[at] = code ?? Number.NaN
        if (code !== undefined && !isUnknown) continue
        const fault = isUnknown ? 'is no class of this training' : 'is no number'
        if (!hasBudget) throw cellError(source.table, { column: names[at]!, line, cell }, fault)
        // A refusal would reveal the row.
        if (at < last) examples.#tallies[at]!.unread += 1
        else {
          examples.unknown += 1
          return
        }
      }
      if (Number.isNaN(codes[last])) {
        examples.#unlabelled += 1
        return
      }
      examples.#tally(codes)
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

  /** What the user of this site should know. It is not for the coordinator. */
  notes(hasBudget: boolean): string[] {
    const notes = this.layout.schema.inputs.flatMap((column, at) => {
      const { unread, count, sum, squares } = this.#tallies[at]!
      const name = shown(column.name)
      if (unread > 0) return [`in ${name}, cells that cannot be read count as empty: ${unread}`]
      if (hasBudget || column.kind !== 'number' || column.date || !column.edges || count < 30)
        return []
      const mean = sum / count
      const isApart = Math.abs(mean) > Math.max(0.3, 3 * Math.sqrt(squares / count - mean ** 2))
      return isApart
        ? [
            `in ${name}, its values lie apart from those of other sites; check that all use one unit`,
          ]
        : []
    })
    const lost = `rows that are left out, since their target stands for an empty cell: ${this.#unlabelled}`
    return this.#unlabelled > 0 ? [lost, ...notes] : notes
  }

  /** The summed gradients of each network, and then the number of rows. */
  gradients(question: Question, norm?: number): Float64Array {
    const { part = 0, isAll = false, numbers } = question
    const networks = this.#networksFor(question)
    const clip =
      norm === undefined ? undefined : { norm, isUnbiased: isUnbiased(this.layout.schema) }
    const sum = new Float64Array(numbers.length + 1)
    for (const slices of this.#slices(isAll ? [2 * part, 2 * part + 1] : [2 * part], networks)) {
      let at = 0
      for (const [index, { learner }] of networks.entries()) {
        learner.addGradients(slices[index]!, sum.subarray(at), clip)
        at += learner.weights.length
      }
      sum[at]! += slices[0]!.count
    }
    return sum
  }

  /** The score of each network. */
  scores(question: Question): Float64Array {
    const { schema, parts } = this.layout
    const networks = this.#networksFor(question)
    const length = scoreLength(schema.target)
    const scores = new Float64Array(length * networks.length)
    for (const slices of this.#slices(
      Array.from({ length: parts }, (_, part) => 2 * part + 1),
      networks,
    ))
      for (const [at, { learner }] of networks.entries()) {
        learner.measure(slices[at]!)
        const measured = { slice: slices[at]!, learner, first: networks[0]!.learner }
        addScore(scores.subarray(at * length), schema.target, measured)
      }
    return scores
  }

  [Symbol.dispose](): void {
    this.#store[Symbol.dispose]()
  }

  #tally(codes: Float32Array): void {
    for (let at = 0; at < this.#tallies.length; at += 1) {
      const tally = this.#tallies[at]!
      const code = codes[at]!
      if (Number.isNaN(code)) continue
      tally.count += 1
      tally.sum += code
      tally.squares += code * code
    }
  }

  /** Yields the same rows for each network. */
  *#slices(parts: readonly number[], networks: readonly Network[]): Generator<Slice[]> {
    const targets = this.#targets
    const buffers = networks.map(({ hasBins }) => this.#inputs[Number(hasBins)]!)
    for (const part of parts)
      for (const rows of this.#store.slices(part)) {
        const { codes, count, stride } = rows
        for (let row = 0; row < count; row += 1) targets[row] = codes[(row + 1) * stride - 1]!
        for (const { schema, out } of new Set(buffers)) expand(schema, rows, out)
        yield buffers.map(({ out }) => ({ inputs: out, targets, count }))
      }
  }

  #networksFor({ hidden = '0', numbers }: Question): readonly Network[] {
    const forms = hidden.split(',', networksMax).map((word) => {
      const hasBins = word.endsWith('b')
      const shape = shapeOf(this.layout.schema, { hidden: Number.parseInt(word, 10), hasBins })
      return { shape, hasBins, activation: word.endsWith('s') ? 'square' : 'relu' } as const
    })
    if (forms.reduce((sum, { shape }) => sum + parameterCount(shape), 0) !== numbers.length)
      throw new SiteError('the weights do not fit the networks')
    if (this.#learners?.hidden !== hidden) {
      const all = forms.map(({ shape, activation, hasBins }) => ({
        learner: new Learner(shape, activation),
        hasBins,
      }))
      this.#learners = { hidden, all }
    }
    let at = 0
    for (const { learner } of this.#learners.all) {
      learner.weights.set(numbers.subarray(at, at + learner.weights.length))
      at += learner.weights.length
    }
    return this.#learners.all
  }
}
