// Runs one rule on one subject, and keeps track of the evidence that it has used.

import type { MyelinError } from '@myelin/base'
import type { Group } from '@myelin/feature'
import type { Configuration } from '@myelin/node/inspection'
import type { CheckStatus, LintIssue } from './model/results.ts'
import type { Finding, LintRuleInfo, Rule } from './model/rule.ts'
import { type Judged, NoVerdict, type Subject } from './model/subject.ts'

export interface JudgingParts extends Pick<Judged, 'nowMs' | 'isBetanet' | 'read'> {
  /** The declaration of all settings. */
  readonly root: Group
}

export interface Verdict {
  readonly status: CheckStatus
  readonly evidence: string
  readonly issues: readonly LintIssue[]
  /** Set if a part was not checked, also beside issues. */
  readonly gap: string | undefined
}

export async function judge(rule: Rule, subject: Subject, parts: JudgingParts): Promise<Verdict> {
  const [settings, seen] = [new Set<string>(), new Set<string>()]
  const lookUp = (path: string) => {
    const value = subject.lookUp(path)
    settings.add(path)
    return value
  }
  const judged: Judged = {
    ...subject,
    ...parts,
    lookUp,
    settings: viewOf(parts.root, '', lookUp) as Configuration,
    rules: () => {
      const rules = subject.rules()
      seen.add('read the policy in force')
      return rules
    },
    saw: (evidence) => void seen.add(evidence),
    read: (file) => {
      parts.read(file)
      seen.add(`read ${file}`)
    },
  }
  const findings: Finding[] = []
  const ends: NoVerdict[] = []
  for (const one of rule.judges) {
    try {
      findings.push(...[(await one(judged)) || []].flat())
    } catch (error) {
      ends.push(noVerdictOf(error))
    }
  }
  const reasons = (status: CheckStatus) =>
    [...new Set(ends.filter((end) => end.status === status).map((end) => end.message))].join('; ')
  const issues = findings.map((finding) => issueOf(rule, finding, subject))
  const read = settings.size === 0 ? [] : [`read ${[...settings].join(', ')}`]
  const evidence = [...read, ...seen].join('; ')
  const gap = reasons('not-checked') || undefined
  if (issues.length > 0) return { status: 'failed', evidence, issues, gap }
  for (const status of ['not-checked', 'waived'] as const)
    if (reasons(status) !== '') return { status, evidence: reasons(status), issues, gap }
  if (ends.length < rule.judges.length) return { status: 'passed', evidence, issues, gap }
  return { status: 'not-applicable', evidence: reasons('not-applicable'), issues, gap }
}

export function issueOf(
  rule: LintRuleInfo,
  { message, setting, place, severity = rule.severity, mend = rule.mend }: Finding,
  subject: Pick<Subject, 'name' | 'place' | 'placeOf'>,
): LintIssue {
  const ofSetting = setting === undefined ? undefined : subject.placeOf(setting)
  const { file, line, column } = place ?? ofSetting ?? subject.place
  return {
    rule: rule.id,
    severity,
    message,
    mend,
    subject: subject.name,
    ...(setting !== undefined && { setting }),
    ...(file !== undefined && { file }),
    ...(line !== undefined && { line }),
    ...(column !== undefined && { column }),
  }
}

/** An object like a configuration, in which reading a setting asks for it. */
function viewOf(group: Group, prefix: string, lookUp: (path: string) => unknown): object {
  const get = (_: object, name: string | symbol) => {
    const path = `${prefix}${String(name)}`
    const member = group.members[String(name)]
    return member?.kind === 'group' ? viewOf(member, `${path}.`, lookUp) : lookUp(path)
  }
  return new Proxy({}, { get })
}

/** Only the code of another error is shown, because its message may quote what was read. */
function noVerdictOf(error: unknown): NoVerdict {
  if (error instanceof NoVerdict) return error
  const { code } = Object(error) as Partial<MyelinError>
  if (typeof code !== 'string') throw error
  return new NoVerdict('not-checked', `its evidence cannot be read (${code})`)
}
