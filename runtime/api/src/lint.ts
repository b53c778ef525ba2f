// The published names of `myelin/lint`.

export {
  type LintOptions,
  type LintResults,
  lint,
  type PassOptions,
  passes,
  type SarifOptions,
  toSarif,
} from '@myelin/lint'
