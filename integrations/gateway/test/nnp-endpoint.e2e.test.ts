import assert from 'node:assert/strict'
import { once } from 'node:events'
import { before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, type TLSSocket } from 'node:tls'
import { eventually, verifies } from '@myelin/testkit'
import { builtInTypes, encodeNnp, NnpDecoder, type NnpMessage, type NnpPacket } from '@myelin/wire'
import { Authority, type Network, type Place, placeOf } from './nnp-world.ts'

const address = '/ip4/127.0.0.1/tcp/0/tls'
const [lab, clinic] = [
  '11111111-2222-4333-8444-555555555555',
  '66666666-7777-4888-9999-aaaaaaaaaaaa',
]
const data = { layer: 3, values: new Float32Array([0.5, -1]) }

let authority: Authority
let server: Network
let client: Network
before(async () => {
  authority = await Authority.create()
  server = await authority.issue(lab, 0xff)
  client = await authority.issue(clinic, 0x03)
})

const addressOf = ({ door }: Place) => door.addresses[0] ?? ''

/** A peer of its own making: packets go out as they are given, and nothing is checked. */
class BarePeer {
  readonly socket: TLSSocket
  readonly packets: NnpPacket[] = []
  readonly #decoder = new NnpDecoder()

  private constructor(socket: TLSSocket) {
    this.socket = socket
    socket.on('data', (chunk: Buffer) => {
      this.#decoder.push(chunk, (packet) => this.packets.push(packet) > 0)
    })
    socket.on('error', () => {})
  }

  static async dial(place: Place, identity: Partial<Network> = {}): Promise<BarePeer> {
    const port = Number(addressOf(place).split('/')[4])
    const { key, cert } = identity
    const own = key === undefined || cert === undefined ? {} : { key, cert }
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...own })
    const peer = new BarePeer(socket)
    await once(socket, 'secureConnect')
    return peer
  }

  send(message: NnpMessage, sequence: bigint): void {
    this.socket.write(encodeNnp(message, sequence))
  }

  introduce(network: string, capabilities = 0x03): void {
    const payload = { network, name: 'bare', layers: [1], capabilities }
    this.send({ type: 'handshake', payload }, 1n)
  }

  get types(): string[] {
    return this.packets.map(({ type }) => type)
  }
}

test('two networks introduce themselves and send each other data of layers', async () => {
  verifies('R179', 'R175')
  await using at = placeOf(authority, server)
  await using from = placeOf(authority, client, { claims: 0x03 })
  await at.door.listen(address)
  const peer = await from.door.connect(addressOf(at))
  assert.equal(peer.network, lab)
  await from.door.send(peer.agent, 'forward-data', data)
  await eventually(() => at.taken.length === 1)
  const [guest] = at.door.peers()
  assert.deepEqual(
    [guest?.network, guest?.name, guest?.layers, guest?.capabilities],
    [clinic, 'test', [2, 1], 0x03],
  )
  assert.equal(at.taken[0]?.from, guest?.agent)
  const decoded = builtInTypes['forward-data'].decode(at.taken[0]?.payload ?? new Uint8Array())
  assert.deepEqual(decoded, { ok: true, value: data })
  const gradients = new Float32Array([1])
  await at.door.send(guest?.agent as never, 'backward-data', { layer: 3, gradients })
  await eventually(() => from.taken[0]?.type === 'backward-data')
})

test('a peer may do what its certificate grants, whatever it claims', async () => {
  verifies('R182', 'R178')
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  const peer = await BarePeer.dial(at, client)
  peer.introduce(clinic, 0xffff_ffff)
  await eventually(() => at.door.peers().length === 1)
  assert.equal(at.door.peers()[0]?.capabilities, 0x03)
  assert.equal(at.log.counts['capabilities-overclaimed'], 1)
  const weights = new Float32Array(1)
  const sync = { layer: 0, weights, biases: weights }
  peer.send({ type: 'weight-sync', payload: sync }, 2n)
  peer.send({ type: 'forward-data', payload: data }, 3n)
  await eventually(() => at.taken.length === 1)
  assert.equal(at.taken[0]?.type, 'forward-data')
  await eventually(() => peer.types.includes('error'))
  assert.equal(at.log.counts['capabilities-insufficient'], 1)
  peer.socket.destroy()
})

test('a peer that introduces itself as another network is refused', async () => {
  verifies('R182', 'R183')
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  const peer = await BarePeer.dial(at, client)
  peer.introduce(lab)
  await once(peer.socket, 'end')
  assert.deepEqual(peer.types, ['handshake-ack'])
  assert.equal(peer.packets[0]?.payload.at(-1), 0)
  assert.equal(at.log.counts['nnp-refused'], 1)
  assert.deepEqual(at.door.peers(), [])
})

test('without a certificate of the authority nobody gets as far as a packet', async () => {
  verifies('R183')
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  const stranger = await (await Authority.create()).issue(clinic, 0xff)
  for (const identity of [{}, stranger]) {
    const peer = await BarePeer.dial(at, identity)
    peer.introduce(clinic)
    await new Promise((closed) => peer.socket.once('close', closed))
    assert.deepEqual(peer.packets, [])
  }
  assert.equal(at.log.counts['nnp-refused'], 2)
  assert.deepEqual(at.taken, [])
})

test('a recorded packet that is sent again ends the connection and reaches no handler', async () => {
  verifies('R182', 'R168')
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  const peer = await BarePeer.dial(at, client)
  peer.introduce(clinic)
  const message = { type: 'forward-data', payload: data } as const
  peer.send(message, 2n)
  peer.send(message, 2n)
  peer.send(message, 3n)
  await once(peer.socket, 'end')
  assert.equal(at.taken.length, 1)
  assert.deepEqual(peer.types, ['handshake-ack', 'error'])
  assert.equal(at.log.counts['nnp-broken'], 1)
})

test('data before the introduction, and what a stranger says at length, is refused', async () => {
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  const long = { layer: 0, values: new Float32Array(300) }
  for (const payload of [data, long]) {
    const peer = await BarePeer.dial(at, client)
    peer.send({ type: 'forward-data', payload }, 1n)
    await once(peer.socket, 'end')
    assert.deepEqual(peer.types, ['error'])
  }
  assert.deepEqual(at.taken, [])
})

test('a flood of heartbeats ends the connection', async () => {
  const rates = { messagesPerSecond: 1, messagesBurst: 5 }
  await using at = placeOf(authority, server, { rates })
  await at.door.listen(address)
  const peer = await BarePeer.dial(at, client)
  peer.introduce(clinic)
  for (let i = 2n; i < 20n; i += 1n) peer.send({ type: 'heartbeat', payload: { timestamp: i } }, i)
  await once(peer.socket, 'end')
  assert.deepEqual(peer.types, ['handshake-ack', 'error'])
  assert.ok((at.log.counts['rate-limited'] ?? 0) > 0)
})

test('a peer whose certificate is trusted no more is out at once', async () => {
  verifies('R184')
  await using at = placeOf(authority, server)
  await using from = placeOf(authority, client)
  await at.door.listen(address)
  const peer = await from.door.connect(addressOf(at))
  at.verifier.updateAnchors([])
  await eventually(() => from.door.peers().length === 0)
  assert.deepEqual(at.door.peers(), [])
  await assert.rejects(from.door.send(peer.agent, 'forward-data', data), {
    code: 'GATEWAY_PEER_UNKNOWN',
  })
  await assert.rejects(from.door.connect(addressOf(at)))
})

test('who sends faster than handlers work is read no further', async () => {
  await using at = placeOf(authority, server, { releases: false })
  await using from = placeOf(authority, await authority.issue(clinic, 0xff))
  await at.door.listen(address)
  const peer = await from.door.connect(addressOf(at))
  const weights = new Float32Array(2 ** 18)
  const sync = { layer: 0, weights, biases: new Float32Array(0) }
  let sent = 0
  const sending = (async () => {
    for (; sent < 64; sent += 1) await from.door.send(peer.agent, 'weight-sync', sync)
  })()
  // 16 MiB may wait for handlers, the rest stands in buffers of the sockets and at the sender.
  await eventually(() => at.taken.length === 16)
  await sleep(50)
  assert.equal(at.taken.length, 16)
  assert.ok(sent < 64)
  for (let i = 0; i < 64; i += 1) {
    await eventually(() => at.taken.length > i)
    at.taken[i]?.message.release()
  }
  await sending
})

test('what throws while a message is taken ends that connection, and no other', async () => {
  await using at = placeOf(authority, server)
  await at.door.listen(address)
  at.taken.push = () => assert.fail('the receiver has failed')
  await using from = placeOf(authority, client)
  const peer = await from.door.connect(addressOf(at))
  await from.door.send(peer.agent, 'forward-data', data)
  await eventually(() => from.door.peers().length === 0)
  assert.equal(at.log.counts['nnp-broken'], 1)
  assert.equal((await from.door.connect(addressOf(at))).agent, peer.agent)
})
