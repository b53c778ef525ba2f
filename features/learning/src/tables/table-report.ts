// How good a model for tables is, and how it came about.

import type { PrivacyBudget } from '../privacy/ledger.ts'
import type { TableSchema } from './schema.ts'

/** How well one class is found. A figure is missing if no row gives it. */
export interface ClassQuality {
  readonly name: string
  readonly rows: number
  readonly recall?: number
  readonly precision?: number
  /** Against all other classes. */
  readonly auc?: number
}

/** Measured on rows that the model has not learned from. */
export interface Quality {
  readonly rows: number
  /** `accuracy`, `loss` and the mean `auc` for classes. `r2`, `rmse` and `mae` for a number; `r2` is missing if all values are equal. */
  readonly metrics: Readonly<Record<string, number>>
  /** The metrics of always answering the most common class of these rows, or their mean. */
  readonly guessing?: Readonly<Record<string, number>>
  readonly classes?: readonly ClassQuality[]
  /** For up to 20 classes: how many rows of each class got each prediction. */
  readonly confusion?: readonly (readonly number[])[]
}

/** What one site has measured on its own held-out rows. */
export interface SiteReport {
  readonly name: string
  /** All its rows that have a target. */
  readonly rows: number
  /** Further rows, whose target is empty or no class of the training. Missing if there are none. */
  readonly leftOut?: number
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
  /** How each column of the model was read, in words. */
  readonly columns?: readonly { readonly name: string; readonly readAs: string }[]
  /** Reasons not to rely on the model, such as that it is no better than guessing. */
  readonly warnings?: readonly string[]
}
