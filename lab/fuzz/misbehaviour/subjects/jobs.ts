// The agent keeps jobs, and has a worker that serves its peers. Liars submit, work and keep. Members may
// do anything with the jobs that they know of, so only the others are told of the job that has to wait.

import assert from 'node:assert/strict'
import { emptyBytes } from '@myelin/base'
import { Jobs } from '../../../../features/jobs/src/feature/agent-jobs.ts'
import { around } from '../around.ts'
import { type Known, lieAsKeeper, lieAsSubmitter, lieAsWorker } from '../job-liars.ts'
import type { Liar } from '../scene.ts'
import { checkMs, type OpenSubject } from '../subject.ts'

const patient = { timeoutMs: checkMs }

export const openJobs: OpenSubject = async (scene) => {
  const { ann, ben, insider, outsider, observer } = scene.cast
  const { twister, wiretap } = scene
  const at = scene.agent.id
  const keepers = new Set<Jobs>()
  {
    using _ = around(Jobs.prototype, 'queues', (jobs, given, queues) => {
      keepers.add(jobs)
      return queues(...given)
    })
    for (const { jobs } of [insider, outsider, observer]) await jobs.queues()
  }
  scene.opened.use(
    around(Jobs.prototype, 'accept', (jobs, [stream, from], accept) =>
      keepers.has(jobs) && wiretap.isLying ? lieAsKeeper(scene, stream) : accept(stream, from),
    ),
  )
  wiretap.add('mesh-jobs', emptyBytes)
  twister.words.push('chores')
  ben.jobs.work('honest', ({ input }) => input, { at })
  const done = await scene.agent.jobs.submit('honest', 'first')
  await done.result(patient)
  const waiting = await scene.agent.jobs.submit('guarded', 'second')
  const chores = [done.id]
  const knownTo = ({ agent }: Liar): Known =>
    scene.isMember(agent.id)
      ? { queues: ['chores'], ids: [done.id, ...chores.slice(-4)], spared: done.id }
      : { queues: ['chores', 'guarded'], ids: [done.id, waiting.id] }
  return {
    generators: [
      {
        target: 'stream myelin-job-submit',
        weight: 8,
        send: (liar) => lieAsSubmitter(scene, liar, knownTo(liar)),
      },
      {
        target: 'stream myelin-job-work',
        weight: 8,
        send: (liar) => lieAsWorker(scene, liar, knownTo(liar)),
      },
      // This makes the worker of the agent call the liar as its keeper.
      {
        target: 'message mesh-jobs',
        weight: 2,
        send: ({ agent }) => agent.fabric.tell(at, 'mesh-jobs', emptyBytes, {}),
      },
    ],
    start: async () => {
      const worker = scene.agent.jobs.work(
        'errands',
        async function* ({ from, input, save, step }) {
          if (!scene.isMember(from)) scene.find('a worker runs the job of a peer without the right')
          yield* [input, input]
          await save(input)
          return await step('a', () => input)
        },
      )
      await worker.ready
    },
    work: async () => {
      const job = await ann.jobs.submit('chores', 'third', { at, backoffMs: 10 })
      chores.push(job.id)
      for await (const _ of job.events({ signal: AbortSignal.timeout(checkMs) }));
    },
    check: async () => {
      const { jobs } = scene.agent
      const { value, worker } = await (await jobs.get(done.id)).signedResult(patient)
      assert.deepEqual([value, worker], ['first', ben.id], 'the result of a job has changed')
      const { state, attempt } = await (await jobs.get(waiting.id)).status()
      assert.deepEqual([state, attempt], ['waiting', 0], 'a job was changed without the right')
      await jobs.list({ limit: 1000 })
      const fresh = [ann.jobs.submit('honest', 1, { at }), ann.jobs.submit('errands', 1)]
      for (const job of await Promise.all(fresh)) assert.equal(await job.result(patient), 1)
    },
  }
}
