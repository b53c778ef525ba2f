// Code that changes under running workflows: misfits, versions, and the replay of an exported job.

import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { contract } from '@myelin/base/contracts'
import { replayJob } from '@myelin/jobs'
import type { Job, NodeAgent, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { z } from 'zod'
import { asleep, type Cases, hasSteps, range } from './cases.ts'

const changeOf = (job: Job) =>
  eventually(async () => (await job.waits()).find(({ name }) => name.includes('changed code')), {
    what: 'the question about changed code',
  })

const paying = (name: string, paid: string[]) => async (job: RunningJob) => {
  await job.step(name, () => paid.push(name))
  await job.receive('delivered', { from: [job.submitter] })
  return name
}

/** A job has paid under the name "pay", and sleeps. Then its worker is replaced. */
async function renamed(jobs: NodeAgent['jobs'], hand: NodeAgent) {
  const paid: string[] = []
  const old = hand.jobs.work('q', paying('pay', paid))
  const job = await jobs.submit('q', 0, { attempts: 1 })
  await asleep(job)
  await old.close()
  const worker = hand.jobs.work('q', paying('charge', paid))
  await job.send('delivered')
  return { job, paid, worker }
}

async function served(jobs: NodeAgent['jobs'], count: number): Promise<void> {
  const has = async () => (await jobs.queues()).find(({ queue }) => queue === 'q')?.workers.length
  await eventually(async () => (await has()) === count, { what: `${count} workers` })
}

export const deployCases: Cases = {
  'a job whose code has changed waits for a worker that fits': async ({ jobs, hand, manager }) => {
    const { job, paid, worker } = await renamed(jobs, hand)
    assert.deepEqual((await changeOf(job)).choices, ['continue', 'fail'])
    await eventually(async () =>
      /wait because their code has changed/.test(JSON.stringify(await manager.health())),
    )
    await worker.close()
    hand.jobs.work('q', paying('pay', paid))
    assert.equal(await job.result(), 'pay')
    assert.deepEqual(paid, ['pay'])
  },

  'a person lets a job continue with changed code, or fail': async ({ jobs, manager }) => {
    for (const choice of ['continue', 'fail']) {
      // The worker's own agent may answer in every backend.
      const { job, paid, worker } = await renamed(jobs, manager)
      await (await manager.jobs.get(job.id)).answer(await changeOf(job), choice)
      if (choice === 'fail') await assert.rejects(job.result(), /its code has changed: .*"pay"/)
      else assert.equal(await job.result(), 'charge')
      assert.deepEqual(paid, choice === 'fail' ? ['pay'] : ['pay', 'charge'])
      await worker.close()
    }
  },

  'a renamed step that was cut off or has failed lets the job wait': async ({ jobs, hand }) => {
    for (const end of [() => new Promise(() => {}), () => assert.fail('a timeout')]) {
      const paid: string[] = []
      const old = hand.jobs.work('q', (job) =>
        job.step('pay', () => paid.push('pay') && end(), { backoffMs: 500 }),
      )
      const job = await jobs.submit('q')
      await eventually(() => paid.length)
      assert.equal((await job.status()).version, 1)
      await old.close({ drainMs: 0 })
      const changed = hand.jobs.work('q', (job) => job.step('charge', () => paid.push('charge')))
      await changeOf(job)
      await changed.close()
      await job.cancel()
      assert.ok(!paid.includes('charge'))
    }
  },

  'a changed question or a handler that ends early lets the job wait too': async ({
    jobs,
    hand,
  }) => {
    const asking = (question: string) => async (job: RunningJob) => {
      await job.receive('approve', { question, from: [job.submitter] })
      await job.receive('end', { from: [job.submitter] })
      return question
    }
    let worker = hand.jobs.work('q', asking('10 euros?'))
    const job = await jobs.submit('q', 0, { attempts: 1 })
    await job.answer(await eventually(async () => (await job.waits())[0]), 'yes')
    await hasSteps(job, 1)
    await asleep(job)
    await worker.close()
    await job.send('end')
    for (const [handler, says] of [
      [asking('90 euros?'), /answers another question/],
      [() => 'nothing', /has returned without coming to/],
    ] as const) {
      worker = hand.jobs.work('q', handler)
      await eventually(async () => says.test(`${(await changeOf(job)).question}`))
      await asleep(job)
      await worker.close()
    }
    hand.jobs.work('q', asking('10 euros?'))
    assert.equal(await job.result(), '10 euros?')
  },

  'parallel branches and a further branch fit': async ({ jobs, hand }) => {
    const ran: string[] = []
    const branch = async ({ step }: RunningJob, name: string, fails: number) => {
      for (const at of range(3))
        await step(
          `${name} ${at}`,
          () => (at === fails ? assert.fail() : ran.push(`${name} ${at}`)),
          {
            attempts: 1,
          },
        )
    }
    const worker = hand.jobs.work('q', (job) =>
      Promise.all([job.step('late', () => setTimeout(200)), branch(job, 'b', 3)]).then(() =>
        assert.fail(),
      ),
    )
    const job = await jobs.submit('q', 0, { attempts: 1 })
    await assert.rejects(job.result(), { code: 'JOB_DEAD' })
    await worker.close()
    const fixed = (job: RunningJob) =>
      Promise.all([branch(job, 'c', 3), job.step('late', () => 0), branch(job, 'b', 3)])
    let starts = 0
    hand.jobs.work('q', (job) => ++starts && fixed(job))
    await job.retry()
    await job.result()
    // A misfit would have started it again.
    assert.equal(starts, 1)
    assert.deepEqual(ran, ['b 0', 'b 1', 'b 2', 'c 0', 'c 1', 'c 2'])
  },

  'old jobs stay with their version, and new ones go to the highest': async ({
    jobs,
    hand,
    worker,
  }) => {
    const paid: string[] = []
    const submit = (at: number) => jobs.submit('q', at, at % 2 ? { affinity: `key ${at}` } : {})
    const deliver = (all: Job[]) =>
      Promise.all(all.map((job) => job.send('delivered').then(() => job.result())))
    const first = hand.jobs.work('q', paying('v1', paid), { concurrency: 4 })
    const old = await Promise.all(range(6).map(submit))
    for (const job of old) await asleep(job)
    const second = (await worker()).jobs.work('q', paying('v2', paid), { version: 2 })
    await served(jobs, 2)
    const fresh = await Promise.all(range(6).map(submit))
    for (const job of fresh) await asleep(job)
    assert.equal((await jobs.list({ queue: 'q', version: 1 })).length, 6)
    const [late, ...early] = old as [Job, ...Job[]]
    assert.deepEqual(await deliver([...early, ...fresh.slice(1)]), [
      ...Array(5).fill('v1'),
      ...Array(5).fill('v2'),
    ])
    await first.close()
    await late.send('delivered')
    await assert.rejects(
      late.result({ timeoutMs: 500 }),
      /no worker serves the queue "q" in version 1/,
    )
    assert.deepEqual(
      (await jobs.list({ version: 1 })).map(({ id }) => id),
      [late.id],
    )
    hand.jobs.work('q', paying('v1', paid))
    assert.equal(await late.result(), 'v1')
    // After a rollback, the first version takes new jobs again, and leaves those of the second.
    await second.close()
    await fresh[0]?.send('delivered')
    assert.deepEqual(await deliver([await submit(0), await submit(1)]), ['v1', 'v1'])
    assert.partialDeepStrictEqual(await fresh[0]?.status(), {
      state: 'waiting',
      version: 2,
      workers: 0,
    })
    assert.equal(paid.length, 14)
  },

  'no lower version takes a job that is submitted when a higher one is ready': async ({
    jobs,
    hand,
    worker,
  }) => {
    const other = await worker()
    for (const queue of range(4).map((at) => `q${at}`)) {
      hand.jobs.work(queue, () => 1)
      await (await jobs.submit(queue)).result()
      await (queue < 'q2' ? hand : other).jobs.work(queue, () => 2, { version: 2 }).ready
      assert.equal(await (await jobs.submit(queue)).result(), 2)
    }
  },

  'a job that has only opened a wait keeps its version when messages come': async ({
    jobs,
    hand,
    manager,
  }) => {
    const waiting = (name: string) => (job: RunningJob) =>
      job.receive(name, { from: [job.submitter] }).then(() => name)
    const first = hand.jobs.work('q', waiting('v1'))
    const job = await jobs.submit('q')
    await asleep(job)
    await first.close()
    await manager.jobs.work('q', waiting('v2'), { version: 2 }).ready
    for (const type of ['other', 'other', 'v1']) await job.send(type)
    assert.equal((await job.status()).version, 1)
    const says = 'jobs of "q" wait for a worker of version 1'
    await eventually(async () =>
      JSON.stringify(await manager.health()).includes(says.replaceAll('"', '\\"')),
    )
    hand.jobs.work('q', waiting('v1'))
    assert.equal(await job.result(), 'v1')
  },

  'calls after a checkpoint are checked, and those before it may be left out': async ({
    jobs,
    hand,
  }) => {
    const paid: string[] = []
    const saving = (name: string, skips: boolean) => async (job: RunningJob) => {
      if (!skips || job.checkpoint === undefined) {
        await job.step(name, () => paid.push(name))
        await job.save(1)
      }
      await job.receive('delivered', { from: [job.submitter] })
    }
    const options = { keepRunsMs: 0 } as const
    const old = hand.jobs.work('q', saving('pay', true), options)
    const job = await jobs.submit('q')
    await asleep(job)
    await old.close()
    const changed = hand.jobs.work('q', saving('charge', false), options)
    await job.send('delivered')
    await changeOf(job)
    await changed.close()
    hand.jobs.work('q', saving('pay', true), options)
    await job.result()
    assert.deepEqual(paid, ['pay'])
  },

  'a step after the first checkpoint is checked, although no call came before it': async ({
    jobs,
    hand,
  }) => {
    const paid: string[] = []
    const saving = (name: string) => async (job: RunningJob) => {
      if (job.checkpoint === undefined) await job.save(1)
      return await paying(name, paid)(job)
    }
    const old = hand.jobs.work('q', saving('pay'))
    const job = await jobs.submit('q')
    await asleep(job)
    await old.close()
    hand.jobs.work('q', saving('charge'))
    await job.send('delivered')
    await changeOf(job)
    assert.deepEqual(paid, ['pay'])
  },

  'a stricter contract of a child that has ended lets its parent wait': async ({ jobs, hand }) => {
    const parent = (output: z.ZodType) => async (job: RunningJob) => {
      await job.child('read', contract({ name: 'leaf', output }), undefined)
      await job.receive('delivered', { from: [job.submitter] })
    }
    hand.jobs.work('leaf', () => 1)
    const old = hand.jobs.work('q', parent(z.number()))
    const job = await jobs.submit('q')
    await eventually(async () => (await job.status()).sleep?.messages.length)
    await old.close()
    const strict = hand.jobs.work('q', parent(z.string()))
    await job.send('delivered')
    assert.match(`${(await changeOf(job)).question}`, /has refused the job .* contract/)
    await strict.close()
    hand.jobs.work('q', parent(z.number()))
    await job.result()
  },

  'an exported job replays against code that fits, and runs no step': async ({ jobs, hand }) => {
    const paid: string[] = []
    const flow =
      (name: string, question: string, choices = ['yes', 'no']) =>
      async (job: RunningJob<number>) => {
        const doubled = await job.child<number>('double', 'leaf', job.input)
        await job.receive('approve', {
          question: `${question} ${doubled}`,
          choices,
          from: [job.submitter],
        })
        return await paying(name, paid)(job)
      }
    hand.jobs.work<number>('leaf', ({ input }) => 2 * input)
    hand.jobs.work('q', flow('pay', 'Pay'))
    const job = await jobs.submit('q', 21)
    const fresh = await job.export()
    await job.answer(await eventually(async () => (await job.waits())[0]), 'yes')
    await hasSteps(job, 3)
    await asleep(job)
    const sleeping = await job.export()
    await job.send('delivered')
    await job.result()
    for (const exported of [fresh, sleeping, await job.export()])
      await replayJob('q', flow('pay', 'Pay'), exported)
    const refusal = (message: RegExp) => ({ code: 'JOB_CONFLICT', message })
    await assert.rejects(
      replayJob('q', flow('charge', 'Pay'), sleeping),
      refusal(/"charge".*"pay"/),
    )
    for (const sleeper of [
      (job: RunningJob) => job.receive('delivered', { from: [job.submitter] }),
      (job: RunningJob) => job.retryAfter(1000),
    ])
      await assert.rejects(replayJob('q', sleeper, sleeping), refusal(/goes to sleep .*"pay"/))
    await assert.rejects(
      replayJob('q', flow('pay', 'Pay', ['approve', 'reject']), sleeping),
      refusal(/none of the choices/),
    )
    await assert.rejects(replayJob('q', flow('pay', 'Give'), sleeping), refusal(/another question/))
    await assert.rejects(
      replayJob('q', () => 1, sleeping),
      refusal(/has returned without/),
    )
    await assert.rejects(
      replayJob('q', () => assert.fail('a slip'), sleeping),
      refusal(/a slip/),
    )
    await assert.rejects(
      replayJob('other', () => 1, sleeping),
      { code: 'JOB_INPUT' },
    )
    await assert.rejects(
      replayJob('q', () => 1, '{}'),
      { code: 'JOB_INPUT' },
    )
    assert.deepEqual(paid, ['pay'])
  },
}
