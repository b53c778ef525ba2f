// Agents of one authority that share a broker, and have never met.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { aborted, served } from '@myelin/fixtures/jobs/job-scene'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const servers = { Redis: await sharedServer(redis), NATS: await sharedServer(nats) }
const skip = redis.skip || nats.skip
const says = (agent: NodeAgent, text: RegExp) =>
  eventually(async () => text.test(JSON.stringify(await agent.health())))

async function fleet(t: TestContext, url: string) {
  const { boot, settings: jobs, folder } = await brokerScene(t, url)
  const running = await runningAuthority()
  t.after(() => running[Symbol.asyncDispose]())
  const start = (name: string, revocation: 'soft' | 'hard' = 'soft') =>
    boot(name, {
      home: `${folder}/${name}`,
      listen: [],
      jobs,
      certificates: { admission: 'accept', revocation },
    })
  const enrolled = async (name: string) => {
    const agent = await start(name)
    await agent.security.certificates.enrol(await running.token(name))
    return agent
  }
  const revoke = async (name: string) => {
    const found = running.authority.certificates(10).find(({ subject }) => subject.includes(name))
    await running.authority.revoke(found?.serialNumber as Uint8Array, 'keyCompromise')
  }
  return { ...running, start, enrolled, revoke }
}

const inBoth =
  (run: (cast: Awaited<ReturnType<typeof fleet>>) => Promise<void>) => async (t: TestContext) => {
    for (const [name, { url }] of Object.entries(servers))
      await t.test(name, async (inner) => await run(await fleet(inner, url)))
  }

test(
  'certificates admit a submitter and a worker that are never there together',
  { skip },
  inBoth(async ({ enrolled, start }) => {
    const ann = await enrolled('ann')
    const { id } = await ann.jobs.submit('q')
    await ann.close()
    const bob = await enrolled('bob')
    bob.jobs.work('q', ({ from }) => from)
    await (await bob.jobs.get(id)).result()
    await bob.close()
    assert.equal(await (await (await start('ann')).jobs.get(id)).result(), ann.id)
  }),
)

test(
  'the job of a submitter from another authority waits until that has a certificate of ours',
  { skip },
  inBoth(async ({ enrolled, start, token }) => {
    await using other = await runningAuthority()
    const [ann, bob] = [await start('ann'), await enrolled('bob')]
    await ann.security.certificates.enrol(await other.token('ann'))
    bob.jobs.work('q', () => 'ran')
    const job = await ann.jobs.submit('q')
    await says(bob, /submitter \w+ is not admitted here/)
    assert.equal((await job.status()).state, 'waiting')
    await ann.security.certificates.enrol(await token('ann'))
    assert.equal(await job.result(), 'ran')
  }),
)

test(
  'a revoked worker takes no more jobs, and its results are refused',
  { skip },
  inBoth(async ({ enrolled, revoke }) => {
    const [ann, bob] = [await enrolled('ann'), await enrolled('bob')]
    bob.jobs.work('q', () => 'bob')
    const first = await ann.jobs.submit('q')
    await first.result()
    await revoke('bob')
    await says(bob, /would refuse its results \(certificate_revoked\)/)
    await eventually(async () =>
      /certificate_revoked/.test(
        await (await ann.jobs.get<string>(first.id)).result().catch(String),
      ),
    )
    const all = await Promise.all(
      Array.from('abcdefgh', (affinity) => ann.jobs.submit('q', 0, { affinity })),
    )
    await says(ann, /without a worker/)
    ann.jobs.work('q', () => 'ann')
    for (const job of all) assert.equal(await job.result(), 'ann')
  }),
)

test(
  'a revocation reaches a worker through the broker while the authority is away',
  { skip },
  inBoth(async ({ enrolled, start, revoke, server }) => {
    const [ann, eve] = [await enrolled('ann'), await enrolled('eve')]
    for (const name of ['soft', 'hard']) await (await enrolled(name)).close()
    const { id } = await eve.jobs.submit('q', 0, { priority: 1 })
    eve.jobs.work('other', () => {})
    await revoke('eve')
    await says(eve, /certificate_revoked\); enrol/)
    await server[Symbol.asyncDispose]()
    for (const mode of ['soft', 'hard'] as const) {
      await using worker = await start(mode, mode)
      worker.jobs.work('q', () => mode)
      assert.equal(await (await ann.jobs.submit('q')).result(), mode)
      assert.equal((await (await ann.jobs.get(id)).status()).state, 'waiting')
      await says(worker, /is not admitted here \(certificate_revoked\)/)
    }
  }),
)

test(
  'a revoked submitter is refused by a worker that trusts it, and that finds an old list in the broker',
  { skip },
  inBoth(async ({ enrolled, start, revoke }) => {
    await (await enrolled('bob')).close()
    const eve = await enrolled('eve')
    const { id } = await eve.jobs.submit('q')
    await eve.close()
    await revoke('eve')
    const bob = await start('bob')
    await bob.trust.add({ agent: eve.id, roles: ['member'], source: 'manual', addedMs: 0 })
    bob.jobs.work('q', () => 'ran')
    await says(bob, /is not admitted here \(certificate_revoked\)/)
    assert.equal((await (await bob.jobs.get(id)).status()).state, 'waiting')
  }),
)

test(
  'a revoked worker hands over its running job, and comes back with a new certificate',
  { skip },
  inBoth(async ({ enrolled, revoke, token }) => {
    const [ann, bob] = [await enrolled('ann'), await enrolled('bob')]
    bob.jobs.work('q', ({ attempt, signal }) => (attempt === 1 ? aborted(signal) : 'again'))
    const job = await ann.jobs.submit('q')
    await eventually(async () => (await ann.jobs.queues())[0]?.workers[0]?.running === 1)
    assert.doesNotMatch(bob.metrics.text(), /author-refused/)
    await revoke('bob')
    await served(ann, 0)
    assert.partialDeepStrictEqual(await job.status(), { state: 'waiting', handovers: 1 })
    await bob.security.certificates.enrol(await token('bob'))
    assert.equal(await job.result(), 'again')
  }),
)
