// The errors of this package, which it shares with the reader of tables. Only mistakes of the caller
// throw; untrusted input returns a `Result` with a fault.

export {
  checkOptions,
  checkOptionsStrictly,
  demand,
  LearningError,
  type LearningErrorCode,
} from '@myelin/tables/errors'
