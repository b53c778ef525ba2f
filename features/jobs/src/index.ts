/** Durable job queues. Programs use them as `agent.jobs` (docs/guides/jobs/queues.md). */

export type { JobState, JobStatus, QueueStatus } from './backend.ts'
export type { JobErrorCode } from './errors.ts'
export { JobError } from './errors.ts'
export type { JobHandler, RunningJob } from './handler.ts'
export { Job, type SignedResult } from './job.ts'
export type { ListOptions, StepOptions, SubmitOptions, WorkOptions } from './options.ts'
export { type ProvenResult, verifyJobResult } from './result-proof.ts'
export type { HistoryEntry } from './steps/history.ts'
export { createTestJob, replayJob } from './test-job.ts'
