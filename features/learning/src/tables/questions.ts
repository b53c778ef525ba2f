// All that a coordinator learns from the sites of a training on tables are sums: each site answers a
// question with a vector of real numbers. So masks and noise work in the same way for every question.

import { LearningError } from '../errors.ts'
import type { TableSchema } from './schema.ts'

/** What all sites are told before a question. */
export interface Setup {
  /** Differs between trainings. */
  readonly id: string
  readonly seed: number
  /** The names of the input columns, and then that of the target. */
  readonly columns: readonly string[]
  /** Those that hold categories, even if they look like numbers. */
  readonly categorical: readonly string[]
  readonly hasBudget: boolean
  /** A robust survey overlooks what few sites have, so a site passes over cells that do not fit its result. */
  readonly isRobust?: true
  /** Missing during the survey. */
  readonly layout?: Layout
}

/** What the survey has found, and how each site divides its rows. */
export interface Layout {
  readonly schema: TableSchema
  readonly parts: number
  readonly heldOutShare: number
}

export const questionKinds = [
  'forms',
  'doubts',
  'ranks',
  'moments',
  'magnitudes',
  'offsets',
  'distances',
  'label-sizes',
  'labels',
  'gradients',
  'scores',
] as const

export interface Question {
  readonly kind: (typeof questionKinds)[number]
  /** What they mean depends on the kind. */
  readonly numbers: Float64Array
  /** The deviation of the noise, divided by the most that one row can change. 0 without a budget. */
  readonly noise?: number
  /** How many questions of this kind each row is about to get. They are paid at once. */
  readonly passes?: number
  /** For gradients and scores: the hidden units of each network, with commas between them. An `s` follows units that are squared, and a `b` those that get the bins. */
  readonly hidden?: string
  /** For gradients: the part of the rows, and whether held-out ones count. */
  readonly part?: number
  readonly isAll?: boolean
}

/** Resolves with the sum of the vectors of all sites, which have `length` numbers. A robust rule gives scores site by site. */
export type Sum = (question: Question, length: number) => Promise<Float64Array>

/** The words of a masked number. Sums of raw values need the range of a double. */
export function widthOf({ kind }: Question): number {
  return kind === 'gradients' ? 2 : kind === 'moments' ? 16 : 4
}

/** A site cannot take part. Only `told` leaves it, since the message may quote a cell. */
export class SiteError extends LearningError {
  readonly told: string

  constructor(told: string, message = told) {
    super('LEARNING_DATASET_INVALID', message)
    this.told = told
  }
}
