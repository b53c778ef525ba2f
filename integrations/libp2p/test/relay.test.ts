// What Myelin adds to the relays of libp2p: the limit of circuits, the late close and the paced search.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Connection, PeerId, PeerInfo, PeerRouting, Stream } from '@libp2p/interface'
import { systemRandom as random } from '@myelin/base/system'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { calmWalk } from '../src/calm-walk.ts'
import { walkPauseMs } from '../src/limits.ts'
import { preloadLibp2p } from '../src/optional-packages.ts'
import { sessionProtocol } from '../src/session-stream.ts'

verifies('R278')

// Loading libp2p takes a second.
const slow = { tags: ['slow'] }
const hopProtocol = '/libp2p/circuit/relay/0.2.0/hop'

const streamOf = (protocol: string): Stream =>
  Object.assign(new EventTarget(), { protocol, status: 'open' }) as unknown as Stream

test('a client gets another circuit only when one of its own has ended', slow, async () => {
  await preloadLibp2p()
  const { circuitLimit } = await import('../src/circuit-limit.ts')
  // The stream of a refused reservation is still open, and is no circuit.
  const streams = { alice: [streamOf(hopProtocol)], bob: [] as Stream[] }
  const isRefused = circuitLimit(2, (peer) => streams[String(peer) as 'alice'])
  const ask = (peer: 'alice' | 'bob'): boolean => {
    streams[peer].push(streamOf(hopProtocol))
    return !isRefused(peer as unknown as PeerId)
  }
  assert.deepEqual(
    [ask('alice'), ask('alice'), ask('alice'), ask('bob')],
    [true, true, false, true],
  )
  Object.assign(streams.alice[1] ?? {}, { status: 'closed' })
  assert.deepEqual([ask('alice'), ask('alice')], [true, false])
})

test(
  'a relayed connection closes after its last session, whatever else it carries',
  slow,
  async () => {
    await preloadLibp2p()
    const { closingLate } = await import('../src/patient-dcutr.ts')
    const sessions = [streamOf(sessionProtocol), streamOf(sessionProtocol)]
    const connection = {
      status: 'open',
      streams: [...sessions, streamOf('/ipfs/ping/1.0.0')],
      close: async () => void Object.assign(connection, { status: 'closed' }),
    }
    const late = closingLate(connection as unknown as Connection)
    await late.close()
    for (const session of sessions) {
      await new Promise(setImmediate)
      assert.equal(late.status, 'open')
      session.dispatchEvent(new Event('close'))
    }
    await eventually(() => late.status === 'closed', { what: 'the close' })
  },
)

test('the search for relays pauses after each round, also after one that fails', async () => {
  const [clock, stop, found] = [new VirtualClock(), new AbortController(), {} as PeerInfo]
  let rounds = 0
  async function* getClosestPeers(): AsyncGenerator<PeerInfo> {
    rounds += 1
    if (rounds === 1) throw new Error('no peers')
    yield found
  }
  const peerRouting = { getClosestPeers } as unknown as PeerRouting
  const walk = calmWalk({ peerRouting }, { clock, random }).walk({ signal: stop.signal })
  const next = walk.next()
  await new Promise(setImmediate)
  await clock.advance(walkPauseMs - 1)
  assert.equal(rounds, 1)
  await clock.advance(1)
  assert.equal((await next).value, found)
  stop.abort()
  await assert.rejects(walk.next())
  assert.equal(rounds, 2)
})
