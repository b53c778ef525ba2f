// What a rule judges: the settings, policy and files of one agent, wherever they come from. Reading
// something that is not known throws a `NoVerdict`, so no rule can pass on a default that it assumed.

import type { Rules } from '@myelin/guard'
import type { Configuration, FeatureHealth, RuntimeRisk } from '@myelin/node/inspection'
import type { LintPlace } from './results.ts'

export type KeyPath = readonly (string | number)[]

/** A file that was read and parsed. */
export interface LintDocument {
  readonly file: string
  readonly text: string
  readonly content: unknown
  /** The place of a key, or else of the nearest key above it, or else of the first one. */
  placeOf(path: KeyPath): LintPlace
}

/** A variable or a word of a command line. Its text is undefined if it is filled in later. */
export interface PlacedText {
  readonly text: string | undefined
  /** Of a variable that is filled in later: its value with the references still in it. */
  readonly template?: string | undefined
  readonly place: LintPlace
}

/** How a process is started. */
export interface Launch {
  readonly variables: ReadonlyMap<string, PlacedText>
  /** The words after `myelin`. */
  readonly words: readonly PlacedText[]
  /** The other words of its commands, among them the options of Node.js. */
  readonly outerWords?: readonly PlacedText[]
  /** Set if there are more variables than these, and says where. */
  readonly moreIn?: string | undefined
  /** Whether a network policy lets only named callers reach a port. */
  isFenced?(port: number): boolean
}

/** What an agent has said of itself. */
export interface RunningFacts {
  readonly version: string
  /** Undefined for an agent that is too old to say. */
  readonly risks: readonly RuntimeRisk[] | undefined
  readonly health: readonly FeatureHealth[] | undefined
  /** Settings to which its files give another value than it runs with. Undefined without files. */
  readonly drift: readonly { readonly setting: string; readonly place: LintPlace }[] | undefined
}

export interface Subject {
  readonly name: string
  /** For findings that have no better place. */
  readonly place: LintPlace
  /** The value of a setting. Throws `NoVerdict`. */
  lookUp(setting: string): unknown
  placeOf(setting: string): LintPlace | undefined
  /** The roles, networks and responses in force. Throws `NoVerdict`. */
  rules(): Rules
  /** The place of a key in the policy file, if that file sets its section. */
  policyPlaceOf?(path: KeyPath): LintPlace | undefined
  /** The files in which no secret belongs, and which only their owner may write. */
  readonly documents: readonly LintDocument[]
  /** Where a file that the settings name is on this machine. Throws `NoVerdict`. */
  pathOf(named: string): string
  /** A file of variables, which may hold secrets if others cannot read it. */
  readonly variablesFile?: string | undefined
  readonly home?: string | undefined
  /** The folder with the keys of a certificate authority. */
  readonly authorityKeys?: string
  /** A policy file without the settings of its agent. */
  readonly isPolicy?: boolean
  readonly launch?: Launch | undefined
  readonly running?: RunningFacts | undefined
}

/** What a rule gets. */
export interface Judged extends Subject {
  /** Each setting that is read counts as evidence. */
  readonly settings: Configuration
  readonly nowMs: number
  /** Whether the requirements of Betanet were asked for. */
  readonly isBetanet: boolean
  /** Notes other evidence. */
  saw(evidence: string): void
  /** Counts a file as checked. */
  read(file: string): void
}

/** Ends a rule without a pass or a finding. */
export class NoVerdict extends Error {
  readonly status: 'not-checked' | 'not-applicable' | 'waived'

  constructor(status: NoVerdict['status'], reason: string) {
    super(reason)
    this.status = status
  }
}

export function notChecked(reason: string): never {
  throw new NoVerdict('not-checked', reason)
}

export function notApplicable(reason: string): never {
  throw new NoVerdict('not-applicable', reason)
}

/** For a requirement that Myelin does not meet, on purpose. */
export function waivedByMyelin(reason: string): never {
  throw new NoVerdict('waived', reason)
}

/** The value at a path of names, or undefined. */
export function valueAt(root: unknown, path: KeyPath): unknown {
  return path.reduce<unknown>(
    (node, name) => (Object.hasOwn(Object(node), name) ? Object(node)[name] : undefined),
    root,
  )
}

export function isTable(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
