// Jobs in a broker. A job is confirmed when it is submitted, and half of them wait until the trouble is over.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Job } from '@myelin/node'
import type { Cell } from './cell.ts'
import type { Scene } from './row.ts'
import { addressWithLogin, type Troubled } from './troubled.ts'

export async function jobsScene(cell: Cell, server: Troubled): Promise<Scene> {
  const jobs = { at: addressWithLogin(cell, server), keyFile: join(cell.folder, 'jobs.key') }
  writeFileSync(jobs.keyFile, '5e'.repeat(32))
  const submitter = await cell.agent('submitter', { jobs })
  const worker = await cell.agent('worker', { jobs })
  await worker.join(await submitter.invite({ roles: ['worker'] }))
  const { promise: over, resolve: release } = Promise.withResolvers<void>()
  await worker.jobs.work<string>('held', ({ input }) => over.then(() => input)).ready
  await worker.jobs.work<string>('quick', ({ input }) => input, { concurrency: 16 }).ready
  const done = new Set<string>()
  let count = 0
  const follow = async (id: string, job: Job) => {
    if ((await job.result()) === id) done.add(id)
  }
  return {
    ...server,
    work: async (id) => {
      const job = await submitter.jobs.submit(count++ % 2 === 0 ? 'quick' : 'held', id)
      follow(id, job).catch((error: Error) => cell.hear(`error: ${error.message}`))
    },
    missing: (ids) => {
      release()
      return ids.filter((id) => !done.has(id))
    },
  }
}
