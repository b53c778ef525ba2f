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

test('a current worker is refused at a released daemon before it takes a job', slow, async (t) => {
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
  const job = await agent.jobs.submit('flow', 5n, { attempts: 1 })
  const worker = agent.jobs.work('flow', ({ step }) => step('count', () => 5n))
  await assert.rejects(worker.ready, { code: 'NODE_DOOR', message: /upgrade it, and start it/ })
  assert.partialDeepStrictEqual(await job.status(), { state: 'waiting', attempt: 0 })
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
