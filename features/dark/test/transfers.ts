// Dark domains in the link matrix (design/evidence/networks.md#link-matrix).

import { noise, type Receive } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'dark',
    feature: 'dark',
    // Each side has a route of three hops to the meeting point.
    copies: 6,
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob', 'cem', 'dia', 'eva'], {
        mesh: { isOn: true },
      })
      let received: Receive = () => {}
      const { address } = await bob.network.dark.open({
        name: 'shop',
        prepare: (agent) =>
          void agent.handle<Uint8Array>('data', ({ payload }) => received(payload)),
      })
      await ann.request(address, 'data', noise(1))
      await scene.carry((payload, receive) => {
        received = receive
        return ann.request(address, 'data', payload)
      })
    },
  },
]
