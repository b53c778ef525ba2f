// All rules, in the order of the guide.

import type { LintRuleInfo, Rule } from '../model/rule.ts'
import { anchorRules } from './anchor-rules.ts'
import { betanetRules, htxRules, waivedHtxRules } from './betanet-rules.ts'
import { fileRules } from './file-rules.ts'
import { networkRules } from './network-rules.ts'
import { policyRules } from './policy-rules.ts'
import { privacyRules } from './privacy-rules.ts'
import { processRules } from './process-rules.ts'
import { readingRules } from './reading-rules.ts'
import { secretRules } from './secret-rules.ts'
import { sessionRules } from './session-rules.ts'

export const allRules: readonly Rule[] = [
  ...readingRules,
  ...secretRules,
  ...fileRules,
  ...sessionRules,
  ...anchorRules,
  ...networkRules,
  ...policyRules,
  ...privacyRules,
  ...processRules,
  ...htxRules,
  ...waivedHtxRules,
  ...betanetRules,
]

/** The rules of the linter. */
export const lintRules: readonly LintRuleInfo[] = allRules.map(({ judges: _, ...info }) => info)
