// The form of a rule.

import type { LintPlace, Severity } from './results.ts'
import type { Judged } from './subject.ts'

/** It may name settings, numbers and files that exist, but never quotes a text from a setting. */
export interface Finding {
  readonly message: string
  /** The setting. It also gives the place, unless `place` does. */
  readonly setting?: string | undefined
  readonly place?: LintPlace | undefined
  /** If they differ from those of the rule. */
  readonly severity?: Severity | undefined
  readonly mend?: string | undefined
}

type Findings = Finding | readonly Finding[] | false | undefined

/** Returns nothing if the subject passes. Throws `NoVerdict`. */
export type Judge = (subject: Judged) => Findings | Promise<Findings>

export interface LintRuleInfo {
  readonly id: string
  /** The worst that its issues have. */
  readonly severity: Severity
  /** What it finds, or for Betanet what is required. */
  readonly summary: string
  readonly mend: string
}

export interface Rule extends LintRuleInfo {
  /** Each part runs by itself, so that missing evidence for one hides no finding of another. */
  readonly judges: readonly Judge[]
}

/** A finding of a reader, under one of the rules of `readingRuleIds`. */
export interface ReadingFault extends Finding {
  readonly rule: 'unreadable' | 'invalid-setting' | 'invalid-waiver'
  readonly subject: string
}
