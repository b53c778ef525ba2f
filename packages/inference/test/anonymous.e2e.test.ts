// Encrypted inference in anonymous visits.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anonymousCallerOf, askAnonymously, openEncrypted, serveEncrypted } from '@myelin/inference'
import type { TableModel } from '@myelin/learning/tables'
import { tableOfRows } from '@myelin/learning/tables'
import { verifies } from '@myelin/testkit'
import type { Visit } from '../../credentials/src/feature/index.ts'
import { visitScene } from '../../credentials/test/scene.ts'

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
