/**
 * The foundation of all packages of Myelin: bytes, results, errors, ports, queues and deadlines.
 */

export { AsyncQueue } from './async-queue.ts'
export { type BackoffOptions, backoffBoundMs, backoffMs } from './backoff.ts'
export { isJsonTooDeep, parseBoundedJson } from './bounded-json.ts'
export { BoundedQueue } from './bounded-queue.ts'
export type { Brand } from './brand.ts'
export {
  ByteReader,
  ByteWriter,
  compareBytes,
  concatBytes,
  emptyBytes,
  equalBytes,
  ownBytes,
  pooledBytes,
  swap32,
} from './bytes.ts'
export { withDeadline as withCheckedDeadline } from './checked-deadline.ts'
export { choreClock } from './chore-clock.ts'
export { containedClock, containmentOf } from './contained-clock.ts'
export { type DeadlineOptions, sleep, stoppable, withDeadline } from './deadline.ts'
export { atEndOfTurn } from './end-of-turn.ts'
export {
  assert,
  assertLimits,
  BaseError,
  causeSeparator,
  describeError,
  type ErrorData,
  type ErrorDetails,
  type ErrorKind,
  type ErrorReason,
  hasReason,
  isMailboxAway,
  MyelinError,
  readReason,
  withoutCauses,
} from './errors.ts'
export { type HttpHostOptions, isHttpHostOurs, misdirectedStatus } from './http-host.ts'
export { inspectCustom } from './inspect-custom.ts'
export { jsonDepthMax, kib, mib, packetPayloadBytesMax, recordBytesMax } from './limits.ts'
export { LineReader, readLines } from './line-reader.ts'
export {
  type Counter,
  type Histogram,
  type MetricFamily,
  Metrics,
  openMetricsType,
  type Reading,
} from './metrics.ts'
export { KeyedMutex, Mutex, PoisoningMutex } from './mutex.ts'
export { NodeError, type NodeErrorCode } from './node-error.ts'
export { ownVersion } from './own-version.ts'
export {
  type Clock,
  type LogFields,
  type Logger,
  type LogLevel,
  noTracer,
  type Random,
  type Store,
  silentLogger,
  type Timer,
  type Tracer,
  type TraceSpan,
} from './ports.ts'
export { checkedPredicate, checkedVerdict } from './predicate.ts'
export { readDuration, readSize } from './quantity.ts'
export {
  isArrayBuffer,
  isBytes,
  isDate,
  isError,
  isMap,
  isPlainObject,
  isPromise,
  isSet,
  isTypedArray,
} from './realm.ts'
export { RecentMap } from './recent-map.ts'
export { redactAddresses, redactUrls, redactValue } from './redact.ts'
export { type Err, err, type Ok, ok, type Result } from './result.ts'
export type { DocumentReader, SharedEntries } from './shared-entries.ts'
export { shellWord } from './shell-word.ts'
export {
  base64Decode,
  base64Encode,
  base64urlDecode,
  base64urlEncode,
  hexDecode,
  hexEncode,
  isUtf8,
  latin1Decode,
  latin1Encode,
  utf8Decode,
  utf8Encode,
  utf8EncodePooled,
  utf8Length,
} from './text.ts'
export { decodeTextFile, textFileDecoder } from './text-file.ts'
export { type Rate, TokenBucket } from './token-bucket.ts'
export { TransientMap } from './transient-map.ts'
export { proxyOfUnknownCaller, unknownCallerPrefix } from './unknown-caller.ts'
