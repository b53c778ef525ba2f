// Rules about the anchors of the audit log.

import { restingAnchors } from '@myelin/node/inspection'
import type { Judge, Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked } from '../model/subject.ts'
import { findingsOf, healthOf } from './health-findings.ts'
import { isCleartext } from './network-rules.ts'

export const anchorRules: readonly Rule[] = [
  {
    id: 'anchor-overdue',
    severity: 'error',
    summary:
      'An anchored audit log is gone or changed, or entries have had no anchor for two intervals.',
    mend: 'Run the agent, and see why it cannot anchor: myelin doctor',
    judges: [
      async (subject) => {
        if (subject.settings.audit.rekorUrl === undefined) notApplicable('nothing is anchored')
        const line = (await auditHealthOf(subject)).find(({ check }) => check === 'anchor-age')
        if (line === undefined) notChecked('there is no open audit log')
        return findingsOf('The audit log', [line]).map((one) => ({
          ...one,
          setting: 'audit.rekorUrl',
          severity: 'error',
        }))
      },
    ],
  },
  {
    id: 'audit-failure',
    severity: 'error',
    summary: 'The audit log cannot be written, or the last attempt to anchor it has failed.',
    mend: 'See why: myelin doctor',
    judges: [
      async (subject) => {
        if ((subject.running ?? subject.home) === undefined) notApplicable('there is no home')
        if (subject.settings.audit.mode === 'off') notApplicable('there is no audit log')
        const lines = await auditHealthOf(subject)
        return findingsOf(
          'The audit log',
          lines.filter(({ about, check }) => about === 'audit' && check !== 'anchor-age'),
        )
      },
    ],
  },
  {
    id: 'anchor-unverified',
    severity: 'error',
    summary: 'The signature of Rekor or of the time authority is not checked.',
    mend: 'Set audit.rekorKeyFile and audit.timestampRootFile.',
    judges: [
      unverified('rekorUrl', 'rekorKeyFile'),
      unverified('timestampUrl', 'timestampRootFile'),
    ],
  },
]

function unverified(
  service: 'rekorUrl' | 'timestampUrl',
  trust: 'rekorKeyFile' | 'timestampRootFile',
): Judge {
  return ({ settings: { audit } }) => {
    const url = audit[service]
    if (url === undefined || audit[trust] !== undefined) return undefined
    const forger = isCleartext(url) ? 'Any machine on the way' : 'Any server at that address'
    return {
      setting: `audit.${service}`,
      severity: isCleartext(url) ? 'error' : 'warning',
      message: `${forger} can forge the answers of audit.${service}.`,
      mend: `Set audit.${trust}.`,
    }
  }
}

function auditHealthOf(subject: Judged) {
  return healthOf(subject, (home) => {
    const { rekorUrl, anchorIntervalMs, file } = subject.settings.audit
    const audit = { rekorUrl, anchorIntervalMs, file: file && subject.pathOf(file) }
    return restingAnchors(home, audit, subject.nowMs).catch(() =>
      notChecked('the audit log cannot be read'),
    )
  })
}
