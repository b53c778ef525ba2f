// Bundles in the link matrix (design/evidence/networks.md#link-matrix).

import type { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import type { NodeAgent } from '@myelin/node'

async function sendBundle(scene: Scene, from: NodeAgent, to: NodeAgent): Promise<void> {
  await scene.carry(async (payload, receive) => {
    const destination = `dtn://${to.id}/telemetry` as const
    to.network.bundles?.node.serve(destination, (bundle) => receive(bundle.payload))
    await from.network.bundles?.node.send({ destination, payload, lifetimeMs: 86_400_000 })
  })
}

export const transfers: Transfers = [
  {
    name: 'bundle',
    feature: 'bundles',
    async run(scene) {
      await sendBundle(scene, ...(await scene.agents(['ann', 'bob'], { dtn: { isOn: true } })))
    },
  },
  {
    name: 'bundle-tcpcl',
    feature: 'bundles',
    notOn: { virtual: 'TCPCL opens its own sockets.', tunnel: 'TCPCL needs a direct connection.' },
    async run(scene) {
      const listen = [`/ip4/${scene.nextHost.replace(/1$/, '2')}/tcp/4556/tcpcl`]
      const ann = await scene.start({ dtn: { isOn: true, neighbours: listen } })
      await sendBundle(scene, ann, await scene.start({ dtn: { isOn: true, listen } }))
    },
  },
]
