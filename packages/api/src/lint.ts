// The published names of `myelin/lint`.

export {
  type CheckStatus,
  type LintCheck,
  type LintIssue,
  type LintOptions,
  type LintPlace,
  type LintResults,
  type LintRuleInfo,
  type LintSources,
  lint,
  lintRules,
  type PassOptions,
  passes,
  type SarifOptions,
  type Severity,
  type SkippedFile,
  severities,
  toSarif,
  type WaivedIssue,
} from '@myelin/lint'
