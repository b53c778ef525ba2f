// Jobs in a broker wait for what their worker requires, and none is lost.

import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { Logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { noonClock } from '@myelin/fixtures/certificates/issuing-authority'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { pin, requires, withKey } from '@myelin/fixtures/rights/requirements'
import { befriend } from '@myelin/fixtures/rights/scene'
import { coreOf } from '@myelin/node'
import { eventually } from '@myelin/testkit'

/** Ann requires a key. Ben has one, but they have not met. */
async function scene(t: TestContext, url: string) {
  const { boot, settings: jobs } = await brokerScene(t, url)
  const logged: string[] = []
  const logger: Logger = {
    log: (_level, event, fields) => void logged.push(`${event} ${fields?.reason}`),
    child: () => logger,
  }
  const ann = await boot('ann', { jobs, logger, ...requires.key })
  const ben = await boot('ben', { jobs, ...withKey })
  await befriend(ann, ben)
  return { ann, ben, logged }
}

const brokers = [
  { ...redis, server: await sharedServer(redis) },
  { ...nats, server: await sharedServer(nats) },
]

for (const { name, skip, server } of brokers)
  describe(`requirements in ${name}`, { skip, concurrency: true }, () => {
    for (const cause of ['a pin', 'a first session'])
      test(`a job waits for the key of its submitter, and runs after ${cause}`, async (t) => {
        const { ann, ben, logged } = await scene(t, server.url)
        ann.jobs.work('q', ({ attempt }) => attempt)
        const job = await ben.jobs.submit('q')
        await eventually(() => /job-submitter-refused.*trust pin/.test(logged.join('\n')))
        await (cause === 'a pin' ? pin(ann, ben) : ben.connect(ann.addresses[0] as string))
        assert.equal(await job.result(), 1)
      })

    for (const part of ['submitter', 'worker'])
      test(`an agent calls a ${part} whose address it knows, to learn its key`, async (t) => {
        const { ann, ben } = await scene(t, server.url)
        ann.sessions.learn({ agent: ben.id, addresses: ben.addresses })
        const [submitter, worker] = part === 'worker' ? [ann, ben] : [ben, ann]
        worker.jobs.work('q', () => 7)
        assert.equal(await (await submitter.jobs.submit('q')).result(), 7)
      })

    test('a result counts once the key of its worker is pinned', async (t) => {
      const { ann, ben } = await scene(t, server.url)
      ben.jobs.work('q', () => 7)
      const job = await ann.jobs.submit('q')
      await assert.rejects(job.result(), /post_quantum_key_missing/)
      await pin(ann, ben)
      assert.equal(await (await ann.jobs.get(job.id)).result(), 7)
    })

    test('an approval is replayed after the certificate of its approver has expired', async (t) => {
      const { settings: jobs } = await brokerScene(t, server.url)
      const clock = noonClock(systemClock)
      await using swarm = await CertifiedSwarm.open(clock)
      const { agent: ann } = await swarm.agent('ann', { jobs, ...requires.certificate })
      const { agent: ben } = await swarm.agent('ben', { jobs, lifetimeMs: 3_600_000 })
      ann.jobs.work('q', async ({ receive }) => {
        const approval = await receive('approval', { from: [ben.id] })
        await receive('go')
        return approval?.from
      })
      const job = await ann.jobs.submit('q')
      await (await ben.jobs.get(job.id)).send('approval')
      await eventually(async () => (await job.status()).sleep?.messages?.includes('go'))
      clock.skipHours(2)
      assert.equal(coreOf(ann).security.access.judge.of(ben.id).isAdmitted, false)
      await job.send('go')
      assert.equal(await job.result(), ben.id)
    })
  })
