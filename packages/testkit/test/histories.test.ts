import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  casRegister,
  checkHistory,
  drawHistory,
  keyValueStore,
  type Operation,
  register,
  type Value,
} from '@myelin/testkit/histories'

const read = { kind: 'read' } as const
const write = (value: Value) => ({ kind: 'write', value }) as const

/** A call with the times of its beginning and its answer. */
function operation<Call>(
  client: string,
  call: Call,
  [calledAt, at]: readonly [number, number],
  answer: Value = true,
): Operation<Call> {
  return { client, call, calledAt, answered: { at, answer } }
}

test('a read that misses a finished write is a contradiction of these two', () => {
  const stale = operation('b', read, [6, 7], 1)
  const written = operation('a', write(2), [4, 5])
  const others = [operation('a', write(1), [0, 1]), operation('c', read, [2, 3], 1)]
  const result = checkHistory(register, [...others, written, stale])
  assert.deepEqual(result, {
    verdict: 'not_linearizable',
    part: '',
    operations: [written, stale],
    isFromAnyState: true,
    isSmallest: true,
  })
  assert.deepEqual(drawHistory(register, [stale, written]), [
    'a: write 2 → true  ├─┤',
    'b: read → 1            ├─┤',
  ])
})

test('a read of a value that nothing has written contradicts the beginning', () => {
  const invented = operation('b', read, [2, 3], 9)
  const result = checkHistory(register, [operation('a', write(1), [0, 1]), invented])
  assert.ok(result.verdict === 'not_linearizable')
  assert.deepEqual(result.operations, [invented])
  assert.equal(result.isFromAnyState, false)
})

test('a write that timed out may take effect late, or never, but only once', () => {
  const lost = { client: 'a', call: write(1), calledAt: 0 }
  const reads = (...answers: Value[]) =>
    answers.map((answer, i) => operation('b', read, [2 * i + 1, 2 * i + 2], answer))
  const verdict = (history: readonly Operation<typeof lost.call | typeof read>[]) =>
    checkHistory(register, history).verdict
  assert.equal(verdict([lost, ...reads(null, null, 1)]), 'linearizable')
  assert.equal(verdict([lost, ...reads(null, null)]), 'linearizable')
  assert.equal(verdict([lost, ...reads(1, null)]), 'not_linearizable')
  assert.equal(
    verdict([
      lost,
      ...reads(1),
      operation('c', write(2), [10, 11]),
      operation('c', read, [12, 13], 1),
    ]),
    'not_linearizable',
  )
})

test('calls that touch in time are concurrent', () => {
  const read1 = (from: number) => operation('b', read, [from, 9], null)
  const written = operation('a', write(1), [0, 5])
  assert.equal(checkHistory(register, [written, read1(5)]).verdict, 'linearizable')
  assert.equal(checkHistory(register, [written, read1(6)]).verdict, 'not_linearizable')
})

test('of two equal compare-and-sets at the same time, one fails', () => {
  const swap = { kind: 'cas', from: null, to: 1 } as const
  const both = (answer: boolean) => [
    operation('a', swap, [0, 2]),
    operation('b', swap, [1, 3], answer),
  ]
  assert.equal(checkHistory(casRegister, both(false)).verdict, 'linearizable')
  assert.equal(checkHistory(casRegister, both(true)).verdict, 'not_linearizable')
})

test('keys are judged by themselves, and the one that fails is named', () => {
  const put = (key: string) => ({ kind: 'put', key, value: 'a' }) as const
  const append = (key: string) => ({ kind: 'append', key, value: 'b' }) as const
  const get = (key: string) => ({ kind: 'get', key }) as const
  const on = (key: string, answer: string) => [
    operation('a', put(key), [0, 1]),
    operation('a', append(key), [2, 3]),
    operation('a', get(key), [4, 5], answer),
  ]
  const good = checkHistory(keyValueStore, [...on('x', 'ab'), ...on('y', 'ab')])
  assert.ok(good.verdict === 'linearizable')
  assert.deepEqual([...good.orders.keys()], ['x', 'y'])
  const bad = checkHistory(keyValueStore, [...on('x', 'ab'), ...on('y', 'a')])
  assert.ok(bad.verdict === 'not_linearizable')
  assert.equal(bad.part, 'y')
})

test('at its limit, the checker says that it does not know', { tags: ['slow'] }, () => {
  const writes = Array.from({ length: 12 }, (_, i) => operation(`${i}`, write(i), [i, 100]))
  // One read after another sees the writes in an order that is the last to be tried.
  const reads = Array.from({ length: 12 }, (_, i) =>
    operation('r', read, [20 + 2 * i, 21 + 2 * i], 11 - i),
  )
  const history = [...writes, ...reads]
  assert.deepEqual(checkHistory(register, history, { stepsMax: 10 }), {
    verdict: 'unknown',
    parts: [''],
  })
  assert.equal(checkHistory(register, history).verdict, 'linearizable')
})

test('a hundred lost writes do not hide a stale read', () => {
  const lost = Array.from({ length: 100 }, (_, i) => ({ client: i, call: write(i), calledAt: i }))
  // Half of the lost writes were seen, each once.
  const seen = Array.from({ length: 50 }, (_, i) =>
    operation('r', read, [100 + 2 * i, 101 + 2 * i], 2 * i),
  )
  const written = operation('w', write('new'), [300, 301])
  const history = [...lost, ...seen, written]
  const check = (answer: Value) =>
    checkHistory(register, [...history, operation('r', read, [302, 303], answer)])
  assert.equal(check('new').verdict, 'linearizable')
  assert.equal(check(99).verdict, 'linearizable')
  const stale = check(null)
  assert.ok(stale.verdict === 'not_linearizable')
  assert.equal(stale.operations.length, 2)
})

test('an answer before its call is an error in the recording', () => {
  assert.throws(() => checkHistory(register, [operation('a', read, [2, 1], null)]), {
    code: 'BASE_ASSERTION',
  })
})
