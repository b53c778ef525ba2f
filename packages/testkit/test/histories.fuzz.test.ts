// Compares the checker with a real object, and with a search through all orders of small histories.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/testkit'
import {
  checkHistory,
  type KeyValueCall,
  keyValueStore,
  type Operation,
  type Value,
} from '@myelin/testkit/histories'
import * as fc from 'fast-check'

type History = readonly Operation<KeyValueCall>[]

interface Shape {
  readonly clients: number
  readonly calls: number
  readonly keys: readonly string[]
  readonly values: number
}

const small: Shape = { clients: 3, calls: 6, keys: ['x'], values: 2 }
const large: Shape = { clients: 8, calls: 200, keys: ['x', 'y', 'z'], values: 4 }
const seeds = fc.nat({ max: 2 ** 31 })

test('what a real object answers is accepted, with an order that explains it', async () => {
  await fc.assert(
    fc.property(seeds, (seed) => {
      const history = record(new SeededRandom(seed), large)
      const result = checkHistory(keyValueStore, history)
      assert.ok(result.verdict === 'linearizable')
      for (const order of result.orders.values()) assertExplains(order)
      const explained = [...result.orders.values()].flat().filter(({ answered }) => answered)
      assert.equal(explained.length, history.filter(({ answered }) => answered).length)
    }),
    { numRuns: 60 },
  )
})

test('with a changed answer, the verdict is that of a search through all orders', {
  tags: ['slow'],
}, async () => {
  const verdicts = { linearizable: 0, not_linearizable: 0, unknown: 0 }
  await fc.assert(
    fc.property(seeds, (seed) => {
      const random = new SeededRandom(seed)
      const history = changeAnswer(record(random, small), random)
      const result = checkHistory(keyValueStore, history)
      verdicts[result.verdict] += 1
      assert.equal(result.verdict === 'linearizable', hasOrder(history))
      if (result.verdict !== 'not_linearizable') return
      assert.ok(result.isSmallest)
      // The named answers are a reason by themselves: the others need not be known. Only what was
      // over before the first of these calls must not come later.
      const start = Math.min(...result.operations.map(({ calledAt }) => calledAt))
      const isOver = ({ answered }: Operation) =>
        result.isFromAnyState && answered !== undefined && answered.at < start
      const only = (operations: History) =>
        history.map((one) =>
          operations.includes(one) || isOver(one) ? one : { ...one, answered: undefined },
        )
      assert.ok(!hasOrder(only(result.operations)))
      if (result.isFromAnyState) return
      for (const one of result.operations)
        assert.ok(hasOrder(only(result.operations.filter((other) => other !== one))))
    }),
    { numRuns: 3000 },
  )
  assert.ok(verdicts.linearizable > 300 && verdicts.not_linearizable > 300, 'both are common')
})

/** Lets clients call an object at random times. Some never hear of the outcome. */
function record(random: SeededRandom, { clients, calls, keys, values }: Shape): History {
  const states = new Map<string, Value>()
  const history: Operation<KeyValueCall>[] = []
  const planned = Array.from({ length: clients }, (_, client) => {
    let at = random.fraction()
    return Array.from({ length: Math.ceil(calls / clients) }, () => {
      const [calledAt, effectAt, answeredAt] = [0, 0, 0].map(() => (at += random.fraction()))
      at += random.fraction()
      return { client, calledAt, effectAt, answeredAt } as Record<string, number>
    })
  }).flat()
  planned.sort((one, other) => (one.effectAt as number) - (other.effectAt as number))
  for (const { client = 0, calledAt = 0, answeredAt: at = 0 } of planned) {
    const call = drawCall(random, keys, values)
    const isLost = random.chance(0.1)
    const state = states.get(call.key) ?? keyValueStore.initial
    const after = keyValueStore.apply(state, call)
    if (!isLost || random.chance(0.5)) states.set(call.key, after.state)
    const answered = isLost ? undefined : { at, answer: after.answer }
    history.push({ client, call, calledAt, answered })
  }
  return history
}

function drawCall(random: SeededRandom, keys: readonly string[], values: number): KeyValueCall {
  const key = random.pick(keys)
  const value = () => `${random.between(1, values)}`
  const kind = random.pick(['get', 'get', 'put', 'append', 'cas'] as const)
  if (kind === 'get') return { kind, key }
  if (kind === 'cas') return { kind, key, from: value(), to: value() }
  return { kind, key, value: value() }
}

function changeAnswer(history: History, random: SeededRandom): History {
  const index = history.findIndex(({ answered }) => answered !== undefined && random.chance(0.4))
  const changed = history[index]
  if (changed?.answered === undefined) return history
  const others = history.flatMap(({ call, answered }) =>
    answered !== undefined && call.kind === changed.call.kind ? [answered.answer] : [],
  )
  const answer = changed.call.kind === 'get' ? random.pick([null, ...others]) : random.chance(0.5)
  return history.with(index, { ...changed, answered: { ...changed.answered, answer } })
}

/** Tries every order in which no call takes effect after the answer to a later one. */
function hasOrder(history: History, state: Value = null): boolean {
  if (history.every(({ answered }) => answered === undefined)) return true
  const firstAnswer = Math.min(...history.map(({ answered }) => answered?.at ?? Infinity))
  return history.some((one) => {
    if (one.calledAt > firstAnswer) return false
    const after = keyValueStore.apply(state, one.call)
    const fits = one.answered === undefined || one.answered.answer === after.answer
    return (
      fits &&
      hasOrder(
        history.filter((other) => other !== one),
        after.state,
      )
    )
  })
}

function assertExplains(order: History): void {
  let state: Value = null
  let now = Number.NEGATIVE_INFINITY
  for (const { call, calledAt, answered } of order) {
    now = Math.max(now, calledAt)
    assert.ok(answered === undefined || answered.at >= now, 'it takes effect before its answer')
    const after = keyValueStore.apply(state, call)
    if (answered !== undefined) assert.equal(after.answer, answered.answer)
    state = after.state
  }
}
