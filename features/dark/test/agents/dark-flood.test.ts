// A dark domain under a flood of calls, with routes that exist only here.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AsyncQueue, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import { callDomain, openDescriptor } from '@myelin/dark'
import { agentIdOf } from '@myelin/identity'
import type { Command } from '@myelin/privacy'
import { VirtualClock, verifies } from '@myelin/testkit'
import { DarkService, type DarkServiceParts } from '../../src/feature/dark-service.ts'

const bytesOf = (length: number) => systemRandom.fill(new Uint8Array(length))

test('a flood of calls is refused and counted, and raises the work that callers have to do', async () => {
  verifies('R284')
  const clock = new VirtualClock()
  const key = Ed25519KeyPair.generate(systemRandom)
  const relays = [1, 2, 3].map(() => ({ agent: agentIdOf(bytesOf(32)), sealKey: bytesOf(1216) }))
  const arriving = new AsyncQueue<Command>(1000)
  const asked: Command[] = []
  const stored: Uint8Array[] = []
  /** Calls come by the first route. Nothing comes by the others. */
  let built = 0
  const build = async () => {
    const isFirst = built === 0
    built += 1
    return {
      ask: async (command: Command) => void asked.push(command),
      receive: () => (isFirst ? arriving.next().then(({ value }) => value) : new Promise(() => {})),
      send: () => true,
      cut: () => {},
      route: { join: () => {} },
    }
  }
  const parts = {
    clock,
    random: systemRandom,
    logger: silentLogger,
    rotateMs: 600_000,
    idleMs: 300_000,
    seed: key.exportSeed(),
    publicKey: key.publicKey,
    callerKeys: () => undefined,
    circuits: { build },
    directory: {
      keepersOf: () => relays.map(({ agent }) => agent),
      storeAt: async (_keeper: string, bytes: Uint8Array) => stored.push(bytes) > 0,
    },
    hops: 3,
    members: () => relays.map(({ agent }) => agent),
    isSuspect: () => false,
    candidates: () => relays.length,
    relays: async () => relays,
    relayOf: async () => relays[0],
    called: () => {},
  }
  using service = new DarkService(parts as unknown as DarkServiceParts)
  await service.start()
  assert.equal(service.state.points, 3)
  const readNewest = () => {
    const opened = openDescriptor(stored.at(-1) as Uint8Array, key, clock.wallMs())
    assert.ok(opened.ok)
    return opened.value
  }
  for (let i = 0; i < 200; i += 1) arriving.push({ kind: 'introduce', data: bytesOf(1280) })
  for (let i = 0; i < 50; i += 1) arriving.push({ kind: 'introduce', data: bytesOf(9) })
  await clock.advance(30_000)
  const { refused, workBits } = service.state
  assert.deepEqual(refused, { call_unreadable: 200, call_malformed: 50 })
  assert.equal(workBits, 12)
  const { points, sealKey, ...said } = readNewest()
  assert.equal(said.workBits, 12)

  const pointKey = Buffer.from(asked[0]?.data.subarray(0, 32) ?? [])
  const point = points.find((one) => pointKey.equals(one.key))
  assert.ok(point)
  const call = async (bits: number) => {
    const made = await callDomain({
      point,
      sealKey,
      cookie: bytesOf(32),
      meetingAgent: bytesOf(32),
      workBits: bits,
      nowMs: clock.wallMs(),
      random: systemRandom,
      rest: async () => {},
    })
    arriving.push({ kind: 'introduce', data: made?.announcement ?? bytesOf(1) })
    await clock.advance(10)
  }
  await call(0)
  assert.equal(service.state.refused.call_work, 1)
  assert.equal(service.state.answered, 0)
  await call(12)
  assert.equal(service.state.answered, 1)
  assert.equal(asked.at(-1)?.kind, 'join')

  for (let i = 0; i < 200; i += 1) arriving.push({ kind: 'introduce', data: new Uint8Array(1280) })
  await clock.advance(1000)
  assert.equal(service.state.workBits, 12, 'calls without the work do not raise it further')
})
