import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInNewContext } from 'node:vm'
import { createAgent } from '@myelin/node'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'

const foreign = (source: string) => runInNewContext(`(${source})`)
const stored = { rows: [{ total: 3 }], file: Uint8Array.of(7) }
const source = '{ rows: [{ total: 3 }], file: Uint8Array.of(7) }'

test('objects and bytes of another realm are encoded, and its instances of classes are not', () => {
  assert.deepEqual(decodeMsgpack(encodeMsgpack(foreign(source))), { ok: true, value: stored })
  assert.throws(() => encodeMsgpack(foreign('new (class A {})()')), /an object of a class/)
})

test('an agent takes options, handlers, payloads and stored values of another realm', async () => {
  await using bank = await createAgent(
    foreign("{ listen: ['/ip4/127.0.0.1/tcp/0'], limits: { sessionsMax: 7000 } }"),
  )
  assert.equal(bank.configuration.limits.sessionsMax, 7000)
  await using shop = await createAgent()
  await shop.join(await bank.invite({ roles: ['member'] }), { roles: ['member'] })
  bank.handle('data', foreign('async ({ payload }) => Uint8Array.of(payload[0] + 1)'))
  const { payload } = await shop.request(bank.id, 'data', foreign('Uint8Array.of(1)'))
  assert.deepEqual([...(payload as Uint8Array)], [2])
  const vault = await bank.vault.create('orders')
  await vault.set('order', foreign(source))
  assert.deepEqual(vault.get('order'), stored)
})
