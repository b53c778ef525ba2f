// What the fabric needs to send and receive many short messages at once. It is no public interface.

export type { RunHandlers } from './core/frame-router.ts'
export type { MessageRun } from './messages/message-run.ts'
export { carriesTraces } from './messages/trace-notes.ts'
export { SharedBatch } from './shared-batch.ts'
