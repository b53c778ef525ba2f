// The mesh in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { byStream, split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'stream-in-mesh',
    feature: 'mesh',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'], { mesh: { isOn: true } })
      await scene.carry(byStream(ann, bob))
    },
  },
  {
    name: 'gossip',
    feature: 'mesh',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'], { mesh: { isOn: true } })
      await scene.carry(async (payload, receive) => {
        bob.mesh?.subscribe('news', (message) => receive(message.payload as Uint8Array))
        await scene.until(() => ann.mesh?.subscribes(bob.id, 'news'))
        for (const part of split(payload, 200_000))
          assert.equal(await ann.mesh?.publish('news', part, 'data'), 1)
      })
    },
  },
]
