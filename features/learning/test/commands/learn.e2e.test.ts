// A training that lasts, as people use it: from several terminals.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { fileStore } from '@myelin/base/system'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import {
  defaultPlan,
  evaluate,
  firstNetwork,
  networkFromFile,
  networkToOnnx,
  saveCheckpoint,
  testDigits,
} from '@myelin/learning'
import { verifies } from '@myelin/testkit'
import {
  recoverResults,
  type TrainingRecord,
  writeRecord,
} from '../../src/feature/learn/training-record.ts'

const folder = await mkdtemp(join(tmpdir(), 'myelin-learn-'))
after(() => rm(folder, { recursive: true, force: true }))
const inFolder = { cwd: folder }
const tokens = /^myelin learn join (myelin-join-\S+)$/

interface Status {
  readonly state: string
  readonly results: readonly { readonly round: number; readonly metrics: { accuracy: number } }[]
  readonly workers: readonly { readonly name: string; readonly updates: number }[]
}

async function status(...words: string[]): Promise<Status> {
  const { code, stdout, stderr } = await runMyelin(
    ['learn', 'status', '--json', ...words],
    inFolder,
  )
  assert.equal(code, 0, stderr)
  return JSON.parse(stdout) as Status
}

test('a training is started, joined, watched, interrupted, continued and taken away', {
  tags: ['slow'],
}, async () => {
  verifies('R077')
  const words = ['learn', 'start', '--agents', '2', '--rounds', '40', '--examples', '1500']
  const start = startMyelin(words, inFolder)
  const [, token = ''] = tokens.exec(await start.line(tokens)) ?? []
  const join2 = ['learn', 'join', token, '--name', 'laptop', '--home', './laptop']
  const laptop = startMyelin(join2, inFolder)
  await start.line(/^round 2 of 40: accuracy/)
  const running = await status()
  assert.equal(running.state, 'training')
  assert.deepEqual(running.workers.map(({ name }) => name).sort(), ['laptop', 'worker-1'])
  const taken = await runMyelin(['learn', 'export', 'running.safetensors'], inFolder)
  assert.equal(taken.code, 0, taken.stderr)
  start.kill('SIGKILL')
  laptop.kill('SIGKILL')
  await Promise.all([start.exit, laptop.exit])
  const stopped = await status()
  assert.equal(stopped.state, 'stopped')

  // The same command waits for a coordinator that it has joined before.
  const early = startMyelin(join2, inFolder)
  assert.equal(await Promise.race([early.exit, setTimeout(4_000, 'waits')]), 'waits')
  early.kill('SIGKILL')
  await early.exit

  await using again = startMyelin(['learn', 'start'], inFolder)
  await using back = startMyelin(['learn', 'join', '--home', './laptop'], inFolder)
  assert.equal(await again.exit, 0)
  assert.equal(await back.exit, 0)
  const ended = await status()
  assert.equal(ended.state, 'ended')
  assert.deepEqual(
    ended.results.map(({ round }) => round),
    Array.from({ length: 40 }, (_, at) => at + 1),
  )
  const first = stopped.results[0]
  assert.deepEqual(ended.results[0], first)
  const laptops = ended.workers.filter(({ name }) => name === 'laptop')
  assert.equal(laptops.length, 1)
  assert.ok((laptops[0]?.updates ?? 0) > 0)

  const result = await runMyelin(['learn', 'export', 'digits.safetensors'], inFolder)
  assert.equal(result.code, 0, result.stderr)
  const network = networkFromFile(await readFile(join(folder, 'digits.safetensors')))
  assert.ok(network.ok)
  const { accuracy } = evaluate(network.value, testDigits(defaultPlan))
  assert.equal(accuracy, ended.results.at(-1)?.metrics.accuracy)
  assert.equal((await runMyelin(['learn', 'export', 'digits.onnx'], inFolder)).code, 0)
  const onnx = await readFile(join(folder, 'digits.onnx'))
  assert.ok(onnx.equals(networkToOnnx(network.value)))
})

test('the progress is taken away as a picture and as a table', async () => {
  const { results } = await status()
  assert.equal((await runMyelin(['learn', 'export', 'progress.svg'], inFolder)).code, 0)
  const picture = await readFile(join(folder, 'progress.svg'), 'utf8')
  assert.equal(picture.match(/<circle /g)?.length, results.length)
  assert.match(picture, /<title>round 40: \d\d\.\d %<\/title>/)
  assert.equal((await runMyelin(['learn', 'export', 'progress.csv'], inFolder)).code, 0)
  const table = (await readFile(join(folder, 'progress.csv'), 'utf8')).trimEnd().split('\r\n')
  assert.equal(table[0], 'round,updates,bytes,ended,accuracy')
  assert.equal(table.length, results.length + 1)
})

test('what cannot work is refused with the command to type instead', async () => {
  await writeFile(join(folder, 'model.safetensors'), 'no model')
  const cases: readonly (readonly [words: string, code: number, message: RegExp])[] = [
    ['start', 1, /has ended; take the result with "myelin learn export FILE/],
    [
      'status --home nowhere',
      1,
      /there is no training in nowhere; start one with "myelin learn start"/,
    ],
    ['export digits.pdf', 2, /use one of \.safetensors, \.onnx, \.html, \.svg, \.csv/],
    ['export digits.html', 1, /only a training on tables has a report/],
    ['join', 2, /the join token is missing/],
    ['join --home ./new', 2, /this worker has not joined a training yet/],
    ['start --home new --model model.safetensors', 1, /is not a usable model/],
    [
      'start --home new --model model.safetensors --private --average median',
      2,
      /--private with --average median needs --agents 9 or more/,
    ],
    ['start --home new --agents 2 --private', 2, /--private needs --agents 3 or more/],
  ]
  for (const [words, code, message] of cases) {
    const result = await runMyelin(['learn', ...words.split(' ')], inFolder)
    assert.match(result.stderr, message, words)
    assert.equal(result.code, code, words)
  }
})

test('a network with other layers is taken away between two rounds, and its results are found', async () => {
  const home = join(folder, 'layers')
  const plan = { ...defaultPlan, shape: [784, 10], model: 'dense:8 gelu dense:10' }
  const { weights } = firstNetwork(plan)
  const rounds = [{ round: 1, accuracy: 0.5, bytes: 1, messages: 1 }]
  await saveCheckpoint(fileStore(home), plan, { weights, rounds })
  const record: TrainingRecord = {
    version: 1,
    processId: process.pid,
    state: 'stopped',
    updatedMs: 1,
    startedMs: 1,
    listen: [],
    options: {},
    rounds: 2,
    wanted: 1,
    results: [],
    workers: [],
    plan,
  }
  await writeRecord(home, record)
  await recoverResults(home, record)
  assert.deepEqual(
    record.results.map(({ metrics }) => metrics),
    [{ accuracy: 0.5 }],
  )
  const words = ['learn', 'export', 'layers.safetensors', '--home', home]
  const { code, stderr } = await runMyelin(words, inFolder)
  assert.equal(code, 0, stderr)
  const network = networkFromFile(await readFile(join(folder, 'layers.safetensors')))
  assert.deepEqual(network.ok && network.value.weights, weights)
})
