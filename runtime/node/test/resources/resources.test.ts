import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Logger, Metrics } from '@myelin/base'
import { Shedding } from '@myelin/fabric'
import { createAgent } from '@myelin/node'
import { RecordBuffers } from '@myelin/session'
import { VirtualClock, verifies } from '@myelin/testkit'
import type { PressureEvent } from '../../../agent/src/resources/agent-resources.ts'
import { MemoryKeeper } from '../../../agent/src/resources/memory-keeper.ts'
import { pressureOf, usedPart } from '../../../agent/src/resources/pressure.ts'

const mb = 1_000_000
const idleBytes = 100 * mb
const limitBytes = 200 * mb

/** A process in which the test decides how much memory is used, and how much is garbage. */
function scene() {
  const clock = new VirtualClock()
  const memory = { usedBytes: idleBytes, garbageBytes: 0, freedBytes: 0, collections: 0 }
  const lines: string[] = []
  const logger: Logger = {
    log: (level, event, { pressure } = {}) => void lines.push(`${level} ${event} ${pressure}`),
    child: () => logger,
  }
  const relieved: string[] = []
  const shedding = new Shedding(() => void relieved.push('idle sessions'))
  const buffers = new RecordBuffers()
  const metrics = new Metrics()
  const resources = new MemoryKeeper({
    clock,
    logger,
    metrics,
    shedding,
    buffers,
    limitBytes,
    bandwidth: undefined,
    meter: {
      usage: () => ({
        residentBytes: memory.usedBytes + memory.garbageBytes,
        heapBytes: 0,
        externalBytes: 0,
        processorSeconds: 0,
        busySeconds: 0,
      }),
      collect: () => {
        memory.freedBytes = memory.garbageBytes
        memory.collections += 1
      },
      trim: () => {
        memory.garbageBytes -= memory.freedBytes
      },
    },
  })
  const events: PressureEvent[] = []
  resources.watch((event) => void events.push(event))
  return { clock, memory, lines, shedding, buffers, metrics, resources, relieved, events }
}

test('a level of pressure ends below the point where it began', () => {
  verifies('R097')
  const parts = [0.79, 0.8, 0.71, 0.69, 0.95, 0.86, 0.84, 0.75, 0.6]
  let level = pressureOf(0, 'none')
  const levels = parts.map((part) => {
    level = pressureOf(part, level)
    return level
  })
  const expected = 'none moderate moderate none severe severe moderate moderate none'
  assert.equal(levels.join(' '), expected)
  assert.equal(usedPart({ usedBytes: 90, idleBytes: 50, limitBytes: 100 }), 0.8)
  assert.equal(usedPart({ usedBytes: 50, idleBytes: 50, limitBytes: 40 }), 1)
})

test('an agent near its memory limit sheds load, and says so once when it begins and ends', async () => {
  verifies('R084', 'R097')
  const { clock, memory, lines, shedding, buffers, resources, relieved, events } = scene()
  await clock.advance(2_000)
  const taken = Array.from({ length: 20 }, () => buffers.take())
  for (const buffer of taken) buffers.give(buffer)
  const { keptBytes } = buffers
  memory.usedBytes = 185 * mb
  await clock.advance(5_000)
  assert.equal(resources.pressure, 'moderate')
  assert.ok(relieved.length > 0)
  assert.ok(buffers.keptBytes < keptBytes / 2)
  assert.throws(() => shedding.requireRoom('low', () => false), { code: 'FABRIC_OVERLOADED' })
  shedding.requireRoom('normal', () => true)
  memory.usedBytes = 199 * mb
  await clock.advance(5_000)
  assert.throws(() => shedding.requireRoom('normal', () => true), { code: 'FABRIC_OVERLOADED' })
  for (const priority of ['high', 'critical'] as const) shedding.requireRoom(priority, () => true)
  memory.usedBytes = 150 * mb
  await clock.advance(5_000)
  shedding.requireRoom('low', () => true)
  assert.deepEqual(lines, [
    'warn memory-pressure moderate',
    'warn memory-pressure severe',
    'info memory-pressure none',
  ])
  assert.deepEqual(events[0], {
    pressure: 'moderate',
    before: 'none',
    residentBytes: 185 * mb,
    limitBytes,
  })
  assert.equal(events.length, 3)
})

test('garbage is collected before anything is refused', async () => {
  verifies('R097')
  const { clock, memory, events } = scene()
  await clock.advance(1_000)
  for (let i = 0; i < 100; i += 1) {
    memory.garbageBytes += 20 * mb
    if (memory.garbageBytes >= 95 * mb) memory.garbageBytes = 95 * mb
    await clock.advance(100)
  }
  assert.deepEqual(events, [])
  assert.ok(memory.collections > 0 && memory.collections <= 10, `${memory.collections}`)
})

test('the garbage of the start does not count as what the idle process needs', async () => {
  verifies('R097')
  const { clock, memory, resources } = scene()
  memory.garbageBytes = 90 * mb
  await clock.advance(2_000)
  memory.garbageBytes = 0
  memory.usedBytes = 185 * mb
  await clock.advance(3_000)
  assert.equal(resources.pressure, 'moderate')
})

test('the pressure and what was refused for it are metrics', async () => {
  verifies('R084')
  const { clock, memory, metrics, shedding } = scene()
  await clock.advance(2_000)
  memory.usedBytes = 185 * mb
  await clock.advance(2_000)
  assert.ok(shedding.refusesStranger())
  const text = metrics.text()
  assert.match(text, /^myelin_memory_bytes\{kind="resident"\} 185000000$/m)
  assert.match(text, /^myelin_memory_limit_bytes 200000000$/m)
  assert.match(text, /^myelin_memory_pressure 1$/m)
  assert.match(text, /^myelin_shed_total\{kind="strangers"\} 1$/m)
})

test('an agent without a limit measures only when asked', () => {
  const clock = new VirtualClock()
  const shedding = new Shedding(() => {})
  const parts = { clock, shedding, metrics: new Metrics(), buffers: new RecordBuffers() }
  const logger: Logger = { log: () => {}, child: () => logger }
  const resources = new MemoryKeeper({ ...parts, logger, limitBytes: 0, bandwidth: undefined })
  assert.equal(clock.timersPending, 0)
  const { residentBytes, heapBytes, processorSeconds } = resources.usage()
  assert.ok(residentBytes > heapBytes && heapBytes > 0 && processorSeconds > 0)
})

test('an agent with a limited bandwidth counts what it sends by priority', async () => {
  verifies('R084')
  const listen = ['/memory/bandwidth-door']
  await using alice = await createAgent({ name: 'alice', listen })
  await using bob = await createAgent({ name: 'bob', bandwidth: { bytesPerSecond: 100 * mb } })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  for (const priority of ['low', 'critical'] as const)
    await bob.request(alice.id, 'echo', new Uint8Array(5_000), { priority })
  const sent = (priority: string) =>
    Number(
      new RegExp(`^myelin_sent_bytes_total{priority="${priority}"} (.*)$`, 'm').exec(
        bob.metrics.text(),
      )?.[1],
    )
  for (const priority of ['low', 'critical']) {
    const bytes = sent(priority)
    assert.ok(bytes >= 5_000 && bytes < 5_100, `${priority}: ${bytes}`)
  }
  assert.equal(sent('high'), 0)
  assert.doesNotMatch(alice.metrics.text(), /myelin_sent_bytes/)
  await assert.rejects(createAgent({ bandwidth: { bytesPerSecond: 10 } }), {
    code: 'NODE_CONFIGURATION',
  })
  await assert.rejects(createAgent({ limits: { memoryBytesMax: mb } }), {
    code: 'NODE_CONFIGURATION',
  })
})
