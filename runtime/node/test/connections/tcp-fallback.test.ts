import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mib, silentLogger, sleep } from '@myelin/base'
import type { PeerEvent, PeerInfo } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { TcpFallback } from '../../../agent/src/parts/tcp-fallback.ts'

const bob = 'bob' as AgentId
const overQuic = '/ip4/192.0.2.1/udp/4001/quic-v1'
const overTcp = '/ip4/192.0.2.1/tcp/4001'

/** A session that sends as much as a link with 20 ms and 1 % loss lets it. Rates are bytes per ms. */
const lossy = {
  sentRate: 600,
  receivedRate: 1,
  pingMs: 450,
  queuedBytes: mib,
  heldBytes: 0,
  remoteAddress: overQuic,
  addresses: [overQuic, overTcp, `${overTcp}/htx`] as readonly string[],
  isTcpFaster: true,
  isTcpOpen: true,
}

/** Returns the attempts to move within a minute. */
async function movesOf(changes: Partial<typeof lossy>): Promise<(readonly string[])[]> {
  const path = { ...lossy, ...changes }
  const clock = new VirtualClock()
  const startMs = clock.monotonicMs()
  const moves: (readonly string[])[] = []
  let transport = 'quic'
  let tell = (_: PeerEvent) => {}
  const peer = () => {
    const { queuedBytes, heldBytes, remoteAddress } = path
    const ms = clock.monotonicMs() - startMs
    const counts = { bytesSent: ms * path.sentRate, bytesReceived: ms * path.receivedRate }
    const stats = { ...counts, queuedBytes, heldBytes, roundTripMs: 20 }
    return { agent: bob, transport, remoteAddress, stats } as PeerInfo
  }
  using _fallback = new TcpFallback({
    agent: {
      peers: () => [peer()],
      known: (agent) => ({ agent, addresses: path.addresses }),
      ping: () => sleep(clock, path.pingMs).then(() => path.pingMs),
      move: async (_, addresses) => {
        moves.push(addresses)
        if (!path.isTcpOpen) throw new Error('no answer')
        transport = 'tcp'
        return peer()
      },
      watchPeers: (watcher) => {
        tell = watcher
        return { [Symbol.dispose]: () => {} }
      },
    },
    clock,
    logger: silentLogger,
    isTcpFaster: () => path.isTcpFaster,
  })
  tell({ kind: 'connected', peer: peer(), handshakeMs: 1, isResumed: false, attempt: 0 })
  await clock.advance(60_000)
  return moves
}

test('a session that QUIC holds back moves to the TCP address of its peer', async () => {
  assert.deepEqual(await movesOf({}), [[overTcp]])
})

test('a TCP address that does not answer is not tried again at once', async () => {
  assert.equal((await movesOf({ isTcpOpen: false })).length, 1)
})

const staying: Record<string, Partial<typeof lossy>> = {
  'it is fast': { sentRate: 5_000 },
  'only the handler of the peer is slow': { pingMs: 22 },
  'it sends little to a busy peer': { sentRate: 20 },
  'its queue would outlast the handover': { queuedBytes: 16 * mib },
  'the peer sends much too': { receivedRate: 600 },
  'the peer waits for a handler here': { heldBytes: mib },
  'the peer has no TCP address': { addresses: [overQuic] },
  'the peer is on this machine': { remoteAddress: '/ip4/127.0.0.1/udp/4001/quic-v1' },
  'TCP would be no faster': { isTcpFaster: false },
}
for (const [reason, changes] of Object.entries(staying))
  test(`a session stays on QUIC if ${reason}`, async () => {
    assert.deepEqual(await movesOf(changes), [])
  })
