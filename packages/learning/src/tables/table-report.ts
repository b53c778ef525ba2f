// How good a model for tables is, and how it came about.

import type { PrivacyBudget } from '../privacy/ledger.ts'
import type { TableSchema } from './schema.ts'

/** Measured on rows that the model has not learned from. */
export interface Quality {
  readonly rows: number
  /** `accuracy` and `loss` for classes. `r2`, `rmse` and `mae` for a number; `r2` is missing if all values are equal. */
  readonly metrics: Readonly<Record<string, number>>
  /** For up to 20 classes: how many rows of each class got each prediction. */
  readonly confusion?: readonly (readonly number[])[]
}

/** What one site has measured on its own held-out rows. */
export interface SiteReport {
  readonly name: string
  /** All its rows that have a target. */
  readonly rows: number
  /** The model of all sites. Missing, like `alone`, if the site has too few rows to hold any out. */
  readonly together?: Quality
  /** A model that the site has trained in the same way on its own rows only. */
  readonly alone?: Quality
}

/** One round of a training on tables. */
export interface TableRound {
  readonly round: number
  /** How many sites took part in all its steps. */
  readonly updates: number
  /** The names of the sites that were missing in some step. */
  readonly missing: readonly string[]
  /** On the held-out rows of all sites. Empty with a privacy budget. */
  readonly metrics: Readonly<Record<string, number>>
}

/** The report of a training on tables. Names in it come from tables and peers. */
export interface TableReport {
  readonly schema: TableSchema
  /** The units of each layer of the chosen model. Two layers are a linear model. */
  readonly shape: readonly number[]
  readonly rounds: readonly TableRound[]
  /** On the held-out rows of all sites. Missing with a privacy budget. */
  readonly quality?: Quality
  /** With secure aggregation or a budget, a site's figures stay at that site. */
  readonly sites: readonly SiteReport[]
  /** Whether the coordinator saw sums only. */
  readonly isPrivate: boolean
  readonly privacy?: PrivacyBudget
  /** What a user should know, such as the columns that were left out, and why. */
  readonly notes: readonly string[]
}
