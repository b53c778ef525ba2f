// Attached workers across versions: a current one at a released daemon, and a released one at a current agent.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { silentLogger } from '@myelin/base'
import { attachAgent, createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { releasedCommit, releasedTree } from '../faults/storm/released.ts'

const slow = { tags: ['slow'] }
const lacking = `this clone lacks the commit ${releasedCommit}`
const flags = ['--conditions=@myelin/source', '--disable-warning=ExperimentalWarning']

const releasedProgram = `
import { attachAgent } from 'myelin'
const logger = { log: (_, event, { reason }) => console.log(event, reason), child: () => logger }
const { jobs } = await attachAgent({ home: process.argv[1], logger })
await jobs.work('plain', async function* ({ input, checkpoint, save, retryAfter }) {
  if (checkpoint !== undefined) return checkpoint
  yield input
  await save(input + 1n)
  await retryAfter(1)
}).ready
await jobs.work('mixed', async ({ input, step }) => {
  console.log('began', input)
  if (input === 'step') return await step('one', () => 'released')
  await new Promise((resolve) => process.stdin.once('data', resolve))
  return 'released'
}, { concurrency: 2 }).ready`

/** Runs the released sources until it is disposed of. */
function start(tree: string, folder: string, ...words: string[]) {
  const env = { PATH: process.env.PATH, HOME: folder }
  const child = spawn(process.execPath, [...flags, ...words], { cwd: tree, env })
  const exited = once(child, 'exit')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  return {
    stdin: child.stdin,
    output: () => output,
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGKILL')
      await exited
    },
  }
}

test('a current worker runs workflows at a released daemon', slow, async (t) => {
  const tree = await releasedTree(releasedCommit)
  if (tree === undefined) return t.skip(lacking)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const [main, home] = [join(tree, 'apps/cli/src/main.ts'), join(folder.path, '.myelin')]
  const options = { cwd: folder.path, env: { PATH: process.env.PATH, HOME: folder.path } }
  const run = (...words: string[]) =>
    promisify(execFile)(process.execPath, [...flags, main, ...words, '--home', home], options)
  await run('init', '--name', 'old', '--listen', '/ip4/127.0.0.1/tcp/0')
  await using _daemon = start(tree, folder.path, main, 'up', '--home', home)
  const isRunning = () => run('status').then(Boolean, () => false)
  await eventually(isRunning, { what: 'the released daemon' })
  await using agent = await attachAgent({ home, logger: silentLogger })
  const { jobs } = agent
  const resultOf = async (queue: string, input?: unknown) =>
    await (await jobs.submit(queue, input, { attempts: 1 })).result()

  await t.test('with steps, sleeps, messages and children', async () => {
    const value = { bytes: Uint8Array.of(1), large: 2n ** 60n, zero: -0, none: null }
    const attempts: number[] = []
    await jobs.work('echo', ({ input }) => input).ready
    const worker = jobs.work(
      'flow',
      async function* ({ input, step, sleep, receive, child }) {
        const busyOnce = ({ attempt }: { attempt: number }) => {
          if (attempts.push(attempt) === 1) throw new Error('busy')
          return value
        }
        const stored = await step('store', busyOnce, { attempts: 2, backoffMs: 1 })
        const first = await Promise.race([step('a', () => {}), step('b', () => {})])
        const slept = await sleep('nap', 1)
        yield input
        const answer = await receive('approve', { question: value })
        return {
          stored,
          answer: answer?.value,
          child: await child('child', 'echo', value),
          input,
          isVoid: first === undefined && slept === undefined,
        }
      },
      { keepRunsMs: 0 },
    )
    await worker.ready
    const job = await jobs.submit('flow', 5n)
    await eventually(async () => (await job.waits()).length === 1, { what: 'the question' })
    const [wait = assert.fail()] = await job.waits()
    assert.deepEqual(wait.question, value)
    await job.answer(wait, value)
    const expected = { stored: value, answer: value, child: value, input: 5n, isVoid: true }
    assert.deepEqual(await job.result(), expected)
    assert.deepEqual([attempts, await Array.fromAsync(job)], [[1, 2], [5n]])
  })

  await t.test('with the parts of a step in their order', async () => {
    const parts = Array.from({ length: 3000 }, (_, index) => index)
    jobs.work('parts', ({ step }) =>
      step('count', async function* () {
        yield* parts
      }),
    )
    const job = await jobs.submit('parts')
    assert.deepEqual(await Array.fromAsync(job), parts)
  })

  await t.test('and stores no bigint as a number', async () => {
    jobs.work('bigint', ({ input, step, child }) =>
      input === 'step' ? step('count', () => 5n) : child('count', 'echo', 5n),
    )
    for (const input of ['step', 'child'])
      await assert.rejects(resultOf('bigint', input), { message: /bigint.*upgrade the agent/ })
  })

  await t.test('and reports failures and misuse', async () => {
    jobs.work('fail', ({ input, step }) => {
      if (input === 'nested') return step('outer', () => step('inner', () => 1))
      return step('pay', () => Promise.reject(new Error('no money')), { attempts: 1 })
    })
    const dead = (message: RegExp) => ({ code: 'JOB_DEAD', message })
    await assert.rejects(resultOf('fail', 'nested'), dead(/cannot contain another step/))
    await assert.rejects(resultOf('fail', 'step'), dead(/no money/))
  })
})

test('a released worker runs jobs without steps, and gives back the others', slow, async (t) => {
  const tree = await releasedTree(releasedCommit)
  if (tree === undefined) return t.skip(lacking)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const home = join(folder.path, 'home')
  await using agent = await createAgent({ home, control: true, logger: silentLogger })
  const { jobs } = agent
  const words = ['--input-type=module', '--eval', releasedProgram, home]
  await using program = start(tree, folder.path, ...words)
  const printed = (text: RegExp) =>
    eventually(() => text.test(program.output()), { what: `${text}` })

  const beside = await jobs.submit('mixed', 'beside', { attempts: 1 })
  await printed(/began beside/)
  const stepped = await jobs.submit('mixed', 'step', { attempts: 1 })
  await printed(/began step/)
  await eventually(async () => (await stepped.status()).state !== 'running', { what: 'the return' })
  program.stdin.write('go')
  assert.equal(await beside.result(), 'released')
  await printed(/attached-channel-lost .*upgrade the package myelin of this program/)

  // The program opens the channel again after a second. Its other worker goes on.
  await assert.rejects(stepped.result({ timeoutMs: 3000 }), { code: 'JOB_TIMEOUT' })
  const plain = await jobs.submit('plain', 5n)
  assert.deepEqual([await plain.result(), await Array.fromAsync(plain)], [6n, [5n]])
  assert.equal(program.output().match(/began step/g)?.length, 1)

  jobs.work('mixed', ({ step }) => step('one', () => 'current'))
  assert.equal(await stepped.result(), 'current')
  assert.partialDeepStrictEqual(await stepped.status(), { attempt: 1, failures: 0 })
})
