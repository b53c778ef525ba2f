// Mixes in the link matrix (design/evidence/networks.md#link-matrix).

import { noise, split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'mix',
    feature: 'mix',
    // A request of 32 KiB takes 21 packets with its reply block and answer. Each has 7,944 bytes, and makes four hops.
    copies: (4 * 21 * 7944) / 32_768,
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob', 'cem', 'dia', 'eva'], {
        mesh: { isOn: true },
      })
      await scene.carry(
        async (payload, receive) => {
          bob.network.mix?.handle('take', (part) => {
            receive(part)
            return new Uint8Array()
          })
          for (const part of split(payload, 32_768))
            await ann.network.mix?.request(bob.id, 'take', part)
        },
        noise(12 * 32_768),
      )
    },
  },
]
