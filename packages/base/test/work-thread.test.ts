import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { BaseError } from '../src/errors.ts'
import { serveWork, WorkThread } from '../src/work.ts'

const program = `
  import { serveWork } from '${new URL('../src/work-thread.ts', import.meta.url)}'
  import { BaseError } from '${new URL('../src/errors.ts', import.meta.url)}'
  let count = 0
  serveWork({
    count: (step, report) => { report(count); return count += step },
    forever: (_, report) => { report(0); for (;;); },
    refuse: () => { throw new BaseError('BASE_STORE', 'no', { kind: 'usage' }) },
    crash: () => { throw 7 },
    exit: () => process.exit(3),
    late: () => new Promise(() => setImmediate(() => { throw new Error('late') })),
  })`
type Task = (input: number, report: (progress: number) => void) => number
const open = () =>
  new WorkThread<Record<string, Task>, number>(
    () => new Worker(new URL(`data:text/javascript,${encodeURIComponent(program)}`)),
  )

test('tasks run in order in one thread, and errors keep their codes', async () => {
  await using thread = open()
  const seen: number[] = []
  const onProgress = (count: number) => void seen.push(count)
  const results = [1, 2, 3].map((step) => thread.run('count', step, { onProgress }))
  assert.equal(thread.pending, 3)
  assert.deepEqual(await Promise.all(results), [1, 3, 6])
  assert.deepEqual(seen, [0, 1, 3])
  await assert.rejects(thread.run('refuse', 0), { code: 'BASE_STORE', kind: 'usage' })
  await assert.rejects(thread.run('crash', 0), { code: 'BASE_THREAD', message: /failed: 7/ })
  assert.equal(await thread.run('count', 1), 7)
  assert.equal(thread.pending, 0)
})

test('a thread that was aborted or has died is replaced', { tags: ['slow'] }, async () => {
  await using thread = open()
  const [running, waiting] = [new AbortController(), new AbortController()]
  const begun = Promise.withResolvers<number>()
  const first = thread.run('forever', 0, { signal: running.signal, onProgress: begun.resolve })
  const second = thread.run('count', 100, { signal: waiting.signal })
  const third = thread.run('count', 1)
  await begun.promise
  waiting.abort(new Error('second'))
  await assert.rejects(second, /second/)
  running.abort(new Error('first'))
  await assert.rejects(first, /first/)
  assert.equal(await third, 1)
  await assert.rejects(thread.run('exit', 0), { code: 'BASE_THREAD', message: /code 3/ })
  await assert.rejects(thread.run('late', 0), { code: 'BASE_THREAD', message: /late/ })
  const onProgress = () => assert.fail('of the caller')
  await assert.rejects(thread.run('count', 5, { onProgress }), /of the caller/)
  assert.equal(await thread.run('count', 2), 2)
})

test('closing rejects what runs and what comes later', async () => {
  const thread = open()
  const running = assert.rejects(thread.run('forever', 0), { code: 'BASE_THREAD' })
  await thread[Symbol.asyncDispose]()
  await running
  await assert.rejects(thread.run('count', 1), /was closed/)
})

test('only the code, the kind and the message of an error leave the thread', async (t) => {
  const { port1, port2 } = new MessageChannel()
  t.after(() => port1.close())
  const refuse = () => {
    throw new BaseError('BASE_STORE', 'no', { cause: 'a secret' })
  }
  serveWork({ refuse }, port1)
  port2.postMessage({ task: 'refuse' })
  assert.deepEqual(await once(port2, 'message'), [
    { failure: { code: 'BASE_STORE', kind: 'protocol', message: 'no' } },
  ])
})

test('bytes with a buffer of their own are transferred, and a view is copied', async (t) => {
  const { port1, port2 } = new MessageChannel()
  t.after(() => port1.close())
  const kept = Uint8Array.of(1, 2, 3)
  const tasks = { first: (given: Uint8Array) => kept.subarray(0, given.length) }
  serveWork(tasks, port1)
  const thread = new WorkThread<typeof tasks>(() => port2 as unknown as Worker)
  const given = new Uint8Array(2)
  const part = await thread.run('first', given, { transfer: [given.buffer] })
  assert.deepEqual([part, given.length, kept.length], [Uint8Array.of(1, 2), 0, 3])
  const whole = await thread.run('first', new Uint8Array(3))
  assert.deepEqual([whole, kept.length], [Uint8Array.of(1, 2, 3), 0])
})
