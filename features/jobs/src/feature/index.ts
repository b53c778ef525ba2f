// Jobs as a feature of an agent.

import type { Contract } from '@myelin/base/contracts'
import { type Feature, forwardTo } from '@myelin/feature'
import type { ContractHandler, JobHandler } from '../handler.ts'
import type { WorkOptions } from '../options.ts'
import { workTerms } from '../work-terms.ts'
import type { Jobs } from './agent-jobs.ts'
import type { AttachedJobs } from './attached/attached-jobs.ts'
import { DeclinedWorkers } from './declined-workers.ts'
import type { JobsCore, WorkHost } from './host.ts'
import { type JobWorker, startWorker } from './job-worker.ts'
import {
  approveType,
  brokerType,
  callType,
  isBrokerAddress,
  jobsFile,
  jobVariables,
  manageType,
  submitType,
  workType,
} from './names.ts'
import type { JobMethods } from './protocol.ts'
import { settings } from './settings.ts'

export type { JobWorker } from './job-worker.ts'

/** A shell does not wait long for a keeper that is away. */
const hurried = { timeoutMs: 1000 }

const methods = [
  'delete',
  'get',
  'list',
  'pause',
  'queues',
  'resume',
  'setRateLimit',
  'submit',
] as const

export interface AgentJobs extends Pick<Jobs, (typeof methods)[number]> {
  /**
   * Starts a worker that runs the jobs of a queue: those of this agent and of its peers, or those
   * at the keeper or broker `at`.
   *
   * It throws `JOB_INPUT` for a malformed name, handler or option. If the worker cannot start, its
   * promise `ready` rejects.
   *
   * @example
   * const worker = agent.jobs.work<string>('shout', ({ input }) => input.toUpperCase())
   */
  work<Input = unknown, Saved = unknown>(
    queue: string,
    handler: JobHandler<Input, Saved>,
    options?: WorkOptions,
  ): JobWorker
  /**
   * Does the same for the queue of a contract. A job whose input or result does not fit is dead at once.
   *
   * It throws as a worker without a contract does.
   *
   * @example
   * agent.jobs.work(refund, ({ input }) => ({ euros: priceOf(input.order) }))
   */
  work<Of extends Contract, Saved = unknown>(
    contract: Of,
    handler: ContractHandler<Of, Saved>,
    options?: WorkOptions,
  ): JobWorker
}

export interface JobMembers {
  /** Long work that streams, can be cancelled and survives restarts (docs/guides/jobs/queues.md). */
  readonly jobs: AgentJobs
}

interface Shape {
  readonly attached: { readonly members: JobMembers; readonly declined: DeclinedWorkers }
  readonly common: { readonly jobs: AttachedJobs }
  readonly core: JobsCore
  readonly methods: JobMethods
  readonly commandHost: WorkHost
}

export const jobs: Feature<Jobs, typeof settings, Shape> = {
  name: 'jobs',
  settings,
  // It would take its leases with it a moment later.
  forOneCall: (given) => ({ jobs: { ...given.jobs, servesPeers: false } }),
  variables: jobVariables,
  messageTypes: [callType],
  reservedTypes: [submitType, workType, manageType, approveType, brokerType],
  stores: [{ path: jobsFile, writers: 'own lock', save: 'copy', restore: 'goes on' }],
  restore: async (restoring) =>
    restoring.names.includes(jobsFile)
      ? await (await import('./restored-jobs.ts')).restoreJobs(restoring)
      : [],
  attach: (host, slot) => {
    const declined = new DeclinedWorkers((worker) => host.fabric.isConnected(worker))
    for (const type of [submitType, workType])
      host.fabric.handleStream(type, async (stream, from) => {
        if (type === submitType || slot.running) return (await slot.open()).accept(stream, from)
        const { answerWorker } = await import('./idle-keeper.ts')
        await answerWorker(stream, from, { host, slot, declined })
      })
    const work: AgentJobs['work'] = (queue: string | Contract, handler: unknown, options = {}) =>
      startWorker(() => slot.open(), workTerms(queue, handler, options))
    const health = async () =>
      isBrokerAddress(host.settings.jobs.at ?? '') ? await (await slot.open()).health() : []
    return { members: { jobs: { ...forwardTo(slot, methods), work } }, health, declined }
  },
  open: async (host, { declined }) => (await import('./agent-jobs.ts')).openJobs(host, declined),
  control: async () => (await import('./control.ts')).jobControl,
  dashboardView: {
    title: 'Jobs',
    open: async (running, host) => (await import('./view/jobs-view.ts')).jobsView(running, host),
    isWanted: ({ settings: given }) => given.jobs.at !== undefined,
  },
  dashboard: {
    title: 'Jobs',
    tables: async (running, nameOf) => {
      await running.health()
      return await (await import('./job-tables.ts')).jobTables(running.overviews(), nameOf, running)
    },
    answer: async (running, about, text) =>
      await (await import('./asking-rows.ts')).answerJob(running, about, text),
  },
  commandGroups: { job: 'Durable jobs that stream, can be cancelled and survive restarts' },
  commands: {
    'job submit': async () => (await import('./commands/submit.ts')).jobSubmit,
    'job list': async () => (await import('./commands/list.ts')).jobList,
    'job queues': async () => (await import('./commands/queues.ts')).jobQueues,
    'job show': async () => (await import('./commands/show.ts')).jobShow,
    'job export': async () => (await import('./commands/export.ts')).jobExport,
    'job watch': async () => (await import('./commands/watch.ts')).jobWatch,
    'job send': async () => (await import('./commands/send.ts')).jobSend,
    'job answer': async () => (await import('./commands/answer.ts')).jobAnswer,
    'job cancel': async () => (await import('./commands/change.ts')).jobCancel,
    'job retry': async () => (await import('./commands/change.ts')).jobRetry,
    'job delete': async () => (await import('./commands/delete.ts')).jobDelete,
    'job pause': async () => (await import('./commands/pause.ts')).jobPause,
    'job resume': async () => (await import('./commands/pause.ts')).jobResume,
    'job limit': async () => (await import('./commands/limit.ts')).jobLimit,
    work: async () => (await import('./commands/work.ts')).work,
  },
  completions: {
    queues: {
      placeholder: 'QUEUE',
      names: async (agent) =>
        (await agent.call('job-queues', hurried)).queues.map(({ queue }) => queue),
    },
    jobs: {
      placeholder: 'JOB',
      names: async (agent) => (await agent.call('job-list', hurried)).jobs.map(({ id }) => id),
    },
  },
}
