// Who gets whose jobs: several keepers, a mesh, and roles.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aborted, reaches, scene, served } from '@myelin/fixtures/jobs/job-scene'
import { defaultPolicy, type RoleRules } from '@myelin/guard'
import { eventually, verifies } from '@myelin/testkit'

test('a worker serves several keepers in turns, and never runs more than it may', async (t) => {
  verifies('R080')
  const { boot, guestOf } = scene(t)
  const hand = await boot('hand')
  const keepers = [hand, await guestOf(hand, 'a'), await guestOf(hand, 'b')]
  const submitAll = (count: number) =>
    Promise.all(
      keepers.flatMap(({ jobs }) =>
        Array.from({ length: count }, () => jobs.submit('work', 0, { attempts: 1 })),
      ),
    )
  const backlog = await submitAll(30)
  const [order, load] = [[] as string[], { now: 0, most: 0 }]
  const { promise: gate, resolve } = Promise.withResolvers<void>()
  hand.jobs.work(
    'work',
    async ({ from }) => {
      order.push(from)
      load.most = Math.max(load.most, ++load.now)
      await gate
      await new Promise(setImmediate)
      load.now -= 1
    },
    { concurrency: 2 },
  )
  for (const keeper of keepers) await served(keeper, 1)
  resolve()
  await Promise.all(backlog.map((job) => job.result()))
  for (const { id } of keepers)
    assert.ok(order.slice(0, 45).filter((from) => from === id).length >= 8, `${order}`)
  // All three may fill the free slots now. What they give in excess must not use up its only attempt.
  await Promise.all((await submitAll(2)).map((job) => job.result()))
  assert.deepEqual([load.most, order.length], [2, 96])
})

test('a worker finds the jobs of a member of its mesh with which it has no session', {
  tags: ['slow'],
}, async (t) => {
  const { boot } = scene(t)
  const start = (name: string) => boot(name, { mesh: { isOn: true } })
  const [door, boss, hand] = [await start('door'), await start('boss'), await start('hand')]
  for (const { trust, id } of [door, boss, hand])
    for (const { id: agent } of [door, boss, hand])
      if (agent !== id) trust.lend({ agent, roles: ['member'], source: 'mesh', addedMs: 0 })
  for (const agent of [boss, hand]) agent.mesh?.join(door.addresses)
  await eventually(() => hand.mesh?.member(boss.id)?.state === 'alive')
  hand.jobs.work('work', ({ from }) => from)
  await hand.disconnect(boss.id)
  assert.equal(await (await boss.jobs.submit('work')).result(), boss.id)
})

const policy = {
  member: defaultPolicy.member as RoleRules,
  painter: {
    sends: ['myelin-job-work', 'mesh-*'],
    receives: ['mesh-*'],
    resources: ['job/paint*'],
  },
  client: { sends: ['myelin-job-submit'], receives: [], resources: ['job/paint*'] },
  store: { sends: [], receives: ['myelin-job-submit'], resources: ['job/paint*'] },
  silent: { sends: ['myelin-job-work'], receives: [] },
}

test('roles decide on which queues a peer may work', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub', { policy })
  const [paint, pay] = [await keeper.jobs.submit('paint'), await keeper.jobs.submit('pay')]
  const painter = await guestOf(keeper, 'painter', { roles: ['painter'], jobs: { at: keeper.id } })
  const client = await guestOf(keeper, 'client', { roles: ['client'], jobs: { at: keeper.id } })
  for (const queue of ['paint', 'pay']) painter.jobs.work(queue, () => 'painter')
  client.jobs.work('pay', () => 'client')
  assert.equal(await paint.result(), 'painter')
  for (const agent of [painter, client])
    await eventually(async () =>
      (await agent.features.health()).some(({ says }) =>
        /"pay".*allows "myelin-job-work"/.test(says),
      ),
    )
  assert.equal((await pay.status()).attempt, 0)
  await assert.rejects(painter.jobs.submit('paint'), { code: 'JOB_FORBIDDEN' })
  await assert.rejects(client.jobs.submit('pay'), { code: 'JOB_FORBIDDEN' })
})

test('a submitter sees only its own jobs, unless it may manage', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub', { policy })
  const join = (name: string, role: string) =>
    guestOf(keeper, name, { roles: [role], jobs: { at: keeper.id } })
  const [ann, ben, admin] = [
    await join('ann', 'client'),
    await join('ben', 'client'),
    await join('admin', 'member'),
  ]
  const { id } = await ann.jobs.submit('paint', 1, { idempotencyKey: 'k' })
  const own = await ben.jobs.submit('paint', 2, { idempotencyKey: 'k' })
  await keeper.jobs.submit('pay')
  await assert.rejects(ben.jobs.get(id), { code: 'JOB_UNKNOWN' })
  assert.deepEqual(
    (await ben.jobs.list()).map((job) => job.id),
    [own.id],
  )
  assert.deepEqual(
    (await ben.jobs.queues()).map(({ queue }) => queue),
    ['paint'],
  )
  assert.equal(await (await admin.jobs.get(id)).cancel(), true)
})

test('roles decide which queues a peer may keep', async (t) => {
  const { boot, guestOf } = scene(t)
  const boss = await boot('boss', { policy })
  const { id: at } = await guestOf(boss, 'store', { roles: ['store'] })
  await boss.jobs.submit('paint', 1, { at })
  await assert.rejects(boss.jobs.submit('pay', 2, { at }), { code: 'JOB_FORBIDDEN' })
})

test('a peer that may not give jobs gets no work done', async (t) => {
  const { boot, guestOf } = scene(t)
  const hand = await boot('hand', { policy })
  hand.jobs.work('work', () => 'done')
  const [stranger, member] = [
    await guestOf(hand, 's', { roles: ['silent'] }),
    await guestOf(hand, 'm'),
  ]
  const refused = await stranger.jobs.submit('work')
  await (await member.jobs.submit('work')).result()
  const { state, workers } = await refused.status()
  assert.deepEqual([state, workers], ['waiting', 0])
})

test('the jobs of a removed submitter are cancelled', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const boss = await guestOf(keeper, 'boss', { jobs: { at: keeper.id } })
  keeper.jobs.work('long', ({ signal }) => aborted(signal))
  const submit = async (queue: string) => await keeper.jobs.get((await boss.jobs.submit(queue)).id)
  const [running, later] = [await submit('long'), await submit('later')]
  await reaches(running, 'running')
  await keeper.trust.remove(boss.id)
  keeper.jobs.work('later', () => 'ran')
  await assert.rejects(later.result(), { code: 'JOB_CANCELLED' })
  await keeper.features.forgetPeer(boss.id)
  await assert.rejects(running.result(), { code: 'JOB_CANCELLED' })
})

test('a removed submitter does not wait for its result for ever', { tags: ['slow'] }, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const boss = await guestOf(keeper, 'boss')
  const job = await boss.jobs.submit('later', 1, { at: keeper.id })
  const refused = assert.rejects(job.result(), { code: 'JOB_FORBIDDEN', message: /not trust/ })
  await keeper.trust.remove(boss.id)
  await refused
})

test('wrong names and options are refused by name', async (t) => {
  const { jobs } = await scene(t).boot('solo')
  for (const queue of ['', 'a b', 'a*', '-a', 'é'.repeat(65), 7])
    await assert.rejects(jobs.submit(queue as string), { code: 'JOB_INPUT', message: /^the queue/ })
  for (const options of [
    { delay: 5 },
    { delayMs: -1 },
    { attempts: 0 },
    { priority: 0.5 },
    { affinity: '' },
    { at: 'none' },
  ])
    await assert.rejects(jobs.submit('a', 0, options as object), {
      code: 'JOB_INPUT',
      message: RegExp(Object.keys(options).join()),
    })
  assert.throws(
    () => jobs.work('a', () => {}, { concurency: 2 } as object),
    /no option "concurency"; did you mean "concurrency"/,
  )
  await assert.rejects(jobs.get('1'), { code: 'JOB_INPUT' })
  assert.deepEqual(await jobs.queues(), [])
})

test('an agent without jobs declines a worker with its feature closed, and calls it for its first job', async (t) => {
  const { boot, guestOf } = scene(t)
  const hand = await boot('hand')
  const boss = await guestOf(hand, 'boss')
  await eventually(() => hand.peers().length === 1)
  // With a version, a worker is ready only when its peers have answered.
  await hand.jobs.work('work', ({ from }) => from, { version: 2 }).ready
  assert.equal(boss.features.list().find(({ name }) => name === 'jobs')?.isOpen, false)
  assert.equal(await (await boss.jobs.submit('work')).result(), boss.id)
})

test('a worker that names an agent without jobs is served from its first greeting', async (t) => {
  const { boot, guestOf } = scene(t)
  const hub = await boot('hub')
  const hand = await guestOf(hub, 'hand')
  await hand.jobs.work('work', () => 'done', { at: hub.id, version: 2 }).ready
  assert.equal((await hub.jobs.queues())[0]?.workers.length, 1)
  assert.equal(await (await hub.jobs.submit('work')).result(), 'done')
})
