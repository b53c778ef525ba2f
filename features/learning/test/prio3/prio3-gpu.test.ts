// The choice between GPU and processor, with devices whose speed and faults the tests decide.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Prio3Choice, Prio3Gpu } from '@myelin/learning'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { gpuAnswerMsMax, gpuSizesMax } from '../../src/limits.ts'
import { runOnCpu } from '../../src/prio3/engines/cpu.ts'
import { FieldProgram } from '../../src/prio3/engines/program.ts'
import { encodeNumbers, field64 } from '../../src/prio3/prime-field.ts'

const cpuMs = 10
const answer = encodeNumbers(field64, [42n])

function programOf(size = 0): FieldProgram {
  const program = new FieldProgram(field64, 1)
  program.reserve(size)
  program.copy([1], [0], [program.put(answer)])
  return program
}

/** Time passes by `cpuMs` between two looks at the clock, or by `gpuMs` if the device has run. */
function setUp(gpuMs: number, run = async (program: FieldProgram) => runOnCpu(program)) {
  const timers = new VirtualClock()
  const seen = { runs: 0, closings: 0, choices: [] as Prio3Choice[] }
  let nowMs = 0
  const gpu = new Prio3Gpu({
    clock: {
      wallMs: () => 0,
      defer: (callback) => timers.defer(callback),
      monotonicMs: () => (nowMs += cpuMs),
      setTimer: (delayMs, callback) => timers.setTimer(delayMs, callback),
    },
    onChoice: (choice) => seen.choices.push(choice),
    open: async () => ({
      name: 'card',
      isSoftware: false,
      run: (program) => {
        seen.runs += 1
        nowMs += gpuMs - cpuMs
        return run(program)
      },
      [Symbol.dispose]: () => {
        seen.closings += 1
      },
    }),
  })
  return { gpu, seen, timers }
}

test('a GPU is used only if it is clearly faster, and each size is measured once', async () => {
  verifies('R113')
  for (const [gpuMs, engine, runs] of [
    [2, 'gpu', 6],
    [9, 'cpu', 3],
    [50, 'cpu', 3],
  ] as const) {
    const { gpu, seen } = setUp(gpuMs)
    const outputs = await Promise.all([gpu.run(programOf()), gpu.run(programOf())])
    assert.deepEqual([...outputs, await gpu.run(programOf())], [answer, answer, answer])
    assert.deepEqual(seen.choices, [
      { engine, reason: `card took ${gpuMs}.0 ms and the CPU 10.0 ms` },
    ])
    assert.equal(seen.runs, runs)
  }
})

test('a fast GPU that computes other bytes is closed', async () => {
  const { gpu, seen } = setUp(1, async () => new Uint8Array(8))
  for (const size of [0, 1]) assert.deepEqual(await gpu.run(programOf(size)), answer)
  const reason = 'the GPU cannot be used: card computes other bytes than the CPU'
  assert.deepEqual(seen, { runs: 1, closings: 1, choices: [{ engine: 'cpu', reason }] })
})

test('a GPU that stops answering is given up once, for all that wait', async () => {
  let isStuck = false
  const { gpu, seen, timers } = setUp(1, async (program) =>
    isStuck ? new Promise(() => {}) : runOnCpu(program),
  )
  await gpu.run(programOf())
  isStuck = true
  const waiting = Promise.all([gpu.run(programOf()), gpu.run(programOf())])
  await eventually(() => seen.runs === 6)
  await timers.advance(gpuAnswerMsMax)
  assert.deepEqual(await waiting, [answer, answer])
  const reason = 'the GPU cannot be used: it has not answered within 20 s'
  assert.deepEqual(seen.choices.slice(1), [{ engine: 'cpu', reason }])
  assert.equal(seen.closings, 1)
})

test('ever new sizes cause a bounded number of measurements', async () => {
  const { gpu, seen } = setUp(1)
  for (let size = 0; size < 2 * gpuSizesMax; size += 1)
    assert.deepEqual(await gpu.run(programOf(size)), answer)
  assert.equal(seen.choices.length, gpuSizesMax)
})

test('a device that opens after the disposal is closed, and never gets a share', async () => {
  const { gpu, seen } = setUp(1)
  const running = gpu.run(programOf())
  gpu[Symbol.dispose]()
  assert.deepEqual([await running, await gpu.run(programOf())], [answer, answer])
  assert.deepEqual(seen, { runs: 0, closings: 1, choices: [] })
})
