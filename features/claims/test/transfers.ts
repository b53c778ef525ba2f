// Claims in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { beside, byStream } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  // A claim is smaller than its signatures, so a stream fills the link, and the claims have to pass it.
  {
    name: 'claims-beside-stream',
    feature: 'claims',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'], { mesh: { isOn: true } })
      await Promise.all([ann, bob].map(({ claims }) => claims.start([ann.id, bob.id])))
      await ann.claims.take('ready')
      await beside(scene.carry(byStream(ann, bob)), async (round) => {
        for (const { claims } of [ann, bob])
          assert.equal(await claims.take(`name-${round}`), ann.id)
        await scene.sleep(5000)
      })
    },
  },
]
