// BitChat meshes in simulated air. A seed decides every loss, so each run is the same.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, equalBytes } from '@myelin/base'
import { Ed25519KeyPair, sha256 } from '@myelin/crypto'
import { Air, type Station } from '@myelin/fixtures/radios/air'
import { verifies } from '@myelin/testkit'
import { addressOf, decodeFrame, encodeFrame } from '../src/bitchat/frame.ts'
import { type Message, signMessage } from '../src/bitchat/message.ts'
import { Assemblies, framesOf } from '../src/bitchat/shards.ts'

const numbered = (number: number) => Uint8Array.of(number)
const meeting = (air: Air, a: Station, b: Station) =>
  air.until(() => a.mesh.peer(b.key) !== undefined && b.mesh.peer(a.key) !== undefined)

test('a message crosses seven hops that each lose a tenth of the frames, and no eighth', async () => {
  verifies('R258')
  const air = new Air(1)
  const line = air.stations(9)
  const [first, far, beyond] = [line[0], line[7], line[8]] as [Station, Station, Station]
  await meeting(air, first, far)
  assert.equal(first.mesh.peer(far.key)?.hops, 7)
  await air.clock.advance(10_000)
  assert.equal(first.mesh.peer(beyond.key), undefined)
  air.loss = 0.1
  const payload = air.random.fill(new Uint8Array(3000))
  assert.equal(await air.complete(first.mesh.send(far.key, payload)), 'taken')
  await air.clock.advance(5000)
  assert.deepEqual(far.taken, [payload])
  assert.ok(line.every((one) => one === far || one.taken.length === 0))
  assert.ok(air.frames.every(({ bytes }) => bytes.length <= 100))
})

test('parity makes up for lost frames without a second round', async () => {
  verifies('R258')
  const air = new Air(2)
  const [a, b] = air.stations(2) as [Station, Station]
  await air.clock.advance(20_000)
  let frames = 0
  air.hears = (from) => from === 1 || ++frames % 5 !== 0
  await air.complete(a.mesh.send(b.key, new Uint8Array(1000)))
  assert.equal(a.mesh.peer(b.key)?.rounds, 1)
})

test('a lost receipt is sent again, and the message is taken once', async () => {
  const air = new Air(3)
  const [a, b] = air.stations(2) as [Station, Station]
  await meeting(air, a, b)
  air.hears = (from) => from === 0
  const sending = a.mesh.send(b.key, numbered(1))
  await air.clock.advance(4000)
  air.hears = () => true
  assert.equal(await air.complete(sending), 'taken')
  assert.deepEqual(b.taken, [numbered(1)])
})

test('in a crowd, few nodes repeat a frame', async () => {
  const air = new Air(4)
  air.hears = () => true
  const crowd = air.stations(12)
  await air.clock.advance(10_000)
  const sum = (name: 'sent' | 'repeated') =>
    crowd.reduce((all, { mesh }) => all + mesh.counts[name], 0)
  assert.ok(crowd.every(({ mesh }) => mesh.peers.length === 11))
  const repeatsOfEach = sum('repeated') / (sum('sent') - sum('repeated'))
  assert.ok(repeatsOfEach < 11 / 2, `${repeatsOfEach} of 11 repeat`)
})

test('a node that has left counts as gone, and is found again when it returns', async () => {
  const air = new Air(5)
  const events: boolean[] = []
  const a = air.station({ changed: (_, isPresent) => events.push(isPresent) })
  const b = air.station()
  await meeting(air, a, b)
  air.loss = 1
  await assert.rejects(air.complete(a.mesh.send(b.key, numbered(1))), { code: 'DTN_RADIO' })
  await air.until(() => b.mesh.peers.length === 0)
  air.loss = 0
  await meeting(air, a, b)
  assert.deepEqual(events, [true, false, true])
  await assert.rejects(a.mesh.send(b.key, new Uint8Array(8193)), /at most 8192 bytes/)
})

test('a node that is not admitted repeats frames, and its own messages are refused', async () => {
  const air = new Air(6)
  const a = air.station({ admits: (key) => equalBytes(key, c.key) })
  const [stranger, c] = air.stations(2) as [Station, Station]
  await meeting(air, a, c)
  assert.equal(await air.complete(c.mesh.send(a.key, numbered(1))), 'taken')
  assert.equal(await air.complete(stranger.mesh.send(a.key, numbered(2))), 'refused')
  assert.deepEqual(a.taken, [numbered(1)])
  assert.deepEqual(
    a.mesh.strangers.map(({ key }) => key),
    [stranger.key],
  )
})

test('a stranger that is admitted later is a peer within two seconds, and no longer once it is not', async () => {
  const air = new Air(11)
  let isAdmitted = false
  const [a, b] = [air.station({ admits: () => isAdmitted }), air.station()]
  await air.clock.advance(35_000)
  for (const peers of [[b.key], []]) {
    isAdmitted = !isAdmitted
    a.mesh.review()
    await air.clock.advance(2000)
    assert.deepEqual(
      a.mesh.peers.map(({ key }) => key),
      peers,
    )
  }
})

test("a message in another's name is dropped, and only the recipient's receipt counts", async () => {
  const air = new Air(7)
  air.hears = () => true
  const [a, b] = air.stations(2) as [Station, Station]
  const [radio, signer] = [air.radio(), Ed25519KeyPair.generate(air.random)]
  const send = (message: Message) => {
    for (const frame of framesOf(message, 0, 1)) void radio.send(encodeFrame(frame))
  }
  await meeting(air, a, b)
  const content = { kind: 'data', destination: addressOf(b.key), id: 1 } as const
  const asA = { publicKey: a.key, sign: (bytes: Uint8Array) => signer.sign(bytes) }
  send(await signMessage({ ...content, payload: numbered(1) }, asA))
  await air.until(() => b.mesh.counts.forged > 0)
  assert.deepEqual(b.taken, [])

  b.mesh.close()
  const assemblies = new Assemblies()
  let receipts = 0
  radio.listen(async (bytes) => {
    const frame = decodeFrame(bytes)
    const isForB = frame.ok && frame.value.destination === content.destination
    const whole = isForB ? assemblies.add(frame.value) : undefined
    for (const answer of whole === undefined ? [] : [1, 2]) {
      const payload = concatBytes(numbered(answer), sha256(whole?.bytes ?? bytes).subarray(0, 16))
      receipts += 1
      const head = { destination: addressOf(a.key), id: 100 + receipts }
      send(await signMessage({ ...head, kind: 'receipt', payload }, signer))
    }
  })
  await assert.rejects(air.complete(a.mesh.send(b.key, numbered(2))), { code: 'DTN_RADIO' })
  assert.ok(receipts > 0)
})

async function sleeping(seed: number, sleepMs: number) {
  const air = new Air(seed)
  const [sender, friend] = air.stations(2) as [Station, Station]
  const sleeper = air.station({ sleepMs })
  await air.until(
    () => sleeper.mesh.isAsleep && sender.mesh.peer(sleeper.key)?.friend !== undefined,
  )
  return { air, sender, friend, sleeper }
}

test('a friend keeps 50 messages for a sleeping node, which gets them in order when it wakes', async () => {
  verifies('R258')
  const { air, sender, friend, sleeper } = await sleeping(8, 300_000)
  const payloads = Array.from({ length: 50 }, (_, number) => numbered(number))
  for (const [number, payload] of payloads.entries()) {
    const from = number === 1 ? friend : sender
    assert.equal(await air.complete(from.mesh.send(sleeper.key, payload)), 'kept')
  }
  await assert.rejects(air.complete(sender.mesh.send(sleeper.key, numbered(50))))
  assert.deepEqual([sleeper.mesh.isAsleep, sleeper.taken], [true, []])
  await air.until(() => sleeper.taken.length === 50)
  assert.deepEqual(sleeper.taken, payloads)
  assert.equal(await air.complete(sleeper.mesh.send(sender.key, numbered(1))), 'taken')
  await air.until(() => sleeper.mesh.isAsleep)
})

test('a sleeping node stays awake when its friend is gone', async () => {
  const { air, sender, friend, sleeper } = await sleeping(9, 10_000)
  friend.mesh.close()
  await air.clock.advance(60_000)
  assert.equal(sleeper.mesh.isAsleep, false)
  air.hears = () => true
  await air.until(() => sleeper.mesh.isAsleep)
  assert.equal(await air.complete(sender.mesh.send(sleeper.key, numbered(1))), 'kept')
  await air.until(() => sleeper.taken.length === 1)
})

test('a node has at most ten sleeping friends', async () => {
  verifies('R258')
  const air = new Air(10)
  air.hears = (from, to) => from === 0 || to === 0
  const hub = air.station()
  const admits = (key: Uint8Array) => equalBytes(key, hub.key)
  const sleepers = Array.from({ length: 11 }, () => air.station({ sleepMs: 600_000, admits }))
  await air.clock.advance(45_000)
  assert.equal(sleepers.filter(({ mesh }) => mesh.isAsleep).length, 10)
})
