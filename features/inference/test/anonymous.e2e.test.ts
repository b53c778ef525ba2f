// Encrypted inference in anonymous visits.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { visitScene } from '@myelin/fixtures/certificates/credential-scene'
import { ask, clientOf } from '@myelin/fixtures/learning/inference-pair'
import {
  anonymousCallerOf,
  askAnonymously,
  callerOf,
  openEncrypted,
  serveEncrypted,
} from '@myelin/inference'
import type { TableModel } from '@myelin/learning/tables'
import { tableOfRows } from '@myelin/learning/tables'
import { verifies } from '@myelin/testkit'
import type { Visit } from '../../credentials/src/feature/index.ts'
import { decodeAnswer, decodeRequest } from '../src/protocol.ts'

/** Each ten years above 50 add a day to eight. */
const model: TableModel = {
  schema: {
    inputs: [{ kind: 'number', name: 'age', mean: 50, scale: 10, hasGaps: false }],
    target: { kind: 'number', name: 'days', mean: 8, scale: 2 },
  },
  network: { shape: [1, 1], weights: Float32Array.of(0.5, 0) },
}

test('a caller without a name is answered, also after its visit has ended', async () => {
  verifies('R199', 'R200')
  await using scene = await visitScene()
  const { ann, ben, eva, logged } = scene
  await using _service = await serveEncrypted(eva, model)
  assert.deepEqual(await askAnonymously(ann, 'eva', [{ age: 70 }]), [{ prediction: 10 }])
  assert.equal(logged.filter(({ event }) => event === 'visit-admitted').length, 1)
  await assert.rejects(askAnonymously(ben, 'eva', [{ age: 70 }]), { code: 'CREDENTIAL_MISSING' })

  const visits: Visit[] = []
  const visit: typeof ann.network.credentials.visit = async (...given) => {
    visits.push(await ann.network.credentials.visit(...given))
    return visits.at(-1) as Visit
  }
  const caller = anonymousCallerOf({ types: ann.types, network: { credentials: { visit } } }, 'eva')
  await using remote = await openEncrypted(caller)
  for (const age of [40, 60]) {
    await visits.at(-1)?.close()
    const [batch] = await Array.fromAsync(remote.predict(tableOfRows('rows', [{ age }])))
    assert.deepEqual([...(batch?.predictions ?? [])], [{ prediction: 3 + age / 10 }])
  }
  await caller[Symbol.asyncDispose]()
  assert.deepEqual(
    visits.map(({ isOpen }) => isOpen),
    [false, false, false],
  )
  await assert.rejects(caller(new Uint8Array(1), { timeoutMs: 1000 }), /disposed/)
})

test('visitors that take all their places leave room for callers with a name', {
  tags: ['slow'],
}, async () => {
  await using scene = await visitScene()
  const { ann, ben, eva } = scene
  await using service = await serveEncrypted(eva, model)
  const named = callerOf(ben, 'eva')
  let key: Uint8Array = new Uint8Array(0)
  await using client = await clientOf((bytes, options) => {
    if (decodeRequest(bytes)?.kind === 'key') key = bytes
    return named(bytes, options)
  })
  await ask(client, [{ age: 70 }])
  for (const visit of [0, 1, 2, 3]) {
    await using visitor = anonymousCallerOf(ann, 'eva')
    // Byte 34 is the first of the client's id.
    for (const id of [0, 1, 2, 3])
      await visitor(key.with(34, 4 * visit + id), { timeoutMs: 60_000 })
  }
  // The visitors have 8 places, whether the later ones were refused or have replaced silent ones.
  assert.equal(service.counts.clients, 9)
  assert.equal(
    decodeAnswer(await named(key.with(34, key[34]! ^ 1), { timeoutMs: 60_000 })).status,
    'ok',
  )
})
