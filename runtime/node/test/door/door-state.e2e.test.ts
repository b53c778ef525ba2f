// Vaults, clusters and claims for a program that speaks JSON, and who may use them.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { DoorClient } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, openDoorWorld, programCalls } from '@myelin/fixtures/agents/door-world'
import { op, packedFlag } from '../../../../packages/door/src/protocol/door-frame.ts'

const methods = [...(await programCalls())].filter(([name]) =>
  /^(?:vault|cluster|claim)-/.test(name),
)

async function resultOf(client: DoorClient, method: string, params: object) {
  client.send({ ...calling(method, params), id: 2 })
  return JSON.parse(`${(await client.next())?.payload}`)
}

test('the reference lists each method, and those that only the owner may call', () => {
  const page = new URL('../../../../docs/reference/sdk-methods.md', import.meta.url)
  const listed = [
    ...readFileSync(page, 'utf8').matchAll(/^\| (`(?:vault|cluster|claim)-[^|]*)\|/gm),
  ].flatMap(([, cell = '']) =>
    [...cell.matchAll(/`([\w-]+)`/g)].map(
      ([, name]) => `${name} ${cell.includes('**owner**') ? 'owner' : 'whole'}`,
    ),
  )
  assert.deepEqual(listed.sort(), methods.map(([name, { caller }]) => `${name} ${caller}`).sort())
})

test('a limited program reaches no shared state, and one at a shared agent changes no members', async () => {
  await using world = await openDoorWorld()
  const [whole, limited] = [await world.program(), await world.program({ types: ['*'] })]
  for (const [name, { caller }] of methods) {
    for (const code of [op.call, op.follow])
      assert.equal(await attempt(limited, { op: code, type: name }), 'NODE_DOOR_FORBIDDEN', name)
    const outcome = await attempt(whole, calling(name, { unknown: 1 }))
    assert.equal(outcome, caller === 'owner' ? 'NODE_DOOR_FORBIDDEN' : 'NODE_CONTROL', name)
  }
})

test('a vault has the same values for TypeScript and for a program', async () => {
  await using world = await openDoorWorld()
  const [client, vault] = [await world.program(), await world.host.vault.open('v')]
  const entry = { vault: 'v', key: 'k' }
  await vault.set('k', [5n, -(2n ** 40n), 2n ** 63n, -0, 0.5, Uint8Array.of(1)])
  const big = { $integer: `${2n ** 63n}` }
  const value = [5, -(2 ** 40), big, { $float: '-0' }, 0.5, { $bytes: 'AQ==' }]
  // Results have plain numbers, and `JSON.parse` rounds the large one.
  const plain = value.with(2, 2 ** 63).with(3, -0)
  assert.deepEqual(await resultOf(client, 'vault-get', entry), { value: plain })
  await resultOf(client, 'vault-set', { ...entry, value })
  assert.deepEqual(vault.get('k'), [5, -(2 ** 40), 2n ** 63n, -0, 0.5, Uint8Array.of(1)])
  // 5 in 64 bits, as some libraries write each integer, and 1.0.
  const head = '83a57661756c74a176a36b6579a16ba576616c7565'
  const payload = Buffer.from(`${head}92d30000000000000005cb3ff0000000000000`, 'hex')
  await attempt(client, { op: op.call, flags: packedFlag, type: 'vault-set', payload })
  assert.deepEqual(vault.get('k'), [5, 1])
})

test('a lock is that of one program, and ends with its rights', async () => {
  await using world = await openDoorWorld()
  const { cluster, id } = world.host
  await cluster.start([id])
  const [holder, other] = [await world.program(), await world.program()]
  const asked = { ...calling('cluster-lock', { key: 'k', ttlMs: 3_600_000 }), op: op.follow }
  assert.equal(await attempt(holder, asked), 'ok')
  const { lock, fence } = JSON.parse(`${(await holder.next())?.payload}`)
  assert.deepEqual(await resultOf(other, 'cluster-unlock', { lock }), { wasHeld: false })
  holder.send({ op: op.hello, id: 1, options: '{"version":1,"types":["data"]}' })
  assert.equal(await holder.outcome(), 'NODE_DOOR_FORBIDDEN')
  await using next = await cluster.lock('k')
  assert.ok(next.fence > fence)
})
