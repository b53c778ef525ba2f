// The ports of an agent over restarts.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { decodeJoinToken } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, startAgentWorkers } from '@myelin/node'

const listen = ['/ip4/127.0.0.1/tcp/0']

/** Starts an agent and closes it again. */
async function run(options: CreateAgentOptions) {
  await using agent = await createAgent({ listen, keepsPorts: true, ...options })
  const { lines } = await agent.health()
  const warnings = lines.filter(({ about }) => about === 'listen').map(({ says }) => says)
  return { port: Number(/\/tcp\/(\d+)/.exec(agent.addresses[0] ?? '')?.[1]), warnings }
}

test('an agent keeps its port, says so if it had to take another, and returns to the first', async () => {
  const store = memoryStore()
  const { port } = await run({ store })
  assert.deepEqual(await run({ store }), { port, warnings: [] })
  {
    await using other = createServer().listen(port, '127.0.0.1')
    await once(other, 'listening')
    const moved = await run({ store })
    assert.match(moved.warnings.join(), new RegExp(`^port ${port} was taken.* port ${moved.port};`))
    assert.equal((await run({ store })).port, moved.port)
  }
  assert.deepEqual(await run({ store }), { port, warnings: [] })
})

test('a damaged list of ports does not keep an agent from starting', async () => {
  for (const text of ['', 'null', `{"${listen[0]}":[70000]}`, `{"${listen[0]}":"x"}`]) {
    const store = memoryStore()
    await store.put('ports.json', utf8Encode(text))
    assert.deepEqual((await run({ store })).warnings, [])
  }
})

test('an announced address comes first in join tokens', async () => {
  await using agent = await createAgent({ listen, announce: ['example.org:4001'] })
  const token = decodeJoinToken(await agent.invite())
  assert.equal(token.ok && token.value.addresses[0], '/dns/example.org/tcp/4001')
})

test('an agent with a home has the same addresses after a restart, also on threads', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-ports-'))
  const all = [...listen, `${listen[0]}/ws`, '/ip4/127.0.0.1/udp/0/quic-v1']
  const module = new URL('data:text/javascript,export function setup() {}')
  for (const start of [
    () => createAgent({ home: home.path, listen: all }),
    () => startAgentWorkers({ home: home.path, listen, module, workers: 1 }),
  ]) {
    const addresses = async () => {
      await using agent = await start()
      return agent.addresses
    }
    assert.deepEqual(await addresses(), await addresses())
  }
})

test('a port that was named is replaced only on request', async () => {
  await using other = await createAgent({ listen })
  const taken = {
    store: memoryStore(),
    listen: [...listen, other.addresses[0]?.split('/p2p')[0] ?? ''],
  }
  await assert.rejects(createAgent(taken), { code: 'TRANSPORT_IN_USE' })
  assert.equal((await run(taken)).warnings.length, 1)
})
