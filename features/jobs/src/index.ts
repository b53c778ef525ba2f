/** Durable job queues. Programs use them as `agent.jobs` (docs/guides/jobs.md). */

export type { JobState, JobStatus, QueueStatus } from './backend.ts'
export { JobError } from './errors.ts'
export type { JobHandler, RunningJob } from './handler.ts'
export type { Job } from './job.ts'
export type { ListOptions, SubmitOptions } from './options.ts'
export { type ProvenResult, verifyJobResult } from './result-proof.ts'
export { createTestJob, replayJob } from './test-job.ts'
