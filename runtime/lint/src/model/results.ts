// What the linter reports. No text in it comes from a value of a file, because any value may be a
// secret that was pasted into the wrong place.

import { checkOptions, is } from '@myelin/base/options'

/** From the mildest to the worst. */
export const severities = ['info', 'warning', 'error', 'critical'] as const
export type Severity = (typeof severities)[number]

/** Lines and columns count from 1. A setting from a program or a running agent has no line. */
export interface LintPlace {
  readonly file?: string | undefined
  readonly line?: number | undefined
  readonly column?: number | undefined
}

export interface LintIssue extends LintPlace {
  readonly rule: string
  readonly severity: Severity
  /** What was judged, such as `myelin.toml` or `the running agent of .myelin`. */
  readonly subject: string
  /** The setting, if the issue is about one. */
  readonly setting?: string | undefined
  readonly message: string
  /** What to change. */
  readonly mend: string
}

export interface WaivedIssue extends LintIssue {
  readonly reason: string
  /** A comment in the file, or an option of the call. */
  readonly waivedBy: 'comment' | 'option'
}

/** `not-applicable`: there is nothing to judge. `not-checked`: there is, but the evidence is missing. */
export type CheckStatus = 'passed' | 'failed' | 'waived' | 'not-checked' | 'not-applicable'

/** The outcome of one rule for one subject. A rule that failed can also have a `not-checked` one. */
export interface LintCheck {
  readonly rule: string
  readonly subject: string
  /** The file or home of the subject. */
  readonly file?: string | undefined
  readonly status: CheckStatus
  /** What was read or run, or why nothing was. */
  readonly evidence: string
}

export interface SkippedFile {
  readonly file: string
  readonly reason: string
}

export interface LintResults {
  /** Without those that were waived. */
  readonly issues: readonly LintIssue[]
  /** Number of files that were read and judged. */
  readonly filesChecked: number
  /** Number of rules that came to a verdict on at least one subject. */
  readonly rulesExecuted: number
  readonly waived: readonly WaivedIssue[]
  readonly checks: readonly LintCheck[]
  /** Files in a folder that were not taken for settings of Myelin. */
  readonly skipped: readonly SkippedFile[]
}

export interface PassOptions {
  /** The mildest severity that fails. The default is `error`. */
  readonly failOn?: Severity | undefined
  /** Whether a rule that was not checked fails, too. */
  readonly isStrict?: boolean | undefined
}

/** Rules that say that something was not judged. They fail at every threshold, and cannot be waived. */
export const readingRuleIds: readonly string[] = ['unreadable', 'invalid-setting', 'invalid-waiver']

/** Whether the results are acceptable. What could not be read never is. */
export function passes({ issues, checks }: LintResults, options: PassOptions = {}): boolean {
  checkOptions('passes', options, {
    failOn: is.oneOf('critical', 'error', 'info', 'warning'),
    isStrict: is.flag,
  })
  const { failOn = 'error', isStrict = false } = options
  if (isStrict && checks.some(({ status }) => status === 'not-checked')) return false
  return issues.every(
    ({ rule, severity }) =>
      !readingRuleIds.includes(rule) && severities.indexOf(severity) < severities.indexOf(failOn),
  )
}
