// Retained topics in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'retained-topic',
    feature: 'topics',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await ann.topics.retain('news')
      await scene.carry(async (payload, receive) => {
        const parts = split(payload, 16_000)
        await Promise.all(parts.map((part) => ann.topics.publish('news', part)))
        for await (const one of await bob.topics.inbox<Uint8Array>('news', { from: ann.id })) {
          assert.equal(one.gap, undefined)
          receive(one.payload)
          if (one.cursor === parts.length) break
        }
      })
    },
  },
]
