// Rules about the anchors of the audit log.

import { restingAnchors } from '@myelin/node/inspection'
import type { Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked } from '../model/subject.ts'

export const anchorRules: readonly Rule[] = [
  {
    id: 'anchor-overdue',
    severity: 'error',
    summary: 'Entries of the audit log have been without an anchor for more than two intervals.',
    mend: 'Run the agent, and see why it cannot anchor: myelin doctor',
    judges: [
      async (subject) => {
        if (subject.settings.audit.rekorUrl === undefined) notApplicable('nothing is anchored')
        const line = (await healthOf(subject)).find(({ check }) => check === 'anchor-age')
        if (line === undefined) notChecked('there is no open audit log')
        const message = `The audit log: ${line.says}.`
        return line.state !== 'ok' && { setting: 'audit.rekorUrl', message }
      },
    ],
  },
]

async function healthOf({ running, home, settings, nowMs, saw, pathOf }: Judged) {
  if (running !== undefined) {
    saw('read its health report')
    return running.health ?? notChecked('this agent has no health report')
  }
  if (home === undefined) notApplicable('there is no home')
  const { rekorUrl, anchorIntervalMs, file } = settings.audit
  saw('read the audit log and what the agent has noted of its anchors')
  const audit = { rekorUrl, anchorIntervalMs, file: file && pathOf(file) }
  return await restingAnchors(home, audit, nowMs).catch(() =>
    notChecked('the audit log cannot be read'),
  )
}
