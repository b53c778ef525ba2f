// Agents whose Redis is behind a slow link, or goes back in time.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { brokerScene } from '@myelin/fixtures/jobs/broker-scene'
import { portOf, redisCli } from '@myelin/fixtures/servers/redis-deployments'
import { redisServer } from '@myelin/fixtures/servers/servers'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, skipWithoutTool } from '@myelin/testkit'
import { proxyTo } from '../networks/wire.ts'

const skip = skipWithoutTool('redis-server')

async function complaintsOf(agent: NodeAgent): Promise<string> {
  const lines = (await agent.health()).lines.filter(({ check }) => check === 'broker')
  return lines.flatMap(({ state, says }) => (state === 'ok' ? [] : says)).join('\n')
}

test('a worker keeps its job while input and result each travel for longer than its lease', {
  skip,
  tags: ['slow'],
}, async (t) => {
  await using server = await redisServer()
  await using wire = await proxyTo(Number(portOf(server)), { bytesPerSecond: 200_000 })
  const { submitter, worker, space } = await brokerScene(t, server.url)
  const at = `redis://127.0.0.1:${wire.port}/${space}`
  const far = await worker(['worker'], { at, leaseMs: 5000 })
  const attempts: number[] = []
  far.jobs.work('echo', ({ input, attempt }) => attempts.push(attempt) && input)
  const value = new Uint8Array(randomBytes(2_600_000))
  const job = await submitter.jobs.submit('echo', value)
  assert.deepEqual(await job.result({ timeoutMs: 60_000 }), value)
  assert.deepEqual(attempts, [1])
})

test('health is well while a large input travels', { skip }, async (t) => {
  await using server = await redisServer()
  await using wire = await proxyTo(Number(portOf(server)), { bytesPerSecond: 200_000 })
  const { submitter } = await brokerScene(t, `redis://127.0.0.1:${wire.port}`)
  const submitting = submitter.jobs.submit('echo', randomBytes(1_200_000))
  const complaints = new Set<string>()
  await eventually(async () => {
    complaints.add(await complaintsOf(submitter))
    return await Promise.race([submitting, false])
  })
  assert.deepEqual([...complaints], [''])
})

test('jobs that a restart from a snapshot has lost are reported', { skip }, async (t) => {
  await using server = await redisServer([])
  const { submitter } = await brokerScene(t, `${server.url}?durability=relaxed`)
  const kept = await submitter.jobs.submit('echo', 1)
  await redisCli(server, 'SAVE')
  const counter = await redisCli(server, 'KEYS', '*:writes:*')
  const saved = await redisCli(server, 'GET', counter)
  const lost = await submitter.jobs.submit('echo', 2)
  await eventually(async () => (await redisCli(server, 'GET', counter)) !== saved)
  await server.kill()
  await server.start()
  await assert.rejects(lost.status(), { code: 'JOB_UNKNOWN', message: /went back in time/ })
  assert.equal((await kept.status()).state, 'waiting')
  assert.match(await complaintsOf(submitter), /went back in time.*durability=relaxed/s)
})

test('mail that a restart from a snapshot has lost is reported and sent again', {
  skip,
}, async () => {
  await using server = await redisServer([])
  const options = { listen: [], relay: { engine: `${server.url}?durability=relaxed` } }
  await using alice = await createAgent({ name: 'alice', ...options })
  const trust = [{ agent: alice.id, name: 'alice' }]
  const bobs = { name: 'bob', home: `${server.folder}/.bob`, trust, ...options }
  await using away = await createAgent(bobs)
  await alice.trust.add({
    agent: away.id,
    name: 'bob',
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  away.handle('json', () => {})
  await alice.mail.send(away.id, 'json', 'first', { receipt: 'read' })
  await away.close()
  await redisCli(server, 'SAVE')
  const counters = (await redisCli(server, 'KEYS', '*:writes:*')).split('\n')
  const saved = await redisCli(server, 'MGET', ...counters)
  await alice.mail.send(away.id, 'json', 'second', { receipt: 'stored' })
  await eventually(async () => (await redisCli(server, 'MGET', ...counters)) !== saved)
  await server.kill()
  await server.start()
  await using bob = await createAgent(bobs)
  const payloads: unknown[] = []
  bob.handle('json', ({ payload }) => void payloads.push(payload))
  await eventually(() => payloads.includes('second'))
  assert.match(await complaintsOf(alice), /went back in time.*durability=relaxed/)
})
