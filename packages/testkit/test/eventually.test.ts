import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually, patientMs } from '@myelin/testkit'

/** Runs `work` with another slowness. It is synchronous, so that no other test sees the variable. */
function withSlowness<Value>(slowness: string, work: () => Value): Value {
  const before = process.env.TEST_SLOWNESS
  process.env.TEST_SLOWNESS = slowness
  try {
    return work()
  } finally {
    if (before === undefined) delete process.env.TEST_SLOWNESS
    else process.env.TEST_SLOWNESS = before
  }
}

/** Counts the timers that keep the process alive, at the start and at the end of a test. */
function leavesNoTimer(t: TestContext): void {
  const timers = () => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length
  const before = timers()
  t.after(() => assert.ok(timers() <= before, 'a timer is left'))
}

test('a wait returns the first truthy value, of a function or of its promise', async (t) => {
  leavesNoTimer(t)
  const values = [undefined, null, false, 0, '', 'there', 'too late']
  assert.equal(await eventually(() => values.shift()), 'there')
  let looks = 0
  assert.equal(await eventually(async () => ++looks === 11 && looks), 11)
})

test('at the deadline the error says what was awaited, and where', async (t) => {
  leavesNoTimer(t)
  const isReady = () => false
  await assert.rejects(
    eventually(() => isReady(), { withinMs: 5 }),
    (error: Error) => {
      assert.match(error.message, /^waited \d+ ms in vain for \(\) => isReady\(\)$/)
      assert.match(error.stack?.split('\n')[1] ?? '', /eventually\.test\.ts:\d+/)
      return true
    },
  )
  const waiting = eventually(isReady, { what: 'the leader', withinMs: 5, everyMs: 60_000 })
  await assert.rejects(waiting, /in vain for the leader$/)
})

test('the deadline holds while a look is pending, and no look follows it', async () => {
  const answer = Promise.withResolvers<boolean>()
  let looks = 0
  const look = () => {
    looks += 1
    return answer.promise
  }
  await assert.rejects(eventually(look, { withinMs: 5 }), /in vain/)
  answer.resolve(false)
  await sleep(5)
  assert.equal(looks, 1)
})

test('an error of a look ends the wait', async (t) => {
  leavesNoTimer(t)
  const error = new Error('the server has ended')
  await assert.rejects(
    eventually(() => assert.fail(error)),
    error,
  )
  let looks = 0
  await assert.rejects(
    eventually(() => ++looks === 3 && Promise.reject(error)),
    error,
  )
})

test('without a pause a wait looks in every turn of the event loop', async () => {
  let turns = 0
  let next = setImmediate(function count() {
    turns += 1
    next = setImmediate(count)
  })
  let looks = 0
  await eventually(() => ++looks > 50, { everyMs: 0 }).finally(() => clearImmediate(next))
  assert.equal(turns, 50)
})

test('mock timers stop neither the looks nor the deadline', async (t) => {
  t.mock.timers.enable()
  let looks = 0
  await eventually(() => ++looks > 10)
  await assert.rejects(
    eventually(() => false, { withinMs: 5 }),
    /in vain/,
  )
})

test('the slowness of the machine multiplies time limits', async () => {
  const stretched = (slowness: string, ms: number) => withSlowness(slowness, () => patientMs(ms))
  assert.equal(stretched('', 100), 100)
  assert.equal(stretched('4', 100), 400)
  assert.equal(stretched('1.5', 5), 8)
  assert.equal(stretched('4', Number.POSITIVE_INFINITY), 2 ** 31 - 1)
  for (const wrong of ['slow', '0', '-1', 'Infinity'])
    assert.throws(() => stretched(wrong, 100), /TEST_SLOWNESS is .* a number above 0/)
  const waiting = withSlowness('3', () => eventually(() => false, { withinMs: 2 }))
  await assert.rejects(waiting, /waited 6 ms/)
})
