// Whom an attempt to punch a hole probes, and how often. `npm run lab -- nat` runs it through real routers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { udpAddress } from '@myelin/transport'
import type { Offer } from '../../../features/nat/src/hole-messages.ts'
import { guessesMax, guessSockets, probeTimesMs } from '../../../features/nat/src/limits.ts'
import { Observer } from '../../../features/nat/src/observer.ts'
import { punch, targetsOf } from '../../../features/nat/src/punch.ts'
import { mappingOf, surveyPort } from '../../../features/nat/src/survey.ts'
import { ipEndpointOf } from '../../../packages/connections/src/ip-endpoints.ts'
import { HoleWorld, type Machine } from './hole-world.ts'

verifies('R278', 'R279')

const at = (port: number, host = '203.0.113.2') => udpAddress(host, port)
const offer = (fields: Partial<Offer> = {}): Offer => ({
  secret: new Uint8Array(32),
  seen: at(5_000),
  mapping: 'stable',
  local: [],
  guesses: true,
  ...fields,
})

/** Runs an attempt with a peer that never answers. */
async function punchInVain(world: HoleWorld, machine: Machine, own: Offer, peer: Offer) {
  const { ports, guesses, system } = machine
  const { signal } = new AbortController()
  using hole = await machine.hole(true)
  const parts = { hole, own, peer, ports, guesses, signal, isInitiator: true, admits: () => true }
  const attempt = punch({ ...parts, clock: system.clock, random: system.random })
  assert.equal(await world.simulation.complete(attempt, 20_000, 'the attempt'), undefined)
  return { sent: world.sent.splice(0), sockets: machine.sockets.size }
}

test('the ports that observers see tell how a router chooses them', () => {
  const judge = (...ports: number[]) => Object.values(mappingOf(ports.map((port) => at(port))))
  assert.deepEqual(judge(4_001), [undefined, undefined])
  assert.deepEqual(judge(4_001, 4_001, 4_001), ['stable', undefined])
  assert.deepEqual(judge(9_000, 30_010, 30_011, 30_015), ['sequential', 30_016])
  assert.deepEqual(judge(30_020, 30_018), ['sequential', 30_016])
  assert.deepEqual(judge(30_000, 30_001, 41_733, 2_960), ['random', undefined])
})

test('two sequential routers meet, although other flows have taken ports of both', () => {
  const east = offer({ mapping: 'sequential', seen: at(29_999, '203.0.113.1'), nextPort: 30_000 })
  const west = offer({ mapping: 'sequential', seen: at(49_998), nextPort: 50_000 })
  // Each probe takes the next port of its router, and opens it for its own destination only.
  const flows = (own: Offer, peer: Offer, isInitiator: boolean, taken: number, step: number) =>
    targetsOf(own, peer, isInitiator).map((target, index) => [
      (own.nextPort as number) + step * (taken + index),
      ipEndpointOf(target)?.port,
    ])
  for (let takenEast = 0; takenEast <= 10; takenEast += 1)
    for (let takenWest = 0; takenWest <= 10; takenWest += 1) {
      const back = flows(west, east, false, takenWest, 2).map((flow) => flow.reverse().join())
      const isMet = flows(east, west, true, takenEast, 1).some((flow) => back.includes(flow.join()))
      assert.ok(isMet, `${takenEast} and ${takenWest} ports were taken`)
    }
})

test('a peer cannot direct probes at this machine, at groups or at the services of a system', () => {
  const hosts = ['127.0.0.1', '0.0.0.0', '169.254.169.254', '224.0.0.251', '255.255.255.255']
  const local = [
    ...hosts.map((host) => at(5_000, host)),
    ...[at(53), at(5_000, '::1'), '/dns4/localhost/udp/5000', '/ip4/10.0.0.7/tcp/5000'],
    at(5_000, '10.0.0.7'),
  ]
  const targets = targetsOf(offer(), offer({ local, mapped: at(5_000, '127.0.0.2') }), true)
  assert.deepEqual(targets, [at(5_000), at(5_000, '10.0.0.7')])
})

test('guessing is limited in each attempt and for all peers together, and can be refused', {
  tags: ['slow'],
}, async () => {
  const world = new HoleWorld(1)
  const machine = world.machine('198.51.100.1')
  const guessed = async (own: Offer) => {
    const { sent } = await punchInVain(world, machine, own, offer({ mapping: 'random' }))
    assert.ok(sent.every(({ to, bytes }) => to.includes('/203.0.113.2/') && bytes.length < 64))
    return sent.length - probeTimesMs.length
  }
  assert.equal(await guessed(offer({ guesses: false })), 0)
  assert.equal(await guessed(offer()), guessesMax)
  assert.equal(await guessed(offer()), guessesMax)
  assert.ok((await guessed(offer())) < guessesMax / 2)
})

test('the ports that an agent opens behind a symmetric router are closed again', async () => {
  const world = new HoleWorld(1)
  const machine = world.machine('198.51.100.1')
  const { sockets } = await punchInVain(world, machine, offer({ mapping: 'random' }), offer())
  assert.deepEqual([sockets, machine.sockets.size], [1 + guessSockets, 1])
})

test('an observer tells a port its address, and closes its further ports after a moment', async () => {
  const world = new HoleWorld(1, { loss: 0.1 })
  const [asker, helper] = [world.machine('198.51.100.1'), world.machine('198.51.100.2')]
  const observer = new Observer(helper.ports, helper.system.clock)
  const endpoint = (machine: Machine) => ({ family: 4, host: machine.host, port: 4_001 }) as const
  const port = await asker.ports.main(4)
  const surveying = surveyPort({
    port,
    clock: asker.system.clock,
    random: asker.system.random,
    neighbours: [{ ...endpoint(helper), agent: 'helper' as never, name: 'helper' }],
    signal: new AbortController().signal,
    ask: (_agent, request) => observer.observe(request, endpoint(asker)),
  })
  const { seen, mapping } = await world.simulation.complete(surveying, 5_000, 'the survey')
  assert.deepEqual([seen, mapping], [at(port.number, asker.host), 'stable'])
  await world.simulation.advance(5_000)
  assert.equal(helper.sockets.size, 1)
})
