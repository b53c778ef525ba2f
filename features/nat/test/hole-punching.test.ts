// NAT detection and hole punching between agents behind simulated routers. All times are simulated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { type ByteStream, type TransportError, udpAddress } from '@myelin/transport'
import { type Offer, offerType } from '../../../features/nat/src/hole-messages.ts'
import {
  natStatusMs,
  peerRate,
  retryMsMin,
  silenceMsMax,
} from '../../../features/nat/src/limits.ts'
import { HoleWorld } from './hole-world.ts'
import { PunchingAgent } from './punching-agent.ts'
import type { NatKind } from './simulated-nat.ts'

verifies('R278', 'R279')

/** Two agents behind routers, each with direct sessions to two public ones. */
function scene(eastKind?: NatKind, westKind?: NatKind) {
  const world = new HoleWorld(1)
  const east = new PunchingAgent(world, '198.51.100.1', eastKind)
  const west = new PunchingAgent(world, '198.51.100.2', westKind)
  for (const host of ['203.0.113.1', '203.0.113.2']) {
    const observer = new PunchingAgent(world, host)
    for (const agent of [east, west]) agent.connect(observer, 'tcp')
  }
  const { simulation } = world
  const punched = async (): Promise<[Reader, Reader]> => {
    east.connect(west, 'tunnel')
    assert.ok(await simulation.until(() => west.streams.length > 0, 20_000), 'no hole has opened')
    return [new Reader(east.streams[0]), new Reader(west.streams[0])]
  }
  const failure = async (): Promise<string> => {
    assert.ok(await simulation.until(() => east.nat.outcome(west.id)?.isOpen === false, 30_000))
    return Object(east.nat.outcome(west.id)).reason
  }
  return { world, simulation, east, west, punched, failure }
}

class Reader {
  readonly stream: ByteStream
  text = ''
  /** The code of the error, or `in order`. */
  closed: string | undefined

  constructor(stream: ByteStream | undefined) {
    this.stream = stream ?? assert.fail('there is no stream')
    this.stream.attach({
      data: (chunk) => {
        this.text += Buffer.from(chunk)
      },
      drain: () => {},
      end: () => this.stream.end(),
      closed: (error) => {
        this.closed = (error as TransportError | undefined)?.code ?? 'in order'
      },
    })
  }
}

const offerTimes = ({ requests }: PunchingAgent): number[] =>
  requests.filter(({ type }) => type === offerType.name).map(({ atMs }) => atMs)

const offerAt = (seen: string): Offer => ({
  secret: new Uint8Array(32),
  seen,
  mapping: 'stable',
  local: [],
  guesses: false,
})

for (const [kind, type, isSequential] of [
  [undefined, 'none', undefined],
  ['full-cone', 'full-cone', undefined],
  ['restricted', 'restricted', undefined],
  ['port-restricted', 'port-restricted', undefined],
  ['sequential', 'symmetric', true],
  ['random', 'symmetric', false],
] as const)
  test(`an agent behind ${kind ?? 'no'} NAT reports the type ${type}`, async () => {
    const { simulation, east } = scene(kind)
    const report = await simulation.complete(east.nat.report(), 10_000, 'the report')
    assert.deepEqual([report.type, report.host, report.isSequential], [type, east.id, isSequential])
  })

test('a tunnel that was opened before the feature gets a hole too', async () => {
  const { simulation, east, west } = scene('restricted', 'restricted')
  east.nat[Symbol.dispose]()
  east.connect(west, 'tunnel')
  east.nat = east.startPunching('restricted')
  assert.ok(await simulation.until(() => west.streams.length > 0, 20_000), 'no hole has opened')
})

test('a report is kept for a minute, unless the type is unknown', async () => {
  const world = new HoleWorld(1)
  const agent = new PunchingAgent(world, '198.51.100.1', 'port-restricted')
  const report = () => world.simulation.complete(agent.nat.report(), 10_000, 'the report')
  assert.match((await report()).reason, /no agent on another machine/)
  agent.connect(new PunchingAgent(world, '203.0.113.1'), 'tcp')
  agent.machine.mtu = 0
  assert.match((await report()).reason, /UDP does not reach its port/)
  agent.machine.mtu = 1_200
  const known = await report()
  assert.equal(known.type, 'port-restricted')
  assert.equal(await report(), known)
  await world.simulation.advance(natStatusMs)
  assert.notEqual(await report(), known)
})

for (const [eastKind, westKind] of [
  ['port-restricted', 'port-restricted'],
  ['sequential', 'port-restricted'],
  ['sequential', 'sequential'],
  ['port-restricted', 'random'],
] as const)
  test(`a hole between ${eastKind} and ${westKind} NAT carries a stream both ways`, async () => {
    const { simulation, east, west, punched } = scene(eastKind, westKind)
    const [near, far] = await punched()
    near.stream.write(Buffer.from('ping'.repeat(1_000)))
    far.stream.write(Buffer.from('pong'))
    near.stream.end()
    await simulation.advance(5_000)
    assert.deepEqual([near.text, far.text], ['pong', 'ping'.repeat(1_000)])
    assert.deepEqual([near.closed, far.closed], ['in order', 'in order'])
    assert.deepEqual(
      [east.nat.outcome(west.id)?.isOpen, west.nat.outcome(east.id)?.isOpen],
      [true, true],
    )
  })

test('two random NATs get no hole, and the pause between attempts grows', async () => {
  const { simulation, east, west, failure } = scene('random', 'random')
  east.connect(west, 'tunnel')
  assert.match(await failure(), /random/)
  await simulation.until(() => offerTimes(east).length === 3, 120_000)
  const [first = 0, second = 0, third = 0] = offerTimes(east)
  assert.ok(second - first >= retryMsMin && third - second >= 4 * retryMsMin)
  east.nat[Symbol.dispose]()
  await simulation.advance(600_000)
  assert.equal(offerTimes(east).length, 3)
})

test('a path that carries only small packets is not used, and the outcome names the MTU', async () => {
  const { east, west, failure } = scene('port-restricted', 'port-restricted')
  east.machine.mtu = 1_000
  east.connect(west, 'tunnel')
  assert.match(await failure(), /MTU/)
  assert.deepEqual([east.streams, west.streams], [[], []])
})

test('a hole that falls silent ends its stream, and is punched again', async () => {
  const { simulation, east, west, punched } = scene('port-restricted', 'port-restricted')
  const [near] = await punched()
  await simulation.advance(2 * silenceMsMax)
  assert.equal(near.closed, undefined, 'an idle stream stays open')
  west.machine.mtu = 0
  await simulation.until(() => near.closed !== undefined, 2 * silenceMsMax)
  assert.equal(near.closed, 'TRANSPORT_TIMEOUT')
  assert.equal(east.nat.outcome(west.id)?.isOpen, false)
  west.machine.mtu = 1_200
  assert.ok(await simulation.until(() => west.streams.length === 2, 30_000))
})

test('a stream that one side destroys is reset at the other', async () => {
  const { simulation, punched } = scene('restricted', 'full-cone')
  const [near, far] = await punched()
  far.stream.destroy()
  await simulation.advance(1_000)
  assert.equal(near.closed, 'TRANSPORT_RESET')
})

test('a stream follows a router that gets another address', async () => {
  const { simulation, east, punched } = scene('port-restricted', 'full-cone')
  const [near, far] = await punched()
  east.machine.host = '198.51.100.77'
  near.stream.write(Buffer.from('ping'))
  far.stream.write(Buffer.from('pong'))
  await simulation.advance(3_000)
  assert.deepEqual([near.text, far.text], ['pong', 'ping'])
})

test('an offer from a denied address is refused, and nothing is sent there', async () => {
  const { world, east, west, failure } = scene('full-cone', 'full-cone')
  west.machine.denied = /198\.51\.100\.1\//
  east.connect(west, 'tunnel')
  assert.match(await failure(), /an address to which this agent sends nothing/)
  assert.deepEqual(
    world.sent.filter(({ from }) => from.includes(west.id)),
    [],
  )
})

test('a peer behind an onion route learns no address, and cannot ask without limit', async () => {
  const { world, east, west } = scene('full-cone', 'full-cone')
  east.connect(west, 'onion')
  const offer = () => east.request(west.id, offerType.name, offerAt(udpAddress(east.id, 5_000)))
  for (let asked = 0; asked < peerRate.burst; asked += 1)
    await assert.rejects(offer(), /through no tunnel and no relay/)
  await assert.rejects(offer(), /asked too often/)
  assert.deepEqual(world.sent, [])
})
