/** Durable job queues. Programs use them as `agent.jobs` (docs/guides/jobs.md). */

export type { JobState, JobStatus, QueueStatus } from './backend.ts'
export { JobError, type JobErrorCode } from './errors.ts'
export type { EventOptions, PartOptions } from './handle-options.ts'
export type { JobHandler, RunningJob } from './handler.ts'
export type { Job, JobEvent, JobHandle, SignedResult } from './job.ts'
export type {
  ListOptions,
  PlaceOptions,
  SubmitOptions,
  WaitOptions,
  WorkOptions,
} from './options.ts'
export { type ProofFault, type ProvenResult, verifyJobResult } from './result-proof.ts'
export type { HistoryEntry } from './steps/history.ts'
export { createTestJob, replayJob } from './test-job.ts'
