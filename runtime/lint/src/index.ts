/**
 * The linter: judges configuration files, manifests, homes and running agents.
 *
 * ```ts
 * import { lint, passes } from 'myelin/lint'
 *
 * const results = await lint({ configuration: { session: { requireHybrid: false } } })
 * console.log(results.issues[0]?.rule, passes(results)) // prints: post-quantum-exchange false
 * ```
 */

export { type LintOptions, lint } from './lint.ts'
export type { CheckStatus } from './model/results.ts'
export {
  type LintCheck,
  type LintIssue,
  type LintResults,
  type PassOptions,
  passes,
  type Severity,
} from './model/results.ts'
export type { LintSources } from './reading/own-agent.ts'
export { lintRules } from './rules/all-rules.ts'
export { type SarifOptions, toSarif } from './sarif.ts'
