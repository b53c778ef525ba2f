// An exception ends the timer, message or session in which it happened, and the agent goes on.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import {
  choreClock,
  containedClock,
  jsonDepthMax,
  type LogFields,
  type Logger,
  ok,
  silentLogger,
  utf8Encode,
} from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { eventually, VirtualClock } from '@myelin/testkit'
import { containFaults } from '../../../agent/src/parts/contained-faults.ts'
import { createAgent } from '../../src/index.ts'

const brittle = { name: 'brittle', encode: (bytes: Uint8Array) => bytes, decode: ok<Uint8Array> }
let doors = 0
const fail = () => {
  throw new Error('on purpose')
}

async function pair(t: TestContext) {
  const lines: LogFields[] = []
  const logger: Logger = {
    log: (level, _event, fields) => void lines.push({ level, ...fields }),
    child: () => logger,
  }
  const listen = [`/memory/contained-${++doors}`]
  const host = await createAgent({ name: 'host', listen, logger })
  const peer = await createAgent({ name: 'peer' })
  t.after(() => Promise.all([peer.close(), host.close()]))
  host.handle('echo', ({ payload }) => payload)
  await peer.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
  const faults = () => lines.filter(({ kind }) => kind === 'fault-contained')
  const answers = async () =>
    assert.deepEqual((await peer.request(host.id, 'echo', Uint8Array.of(7))).payload[0], 7)
  return { host, peer, faults, answers }
}

test('a timer that throws is counted, and warned of if the agent has no logger', async () => {
  const { clock, log } = containFaults(systemClock, silentLogger)
  const warned = once(process, 'warning')
  clock.setTimer(0, fail, { keepsAlive: true })
  clock.defer(fail)
  assert.equal((await warned)[0].code, 'FAULT_CONTAINED')
  await eventually(() => log.counts['fault-contained'] === 2)
})

test('a chore that throws does not take the other chores of its second with it', async () => {
  const clock = new VirtualClock()
  const faults: string[] = []
  const choresOf = (name: string) => choreClock(containedClock(clock, () => faults.push(name)))
  let isDone = false
  choresOf('one').setTimer(2000, fail)
  choresOf('other').setTimer(2000, () => {
    isDone = true
  })
  await clock.advance(3000)
  assert.deepEqual({ faults, isDone }, { faults: ['one'], isDone: true })
})

test('a codec that throws ends its message', async (t) => {
  const { host, peer, faults, answers } = await pair(t)
  host.types.register({ ...brittle, decode: fail })
  peer.types.register(brittle)
  const asked = peer.request(host.id, 'brittle', Uint8Array.of(1))
  await assert.rejects(asked, { code: 'FABRIC_PAYLOAD' })
  const { level, reason, agent } = faults()[0] ?? {}
  assert.deepEqual({ level, reason, agent }, { level: 'error', reason: 'codec', agent: peer.id })
  await answers()
})

test('an exception while a session reads ends that session with a code', async (t) => {
  const { host, peer, faults, answers } = await pair(t)
  host.types.register({ ...brittle, resource: fail })
  peer.types.register(brittle)
  const asked = peer.request(host.id, 'brittle', Uint8Array.of(1))
  await assert.rejects(asked, { code: 'SESSION_INTERNAL' })
  assert.deepEqual(
    faults().map(({ reason, agent }) => [reason, agent]),
    [['session', peer.id]],
  )
  assert.match(host.metrics.text(), /myelin_security_events_total\{kind="fault-contained"\} 1/)
  assert.equal(peer.security.log.counts['fault-contained'], undefined)
  await answers()
})

test('a listener that throws keeps no other from hearing of a peer', async (t) => {
  const { host, peer, faults, answers } = await pair(t)
  await answers()
  const heard: string[] = []
  using _first = host.sessions.watch(fail)
  using _second = host.sessions.watch(({ kind }) => heard.push(kind))
  await peer.disconnect(host.id)
  await eventually(() => heard.includes('disconnected'))
  assert.equal(faults()[0]?.reason, 'listener')
})

test('JSON that is nested too deep is refused at both ends', async (t) => {
  const { host, peer, answers } = await pair(t)
  host.handle('json', ({ payload }) => payload)
  const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`
  const deepest = JSON.parse(nested(jsonDepthMax))
  assert.deepEqual((await peer.request(host.id, 'json', deepest)).payload, deepest)
  await assert.rejects(peer.send(host.id, 'json', [deepest]), /more than 256 levels/)
  peer.types.register({ name: 'json', encode: utf8Encode, decode: () => ok('') })
  await assert.rejects(peer.request(host.id, 'json', nested(200_000)), { code: 'FABRIC_PAYLOAD' })
  await answers()
})
