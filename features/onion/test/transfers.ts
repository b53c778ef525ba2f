// Onion routes in the link matrix (design/evidence/networks.md#link-matrix).

import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'onion',
    feature: 'onion',
    // Three agents stand between the ends.
    copies: 4,
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob', 'cem', 'dia', 'eva'], {
        mesh: { isOn: true },
      })
      bob.handle('json', () => {})
      await ann.request(bob.id, 'json', 1, { path: 'circuit' })
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        await ann.request(bob.id, 'data', payload, { path: 'circuit' })
      })
    },
  },
]
