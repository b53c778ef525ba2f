// A keeper without room, the largest values, and long queues.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { noSmallDisk, smallDisk } from '@myelin/fixtures/agents/small-disk'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { eventually } from '@myelin/testkit'

const noise = (length: number) => new Uint8Array(randomBytes(length))

for (const where of ['in the keeper', 'in a peer'])
  test(`on a full disk nothing is confirmed or lost, with a worker ${where}`, {
    skip: noSmallDisk,
  }, async (t) => {
    const { boot, guestOf } = scene(t)
    const disk = smallDisk(t, '16m')
    const keeper = await boot('hub', { home: join(disk.path, 'hub') })
    const hand = where === 'in a peer' ? await guestOf(keeper, 'hand') : keeper
    const { promise: full, resolve } = Promise.withResolvers<void>()
    const large = noise(900_000)
    hand.jobs.work('work', async function* ({ input, attempt }) {
      yield 'before'
      await full
      yield large
      return [input, attempt]
    })
    const [running, waiting] = [
      await keeper.jobs.submit('work', 1),
      await keeper.jobs.submit('work', 2),
    ]
    const parts = running.parts()
    await parts.next()
    disk.fill()
    await assert.rejects(keeper.jobs.submit('work', noise(2e6)), {
      code: 'JOB_STORE',
      message: /full/,
    })
    resolve()
    await assert.rejects(running.result({ timeoutMs: 1000 }), { code: 'JOB_TIMEOUT' })
    assert.ok(
      (await keeper.features.health()).some(
        ({ state, says }) => state === 'fault' && /jobs/.test(says),
      ),
    )
    disk.free()
    assert.deepEqual(await Array.fromAsync(parts), [large])
    assert.deepEqual(
      [await running.result(), await waiting.result()],
      [
        [1, 1],
        [2, 1],
      ],
    )
    assert.equal((await keeper.jobs.list()).length, 2)
    await eventually(async () =>
      (await keeper.features.health()).every(({ state }) => state === 'ok'),
    )
  })

test('a keeper refuses new jobs at its limit, and finishes those that it has', async (t) => {
  const { jobs } = await scene(t).bootAtHome('solo', { jobs: { bytesMax: 2 ** 20 } })
  const job = await jobs.submit('work', noise(600_000))
  await assert.rejects(jobs.submit('work', noise(600_000)), {
    code: 'JOB_FULL',
    message: /jobs.bytesMax/,
  })
  jobs.work('work', ({ input }) => input)
  assert.equal(((await job.result()) as Uint8Array).length, 600_000)
})

test('a damaged file is named, and left as it is', async (t) => {
  const { bootAtHome, folder } = scene(t)
  await (await bootAtHome('solo')).close()
  writeFileSync(join(folder, 'solo', 'jobs.sqlite'), noise(8192))
  const { jobs, features } = await bootAtHome('solo')
  await assert.rejects(jobs.submit('work'), {
    code: 'JOB_STORE',
    message: /jobs.sqlite cannot be opened/,
  })
  assert.ok((await features.health()).some(({ state }) => state === 'fault'))
})

test('the largest values pass between three agents, several at once', async (t) => {
  const { bootAtHome, guestOf } = scene(t)
  const keeper = await bootAtHome('hub', { listen: ['/ip4/127.0.0.1/tcp/0'] })
  const jobs = { at: keeper.id }
  const [boss, hand] = [
    await guestOf(keeper, 'boss', { jobs }),
    await guestOf(keeper, 'hand', { jobs }),
  ]
  const [input, saved, part] = [noise(2 ** 23 - 5), noise(2 ** 22 - 5), noise(2 ** 20 - 5)]
  hand.jobs.work(
    'large',
    async function* ({ input, checkpoint, save }) {
      if (checkpoint === undefined) throw await save(saved)
      yield* [part, part, part]
      return input
    },
    { concurrency: 3 },
  )
  const run = async () => {
    const job = await boss.jobs.submit('large', input, { backoffMs: 0 })
    assert.deepEqual([await Array.fromAsync(job), await job.result()], [[part, part, part], input])
  }
  await Promise.all([run(), run(), run(), run()])
})

test('a list finds the newest jobs of a long queue, also behind many others', async (t) => {
  const { jobs } = await scene(t).boot('solo')
  const fill = (queue: string) =>
    Promise.all(Array.from({ length: 20_001 }, () => jobs.submit(queue)))
  for (const [queue, submitted] of Object.entries({
    old: await fill('old'),
    new: await fill('new'),
  })) {
    const ids = submitted.map(({ id }) => id).reverse()
    const list = async (before?: string) =>
      (await jobs.list({ queue, limit: 2, before })).map(({ id }) => id)
    assert.deepEqual([await list(), await list(ids[19_999])], [ids.slice(0, 2), ids.slice(20_000)])
  }
})
