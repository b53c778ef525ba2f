// The published names of `myelin/base`.

export {
  type Clock,
  type DeadlineOptions,
  type Err,
  type ErrorData,
  type ErrorDetails,
  type ErrorKind,
  type ErrorReason,
  type Logger,
  type Metrics,
  MyelinError,
  type Ok,
  ownVersion,
  type Random,
  type Result,
  type Store,
  silentLogger,
  sleep,
  utf8Decode,
  utf8Encode,
  withCheckedDeadline as withDeadline,
} from '@myelin/base'
