// What agents have signed still counts after their certificates have expired, or other workers have come.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import {
  type AgentOptions,
  type CertifiedAgent,
  CertifiedSwarm,
} from '@myelin/fixtures/certificates/certified-swarm'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import type { Job, NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { asleep } from './cases.ts'

const [hourMs, once] = [3_600_000, { attempts: 1 }]
const everySecond = { cron: '* * * * * *', idempotencyKey: 'tick' }
const servers = await Promise.all(
  [redis, nats].map(async (kind) => ({ ...kind, server: await sharedServer(kind) })),
)

/** The clock of the agents and their authority can skip. Without a broker, the first agent is the keeper. */
async function fleet(t: TestContext, url: string | undefined) {
  let offsetMs = 0
  const clock = { ...systemClock, wallMs: () => systemClock.wallMs() + offsetMs }
  let jobs =
    url === undefined ? undefined : ((await brokerScene(t, url)).settings as { at: string })
  const swarm = await CertifiedSwarm.open(clock)
  t.after(() => swarm[Symbol.asyncDispose]())
  let first: NodeAgent | undefined
  const start = async (name: string, options: AgentOptions = {}) => {
    const started = await swarm.agent(name, { ...(jobs && { jobs }), ...options })
    first ??= started.agent
    jobs ??= { at: first.id }
    if (url === undefined && first !== started.agent)
      await started.agent.connect(first.addresses[0] as string)
    return started
  }
  const skip = (ms: number): void => {
    offsetMs += ms
  }
  return { swarm, start, skip, brief: (name: string) => start(name, { lifetimeMs: hourMs }) }
}

function serve({ jobs }: NodeAgent): void {
  jobs.work('leaf', () => 'done')
  jobs.work('q', async ({ child, receive }) => {
    const note = await child('note', 'leaf')
    for (const name of ['first', 'second']) await receive(name)
    return [note, await child('last', 'leaf')]
  })
}

async function asks(job: Job, type: string): Promise<void> {
  await eventually(async () => (await job.status()).sleep?.messages.includes(type))
}

for (const { name, skip, server } of [
  { name: 'SQLite', skip: false, server: undefined },
  ...servers,
]) {
  test(`${name}: a job outlasts the certificates of its submitter and its approver`, {
    skip,
  }, async (t) => {
    const { start, brief, skip } = await fleet(t, server?.url)
    const { agent: hub } = await start('hub')
    const [{ agent: web }, { agent: ann }] = [await brief('web'), await brief('ann')]
    serve(hub)
    const { id } = await web.jobs.submit('q', 0, once)
    await (await ann.jobs.get(id)).send('first')
    const job = await hub.jobs.get(id)
    await asks(job, 'second')
    await Promise.all([web.close(), ann.close()])
    skip(2 * hourMs)
    await job.send('second')
    assert.deepEqual(await job.result({ timeoutMs: 10_000 }), ['done', 'done'])
  })

  test(`${name}: a schedule outlasts its submitter's certificate, and says when that is blocked`, {
    skip,
  }, async (t) => {
    const { start, brief, skip } = await fleet(t, server?.url)
    const [{ agent: hub }, { agent: web }] = [await start('hub'), await brief('web')]
    const schedule = await hub.jobs.get((await web.jobs.submit('q', 0, everySecond)).id)
    await web.close()
    skip(2 * hourMs)
    let runs = 0
    hub.jobs.work('q', () => ++runs)
    await eventually(() => runs > 1)
    hub.security.access.guard.restraints.put(web.id, 'block', undefined, 'by the test')
    await eventually(async () => /submit/.test((await schedule.status()).error ?? ''))
  })
}

for (const { name, skip, server } of servers) {
  /** A parent sleeps with the result of a child, whose worker has left. */
  async function replaced(t: TestContext) {
    const cast = await fleet(t, server.url)
    const { agent: web } = await cast.start('web', { lifetimeMs: 24 * hourMs })
    const old = await cast.brief('old')
    serve(old.agent)
    const job = await web.jobs.submit('q', 0, once)
    await asks(job, 'first')
    await job.send('first')
    await asks(job, 'second')
    await old.agent.close()
    const [child] = await web.jobs.list({ queue: 'leaf' })
    return { ...cast, web, old, job, childId: child?.id ?? '' }
  }

  test(`${name}: results count for an agent that starts after their worker has expired`, {
    skip,
  }, async (t) => {
    const { start, skip, job, childId } = await replaced(t)
    skip(2 * hourMs)
    const { agent } = await start('new', { certificates: { admission: 'require' } })
    assert.equal(await (await agent.jobs.get(childId)).result(), 'done')
    serve(agent)
    await job.send('second')
    assert.deepEqual(await job.result(), ['done', 'done'])
  })

  test(`${name}: a revoked worker stays refused after its certificate has expired`, {
    skip,
  }, async (t) => {
    const { swarm, start, skip, old, job, childId } = await replaced(t)
    await swarm.revoke(old)
    const list = await laterList(swarm, skip, start)
    const { agent } = await start('new')
    agent.security.certificates.verifier?.updateCrl(list)
    await assert.rejects((await agent.jobs.get(childId)).result(), /certificate_revoked/)
    serve(agent)
    await job.send('second')
    await assert.rejects(job.result(), /the result of the child "note" is from/)
  })

  test(`${name}: what an agent signs after the end of its certificate does not count`, {
    skip,
  }, async (t) => {
    const { start, brief, skip } = await fleet(t, server.url)
    skip(-2 * hourMs)
    const { agent: late } = await brief('late')
    skip(2 * hourMs)
    const { agent: web } = await start('web')
    late.jobs.work('q', () => 'late')
    const { id } = await late.jobs.submit('q')
    await assert.rejects((await web.jobs.get(id)).result(), /certificate_expired/)
    const job = await late.jobs.submit('other')
    web.jobs.work('other', () => {})
    await eventually(async () => /certificate_expired/.test(JSON.stringify(await web.health())))
    assert.equal((await job.status()).state, 'waiting')
  })

  test(`${name}: a child runs after the worker that has started it has expired`, {
    skip,
  }, async (t) => {
    const { start, brief, skip } = await fleet(t, server.url)
    const [{ agent: web }, { agent: old }] = [await start('web'), await brief('old')]
    old.jobs.work('q', ({ child }) => child('a', 'leaf'))
    const job = await web.jobs.submit('q')
    await asleep(job)
    await old.close()
    skip(2 * hourMs)
    web.jobs.work('leaf', ({ from }) => from)
    web.jobs.work('q', ({ child }) => child('a', 'leaf'))
    assert.equal(await job.result({ timeoutMs: 10_000 }), old.id)
  })

  for (const [change, expected] of [
    ['nothing', /^done,done$/],
    ['removes the old one', /the result of the child "note" is from/],
    ['is only a coordinator there', /the result of the child "note" is from/],
  ] as const)
    test(`${name}: an invited worker replaces one that it never met, and the submitter ${change === 'nothing' ? 'knows both' : change}`, {
      skip,
    }, async (t) => {
      const { submitter, worker, boot, settings } = await brokerScene(t, server.url)
      const old = await worker()
      serve(old)
      const job = await submitter.jobs.submit('q', 0, once)
      await asks(job, 'first')
      await old.close()
      if (change === 'removes the old one') await submitter.trust.remove(old.id)
      const next = await boot('next', { listen: [], jobs: settings })
      const roles = [change === 'is only a coordinator there' ? 'coordinator' : 'member']
      await next.join(await submitter.invite({ roles: ['worker'] }), { roles })
      await submitter.jobs.submit('other')
      serve(next)
      for (const type of ['first', 'second']) await job.send(type).catch(() => {})
      assert.match(await job.result().then(String, String), expected)
    })
}

/** The third list after the end of all brief certificates. RFC 5280 would let it drop them. */
async function laterList(
  { authority }: CertifiedSwarm,
  skip: (ms: number) => void,
  start: (name: string) => Promise<CertifiedAgent>,
): Promise<Uint8Array> {
  let list: Uint8Array = new Uint8Array()
  for (const name of ['a', 'b', 'c']) {
    skip(2 * hourMs)
    const { serialNumber } = (await start(name)).issued.certificate
    const published = await authority.revoke(serialNumber, 'keyCompromise')
    list = published.ok ? published.value.encoded : assert.fail()
  }
  return list
}
