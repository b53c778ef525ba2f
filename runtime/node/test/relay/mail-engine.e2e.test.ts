// Agents that share nothing but a broker: they have no address of each other and never meet.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import { natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { confirmRestore, createAgent } from '@myelin/node'
import { skipWithoutTool } from '@myelin/testkit'
import { keepHolds } from '../../../agent/src/backup/restore-todo.ts'

const subjects = [
  { name: 'NATS', program: 'nats-server', start: natsServer },
  { name: 'Redis', program: 'redis-server', start: () => redisServer() },
]

for (const { name, program, start } of subjects) {
  const skip = skipWithoutTool(program)
  test(`mail and its receipts go by ${name} alone, through a kill`, { skip }, async () => {
    await using server = await start()
    const relay = { engine: server.url }
    await using alice = await createAgent({ name: 'alice', relay })
    await using bob = await createAgent({ name: 'bob', relay, trust: [{ agent: alice.id }] })
    const stored = await alice.send(bob.id, 'data', utf8Encode('one'), { receipt: 'stored' })
    // A broker signs nothing: it is alice's own word, or bob was quicker.
    assert.ok([alice.id, bob.id].includes(stored.signer))
    await server.kill()
    const read = alice.send(bob.id, 'data', utf8Encode('two'), { receipt: 'read' })
    await server.start()
    const got: (string | undefined)[] = []
    bob.handle('data', ({ payload }) => {
      got.push(utf8Decode(payload))
    })
    const receipt = await read
    assert.equal(receipt.signer, bob.id)
    assert.deepEqual(got, ['one', 'two'])
    assert.equal(alice.mail.box.explain(bob.id).path, 'relay')
  })
}

test('a broker that has lost everything learns again who is there', {
  skip: skipWithoutTool('nats-server'),
}, async () => {
  await using server = await natsServer()
  const relay = { engine: server.url }
  await using bob = await createAgent({ name: 'bob', relay })
  await server.kill()
  rmSync(join(server.folder, 'jetstream'), { recursive: true })
  await server.start()
  // She has met bob nowhere: what she knows of him is from the broker.
  await using alice = await createAgent({ name: 'alice', relay, trust: [{ agent: bob.id }] })
  await bob.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  // Without his record there is nothing to seal it with.
  const receipt = await alice.send(bob.id, 'data', utf8Encode('one'), { receipt: 'stored' })
  assert.ok([alice.id, bob.id].includes(receipt.signer))
})

test('an agent starts without its broker, and says so once', async () => {
  const warnings: string[] = []
  const logger: Logger = {
    log: (_level, event) => void warnings.push(event),
    child: () => logger,
  }
  await using _agent = await createAgent({ relay: { engine: 'nats://127.0.0.1:1' }, logger })
  assert.deepEqual(
    warnings.filter((event) => event.startsWith('engine')),
    ['engine-unreachable'],
  )
})

test('a restored agent exchanges no mail through a broker until its owner confirms', {
  skip: skipWithoutTool('redis-server'),
}, async () => {
  await using server = await redisServer()
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-held-'))
  const shared = { listen: [], relay: { engine: server.url } }
  await using alice = await createAgent(shared)
  const options = { ...shared, home: folder.path, trust: [{ agent: alice.id }] }
  await (await createAgent(options)).close()
  await keepHolds(folder.path, ['peers'])
  await using bob = await createAgent(options)
  await alice.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 0 })
  const got: unknown[] = []
  for (const agent of [alice, bob]) agent.handle('json', ({ payload }) => void got.push(payload))
  await bob.mail.send(alice.id, 'json', 'out', { receipt: 'none' })
  await alice.mail.send(bob.id, 'json', 'in', { receipt: 'none' })
  await sleep(1500)
  assert.equal(got.length, 0)
  await confirmRestore(folder.path)
  for (let turn = 0; got.length < 2 && turn < 600; turn += 1) await sleep(100)
  assert.deepEqual(got.sort(), ['in', 'out'])
})
