// Encrypted inference between whole agents, with SEAL in its threads.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { lineModel, modelOf, randomRows } from '@myelin/fixtures/learning/inference-models'
import { ask, clientOf } from '@myelin/fixtures/learning/inference-pair'
import { askEncrypted, serveEncrypted } from '@myelin/inference'
import { inference } from '@myelin/inference/feature'
import { predictRows, tableModelToFile } from '@myelin/learning/tables'
import { createAgent } from '@myelin/node'
import { decodeAnswer, decodeRequest } from '../src/protocol.ts'
import { ModelServer } from '../src/server.ts'

const listen = ['/ip4/127.0.0.1/tcp/0']
const rows = [{ x0: 2, x1: 0.5 }]

test('only a caller with the capability gets predictions', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-inference-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const policyFile = join(folder, 'policy.toml')
  const all = 'sends = ["*"]\nreceives = ["*"]'
  writeFileSync(
    policyFile,
    `[roles.other]\n${all}\n[roles.asker]\n${all}\ncapabilities = ["forward-propagation"]\n`,
  )
  await using bob = await createAgent({ name: 'bob', listen, access: { policyFile } })
  await using ann = await createAgent({ name: 'ann' })
  await using eve = await createAgent({ name: 'eve' })
  await ann.join(await bob.invite({ roles: ['asker'] }), { roles: ['member'] })
  await eve.join(await bob.invite({ roles: ['other'] }), { roles: ['member'] })
  await assert.rejects(askEncrypted(ann, 'bob', rows), {
    code: 'INFERENCE_UNAVAILABLE',
    message: /myelin model serve/,
  })
  const model = modelOf([5, 3])
  await using service = await serveEncrypted(bob, model)
  await assert.rejects(serveEncrypted(bob, model), { code: 'INFERENCE_SERVED_ALREADY' })
  const table = randomRows(5, 1100)
  await assert.rejects(askEncrypted(eve, 'bob', table), { code: 'FABRIC_INCAPABLE' })
  assert.deepEqual(await askEncrypted(ann, 'bob', table), await predictRows(model, table))
  assert.deepEqual(service.counts, { clients: 0, queries: 3, busy: 0 })
})

test('health shows the clients, a removed peer loses its keys, and a served model is not ended', async () => {
  await using bob = await createAgent({ name: 'bob', listen })
  await using ann = await createAgent({ name: 'ann' })
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const serving = await bob.features.open(inference)
  await assert.rejects(serving.serve(Uint8Array.of(1)), { code: 'INFERENCE_MODEL_UNFIT' })
  await using _served = await serving.serve(tableModelToFile(lineModel))
  await askEncrypted(ann, 'bob', rows)
  await using client = await clientOf(
    async (bytes) => (await ann.request('bob', 'encrypted-inference', bytes)).payload as Uint8Array,
  )
  assert.deepEqual(await ask(client, rows), [6])
  const figures = async () =>
    (await bob.features.health()).find(({ about }) => about === 'inference')?.figures
  assert.deepEqual(await figures(), { clients: 1, queries: 2, busy: 0 })
  await bob.features.forgetPeer(ann.id)
  assert.equal((await figures())?.clients, 0)
  assert.deepEqual(await ask(client, rows), [6])
  await assert.rejects(bob.features.end(inference), /stop "myelin model serve"/)
})

test("the server's memory is level over 1,000 queries and 100 clients", {
  tags: ['slow'],
}, async () => {
  await using server = await ModelServer.open(lineModel)
  const sent: Uint8Array[] = []
  await using client = await clientOf((bytes) => {
    sent.push(bytes)
    return server.answer('ann', bytes)
  })
  await ask(client, rows)
  const [key, query] = sent.slice(1) as [Uint8Array, Uint8Array]
  assert.equal(decodeRequest(query)?.kind, 'query')
  /** The least that the process holds meanwhile, which leaves out garbage. */
  const visits = async (count: number) => {
    let least = Infinity
    for (let visit = 0; visit < count; visit += 1) {
      for (const request of [key, ...Array(10).fill(query)])
        assert.equal(decodeAnswer(await server.answer('eve', request)).status, 'ok')
      server.forgetPeer('eve')
      least = Math.min(least, process.memoryUsage.rss())
    }
    return least / 2 ** 20
  }
  await visits(20)
  const before = await visits(30)
  await visits(70)
  // One ciphertext that is left behind for each query would add 250 MiB, and one key for each client 75 MiB.
  const grown = (await visits(30)) - before
  assert.ok(grown < 50, `it has grown by ${grown} MiB`)
})
