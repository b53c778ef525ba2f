// QUIC by OpenSSL over UDP in memory: the same tests as over sockets.

import { test as register } from 'node:test'
import { noOpenssl } from '@myelin/fixtures/transports/quic-engines'
import { streamTransportCompliance } from '@myelin/testkit'
import { MemoryUdp } from './memory-udp.ts'
import { testConnections } from './quic-connection-suite.ts'
import { testLanes } from './quic-lane-suite.ts'
import { address } from './quic-streams.ts'

/** They wait for a timeout, or move megabytes. */
const slowTitles = /without an answer|not allowed|a hundred|lanes carry/
const { quic } = new MemoryUdp()
const test = (title: string, body: () => Promise<void>): Promise<void> =>
  register(title, { skip: noOpenssl, tags: slowTitles.test(title) ? ['slow'] : [] }, body)

streamTransportCompliance(
  async () => ({
    // A dial to a port without a listener takes this long.
    transport: quic({ handshakeTimeoutMs: 3_000 }),
    address: () => address,
    dispose: async () => {},
  }),
  { test, name: 'quic in memory' },
)
testConnections(test, quic)
testLanes(test, quic)
