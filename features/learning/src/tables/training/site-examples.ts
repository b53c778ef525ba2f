// The rows of a site after the survey, and its answers about models: gradients, and scores on held-out rows.

import { markersOf, shown } from '@myelin/tables'
import { parameterCount } from '../../network.ts'
import type { SeededRandom } from '../../seeded-random.ts'
import { coderOf } from '../cells/coder.ts'
import { type Layout, type Question, type Setup, SiteError } from '../questions.ts'
import { type TableSchema, withoutBins } from '../schema.ts'
import { cellError, eachRow, type RowSource } from '../site-rows.ts'
import { Learner, shapeOf } from './learner.ts'
import { RowStore } from './row-store.ts'
import { addScore, scoreLength } from './scores.ts'
import { SparseRows } from './sparse-rows.ts'

const networksMax = 4
/** So many gradients are added in 32 bits. Clipped ones are moved after each slice, to keep their bound tight. */
const summedRowsMax = 8_192

/** The most that the gradient of one row may count. The errors of a row's probabilities have a norm of up to √2. */
export function clipOf({ schema }: Pick<Layout, 'schema'>): number {
  return Math.sqrt(schema.inputs.length + 1) * (isUnbiased(schema) ? Math.SQRT2 : 0.5)
}

export function isUnbiased({ target }: TableSchema): boolean {
  return target.kind === 'classes' && target.isUnbiased === true
}

export class SiteExamples implements Disposable {
  readonly layout: Layout
  rows = 0
  heldOut = 0
  /** Rows whose target is not among the classes. Only a training with a budget or a robust rule leaves them out. */
  unknown = 0
  /** All rows without a usable target. */
  leftOut = 0
  /** Changes with any cell that is used. */
  checksum = 0
  /** Rows whose target is a marker such as `-`. */
  #unlabelled = 0
  readonly #store: RowStore
  /** The inputs of a slice without the bins, and with them. */
  readonly #inputs: readonly SparseRows[]
  /** For each column: the cells that cannot be read, those that another site calls empty, and the count, sum and squares of the others. */
  readonly #tallies: readonly Record<'count' | 'marked' | 'squares' | 'sum' | 'unread', number>[]
  #learners: { readonly hidden: string; readonly all: readonly Learner[] } | undefined

  private constructor(layout: Layout) {
    this.layout = layout
    // Each part has a twin for its held-out rows.
    this.#store = new RowStore(layout.schema.inputs.length + 1, 2 * layout.parts)
    this.#inputs = [withoutBins(layout.schema), layout.schema].map(
      (schema) => new SparseRows(schema),
    )
    this.#tallies = layout.schema.inputs.map(() => ({
      unread: 0,
      marked: 0,
      count: 0,
      sum: 0,
      squares: 0,
    }))
  }

  /** With a budget, `random` must be secret: otherwise one more row would move all later ones. */
  static async read(
    source: RowSource,
    { layout, hasBudget, isRobust }: Setup & { readonly layout: Layout },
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
    // The model takes the markers of all sites for empty cells, so it has to learn them as such.
    const markers = schema.rules?.missing && markersOf(schema.rules.missing)
    const empty = await eachRow(source, names, ({ cells, texts, line }) => {
      for (let at = 0; at <= last; at += 1) {
        const found = cells[at] ?? null
        const cell = at < last && markers?.has(found ?? '') ? null : found
        if (cell !== found) examples.#tallies[at]!.marked += 1
        const code = coders[at]!(cell, found === null ? undefined : texts[at])
        const isUnknown = at === last && schema.target.kind === 'classes' && code === -1
        codes[at] = code ?? Number.NaN
        if (code !== undefined && !isUnknown) continue
        const fault = isUnknown ? 'is no class of this training' : 'is no number'
        if (!hasBudget && !isRobust)
          throw cellError(source.table, { column: names[at]!, line, cell }, fault)
        // With a budget, a refusal would reveal the row.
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
    examples.leftOut = empty + examples.#unlabelled + examples.unknown
    examples.#store.finish()
    failure.move()
    return examples
  }

  /** What the user of this site should know. It is not for the coordinator. */
  notes(hasBudget: boolean): string[] {
    const notes = this.layout.schema.inputs.flatMap((column, at) => {
      const { unread, marked, count, sum, squares } = this.#tallies[at]!
      const name = shown(column.name)
      if (unread > 0) return [`in ${name}, cells that cannot be read count as empty: ${unread}`]
      if (marked > 0 && column.kind === 'number')
        return [`in ${name}, cells count as empty by the --missing of another site: ${marked}`]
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
    let summed = 0
    const move = () => {
      let at = 0
      for (const learner of networks) {
        learner.moveGradients(sum.subarray(at))
        at += learner.size
      }
      sum[at]! += summed
      summed = 0
    }
    for (const count of this.#slices(isAll ? [2 * part, 2 * part + 1] : [2 * part], networks)) {
      for (const learner of networks) learner.addGradients(clip)
      summed += count
      if (clip !== undefined || summed >= summedRowsMax) move()
    }
    move()
    return sum
  }

  /** The score of each network. */
  scores(question: Question): Float64Array {
    const { schema, parts } = this.layout
    const networks = this.#networksFor(question)
    const length = scoreLength(schema.target)
    const scores = new Float64Array(length * networks.length)
    const heldOut = Array.from({ length: parts }, (_, part) => 2 * part + 1)
    for (const _ of this.#slices(heldOut, networks))
      for (const [at, learner] of networks.entries()) {
        learner.measure()
        addScore(scores.subarray(at * length), schema.target, { learner, first: networks[0]! })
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

  /** Gives all networks one slice after the other, and yields the number of its rows. */
  *#slices(parts: readonly number[], networks: readonly Learner[]): Generator<number> {
    const inputs = new Set(networks.map(({ rows }) => rows))
    for (const part of parts)
      for (const slice of this.#store.slices(part)) {
        for (const rows of inputs) rows.read(slice)
        yield slice.count
      }
  }

  #networksFor({ hidden = '0', numbers }: Question): readonly Learner[] {
    const forms = hidden.split(',', networksMax).map((word) => ({
      hidden: Number.parseInt(word, 10),
      hasBins: word.endsWith('b'),
      activation: word.endsWith('s') ? ('square' as const) : undefined,
    }))
    const sizes = forms.map((form) => parameterCount(shapeOf(this.layout.schema, form)))
    if (sizes.reduce((sum, size) => sum + size) !== numbers.length)
      throw new SiteError('the weights do not fit the networks')
    if (this.#learners?.hidden !== hidden) {
      const all = forms.map(
        (form) => new Learner(this.#inputs[Number(form.hasBins)]!, form.hidden, form.activation),
      )
      this.#learners = { hidden, all }
    }
    let at = 0
    for (const learner of this.#learners.all) {
      learner.setWeights(numbers.subarray(at))
      at += learner.size
    }
    return this.#learners.all
  }
}
