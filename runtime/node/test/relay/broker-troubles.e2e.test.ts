// What an agent says and does when the broker of its mail is away, and comes back without its data.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const brokers = [
  { name: 'NATS', program: 'nats-server', start: () => natsServer() },
  { name: 'Redis', program: 'redis-server', start: () => redisServer() },
]

const brokerLine = async (agent: NodeAgent) =>
  (await agent.health()).lines.find(({ check }) => check === 'broker')

for (const { name, program, start } of brokers)
  test(`health names ${name} while it is away, and the mail that it has lost is sent again`, {
    skip: skipWithoutTool(program),
  }, async () => {
    await using server = await start()
    const options = { listen: [], relay: { engine: server.url } }
    const home = `${server.folder}/.bob`
    await using alice = await createAgent({ name: 'alice', ...options })
    const bobs = { name: 'bob', home, trust: [{ agent: alice.id, name: 'alice' }], ...options }
    const meet = async () => {
      await using bob = await createAgent(bobs)
      await alice.trust.add({
        agent: bob.id,
        name: 'bob',
        roles: ['member'],
        source: 'manual',
        addedMs: 0,
      })
      bob.handle('json', () => {})
      await alice.mail.send(bob.id, 'json', 'first', { receipt: 'read' })
      return bob.id
    }
    await alice.mail.send(await meet(), 'json', 'second', { receipt: 'stored' })

    await server.kill()
    const refused = new RegExp(`^${name} at 127.0.0.1:\\d+ .*refused`, 'i')
    await eventually(async () => refused.test((await brokerLine(alice))?.says ?? ''))
    assert.equal((await brokerLine(alice))?.state, 'fault')
    server.wipe()
    await server.start()

    await using bob = await createAgent(bobs)
    const payloads: unknown[] = []
    bob.handle('json', ({ payload }) => void payloads.push(payload))
    await eventually(() => payloads.includes('second'))
    await eventually(async () => (await brokerLine(alice))?.state === 'ok')
  })
