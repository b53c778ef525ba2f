import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { KeyedMutex, Mutex, PoisoningMutex } from '@myelin/base'

const failure = new Error('the task has failed')

function fail(): never {
  throw failure
}

test('a task starts one microtask after the call, if the mutex is free', async () => {
  const started: string[] = []
  void new Mutex().run(() => started.push('plain'))
  void new PoisoningMutex().run(() => void started.push('poisoning'))
  void new KeyedMutex<string>().run('a', () => started.push('keyed'))
  assert.equal(started.length, 0)
  await undefined
  assert.deepEqual(started, ['plain', 'poisoning', 'keyed'])
})

test('a failure reaches only its own caller, and is no unhandled rejection', async () => {
  const [mutex, keyed] = [new Mutex(), new KeyedMutex<string>()]
  const failed = [mutex.run(fail), keyed.run('a', fail)]
  assert.deepEqual(await Promise.all([mutex.run(() => 1), keyed.run('a', () => 2)]), [1, 2])
  // The test runner fails a test with a rejection that is unhandled at the end of a turn.
  await nextTurn()
  for (const result of failed) await assert.rejects(result, failure)
})

test("a caller's handler of a failure runs before the next task and before settled resolves", async () => {
  const mutex = new Mutex()
  const events: string[] = []
  mutex.run(fail).catch(() => events.push('handled'))
  const settled = mutex.settled().then(() => events.push('settled'))
  await Promise.all([settled, mutex.run(() => events.push('next'))])
  assert.deepEqual(events, ['handled', 'settled', 'next'])
})

test('settled waits for the tasks that are queued, and not for later ones', async () => {
  const keyed = new KeyedMutex<string>()
  const mutexes = [
    new Mutex(),
    new PoisoningMutex(),
    { run: (task: () => Promise<void>) => keyed.run('a', task), settled: () => keyed.settled() },
  ]
  for (const mutex of mutexes) {
    const first = Promise.withResolvers<void>()
    let isSettled = false
    void mutex.run(() => first.promise)
    void mutex.settled().then(() => {
      isSettled = true
    })
    void mutex.run(() => new Promise<void>(() => {}))
    await nextTurn()
    assert.equal(isSettled, false)
    first.resolve()
    await nextTurn()
    assert.equal(isSettled, true)
  }
})

test('a poisoned mutex rejects every later task with the first failure, without running it', async () => {
  const mutex = new PoisoningMutex()
  const results = [mutex.run(fail), mutex.run(() => assert.fail('it has run')), mutex.settled()]
  await Promise.all(results.map((result) => assert.rejects(result, failure)))
  await assert.rejects(
    mutex.run(() => {}),
    failure,
  )
})

test('a key does not wait for another, and is free when the caller of its last task goes on', async () => {
  const mutex = new KeyedMutex<string>()
  const held = Promise.withResolvers<void>()
  const holding = mutex.run('a', () => held.promise)
  await mutex.run('b', () => {})
  assert.deepEqual([mutex.size, mutex.isLocked('a'), mutex.isLocked('b')], [1, true, false])
  held.reject(failure)
  assert.equal(await holding.catch(() => mutex.size), 0)
})

test('with startsSynchronously, only the task of a free key starts during the call', async () => {
  const mutex = new KeyedMutex<string>({ startsSynchronously: true })
  const started: number[] = []
  void mutex.run('a', () => started.push(1))
  void mutex.run('a', () => started.push(2))
  const failed = mutex.run('b', fail)
  assert.deepEqual(started, [1])
  await assert.rejects(failed, failure)
  await mutex.settled()
  assert.deepEqual([started, mutex.size], [[1, 2], 0])
})
