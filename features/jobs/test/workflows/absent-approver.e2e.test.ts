// An approver answers and leaves, and a worker that has never met it takes the job over.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { AgentKeys, MeshKey } from '@myelin/identity'
import type { CreateAgentOptions, NodeAgent, RunningJob } from '@myelin/node'
import { coreOf } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { isGranted } from '../../src/feature/rights.ts'
import { asleep, hasSteps } from './cases.ts'

interface Team {
  readonly keeper: NodeAgent
  /** An agent that knows only the keeper. */
  member(name: string, options?: CreateAgentOptions): Promise<NodeAgent>
  revoke(agent: NodeAgent, name: string): Promise<unknown>
}

const stores = [
  { name: 'SQLite', skip: false, url: undefined },
  { ...redis, url: (await sharedServer(redis))?.url },
  { ...nats, url: (await sharedServer(nats))?.url },
]
const newKey = () => MeshKey.generate(systemRandom).toText()

type Way = 'an invitation' | 'a mesh pass' | 'a certificate'

async function team(t: TestContext, way: Way, url: string | undefined): Promise<Team> {
  const { boot, folder } = scene(t)
  const broker = url && (await brokerScene(t, url)).settings
  const running = way === 'a certificate' ? await runningAuthority() : undefined
  t.after(() => running?.[Symbol.asyncDispose]())
  const shared: CreateAgentOptions = {
    ...(way === 'a mesh pass' && { mesh: { key: newKey() } }),
    ...(running && { certificates: { admission: 'accept', roles: ['member'] } }),
  }
  const start = async (name: string, options: CreateAgentOptions) => {
    const agent = await boot(name, { ...shared, home: `${folder}/${name}`, ...options })
    if (running) await agent.security.certificates.enrol(await running.token(name))
    return agent
  }
  const keeper = await start('keeper', broker ? { jobs: broker } : {})
  return {
    keeper,
    member: async (name, options = {}) => {
      const agent = await start(name, { listen: [], jobs: broker || { at: keeper.id }, ...options })
      if (way === 'an invitation')
        await agent.join(await keeper.invite({ roles: ['member'] }), { roles: ['member'] })
      // In a broker, the keeper does not meet the approver either.
      else if (!broker || name !== 'laptop') await agent.connect(keeper.addresses[0] as string)
      return agent
    },
    revoke: async (agent, name) => {
      const found = running?.authority.certificates(10).find((one) => one.subject.includes(name))
      if (found) await running?.authority.revoke(found.serialNumber, 'keyCompromise')
      else await keeper.trust.remove(agent.id)
    },
  }
}

async function order({ receive, submitter }: RunningJob) {
  const approval = await receive('approve', { question: 'Ship it?' })
  await receive('delivered', { from: [submitter] })
  return approval?.from
}

/** With `isTaken`, a worker that knows the approver has gone on after the answer. */
async function approved({ keeper, member }: Team, { isTaken }: { isTaken: boolean }) {
  let worker = keeper.jobs.work('q', order)
  const job = await keeper.jobs.submit('q', 0, { attempts: 1 })
  await asleep(job)
  await worker.close()
  const laptop = await member('laptop')
  const seen = await laptop.jobs.get(job.id)
  await seen.answer(await eventually(async () => (await seen.waits())[0]), 'yes')
  await laptop.close()
  if (isTaken) {
    worker = keeper.jobs.work('q', order)
    await hasSteps(job, 1)
    await asleep(job)
    await worker.close()
  }
  await job.send('delivered')
  return { job, laptop }
}

for (const { name, skip, url } of stores) {
  const options = { skip, tags: ['slow'] }
  for (const way of ['an invitation', 'a mesh pass', 'a certificate'] as const) {
    for (const isTaken of way === 'an invitation' ? [true] : [true, false])
      test(
        `${name}: an answer that was ${isTaken ? 'taken' : 'only stored'} counts by ${way}`,
        options,
        async (t) => {
          const agents = await team(t, way, url)
          const { job, laptop } = await approved(agents, { isTaken })
          ;(await agents.member('second')).jobs.work('q', order)
          assert.equal(await job.result(), laptop.id)
        },
      )

    test(
      `${name}: an answer no longer counts when ${way} has lost its force`,
      options,
      async (t) => {
        const agents = await team(t, way, url)
        const { job, laptop } = await approved(agents, { isTaken: true })
        await agents.revoke(laptop, 'laptop')
        // A submitter stores its list of agents in the broker with its next job.
        await agents.keeper.jobs.submit('other')
        const second = await agents.member('second')
        // No keeper can tell the worker there.
        if (url && way === 'a mesh pass')
          second.security.access.guard.restraints.put(laptop.id, 'block', undefined, 'by the test')
        second.jobs.work('q', order)
        await assert.rejects(job.result(), /"approve" cannot be replayed: .* does not accept/)
      },
    )
  }
}

test('a pass counts only in its mesh, with its roles, and if it has not ended before the job', async (t) => {
  const text = newKey()
  const { access } = coreOf(await scene(t).boot('worker', { mesh: { key: text } })).security
  const { agent } = AgentKeys.generate(systemRandom)
  const manages = (key: string, roles: string[], atMs: number) => {
    const opened = MeshKey.fromText(key)
    const pass = opened.ok ? opened.value.issue(agent, { roles, expiresMs: 1000 }) : assert.fail()
    return isGranted(access.judge.past.gateByPass(agent, pass, atMs), {
      right: 'approve',
      queue: 'q',
    })
  }
  assert.equal(manages(text, ['member'], 999), true)
  assert.equal(manages(text, ['member'], 1000), false)
  assert.equal(manages(text, ['worker'], 0), false)
  assert.equal(manages(newKey(), ['member'], 0), false)
})
