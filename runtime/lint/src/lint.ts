// One run of the linter: reads what it was given, applies every rule to every subject, and then the waivers.

import { resolve } from 'node:path'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { type AnyFeature, NodeError } from '@myelin/feature'
import type { NodeAgent, PartialConfiguration } from '@myelin/node/inspection'
import { declaredSettings, featureList } from '@myelin/node/inspection'
import { issueOf, judge } from './judging.ts'
import type { LintCheck, LintIssue, LintResults, WaivedIssue } from './model/results.ts'
import type { Finding, Rule } from './model/rule.ts'
import { runningSubject } from './reading/agents.ts'
import { addOwnAgent, type LintSources } from './reading/own-agent.ts'
import type { Reading } from './reading/reading.ts'
import { pathsFrom, settingsSubject } from './reading/settings-subject.ts'
import { addPath } from './reading/targets.ts'
import { allRules } from './rules/all-rules.ts'
import { readWaivers, type Waiver, waive } from './waivers.ts'

/** At least one of the first four has to be given. */
export interface LintOptions {
  /** Files, folders and homes. Each is judged by itself. */
  readonly paths?: readonly string[] | undefined
  /** One agent as `myelin up` would read it. If it is running, it is asked. */
  readonly sources?: LintSources | undefined
  /** Settings as `createAgent` takes them. */
  readonly configuration?: PartialConfiguration | undefined
  /** An agent of this process. */
  readonly agent?: Pick<NodeAgent, 'configuration' | 'health' | 'security'> | undefined
  /** Also judge the 13 items of Betanet 1.1. */
  readonly betanet?: boolean | undefined
  /** The reason for each rule that is waived everywhere. */
  readonly waivers?: Readonly<Record<string, string>> | undefined
  /** Features of your own, whose settings the files may have. */
  readonly features?: readonly AnyFeature[] | undefined
  /** The time for which certificates are judged, as Unix time in ms. The default is now. */
  readonly nowMs?: number | undefined
}

const optionNames: Readonly<Record<keyof LintOptions, true>> = {
  paths: true,
  sources: true,
  configuration: true,
  agent: true,
  betanet: true,
  waivers: true,
  features: true,
  nowMs: true,
}

const lintRules: OptionRules<LintOptions> = {
  paths: is.list,
  sources: is.object,
  configuration: is.object,
  agent: is.object,
  betanet: is.flag,
  waivers: is.object,
  features: is.list,
  nowMs: is.number,
}

/**
 * Judges settings, homes and running agents. What cannot be read becomes an issue. Throws
 * `NODE_CONFIGURATION` if the options name nothing to judge.
 */
export async function lint(options: LintOptions): Promise<LintResults> {
  checkOptions('lint', options, lintRules)
  const reading = await readAll(options ?? {})
  const { waivers, faults } = readWaivers(reading.texts, options.waivers ?? {})
  const files = new Set([...reading.texts.keys()].map((file) => resolve(file)))
  const parts = {
    root: reading.declared.root,
    nowMs: options.nowMs ?? Date.now(),
    isBetanet: options.betanet === true,
    read: (file: string) => files.add(resolve(file)),
  }
  const issues = [...reading.faults, ...faults].map((one) => ownIssue(one.rule, one.subject, one))
  const [waived, checks, used] = [[] as WaivedIssue[], [] as LintCheck[], new Set<Waiver>()]
  for (const subject of reading.subjects)
    for (const rule of allRules.filter(({ judges }) => judges.length > 0)) {
      const verdict = await judge(rule, subject, parts)
      const excused = verdict.issues.map((issue) => waive(issue, waivers, used))
      issues.push(...verdict.issues.filter((_, at) => excused[at] === undefined))
      waived.push(...excused.flatMap((one) => one ?? []))
      const { status, evidence, gap } = verdict
      const check = { rule: rule.id, subject: subject.name, file: subject.place.file }
      if (status !== 'failed' || excused.includes(undefined))
        checks.push({ ...check, status, evidence })
      else if (gap === undefined)
        checks.push({ ...check, status: 'waived', evidence: excused[0]?.reason ?? '' })
      // A finding may be too mild to fail the run, so it must not hide what was left unchecked.
      if (status === 'failed' && gap !== undefined)
        checks.push({ ...check, status: 'not-checked', evidence: gap })
    }
  issues.push(...waivers.flatMap((one) => (used.has(one) ? [] : unusedIssue(one, checks))))
  const executed = checks.filter(
    ({ rule, status }) =>
      status === 'passed' || status === 'failed' || waived.some((one) => one.rule === rule),
  )
  return {
    issues: inOrder(issues),
    filesChecked: files.size,
    rulesExecuted: new Set(executed.map(({ rule }) => rule)).size,
    waived: inOrder(waived),
    checks,
    skipped: reading.skipped,
  }
}

async function readAll(options: LintOptions): Promise<Reading> {
  const { paths = [], sources, configuration, agent, features } = options
  const isEmpty = paths.length === 0 && !sources && !configuration && !agent
  if (isEmpty || Object.keys(options).some((name) => !Object.hasOwn(optionNames, name))) {
    const message = `lint takes only ${Object.keys(optionNames).join(', ')}, and needs one of the first four; pass settings as lint({ configuration })`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  const reading: Reading = {
    features,
    declared: declaredSettings(featureList(features)),
    subjects: [],
    faults: [],
    skipped: [],
    texts: new Map(),
  }
  for (const path of new Set(paths)) await addPath(reading, path)
  if (sources !== undefined) await addOwnAgent(reading, sources)
  if (configuration !== undefined) {
    const about = { name: 'the configuration', place: {}, pathOf: pathsFrom('.') }
    reading.subjects.push(await settingsSubject(reading, { ...about, code: configuration }))
  }
  if (agent !== undefined) {
    const answers = { evidence: await agent.security.evidence(), health: await agent.health() }
    reading.subjects.push(await runningSubject(reading, answers, agent.configuration.home))
  }
  return reading
}

function ownIssue(id: string, name: string, finding: Finding): LintIssue {
  const rule = allRules.find((one) => one.id === id) as Rule
  return issueOf(rule, finding, { name, place: {}, placeOf: () => undefined })
}

/** A waiver may be needed for what was not checked, and one option may serve many runs. */
function unusedIssue({ rule, place }: Waiver, checks: readonly LintCheck[]): LintIssue[] {
  const own = checks.filter((check) => check.rule === rule)
  const isOpen = own.some(({ status }) => status === 'not-checked')
  const isJudged = own.some(({ status }) => status !== 'not-applicable')
  if (place.file === undefined || isOpen || !isJudged) return []
  const message = `No issue of the rule ${rule} is on the line of this waiver.`
  return [ownIssue('unused-waiver', place.file, { message, place })]
}

/** By file and line. An issue that several subjects share, as by a YAML anchor, is there once. */
function inOrder<Issue extends LintIssue>(issues: readonly Issue[]): Issue[] {
  const keyOf = ({ rule, file, line, message, setting, subject }: Issue) =>
    JSON.stringify([rule, file ?? subject, line, message, setting])
  const groups = Map.groupBy(issues, keyOf)
  return [...groups.values()]
    .map(([first]) => first as Issue)
    .sort((a, b) => (a.file ?? '').localeCompare(b.file ?? '') || (a.line ?? 0) - (b.line ?? 0))
}
