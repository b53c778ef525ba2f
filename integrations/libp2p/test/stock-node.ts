// A node as users of js-libp2p put it together: nothing of ours in it.

import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p, type Libp2pOptions } from 'libp2p'

type Encrypter = NonNullable<Libp2pOptions['connectionEncrypters']>[number]

/** `selfQueryMs`: when it first looks for its neighbours in the DHT. */
export async function stockNode({
  selfQueryMs = 1_000,
  encrypter = noise(),
}: {
  readonly selfQueryMs?: number
  readonly encrypter?: Encrypter
} = {}) {
  const accept = () => {}
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp(), circuitRelayTransport()],
    connectionEncrypters: [encrypter],
    streamMuxers: [yamux()],
    connectionManager: { inboundConnectionThreshold: 100, maxIncomingPendingConnections: 100 },
    services: {
      identify: identify(),
      ping: ping(),
      relay: circuitRelayServer(),
      pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }),
      dht: kadDHT({
        protocol: '/myelin/kad/1.0.0',
        clientMode: false,
        initialQuerySelfInterval: selfQueryMs,
        peerInfoMapper: passthroughMapper,
        validators: { other: accept, myelin: accept },
        selectors: { other: () => 0, myelin: () => 0 },
      }),
    },
  })
  return Object.assign(node, { [Symbol.asyncDispose]: async () => await node.stop() })
}
