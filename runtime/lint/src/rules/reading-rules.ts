// The rules under which the readers and the waivers report. They have no judges of their own.

import type { Rule } from '../model/rule.ts'

export const readingRules: readonly Rule[] = [
  {
    id: 'unreadable',
    severity: 'critical',
    summary: 'A file, folder or agent cannot be read, so it was not checked.',
    mend: 'Correct it, and run the linter again.',
    judges: [],
  },
  {
    id: 'invalid-setting',
    severity: 'error',
    summary: 'An agent would refuse a setting or a policy.',
    mend: 'Correct it, and run the linter again.',
    judges: [],
  },
  {
    id: 'invalid-waiver',
    severity: 'error',
    summary: 'A waiver has no reason, or names no rule that can be waived.',
    mend: 'Write it as: # myelin-lint waive RULE: REASON',
    judges: [],
  },
  {
    id: 'unused-waiver',
    severity: 'info',
    summary: 'A waiver matches no issue.',
    mend: 'Remove it, or move it directly above the line of the issue.',
    judges: [],
  },
]
