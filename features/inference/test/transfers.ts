// Encrypted inference in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import { callerOf, openEncrypted, serveEncrypted } from '@myelin/inference'
import { type TableModel, tableOfRows } from '@myelin/learning/tables'

const model: TableModel = {
  schema: {
    inputs: [{ kind: 'number', name: 'age', mean: 50, scale: 10, hasGaps: false }],
    target: { kind: 'number', name: 'days', mean: 8, scale: 2 },
  },
  network: { shape: [1, 1], weights: Float32Array.of(0.5, 0) },
}

export const transfers: Transfers = [
  // The payload is the keys and ciphertexts of the calls that were answered.
  {
    name: 'inference',
    feature: 'inference',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      scene.opened.use(await serveEncrypted(bob, model))
      await scene.measure(async () => {
        const call = callerOf(ann, bob.id)
        let bytes = 0
        await using remote = await openEncrypted(async (request, options) => {
          const answer = await call(request, options)
          bytes += request.length + answer.length
          return answer
        })
        while (bytes < scene.link.payloadBytes) {
          const [answer] = await Array.fromAsync(remote.predict(tableOfRows('rows', [{ age: 70 }])))
          assert.ok(Math.abs(Number(answer?.predictions[0]?.prediction) - 10) < 0.01)
        }
        return bytes
      })
    },
  },
]
