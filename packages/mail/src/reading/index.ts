/** The reader that mail, groups and retained topics share. */

export { Drain } from '@myelin/connections'
export { type CountedEnds, ignoreEnded, type MessageEnds, messageEnds } from './ends.ts'
export {
  joinGaps,
  type QueueEntry,
  type QueueOutcome,
  type QueueReaderOptions,
  queueReaderRules,
  type ReaderGap,
  ReadQueue,
  type Taken,
} from './read-queue.ts'
export { type MessageReader, mapReader, Reader, type ReaderSource } from './reader.ts'
