// Steps, waits and children in the queues that an agent keeps: the suite, and who may do what.

import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { systemRandom as random, systemClock } from '@myelin/base/system'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { AgentKeys } from '@myelin/identity'
import { Refusal, type RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { changeAll } from '../../src/feature/change-all.ts'
import { jobs as jobsFeature } from '../../src/feature/index.ts'
import { restoreJobs } from '../../src/feature/restored-jobs.ts'
import { JournalCalls } from '../../src/keeper/journal-calls.ts'
import { KeptRuns } from '../../src/kept-runs.ts'
import { keptCallsMin } from '../../src/limits.ts'
import { taskDigest } from '../../src/result-proof.ts'
import { signingInTurns } from '../../src/result-signing.ts'
import { noteEntry } from '../../src/steps/notes.ts'
import { signMessage } from '../../src/steps/signed-message.ts'
import { encodeValue } from '../../src/values.ts'
import { asleep, hasSteps, range } from './cases.ts'
import { keeperCast, workflowSuite } from './suite.ts'

const slow = { tags: ['slow'] }

workflowSuite('SQLite', keeperCast, slow)

test('a job in a file of an earlier format takes steps and messages', slow, async (t) => {
  const toFormat3 = 'DROP TABLE name; PRAGMA user_version = 3'
  const toFormat2 = `${toFormat3}; ALTER TABLE job DROP journal; DROP TABLE journal; DROP TABLE rate; DROP TABLE ordering;
    PRAGMA user_version = 2`
  const toFormat1 = `${toFormat2}; DROP INDEX job_turn; DROP INDEX job_age; DROP TABLE paused;
    ALTER TABLE job DROP waiting_lane; ALTER TABLE job DROP history;
    CREATE INDEX job_turn ON job (state, queue); PRAGMA user_version = 1`
  for (const sql of [toFormat1, toFormat2, toFormat3, 'PRAGMA user_version = 4']) {
    const { bootAtHome, folder } = scene(t)
    const before = await bootAtHome('solo')
    const { id } = await before.jobs.submit('q', 7)
    await before.close()
    const file = new DatabaseSync(join(folder, 'solo', 'jobs.sqlite'))
    for (const table of ['job', 'input', 'checkpoint', 'result', 'part', 'journal', 'name', 'rate'])
      file.exec(`ALTER TABLE ${table} DROP COLUMN checksum`)
    file.exec(`DROP TABLE lost; ${sql}`)
    file.close()
    const { jobs } = await bootAtHome('solo')
    jobs.work('q', ({ receive, step, input }) => receive('go').then(() => step('a', () => input)))
    const job = await jobs.get(id)
    await job.send('go')
    assert.equal(await job.result(), 7)
  }
})

async function approveTwice({ receive }: RunningJob): Promise<void> {
  for (const name of ['first', 'second']) await receive(name, { type: 'approval' })
}

test('an approval that was written into the store does not count', slow, async (t) => {
  const stranger = AgentKeys.generate(random)
  const signer = { random, sign: signingInTurns(stranger, systemClock) }
  const content = { type: 'approval', value: encodeValue('message', 'yes') }
  // Each message follows the note about its sender.
  const second = 'WHERE seq = 1 AND number = 3'
  const copyOf = (row: string) =>
    `UPDATE journal SET name = 'approval', data = (SELECT data FROM journal WHERE ${row}) ${second}`
  const forgeries: Record<string, [steps: number, sql: string]> = {
    'a copy': [1, copyOf('seq = 1 AND number = 1')],
    'another type': [1, copyOf('seq = 1 AND number = 3')],
    'another job': [1, copyOf('seq = 2 AND number = 1')],
    'another input': [0, `UPDATE input SET value = x'02'`],
    'another submitter': [
      1,
      `UPDATE job SET submitter = '${stranger.agent}'; UPDATE journal SET name = 'approval', data = x'SIGNED' ${second}`,
    ],
  }
  for (const [name, [steps, sql]] of Object.entries(forgeries)) {
    const { bootAtHome, folder } = scene(t)
    const before = await bootAtHome('solo')
    const [job, other] = [await before.jobs.submit('q', 1), await before.jobs.submit('q', 1)]
    for (const type of ['approval', 'remark']) await job.send(type, 'yes')
    await other.send('approval', 'yes')
    await before.close()
    const { data } = await signMessage(
      { id: job.id, task: taskDigest('q', encodeValue('input', 1)) },
      content,
      signer,
    )
    const file = new DatabaseSync(join(folder, 'solo', 'jobs.sqlite'))
    file.exec(sql.replace('SIGNED', Buffer.from(data).toString('hex')))
    file.exec('UPDATE journal SET checksum = NULL; UPDATE input SET checksum = NULL')
    file.close()
    const { jobs } = await bootAtHome('solo')
    jobs.work('q', approveTwice)
    const again = await jobs.get(job.id)
    await eventually(async () => /delayed|done/.test((await again.status()).state))
    assert.equal((await again.status()).steps, steps, name)
  }
})

test('a store that shows another question gets no answer to the true one', slow, async (t) => {
  const { bootAtHome, folder } = scene(t)
  const paying = ({ receive }: RunningJob) => receive('pay', { question: '9000 euros' })
  const before = await bootAtHome('solo')
  before.jobs.work('q', paying)
  const { id } = await before.jobs.submit('q')
  await asleep(await before.jobs.get(id))
  await before.close()
  const question = encodeValue('question', '10 euros')
  const { data } = noteEntry('ask', 'pay', { type: 'pay', question, from: undefined })
  const file = new DatabaseSync(join(folder, 'solo', 'jobs.sqlite'))
  file.prepare('UPDATE journal SET data = ?, checksum = NULL').run(data)
  file.close()
  const { jobs } = await bootAtHome('solo')
  const job = await jobs.get(id)
  for (const wait of await job.waits()) await job.answer(wait, 'yes')
  assert.equal((await job.history()).length, 2)
  jobs.work('q', paying)
  await asleep(job)
  assert.partialDeepStrictEqual(await job.waits(), [{ question: '9000 euros' }])
})

test('a run in memory does not outlast the right of its approver', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const boss = await guestOf(keeper, 'boss')
  keeper.jobs.work('q', async (job) => {
    for (const at of range(keptCallsMin)) await job.step(`${at}`, () => at)
    await approveTwice(job)
  })
  const job = await keeper.jobs.submit('q', 0, { attempts: 1 })
  await (await boss.jobs.get(job.id, { at: keeper.id })).send('approval')
  await hasSteps(job, keptCallsMin + 1)
  await asleep(job)
  await keeper.trust.remove(boss.id)
  await job.send('approval')
  await assert.rejects(job.result(), /"first" cannot be replayed/)
})

test('a loop hears a message that comes after a restart of its keeper', slow, async (t) => {
  const { bootAtHome, guestOf } = scene(t)
  const keeper = await bootAtHome('hub')
  const hand = await guestOf(keeper, 'hand')
  let starts = 0
  const handler = async ({ step, receive }: RunningJob) => {
    let isStopped = !++starts
    void receive('stop').then(() => (isStopped = true))
    for (let turn = 0; !isStopped; turn += 1) await step(`${turn}`, () => setTimeout(10))
  }
  hand.jobs.work('q', handler, { at: keeper.id })
  const first = await keeper.jobs.submit('q')
  await eventually(async () => (await first.status()).steps > 2)
  await keeper.close()
  const job = await (await bootAtHome('hub')).jobs.get(first.id)
  await job.send('stop')
  await job.result()
  assert.equal(starts, 1)
})

test(
  'a run that waits for its last step does not ask its keeper again and again',
  slow,
  async (t) => {
    const news = t.mock.method(JournalCalls.prototype, 'news')
    const { jobs } = await scene(t).boot('solo')
    jobs.work('q', async ({ step, sleep }) => {
      void [sleep('nap', 10), step('long', () => setTimeout(300))]
      await step('short', () => 1)
      throw new Refusal('no')
    })
    await assert.rejects((await jobs.submit('q')).result())
    assert.ok(news.mock.callCount() < 10, `${news.mock.callCount()} calls`)
  },
)

test('a run in memory counts the results that it has stored itself', slow, async (t) => {
  const add = t.mock.method(KeptRuns.prototype, 'add')
  const { jobs } = await scene(t).boot('solo')
  jobs.work('q', async ({ step, receive }) => {
    for (const at of range(keptCallsMin)) await step(`${at}`, () => new Uint8Array(1000))
    await receive('go')
  })
  await asleep(await jobs.submit('q'))
  assert.ok(Number(add.mock.calls[0]?.arguments[1].bytes) > 1000 * keptCallsMin)
})

test('a keeper cannot approve by naming itself the submitter', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const hand = await boot('hand')
  const keeper = await guestOf(hand, 'hub', { roles: ['coordinator'] })
  hand.jobs.work('q', ({ receive }) => receive('approval'), { at: keeper.id })
  // The worker cannot tell this from the job of another agent whose row the keeper has changed.
  const job = await keeper.jobs.submit('q')
  await job.send('approval', 'yes')
  await eventually(async () =>
    /does not accept.*add-role approver/.test(`${(await job.status()).error}`),
  )
})

test('a restore runs no child again whose end its parent has in the original', slow, async (t) => {
  const { bootAtHome, folder } = scene(t)
  const [original, backup] = [join(folder, 'solo'), join(folder, 'backup')]
  const first = await bootAtHome('solo')
  first.jobs.work('q', ({ child }) => Promise.all([child('a', 'middle'), child('b', 'unwanted')]))
  first.jobs.work('middle', ({ child }) => child('a', 'leaf'))
  await first.jobs.submit('q')
  await eventually(async () => (await first.jobs.list({ state: 'delayed' })).length === 2)
  await first.close()
  cpSync(original, backup, { recursive: true })
  const second = await bootAtHome('solo')
  second.jobs.work('leaf', () => 7)
  second.jobs.work('middle', ({ child }) => child('a', 'leaf'))
  await eventually(async () => (await second.jobs.list({ state: 'done' })).length === 2)
  await second.jobs.delete({ state: 'done' })
  await second.jobs.delete({ queue: 'unwanted', state: 'waiting' })
  await second.close()
  await restoreJobs({ folder: backup, original, holdJobs: () => {} } as never)
  const { jobs } = await bootAtHome('backup')
  const cancelled = await jobs.list({ state: 'cancelled' })
  assert.deepEqual(cancelled.map(({ queue }) => queue).toSorted(), ['leaf', 'middle', 'unwanted'])
  jobs.work('q', ({ child }) =>
    Promise.all([child('a', 'middle'), child('b', 'unwanted').catch(({ code }) => code)]),
  )
  const [parent] = await jobs.list({ queue: 'q' })
  assert.deepEqual(await (await jobs.get(`${parent?.id}`)).result(), [7, 'JOB_CANCELLED'])
})

test('a restore keeps a later job that has not ended, and holds it', slow, async (t) => {
  const { bootAtHome, folder } = scene(t)
  const [original, backup] = [join(folder, 'solo'), join(folder, 'backup')]
  const first = await bootAtHome('solo')
  await first.jobs.submit('other')
  await first.close()
  cpSync(original, backup, { recursive: true })
  const charge = t.mock.fn(() => 'paid')
  const work = ({ jobs }: typeof first) =>
    jobs.work('q', async (job) => {
      await job.step('charge', charge)
      return [job.input, (await job.receive('go'))?.value]
    })
  const second = await bootAtHome('solo')
  work(second)
  const input = 'x'.repeat(300_000)
  const job = await second.jobs.submit('q', input, { idempotencyKey: 'order' })
  await eventually(async () => (await job.status()).sleep)
  await second.close()
  const holdJobs = t.mock.fn()
  await restoreJobs({ folder: backup, original, holdJobs } as never)
  assert.equal(holdJobs.mock.callCount(), 1)
  const restored = await bootAtHome('backup')
  work(restored)
  const again = await restored.jobs.submit('q', input, { idempotencyKey: 'order' })
  await again.send('go', 1)
  assert.deepEqual([await again.result(), charge.mock.callCount()], [[input, 1], 1])
})

test('a retry of all dead jobs runs no child whose parent has gone on', slow, async (t) => {
  const agent = await scene(t).boot('solo')
  const { jobs } = agent
  jobs.work('leaf', () => Promise.reject(new Refusal('no')))
  jobs.work('q', ({ child }) => child('a', 'leaf').catch(() => 'another way'))
  await (await jobs.submit('q')).result()
  await assert.rejects((await jobs.submit('leaf')).result())
  assert.equal(await changeAll(await agent.features.open(jobsFeature), 'retry', {}), 1)
})

test('each replay checks the right of a sender again', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const [boss, outsider] = [
    await guestOf(keeper, 'boss'),
    await guestOf(keeper, 'other', { roles: ['coordinator'] }),
  ]
  const first = keeper.jobs.work('q', approveTwice)
  const job = await keeper.jobs.submit('q', 0, { attempts: 1 })
  await assert.rejects(outsider.jobs.get(job.id, { at: keeper.id }), { code: 'JOB_UNKNOWN' })
  await (await boss.jobs.get(job.id, { at: keeper.id })).send('approval')
  await hasSteps(job, 1)
  await asleep(job)
  await first.close()
  // The sender has no role at this worker, where the keeper could not approve either.
  const hand = await boot('hand')
  await keeper.join(await hand.invite({ roles: ['coordinator'] }), { roles: ['member'] })
  hand.jobs.work('q', approveTwice, { at: keeper.id })
  await job.send('approval')
  await assert.rejects(job.result(), /"first" cannot be replayed: .* does not accept/)
})

test('a child needs the right to submit of both its submitter and its worker', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const roles = {
    worker: { sends: ['myelin-job-work', 'mesh-*'], receives: ['mesh-*'] },
    narrow: { sends: ['myelin-job-submit'], receives: ['*'], resources: ['job/q'] },
  }
  const keeper = await boot('hub', { policy: roles })
  const boss = await guestOf(keeper, 'boss', { roles: ['narrow'], jobs: { at: keeper.id } })
  const hand = await guestOf(keeper, 'hand', { roles: ['worker'] })
  const handler = ({ child }: RunningJob) => child('a', 'secret').catch(({ message }) => message)
  keeper.jobs.work('q', handler)
  hand.jobs.work('other', handler)
  assert.match(
    await (await boss.jobs.submit<string>('q')).result(),
    /no role of the job's submitter/,
  )
  assert.match(
    await (await keeper.jobs.submit<string>('other')).result(),
    /no role of the job's worker/,
  )
  assert.deepEqual(await keeper.jobs.list({ queue: 'secret' }), [])
})

test(
  'a job that is submitted right after a worker has closed is not given to it',
  slow,
  async (t) => {
    const { manager, hand } = await keeperCast(t)
    for (let round = 0; round < 5; round += 1) {
      const worker = hand.jobs.work(`q${round}`, () => 'done')
      await (await manager.jobs.submit(`q${round}`)).result()
      await worker.close()
      const job = await manager.jobs.submit(`q${round}`, 0, { attempts: 1 })
      assert.partialDeepStrictEqual(await job.status(), { state: 'waiting', attempt: 0 })
    }
  },
)
