import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeyedMutex, Mutex, PoisoningMutex } from '@myelin/base'
import * as fc from 'fast-check'

interface Call {
  readonly key: number
  /** Microtasks before the call, and within its task. */
  readonly before: number
  readonly within: number
  readonly fails: boolean
}

type Run = (key: number, task: () => Promise<void>) => Promise<void>

const calls: fc.Arbitrary<Call[]> = fc.array(
  fc.record({ key: fc.nat(2), before: fc.nat(8), within: fc.nat(8), fails: fc.boolean() }),
  { maxLength: 20 },
)

test('tasks never overlap, keep their order and have their own outcomes', async () => {
  await fc.assert(
    fc.property(calls, async (list) => {
      const mutex = new Mutex()
      const { events, outcomes } = await play(list, (_, task) => mutex.run(task))
      assert.deepEqual(events, serial([...list.keys()]))
      assert.deepEqual(outcomes, ownOutcomes(list))
    }),
  )
})

test('a poisoning mutex runs the tasks up to the first that fails', async () => {
  await fc.assert(
    fc.property(calls, async (list) => {
      const mutex = new PoisoningMutex()
      const { events, outcomes } = await play(list, (_, task) => mutex.run(task))
      const failed = [...list, { fails: true }].findIndex(({ fails }) => fails)
      assert.deepEqual(events, serial([...list.keys()].slice(0, failed + 1)))
      assert.deepEqual(
        outcomes,
        list.map((_, index) => (index < failed ? 'done' : failed)),
      )
    }),
  )
})

test('the tasks of each key run one at a time in their order, and no key stays behind', async () => {
  await fc.assert(
    fc.property(calls, fc.boolean(), async (list, startsSynchronously) => {
      const mutex = new KeyedMutex<number>({ startsSynchronously })
      const { events, outcomes } = await play(list, (key, task) => mutex.run(key, task))
      for (const { key } of list) {
        const hasKey = (index: number): boolean => list[index]?.key === key
        assert.deepEqual(events.filter(hasKey), serial([...list.keys()].filter(hasKey)))
      }
      assert.deepEqual([outcomes, mutex.size], [ownOutcomes(list), 0])
    }),
  )
})

/** A task records its index when it starts and when it ends, and fails with its index. */
async function play(
  list: readonly Call[],
  run: Run,
): Promise<{ events: number[]; outcomes: unknown[] }> {
  const events: number[] = []
  const outcomes: Promise<unknown>[] = []
  for (const [index, { key, before, within, fails }] of list.entries()) {
    for (let tick = 0; tick < before; tick += 1) await undefined
    const result = run(key, async () => {
      events.push(index)
      for (let tick = 0; tick < within; tick += 1) await undefined
      events.push(index)
      if (fails) throw index
    })
    outcomes.push(
      result.then(
        () => 'done',
        (error: unknown) => error,
      ),
    )
  }
  return { events, outcomes: await Promise.all(outcomes) }
}

function serial(indexes: readonly number[]): number[] {
  return indexes.flatMap((index) => [index, index])
}

function ownOutcomes(list: readonly Call[]): unknown[] {
  return list.map(({ fails }, index) => (fails ? index : 'done'))
}
