// The results of the linter as text. An issue begins with `file:line:column`, which editors follow. Pure.

import { printable } from '@myelin/command'
import type { LintCheck, LintIssue, LintResults } from '@myelin/lint'

const lineLengthMax = 4096
/** More names of rules than this are counted instead. */
const namesMax = 4

export function lintLines(results: LintResults, isPassed: boolean): string[] {
  const { issues, waived, checks, skipped } = results
  const isItem = ({ rule }: LintCheck) => rule.startsWith('betanet-')
  const items = checks.filter((check) => isItem(check) && check.status !== 'not-applicable')
  const gaps = checks.filter((check) => !isItem(check) && check.status === 'not-checked')
  const running = checks.filter(({ subject }) => subject.startsWith('the '))
  const blocks = [
    issues.flatMap((issue) => [headOf(issue, issue.severity), `  ${issue.mend}`]),
    waived.flatMap((issue) => [headOf(issue, 'waived'), `  Reason: ${issue.reason}`]),
    ...[...Map.groupBy(items, ({ subject }) => subject)].map(([subject, all]) => [
      `Betanet 1.1, for ${subject}:`,
      ...all.map(itemLine),
    ]),
    [...Map.groupBy(gaps, ({ subject, evidence }) => `${subject}\n${evidence}`).values()].map(
      gapLine,
    ),
    skipped
      .filter(({ reason }) => !reason.includes('has no settings'))
      .map(({ file, reason }) => `skipped: ${file}: ${reason}`),
    [...new Set(running.map(({ subject }) => `Judged ${subject}.`)), summaryOf(results, isPassed)],
  ]
  return blocks
    .filter((block) => block.length > 0)
    .flatMap((block, at) => (at === 0 ? block : ['', ...block]))
    .map((line) => printable(line, lineLengthMax))
}

function headOf(issue: LintIssue, state: string): string {
  const { file, line, column, subject, rule, setting, message } = issue
  const place = [file ?? (subject || 'options'), line, column].filter((one) => one !== undefined)
  const about = setting === undefined || message.includes(setting) ? '' : `${setting}: `
  return `${place.join(':')}: ${state} [${rule}] ${about}${message}`
}

function itemLine({ rule, status, evidence }: LintCheck): string {
  const why = status === 'failed' ? 'see above' : evidence
  return `  ${rule.padEnd(10)}  ${status.replace('-', ' ').padEnd(11)}  ${why}`
}

function gapLine(all: readonly LintCheck[]): string {
  const { subject, evidence } = all[0] as LintCheck
  const rules =
    all.length > namesMax ? `${all.length} rules` : all.map(({ rule }) => rule).join(', ')
  return `not checked: ${subject}: ${rules}: ${evidence}`
}

function summaryOf(results: LintResults, isPassed: boolean): string {
  const { issues, waived, checks, skipped, filesChecked, rulesExecuted } = results
  const bySeverity = ['critical', 'error', 'warning', 'info'].flatMap((severity) => {
    const { length } = issues.filter((issue) => issue.severity === severity)
    return length === 0 ? [] : [`${length} ${severity}`]
  })
  const found =
    issues.length === 0
      ? 'no issues'
      : `${counted(issues.length, 'issue')} (${bySeverity.join(', ')})`
  const open = new Set(
    checks.filter(({ status }) => status === 'not-checked').map(({ rule }) => rule),
  )
  const parts = [
    `${found} in ${counted(filesChecked, 'file')}, by ${counted(rulesExecuted, 'rule')}`,
    ...(waived.length === 0 ? [] : [`${waived.length} waived`]),
    ...(open.size === 0 ? [] : [`${counted(open.size, 'rule')} not checked everywhere`]),
    ...(skipped.length === 0 ? [] : [`${counted(skipped.length, 'other file')} skipped`]),
  ]
  return `${isPassed ? 'Passed' : 'Failed'}: ${parts.join('; ')}.`
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
