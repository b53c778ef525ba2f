// Answers that name their wait, and the history of a job.

import assert from 'node:assert/strict'
import type { Job, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { asleep, type Cases, hasSteps, quickly, range } from './cases.ts'

const asked = (job: Job, name: string) =>
  eventually(async () => (await job.waits()).find((wait) => wait.name === name), { what: name })

async function approveAll({ receive, input, submitter }: RunningJob<string[]>) {
  const answers = []
  for (const name of input)
    answers.push((await receive(name, { type: 'approval', from: [submitter] }))?.value)
  return answers
}

export const answerCases: Cases = {
  'of answers that come together, one counts, and none reaches the next wait': async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('q', approveAll)
    const job = await jobs.submit('q', ['list files', 'drop database'])
    const first = await asked(job, 'list files')
    await assert.rejects(job.answer('drop database', 'early'), /is not open/)
    const all = await Promise.allSettled(range(5).map((at) => job.answer(first, at)))
    const refusals = all.flatMap((one) => (one.status === 'rejected' ? one.reason.code : []))
    assert.deepEqual(refusals, Array(4).fill('JOB_CONFLICT'))
    await asked(job, 'drop database')
    await assert.rejects(job.answer(first, 'late'), /has been answered by 12D3/)
    await job.answer('drop database', 'no')
    assert.deepEqual(await job.result(), [
      all.findIndex(({ status }) => status === 'fulfilled'),
      'no',
    ])
  },

  'an answer is refused behind a plain message that the worker has yet to take': async ({
    jobs,
    hand,
  }) => {
    const worker = hand.jobs.work('q', approveAll)
    const job = await jobs.submit('q', ['one', 'two'])
    await asleep(job)
    await worker.close()
    await job.send('approval', 'yes')
    await assert.rejects(job.answer('one', 'yes'), /has been answered/)
    assert.deepEqual(await job.waits(), [])
  },

  'a yes for one question does not count for another': async ({ jobs, hand }) => {
    const paying = (euros: number) =>
      hand.jobs.work('q', async ({ receive, submitter }) => {
        await receive('pay', { question: { euros }, from: [submitter] })
        await receive('end', { from: [submitter] })
      })
    let worker = paying(10)
    const job = await jobs.submit('q', 0, { attempts: 1 })
    const cheap = await asked(job, 'pay')
    assert.deepEqual(cheap.question, { euros: 10 })
    await asleep(job)
    await worker.close()
    await job.answer(cheap, 'yes')
    worker = paying(9000)
    assert.deepEqual((await asked(job, 'pay')).question, { euros: 9000 })
    await assert.rejects(job.answer(cheap, 'yes'), /asks something else/)
    await job.send('pay', 'yes')
    await eventually(async () =>
      /use answer in place of send/.test(`${(await job.status()).error}`),
    )
    assert.equal((await job.status()).steps, 0)
    await assert.rejects(job.answer('pay', 'yes'), { code: 'JOB_INPUT', message: /has a question/ })
    await job.answer(await asked(job, 'pay'), 'yes')
    await asked(job, 'end')
    await worker.close()
    paying(90_000)
    await job.send('end')
    const says = /"pay" cannot be replayed: its message answers another question/
    await eventually(async () => says.test(`${(await job.status()).error}`))
  },

  'a question is the same in any order of its fields, and another when it is asked anew': async ({
    jobs,
    hand,
  }) => {
    const asking = (question: object) =>
      hand.jobs.work('q', async ({ receive, submitter }) => {
        await receive('send', { question, from: [submitter] })
        await receive('end', { from: [submitter] })
      })
    const worker = asking({ to: 'ann', copy: true })
    const job = await jobs.submit('q', 0, { attempts: 1 })
    const before = await asked(job, 'send')
    await job.cancel()
    await job.retry({ from: 'send' })
    const after = await asked(job, 'send')
    await assert.rejects(job.answer(before, 'yes'), { code: 'JOB_CONFLICT' })
    await job.answer(after, 'yes')
    await asked(job, 'end')
    await worker.close()
    asking({ copy: true, to: 'ann' })
    await job.send('end')
    await job.result()
  },

  'an answer after the deadline, or of a sender that is not named, is refused': async ({
    jobs,
    hand,
  }) => {
    const worker = hand.jobs.work('q', ({ receive }) =>
      Promise.all([receive('soon', { timeoutMs: 1500 }), receive('other', { from: [hand.id] })]),
    )
    const job = await jobs.submit('q')
    await asleep(job)
    await worker.close()
    await assert.rejects(job.answer('other'), { code: 'JOB_FORBIDDEN' })
    await eventually(async () => (await job.status()).state === 'waiting')
    await assert.rejects(job.answer('soon'), /has timed out/)
  },

  'the history has steps, errors, waits, children and who has answered': async ({
    jobs,
    hand,
    submitter,
  }) => {
    const large = 'x'.repeat(5000)
    hand.jobs.work('leaf', () => large)
    hand.jobs.work('q', async ({ step, child, receive, sleep, submitter }) => {
      await step('draft', ({ attempt }) => (attempt > 1 ? large : assert.fail('busy')), {})
      await step('check', () => assert.fail(large), { attempts: 1 }).catch(() => {})
      await child('review', 'leaf')
      await receive('nobody', { timeoutMs: 0 })
      await receive('approve', { question: 'Publish?', from: [submitter] })
      await sleep('night', 3_600_000)
    })
    const job = await jobs.submit('q', 0, quickly)
    await job.answer(await asked(job, 'approve'), 'yes')
    await hasSteps(job, 5)
    await asleep(job)
    await job.send('remark', 7)
    const history = await job.history()
    const [{ id: child } = {}] = await jobs.list({ queue: 'leaf' })
    assert.partialDeepStrictEqual(history, [
      { kind: 'step', name: 'draft', state: 'done', failures: [{}] },
      { kind: 'step', name: 'check', state: 'failed' },
      { kind: 'child', name: 'review', state: 'done', child },
      { kind: 'wait', name: 'nobody', state: 'timed-out' },
      { kind: 'wait', state: 'done', question: 'Publish?', from: submitter.id, value: 'yes' },
      { kind: 'sleep', name: 'night', state: 'open' },
      { kind: 'message', name: 'remark', state: 'unread', from: submitter.id, value: 7 },
    ])
    const [draft, check, , , , night] = history
    assert.match(`${draft?.failures?.[0]?.error} ${check?.error}`, /busy.*"check" has failed.*xxx/)
    assert.equal(Number(night?.dueMs) - Number(night?.startedMs), 3_600_000)
    assert.ok(history.slice(0, 5).every(({ startedMs, endedMs = 0 }) => startedMs <= endedMs))
    assert.equal(draft?.value, undefined)
    const [first, , third] = await job.history({ withResults: true })
    assert.deepEqual([first?.value, third?.value], [large, large])
  },
}
