// The turns, times and buffers of one connection, packet by packet.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { err, mib, ok, silentLogger } from '@myelin/base'
import type { Deliverable } from '@myelin/fabric'
import { Guard, SecurityLog } from '@myelin/guard'
import { AgentKeys } from '@myelin/identity'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { decodeNnpPayload, encodeNnp, NnpDecoder, type NnpMessage } from '@myelin/wire'
import { NnpConnection } from '../src/nnp-connection.ts'

const slow = { tags: ['slow'] }
const network = '11111111-1111-4111-8111-111111111111'
const own = { network, name: 'test', layers: [1], capabilities: 0xff }
const hello: NnpMessage = { type: 'handshake', payload: own }
const ack = (more = {}): NnpMessage => ({
  type: 'handshake-ack',
  payload: { network, isAccepted: true, ...more },
})
const beat: NnpMessage = { type: 'heartbeat', payload: { timestamp: 0n } }
const data: NnpMessage = { type: 'forward-data', payload: { layer: 0, values: Float32Array.of(1) } }

function connected(isDialler = false) {
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  const { agent } = AgentKeys.generate(new SeededRandom('nnp'))
  const gate = (capabilities: number) =>
    new Guard({ clock, log }).gate(agent, { roles: ['member'], capabilities })
  const grant = { agent, network, capabilities: 0xff, gate }
  const [sent, taken, decoder] = [[] as string[], [] as Deliverable[], new NnpDecoder()]
  const peer = {
    isAdmitted: true,
    isPaused: false,
    bufferedBytes: 0,
    handlers: {} as ByteStreamHandlers,
  }
  const stream = Object.assign(peer, {
    attach: (handlers: ByteStreamHandlers) => Object.assign(peer, { handlers }),
    pause: () => Object.assign(peer, { isPaused: true }),
    resume: () => Object.assign(peer, { isPaused: false }),
    end: () => sent.push('end'),
    destroy: () => sent.push('destroy'),
    write(bytes: Uint8Array) {
      decoder.push(bytes, ({ type, payload }) => {
        const { message, reason } = Object(decodeNnpPayload(type, payload)).value.payload
        return sent.push(message ?? reason ?? type) > 0
      })
      return peer.bufferedBytes === 0
    },
  }) as unknown as ByteStream
  const connection = new NnpConnection({
    clock,
    log,
    own,
    stream,
    grant,
    isDialler,
    logger: silentLogger,
    decoder: new NnpDecoder(),
    admission: {
      admit: () => (peer.isAdmitted ? ok(grant) : err('expired')),
      watch: () => assert.fail(),
    },
    receive: (message) => taken.push(message),
    opened() {},
    closed() {},
  })
  let sequence = 0n
  const hear = (...messages: NnpMessage[]) =>
    peer.handlers.data(Buffer.concat(messages.map((one) => encodeNnp(one, ++sequence))))
  return { clock, connection, peer, sent, taken, hear }
}

for (const [what, isDialler, messages, answers] of [
  ['a second handshake', false, [hello, hello], 'handshake-ack nnp_out_of_turn end'],
  ['an acknowledgement to the listener', false, [ack()], 'nnp_out_of_turn end'],
  ['an early heartbeat', false, [beat], 'nnp_out_of_turn end'],
  ['a handshake to the dialler', true, [hello], 'handshake nnp_out_of_turn end'],
  ['a second acknowledgement', true, [ack(), ack()], 'handshake nnp_out_of_turn end'],
  ['a refusal', true, [ack({ isAccepted: false })], 'handshake end'],
  [
    'a listener of another network',
    true,
    [ack({ network: network.replace('1', '2') })],
    'handshake end',
  ],
  ['a disconnect', true, [ack(), { type: 'disconnect', payload: { reason: '' } }], 'handshake end'],
] as const)
  test(`${what} ends a connection before the data in the same chunk`, slow, async () => {
    const { connection, sent, taken, hear } = connected(isDialler)
    hear(...messages, data)
    assert.deepEqual([sent.join(' '), taken], [answers, []])
    await assert.rejects(connection.send(data), { code: 'GATEWAY_CLOSED' })
  })

test(
  'a peer has 10 s for its handshake, also if it sends errors, and 10 s to leave',
  slow,
  async () => {
    const { clock, connection, sent, hear } = connected()
    await clock.advance(9999)
    hear({ type: 'error', payload: { code: 1, message: 'wait' } })
    assert.equal(sent.length, 0)
    await clock.advance(10_001)
    assert.deepEqual(sent, ['nnp_handshake_timeout', 'end', 'destroy'])
    await assert.rejects(connection.ready, { code: 'GATEWAY_REFUSED' })
  },
)

test(
  'heartbeats are demanded only of a peer that has sent one, and four may be missing',
  slow,
  async () => {
    const { clock, peer, sent, hear } = connected()
    hear(hello)
    await clock.advance(10 * 30_000)
    hear(beat)
    await clock.advance(5 * 30_000)
    assert.deepEqual(sent.slice(1), [...Array(14).fill('heartbeat'), 'no heartbeat', 'end'])
    peer.handlers.closed(undefined)
    assert.equal(clock.timersPending, 0)
  },
)

test('a certificate that expires in silence is noticed at the next heartbeat', slow, async () => {
  const { clock, peer, sent, hear } = connected()
  hear(hello)
  peer.isAdmitted = false
  await clock.advance(30_000)
  assert.deepEqual(sent.slice(1), ['refused', 'end'])
})

test('reading goes on only when both the handlers and the peer have caught up', slow, async () => {
  const { connection, peer, taken, hear } = connected()
  hear(hello, ...Array(65).fill(data))
  const states: boolean[] = []
  const setBuffer = (bytes: number) => {
    peer.bufferedBytes = bytes
    return bytes > 0 ? connection.send(data) : peer.handlers.drain()
  }
  for (const step of [
    taken[0]!.release,
    taken[0]!.release,
    () => setBuffer(1),
    taken[1]!.release,
    () => setBuffer(0),
  ]) {
    await step()
    states.push(peer.isPaused)
  }
  assert.deepEqual(states, [true, true, true, true, false])
})

test(
  'a peer that leaves more than 32 MiB unread is dropped, and waiting senders are told',
  slow,
  async () => {
    const { connection, peer, sent, taken, hear } = connected()
    hear(hello, data)
    peer.bufferedBytes = 32 * mib
    await connection.send(data)
    const waiting = connection.send(data)
    peer.bufferedBytes += 1
    taken[0]!.fail(3, `${'€'.repeat(79)}😀`)
    await assert.rejects(waiting, { code: 'GATEWAY_CLOSED' })
    assert.deepEqual(sent.slice(1), ['forward-data', `${'€'.repeat(79)}\ufffd`, 'end'])
  },
)
