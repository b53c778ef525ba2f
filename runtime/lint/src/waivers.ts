// Waivers. A comment waives one rule on its own line or on the next line that is no comment, so it
// hides nothing that is added elsewhere later. An option waives a rule for the whole run.

import { redactUrls } from '@myelin/base'
import { reasonLengthMax } from './model/limits.ts'
import {
  type LintIssue,
  type LintPlace,
  readingRuleIds,
  type WaivedIssue,
} from './model/results.ts'
import type { ReadingFault } from './model/rule.ts'
import { allRules } from './rules/all-rules.ts'
import { secretIn } from './rules/secret-rules.ts'

export interface Waiver {
  readonly rule: string
  readonly reason: string
  /** That of the comment. */
  readonly place: LintPlace
  /** The line that it covers. Undefined for an option. */
  readonly line: number | undefined
}

const comment = /(?:^|\s)#\s*myelin-lint\b(?:\s+waive\s+([\w-]+)\s*:(.*))?/

export function readWaivers(
  texts: ReadonlyMap<string, string>,
  options: Readonly<Record<string, string>>,
): { readonly waivers: Waiver[]; readonly faults: ReadingFault[] } {
  const written = [...texts].flatMap(([file, text]) => commentsIn(file, text))
  for (const [rule, reason] of Object.entries(options))
    written.push({ rule, reason: String(reason ?? ''), place: {}, line: undefined })
  const waivers: Waiver[] = []
  const faults: ReadingFault[] = []
  for (const waiver of written) {
    const { place } = waiver
    const message = problemOf(waiver)
    const mend = place.file === undefined ? 'Write it as RULE=REASON.' : undefined
    if (message === undefined) waivers.push({ ...waiver, reason: shownReason(waiver.reason) })
    else faults.push({ rule: 'invalid-waiver', subject: place.file ?? '', message, mend, place })
  }
  return { waivers, faults }
}

/** Adds the waivers that match to `used`. */
export function waive(
  issue: LintIssue,
  waivers: readonly Waiver[],
  used: Set<Waiver>,
): WaivedIssue | undefined {
  const matching = waivers.filter(
    ({ rule, place, line }) =>
      rule === issue.rule &&
      (line === undefined || (place.file === issue.file && line === issue.line)),
  )
  for (const waiver of matching) used.add(waiver)
  const [first] = matching
  if (first === undefined) return undefined
  const waivedBy = first.line === undefined ? 'option' : 'comment'
  return { ...issue, reason: first.reason, waivedBy }
}

function commentsIn(file: string, text: string): Waiver[] {
  const found: Waiver[] = []
  let next = 0
  for (const [at, line] of [...text.split('\n').entries()].reverse()) {
    if (!/^\s*(?:#|$)/.test(line)) next = at + 1
    const match = comment.exec(line)
    if (match === null) continue
    const [, rule = '', reason = ''] = match
    // What stands before a waiver may be a secret that was commented out.
    const isAlone = line.slice(0, match.index).trim() === ''
    found.push({ rule, reason, place: { file, line: at + 1 }, line: isAlone ? next : at + 1 })
  }
  return found.reverse()
}

function problemOf({ rule, reason }: Waiver): string | undefined {
  if (rule === '' || reason.trim() === '') return 'A waiver needs a rule and a reason.'
  if (readingRuleIds.includes(rule)) return `The rule ${rule} cannot be waived.`
  const isKnown = allRules.some(({ id }) => id === rule)
  return isKnown ? undefined : 'A waiver names a rule that does not exist.'
}

function shownReason(reason: string): string {
  if (secretIn(reason) !== undefined) return '(not shown, because it looks like a secret)'
  return redactUrls(reason.trim().slice(0, reasonLengthMax))
}
