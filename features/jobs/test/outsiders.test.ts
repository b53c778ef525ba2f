// What agents without the role member get of jobs.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import type { NodeAgent, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'

async function office(t: TestContext) {
  const { boot } = scene(t)
  const keeper = await boot('keeper')
  const invite = async (role: string): Promise<NodeAgent> => {
    const agent = await boot(role)
    await agent.join(await keeper.invite({ roles: [role] }))
    return agent
  }
  return { keeper, invite, at: keeper.id }
}

function failing(job: RunningJob) {
  const cause = new Error('duplicate key of another customer')
  return job.step('store', () => Promise.reject(new Error('not stored', { cause })), {
    attempts: 1,
  })
}

async function everythingOf(reader: NodeAgent, id: string, at: string): Promise<string> {
  const job = await reader.jobs.get(id, { at })
  const thrown = await job.result().catch(String)
  const seen = [thrown, await job.status(), await job.history(), await reader.jobs.list({ at })]
  return JSON.stringify(seen)
}

test('a keeper shows the causes and the stack of an error to insiders only', async (t) => {
  const { keeper, invite, at } = await office(t)
  const [customer, approver, member] = [
    await invite('peer'),
    await invite('approver'),
    await invite('member'),
  ]
  keeper.jobs.work('q', failing)
  const { id } = await customer.jobs.submit('q', 0, { at, attempts: 1 })
  for (const insider of [keeper, member])
    assert.match(await everythingOf(insider, id, at), /another customer.*outsiders\.test/s)
  for (const outsider of [customer, approver]) {
    const seen = await everythingOf(outsider, id, at)
    assert.match(seen, /not stored/)
    assert.doesNotMatch(seen, /another customer|outsiders\.test/)
  }
})

test('a worker sends only the message to a keeper that is an outsider', async (t) => {
  const { keeper, invite, at } = await office(t)
  ;(await invite('worker')).jobs.work('q', failing)
  const { id } = await keeper.jobs.submit('q', 0, { attempts: 1 })
  const seen = await everythingOf(keeper, id, at)
  assert.match(seen, /not stored/)
  assert.doesNotMatch(seen, /another customer|outsiders\.test/)
})

test("an invited worker takes the answer of the keeper's approver once it lets the keeper approve", async (t) => {
  const { invite, at } = await office(t)
  const [worker, customer, approver] = [
    await invite('worker'),
    await invite('peer'),
    await invite('approver'),
  ]
  await worker.trust.add({ agent: at, roles: ['dispatcher', 'approver'] })
  worker.jobs.work('refund', async ({ receive }) => (await receive('approve'))?.from, { at })
  const job = await customer.jobs.submit('refund', 0, { at })
  await job.send('approve', 'yes')
  await eventually(async () =>
    /being the submitter gives no right/.test((await job.status()).error ?? ''),
  )
  await (await approver.jobs.get(job.id, { at })).send('approve', 'yes')
  assert.equal(await job.result(), approver.id)
})

test('a refused call names the role that it needs', async (t) => {
  const { invite, at } = await office(t)
  const [approver, worker] = [await invite('approver'), await invite('worker')]
  const needs = (agent: NodeAgent, role: string) => ({
    code: 'JOB_FORBIDDEN',
    message: new RegExp(`myelin trust add ${agent.id} --add-role ${role}$`),
  })
  await assert.rejects(approver.jobs.pause('q', { at }), needs(approver, 'member'))
  await assert.rejects(worker.jobs.submit('q', 0, { at }), needs(worker, 'peer'))
})
