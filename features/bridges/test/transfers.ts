// Bridges in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { Crossing, httpBridge } from '@myelin/bridges'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'bridge',
    feature: 'bridges',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      const crossing = new Crossing({ agent: ann, types: ['data'], nameOf: () => '' })
      const options = { crossing, clock: scene.clock, port: 0, admits: () => true }
      const { url } = scene.opened.use(await httpBridge(options))
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        const answer = await fetch(new URL(`/to/${bob.id}/data`, url), {
          method: 'POST',
          body: payload,
        })
        assert.ok(answer.ok, await answer.text())
      })
    },
  },
]
