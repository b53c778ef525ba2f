// The results as SARIF 2.1.0 (OASIS). SARIF has three levels, so a critical issue is an `error` with
// a `security-severity` of 9 or more, as GitHub reads it. What was not checked is a notification,
// and by default so is a waived issue, because GitHub ignores suppressions and would raise an alert.

import { relative, resolve, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ownVersion } from '@myelin/base'
import { isInside } from '@myelin/base/file-rules'
import { checkOptions, is } from '@myelin/base/options'
import type { LintIssue, LintPlace, LintResults, Severity, WaivedIssue } from './model/results.ts'
import { lintRules } from './rules/all-rules.ts'

export interface SarifOptions {
  /** Files below this folder get relative addresses. The default is the current folder. */
  readonly root?: string | undefined
  /** How waived issues appear: as notifications, which is the default, or as results with a suppression. */
  readonly waivedAs?: 'notifications' | 'suppressions' | undefined
}

const schema =
  'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json'
const rootId = 'SRCROOT'
const ratings: Readonly<Record<Severity, { readonly level: string; readonly score: string }>> = {
  info: { level: 'note', score: '2.0' },
  warning: { level: 'warning', score: '5.0' },
  error: { level: 'error', score: '8.0' },
  critical: { level: 'error', score: '9.5' },
}

/** Returns a log with one run, ready for `JSON.stringify`. */
export function toSarif(results: LintResults, options: SarifOptions = {}): object {
  checkOptions('toSarif', options, {
    root: is.text,
    waivedAs: is.oneOf('notifications', 'suppressions'),
  })
  const { root = '.', waivedAs } = options
  const { issues, waived, checks, skipped, filesChecked, rulesExecuted } = results
  const [suppressed, notified] = waivedAs === 'suppressions' ? [waived, []] : [[], waived]
  const rules = lintRules.map(({ id, severity, summary, mend }) => ({
    id,
    shortDescription: { text: summary },
    fullDescription: { text: summary },
    help: { text: mend },
    defaultConfiguration: { level: ratings[severity].level },
    properties: { tags: ['security'], severity, 'security-severity': ratings[severity].score },
  }))
  const isExcused = (rule: string) => waived.some((one) => one.rule === rule)
  const open = checks.filter(
    ({ rule, status }) => status === 'not-checked' || (status === 'waived' && !isExcused(rule)),
  )
  const notifications = [
    ...open.map(({ rule, subject, file, status, evidence }) => ({
      level: status === 'waived' ? 'note' : 'warning',
      message: sentence(`${status === 'waived' ? 'Waived' : 'Not checked'}: ${evidence}.`),
      associatedRule: { id: rule, index: indexOf(rule) },
      locations: [locationOf({ file }, subject, root)],
      properties: { status },
    })),
    ...notified.map((issue) => ({
      level: 'note',
      message: sentence(`Waived (${issue.reason}): ${issue.message}`),
      associatedRule: { id: issue.rule, index: indexOf(issue.rule) },
      locations: [locationOf(issue, issue.subject, root)],
      properties: { status: 'waived', waivedBy: issue.waivedBy },
    })),
    ...skipped.map(({ file, reason }) => ({
      level: 'note',
      message: sentence(`Skipped: ${reason}.`),
      locations: [locationOf({ file }, '', root)],
    })),
  ]
  const run = {
    tool: { driver: { name: 'myelin lint', semanticVersion: ownVersion(), rules } },
    invocations: [
      {
        executionSuccessful: issues.every(({ rule }) => rule !== 'unreadable'),
        toolExecutionNotifications: notifications,
      },
    ],
    originalUriBaseIds: { [rootId]: { uri: pathToFileURL(resolve(root) + sep).href } },
    columnKind: 'utf16CodeUnits',
    results: [...issues, ...suppressed].map((issue) =>
      resultOf(withFile(issue, results, root), root),
    ),
    properties: { filesChecked, rulesExecuted },
  }
  return { $schema: schema, version: '2.1.0', runs: [run] }
}

/** GitHub refuses a whole log in which one result has no file. */
function withFile(issue: LintIssue, { checks }: LintResults, root: string): LintIssue {
  if (issue.file !== undefined) return { ...issue, line: issue.line ?? 1 }
  const ofSubject = checks.find(({ subject, file }) => subject === issue.subject && file)
  const message = `${issue.message} The cause is not in this file, but in a variable, an option or a program.`
  return { ...issue, message, file: ofSubject?.file ?? resolve(root, 'myelin.toml'), line: 1 }
}

function resultOf(issue: LintIssue | WaivedIssue, root: string): object {
  const { rule, severity, message, mend, subject, setting } = issue
  const suppression = 'waivedBy' in issue && {
    kind: issue.waivedBy === 'comment' ? 'inSource' : 'external',
    justification: issue.reason,
  }
  return {
    ruleId: rule,
    ruleIndex: indexOf(rule),
    level: ratings[severity].level,
    message: sentence(`${message} ${mend}`),
    locations: [locationOf(issue, subject, root)],
    // §3.27.23: all results have this property, or none.
    suppressions: suppression ? [suppression] : [],
    properties: { severity, 'security-severity': ratings[severity].score, setting },
  }
}

function locationOf({ file, line, column }: LintPlace, subject: string, root: string): object {
  const logical =
    subject === '' || subject === file ? {} : { logicalLocations: [{ name: subject }] }
  if (file === undefined) return logical
  const path = relative(root, file)
  const isBelow = path !== '' && isInside(root, file)
  const artifactLocation = isBelow
    ? { uri: path.split(sep).map(encodeURIComponent).join('/'), uriBaseId: rootId }
    : { uri: pathToFileURL(file).href }
  const region = line === undefined ? {} : { region: { startLine: line, startColumn: column } }
  return { physicalLocation: { artifactLocation, ...region }, ...logical }
}

/** §3.11.5 and §3.11.6: braces are placeholders, and brackets begin links. */
function sentence(text: string): { readonly text: string } {
  const plain = text.replace(/[{}]/g, '$&$&').replace(/[[\]]/g, '\\$&')
  return { text: plain }
}

function indexOf(rule: string): number {
  return lintRules.findIndex(({ id }) => id === rule)
}
