// Jobs as a feature of an agent.

import { type Feature, forwardTo } from '@myelin/feature'
import type { JobHandler } from '../attempt.ts'
import type { WorkOptions } from '../options.ts'
import type { Jobs } from './agent-jobs.ts'
import type { JobsCore } from './host.ts'
import { type JobWorker, startWorker } from './job-worker.ts'
import { callType, jobsFile, manageType, submitType, workType } from './names.ts'
import type { JobMethods } from './protocol.ts'
import { settings } from './settings.ts'

export type { JobWorker } from './job-worker.ts'

const methods = ['get', 'list', 'queues', 'submit'] as const

export interface AgentJobs extends Pick<Jobs, (typeof methods)[number]> {
  /** Runs the jobs of a queue: those of this agent and of its peers, or those of the place `at`. */
  work<Input = unknown, Saved = unknown>(
    queue: string,
    handler: JobHandler<Input, Saved>,
    options?: WorkOptions,
  ): JobWorker
}

export interface JobMembers {
  /** Long work that streams, can be cancelled and survives restarts (docs/guides/jobs.md). */
  readonly jobs: AgentJobs
}

interface Shape {
  readonly attached: { readonly members: JobMembers }
  readonly core: JobsCore
  readonly methods: JobMethods
}

export const jobs: Feature<Jobs, typeof settings, Shape> = {
  name: 'jobs',
  settings,
  messageTypes: [callType],
  reservedTypes: [submitType, workType, manageType],
  stores: [{ path: jobsFile, writers: 'own lock', save: 'copy', restore: 'goes on' }],
  restore: ({ names }) =>
    names.includes(jobsFile)
      ? [
          'Jobs that have ended after the backup run again, and later ones are missing. See "myelin job list".',
        ]
      : [],
  attach: (host, slot) => {
    for (const type of [submitType, workType])
      host.fabric.handleStream(type, async (stream, from) =>
        (await slot.open()).accept(stream, from),
      )
    const work: AgentJobs['work'] = (queue, handler, options = {}) =>
      startWorker(() => slot.open(), { queue, handler: handler as JobHandler, options })
    return { members: { jobs: { ...forwardTo(slot, methods), work } } }
  },
  open: async (host) => (await import('./agent-jobs.ts')).openJobs(host),
  control: async () => (await import('./control.ts')).jobControl,
  doorCalls: {
    'job-submit': 'whole',
    'job-status': 'whole',
    'job-cancel': 'whole',
    'job-retry': 'whole',
    'job-result': 'whole',
    'job-events': 'whole',
    'job-list': 'whole',
    'job-queues': 'whole',
    'job-work': 'whole',
    'job-yield': 'whole',
    'job-save': 'whole',
    'job-finish': 'whole',
    'job-beat': 'whole',
    'job-drain': 'whole',
  },
}
