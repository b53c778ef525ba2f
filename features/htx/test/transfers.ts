// HTTPS camouflage in the link matrix (design/evidence/networks.md#link-matrix).

import { byStream } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'htx',
    feature: 'htx',
    notOn: { virtual: 'HTX opens its own sockets.', tunnel: 'HTX needs a direct connection.' },
    async run(scene) {
      const ann = await scene.start({ listen: [] })
      const bob = await scene.start({ listen: [`/ip4/${scene.nextHost}/tcp/8080/ws/htx`] })
      await scene.connect(ann, bob)
      await scene.carry(byStream(ann, bob))
    },
  },
]
